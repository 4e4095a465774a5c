#include "twin_trials.h"

#include "guard.h"
#include "seeds.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <random>
#include <string_view>
#include <utility>
#include <vector>

namespace redisctl::simulation {

namespace {

constexpr size_t events_per_trial = 3;
constexpr Millis time_to_settle{900'000}, downtime_tolerance{2'000};
constexpr int polls_to_settle = 12;
// A failed master's writes of this time are the tail that any failover can lose.
constexpr Millis unreplicated_tail{4'000};

constexpr std::array<std::string_view, 4> pod_faults{"delete-pod", "crash", "power-off", "partition"};
constexpr std::array<std::string_view, 3> deployments{"upgrade", "helm-password", "forget-values"};
constexpr std::array<std::string_view, 4> second_faults{"delete-others", "delete-master", "crash-another",
                                                        "kill-guard"};

struct Event {
    std::string_view kind, second_fault;
    size_t distance = 0;  // of the target from the master
    Millis length{0}, second_after{0};
};

struct TwinScenario {
    std::vector<size_t> workers;
    Persistence persistence = Persistence::aof;
    Millis attach_time{0};
    bool has_large_data = false;
    std::vector<Event> events;
};

struct EventOutcome {
    Millis downtime{0};
    size_t lost_beyond_tail = 0;
};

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
    return scenario;
}

Model installed_model(const TwinScenario& scenario, bool is_guarded) {
    set_virtual_time(TimePoint(std::chrono::hours(1)));
    Model model(Platform::kubernetes, scenario.workers.size());
    model.workers = scenario.workers;
    model.persistence = scenario.persistence;
    model.writer = Writer::on_routed_master;
    model.forbids_two_writers = true;
    if (scenario.has_large_data) model.full_resync_time = Millis(15'000);
    if (is_guarded && model.nodes.size() > 2)
        model.configured = {{"min-replicas-to-write", "1"}, {"min-replicas-max-lag", "5"}};
    model.install({.is_hardened = is_guarded,
                   .has_guard = is_guarded,
                   .attach_time = scenario.attach_time,
                   .load_time = Millis(scenario.has_large_data ? 8'000 : 0)});
    for (size_t i = 0; i < model.nodes.size(); i++) model.save(i);
    return model;
}

class ReleaseTrial {
  public:
    ReleaseTrial(const TwinScenario& scenario, bool is_guarded, bool is_traced, const Environment& environment)
        : model_(installed_model(scenario, is_guarded)) {
        client_.is_traced = is_traced;
        if (is_guarded) guard_.emplace(client_, environment);
        settle();
    }

    EventOutcome run(const Event& event) {
        if (client_.is_traced)
            fmt::print("== {} at distance {} for {} ms, then '{}' after {} ms\n", event.kind, event.distance,
                       event.length.count(), event.second_fault, event.second_after.count());
        const Writes before = model_.nodes.at(model_.selected()).writes;
        const int first_new = model_.ledger.written_at.empty() ? 0 : model_.ledger.written_at.rbegin()->first + 1;
        model_.ledger.downtime = Millis(0);
        crashes_ = 0;
        begin(event);
        settle();
        if (event.kind == "forget-values") {
            deploy(guard_.has_value());
            settle();
        }
        check_recovery();

        Writes expected = before;
        for (auto write = model_.ledger.written_at.lower_bound(first_new); write != model_.ledger.written_at.end();
             ++write)
            expected.push_back(write->first);
        const EventOutcome outcome{model_.ledger.downtime, count_losses(expected)};
        if (client_.is_traced)
            fmt::print("{}down for {} ms; lost {}\n", model_.describe(), outcome.downtime.count(),
                       outcome.lost_beyond_tail);
        return outcome;
    }

    bool is_settled() const {
        const size_t master = model_.selected();
        const bool is_linked = model_.linked_replicas(master) == model_.nodes.size() - 1;
        const bool is_calm = model_.later.empty() && std::ranges::all_of(model_.nodes, &Node::responds);
        return is_calm && is_linked && model_.is_rolled_out() && model_.accepts_writes(master);
    }

    std::set<std::string>& violations() { return model_.violations; }

  private:
    void begin(const Event& event) {
        const size_t target = (model_.selected() + event.distance) % model_.nodes.size();
        const bool hits_worker = event.kind == "power-off" || event.kind == "partition";
        std::vector<size_t> spared;
        for (size_t i = 0; i < model_.nodes.size(); i++) {
            const bool is_hit = i == target || (hits_worker && model_.workers[i] == model_.workers[target]);
            if (!is_hit) spared.push_back(i);
            if (is_hit && hits_worker) break_worker(i, event);
        }
        if (event.kind == "delete-pod") model_.terminate(target);
        if (event.kind == "crash") crash(target, Millis(1'000));
        if (event.kind == "helm-password") model_.release->password++;
        if (std::ranges::count(deployments, event.kind) > 0) deploy(guard_ && event.kind != "forget-values");
        if (event.second_fault.empty()) return;
        model_.later.emplace(SteadyClock::now() + event.second_after,
                             [=, this](Model&) { begin_second(event.second_fault, spared); });
    }

    void begin_second(std::string_view fault, const std::vector<size_t>& spared) {
        if (client_.is_traced) fmt::print("== {}\n", fault);
        if (fault == "kill-guard") client_.schedule(client_.requests, guard_kill_);
        if (fault == "delete-master") model_.terminate(model_.selected());
        if (fault == "delete-others")
            for (const size_t node : spared) model_.terminate(node);
        if (fault != "crash-another") return;
        const bool is_master_spared = std::ranges::count(spared, model_.selected()) > 0;
        crash(is_master_spared ? model_.selected() : spared.front(), Millis(1'000));
    }

    // Without harden.yaml, Helm also resets the Services.
    void deploy(bool is_hardened) {
        model_.release->revision++;
        model_.release->is_hardened = is_hardened;
        if (is_hardened) return;
        for (auto& [name, service] : model_.services) service.pod = "redis-0";
    }

    void crash(size_t node, Millis downtime) {
        note_failure(node, Millis(0));
        crashes_++;
        model_.crash(node, downtime);
    }

    // The peers of a machine without power see no closed connection.
    void break_worker(size_t node, const Event& event) {
        const TimePoint now = SteadyClock::now();
        model_.nodes.at(node).cut_until = now + event.length;
        model_.release->pods.at(node).cut_since = now;
        note_failure(node, event.length);
        if (event.kind != "power-off") return;
        model_.hang(node, event.length);
        model_.later.emplace(now + event.length, [=, this](Model&) { crash(node, Millis(3'000)); });
    }

    // A partitioned master goes on accepting writes, until its fence closes.
    void note_failure(size_t node, Millis length) {
        const TimePoint now = SteadyClock::now();
        failures_.push_back({node, now - unreplicated_tail, now + length});
    }

    void settle() {
        const Deadline end = Deadline::after(time_to_settle);
        for (int calm_polls = 0; calm_polls < polls_to_settle && !end.passed();) {
            if (guard_)
                guard_->step();
            else
                model_.advance(Millis(1'000));
            calm_polls = is_settled() ? calm_polls + 1 : 0;
        }
    }

    void check_recovery() {
        if (!guard_) return;
        if (!is_settled()) return void(model_.violations.insert("the release needs a person"));
        if (!guard_->alarms().open().empty()) model_.violations.insert("a healthy release has an alarm");
        for (const auto& [name, value] : model_.configured)
            if (model_.nodes.at(model_.selected()).settings.at(name) != value)
                model_.violations.insert("a repair left " + name + " changed");
    }

    bool is_tail(int write) const {
        return std::ranges::any_of(failures_, [&](const Failure& failure) {
            if (!std::ranges::binary_search(model_.acknowledged.at(failure.node), write)) return false;
            const TimePoint time = model_.ledger.written_at.at(write);
            return time >= failure.from && time <= failure.until && !model_.ledger.replicated.contains(write);
        });
    }

    size_t count_losses(const Writes& expected) {
        const Writes& kept = model_.nodes.at(model_.selected()).writes;
        std::set<int> on_volumes;
        for (const Pod& pod : model_.release->pods) on_volumes.insert(pod.saved.begin(), pod.saved.end());
        size_t lost = 0;
        for (const int write : expected) {
            if (std::ranges::binary_search(kept, write) || is_tail(write)) continue;
            const bool is_in_file = on_volumes.contains(write) || model_.is_expendable(write);
            if (guard_ && is_in_file && model_.ledger.replicated.contains(write))
                model_.violations.insert("a replicated write survives only in a file");
            // Without an AOF, a crash erases the writes that no running node has.
            if (is_in_file || model_.persistence == Persistence::aof || crashes_ == 0 || !guard_) lost++;
        }
        return lost;
    }

    struct Failure {
        size_t node;
        TimePoint from, until;
    };

    const Fault guard_kill_{"guard killed", [](SimulatedClient&) { throw Killed(Killed::Next::status, Millis(0)); }};
    Model model_;
    SimulatedClient client_{model_, {}};
    std::optional<SimulatedGuard> guard_;
    std::vector<Failure> failures_;
    size_t crashes_ = 0;  // in the current event
};

struct Comparison {
    size_t events = 0, longer = 0;
    Millis guarded{0}, stock{0};
};

}  // namespace

bool twin_trials_pass(unsigned long first_seed, unsigned long count, const Environment& environment) {
    SeedsByViolation violations;
    std::map<std::string, Comparison> comparisons;
    for (unsigned long seed = first_seed; seed < first_seed + count; seed++) {
        const TwinScenario scenario = draw_scenario(seed);
        if (count == 1)
            fmt::print("workers {}, AOF {}, volumes attach in {} ms, large data {}\n", scenario.workers,
                       scenario.persistence == Persistence::aof, scenario.attach_time.count(), scenario.has_large_data);
        std::vector<EventOutcome> of_twin;
        ReleaseTrial twin(scenario, false, false, environment);
        of_twin.reserve(scenario.events.size());
        for (const Event& event : scenario.events) of_twin.push_back(twin.run(event));

        ReleaseTrial guarded(scenario, true, count == 1, environment);
        for (size_t i = 0; i < scenario.events.size() && guarded.violations().empty(); i++) {
            const Event& event = scenario.events[i];
            const EventOutcome outcome = guarded.run(event);
            if (count == 1)
                fmt::print("the twin: {} ms; lost {}\n", of_twin[i].downtime.count(), of_twin[i].lost_beyond_tail);
            if (outcome.lost_beyond_tail > 0 && of_twin[i].lost_beyond_tail == 0)
                guarded.violations().insert("it lost writes that the stock twin kept");
            Comparison& sum = comparisons[fmt::format("{} {}", event.kind, event.second_fault)];
            sum.events++;
            sum.longer += outcome.downtime > of_twin[i].downtime + downtime_tolerance ? 1 : 0;
            sum.guarded += outcome.downtime;
            sum.stock += of_twin[i].downtime;
        }
        for (const std::string& violation : guarded.violations()) violations[violation].push_back(seed);
    }
    for (const auto& [name, sum] : comparisons) {
        const auto mean = [&](Millis total) {
            return static_cast<double>(total.count()) / 1'000 / static_cast<double>(sum.events);
        };
        fmt::print("{:28} {:5} events, {:4} longer than the twin's; mean downtime {:5.1f} s, the twin's {:5.1f} s\n",
                   name, sum.events, sum.longer, mean(sum.guarded), mean(sum.stock));
    }
    print_violations(violations);
    return violations.empty();
}

}  // namespace redisctl::simulation
