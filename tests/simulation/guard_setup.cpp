#include "guard_setup.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <array>
#include <functional>

namespace redisctl::simulation {

namespace {

// Until a liveness probe or a person acts.
constexpr Millis hang_time{150'000};

std::vector<size_t> nodes_on_worker_of(const Model& model, size_t node) {
    std::vector<size_t> found;
    for (size_t i = 0; i < model.nodes.size(); i++)
        if (model.workers[i] == model.workers[node]) found.push_back(i);
    return found;
}

void cut_off_worker(Model& model, size_t node) {
    for (const size_t i : nodes_on_worker_of(model, node)) {
        if (model.release && !model.nodes[i].is_cut_off()) model.release->pods[i].cut_since = SteadyClock::now();
        model.nodes[i].cut_until = SteadyClock::now() + longest_fault;
    }
}

void crash(Model& model, size_t node, Millis downtime) {
    if (model.release)
        model.crash(node, downtime);
    else
        model.restart(node, RestartWith::older_file, downtime);
}

void power_off_worker(Model& model, size_t node) {
    cut_off_worker(model, node);
    for (const size_t i : nodes_on_worker_of(model, node)) {
        model.hang(i, longest_fault);
        model.later.emplace(SteadyClock::now() + longest_fault, [i](Model& then) { crash(then, i, Millis(1'000)); });
    }
}

void restart_empty(Model& model, size_t node) {
    if (!model.release) return model.restart(node, RestartWith::nothing, Millis(2'000));
    if (model.nodes[node].is_down()) return;
    model.nodes[node].writes.clear();
    model.nodes[node].file = {};
    model.nodes[node].hook.source_run_id.clear();
    model.crash(node, Millis(2'000));
}

void delete_pod(Model& model, size_t node) {
    if (model.release)
        model.terminate(node);
    else
        model.restart(node, RestartWith::all_data, Millis(30'000));
}

// The stock chart's pod is Ready before it has synced.
void roll_out(Model& model) {
    if (model.release) return void(model.release->revision++);
    const Millis time_per_pod = Millis(8'000) + model.start_time;
    for (size_t i = 0; i < model.nodes.size(); i++) {
        const auto replace = [i](Model& then) {
            then.restart(then.nodes.size() - 1 - i, RestartWith::all_data, Millis(3'000));
        };
        model.later.emplace(SteadyClock::now() + static_cast<int64_t>(i) * time_per_pod, replace);
    }
}

void reset_selectors(Model& model) {
    model.is_selector_reset |= model.selected() != 0;
    for (auto& [name, service] : model.services) service.pod = "redis-0";
}

std::vector<Fault> all_faults() {
    using Client = SimulatedClient;
    const auto after = [](Millis duration) { return SteadyClock::now() + duration; };
    std::vector<Fault> faults{
        {"rollout", [](Client& client) { roll_out(client.model); }},
        {"selector reset", [](Client& client) { reset_selectors(client.model); }},
        {"API errors", [=](Client& client) { client.api_down_until = after(Millis(12'000)); }},
        {"answer lost", [](Client& client) { client.loses_answer = true; }},
        {"guard killed", [](Client&) { throw Killed(Killed::Next::status, Millis(0)); }, true},
        {"user takes the lock",
         [=](Client& client) {
             if (!client.model.is_locked_by_guard) client.model.locked_by_user_until = after(Millis(15'000));
         }},
        {"master hangs", [](Client& client) { client.model.hang(client.model.selected(), hang_time); }},
    };
    for (const bool is_master : {true, false}) {
        const auto add = [&](const char* what, const std::function<void(Model&, size_t)>& begin) {
            // After a failover, that replica is on the chart's first pod.
            const auto hit = [=](Client& client) {
                const size_t size = client.model.nodes.size();
                begin(client.model, (client.model.selected() + (is_master ? 0 : size - 1)) % size);
            };
            faults.push_back({fmt::format("{} {}", is_master ? "master" : "replica", what), hit});
        };
        add("is partitioned", cut_off_worker);
        add("is powered off", power_off_worker);
        add("crashes", [](Model& model, size_t i) { crash(model, i, Millis(500)); });
        add("restarts empty", restart_empty);
        add("is deleted", delete_pod);
    }
    return faults;
}

void fail_over_by_hand(Model& model) {
    model.promote_by_hand(1);
    for (auto& [name, service] : model.services) service.pod = "redis-1";
    for (Node& node : model.nodes)
        if (&node != &model.nodes[1]) model.follow(node, model.release ? master_service : host_of(1));
    model.advance(2 * model.full_resync_time);
}

}  // namespace

std::vector<GuardSetup> main_setups() {
    return {
        {.name = "hardened-aof", .is_hardened = true, .has_fence = true, .saves_slowly = true},
        {.name = "hardened-rdb-30s",
         .persistence = Persistence::rdb,
         .is_hardened = true,
         .has_fence = true,
         .failover_after = Millis(30'000)},
        {.name = "stock-aof",
         .has_fence = true,
         .has_failed_over = true,
         .saves_slowly = true,
         .has_silent_store = true},
        {.name = "stock-rdb-no-failover",
         .persistence = Persistence::rdb,
         .has_failed_over = true,
         .failover_after = std::nullopt},
    };
}

GuardSetup draw_setup(std::mt19937& random) {
    const auto one_in = [&](unsigned long count) { return random() % count == 0; };
    constexpr std::array<std::optional<Millis>, 4> delays{Millis(10'000), Millis(10'000), Millis(30'000), std::nullopt};
    GuardSetup setup;
    const size_t size = 2 + random() % 3;
    setup.workers.clear();
    for (size_t i = 0; i < size; i++) setup.workers.push_back(i);
    if (size == 4 || (size == 3 && one_in(4))) setup.workers.back() = random() % (size - 1);
    setup.persistence = one_in(2) ? Persistence::rdb : Persistence::aof;
    setup.is_hardened = one_in(2);
    setup.has_fence = size > 2 && !one_in(3);
    setup.has_failed_over = one_in(2);
    setup.starts_slowly = one_in(4);
    setup.has_large_data = one_in(3);
    setup.is_idle = one_in(4);
    setup.saves_slowly = one_in(3);
    setup.has_silent_store = one_in(3);
    setup.failover_after = delays.at(random() % delays.size());
    if (one_in(4)) setup.start_hook_timeout = Millis(1'000);
    return setup;
}

std::string describe(const GuardSetup& setup) {
    std::vector<std::string> words{fmt::format("workers {}", setup.workers)};
    const auto add = [&](bool applies, const char* word) {
        if (applies) words.emplace_back(word);
    };
    add(setup.persistence == Persistence::aof, "AOF");
    add(setup.is_hardened, "hardened");
    add(setup.has_fence, "self-fence");
    add(setup.has_failed_over, "after a failover");
    add(setup.starts_slowly, "slow starts");
    add(setup.has_large_data, "large data");
    add(setup.is_idle, "idle");
    add(setup.saves_slowly, "slow saves");
    add(setup.has_silent_store, "silent store");
    if (setup.is_hardened) words.push_back(fmt::format("hook timeout {} ms", setup.start_hook_timeout.count()));
    if (setup.failover_after) words.push_back(fmt::format("--failover-after {}ms", setup.failover_after->count()));
    return fmt::to_string(fmt::join(words, ", "));
}

Model model_for(const GuardSetup& setup) {
    set_virtual_time(TimePoint(std::chrono::hours(1)));
    Model model(Platform::kubernetes, setup.workers.size());
    const Millis attach_time(setup.starts_slowly ? 30'000 : 0), load_time(setup.has_large_data ? 8'000 : 0);
    model.workers = setup.workers;
    model.persistence = setup.persistence;
    model.key_count = setup.key_count;
    model.initial_keys = 100;
    model.writer = setup.is_idle ? Writer::idle : Writer::on_routed_master;
    if (setup.has_large_data) model.full_resync_time = Millis(15'000);
    if (setup.saves_slowly) model.slow_save_time = Millis(60'000);
    model.is_store_silent = setup.has_silent_store;
    if (setup.has_fence) model.configured = {{"min-replicas-to-write", "1"}, {"min-replicas-max-lag", "5"}};
    if (setup.has_fence && setup.is_hardened) {
        model.configured["repl-ping-replica-period"] = "1";
        model.ping_period = Millis(1'000);
    }
    for (Node& node : model.nodes)
        for (const auto& [name, value] : model.configured) node.settings[name] = value;
    if (setup.is_hardened)
        model.install({.is_hardened = true,
                       .has_guard = true,
                       .attach_time = attach_time,
                       .load_time = load_time,
                       .start_hook_timeout = setup.start_hook_timeout});
    else
        model.start_time = attach_time + load_time;
    if (setup.has_failed_over) fail_over_by_hand(model);

    model.forbids_two_writers = true;
    model.write(model.selected(), model.initial_keys);
    model.advance(Millis(500));
    for (size_t i = 0; i < model.nodes.size(); i++) model.save(i);
    model.write(model.selected(), 50);
    model.advance(Millis(1'000));
    return model;
}

guard::GuardOptions options_for(const GuardSetup& setup) {
    return {.failover_after = setup.failover_after, .save_directory = "s3://bucket/saved"};
}

const std::vector<Fault>& faults_for_guard() {
    static const std::vector<Fault> faults = all_faults();
    return faults;
}

}  // namespace redisctl::simulation
