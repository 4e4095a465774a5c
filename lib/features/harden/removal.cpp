#include "harden/removal.h"

#include "base/hint.h"
#include "base/json_values.h"
#include "changes/lock/lease_lock.h"
#include "harden/file_leftovers.h"
#include "harden/removal_refusals.h"
#include "harden/service_leftovers.h"
#include "health/assessment.h"
#include "kube/lease.h"
#include "kube/reads.h"
#include "kube/request.h"
#include "model/hardening.h"
#include "observe/guard_presence.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace redisctl::harden {

namespace {

constexpr Millis lease_removal_timeout{15'000};

Result<std::optional<kube::Lease>> read_optional_lease(kube::Client& client, const std::string& ns,
                                                       const std::string& name) {
    Result<kube::Lease> lease =
        kube::read_now(client, Deadline::after(lease_removal_timeout), kube::read_lease, ns, name);
    if (!lease && lease.error().code == ErrorCode::not_found) return std::nullopt;
    TRY(lease);
    return std::move(*lease);
}

// The version makes the request fail if somebody has taken the Lease since it was read.
Result<void> delete_unchanged_lease(kube::Client& client, const kube::Meta& lease) {
    const Json options{{"apiVersion", "v1"},
                       {"kind", "DeleteOptions"},
                       {"preconditions", {{"resourceVersion", lease.resource_version}}}};
    TRY(kube::ask(client, kube::write_question("delete", kube::resource::leases, lease.ns, lease.name, options.dump()),
                  Deadline::after(lease_removal_timeout)));
    return {};
}

// A free Lease does no harm, so failing to delete one is only a warning.
Error lease_left(const std::string& ns, const std::string& name, const Error& why) {
    return {why.code, fmt::format("Lease {} stays: {}", name, why.message), why.cause,
            "while no guard or change runs: " + Hint::kubectl("delete lease", name, "-n", ns), "LEASE_LEFT"};
}

changes::Task guard_lease_task(kube::Client& client, const kube::Meta& lease) {
    const auto remove = [&client, lease](changes::TaskRun& run) -> Result<void> {
        const Result<void> deleted = delete_unchanged_lease(client, lease);
        if (deleted)
            run.mark_changed();
        else if (deleted.error().code != ErrorCode::not_found)
            run.add_warning(lease_left(lease.ns, lease.name, deleted.error()));
        return {};
    };
    return {.id = "delete-guard-lease",
            .why = fmt::format("Delete Lease {}, which no guard holds.", lease.name),
            .run = remove};
}

// The change holds this Lease until it ends, so the task only shows the deletion in the plan.
changes::Task lock_lease_task(const std::string& name) {
    return {.id = "delete-lock",
            .why = fmt::format("Release Lease {}, which locks changes, and delete it.", name),
            .prompt = changes::Task::Prompt::never,
            .run = [](changes::TaskRun& run) -> Result<void> {
                run.mark_changed();
                return {};
            }};
}

Result<void> delete_released_lock(kube::Client& client, const std::string& ns, const std::string& name) {
    TRY_ASSIGN(const std::optional<kube::Lease> lease, read_optional_lease(client, ns, name));
    if (!lease) return {};
    if (!lease->holder.empty() || !changes::LeaseLock::holder_of(*lease).note.empty())
        return fail(ErrorCode::conflict, "another change uses it");
    return delete_unchanged_lease(client, lease->meta);
}

// Shows the saved files in the plan, and makes the user type the instance's name.
void ask_about_saved_files(const std::vector<std::string>& saved, changes::Plan& plan, changes::Proposal& proposal) {
    if (saved.empty()) return;
    plan.notes.push_back(
        fmt::format("the start hook has saved replaced data files in {}; they may have writes that "
                    "the master lacks",
                    fmt::join(saved, ", ")));
    for (const std::string& place : saved) {
        const std::string copy = place.substr(0, place.find(':')) + "-" + place.substr(place.rfind('/') + 1);
        plan.notes.push_back("to keep them, first run: " + Hint::kubectl("cp", place, copy, "-n", plan.ns));
    }
    proposal.consent.warning = "The saved data files will be DELETED. ";
}

}  // namespace

Result<changes::Ended> remove_leftovers(Context& context, changes::Change& change) {
    TRY_ASSIGN(const Observation seen,
               health::assess(context, health::Depth::causes,
                              {.depth = observe::Depth::details, .scope = observe::Scope::one}));
    const InstanceState& state = seen.state();
    change.examined(state);
    if (context.client() == nullptr)
        return change.refuse({ErrorCode::refused, fmt::format("{} has nothing to remove", state.full_name()),
                              "it is not reached through Kubernetes", Hint("status"), "NOT_SUITABLE"});
    kube::Client& client = *context.client();
    // Read before the checks, so that its version is one that no guard holds.
    const std::string guard_name = changes::LeaseLock::lease_name(observe::guard_lock_name(state.name));
    TRY_ASSIGN(const std::optional<kube::Lease> guard_lease, read_optional_lease(client, state.ns, guard_name));
    if (const Result<void> removable = require_removable(client, state); !removable) {
        if (removable.error().code != ErrorCode::refused) return fail(removable.error());
        return change.refuse(removable.error());
    }

    FileCleanup files;
    if (model::can_be_hardened(state)) {
        TRY_ASSIGN(files, plan_file_cleanup(context, state));
    }
    for (const Error& warning : files.unread) context.messages().warn(warning);
    std::vector<changes::Task> tasks = std::move(files.tasks);
    TRY_ASSIGN(const std::vector<changes::Task> services, service_cleanup_tasks(client, state));
    tasks.append_range(services);
    if (guard_lease) tasks.push_back(guard_lease_task(client, guard_lease->meta));
    const std::string lock_name = changes::LeaseLock::lease_name(state.name);
    TRY_ASSIGN(const std::optional<kube::Lease> lock, read_optional_lease(client, state.ns, lock_name));
    if (tasks.empty() && !lock) return change.nothing_to_do();
    tasks.push_back(lock_lease_task(lock_name));

    changes::Plan plan = change.empty_plan();
    changes::Proposal proposal{.what = "the removal", .about = "remove what is left", .writes_lock_key = false};
    ask_about_saved_files(files.saved, plan, proposal);
    TRY_ASSIGN(changes::Ended ended, change.run(std::move(plan), proposal, tasks));
    if (!ended || ended->report.outcome != changes::Outcome::done) return ended;
    if (const Result<void> deleted = delete_released_lock(client, state.ns, lock_name); !deleted)
        ended->report.warnings.push_back(lease_left(state.ns, lock_name, deleted.error()));
    return ended;
}

}  // namespace redisctl::harden
