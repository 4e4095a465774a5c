#include "changes/plan/engines.h"
#include "changes/plan/steps.h"
#include "model/instance_state.h"
#include "model/replication.h"
#include "promotion/planner.h"
#include "promotion/switch_steps.h"

#include <fmt/core.h>

namespace redisctl::failover {

namespace {

constexpr const char* priority_setting = "replica-priority";
constexpr int64_t usual_priority = 100;

class SentinelPlanner : SwitchSteps {
  public:
    SentinelPlanner(const SwitchInput& input, const SwitchOptions& options)
        : SwitchSteps(input, options), watch_(*input.watch) {}

    Plan plan() {
        const std::string& old = input_.old.name;
        const std::string& target = input_.target.name;
        plan_.engine = engines::sentinel;
        expect_outage(options_.hold ? "writes are paused" : "writes are refused", "0.2 to 0.4 s", 12,
                      options_.hold ? " until the Sentinel has promoted the replica"
                                    : " (NOREPLICAS, then READONLY) until the Sentinel has promoted the replica");
        ready_to_follow();
        probe_before();
        prefer();
        known_as_replica();
        verify();
        // Without a pause only a demotion stops PUBLISH, and on old servers scripts too.
        const bool stays_master =
            options_.hold || (input_.old.can_pause && !model::writes_pass_fence(input_.old.version));
        if (options_.hold) {
            hold();
            plan_.notes.push_back(
                fmt::format("writes are paused for at most {} ms; after that, {} accepts writes only while all its "
                            "replicas are connected",
                            options_.timeout.count(), old));
        } else {
            fence(input_.old.can_pause);
        }
        if (stays_master) {
            // Catch-up and promotion get half of the write pause, and catch-up at most a third of that.
            const int64_t timeout = options_.hold ? options_.timeout.count() / 6 : options_.timeout.count();
            add_step(plan_, "catch-up", fmt::format("Wait until {} has received everything from {}.", target, old),
                     target, CatchUp{old, target, timeout})
                .already = {RoleIs{target, "master"}};
        } else {
            detach_old_master();
        }
        promote_by_sentinel();
        demote();
        return finished();
    }

    // The Sentinel makes the master pause writes and hand over, so no fence or demotion is needed. The Sentinel
    // disconnects the clients up to a second later, when it sees the result; this plan does so at once.
    Plan coordinated() {
        plan_.engine = engines::sentinel_coordinated;
        expect_outage("writes are paused", "a few milliseconds", 7, ", then clients reconnect to the new master");
        ready_to_follow();
        probe_before();
        prefer();
        known_as_replica();
        verify();
        promote_by_sentinel();
        return finished();
    }

    Plan emergency() {
        plan_.engine = engines::sentinel;
        begin_emergency();
        prefer();
        known_as_replica();
        for (const MovedLabel& label : input_.labels)
            if (!label.services.empty()) move_label(label);
        delete_old_pod();
        promote_by_sentinel();
        await_leader();
        notify_sentinels();
        route_selectors(false);
        move_labels();
        lower_minimum();
        repoint_others();
        add_script_updates(plan_, input_.scripts);
        give_back_priorities();
        await_others();
        await_old();
        probe_after();
        await_endpoints(0);
        confirm_redirection();
        persist();
        return std::move(plan_);
    }

  private:
    // The leader runs its client-reconfig-script when it sees the promotion. After a hello it would run it as an
    // observer.
    void await_leader() {
        if (!watch_.has_reconfig_script) return;
        Step& step =
            add_step(plan_, "leader-script",
                     fmt::format("Wait until Sentinel {} has seen the promotion, and runs its script.", watch_.leader),
                     "", Wait{});
        step.after = {SentinelsName{watch_.sentinels, watch_.master, input_.target.name, 1}};
        step.timeout_ms = 5'000;
        make_best_effort(step);  // a later step notifies the Sentinels, which then run their scripts
    }

    Plan finished() {
        await_leader();
        redirect_clients();
        give_back_priorities();
        finish();
        return std::move(plan_);
    }

    struct TemporaryValue {
        const SwitchNode* node;
        std::string before, now;
    };

    // A resumed run skips this step if the Sentinel's failover is running or the replica is already promoted.
    void verify() { last_look().already = {SentinelInFailover{watch_.leader, watch_.master}}; }

    // A Sentinel chooses the replica itself, so leave only one eligible.
    std::vector<TemporaryValue> temporary() const {
        std::vector<TemporaryValue> all;
        if (!watch_.keep_others_out) return all;
        for (const SwitchNode& other : input_.others)
            if (other.priority != 0) all.push_back({&other, std::to_string(other.priority), "0"});
        for (const auto& [node, is_electable] : input_.broken)
            if (is_electable && node.priority != 0) all.push_back({&node, std::to_string(node.priority), "0"});
        if (input_.target.priority == 0)
            all.push_back({&input_.target, std::to_string(input_.target.priority), std::to_string(usual_priority)});
        return all;
    }

    static Send keep(const std::vector<TemporaryValue>& changed) {
        Send set;
        for (const TemporaryValue& one : changed)
            set.to.push_back({one.node->name, {config_set(priority_setting, one.now)}});
        return set;
    }

    Send restore(const std::vector<TemporaryValue>& changed) const {
        Send back;
        for (const TemporaryValue& one : changed)
            back.to.push_back({one.node->name, with_rewrite(*one.node, {config_set(priority_setting, one.before)})});
        return back;
    }

    void prefer() {
        const std::vector<TemporaryValue> changed = temporary();
        if (changed.empty()) return;
        Step& step = add_step(plan_, "prefer",
                              fmt::format("Temporarily set replica-priority so that the Sentinel can promote only {}.",
                                          input_.target.name),
                              "", keep(changed));
        for (const TemporaryValue& one : changed) {
            step.after.push_back(SettingIs{one.node->name, priority_setting, one.now});
            step.undone.push_back(SettingIs{one.node->name, priority_setting, one.before});
        }
        step.undo = {restore(changed)};
        step.already = {RoleIs{input_.target.name, "master"}};
        await_priorities("preferred", fmt::format("Wait until Sentinel {} has read the priorities.", watch_.leader),
                         {watch_.leader});
        // Another Sentinel may start a failover during this one. With old priorities it would promote a second node.
        // The leader is checked again, because it may read a priority that was reset during this wait.
        if (plan_.mode != Mode::planned || watch_.sentinels.size() < 2) return;
        make_best_effort(await_priorities("preferred-by-all", "Wait until all Sentinels have read the priorities.",
                                          watch_.sentinels));
    }

    Step& await_priorities(std::string id, std::string why, const std::vector<std::string>& sentinels) {
        Step& step = add_step(plan_, std::move(id), std::move(why), "", Wait{});
        for (const std::string& sentinel : sentinels)
            for (const TemporaryValue& one : temporary())
                step.after.push_back(SentinelSees{sentinel, watch_.master, one.node->name, std::stoll(one.now)});
        step.already = {RoleIs{input_.target.name, "master"}};
        step.timeout_ms = seen_within_ms;
        return step;
    }

    void promote_by_sentinel() {
        const std::string& target = input_.target.name;
        const bool planned = plan_.mode == Mode::planned, coordinated = plan_.engine == engines::sentinel_coordinated;
        const bool held = planned && options_.hold;
        SentinelFailover failover{watch_.leader,  watch_.master, planned ? input_.old.name : "", target, plan_.others,
                                  second_probe(), coordinated};
        if (planned) failover.held_ms = options_.timeout.count();
        if (held) failover.held_ms = options_.timeout.count() / 2, failover.refuse = refuse_writes(true);
        failover.keep = keep(temporary());
        Step& step = add_step(
            plan_, "sentinel-failover",
            coordinated
                ? fmt::format("Have Sentinel {} pause writes on {} until {} has caught up, and then switch the roles.",
                              watch_.leader, input_.old.name, target)
                : fmt::format("Have Sentinel {} promote {}.", watch_.leader, target),
            watch_.leader, std::move(failover));
        if (planned) step.before = {SameProcess{input_.old.name, input_.old.run_id}};
        if (planned && !coordinated && !held) step.before.push_back(WritesRefused{input_.old.name});
        step.before.push_back(SameProcess{target, input_.target.run_id});
        step.already = step.after = {RoleIs{target, "master"}};
        if (coordinated) {
            step.undo = {TakeBack{input_.old.name, target, input_.target.listed_host, input_.target.listed_port},
                         send_to(input_.old.name, {{"CLIENT", "UNPAUSE"}})};
            step.undone = {RoleIs{input_.old.name, "master"}, HandsOver{input_.old.name, false}};
        }
        step.commits = true;
    }

    void give_back_priorities() {
        const std::vector<TemporaryValue> changed = temporary();
        if (changed.empty()) return;
        Step& step = add_step(plan_, "give-back-priorities",
                              "Restore replica-priority, so that the Sentinels can promote the other replicas again.",
                              "", restore(changed));
        for (const TemporaryValue& one : changed)
            step.after.push_back(SettingIs{one.node->name, priority_setting, one.before});
        step.already = step.after;
        step.before = {sentinels_name(input_.target.name, false)};
    }

    const SentinelWatch& watch_;
};

}  // namespace

Plan plan_emergency_by_sentinel(const SwitchInput& input, const SwitchOptions& options) {
    return SentinelPlanner(input, options).emergency();
}

Plan plan_sentinel(const SwitchInput& input, const SwitchOptions& options) {
    return SentinelPlanner(input, options).plan();
}

Plan plan_sentinel_coordinated(const SwitchInput& input, const SwitchOptions& options) {
    return SentinelPlanner(input, options).coordinated();
}

}  // namespace redisctl::failover
