#include "changes/runner/resume.h"

#include "base/reasons.h"
#include "base/text.h"
#include "changes/executor/conditions.h"
#include "changes/executor/live_instance_client.h"
#include "changes/lock/lease_lock.h"
#include "changes/plan/engines.h"
#include "changes/plan/same_system.h"
#include "changes/runner/instance_lock.h"
#include "changes/runner/other_choice.h"
#include "changes/runner/read_only.h"
#include "health/one_instance.h"
#include "net/endpoint.h"
#include "session/journal_directory.h"
#include "session/look.h"

#include <fmt/core.h>

#include <algorithm>
#include <filesystem>
#include <optional>
#include <utility>
#include <vector>

namespace redisctl::changes {

namespace {

constexpr size_t journals_searched_by_resume = 20;

std::string listed(const std::vector<Recorded>& all) {
    std::string text;
    for (const Recorded& one : all)
        text +=
            fmt::format("{}{} ({})", text.empty() ? "" : ", ", one.operation,
                        one.unreadable ? "its journal cannot be read"
                                       : fmt::format("{} of {}, {}", one.plan.command, one.plan.instance, one.started));
    return text;
}

// It goes on by its own command, and is undone by none: what it replaced may have been saved before.
Error of_its_own(const Recorded& recorded, Continue how) {
    const Plan& plan = recorded.plan;
    if (how == Continue::forward)
        return {ErrorCode::refused,
                fmt::format("redisctl resume does not work for {}, a {} of {}", recorded.operation, plan.command,
                            plan.instance),
                "the command itself continues it", recorded.goes_on_by, "OWN_COMMAND"};
    return {
        ErrorCode::refused,
        fmt::format("redisctl abort does not work for {}, a {} of {}", recorded.operation, plan.command, plan.instance),
        recorded.undone_by.empty() ? "the previous data was not saved"
                                   : "the previous data was saved, and another command restores it",
        recorded.undone_by.empty() ? recorded.goes_on_by : recorded.undone_by, "OWN_COMMAND"};
}

// Is it of the system that the user aims at? Where he names none, each is.
bool is_aimed_at(const Globals& globals, const Plan& plan) {
    const SystemId system = system_of(plan);
    if (!globals.without_kubernetes()) {
        const auto fits = [](const std::string& typed, const std::string& own) {
            return typed.empty() || typed == own;
        };
        return fits(globals.context, plan.context) && fits(globals.ns, plan.ns) &&
               fits(globals.instance, plan.instance);
    }
    const auto has = [&](const net::HostPort& address) { return system.servers.contains(server_key(address)); };
    return plan.ns.empty() && (std::ranges::any_of(globals.hosts, has) || std::ranges::any_of(globals.sentinels, has));
}

// The one that is named, or the only one of this target that is not finished. nullopt: none on this machine.
Result<std::optional<Recorded>> recorded_here(const Context& context, const std::string& wanted, Continue how) {
    if (!wanted.empty()) {
        Result<Recorded> named = read_damaged_journal(journal_path(context.environment(), wanted));
        if (!named || wanted.find('/') != std::string::npos) return std::optional<Recorded>();
        if (named->unreadable && !named->ended) return fail(*named->unreadable);
        if (!named->goes_on_by.empty() && is_left(*named)) return fail(of_its_own(*named, how));
        // Its guardian may have been faster than the user.
        const bool by_another = named->holders.size() > 1;
        if (named->ended && !by_another) return fail(is_finished(*named));
        return std::optional(std::move(*named));
    }
    const auto is_of_other_target = [&](const Recorded& one) {
        return !is_aimed_at(context.globals(), one.plan) && !(one.unreadable && one.plan.instance.empty());
    };
    std::vector<Recorded> all = read_open_journals(context.environment());
    std::erase_if(all, [&](const Recorded& one) { return is_of_other_target(one) || !one.goes_on_by.empty(); });
    if (all.empty()) {
        const std::vector<Recorded> recent = read_journals(context.environment(), journals_searched_by_resume);
        const auto last = std::ranges::find_if_not(recent, is_of_other_target);
        if (last != recent.end() && is_left(*last)) return fail(of_its_own(*last, how));
    }
    if (all.size() > 1)
        return fail(ErrorCode::not_found, "several operations are unfinished", "unfinished: " + listed(all),
                    all.front().unreadable ? all.front().unreadable->hint : "redisctl resume " + all.front().operation);
    if (!all.empty() && all.front().unreadable) return fail(*all.front().unreadable);
    return all.empty() ? std::optional<Recorded>() : std::optional(std::move(all.front()));
}

// What a colleague's run left on the Lease: the plan, but not how far it came. What is true is observed anyway.
Result<Recorded> recorded_on_lease(Context& context, const fleet::Instance& instance, const std::string& wanted) {
    TRY_ASSIGN(const auto holder,
               LeaseLock::peek(*context.client(), instance.ns, instance.name, Deadline::after(Millis(10'000))));
    TRY_ASSIGN(std::optional<Noted> noted, read_essence(holder ? holder->essence : ""));
    if (!noted)
        return fail(ErrorCode::not_found, fmt::format("no unfinished operation of {} found", instance.full_name()),
                    "neither this machine nor the Lease has one", "redisctl status");
    Recorded recorded;
    recorded.operation = std::move(noted->operation);
    if (!wanted.empty() && wanted != recorded.operation)
        return fail(ErrorCode::not_found, fmt::format("there is no operation {}", wanted),
                    "the unfinished one is " + recorded.operation, "redisctl resume " + recorded.operation);
    recorded.plan = std::move(noted->plan);
    if (recorded.plan.steps.empty())
        return fail(Error{ErrorCode::refused,
                          fmt::format("a {} cannot be resumed", recorded.plan.command),
                          "run it again: it replaces what it had written, and continues",
                          fmt::format("redisctl {} …", recorded.plan.command),
                          {}});
    for (const Step& step : recorded.plan.steps)
        if (is_changing(step.action)) recorded.intended.insert(step.id);
    if (context.globals().change.dry_run) return recorded;
    TRY_ASSIGN(const Journal journal, Journal::create(context.environment(), recorded.operation, recorded.plan));
    recorded.path = journal.path();
    return recorded;
}

// Where the operation was, unless the user says where it is.
void aim(Context& context, const Plan& plan) {
    if (!plan.new_nodes.empty()) context.add_system(plan.other);
    if (!plan.ns.empty()) return context.aim_at_instance(plan.context, plan.ns, plan.instance);
    std::vector<net::HostPort> hosts;
    std::vector<std::string> names{plan.from, plan.to};
    names.insert(names.end(), plan.others.begin(), plan.others.end());
    names.push_back(plan.master);
    for (const std::string& name : names)
        // In a migration to Kubernetes the others are pods, "shop/redis-0".
        if (const auto host = net::parse_host_port(name, 6379)) hosts.push_back(*host);
    std::vector<net::HostPort> sentinels;
    for (const std::string& name : plan.sentinels)
        if (const auto host = net::parse_host_port(name, 26379)) sentinels.push_back(*host);
    context.aim_at_hosts(hosts, sentinels, plan.instance);
}

const topology::NodePicture* node_of(const topology::Picture& picture, const std::string& name) {
    const auto found = std::find_if(picture.nodes.begin(), picture.nodes.end(),
                                    [&](const topology::NodePicture& node) { return node.name == name; });
    return found == picture.nodes.end() ? nullptr : &*found;
}

bool is_master(const topology::Picture& picture, const std::string& name) {
    const topology::NodePicture* node = node_of(picture, name);
    return node && node->view && node->view->role == redis::Role::master;
}

// A pause that the killed run left ends by itself, and our lock is a write: whatever else is done, no write may be
// acknowledged there meanwhile. What is done afterwards gives the setting back, one way or the other.
void fence_what_is_held(InstanceClient& world, const OneInstance& one, const Recorded& recorded) {
    const SentinelFailover* held = held_by(recorded.plan);
    if (!held || !recorded.intended.contains("hold") || !is_master(one.facts.picture, held->from)) return;
    const Ask refuse{held->from, held->refuse};
    (void)world.ask(std::span(&refuse, 1), Deadline::after(Millis(2'000)));
}

// It was only paused until now: is what it wrote since its last offset was read nothing but PINGs to its replicas?
bool nothing_written_since(InstanceClient& world, const Recorded& recorded) {
    constexpr int64_t ping = 14, most = 3 * ping;  // "*1\r\n$4\r\nPING\r\n", one every ten seconds
    const std::vector<std::string> nodes{recorded.plan.from};
    const auto views = look_at(world, nodes, Deadline::after(Millis(2'000)));
    const auto& old = views.at(recorded.plan.from);
    if (!old || !old->master_offset || !recorded.final_offset) return false;
    const int64_t written = *old->master_offset - *recorded.final_offset;
    return written >= 0 && written <= most && written % ping == 0;
}

// Between its promotion by a Sentinel and our demotion of the old one there are two, and the old one takes no write.
bool fenced_by_us(InstanceClient& world, const Recorded& recorded) {
    const Plan& plan = recorded.plan;
    const auto run_id = plan.baseline.run_ids.find(plan.from);
    if (plan.engine != engines::sentinel || run_id == plan.baseline.run_ids.end()) return false;
    if (held_by(plan) && !nothing_written_since(world, recorded)) return false;
    const std::vector<Condition> fenced{SameProcess{plan.from, run_id->second}, WritesRefused{plan.from}};
    return all_hold(world, plan, fenced, Deadline::after(Millis(2'000))).truth == Truth::yes;
}

// Those that the target leaves out.
std::string others_are_left(const Context& context) {
    std::vector<Recorded> all = read_open_journals(context.environment());
    std::erase_if(all, [](const Recorded& one) { return !one.goes_on_by.empty(); });
    return all.empty() ? "" : "unfinished in other systems: " + listed(all);
}

}  // namespace

Result<Ended> forget_operation(Context& context, const std::string& operation, ChangeObserver& observer) {
    const std::string path = journal_path(context.environment(), operation);
    if (operation.empty() || operation.find('/') != std::string::npos || !std::filesystem::exists(path))
        return fail(ErrorCode::not_found,
                    operation.empty() ? "--forget needs the ID of the operation"
                                      : fmt::format("there is no operation {}", printable(operation)),
                    {}, "redisctl history");
    TRY_ASSIGN(const Recorded recorded, read_damaged_journal(path));
    if (observer.is_dry_run()) {
        const std::vector<Task> steps{{"forget", fmt::format("Close operation {}, and undo nothing.", operation)}};
        Plan plan = recorded.plan;
        plan.steps.clear();
        TRY(observer.planned({plan, steps}));
        return Ended();
    }
    TRY(observer.agree(recorded.plan.instance, {.is_implied = true}));
    TRY_ASSIGN(Journal journal, Journal::reopen(context.environment(), path, operation));
    TRY(journal.end({{"outcome", "incomplete"}, {"forgotten", true}}));
    OperationResult result;
    result.operation = operation;
    result.command = "abort";
    result.journal = path;
    result.lost_bytes = 0;
    result.report.outcome = Outcome::done;
    result.achieved = {
        "nothing was undone. Other changes are possible again; redisctl heal removes what this one has left"};
    return result;
}

Result<Ended> end_operation(Context& context, const std::string& wanted, Continue how, bool is_sure,
                            ChangeObserver& observer) {
    TRY_ASSIGN(std::optional<Recorded> recorded, recorded_here(context, wanted, how));
    if (recorded) {
        if (recorded->ended) return ended_by_another(*recorded, how);
        aim(context, recorded->plan);
    }
    Change change(context, how == Continue::forward ? "resume" : "abort", observer);
    if (recorded) change.resume(*recorded, how);
    TRY_ASSIGN(OneInstance one, one_instance(context));
    if (!recorded) {
        if (!context.client())
            return fail(ErrorCode::not_found, "no unfinished operation found", others_are_left(context),
                        "redisctl history");
        TRY_ASSIGN(recorded, recorded_on_lease(context, one.facts.instance, wanted));
        if (recorded->plan.other.given()) {
            context.add_system(recorded->plan.other);
            TRY_ASSIGN(one, one_instance(context));
        }
    }
    if (!same_system(system_of(recorded->plan), system_of(one.facts.instance, one.facts.picture)))
        return fail(
            Error{ErrorCode::refused, fmt::format("operation {} belongs to another system", recorded->operation),
                  fmt::format("it is a {} of {}, and {} has none of its servers", recorded->plan.command,
                              recorded->plan.instance, one.facts.picture.full_name()),
                  fmt::format("redisctl {} {}", how == Continue::forward ? "resume" : "abort", recorded->operation),
                  "OTHER_SYSTEM"});
    change.resume(*recorded, how);
    change.examined(one.facts.instance, one.facts.picture);
    LiveInstanceClient world(context.loop(), context.fleet(), one.facts.instance, context.client());
    const Plan plan = plan_that_came(world, recorded->plan, recorded->intended);
    // Who is asked first has no time to think about it: then two masters are for heal.
    if (is_sure && !change.is_dry_run() && changes_allowed(context.environment()))
        fence_what_is_held(world, one, *recorded);
    const bool two =
        plan.from != plan.to && is_master(one.facts.picture, plan.from) && is_master(one.facts.picture, plan.to);
    if (two && !fenced_by_us(world, *recorded))
        return change.refuse(
            Error{ErrorCode::refused, fmt::format("{} and {} are both masters", plan.from, plan.to),
                  "one of them was restarted, or promoted by something else; redisctl heal decides which one stays",
                  "redisctl heal", reasons::two_masters});
    // The pause may have run out after the old master's offset was read; fenced_by_us() has ruled that out for two.
    if (held_by(plan) && !two) recorded->final_offset.reset();
    change.resume(std::move(*recorded), how);
    // The findings of `status` do not apply to the two instances of a migration.
    return change.run(plan, {.checks_findings = plan.new_nodes.empty()});
}

}  // namespace redisctl::changes
