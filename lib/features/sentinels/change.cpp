#include "sentinels/change.h"

#include "base/text.h"
#include "kube/ownership.h"
#include "observe/observe.h"
#include "observe/operators.h"
#include "redis/command_facts.h"
#include "sentinels/reset.h"
#include "sentinels/set.h"
#include "sentinels/sync.h"
#include "session/node_container.h"

#include <fmt/core.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <optional>
#include <utility>

namespace redisctl::sentinels {

namespace {

constexpr Millis failover_timeout{20'000}, poll_interval{500};

std::string list_choices(const auto& items, auto name_of) {
    std::vector<std::string> names(items.size());
    std::ranges::transform(items, names.begin(), name_of);
    return fmt::format("available: {}", fmt::join(names, ", "));
}

bool has_terminating_pod(const InstanceState& state) {
    return state.leaving_sentinels > 0 || std::ranges::any_of(state.nodes, &NodeState::terminating);
}

// The parts that reset, sync and set share.
class SentinelChange {
  public:
    SentinelChange(Context& context, const SentinelChangeOptions& options, changes::ChangeObserver& observer,
                   const char* command)
        : context_(context), options_(options), change_(context, command, observer, options.parent) {}

    // Waits for a running Sentinel failover first: it ends by itself, and no change can begin before that.
    Result<InstanceState> observe() {
        const observe::Options with_sentinels{observe::Depth::details, observe::Scope::with_sentinels};
        TRY_ASSIGN(observed_, observe::observe(context_, with_sentinels));
        const Millis timeout = std::min(failover_timeout, context_.globals().timeout.value_or(failover_timeout));
        for (const Deadline end = Deadline::after(change_.is_dry_run() ? Millis(0) : timeout);
             is_failing_over() && !end.passed();) {
            context_.messages().progress("waiting until the Sentinels finish their failover");
            TRY(context_.loop().pause(Deadline::after(poll_interval)));
            TRY_ASSIGN(observed_, observe::observe(context_, with_sentinels));
        }
        context_.messages().progress({});
        const auto& instances = observed_.instances;
        if (instances.size() != 1)
            return fail(ErrorCode::not_found,
                        fmt::format("found {} instances with Sentinels, but this command works on one at a time",
                                    instances.size()),
                        list_choices(instances, &InstanceState::full_name), Hint::again("--instance", "NAME"));
        InstanceState state = instances.front();
        mark_removed_processes(state);
        if (std::ranges::none_of(state.sentinels, [](const auto& sentinel) { return sentinel.view.has_value(); }))
            return fail(*state.sentinels.front().error());
        result_.report.warnings.clear();
        // A Sentinel that does not answer has an unknown state and is not changed.
        for (const auto& sentinel : state.sentinels)
            if (sentinel.error())
                result_.report.warnings.push_back(
                    Error{sentinel.error()->code, fmt::format("{} is skipped: it does not respond", sentinel.name),
                          sentinel.error()->message, sentinel.error()->hint, std::string(sentinel.error()->name())});
        change_.examined(state);
        for (const std::string& name : options_.sentinels)
            if (!state.sentinel(name))
                return fail(ErrorCode::not_found, fmt::format("there is no Sentinel {}", printable(name)),
                            list_choices(state.sentinels, &SentinelState::name), Hint("sentinel"));
        return state;
    }

    // Also waits, up to the timeout, until each listed process has either answered the Sentinels again or is gone.
    Result<InstanceState> observe_settled() {
        TRY_ASSIGN(InstanceState state, observe());
        const Deadline end = Deadline::after(change_.is_dry_run() ? Millis(0) : options_.timeout);
        TimePoint since = SteadyClock::now();
        Millis period(0);
        while (has_unconfirmed_entry(state, period) && !end.passed()) {
            context_.messages().progress("waiting to see which of the listed processes are still up");
            TRY(context_.loop().pause(Deadline::after(poll_interval)));
            const bool had_terminating_pod = has_terminating_pod(state);
            period = std::chrono::duration_cast<Millis>(SteadyClock::now() - since);
            TRY_ASSIGN(state, observe());
            // A terminating pod answers until its grace period ends, so only later replies count.
            if (had_terminating_pod || has_terminating_pod(state)) {
                since = SteadyClock::now();
                period = Millis(0);
            }
        }
        return state;
    }

    bool is_failing_over() const {
        return std::ranges::any_of(observed_.instances, [](const InstanceState& state) {
            return std::ranges::any_of(state.sentinels, &SentinelState::leads_failover);
        });
    }

    // `kept`: by name, why an entry that looks stale is not removed.
    changes::OperationResult nothing_to_do(const std::map<std::string, std::string>& kept = {}) {
        for (const auto& [name, why] : kept)
            result_.report.warnings.push_back({ErrorCode::timeout, fmt::format("{}: {}", name, why), {}, {}, {}});
        return change_.nothing_to_do();
    }

    Result<changes::Ended> run(Plan plan, std::vector<Check> checks) {
        plan.checks = std::move(checks);
        for (const Error& warning : result_.report.warnings) plan.notes.push_back(warning.message);
        return change_.run(std::move(plan), {});
    }

  private:
    void mark_removed_processes(InstanceState& state) const {
        if (!options_.is_gone) return;
        for (SentinelState& sentinel : state.sentinels)
            for (auto* list : {&sentinel.group.replicas, &sentinel.group.sentinels})
                for (model::ListedProcess& entry : *list)
                    if (options_.is_gone(entry.reported.host)) entry.standing = model::Standing::ghost;
    }

    Context& context_;
    const SentinelChangeOptions& options_;
    changes::Change change_;
    Observation observed_;
    changes::OperationResult& result_ = change_.result();
};

// The commands that Sentinel needs and the master has renamed; nullopt: the master does not report them.
std::optional<std::vector<std::string>> renamed_commands(Context& context, const InstanceState& state) {
    // The commands that a Sentinel sends to Redis (redis src/sentinel.c sentinelInstanceMapCommand).
    const std::vector<std::string> names{"PING",   "INFO",   "PUBLISH", "SUBSCRIBE", "SLAVEOF",
                                         "CONFIG", "CLIENT", "SCRIPT",  "MULTI",     "EXEC"};
    redis::Request request{"COMMAND", "INFO"};
    request.insert(request.end(), names.begin(), names.end());
    const auto master = std::ranges::find(state.nodes, state.masters.expected, &fleet::Node::name);
    if (master == state.nodes.end()) return std::nullopt;
    const fleet::Call call{&*master, {request}};
    const std::vector<fleet::Outcome> outcomes = context.ask(std::span(&call, 1));
    if (!outcomes[0].replies) return std::nullopt;
    const redis::Value& reply = outcomes[0].replies->front();
    if (reply.is_error() || reply.elements.size() != names.size()) return std::nullopt;
    std::vector<std::string> renamed;
    for (size_t i = 0; i < names.size(); i++)
        if (!redis::is_known(reply.elements[i])) renamed.push_back(names[i]);
    return renamed;
}

}  // namespace

Result<changes::Ended> reset_sentinels(Context& context, const SentinelChangeOptions& options,
                                       changes::ChangeObserver& observer) {
    const ResetOptions request{options.sentinels, options.overrides, options.timeout};
    SentinelChange change(context, options, observer, "sentinel reset");
    TRY_ASSIGN(const InstanceState state, change.observe_settled());
    if (to_reset(state, request).empty() && unreadable(state, request).empty())
        return change.nothing_to_do(silent_replicas(state));
    TRY_ASSIGN(std::vector<Check> checks, reset_checks(state, request));
    return change.run(plan_reset(state, request), std::move(checks));
}

Result<changes::Ended> sync_sentinels(Context& context, const SentinelChangeOptions& options,
                                      changes::ChangeObserver& observer) {
    SentinelChange change(context, options, observer, "sentinel sync");
    TRY_ASSIGN(const InstanceState state, change.observe());
    Agreement agreement = agreement_of(state, options.sentinels.empty() ? std::string() : options.sentinels.back());
    if (monitor_nothing(state) && state.node(state.masters.expected) != nullptr) {
        const std::string& name = context.globals().master_name;
        if (name.empty())
            return fail(Error{ErrorCode::refused, "no Sentinel monitors a master, so the master's name is unknown",
                              "clients ask the Sentinels for that name", Hint::again("--master-name", "mymaster"),
                              "CHECK_FAILED"});
        agreement = first_agreement(state, name);
    }
    if (in_sync(state, agreement)) return change.nothing_to_do();
    const SyncOptions request{options.overrides, options.timeout, renamed_commands(context, state)};
    TRY_ASSIGN(std::vector<Check> checks, sync_checks(state, agreement, request));
    return change.run(plan_sync(state, agreement, request), std::move(checks));
}

Result<changes::Ended> set_on_sentinels(Context& context, const SentinelChangeOptions& options, const std::string& name,
                                        const std::string& value, changes::ChangeObserver& observer) {
    TRY_ASSIGN(const SentinelSetting setting, read_sentinel_setting(name, value));
    SentinelChange change(context, options, observer, "sentinel set");
    TRY_ASSIGN(const InstanceState state, change.observe());
    if (is_set_everywhere(state, setting)) return change.nothing_to_do();
    Plan plan = plan_set(state, setting);
    // For the Spotahome operator the plan already names the exact field.
    if (context.client() != nullptr && observe::failover_name(state).empty()) {
        const std::vector<std::string> notes =
            kube::read_ownership(*context.client(), pods_running(state, state.sentinels))
                .notes("set " + name + " back");
        plan.notes.insert(plan.notes.begin(), notes.begin(), notes.end());
    }
    return change.run(std::move(plan), set_checks(state, setting));
}

}  // namespace redisctl::sentinels
