#include "rebuild/rebuild.h"

#include "base/reasons.h"
#include "base/text.h"
#include "changes/lock/lease_lock.h"
#include "changes/runner/wait.h"
#include "failover/checks/pre_checks.h"
#include "guard/attach.h"
#include "guard/guard.h"
#include "kube/changes.h"
#include "model/data_difference.h"
#include "observe/crash_loop.h"
#include "observe/observe.h"
#include "observe/roles.h"
#include "rebuild/data_files.h"
#include "rebuild/rebuild_checks.h"
#include "redis/keyspace.h"
#include "session/node_container.h"
#include "session/node_names.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <utility>

namespace redisctl::rebuild {

namespace {

constexpr Millis rebuild_request_timeout{10'000};
constexpr int64_t rebuilt_max_lag_bytes = 1 << 20;

class Rebuild {
  public:
    Rebuild(Context& context, const RebuildOptions& options, changes::ChangeObserver& observer)
        : context_(context),
          options_(options),
          action_(options.repair ? FileAction::repair : FileAction::set_aside),
          change_(context, "rebuild", observer) {}

    Result<changes::Ended> run() {
        TRY_ASSIGN(state_, observe::for_change(context_, std::bind_front(&Rebuild::access_needed, this)));
        const std::optional<size_t> index = state().index_of(options_.node);
        if (!index) return fail(unknown_node(options_.node, state().names()));
        change_.examined(state());
        node_ = state().nodes[*index];
        if (const std::optional<Error> why = why_not_rebuildable(*index)) return change_.refuse(*why);
        Result<DataFiles> files = locate_data_files(state(), node_, options_.data_directory);
        if (!files) return change_.refuse(files.error());
        files_ = std::move(*files);
        if (const NodeState* source = source_for(state(), node_.name)) source_ = source->name;

        changes::Plan plan = change_.empty_plan();
        const auto fatal = observe::read_fatal_line(context_, state(), node_);
        plan.checks = rebuild_checks(state(), node_.name, fatal, action_);
        TRY(failover::apply_overrides(plan.checks, options_.overrides, overridable_rebuild_checks()));
        if (!files_.outlives_pod)
            plan.notes.emplace_back(
                "the volume does not outlive the pod, so redisctl waits up to 5 minutes for the kubelet's next "
                "restart");
        changes::Proposal proposal{.what = "the rebuild", .consent = consent(plan), .about = node_.name};
        proposal.describe = [this](changes::OperationResult& result) {
            result.achieved = achieved_;
            if (options_.repair) result.lost_bytes.reset();
        };
        return change_.run(std::move(plan), proposal, tasks());
    }

  private:
    const InstanceState& state() const { return state_; }
    std::string aside_path() const { return files_.directory + "/" + aside_directory(change_.id()); }

    std::vector<kube::Access> access_needed(const InstanceState& seen) const {
        const std::string& ns = seen.ns;
        return {kube::ephemeral_container_access(ns, options_.node),
                kube::access_to("delete", kube::resource::pods, ns, options_.node),
                kube::access_to("update", kube::resource::leases, ns, changes::LeaseLock::lease_name(seen.name))};
    }

    std::optional<Error> why_not_rebuildable(size_t index) const {
        const Result<redis::NodeView>& view = state().nodes[index].view;
        if (view && view->loading != true)
            return Error{ErrorCode::refused, fmt::format("{} is running", node_.name),
                         "rebuild is for a pod that cannot start",
                         view->role == redis::Role::replica ? Hint("resync-replica", node_.name) : Hint("status"),
                         "NOT_CRASHING"};
        if (observe::is_crashing(state(), node_)) return std::nullopt;
        return Error{ErrorCode::refused, fmt::format("{} is not in a crash loop", node_.name),
                     view ? "it is loading its data" : view.error().message, Hint("status"), "NOT_CRASHING"};
    }

    changes::Consent consent(const changes::Plan& plan) const {
        if (options_.repair) return {"All writes after the damaged part of the AOF will be LOST. "};
        const auto risks_data = [](const changes::Check& check) { return check.overridden && check.name != "damage"; };
        if (std::ranges::any_of(plan.checks, risks_data)) return {node_.name + " will start WITHOUT its data. "};
        return {};
    }

    std::vector<changes::Task> tasks() {
        std::vector<changes::Task> list;
        list.push_back({.id = options_.repair ? "repair" : "set-aside",
                        .why = options_.repair
                                   ? fmt::format("Repair a copy of the AOF, and keep the original in {}.", aside_path())
                                   : fmt::format("Move the AOF and RDB files to {}.", aside_path()),
                        .lines = {"add an ephemeral container to pod " + node_.pod},
                        .node = node_.name,
                        .run = std::bind_front(&Rebuild::change_files, this)});
        if (files_.outlives_pod)
            list.push_back({.id = "replace",
                            .why = "Replace the pod, so that it starts at once. Its volume stays.",
                            .lines = {fmt::format("delete pod {} (uid {})", node_.pod, node_.uid)},
                            .node = node_.name,
                            .run = std::bind_front(&Rebuild::replace_pod, this)});
        list.push_back({.id = "verify",
                        .why = source_.empty()
                                   ? "Wait until the node has started."
                                   : fmt::format("Wait until the node is an in-sync replica of {}.", source_),
                        .lines = {"run INFO on each node"},
                        .node = node_.name,
                        .run = std::bind_front(&Rebuild::verify, this)});
        return list;
    }

    Result<void> change_files(changes::TaskRun& run) {
        kube::Client& client = *context_.client();
        const kube::EphemeralContainer container = file_container(node_, files_, action_, change_.id());
        const Result<void> added =
            kube::add_ephemeral_container(client, container, Deadline::after(rebuild_request_timeout));
        if (added || added.error().reason == reasons::uncertain) run.mark_changed();
        TRY(added);

        const Hint logs = Hint::kubectl("logs", "-n", node_.ns, node_.pod, "-c", container.name);
        std::optional<int64_t> exit_code;
        const changes::WaitOptions wait{"the files were not handled", options_.timeout, "NOT_SETTLED", logs};
        TRY(changes::wait_until(context_, wait, [&]() -> Result<std::string> {
            TRY_ASSIGN(kube::EphemeralState status,
                       kube::read_ephemeral_state(client, container, Deadline::after(rebuild_request_timeout)));
            exit_code = status.exit_code;
            return std::move(status.pending);
        }));
        const std::string log =
            kube::read_ephemeral_log(client, container, Deadline::after(rebuild_request_timeout)).value_or("");
        const std::string_view text = trim(log);
        const std::string last_line = printable(text.substr(text.rfind('\n') + 1));
        if (exit_code != 0)
            return fail(Error{ErrorCode::conflict,
                              fmt::format("the files in {} of {} could not be handled", files_.directory, node_.name),
                              last_line, logs, "FILES_FAILED"});
        const Hint copy = Hint::kubectl("cp", "-n", node_.ns, "-c", files_.container, node_.pod + ":" + aside_path(),
                                        aside_directory(change_.id()));
        achieved_ = {last_line, fmt::format("the original files stay on the volume; to copy them: {}", copy)};
        return {};
    }

    Result<void> replace_pod(changes::TaskRun&) {
        Result<void> deleted = kube::delete_pod(*context_.client(), node_.ns, node_.pod, node_.uid,
                                                Deadline::after(rebuild_request_timeout), kube::Grace::own);
        if (!deleted && deleted.error().code != ErrorCode::not_found) return deleted;
        return {};
    }

    Result<void> verify(changes::TaskRun& run) {
        guard_.observe(state(), {});
        Result<void> verified = run.wait_until(node_.name + " has not recovered", options_.timeout, [&] {
            const Result<Observation> seen = observe::roles_of_one(context_);
            return seen ? still_missing(seen->state()) : seen.error().message;
        });
        if (!verified) verified.error().hint = Hint("status");
        return verified;
    }

    // Empty once the node has recovered.
    std::string still_missing(const InstanceState& state) {
        const NodeState* node = state.node(node_.name);
        if (node == nullptr) return fmt::format("pod {} does not exist yet", node_.pod);
        if (!node->view) return node->error() ? node->error()->message : "it does not respond";
        if (node->view->loading == true) return "it is loading its data";
        if (!source_.empty())
            if (std::string missing = missing_as_replica(state, *node); !missing.empty()) return missing;
        const kube::Pod* pod = kube::pod_named(state.pods, node_.pod);
        if (pod == nullptr || !pod->ready) return "its pod is not Ready";

        const int64_t keys = redis::key_count(*node->view);
        const std::string role = source_.empty() ? "is running" : "is an in-sync replica of " + node->master_node;
        achieved_.push_back(fmt::format("{} {}, with {}", node_.name, role, counted(keys, "key")));
        return {};
    }

    std::string missing_as_replica(const InstanceState& state, const NodeState& node) {
        guard_.observe(state, {});
        const NodeState* master = state.node(guard_.master());
        if (master == nullptr || !master->is_master()) return "the master is unknown";
        if (master == &node) return "it has become the master";
        // Its start command may make it a master, or a replica of the initial master pod.
        if (node.master_node != master->name) {
            const Result<void> attached =
                guard::attach(context_.fleet(), state, guard_, {node.name, node.view->run_id, node.is_master()});
            return attached ? "it is being attached to " + master->name : attached.error().message;
        }
        if (node.view->link_up != true) return "it is syncing from " + master->name;
        if (!node.lag_bytes || *node.lag_bytes > rebuilt_max_lag_bytes) return "it has not caught up";
        return model::doubt_about_data(state, node);
    }

    Context& context_;
    const RebuildOptions& options_;
    const FileAction action_;
    changes::Change change_;
    InstanceState state_;
    fleet::Node node_;
    DataFiles files_;
    std::string source_;  // the master; empty if the node starts from its own files, or empty
    guard::Guard guard_;
    std::vector<std::string> achieved_;
};

}  // namespace

Result<changes::Ended> rebuild_pod(Context& context, const RebuildOptions& options, changes::ChangeObserver& observer) {
    std::vector<changes::Check> none;
    TRY(failover::apply_overrides(none, options.overrides, overridable_rebuild_checks()));
    return Rebuild(context, options, observer).run();
}

}  // namespace redisctl::rebuild
