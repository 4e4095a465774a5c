#include "runner/resume.h"

#include "base/reasons.h"
#include "base/text.h"
#include "changes/executor/live_instance_client.h"
#include "changes/lock/lease_lock.h"
#include "changes/plan/addresses.h"
#include "changes/plan/journal_lock.h"
#include "changes/plan/lock_note.h"
#include "changes/plan/same_system.h"
#include "fleet/moved_address.h"
#include "net/endpoint.h"
#include "observe/members/reported_nodes.h"
#include "observe/observe.h"
#include "observe/roles.h"
#include "runner/continuation.h"
#include "runner/instance_lock.h"
#include "runner/read_only.h"
#include "session/identity.h"
#include "session/journal_directory.h"
#include "session/restore_record.h"
#include "session/staging_keys.h"

#include <fmt/core.h>

#include <algorithm>
#include <filesystem>
#include <optional>
#include <utility>
#include <vector>

namespace redisctl::changes {

namespace {

constexpr size_t journals_searched_by_resume = 20;

std::string list_operations(const std::vector<Recorded>& all) {
    std::string text;
    for (const Recorded& one : all)
        text +=
            fmt::format("{}{} ({})", text.empty() ? "" : ", ", one.operation,
                        one.unreadable ? "its journal cannot be read"
                                       : fmt::format("{} of {}, {}", one.plan.command, one.plan.instance, one.started));
    return text;
}

const char* command_for(Continue how) {
    return how == Continue::forward ? "resume" : "abort";
}

// A change made of tasks is continued by its own command. abort cannot undo it, but it may have saved the old data.
Error needs_own_command(const Recorded& recorded, Continue how) {
    Error error{ErrorCode::refused,
                fmt::format("redisctl {} does not support operation {} ({} of {})", command_for(how),
                            recorded.operation, recorded.plan.command, recorded.plan.instance),
                "run the original command again to continue it", recorded.continue_command, "OWN_COMMAND"};
    if (how == Continue::forward) return error;
    if (recorded.undone_by.empty()) return std::move(error).with_cause("the previous data was not saved");
    error.cause = "the previous data was saved, and can be restored with a separate command";
    error.hint = recorded.undone_by;
    return error;
}

// The flags that select the plan's instance. In a hint, they replace the target that the user typed.
Hint::Words target_flags_of(const Plan& plan) {
    Hint::Words flags;
    if (!plan.ns.empty()) {
        if (!plan.context.empty()) flags = {"--context", plan.context};
        flags.insert(flags.end(), {"--namespace", plan.ns});
    } else if (const std::vector<net::HostPort> hosts = hosts_in(plan); !hosts.empty()) {
        flags = {"--host", net::to_string(hosts.front())};
    } else {
        for (const std::string& sentinel : plan.sentinels) flags.insert(flags.end(), {"--sentinel", sentinel});
    }
    flags.insert(flags.end(), {"--instance", plan.instance});
    return flags;
}

Error of_other_instance(const Recorded& recorded, const InstanceState& target, Continue how) {
    const Hint again(command_for(how), recorded.operation);
    Error error{ErrorCode::refused, fmt::format("operation {} belongs to another instance", recorded.operation),
                fmt::format("the operation ({} of {}) has no servers in common with {}", recorded.plan.command,
                            recorded.plan.instance, target.full_name()),
                again.with(target_flags_of(recorded.plan)), "OTHER_SYSTEM"};
    if (target.ns.empty() || recorded.plan.full_name() != target.full_name()) return error;
    error.cause = fmt::format("it was started for {} in another cluster", target.full_name());
    error.hint = fmt::format("use the kubeconfig of that cluster: {}\nif that cluster is gone: {}",
                             again.with("--kubeconfig", "FILE", "--context", recorded.plan.context),
                             Hint("abort", recorded.operation, "--forget"));
    return error;
}

// True if the plan belongs to the target that the user named. Without target flags, every plan matches.
bool matches_target(const Globals& globals, const Plan& plan) {
    const auto fits = [](const std::string& typed, const std::string& own) { return typed.empty() || typed == own; };
    if (!globals.without_kubernetes())
        return fits(globals.context, plan.context) && fits(globals.ns, plan.ns) &&
               fits(globals.instance, plan.instance);
    return matches_named_hosts(globals, plan);
}

// The journal of operation `wanted`, or else of the only unfinished one of the target; nullopt if this machine has
// none.
Result<std::optional<Recorded>> recorded_here(const Context& context, const std::string& wanted, Continue how) {
    if (!wanted.empty()) {
        Result<Recorded> named = read_damaged_journal(journal_path(context.environment(), wanted));
        if (!named || wanted.find('/') != std::string::npos) return std::optional<Recorded>();
        if (named->unreadable && !named->ended) return fail(*named->unreadable);
        if (!named->continue_command.empty() && is_left(*named)) return fail(needs_own_command(*named, how));
        // Its watchdog may have ended the operation before the user did.
        const bool by_another = named->holders.size() > 1;
        if (named->ended && !by_another) return fail(is_finished(*named));
        return std::optional(std::move(*named));
    }
    const auto is_of_other_target = [&](const Recorded& one) {
        return !matches_target(context.globals(), one.plan) && !(one.unreadable && one.plan.instance.empty());
    };
    std::vector<Recorded> all = read_open_journals(context.environment());
    std::erase_if(all, [&](const Recorded& one) { return is_of_other_target(one) || !one.continue_command.empty(); });
    if (all.empty()) {
        const std::vector<Recorded> recent = read_journals(context.environment(), journals_searched_by_resume);
        const auto last = std::ranges::find_if_not(recent, is_of_other_target);
        if (last != recent.end() && is_left(*last)) return fail(needs_own_command(*last, how));
    }
    if (all.size() > 1)
        return fail(ErrorCode::not_found, "several operations are unfinished", "unfinished: " + list_operations(all),
                    all.front().unreadable ? all.front().unreadable->hint : Hint(command_for(how), "OPERATION").text());
    if (!all.empty() && all.front().unreadable) return fail(*all.front().unreadable);
    return all.empty() ? std::optional<Recorded>() : std::optional(std::move(all.front()));
}

// The operation that a run on another machine left on the Lease. The Lease has the plan but not the progress, so every
// changing step counts as begun, and the executor observes which ones took effect.
Result<Recorded> recorded_on_lease(Context& context, const InstanceState& state, const std::string& wanted) {
    TRY_ASSIGN(const auto holder,
               LeaseLock::peek(*context.client(), state.ns, state.name, Deadline::after(Millis(10'000))));
    TRY_ASSIGN(std::optional<LockNote> noted, read_lock_note(holder.note));
    if (!noted)
        return fail(ErrorCode::not_found, fmt::format("no unfinished operation found for {}", state.full_name()),
                    "none is recorded on this machine or in the Lease", Hint("status"));
    Recorded recorded;
    recorded.operation = std::move(noted->operation);
    if (!wanted.empty() && wanted != recorded.operation)
        return fail(ErrorCode::not_found, fmt::format("there is no operation {}", wanted),
                    "the unfinished operation is " + recorded.operation, Hint("resume", recorded.operation));
    recorded.plan = std::move(noted->plan);
    // The Lease proves that the plan is for this instance, however the other machine reached the cluster.
    recorded.plan.identity = kubernetes_identity(context, state);
    if (recorded.plan.steps.empty())
        return fail(ErrorCode::refused, fmt::format("a {} cannot be resumed", recorded.plan.command),
                    "run the command again: it overwrites the interrupted run's changes and continues",
                    Hint(recorded.plan.command) + " …");
    for (const Step& step : recorded.plan.steps)
        if (is_changing(step.action)) recorded.intended.insert(step.id);
    return recorded;
}

// Targets the instance of the plan. Target flags that the user typed take precedence.
void target_instance_of(Context& context, const Plan& plan) {
    if (!plan.new_nodes.empty()) context.add_system(plan.other);
    // A guard has its target already. The caller verifies that the plan belongs to it.
    if (context.in_kubernetes()) return;
    if (!plan.ns.empty()) return context.aim_at_instance(plan.context, plan.ns, plan.instance);
    context.aim_at_hosts(hosts_in(plan), addresses_in(plan.sentinels, 26379), plan.instance);
}

// The plan may call its old master by a virtual IP or a DNS name that has since moved to the new one.
Result<void> pin_old_master(Context& context, const Plan& plan) {
    const auto address = net::parse_host_port(plan.from, 6379);
    const auto run_id = plan.baseline.run_ids.find(plan.from);
    if (!plan.ns.empty() || !plan.new_nodes.empty() || !address || run_id == plan.baseline.run_ids.end()) return {};
    fleet::Node node = fleet::host_node(*address, fleet::NodeKind::redis);
    if (!fleet::may_lose_address(node)) return {};
    if (const auto known = plan.addresses.find(plan.from); known != plan.addresses.end())
        node.aliases = addresses_in(known->second, 6379);
    TRY(context.find());
    context.fleet().pin(node, run_id->second);
    return {};
}

// No server lists a replica whose link is down, so a proxy or a DNS name may not lead to every node of the plan.
Result<Observation> with_planned_nodes(Context& context, const Plan& plan, Observation seen) {
    if (context.in_kubernetes()) return seen;
    std::vector<net::HostPort> missing = hosts_in(plan);
    const std::vector<fleet::Node>& found = seen.found.inventory.instances.front().nodes;
    std::erase_if(missing, [&](const net::HostPort& host) { return observe::any_known_as(found, host); });
    if (missing.empty()) return seen;
    context.remembered_hosts = std::move(missing);
    return observe::roles_of_one(context);
}

// Lists the unfinished operations outside the target.
std::string unfinished_elsewhere(const Context& context) {
    std::vector<Recorded> all = read_open_journals(context.environment());
    std::erase_if(all, [](const Recorded& one) { return !one.continue_command.empty(); });
    return all.empty() ? "" : "unfinished operations on other instances: " + list_operations(all);
}

// The restore with this ID that the target's master has a record of, whichever machine ran it.
std::optional<RecordedRestore> restore_on_master(Context& context, const Result<Observation>& seen,
                                                 const std::string& operation) {
    if (!seen) return std::nullopt;
    auto found = find_recorded_restore(context, seen->state());
    return found && found->record.operation == operation ? found : std::nullopt;
}

// Tasks store no plan on the Lease.
Result<void> forget_on_lease(Context& context, const Recorded& recorded) {
    if (recorded.plan.ns.empty() || recorded.plan.steps.empty()) return {};
    target_instance_of(context, recorded.plan);
    // The Lease outlives the instance's pods.
    const Result<fleet::Found> found = context.find();
    if (!found && (!context.wired() || found.error().code != ErrorCode::not_found)) return fail(found.error());
    if (context.client() == nullptr) return {};
    return remove_lock_note(context, recorded.plan, recorded.operation, recorded.holders);
}

}  // namespace

bool is_operation_of_other_target(const Globals& globals, const Environment& environment,
                                  const std::string& operation) {
    const auto is_of_target = [&](const Recorded& one) { return matches_target(globals, one.plan); };
    if (!operation.empty()) {
        const Result<Recorded> named = read_damaged_journal(journal_path(environment, operation));
        return named && !is_of_target(*named);
    }
    const std::vector<Recorded> unfinished = read_open_journals(environment);
    return !unfinished.empty() && std::ranges::none_of(unfinished, is_of_target);
}

Result<Ended> forget_operation(Context& context, const std::string& operation, ChangeObserver& observer) {
    const std::string path = journal_path(context.environment(), operation);
    if (operation.empty())
        return fail(ErrorCode::not_found, "--forget needs the ID of the operation", {}, Hint("history"));
    const bool has_journal = operation.find('/') == std::string::npos && std::filesystem::exists(path);
    TRY_ASSIGN(Recorded recorded, has_journal ? read_damaged_journal(path) : Recorded{});
    const bool may_be_restore = !has_journal || restores_keys(recorded.plan.command);
    if (has_journal && may_be_restore) target_instance_of(context, recorded.plan);
    const Result<Observation> seen = may_be_restore ? observe::roles_of_one(context) : fail(Error{});
    const std::optional<RecordedRestore> restore = restore_on_master(context, seen, operation);
    const bool is_on_lease = !has_journal && seen && context.client() != nullptr &&
                             recorded_on_lease(context, seen->state(), operation).has_value();
    if (!has_journal && !restore && !is_on_lease)
        return fail(ErrorCode::not_found, fmt::format("there is no operation {}", printable(operation)),
                    seen ? "" : seen.error().message, Hint("history"));
    if (restore && restore->is_running)
        return fail(Error{ErrorCode::refused, fmt::format("operation {} is running", printable(operation)), "",
                          Hint("status"), reasons::locked});
    if (!has_journal) {
        recorded.plan.instance = seen->state().name;
        recorded.plan.ns = seen->state().ns;
    }
    if (observer.is_dry_run()) {
        const std::vector<Task> steps{{"forget", fmt::format("Close operation {} without undoing it.", operation)}};
        Plan plan;
        plan.command = "abort";
        plan.instance = recorded.plan.instance;
        plan.ns = recorded.plan.ns;
        TRY(observer.planned({plan, steps}));
        return Ended();
    }
    TRY(observer.agree(recorded.plan.instance, {.is_implied = true, .ns = recorded.plan.ns}));
    OperationResult result;
    if (has_journal) {
        TRY_ASSIGN(Journal journal, Journal::reopen(context.environment(), path, operation));
        TRY(journal.end({{"outcome", "incomplete"}, {"forgotten", true}}));
        result.journal = path;
    }
    if (is_on_lease) TRY(remove_lock_note(context, recorded.plan, operation, {}));
    if (has_journal)
        if (const Result<void> removed = forget_on_lease(context, recorded); !removed)
            result.report.warnings.push_back({removed.error().code, "other machines may still report this operation",
                                              removed.error().message, Hint("status"), "UNFINISHED"});
    // Without an unused database, a restore has no record. A record of another restore means that the keys are its own.
    if (seen && !is_on_lease && (restore || !find_recorded_restore(context, seen->state()))) {
        const NodeState* master = seen->state().node(seen->state().masters.agreed);
        if (master != nullptr && master->is_master()) TRY(remove_staging_keys(context, *master));
    }
    if (restore) TRY(remove_restore_record(context, *restore->master, restore->record.database));
    result.operation = operation;
    result.command = "abort";
    result.lost_bytes = 0;
    result.report.outcome = Outcome::done;
    result.achieved = {"nothing was undone. New changes are no longer blocked; to clean up after this operation: " +
                       Hint("heal")};
    return result;
}

Result<Ended> end_operation(Context& context, const std::string& wanted, Continue how, bool has_consent,
                            ChangeObserver& observer) {
    TRY_ASSIGN(std::optional<Recorded> recorded, recorded_here(context, wanted, how));
    if (recorded) {
        if (recorded->ended) return ended_by_another(*recorded, how);
        target_instance_of(context, recorded->plan);
    }
    // The plan names its nodes as its first run has found them.
    if (recorded) {
        const std::vector<net::HostPort> planned = hosts_in(recorded->plan);
        const auto is_planned = [&](const net::HostPort& host) { return std::ranges::count(planned, host) > 0; };
        context.needs_own_addresses = !std::ranges::all_of(context.globals().hosts, is_planned);
    }
    Change change(context, command_for(how), observer);
    if (recorded) change.resume(*recorded, how);
    // Lock the journal before the instance is read. The watchdog may be ending the operation: it changes the roles,
    // closes this process's connections, and does not remove a fence that is set after its last step.
    Result<Fd> journal_lock = Fd();
    if (recorded && !change.is_dry_run()) {
        journal_lock = open_locked_journal(recorded->path, recorded->operation);
        if (!journal_lock) return change.refuse(journal_lock.error());
        TRY_ASSIGN(recorded, read_journal(recorded->path));
        if (recorded->ended) return ended_by_another(*recorded, how);
    }
    if (recorded) TRY(pin_old_master(context, recorded->plan));
    TRY_ASSIGN(Observation one, observe::roles_of_one(context));
    if (!recorded) {
        if (!context.client())
            return fail(ErrorCode::not_found, "no unfinished operation found", unfinished_elsewhere(context),
                        Hint("history"));
        TRY_ASSIGN(recorded, recorded_on_lease(context, one.state(), wanted));
        if (recorded->plan.other.given()) {
            context.add_system(recorded->plan.other);
            TRY_ASSIGN(one, observe::roles_of_one(context));
        }
    }
    if (!same_system(system_of(recorded->plan), identify(context, one.state())))
        return fail(of_other_instance(*recorded, one.state(), how));
    TRY_ASSIGN(one, with_planned_nodes(context, recorded->plan, std::move(one)));
    change.resume(*recorded, how);
    change.examined(one.state());
    LiveInstanceClient client(context.loop(), context.fleet(), one.state(), context.client());
    const bool starts_at_once = has_consent && !change.is_dry_run() && changes_allowed(context.environment());
    const Result<Plan> plan = plan_to_continue(client, one.state(), *recorded, starts_at_once);
    if (!plan) return change.refuse(plan.error());
    change.resume(std::move(*recorded), how);
    // A prompt must not block the watchdog. run() locks the journal again after it.
    journal_lock->reset();
    return change.run(*plan, {.rechecks_state = !has_consent});
}

}  // namespace redisctl::changes
