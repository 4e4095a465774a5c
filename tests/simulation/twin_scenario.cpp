#include "twin_scenario.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <array>
#include <random>

namespace redisctl::simulation {

namespace {

constexpr size_t events_per_trial = 3;

constexpr std::array<std::string_view, 4> pod_faults{"delete-pod", "crash", "power-off", "partition"};
constexpr std::array<std::string_view, 3> deployments{"upgrade", "helm-password", "forget-values"};
constexpr std::array<std::string_view, 4> second_faults{"delete-others", "delete-master", "crash-another",
                                                        "kill-guard"};

// Lag, API outages and power losses.
void add_adverse_conditions(TwinScenario& scenario, std::mt19937& random) {
    if (random() % 2 == 0) scenario.ordinary_lag = Millis(700);
    scenario.has_old_hook = random() % 4 == 0;
    for (Event& event : scenario.events) {
        if (event.is_deployment()) continue;
        event.drops_page_cache = random() % 2 == 0;
        if (random() % 2 == 0) event.lagging_replicas = scenario.workers.size() - 1 - random() % 2;
        switch (random() % 6) {
            case 0:
                event.kind = "power-loss";
                [[fallthrough]];
            case 1:
                event.second_fault = {};
                break;
            case 2:
            case 3:
                event.second_fault = "api-outage";
                event.second_after = Millis(random() % 12'000);
                break;
            default:
                break;
        }
        // Only a guard keeps that hook from copying a lagging replica.
        const bool stops_guard =
            event.kind == "power-loss" || event.second_fault == "api-outage" || event.second_fault == "kill-guard";
        if (stops_guard) scenario.has_old_hook = false;
    }
}

// A replaced machine is first cut off, and then returns without its disk.
void add_volume_faults(TwinScenario& scenario, std::mt19937& random) {
    constexpr std::array<std::string_view, 3> kinds{"lose-volume", "restore-volume", "replace-machine"};
    for (Event& event : scenario.events) {
        if (random() % 2 == 0) continue;
        event = {.kind = kinds.at(random() % kinds.size()), .second_fault = {}, .length = event.length};
    }
}

}  // namespace

bool Event::is_planned() const {
    const bool is_orderly = kind == "delete-pod" || kind == "upgrade" || kind == "helm-password";
    return is_orderly && second_fault != "crash-another";
}

TwinScenario draw_scenario(unsigned long seed) {
    std::mt19937 random(seed);
    const auto one_of = [&](const auto& choices) { return choices.at(random() % choices.size()); };
    TwinScenario scenario;
    const size_t size = 2 + random() % 3;
    for (size_t i = 0; i < size; i++) scenario.workers.push_back(i);
    if (size == 4 || (size == 3 && random() % 4 == 0)) scenario.workers.back() = random() % (size - 1);
    scenario.persistence = random() % 2 == 0 ? Persistence::rdb : Persistence::aof;
    if (random() % 2 == 0) scenario.attach_time = Millis(30'000);
    scenario.has_large_data = random() % 3 == 0;
    while (scenario.events.size() < events_per_trial) {
        Event& event = scenario.events.emplace_back();
        event.kind = random() % 8 == 0 ? one_of(deployments) : one_of(pod_faults);
        event.distance = random() % 3 == 0 ? 1 + random() % (size - 1) : 0;
        event.length = Millis(5'000 + random() % 65'000);
        event.second_after = Millis(1'000 + random() % 30'000);
        if (random() % 4 != 0) event.second_fault = one_of(second_faults);
    }
    if (random() % 2 == 0) add_adverse_conditions(scenario, random);
    scenario.key_count = key_count_of_seed(seed);
    if (seed >= seeds_per_workload) add_volume_faults(scenario, random);
    return scenario;
}

Model installed_model(const TwinScenario& scenario, bool is_guarded) {
    set_virtual_time(TimePoint(std::chrono::hours(1)));
    Model model(Platform::kubernetes, scenario.workers.size());
    model.workers = scenario.workers;
    model.persistence = scenario.persistence;
    model.writer = Writer::on_routed_master;
    model.forbids_two_writers = true;
    model.key_count = scenario.key_count;
    if (model.key_count != KeyCount::growing) model.initial_keys = 200;
    if (scenario.has_large_data) model.full_resync_time = Millis(15'000);
    if (is_guarded && model.nodes.size() > 2) {
        model.configured = {
            {"min-replicas-to-write", "1"}, {"min-replicas-max-lag", "5"}, {"repl-ping-replica-period", "1"}};
        model.ping_period = Millis(1'000);
    }
    model.install({.is_hardened = is_guarded,
                   .has_guard = is_guarded,
                   .has_old_hook = scenario.has_old_hook,
                   .attach_time = scenario.attach_time,
                   .load_time = Millis(scenario.has_large_data ? 8'000 : 0)});
    model.write(0, model.initial_keys);
    for (size_t i = 0; i < model.nodes.size(); i++) {
        model.save(i);
        model.delays[i] = scenario.ordinary_lag;
    }
    return model;
}

std::string describe(const Event& event) {
    return fmt::format("{} at distance {} for {} ms, then '{}' after {} ms; {} replicas lag; drops the page cache {}",
                       event.kind, event.distance, event.length.count(), event.second_fault, event.second_after.count(),
                       event.lagging_replicas, event.drops_page_cache);
}

std::string describe(const TwinScenario& scenario) {
    return fmt::format("workers {}, AOF {}, volumes attach in {} ms, large data {}, lag {} ms, old hook {}",
                       scenario.workers, scenario.persistence == Persistence::aof, scenario.attach_time.count(),
                       scenario.has_large_data, scenario.ordinary_lag.count(), scenario.has_old_hook);
}

}  // namespace redisctl::simulation
