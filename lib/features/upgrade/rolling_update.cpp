#include "upgrade/rolling_update.h"

#include "attachment/attach.h"
#include "attachment/attach_task.h"
#include "attachment/master_tracking.h"
#include "base/interrupt.h"
#include "changes/executor/live_instance_client.h"
#include "changes/executor/replication_login.h"
#include "health/complaints.h"
#include "kube/changes.h"
#include "model/home.h"
#include "rules/broken_replicas.h"
#include "rules/sentinel_links.h"
#include "runner/data_replacement.h"
#include "runner/wait.h"
#include "upgrade/baseline.h"
#include "upgrade/readiness.h"
#include "upgrade/reattach.h"
#include "upgrade/retried_switch.h"
#include "upgrade/safeguards.h"
#include "upgrade/spotahome_rollout.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <utility>

namespace redisctl {

namespace {

constexpr Millis roll_request{10'000}, verified_in{30'000}, sentinels_reconnect_in{45'000};
constexpr int64_t fewer_percent = 5;

// Describes a link from or to the pod that is not up; empty if there is none.
std::string missing_sentinel_link(const RollJob& job, const std::string& pod) {
    const InstanceState& state = job.seen->state();
    const auto stays_broken = [&](const std::string& process) {
        return job.named && job.named->was_broken(process) && state.process(process)->pod != pod;
    };
    for (const rules::SentinelLink& link : rules::sentinel_links(state)) {
        const SentinelState& from = state.sentinels[link.sentinel];
        const std::string& to = link.to_sentinel ? state.sentinels[link.target].name : state.nodes[link.target].name;
        if (stays_broken(from.name) || stays_broken(to)) continue;
        const bool involves_pod = from.pod == pod || state.process(to)->pod == pod;
        if (involves_pod && link.state != rules::LinkState::up)
            return fmt::format("{} is not connected to {}", from.name, to);
    }
    return {};
}

class Roll {
  public:
    Roll(Context& context, RollJob& job, changes::ChangeObserver& observer)
        : context_(context), job_(job), observer_(observer) {}

    Result<void> save(changes::TaskRun&) {
        TRY_ASSIGN(job_.record->path, save_record(context_.environment(), *job_.record));
        return {};
    }

    Result<void> hold(changes::TaskRun& run) {
        TRY(look_again());
        const Result<void> done = hold_sets(client(), job_.sets, job_.held);
        if (job_.held) run.mark_changed();
        return done;
    }

    // No pod has been replaced yet.
    Result<void> undo_hold() {
        for (UpgradedSet& set : job_.sets) set.image = set.previous.image;
        TRY(release_sets(client(), job_.sets));
        job_.held = false;
        return {};
    }

    // All pods have the same label before the template changes, so the operator would begin with a replica.
    Result<void> take_over_from_operator(changes::TaskRun& run) {
        is_holding_operator_ = true;
        run.mark_changed();
        TRY(run.wait_until("the pods could not be labeled", verified_in, [&] {
            const Result<void> looked = look_again();
            return looked ? std::string() : looked.error().message;
        }));
        if (!job_.restarted.empty()) return {};
        return set_operated_image(client(), job_, run, [&] { return look_again(); });
    }

    Result<void> switch_away(changes::TaskRun& run) {
        TRY(steady(run));
        if (std::ranges::count(still_to_come(), state().masters.agreed) > 0) return switch_to(run, "");
        run.mark_already_done();
        return {};
    }

    Result<void> replace(changes::TaskRun& run, const std::string& node) {
        if (const auto found = job_.restarted.find(node); found != job_.restarted.end())
            restarting_uid_ = found->second;
        ignored_pods_.clear();
        TRY(steady(run, node));
        if (std::ranges::count(still_to_come(), node) == 0) {
            run.mark_already_done();
            return {};
        }
        // The Sentinels may have promoted it since the plan was made.
        if (node == state().masters.agreed) {
            TRY(switch_to(run, ""));
            TRY(steady(run));
        }
        return delete_and_wait(run, node);
    }

    Result<void> return_home(changes::TaskRun& run) {
        TRY(finish_pods(run));
        if (!unfinished_ && !home_.empty() && state().masters.agreed != home_) return switch_to(run, home_);
        run.mark_already_done();
        return {};
    }

    Result<void> release(changes::TaskRun& run) {
        TRY(finish_pods(run));
        TRY(release_sets(client(), job_.sets));
        job_.held = false;
        return {};
    }

    Result<void> verify(changes::TaskRun& run) {
        TRY(finish_pods(run));
        TRY(wait_for_sentinel_reset(run));
        // No chart is known to do so, but this pod was seen to start as the master.
        if (!unfinished_ && !home_.empty() && state().masters.agreed != home_) {
            const changes::Task back{.id = "return-home",
                                     .why = "Switch back to the chart's initial master pod.",
                                     .node = home_,
                                     .prompt = changes::Task::Prompt::by_part,
                                     .run = [this](changes::TaskRun& inner) { return return_home(inner); }};
            TRY(run.may_start(back));
            TRY(run.run_one(back));
        }
        if (unfinished_) run.add_error(*unfinished_);
        const changes::Check* failed = nullptr;
        Result<void> verified = run.wait_until("the final checks still fail", verified_in, [&] {
            failed = nullptr;
            if (const Result<void> looked = look_again(); !looked) return looked.error().message;
            const UpgradeState now = upgrade_states(context_, job_.seen->instances).front();
            job_.gates = final_gates(now);
            if (job_.record)
                for (changes::Check& gate : gates_since(state(), job_.record->before, now, fewer_percent))
                    job_.gates.push_back(std::move(gate));
            const auto found = std::ranges::find(job_.gates, false, &changes::Check::is_ok);
            if (found == job_.gates.end()) return std::string();
            failed = &*found;
            return fmt::format("{} failed: {}", failed->name, failed->value);
        });
        if (verified || failed == nullptr || verified.error().code != ErrorCode::timeout) return verified;
        return fail(Error{ErrorCode::conflict, verified.error().cause, failed->limit, failed->hint, "GATE_CLOSED"});
    }

  private:
    const InstanceState& state() const { return job_.seen->state(); }
    kube::Client& client() { return *context_.client(); }

    std::vector<changes::Check> final_gates(UpgradeState now) const {
        InstanceState judged = state();
        const auto is_left_out = [&](const std::string& node) {
            return job_.named && job_.named->is_broken_bystander(node);
        };
        std::erase_if(judged.nodes, [&](const NodeState& node) { return is_left_out(node.name); });
        std::erase_if(now.versions, [&](const auto& entry) { return is_left_out(entry.first); });
        return gates_of_any_time(judged, now, job_.max_lag);
    }

    // A pod that did not exist when the plan was made may still have the old template.
    Result<void> finish_pods(changes::TaskRun& run) {
        for (;;) {
            TRY(steady(run));
            const std::vector<std::string> left = still_to_come();
            if (left.empty()) return {};
            TRY(run.run_one({.id = "replace-" + left.front(),
                             .why = "Replace a pod that has appeared since the plan was made.",
                             .node = left.front(),
                             .run = [&](changes::TaskRun& inner) { return replace(inner, left.front()); }}));
        }
    }

    bool is_to_go(const std::string& node, const kube::Pod& pod) const {
        if (job_.restarted.empty()) return !is_upgraded(job_.sets, pod);
        const auto found = job_.restarted.find(node);
        return found != job_.restarted.end() && found->second == pod.meta.uid;
    }

    std::vector<std::string> still_to_come() const {
        std::vector<std::string> names;
        for (const fleet::Node& node : state().nodes)
            if (const kube::Pod* pod = pod_of(state(), node.name); pod && is_to_go(node.name, *pod))
                names.push_back(node.name);
        return names;
    }

    Result<void> look_again() {
        TRY_ASSIGN(job_.seen, observe::roles_of_one(context_));
        if (job_.named) {
            InstanceState& seen = job_.seen->state();
            rules::disregard_stray_replicas(seen);
            std::erase_if(seen.findings, [&](const Finding& one) { return job_.named->is_unrelated(one); });
        }
        TRY(read_again(client(), job_.sets));
        // Every time, because the template may change again, and a pod may have been created with the previous one.
        return is_holding_operator_ ? hold_operator(client(), state(), job_.sets.front()) : Result<void>();
    }

    // Restarting a pod that cannot pull its image stops no server, so it goes ahead even if other pods cannot either.
    void ignore_earlier_pull_failures() {
        const auto is_failed_target = [&](const kube::Pod* pod) {
            return pod->meta.uid == restarting_uid_ && std::ranges::any_of(pod->statuses, kube::cannot_pull_image);
        };
        if (job_.restarted.empty() || !ignored_pods_.empty()) return;
        if (std::ranges::none_of(state().pods, is_failed_target)) return;
        for (const kube::Pod* pod : state().pods) ignored_pods_.push_back(pod->meta.uid);
    }

    Result<void> wait_until(changes::TaskRun& run, const std::string& what,
                            const std::function<std::string()>& missing) {
        std::optional<Deadline> masterless;
        bool has_lost_master = false;
        std::optional<Error> image_failure;
        auto watch = changes::SyncWatch::with_timeout(job_.timeout, changes::idle_pod_timeout);
        const auto observe = [&] {
            if (const Result<void> looked = look_again(); !looked) return looked.error().message;
            // `restart POD` goes ahead beside other replicas that are broken.
            for (const std::string& node : state().names())
                if (!job_.named || node == last_replaced_) changes::record_sync(state(), node, watch);
            ignore_earlier_pull_failures();
            image_failure = image_pull_failure(job_, ignored_pods_);
            if (!image_failure && job_.held) image_failure = image_reset_error(job_.sets);
            if (image_failure) return std::string();
            if (may_have_master(state()))
                masterless.reset();
            else if (!masterless)
                masterless = Deadline::after(masterless_limit(state()));
            has_lost_master = masterless && masterless->passed();
            if (has_lost_master) return std::string();
            attach_second_masters(run);
            repair_replaced(run);
            return missing();
        };
        if (Result<void> waited = run.wait_until(what, watch, observe, "NOT_CAUGHT_UP"); !waited) {
            health::explain_failed_wait(context_, waited.error());
            return waited;
        }
        if (image_failure) return fail(*image_failure);
        if (!has_lost_master) return {};
        return fail(repair_lost_master(context_, state(), run, observer_));
    }

    const fleet::Node& node_called(const std::string& name) const {
        return *std::ranges::find(state().nodes, name, &fleet::Node::name);
    }

    // A new pod has only what its start command gives it: that may name an earlier master, and lack the credentials.
    // Unless the old pod was an in-sync replica, its volume may hold writes that the master lacks.
    void repair_replaced(changes::TaskRun& run) {
        const NodeState* master = state().node(record_.master);
        if (master == nullptr || !master->is_master() || !guard::second_masters(state(), record_).empty()) return;
        if (!may_attach_to(state(), master->name)) return;
        for (auto& [name, replaced] : replaced_) {
            const NodeState* seen = state().node(name);
            if (seen == nullptr || !seen->is_replica() || node_called(name).uid == replaced.uid) continue;
            if (seen->is_connected_replica() && seen->master_node == master->name &&
                !std::exchange(replaced.has_tried_service, true))
                failover::follow_service(context_, state(), name, master->name);
            if (replaced.repaired_run_id == seen->view->run_id) continue;
            const fleet::Node& node = node_called(name);
            const bool lacks_login = replaced.login && seen->view->link_up != true && !replication_login_of(name);
            const bool follows_another = seen->master_node != master->name;
            if (!lacks_login && !follows_another) continue;
            const std::optional<redis::Login>& login = replaced.login;
            const bool was_in_sync = replaced.was_in_sync;
            const auto repair = [&](changes::TaskRun&) -> Result<void> {
                TRY(changes::check_data_replacement(context_, state(), node.name));
                if (!was_in_sync) TRY(save_unlinked_replica(context_, state(), node.name, master->name));
                changes::LiveInstanceClient client(context_.loop(), context_.fleet(), state(), context_.client());
                if (lacks_login) TRY(changes::set_replication_login(client, node.name, *login));
                if (!follows_another) return {};
                TRY(failover::attach_to_master(context_, state(), node.name, master->name));
                return {};
            };
            if (run.run_one({.id = "reattach-" + name,
                             .why = "Give the new pod the master's address and its replication credentials.",
                             .node = name,
                             .run = repair}))
                replaced.repaired_run_id = seen->view->run_id;
        }
    }

    // nullopt also if it is unreadable.
    std::optional<redis::Login> replication_login_of(const std::string& node) {
        changes::LiveInstanceClient client(context_.loop(), context_.fleet(), state(), context_.client());
        return changes::read_replication_login(client, node).value_or(std::nullopt);
    }

    // Before replacing a pod, wait until the controller has seen the new template and the replaced pods are in sync.
    Result<void> steady(changes::TaskRun& run, const std::string& next = {}) {
        return wait_until(run, "some replaced pods are not yet in-sync replicas", [&]() -> std::string {
            for (const UpgradedSet& set : job_.sets)
                if (!set.rollout.seen())
                    return fmt::format("the controller has not yet processed the update to {}",
                                       set.rollout.set.meta.name);
            if (state().masters.agreed.empty()) return "the master is unknown";
            size_t wanted = 0;
            for (const UpgradedSet& set : job_.sets) wanted += static_cast<size_t>(set.rollout.set.replicas);
            if (!job_.named && state().nodes.size() < wanted)
                return fmt::format("only {} of {} pods exist", state().nodes.size(), wanted);
            for (const auto& [node, uid] : job_.restarted)
                if (state().node(node) == nullptr) return fmt::format("pod {} does not exist yet", node);
            for (const fleet::Node& node : state().nodes)
                if (node.terminating && (!job_.named || job_.named->replaces(node.name)))
                    return fmt::format("pod {} is being deleted", node.pod);
            const std::vector<std::string> left = still_to_come();
            for (const fleet::Node& node : state().nodes) {
                if (node.name == state().masters.agreed || std::ranges::find(left, node.name) != left.end()) continue;
                if (job_.named && !job_.named->replaces(node.name)) continue;
                if (std::string lack = missing_of(state(), job_.sets, {node.name, {}}, job_.max_lag); !lack.empty())
                    return lack;
            }
            // A pod that does not run may cause the findings, and replacing it takes nothing away.
            const NodeState* replaced = state().node(next);
            if (replaced != nullptr && replaced->not_running) return {};
            return critical_findings(state(), left);
        });
    }

    // The first signal waits until the pod is back, because it may come back as a second master.
    Result<void> delete_and_wait(changes::TaskRun& run, const std::string& node) {
        if (interrupt::count() > 0) return fail(ErrorCode::interrupted, "interrupted before replacing " + node);
        const interrupt::Patience until_second_signal(2);
        const std::string uid = pod_of(state(), node)->meta.uid, pod = pod_of(state(), node)->meta.name;
        replaced_[node] = {uid, replication_login_of(node)};
        TRY(run.lock().check());
        TRY(changes::check_data_replacement(context_, state(), node));
        compared_ = state().node(node)->is_connected_replica() ? node : std::string();
        replaced_[node].was_in_sync = compared_ == node;
        const auto deleted =
            kube::delete_pod(client(), state().ns, pod, uid, Deadline::after(roll_request), kube::Grace::own);
        if (!deleted && deleted.error().code != ErrorCode::not_found) return fail(deleted.error());
        run.mark_changed();
        std::vector<std::string> left = still_to_come();
        std::erase(left, node);
        last_replaced_ = node;
        TRY(wait_until(run, fmt::format("{} is not an in-sync replica", node), [&] {
            if (interrupt::count() > 0 && !std::exchange(said_when_, true))
                context_.messages().note(
                    "stopping once all replaced pods are in sync; press Ctrl-C again to quit immediately");
            std::string lack = missing_of(state(), job_.sets, {node, uid}, job_.max_lag);
            return lack.empty() ? critical_findings(state(), left) : lack;
        }));
        compared_.clear();
        return wait_for_sentinels(run, pod);
    }

    // A Sentinel keeps its connection to the old pod's IP for 15 s or more (redis src/sentinel.c
    // sentinelCheckSubjectivelyDown), so replacing the next pod at once would cost it the quorum. A link that stays
    // down does not stop the update: it may have been down before.
    Result<void> wait_for_sentinels(changes::TaskRun& run, const std::string& pod) {
        if (missing_sentinel_link(job_, pod).empty()) return {};
        Result<void> linked = run.wait_until("the Sentinels have not reconnected", sentinels_reconnect_in, [&] {
            if (interrupt::count() > 0) return std::string();
            if (const Result<void> looked = look_again(); !looked) return looked.error().message;
            return missing_sentinel_link(job_, pod);
        });
        if (linked || linked.error().code != ErrorCode::timeout) return linked;
        context_.messages().note(fmt::format("{}; see: {}", linked.error().cause, Hint("sentinel check")));
        return {};
    }

    // If the reset does not come, the checks of the switch and the final checks decide.
    Result<void> wait_for_sentinel_reset(changes::TaskRun& run) {
        if (operated_set(job_.sets) == nullptr || pending_sentinel_reset(state()).empty()) return {};
        const Millis timeout = std::min(job_.timeout.value_or(Millis::max()), 2 * operator_pass);
        Result<void> reset = run.wait_until("the operator has not reset the Sentinels", timeout, [&] {
            if (const Result<void> looked = look_again(); !looked) return looked.error().message;
            return pending_sentinel_reset(state());
        });
        return reset || reset.error().code == ErrorCode::timeout ? Result<void>() : reset;
    }

    // An earlier process of the new pod could have accepted writes.
    bool is_first_process(const std::string& node) const {
        const kube::Pod* pod = pod_of(state(), node);
        const auto has_restarted = [](const kube::ContainerStatus& status) { return status.restarts > 0; };
        return pod != nullptr && std::ranges::none_of(pod->statuses, has_restarted);
    }

    // If a chart assigns roles at every start, its home pod returns as a second master while the master is elsewhere,
    // and other pods follow it. Attach them to the master again, as `guard` would.
    void attach_second_masters(changes::TaskRun& run) {
        const std::string home = model::home_pod(state(), state().system);
        if (!home.empty()) home_ = home;
        guard::update_record(record_, state(), model::wall_clock_now());
        if (!may_attach_to(state(), record_.master)) return;
        changes::LiveInstanceClient client(context_.loop(), context_.fleet(), state(), context_.client());
        const auto writes = guard::ask_own_writes(client, guard::second_masters(state(), record_));
        for (guard::Attachment& one : guard::judge_returning_nodes(state(), record_, writes).attachments) {
            if (!one.was_master && home.empty()) continue;
            one.was_compared = one.node == compared_ && is_first_process(one.node);
            const auto attach = [&](changes::TaskRun&) -> Result<void> {
                TRY(guard::save_and_attach(context_, state(), record_, one));
                return {};
            };
            const Result<void> attached = run.run_one({.id = "attach-" + one.node,
                                                       .why = "Make the node a replica of the master again.",
                                                       .node = one.node,
                                                       .run = attach});
            // No known chart makes this pod the master, but it started as one and would do so again.
            if (attached && one.was_master && home_.empty() && state().sentinels.empty()) home_ = one.node;
        }
    }

    Result<void> switch_to(changes::TaskRun& run, const std::string& node) {
        TRY(wait_for_sentinel_reset(run));
        failover::SwitchOptions options;
        options.promote = node;
        options.from = state().masters.agreed;
        options.overrides = job_.overrides;
        options.returns_home = true;
        TRY_ASSIGN(const changes::Report report,
                   switch_with_retry(context_, options, !state().sentinels.empty(), run, observer_));
        using enum changes::Outcome;
        if (report.outcome == refused || report.outcome == rolled_back)
            return fail(switch_failed(options.from, report));
        TRY(wait_until(run, "no new master was found", [&]() -> std::string {
            const bool has_moved = !state().masters.agreed.empty() && state().masters.agreed != options.from;
            return has_moved ? "" : "the master is unknown";
        }));
        if (report.outcome == done || report.outcome == noop) return {};
        // An old master that needs a full resync cannot load what the newer one sends. It goes next, and then it can.
        unfinished_ = Error{
            ErrorCode::conflict, fmt::format("the failover to {} is not finished", state().masters.agreed),
            fmt::format("{} did not become a replica of the new master before its pod was replaced", options.from),
            Hint("resume", "-n", state().ns, "--instance", state().name), "SWITCH_UNFINISHED"};
        return {};
    }

    Context& context_;
    RollJob& job_;
    changes::ChangeObserver& observer_;
    struct ReplacedPod {
        std::string uid;  // of the old pod
        std::optional<redis::Login> login;
        std::string repaired_run_id = {};
        bool was_in_sync = false;  // the old pod
        bool has_tried_service = false;
    };
    std::map<std::string, ReplacedPod> replaced_;  // by node
    model::GuardRecord record_;
    std::string home_;
    std::string compared_;  // the node that is being replaced, if the master had all its data
    std::string last_replaced_;
    std::string restarting_uid_;             // of the old pod of a restart's current step
    std::vector<std::string> ignored_pods_;  // by uid; their image pull errors do not stop that step
    bool said_when_ = false;
    bool is_holding_operator_ = false;
    std::optional<Error> unfinished_;  // a switch that left something to resume
};

}  // namespace

std::vector<changes::Task> roll_tasks(Context& context, const InstanceState& state, RollJob& job,
                                      changes::ChangeObserver& observer) {
    const auto roll = std::make_shared<Roll>(context, job, observer);
    const auto call = [&](auto method) { return std::bind_front(method, roll); };
    const bool restarts = !job.restarted.empty();
    const std::string& master = state.masters.agreed;
    std::vector<changes::Task> tasks;
    if (job.is_new)
        tasks.push_back({.id = "save-state",
                         .why = "Save the current state for use by `upgrade verify` and `upgrade rollback`.",
                         .lines = {"write a file next to the operation journals"},
                         .prompt = changes::Task::Prompt::never,
                         .run = call(&Roll::save)});
    changes::Task hold{.id = "hold",
                       .why = "Set the image in the pod template, and pause automatic pod replacement.",
                       .run = call(&Roll::hold)};
    if (!restarts) hold.writes = fields_of_hold(job.sets, job.holds_operator);
    if (job.is_new) hold.undo_after_reset = call(&Roll::undo_hold);
    changes::Task release{
        .id = "give-back", .why = "Restore the update strategy of the StatefulSet.", .run = call(&Roll::release)};
    for (const UpgradedSet& set : job.sets) {
        const std::string& name = set.rollout.set.meta.name;
        hold.lines.push_back(fmt::format("patch statefulset {}: container {}, image {}, updateStrategy OnDelete", name,
                                         set.container, set.image));
        release.lines.push_back(fmt::format("patch statefulset {}: updateStrategy {}", name, set.previous.strategy));
    }
    if (job.holds_operator) {
        const UpgradedSet& set = job.sets.front();
        hold.why = restarts ? "Keep the operator from replacing the outdated pods."
                            : "Set the image in the RedisFailover, and keep the operator from replacing the pods.";
        hold.lines = {"patch each outdated pod: label controller-revision-hash of the newest revision"};
        if (!restarts)
            hold.lines.insert(hold.lines.begin(), fmt::format("patch redisfailover {}: spec.redis.image {}",
                                                              set.owner->resource.name, set.image));
        hold.run = call(&Roll::take_over_from_operator);
        release.why = "Mark the upgrade as finished.";
        release.lines = {fmt::format("patch statefulset {}: remove the annotation {}", set.rollout.set.meta.name,
                                     kube::upgrade_annotation)};
    }
    if (!restarts || job.holds_operator) tasks.push_back(std::move(hold));
    for (const std::string& node : job.nodes) {
        if (node == master)
            tasks.push_back({.id = "switch",
                             .why = fmt::format("Fail over from {} to a replica{}.", node,
                                                restarts ? "" : " that has the new image"),
                             .lines = {"redisctl failover (run automatically)"},
                             .node = node,
                             .prompt = changes::Task::Prompt::by_part,
                             .run = call(&Roll::switch_away)});
        const kube::Pod* pod = pod_of(state, node);
        tasks.push_back(
            {.id = "replace-" + node,
             .why = restarts
                        ? fmt::format("Replace {}, and wait until it is an in-sync replica.", node)
                        : fmt::format("Replace {}, and wait until it is an in-sync replica with the new image.", node),
             .lines = {fmt::format("delete pod {} (uid {})", pod->meta.name, pod->meta.uid)},
             .node = node,
             .run = [roll, node](changes::TaskRun& run) { return roll->replace(run, node); }});
    }
    const std::string home = model::home_pod(state, state.system);
    if (!home.empty() && (master != home || std::ranges::count(job.nodes, master) > 0))
        tasks.push_back({.id = "return-home",
                         .why = "Switch back to the chart's initial master pod.",
                         .lines = {fmt::format("redisctl failover --promote {} (run automatically)", home)},
                         .node = home,
                         .prompt = changes::Task::Prompt::by_part,
                         .run = call(&Roll::return_home)});
    if (!restarts) tasks.push_back(std::move(release));
    tasks.push_back({.id = "verify",
                     .why = "Check findings, replication links, lag, versions and the number of keys.",
                     .lines = {"run INFO on each node"},
                     .kind = changes::Task::Kind::reads,
                     .run = call(&Roll::verify)});
    return tasks;
}

}  // namespace redisctl
