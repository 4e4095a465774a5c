#include "rebuild/rebuild.h"

#include "base/reasons.h"
#include "base/text.h"
#include "changes/lock/lease_lock.h"
#include "changes/runner/wait.h"
#include "failover/checks/pre_checks.h"
#include "guard/attach.h"
#include "guard/guard.h"
#include "health/crash_loop.h"
#include "kube/changes.h"
#include "observe/observe.h"
#include "rebuild/data_files.h"
#include "rebuild/rebuild_checks.h"
#include "redis/keyspace.h"
#include "session/look.h"
#include "session/node_container.h"
#include "session/node_names.h"
#include "topology/data_difference.h"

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
        TRY_ASSIGN(observed_, observe::for_change(context_, std::bind_front(&Rebuild::access_needed, this)));
        const std::optional<size_t> index = facts().index_of(options_.node);
        if (!index) return fail(unknown_node(options_.node, facts().names()));
        change_.examined(facts().instance, facts().picture);
        node_ = facts().instance.nodes[*index];
        if (const std::optional<Error> why = why_not_rebuildable(*index)) return change_.refuse(*why);
        Result<DataFiles> files = locate_data_files(facts(), node_, options_.data_directory);
        if (!files) return change_.refuse(files.error());
        files_ = std::move(*files);
        if (const topology::NodePicture* source = source_for(facts(), node_.name)) source_ = source->name;

        changes::Plan plan = change_.empty_plan();
        const auto fatal = health::read_fatal_line(context_, facts().instance, node_);
        plan.checks = rebuild_checks(facts(), node_.name, fatal, action_);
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
    const failover::Facts& facts() const { return observed_.facts; }
    std::string aside_path() const { return files_.directory + "/" + aside_directory(change_.id()); }

    std::vector<kube::Access> access_needed(const failover::Facts& seen) const {
        const std::string& ns = seen.instance.ns;
        return {
            kube::ephemeral_container_access(ns, options_.node),
            kube::access_to("delete", kube::resource::pods, ns, options_.node),
            kube::access_to("update", kube::resource::leases, ns, changes::LeaseLock::lease_name(seen.instance.name))};
    }

    std::optional<Error> why_not_rebuildable(size_t index) const {
        const Result<redis::NodeView>& view = facts().nodes[index].view;
        if (view && view->loading != true)
            return Error{ErrorCode::refused, fmt::format("{} is running", node_.name),
                         "rebuild is for a pod that cannot start",
                         view->role == redis::Role::replica ? Hint("resync-replica", node_.name) : Hint("status"),
                         "NOT_CRASHING"};
        if (health::is_crashing(facts().instance, node_)) return std::nullopt;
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
            TRY_ASSIGN(kube::EphemeralState state,
                       kube::read_ephemeral_state(client, container, Deadline::after(rebuild_request_timeout)));
            exit_code = state.exit_code;
            return std::move(state.pending);
        }));
        const std::string log =
            kube::read_ephemeral_log(client, container, Deadline::after(rebuild_request_timeout)).value_or("");
        const std::string_view text = trim(log);
        const std::string last_line = printable(text.substr(text.rfind('\n') + 1));
        if (exit_code != 0)
            return fail(Error{ErrorCode::conflict,
                              fmt::format("the files in {} of {} could not be handled", files_.directory, node_.name),
                              last_line, logs, "FILES_FAILED"});
        achieved_ = {last_line,
                     fmt::format("the original files are in {} of {}; delete them when you no longer need them",
                                 aside_path(), node_.name)};
        return {};
    }

    Result<void> replace_pod(changes::TaskRun&) {
        Result<void> deleted = kube::delete_pod(*context_.client(), node_.ns, node_.pod, node_.uid,
                                                Deadline::after(rebuild_request_timeout), kube::Grace::own);
        if (!deleted && deleted.error().code != ErrorCode::not_found) return deleted;
        return {};
    }

    Result<void> verify(changes::TaskRun& run) {
        guard_.observe(facts().instance, facts().picture, {});
        Result<void> verified = run.wait_until(node_.name + " has not recovered", options_.timeout, [&] {
            const Result<Look> seen = look_at_one(context_);
            return seen ? still_missing(seen->found.inventory.instances.front(), seen->pictures.front())
                        : seen.error().message;
        });
        if (!verified) verified.error().hint = Hint("status");
        return verified;
    }

    // Empty once the node has recovered.
    std::string still_missing(const fleet::Instance& instance, const topology::Picture& picture) {
        const topology::NodePicture* node = picture.node(node_.name);
        if (node == nullptr) return fmt::format("pod {} does not exist yet", node_.pod);
        if (!node->view) return node->error ? node->error->message : "it does not respond";
        if (node->view->loading == true) return "it is loading its data";
        if (!source_.empty())
            if (std::string missing = missing_as_replica(instance, picture, *node); !missing.empty()) return missing;
        const kube::Pod* pod = kube::pod_named(instance.pods, node_.pod);
        if (pod == nullptr || !pod->ready) return "its pod is not Ready";

        const int64_t keys = redis::key_count(*node->view);
        const std::string role = source_.empty() ? "is running" : "is an in-sync replica of " + node->master_node;
        achieved_.push_back(fmt::format("{} {}, with {}", node_.name, role, counted(keys, "key")));
        return {};
    }

    std::string missing_as_replica(const fleet::Instance& instance, const topology::Picture& picture,
                                   const topology::NodePicture& node) {
        guard_.observe(instance, picture, {});
        const topology::NodePicture* master = picture.node(guard_.master());
        if (master == nullptr || !master->is_master()) return "the master is unknown";
        if (master == &node) return "it has become the master";
        // Its start command may make it a master, or a replica of the initial master pod.
        if (node.master_node != master->name) {
            const Result<void> attached =
                guard::attach(context_.fleet(), instance, guard_, {node.name, node.view->run_id, node.is_master()});
            return attached ? "it is being attached to " + master->name : attached.error().message;
        }
        if (node.view->link_up != true) return "it is syncing from " + master->name;
        if (!node.lag_bytes || *node.lag_bytes > rebuilt_max_lag_bytes) return "it has not caught up";
        return topology::doubt_about_data(picture, node);
    }

    Context& context_;
    const RebuildOptions& options_;
    const FileAction action_;
    changes::Change change_;
    observe::OneInstance observed_;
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
