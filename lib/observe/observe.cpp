#include "observe/observe.h"

#include "base/text.h"
#include "changes/plan/journal.h"
#include "observe/details.h"
#include "observe/inspect.h"
#include "observe/measurements.h"
#include "observe/members/heard_sentinels.h"
#include "observe/mounted_files.h"
#include "observe/sentinel_group.h"
#include "observe/sentinels.h"
#include "redis/client_list.h"
#include "redis/statistics.h"
#include "rules/findings.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

namespace redisctl::observe {

namespace {

constexpr Millis measurement_timeout{15'000};

Result<Observation> read_roles(Context& context, const Options& options) {
    if (options.scope == Scope::one) return roles_of_one(context);
    if (options.depth == Depth::members) return roles(context, Extras::routes);
    return roles(context, options.depth == Depth::measurements ? Extras::everything : Extras::none);
}

Result<Observation> read_roles_again(Context& context, const Options& options, const Observation& before) {
    TRY_ASSIGN(Observation seen, read_roles(context, options));
    seen.outdated.insert(seen.outdated.begin(), before.instances.begin(), before.instances.end());
    seen.outdated.insert(seen.outdated.begin(), before.outdated.begin(), before.outdated.end());
    return seen;
}

// Whether the command works without Sentinels that it has discovered, and so must not depend on them.
bool are_sentinels_optional(const Options& options) {
    return options.scope == Scope::all || options.depth <= Depth::members;
}

// Whether to spend a round trip on the node's clients.
bool may_hide_sentinels(const NodeState& node, Depth depth) {
    if (!node.view || !node.pod.empty()) return false;
    if (depth > Depth::members) return true;
    // A working Sentinel is always subscribed.
    if (redis::info_count(*node.view, "pubsub_channels") == 0) return false;
    // A master that the Sentinels have replaced has lost its replicas, and looks like a standalone server.
    return depth == Depth::members || (node.is_master() && node.view->connected_replicas.value_or(0) == 0);
}

bool may_have_sentinel(const fleet::Outcome& outcome) {
    if (!outcome.replies) return false;
    const auto clients = redis::read_client_list(outcome.replies->front());
    const auto is_sentinel = [](const redis::ConnectedClient& client) { return client.name.starts_with("sentinel-"); };
    if (clients) return std::ranges::any_of(*clients, is_sentinel);
    // Each Sentinel also subscribes to the hello channel. If that is unreadable too, the check `sentinels` is unknown.
    const std::vector<redis::Value>& subscribers = outcome.replies->back().elements;
    return !subscribers.empty() && subscribers.back().as_integer().value_or(0) > 0;
}

// At a greater depth, the failover check `sentinels` reports this.
void report_unread_sentinels(InstanceState& state, const Options& options, std::string_view why) {
    if (options.depth > Depth::members) return;
    rules::Findings out(state);
    out.add(Severity::info, "CONDITION_UNKNOWN", "",
            fmt::format("Sentinels are connected, but were not checked: {}", why),
            out.command("status", "--sentinel", "HOST:26379"));
    rules::add_findings(state, out);
}

// At a greater depth, rules/condition reports this.
void report_unread_lists(InstanceState& state) {
    std::vector<std::string> names;
    for (const SentinelState& sentinel : state.sentinels)
        if (sentinel.master && !sentinel.master->memory) names.push_back(sentinel.name);
    if (names.empty()) return;
    rules::Findings out(state);
    out.add(Severity::info, "CONDITION_UNKNOWN", "",
            fmt::format("the replicas and peers of {} could not be read, so they were not checked", some_of(names)),
            "allow the Sentinels' user to run SENTINEL REPLICAS and SENTINEL SENTINELS");
    rules::add_findings(state, out);
}

// On plain hosts without --sentinel, the Sentinels are found by their hello messages. Listening takes 2.5 s, so it is
// done only if one is connected. True if the context has new Sentinels.
Result<bool> discover_sentinels(Context& context, Observation& seen, const Options& options) {
    if (context.in_kubernetes() || !context.globals().sentinels.empty()) return false;
    const InstanceState& state = seen.state();
    std::vector<const fleet::Node*> nodes;
    std::vector<fleet::Call> calls;
    for (const NodeState& node : state.nodes) {
        if (!may_hide_sentinels(node, options.depth)) continue;
        nodes.push_back(&node);
        calls.push_back({&node, {{"CLIENT", "LIST", "TYPE", "normal"}, {"PUBSUB", "NUMSUB", "__sentinel__:hello"}}});
    }
    if (calls.empty()) return false;
    TRY_ASSIGN(const auto outcomes, context.fleet().exec_unless_interrupted(calls, Deadline::after(round_timeout)));
    if (std::ranges::none_of(outcomes, may_have_sentinel)) return false;
    // The instance keeps the name that backups and --confirm use for the same flags.
    if (are_sentinels_optional(options)) context.aim_at_instance("", "", state.name);
    TRY_ASSIGN(const bool heard, hear_sentinels(context, nodes, seen.found.inventory.instances.front().sentinels));
    if (heard) return true;
    const std::string why = "no hello message was received; your user may not be allowed to subscribe";
    report_unread_sentinels(seen.state(), options, why);
    if (options.scope != Scope::with_sentinels) return false;
    return fail(ErrorCode::not_found, "Sentinels are connected, but their addresses are unknown", why,
                Hint::again("--sentinel", "HOST:26379"));
}

Result<Observation> read_roles_with_sentinels(Context& context, const Options& options) {
    TRY_ASSIGN(Observation seen, read_roles(context, options));
    TRY_ASSIGN(const bool discovered, discover_sentinels(context, seen, options));
    if (!discovered) return seen;
    TRY_ASSIGN(seen, read_roles_again(context, options, seen));
    const auto was_read = [](const SentinelState& sentinel) { return sentinel.view.has_value(); };
    if (!are_sentinels_optional(options) || std::ranges::any_of(seen.state().sentinels, was_read)) return seen;
    // The caller has no password or no route for them, which is no fault of the instance.
    context.add_sentinels({}, "");
    TRY_ASSIGN(seen, read_roles_again(context, options, seen));
    report_unread_sentinels(seen.state(), options, "they are unreachable from here, or need a password");
    return seen;
}

Result<void> add_kubernetes(Context& context, const fleet::Found& found, const AccessNeeded& access,
                            InstanceState& state) {
    if (context.client() == nullptr) return {};
    read_pod_scripts(context, state);
    TRY(read_kubernetes(*context.client(), found.inventory.pods->servers, access, state,
                        Deadline::after(measurement_timeout)));
    state.kubernetes->services_error = found.services_error;
    Result<std::string>& holder = state.kubernetes->lock_holder;
    if (holder && changes::has_ended_harmlessly(context.environment(), *holder)) holder->clear();
    return {};
}

Result<void> read_servers(Context& context, Depth depth, InstanceState& state) {
    context.fleet().keep_connections();
    const bool is_preflight = depth == Depth::preflight;
    const Deadline deadline = Deadline::after(measurement_timeout);
    const TimePoint started = SteadyClock::now();
    TRY(read_details(context, state, depth == Depth::details ? SilentNodes::skipped : SilentNodes::asked_again));
    if (depth >= Depth::measurements) {
        const Timings timings = is_preflight ? Timings::measured : Timings::skipped;
        TRY(measure(context.loop(), context.fleet(), state, timings, deadline));
        TRY(read_sentinels(context.fleet(), state, deadline));
    }
    // An emergency has no time for the inspection, and no master to compare with.
    const bool is_emergency =
        is_preflight && !state.masters.current.empty() && state.view_of(state.masters.current) == nullptr;
    if (!is_emergency) return inspect(context, state, started);
    for (NodeState& node : state.nodes) node.is_inspected = false;
    return {};
}

bool has_no_sentinel(const InstanceState& state) {
    return state.sentinels.empty();
}

Result<void> deepen(Context& context, const Options& options, Observation& seen) {
    // A change of the nodes must not take in a stray process.
    std::optional<AddressOwners> owners;
    if (options.depth != Depth::preflight) owners.emplace(seen);
    if (options.scope == Scope::with_sentinels) std::erase_if(seen.instances, has_no_sentinel);
    if (options.scope == Scope::one) seen.outdated.push_back(seen.state());
    for (InstanceState& state : seen.instances) {
        const bool compares_sentinels = owners && !state.sentinels.empty();
        if (compares_sentinels) add_stray_members(context, state, *owners);
        TRY(read_servers(context, options.depth, state));
        if (options.depth >= Depth::measurements) TRY(add_kubernetes(context, seen.found, options.access, state));
        if (compares_sentinels) judge_sentinel_group(state, *owners);
    }
    return {};
}

// Whether later replies contradict the first ones, on which the findings rest. A node that has fallen silent does not
// count, because asking it again would delay an emergency failover.
bool roles_have_changed(const InstanceState& state) {
    const auto has_changed = [](const NodeState& node) {
        if (!node.view) return false;
        if (!node.first_view) return true;
        const redis::NodeView &first = *node.first_view, &last = *node.view;
        return first.role != last.role || first.master_host != last.master_host ||
               first.master_port != last.master_port;
    };
    const auto has_new_epoch = [](const SentinelState& sentinel) {
        return sentinel.details && sentinel.details->master.config_epoch != sentinel.master->config_epoch;
    };
    return std::ranges::any_of(state.nodes, has_changed) || std::ranges::any_of(state.sentinels, has_new_epoch);
}

Error no_sentinel_found(const Context& context, const Observation& seen) {
    std::vector<std::string> names(seen.instances.size());
    std::ranges::transform(seen.instances, names.begin(), &InstanceState::full_name);
    const Hint hint = context.in_kubernetes() ? Hint("status") : Hint::again("--sentinel", "HOST:26379");
    return {ErrorCode::not_found,
            "no Sentinel was found",
            fmt::format("instances without Sentinels: {}", fmt::join(names, ", ")),
            hint,
            {}};
}

}  // namespace

Result<Observation> observe(Context& context, const Options& options) {
    constexpr int max_attempts = 3;
    TRY_ASSIGN(Observation seen, read_roles_with_sentinels(context, options));
    if (options.depth == Depth::members) std::ranges::for_each(seen.instances, report_unread_lists);
    if (options.depth <= Depth::members) return seen;
    for (int attempt = 1;; attempt++) {
        if (options.scope == Scope::with_sentinels && std::ranges::all_of(seen.instances, has_no_sentinel))
            return fail(no_sentinel_found(context, seen));
        TRY(deepen(context, options, seen));
        if (attempt == max_attempts || std::ranges::none_of(seen.instances, roles_have_changed)) return seen;
        TRY_ASSIGN(seen, read_roles_again(context, options, seen));
    }
}

Result<void> add_details(Context& context, InstanceState& state) {
    return read_servers(context, Depth::details, state);
}

Result<InstanceState> for_change(Context& context, const AccessNeeded& access) {
    TRY_ASSIGN(Observation seen, observe(context, {Depth::preflight, Scope::one, access}));
    return std::move(seen.state());
}

}  // namespace redisctl::observe
