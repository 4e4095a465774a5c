#include "recovery/recovery_tasks.h"

#include "changes/executor/actions.h"
#include "changes/executor/live_instance_client.h"
#include "changes/executor/sync/sync_watch.h"
#include "changes/plan/steps.h"
#include "kube/changes.h"
#include "kube/rollout.h"
#include "promotion/master_address.h"
#include "runner/data_replacement.h"
#include "runner/task_run.h"
#include "session/node_container.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>

namespace redisctl::failover {

namespace {

constexpr Millis recovery_request_timeout{5'000};
// Bitnami's pods are Ready after about 30 s each, and are created one after the other.
// The timeout counts from the last progress of a load or a resync.
constexpr Millis recovery_timeout{90'000};
constexpr Millis pod_start_time{45'000};

// Passes the dry run and the questions on to the user. The recovery needs no final observation, because the failover
// observes the instance next.
class RecoveryObserver final : public PartObserver {
  public:
    explicit RecoveryObserver(ChangeObserver& user) : PartObserver(user), user_(user) {}

    bool is_dry_run() const override { return user_.is_dry_run(); }
    bool keeps_watching() const override { return true; }
    Result<void> may_continue(const StepQuestion& question) override { return user_.may_continue(question); }
    Result<void> agree(const std::string& instance, const Consent& consent) override {
        return user_.agree(instance, consent);
    }

  private:
    ChangeObserver& user_;
};

class RecoveryTasks {
  public:
    RecoveryTasks(Context& context, const InstanceState& state, const ReplicaRecovery& recovery, bool is_guard)
        : context_(context), state_(state), recovery_(recovery), is_guard_(is_guard), awaited_(recovery.awaited) {}

    std::vector<Task> tasks() {
        std::vector<Task> all;
        all.reserve(recovery_.suspended_probes.size() + recovery_.awaited.size() + 1);
        for (const PatchScripts& patch : recovery_.suspended_probes) all.push_back(suspend(patch));
        for (const std::string& name : recovery_.recreated) all.push_back(recreate(*state_.node(name)));
        for (const std::string& name : recovery_.repointed) all.push_back(repoint(name));
        all.push_back({.id = "replicas-recovered",
                       .why = "Wait for the replicas; the master is chosen after that.",
                       .kind = Task::Kind::reads,
                       .run = [this](TaskRun& run) { return await_replicas(run); }});
        return all;
    }

  private:
    Result<void> send(TaskRun& run, const Action& action) {
        LiveInstanceClient client(context_.loop(), context_.fleet(), state_, context_.client());
        Readings unused;
        run.mark_changed();
        return perform(client, action, unused);
    }

    Task suspend(const PatchScripts& patch) {
        const auto run = [this, patch](TaskRun& running) -> Result<void> {
            TRY(send(running, patch));
            probes_settle_ = Deadline::after(recovery_.probe_settles_in);
            return {};
        };
        return {.id = "suspend-probes-" + patch.config_map,
                .why = "Suspend the probes that ping the master, so that the kubelet stops killing the replicas.",
                .lines = lines_of(patch),
                .run = run};
    }

    Task recreate(const NodeState& node) {
        const auto run = [this, &node](TaskRun& running) -> Result<void> {
            Result<void> deleted = kube::delete_pod(*context_.client(), node.ns, node.pod, node.uid,
                                                    Deadline::after(recovery_request_timeout), kube::Grace::own);
            if (deleted) running.mark_changed();
            if (deleted || deleted.error().code == ErrorCode::interrupted) return deleted;
            // The Role redisctl-switch cannot delete pods, so a refusal must not stop the failover.
            context_.messages().note(
                fmt::format("{} must wait for its restart back-off: {}", node.name, deleted.error().message));
            std::erase(awaited_, node.name);
            return {};
        };
        return {.id = "recreate-" + node.name,
                .why = "Delete the stopped pod to end its restart back-off; its data stays on its volume.",
                .lines = {fmt::format("delete pod {} (uid {})", node.pod, node.uid)},
                .node = node.name,
                .run = run};
    }

    Task repoint(const std::string& name) {
        const net::HostPort master = address_to_follow(state_, state_.masters.current).direct;
        const Send command = send_to(name, {replicaof(master.host, master.port)});
        const auto run = [this, name, command](TaskRun& running) -> Result<void> {
            TRY(check_data_replacement(context_, state_, name));
            return send(running, command);
        };
        return {.id = "reconnect-" + name,
                .why = "Give the replica the master's IP, because the master's name no longer resolves.",
                .lines = lines_of(command),
                .node = name,
                .run = run};
    }

    // Empty if there is nothing more to wait for.
    std::string what_is_missing(const fleet::Instance& instance, const std::string& name) {
        const auto node = std::ranges::find(instance.nodes, name, &fleet::Node::name);
        if (node == instance.nodes.end() || node->terminating) return fmt::format("pod {} is not recreated yet", name);
        const kube::Pod& pod = *pod_of(instance, *node);
        if (!pod.start.unscheduled.empty()) return {};
        const auto revision = recovery_.updated.find(name);
        if (revision != recovery_.updated.end() && kube::label(pod.meta, kube::revision_label) != revision->second)
            return fmt::format("the rollout has not replaced pod {} yet", name);
        // The next observation decides about a replica that was killed after all.
        if (kube::is_in_crash_loop(pod) && !recovery_.needs_all) return {};
        const fleet::Call call{&*node, redis::node_view_requests()};
        const auto outcomes = context_.fleet().exec({&call, 1}, Deadline::after(recovery_request_timeout));
        const Result<redis::NodeView> view = outcomes.front().replies.and_then(redis::parse_node_view);
        if (!view) return view.error().message;
        redis::InfoFields info;
        for (const redis::Value& section : *outcomes.front().replies) info.merge(redis::parse_info(section.text));
        progress_[name] = read_sync_progress(info, {});
        if (view->loading == true) return fmt::format("{} is loading its data", name);
        if (!state_.has_master() || recovery_.needs_all) return {};
        const bool follows_ip = view->master_host == state_.node(state_.masters.current)->address.host;
        if (follows_ip && view->link_up != true) return fmt::format("{} is not in sync yet", name);
        return pod.ready ? "" : fmt::format("pod {} is not Ready", name);
    }

    // Asks only the replicas, because each question to a dead master costs a timeout.
    std::string what_is_missing(SyncWatch& watch) {
        const Result<fleet::Found> found = context_.find();
        if (!found) return found.error().message;
        const std::vector<fleet::Instance>& instances = found->inventory.instances;
        const auto instance = std::ranges::find(instances, state_.full_name(), &fleet::Instance::full_name);
        if (instance == instances.end()) return "no pod is recreated yet";
        progress_.clear();
        std::string missing;
        for (const std::string& name : awaited_) {
            std::string own = what_is_missing(*instance, name);
            if (missing.empty()) missing = std::move(own);
        }
        // A slow replica must not prolong an outage that another replica can end.
        const auto is_loading = [](const auto& entry) { return entry.second.phase == SyncPhase::load; };
        if (state_.has_master() || std::ranges::all_of(progress_, is_loading))
            for (const auto& [name, progress] : progress_) watch.record(name, progress);
        if (!missing.empty()) return missing;
        return probes_settle_.passed() ? "" : "a probe that pings the master may still be running";
    }

    // A replica that stays away does not stop the failover, whose checks decide.
    Result<void> await_replicas(TaskRun& run) {
        const Millis timeout =
            recovery_.needs_all ? longest_back_off + pod_start_time * std::ssize(awaited_) : recovery_timeout;
        // A guard must get back to watching the instance.
        SyncWatch watch(timeout, is_guard_ ? Deadline::after(recovery_timeout) : Deadline::never());
        Result<void> waited =
            run.wait_until("not all replicas have recovered", watch, [&] { return what_is_missing(watch); });
        if (waited || (waited.error().code != ErrorCode::timeout && !watch.failure())) return waited;
        context_.messages().note(fmt::format("{}: {}", waited.error().message, waited.error().cause));
        return {};
    }

    Context& context_;
    const InstanceState& state_;
    const ReplicaRecovery& recovery_;
    const bool is_guard_;
    std::vector<std::string> awaited_;
    std::map<std::string, SyncProgress> progress_;  // of the replicas that answered the latest poll
    Deadline probes_settle_ = Deadline::after(Millis(0));
};

}  // namespace

Result<Ended> recover_replicas(Context& context, const Change& failover, ChangeObserver& observer,
                               const InstanceState& state, const ReplicaRecovery& recovery) {
    RecoveryObserver user(observer);
    Change change(context, failover.command(), user);
    change.examined(state);
    RecoveryTasks tasks(context, state, recovery, observer.keeps_watching());
    // Replicas that stop and start are what this change is for, and each task checks what it depends on.
    const Proposal proposal{.about = "recover the replicas first", .rechecks_state = false};
    return change.run(change.empty_plan(), proposal, tasks.tasks());
}

}  // namespace redisctl::failover
