#include "twin_trials.h"

#include "guard.h"
#include "seeds.h"
#include "twin_scenario.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <iterator>
#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

namespace redisctl::simulation {

namespace {

constexpr Millis time_to_settle{900'000}, downtime_tolerance{2'000};
constexpr int polls_to_settle = 12;
// A failed master's writes of this time are the tail that any failover can lose.
constexpr Millis unreplicated_tail{4'000};
constexpr Millis long_lag{12'000}, api_outage{15'000}, aof_sync_period{1'000};
constexpr Millis longest_failover = guard_failover_after + Millis(5'000);

struct EventOutcome {
    Millis downtime{0};
    size_t lost_beyond_tail = 0;
};

// Checks the promises of docs/guard.md after each event. The model itself checks that two masters never accept writes.
class ReleaseTrial {
  public:
    ReleaseTrial(const TwinScenario& scenario, bool is_guarded, bool is_traced, const Environment& environment)
        : model_(installed_model(scenario, is_guarded)) {
        client_.is_traced = is_traced;
        if (is_guarded) guard_.emplace(client_, environment);
        settle();
    }

    EventOutcome run(const Event& event) {
        if (client_.is_traced) fmt::print("== {}\n", describe(event));
        Writes expected = model_.nodes.at(model_.selected()).writes;
        const int first_new = model_.ledger.written_at.empty() ? 0 : model_.ledger.written_at.rbegin()->first + 1;
        crashes_ = 0;
        restarted_with_.clear();
        on_other_volumes_.clear();
        if (event.lagging_replicas > 0) build_up_lag(event.lagging_replicas);
        const bool must_replace_in_time = is_replaceable_dead_machine(event);
        model_.ledger.downtime = Millis(0);
        begin(event);
        settle();
        if (event.kind == "forget-values") {
            deploy(guard_.has_value());
            settle();
        }

        for (auto write = model_.ledger.written_at.lower_bound(first_new); write != model_.ledger.written_at.end();
             ++write)
            expected.push_back(write->first);
        Writes lost;
        std::ranges::set_difference(expected, model_.nodes.at(model_.selected()).writes, std::back_inserter(lost));
        const EventOutcome outcome{model_.ledger.downtime, count_losses(lost)};
        if (client_.is_traced)
            fmt::print("{}down for {} ms; lost {}, {} beyond the tail\n", model_.describe(), outcome.downtime.count(),
                       lost.size(), outcome.lost_beyond_tail);
        if (!guard_) return outcome;

        check_recovery();
        check_data(event, lost);
        check_report(lost);
        if (must_replace_in_time && outcome.downtime > longest_failover)
            violations().insert("a dead machine was replaced late");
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
    // As after a write burst. The links recover a moment after the fault.
    void build_up_lag(size_t replicas) {
        const std::map<size_t, Millis> usual = model_.delays;
        for (size_t distance = 1; distance <= replicas; distance++)
            model_.delays[(model_.selected() + distance) % model_.nodes.size()] = long_lag;
        for (const Deadline end = Deadline::after(long_lag); !end.passed();) step();
        model_.later.emplace(SteadyClock::now() + Millis(3'000), [usual](Model& then) { then.delays = usual; });
    }

    bool is_replaceable_dead_machine(const Event& event) const {
        const size_t master = model_.selected();
        const bool is_fenced =
            !model_.configured.empty() && std::ranges::count(model_.workers, model_.workers[master]) == 1;
        const bool has_current_replica = event.lagging_replicas + 1 < model_.nodes.size();
        return event.hits_worker() && event.distance == 0 && event.second_fault.empty() && is_fenced &&
               has_current_replica && event.length > longest_failover;
    }

    void replace_volume(const Event& event) {
        std::vector<DataFile> snapshots(model_.nodes.size());
        for (size_t i = 0; i < snapshots.size() && event.kind == "restore-volume"; i++)
            snapshots[i] = model_.snapshot(i);
        for (const Deadline end = Deadline::after(event.length); !end.passed();) step();
        model_.release->is_scaled_to_zero = true;
        while (!std::ranges::all_of(model_.release->pods, &Pod::is_missing)) step();
        const size_t selected = model_.selected();
        const Writes erased = model_.nodes.at(selected).writes;
        model_.replace_volume(selected, snapshots.at(selected));
        for (const Node& node : model_.nodes) on_other_volumes_.insert_range(node.file.writes);
        for (const int write : erased)
            if (!on_other_volumes_.contains(write)) erased_.insert(write);
        model_.release->is_scaled_to_zero = false;
    }

    void begin(const Event& event) {
        if (event.replaces_volume()) return replace_volume(event);
        const size_t target = (model_.selected() + event.distance) % model_.nodes.size();
        std::vector<size_t> spared;
        for (size_t i = 0; i < model_.nodes.size(); i++) {
            const bool is_on_worker = event.hits_worker() && model_.workers[i] == model_.workers[target];
            if (is_on_worker || event.kind == "power-loss")
                break_worker(i, event);
            else if (i != target)
                spared.push_back(i);
        }
        const bool keeps_its_data = event.distance == 0 && model_.persistence == Persistence::aof;
        // The guard replaces a master at its third crash in a row.
        const bool may_keep_crashing = restarts_of_[target] >= 2;
        if (event.kind == "crash" && keeps_its_data && !may_keep_crashing)
            restarted_with_ = model_.nodes.at(target).writes;
        // The guard's pod starts again too, before or after the servers.
        if (event.kind == "power-loss" && guard_) guard_->stop_for(event.length + event.second_after);
        if (event.kind == "delete-pod") model_.terminate(target);
        if (event.kind == "crash") crash(target);
        if (event.kind == "helm-password") model_.release->password++;
        if (event.is_deployment()) deploy(guard_ && event.kind != "forget-values");
        if (event.second_fault.empty()) return;
        model_.later.emplace(SteadyClock::now() + event.second_after,
                             [=, this](Model&) { begin_second(event.second_fault, spared); });
    }

    void begin_second(std::string_view fault, const std::vector<size_t>& spared) {
        if (client_.is_traced) fmt::print("== {}\n", fault);
        if (fault == "kill-guard") client_.schedule(client_.requests, guard_kill_);
        if (fault == "api-outage") model_.stop_api_server(api_outage);
        if (fault == "delete-master") model_.terminate(model_.selected());
        if (fault == "delete-others")
            for (const size_t node : spared) model_.terminate(node);
        if (fault != "crash-another") return;
        const bool is_master_spared = std::ranges::count(spared, model_.selected()) > 0;
        crash(is_master_spared ? model_.selected() : spared.front());
    }

    // Without harden.yaml, Helm also resets the Services.
    void deploy(bool is_hardened) {
        model_.release->revision++;
        model_.release->is_hardened = is_hardened;
        if (is_hardened) return;
        for (auto& [name, service] : model_.services) service.pod = "redis-0";
    }

    void crash(size_t node) {
        note_failure(node, Millis(0));
        crashes_++;
        restarts_of_[node]++;
        model_.crash(node, Millis(1'000));
    }

    // The peers of a machine without power see no closed connection.
    void break_worker(size_t node, const Event& event) {
        const TimePoint now = SteadyClock::now();
        model_.nodes.at(node).cut_until = now + event.length;
        model_.release->pods.at(node).cut_since = now;
        note_failure(node, event.length);
        if (event.kind == "partition") return;
        if (event.kind == "replace-machine") {
            model_.later.emplace(now + event.length, [=, this](Model& then) {
                erased_.insert_range(then.nodes.at(node).writes);
                then.replace_volume(node, {});
                then.boot(node, {});
            });
            return;
        }

        Writes unsynced;
        for (const auto& [write, time] : model_.ledger.written_at)
            if (event.drops_page_cache && time > now - aof_sync_period) unsynced.push_back(write);
        unsynced_.insert(unsynced.begin(), unsynced.end());
        model_.hang(node, event.length);
        model_.later.emplace(now + event.length, [=, this](Model& then) {
            note_failure(node, Millis(0));
            crashes_++;
            restarts_of_[node]++;
            then.boot(node, unsynced);
        });
    }

    // A partitioned master goes on accepting writes, until its fence closes.
    void note_failure(size_t node, Millis length) {
        const TimePoint now = SteadyClock::now();
        failures_.push_back({node, now - unreplicated_tail, now + length});
    }

    void step() {
        if (!guard_) return model_.advance(Millis(1'000));
        const TimePoint now = SteadyClock::now();
        if (model_.nodes[model_.selected()].responds()) answered_at_ = now;
        const bool was_active = guard_->is_active();
        guard_->step();
        const bool is_overdue = now - answered_at_ > longest_failover && !model_.nodes[model_.selected()].responds();
        const bool is_quiet = is_overdue && was_active && !guard_->has_alarm();
        // One poll may only have closed an interrupted change.
        if (std::exchange(was_quiet_, is_quiet) && is_quiet) violations().insert("an outage has no alarm");
    }

    void settle() {
        const Deadline end = Deadline::after(time_to_settle);
        for (int calm_polls = 0; calm_polls < polls_to_settle && !end.passed();) {
            step();
            calm_polls = is_settled() && (!guard_ || guard_->is_active()) ? calm_polls + 1 : 0;
        }
    }

    void check_recovery() {
        if (!is_settled()) return void(model_.violations.insert("the release needs a person"));
        if (guard_->has_alarm()) model_.violations.insert("a healthy release has an alarm");
        for (const auto& [name, value] : model_.configured)
            if (model_.nodes.at(model_.selected()).settings.at(name) != value)
                model_.violations.insert("a repair left " + name + " changed");
    }

    void check_data(const Event& event, const Writes& lost) {
        if (event.is_planned() && !lost.empty()) violations().insert("a planned disruption lost writes");
        const auto was_in_its_files = [&](int write) { return std::ranges::binary_search(restarted_with_, write); };
        // A deleted pod can stay away for longer than --failover-after.
        if (event.second_fault != "delete-master" && std::ranges::any_of(lost, was_in_its_files))
            violations().insert("a master that restarted with its data lost it");
        if (std::ranges::any_of(lost, [&](int write) { return on_other_volumes_.contains(write); }))
            violations().insert("an older volume has won");
    }

    // The writes after the guard's last poll can vanish with the master's memory, so no warning can count them.
    void check_report(const Writes& lost) {
        const auto [has_warning, has_note, saved_files] = guard_->take_loss_reports();
        if (lost.empty() && has_warning) violations().insert("an event that lost nothing was reported as a loss");
        const auto is_recent = [&](int write) {
            return is_tail(write) || unsynced_.contains(write) || erased_.contains(write);
        };
        // An RDB can have no history in common with what the guard saw. Only missing keys then prove a loss.
        const bool may_be_unprovable = model_.persistence == Persistence::rdb && model_.key_count != KeyCount::growing;
        const bool is_reported =
            has_warning || (has_note && (may_be_unprovable || std::ranges::all_of(lost, is_recent)));
        if (!lost.empty() && !is_reported) violations().insert("a loss was not reported");

        const auto is_in_file = [&](int write) {
            const auto has_it = [&](const Pod& pod) { return std::ranges::contains(pod.saved, write); };
            return model_.release->is_hardened && std::ranges::any_of(model_.release->pods, has_it);
        };
        if (saved_files.empty() && std::ranges::any_of(lost, is_in_file))
            violations().insert("the file with the lost writes was not offered");
    }

    bool is_tail(int write) const {
        if (!model_.ledger.written_at.contains(write)) return false;  // it is from before the installation
        return std::ranges::any_of(failures_, [&](const Failure& failure) {
            if (!std::ranges::binary_search(model_.acknowledged.at(failure.node), write)) return false;
            const TimePoint time = model_.ledger.written_at.at(write);
            return time >= failure.from && time <= failure.until && !model_.ledger.replicated.contains(write);
        });
    }

    size_t count_losses(const Writes& lost) {
        std::set<int> on_volumes;
        for (const Pod& pod : model_.release->pods) on_volumes.insert(pod.saved.begin(), pod.saved.end());
        size_t count = 0;
        for (const int write : lost) {
            if (is_tail(write)) continue;
            const bool is_in_file = on_volumes.contains(write) || model_.is_expendable(write);
            if (guard_ && is_in_file && model_.ledger.replicated.contains(write))
                model_.violations.insert("a replicated write survives only in a file");
            // Without an AOF, a crash erases the writes that no running node has.
            const bool is_erased = model_.persistence == Persistence::aof ? unsynced_.contains(write) : crashes_ > 0;
            if (is_in_file || !(is_erased || erased_.contains(write)) || !guard_) count++;
        }
        return count;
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
    std::set<int> unsynced_;                      // a power loss has erased these writes from an AOF
    std::set<int> erased_;                        // with a volume
    TimePoint answered_at_ = SteadyClock::now();  // the selected node
    std::map<size_t, int> restarts_of_;
    bool was_quiet_ = false;
    // In the current event.
    size_t crashes_ = 0;
    Writes restarted_with_;           // of a master that has crashed with a complete AOF
    std::set<int> on_other_volumes_;  // than the one that was replaced
};

// A second fault can hit the new master, where it hits a replica of the twin. A machine can return just as it is
// replaced, and after a power loss the start hook waits for the data that the twin gives up.
bool may_outlast_twin(const Event& event) {
    return !event.second_fault.empty() || event.hits_worker() || event.kind == "power-loss" || event.replaces_volume();
}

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
        if (count == 1) fmt::print("{}\n", describe(scenario));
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
            const bool is_longer = outcome.downtime > of_twin[i].downtime + downtime_tolerance;
            // Soon after an API outage, the guard leaves a crashed master to its start hook.
            const bool follows_api_outage = i > 0 && scenario.events[i - 1].second_fault == "api-outage";
            if (is_longer && !may_outlast_twin(event) && !follows_api_outage)
                guarded.violations().insert("a single fault on working machines cost more downtime than the twin's");
            sum.longer += is_longer ? 1 : 0;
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
