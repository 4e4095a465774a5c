#include "promotion/emptied_planner.h"

#include "changes/plan/engines.h"
#include "changes/plan/steps.h"
#include "model/replication.h"
#include "promotion/script_steps.h"
#include "promotion/switch_steps.h"

#include <fmt/core.h>

#include <utility>
#include <vector>

namespace redisctl::failover {

namespace {

// Covers the save, which may take 60 s, and the steps before it.
constexpr Millis emptied_master_pause{120'000};

class EmptiedMasterPlanner : SwitchSteps {
  public:
    EmptiedMasterPlanner(const SwitchInput& input, const SwitchOptions& options) : SwitchSteps(input, options) {}

    Plan plan(const std::string& file_prefix) {
        plan_.engine = engines::emergency;
        plan_.mode = Mode::emergency;
        plan_.expected_outage = "clients use an empty master now; their writes are refused until they reconnect";
        plan_.loss_reason =
            "the old master was restarted, so it is unknown which of its last writes never reached a replica";
        // The promotion detaches the replica. Until then a resync can erase its data at any moment, so it comes first.
        add_promotion(plan_, input_.target, second_probe());
        // Sentinels that still monitor the empty master would attach the replica to it again after 8 s.
        notify_sentinels();
        block_emptied_master();
        repoint_others();
        persist_promotion();
        lower_minimum();
        route_services();
        move_labels();
        patch_scripts();
        add_save_step(plan_, {old_.name, input_.target.name, fmt::format("{}-lost-{}.resp", file_prefix, old_.name)});
        demote_emptied_master();
        await_others();
        probe_after();
        await_endpoints(0);
        if (!services_that_lead().empty()) add_misrouted_clients(plan_, input_.misrouted, {old_.name});
        confirm_redirection();
        annotate();
        std::vector<SwitchNode> replicas = input_.others;
        replicas.push_back(old_);
        add_rewrite("persist", "Save the roles in the configuration files, so that a restart keeps them.", replicas);
        return std::move(plan_);
    }

  private:
    // Without CONFIG, the previous value could not be restored.
    bool can_fence() const { return !old_.min_replicas.empty(); }

    // The probes pass while the emptied master runs, so their suspension need not delay the promotion.
    void patch_scripts() {
        ScriptPatches patches = input_.scripts;
        patches.unchanged.clear();
        add_probe_suspension(plan_, patches);
        add_script_updates(plan_, patches);
    }

    bool needs_pause() const { return !can_fence() && model::at_least(old_.version, "6.2") == true; }

    // Otherwise the writes that arrive between the save and the demotion would be lost.
    void pause_emptied_master() {
        if (!needs_pause()) {
            plan_.notes.push_back(fmt::format(
                "CONFIG is disabled on {}, and its version cannot pause writes: those that it accepts after the save "
                "are lost, so stop its clients first",
                old_.name));
            return;
        }
        Step& step = add_step(plan_, "hold", fmt::format("Pause all writes on {} until it is a replica.", old_.name),
                              old_.name, send_to(old_.name, {pause_writes(emptied_master_pause)}));
        step.already = {RoleIs{old_.name, "replica"}};
        step.undo = {send_to(old_.name, {{"CLIENT", "UNPAUSE"}})};
        make_best_effort(step);  // CLIENT may be disabled too
    }

    void block_emptied_master() {
        if (!can_fence()) return pause_emptied_master();
        Step& step = add_step(plan_, "fence", fmt::format("Block all writes on {}.", old_.name), old_.name,
                              send_to(old_.name, changes::fence(old_)));
        step.after = {WritesRefused{old_.name}};
        step.already = {RoleIs{old_.name, "replica"}};
        step.undo = {send_to(old_.name, unfence(old_))};
        step.undone = {SettingIs{old_.name, "min-replicas-to-write", old_.min_replicas}};
    }

    void demote_emptied_master() {
        const Words follow = replicaof(input_.target.host, input_.target.port);
        if (can_fence())
            demote();
        else
            add_step(plan_, "demote", fmt::format("Make {} a replica of the new master.", old_.name), old_.name,
                     send_to(old_.name, {follow}))
                .after = {Follows{old_.name, input_.target.name, false}};
        add_step(plan_, "move-clients",
                 "Disconnect clients from the old master, so that they reconnect to the new one.", old_.name,
                 send_to(old_.name, needs_pause() ? release_clients() : close_clients()))
            .essential = false;
        Step& linked =
            add_step(plan_, "old-follows", fmt::format("Wait until {} replicates from the new master.", old_.name),
                     old_.name, Wait{});
        linked.after = {Follows{old_.name, input_.target.name}};
        linked.timeout_ms = 30'000;
        linked.essential = false;  // a full resync takes as long as the data needs
    }

    const SwitchNode& old_ = input_.old;
};

}  // namespace

Plan plan_for_emptied_master(const SwitchInput& input, const SwitchOptions& options, const std::string& file_prefix) {
    return EmptiedMasterPlanner(input, options).plan(file_prefix);
}

}  // namespace redisctl::failover
