#include "rebuild/rebuild.h"

#include "attachment/attach.h"
#include "attachment/attach_task.h"
#include "attachment/master_tracking.h"
#include "base/reasons.h"
#include "base/text.h"
#include "changes/lock/lease_lock.h"
#include "checks/verdicts.h"
#include "fleet/process.h"
#include "health/complaints.h"
#include "kube/changes.h"
#include "model/data_difference.h"
#include "observe/crash_loop.h"
#include "observe/observe.h"
#include "observe/roles.h"
#include "rebuild/data_files.h"
#include "rebuild/free_space.h"
#include "rebuild/rebuild_checks.h"
#include "redis/keyspace.h"
#include "rules/crash_findings.h"
#include "rules/links/links.h"
#include "rules/pod_readiness.h"
#include "runner/wait.h"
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
constexpr Millis rebuild_idle_timeout{600'000};  // the kubelet pauses up to 5 minutes between restarts
constexpr int64_t rebuilt_max_lag_bytes = 1 << 20;
constexpr Millis link_diagnosis_interval{2'000};
constexpr Millis pod_status_delay{5'000};  // the kubelet looks for ended containers once a second
constexpr Millis pod_status_interval{500};
constexpr int64_t command_not_found = 127;  // the exit code of sh
constexpr const char* files_failed = "FILES_FAILED";

FileAction file_action_of(const RebuildOptions& options) {
    if (options.repair) return FileAction::repair;
    return options.discard_files ? FileAction::discard : FileAction::set_aside;
}

bool is_overridden(const RebuildOptions& options, std::string_view check) {
    return std::ranges::count(options.overrides, check) > 0;
}

class Rebuild {
  public:
    Rebuild(Context& context, const RebuildOptions& options, changes::ChangeObserver& observer)
        : context_(context),
          options_(options),
          action_(file_action_of(options)),
          change_(context, "rebuild", observer) {}

    Result<changes::Ended> run() {
        TRY(observe_instance());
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

    Result<void> observe_instance() {
        const Deadline deadline = Deadline::after(pod_status_delay);
        for (;;) {
            TRY_ASSIGN(state_, observe::for_change(context_, std::bind_front(&Rebuild::access_needed, this)));
            const NodeState* node = state_.node(options_.node);
            if (deadline.passed() || node == nullptr || !rules::may_have_crashed_again(state_, *node)) return {};
            TRY(context_.loop().pause(Deadline::after(pod_status_interval)));
        }
    }

    std::optional<Error> why_not_rebuildable(size_t index) const {
        const Result<redis::NodeView>& view = state().nodes[index].view;
        if (view && view->loading != true)
            return Error{ErrorCode::refused, fmt::format("{} is running", node_.name),
                         "rebuild is for a pod that cannot start",
                         view->role == redis::Role::replica ? Hint("resync-replica", node_.name) : Hint("status"),
                         "NOT_CRASHING"};
        if (rules::is_crashing(state(), node_)) return std::nullopt;
        return Error{ErrorCode::refused, fmt::format("{} is not in a crash loop", node_.name),
                     view ? "it is loading its data" : view.error().message, Hint("status"), "NOT_CRASHING"};
    }

    changes::Consent consent(const changes::Plan& plan) const {
        if (options_.repair) return {"All writes after the damaged part of the AOF will be LOST. "};
        if (options_.discard_files) return {fmt::format("The AOF and RDB files of {} will be DELETED. ", node_.name)};
        const auto risks_data = [](const changes::Check& check) { return check.overridden && check.name != "damage"; };
        if (std::ranges::any_of(plan.checks, risks_data)) return {node_.name + " will start WITHOUT its data. "};
        return {};
    }

    std::vector<changes::Task> tasks() {
        std::vector<changes::Task> list;
        if (!is_overridden(options_, free_space_check))
            list.push_back({.id = "free-space",
                            .why = "Check that the volume has room for a new copy.",
                            .lines = {"run df and du in an ephemeral container of pod " + node_.pod},
                            .node = node_.name,
                            .kind = changes::Task::Kind::reads,
                            .run = std::bind_front(&Rebuild::check_space, this)});
        list.push_back(file_task());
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

    changes::Task file_task() {
        changes::Task task{.id = "set-aside",
                           .why = fmt::format("Move the AOF and RDB files to {}.", aside_path()),
                           .lines = {"add an ephemeral container to pod " + node_.pod},
                           .node = node_.name,
                           .run = std::bind_front(&Rebuild::change_files, this)};
        if (action_ == FileAction::repair) {
            task.id = "repair";
            task.why = fmt::format("Repair a copy of the AOF, and keep the original in {}.", aside_path());
        } else if (action_ == FileAction::discard) {
            task.id = "discard";
            task.why = fmt::format("Delete the AOF and RDB files in {}.", files_.directory);
            task.no_return = true;
        }
        return task;
    }

    Result<void> add_container(kube::EphemeralContainer container) {
        container.image = options_.image;
        return kube::add_ephemeral_container(*context_.client(), container, Deadline::after(rebuild_request_timeout));
    }

    std::string other_image_hint() const {
        if (options_.repair) return "use an image with sh and redis-check-aof: " + Hint::again("--image", "IMAGE");
        return "use an image with sh: " + Hint::again("--image", "busybox");
    }

    // Returns the last line of the container's output.
    Result<std::string> await_container(const kube::EphemeralContainer& container) {
        kube::Client& client = *context_.client();
        const Hint logs = fleet::log_command(node_.ns, node_.pod, container.name);
        kube::EphemeralState status;
        const Millis timeout = options_.timeout.value_or(rebuild_idle_timeout);
        const changes::WaitOptions wait{"the files were not handled", timeout, "NOT_SETTLED", logs};
        TRY(changes::wait_until(context_, wait, [&]() -> Result<std::string> {
            TRY_ASSIGN(status, kube::read_ephemeral_state(client, container, Deadline::after(rebuild_request_timeout)));
            if (status.start_error.empty()) return status.pending;
            return fail(Error{ErrorCode::refused, fmt::format("cannot run sh in pod {}", node_.pod), status.start_error,
                              other_image_hint(), files_failed});
        }));
        const Result<std::string> log =
            kube::read_ephemeral_log(client, container, Deadline::after(rebuild_request_timeout));
        const std::string_view text = trim(log ? *log : log.error().message);
        std::string last_line = printable(text.substr(text.rfind('\n') + 1));
        if (status.exit_code == 0) return last_line;
        if (last_line.empty()) last_line = fmt::format("exit code {}", status.exit_code.value_or(0));
        return fail(Error{
            ErrorCode::refused, fmt::format("the files in {} of {} could not be handled", files_.directory, node_.name),
            last_line, status.exit_code == command_not_found ? other_image_hint() : logs.text(), files_failed});
    }

    // A container of its own also proves that the image works. One that changes files cannot be withdrawn.
    Result<void> check_space(changes::TaskRun&) {
        const kube::EphemeralContainer container = measuring_container(node_, files_, change_.id());
        TRY(add_container(container));
        TRY_ASSIGN(const std::string line, await_container(container));
        const std::optional<VolumeUsage> usage = parse_volume_usage(line);
        if (!usage)
            return fail(Error{ErrorCode::refused, fmt::format("cannot measure the free space of {}", node_.name), line,
                              Hint::again("--override", free_space_check), "SPACE_UNKNOWN"});
        const int64_t needed = space_needed(action_, *usage, state().node(source_));
        return check_free_space(node_, files_, action_, *usage, needed, !is_overridden(options_, "other-copy"));
    }

    // The confirmation and the measurement take time, in which the other copy can be lost.
    Result<void> check_source_unchanged() {
        TRY_ASSIGN(const Observation seen, observe::roles_of_one(context_));
        const NodeState* source = source_for(seen.state(), node_.name);
        if (source != nullptr && source->view->run_id == state().node(source_)->view->run_id) return {};
        return fail(Error{ErrorCode::refused, fmt::format("the files of {} were not deleted", node_.name),
                          source_ + " has restarted, or is no longer the master", Hint("status"), "SOURCE_CHANGED"});
    }

    Result<void> change_files(changes::TaskRun& run) {
        if (action_ == FileAction::discard) TRY(check_source_unchanged());
        const kube::EphemeralContainer container = file_container(node_, files_, action_, change_.id());
        const Result<void> added = add_container(container);
        if (added || added.error().reason == reasons::uncertain) run.mark_changed();
        TRY(added);
        TRY_ASSIGN(const std::string last_line, await_container(container));
        achieved_ = {last_line};
        if (action_ == FileAction::discard) return {};
        const Hint copy = Hint::kubectl("cp", "-n", node_.ns, "-c", files_.container, node_.pod + ":" + aside_path(),
                                        aside_directory(change_.id()));
        achieved_.push_back("the original files stay on the volume; to copy them: " + copy);
        return {};
    }

    Result<void> replace_pod(changes::TaskRun&) {
        Result<void> deleted = kube::delete_pod(*context_.client(), node_.ns, node_.pod, node_.uid,
                                                Deadline::after(rebuild_request_timeout), kube::Grace::own);
        if (!deleted && deleted.error().code != ErrorCode::not_found) return deleted;
        return {};
    }

    Result<void> verify(changes::TaskRun& run) {
        guard::update_record(record_, state(), model::wall_clock_now());
        std::optional<Error> disk_fault;
        auto watch = changes::SyncWatch::with_timeout(options_.timeout, rebuild_idle_timeout);
        Result<void> verified = run.wait_until(node_.name + " has not recovered", watch, [&] {
            const Result<Observation> seen = observe::roles_of_one(context_);
            if (!seen) return seen.error().message;
            changes::record_sync(seen->state(), node_.name, watch);
            disk_fault = find_disk_fault(seen->state());
            return disk_fault ? std::string() : still_missing(seen->state());
        });
        if (disk_fault) return fail(*disk_fault);
        if (verified) return verified;
        verified.error().hint = Hint("status");
        health::explain_failed_wait(context_, verified.error());
        return verified;
    }

    // Waiting does not cure a full or read-only volume, and each attempt costs the master a full resync.
    std::optional<Error> find_disk_fault(InstanceState seen) {
        const NodeState* node = seen.node(node_.name);
        const bool is_syncing = node != nullptr && node->is_replica() && node->view->link_up != true;
        if (!is_syncing || !next_diagnosis_.passed()) return std::nullopt;
        next_diagnosis_ = Deadline::after(link_diagnosis_interval);
        if (!observe::add_details(context_, seen)) return std::nullopt;
        for (const auto& [link, fault] : rules::faulty_links(seen)) {
            if (link.from.name() != node_.name || !link.is_in_trouble() || fault.layer != rules::Layer::disk) continue;
            std::string hint = fault.fix;
            if (action_ == FileAction::set_aside && fault.node == node_.name)
                hint +=
                    "\nto delete the damaged files: " + Hint::kubectl("exec", "-n", node_.ns, node_.pod, "-c",
                                                                      files_.container, "--", "rm", "-r", aside_path());
            return Error{ErrorCode::server, fmt::format("{} cannot sync, and keeps trying", node_.name), fault.why,
                         hint, "SYNC_FAILS"};
        }
        return std::nullopt;
    }

    // Empty once the node has recovered.
    std::string still_missing(const InstanceState& state) {
        const NodeState* node = state.node(node_.name);
        if (node == nullptr) return fmt::format("pod {} does not exist yet", node_.pod);
        if (!node->view || node->view->loading == true) return rules::why_not_up(state, *node);
        if (!source_.empty())
            if (std::string missing = missing_as_replica(state, *node); !missing.empty()) return missing;
        if (std::string why = rules::why_not_up(state, *node); !why.empty()) return why;

        const int64_t keys = redis::key_count(*node->view);
        const std::string role = source_.empty() ? "is running" : "is an in-sync replica of " + node->master_node;
        achieved_.push_back(fmt::format("{} {}, with {}", node_.name, role, counted(keys, "key")));
        return {};
    }

    std::string missing_as_replica(const InstanceState& state, const NodeState& node) {
        guard::update_record(record_, state, model::wall_clock_now());
        const NodeState* master = state.node(record_.master);
        if (master == nullptr || !master->is_master()) return "the master is unknown";
        if (master == &node) return "it has become the master";
        // Its start command may make it a master, or a replica of the initial master pod.
        if (node.master_node != master->name) {
            const Result<changes::LinkState> attached =
                guard::save_and_attach(context_, state, record_, {node.name, node.view->run_id, node.is_master()});
            return attached ? "it is being attached to " + master->name : attached.error().message;
        }
        if (node.view->is_resyncing) return "it is syncing from " + master->name;
        if (node.view->link_up != true)
            return fmt::format("its link to {} at {} is down", master->name, printable(node.view->master_host));
        if (!std::exchange(has_tried_service_, true))
            failover::follow_service(context_, state, node.name, master->name);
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
    model::GuardRecord record_;
    bool has_tried_service_ = false;
    Deadline next_diagnosis_ = Deadline::after(link_diagnosis_interval);
    std::vector<std::string> achieved_;
};

}  // namespace

Result<changes::Ended> rebuild_pod(Context& context, const RebuildOptions& options, changes::ChangeObserver& observer) {
    std::vector<changes::Check> none;
    TRY(failover::apply_overrides(none, options.overrides, overridable_rebuild_checks()));
    if (options.discard_files && (options.repair || is_overridden(options, "other-copy")))
        return fail(ErrorCode::usage, "--discard-files cannot be combined with --repair or --override other-copy",
                    "the files may be the only copy of the data", Hint("rebuild", options.node, "--dry-run"));
    return Rebuild(context, options, observer).run();
}

}  // namespace redisctl::rebuild
