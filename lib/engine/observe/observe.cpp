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
#include "rules/unread_sentinels.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <optional>
#include <utility>

namespace redisctl::observe {

namespace {

constexpr Millis measurement_timeout{15'000};

Result<Observation> read_roles(Context& context, const Options& options) {
    if (options.scope == Scope::one) return roles_of_one(context, options.purpose);
    if (options.depth == Depth::members) return roles(context, Extras::routes, options.purpose);
    return roles(context, options.depth == Depth::measurements ? Extras::everything : Extras::none, options.purpose);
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

// A working Sentinel is always subscribed. True if it is unknown.
bool has_subscribers(const NodeState& node) {
    return redis::info_count(*node.view, "pubsub_channels") != 0;
}

// Whether to spend a round trip on the node's clients.
bool may_hide_sentinels(const NodeState& node, Depth depth) {
    if (!node.view || !node.pod.empty()) return false;
    if (depth > Depth::members) return true;
    if (!has_subscribers(node)) return false;
    // A master that the Sentinels have replaced has lost its replicas, and looks like a standalone server.
    return depth == Depth::members || (node.is_master() && node.view->connected_replicas.value_or(0) == 0);
}

// Errors: the node shows neither its clients nor its subscribers.
Result<bool> has_connected_sentinel(const NodeState& node, const fleet::Outcome& outcome) {
    if (outcome.replies) {
        const auto clients = redis::read_client_list(outcome.replies->front());
        const auto is_sentinel = [](const auto& client) { return client.name.starts_with("sentinel-"); };
        if (clients) return std::ranges::any_of(*clients, is_sentinel);
        const std::vector<redis::Value>& hello_channel = outcome.replies->back().elements;
        if (!hello_channel.empty()) return hello_channel.back().as_integer().value_or(0) > 0;
    }
    if (!has_subscribers(node)) return false;
    const std::string why = outcome.replies ? "it refuses CLIENT LIST and PUBSUB" : outcome.replies.error().message;
    return fail(ErrorCode::not_found, fmt::format("cannot determine whether Sentinels monitor {}", node.name), why,
                Hint::again("--sentinel", "HOST:26379"));
}

Error no_hello_received() {
    return {ErrorCode::not_found,
            "Sentinels are connected, but their addresses are unknown",
            "no hello message was received; your user may not be allowed to subscribe",
            Hint::again("--sentinel", "HOST:26379"),
            {}};
}

struct SentinelDiscovery {
    bool found = false;                // the context has new Sentinels
    std::optional<Error> unread = {};  // why Sentinels that may exist are not part of the state
};

// On plain hosts without --sentinel, the Sentinels are found by their hello messages. Listening takes 2.5 s, so it is
// done only if one is connected.
Result<SentinelDiscovery> discover_sentinels(Context& context, const Observation& seen, const Options& options) {
    if (context.in_kubernetes() || !context.globals().sentinels.empty()) return SentinelDiscovery{};
    // Only the Sentinels can confirm that --master-name and --host refer to the same instance.
    const bool has_master_name = !context.globals().master_name.empty();
    const Depth depth = has_master_name ? std::max(options.depth, Depth::members) : options.depth;
    const InstanceState& state = seen.state();
    std::vector<const NodeState*> nodes;
    std::vector<fleet::Call> calls;
    for (const NodeState& node : state.nodes) {
        if (!may_hide_sentinels(node, depth)) continue;
        nodes.push_back(&node);
        calls.push_back({&node, {{"CLIENT", "LIST", "TYPE", "normal"}, {"PUBSUB", "NUMSUB", "__sentinel__:hello"}}});
    }
    if (calls.empty()) return SentinelDiscovery{};
    TRY_ASSIGN(const auto outcomes, context.fleet().exec_unless_interrupted(calls, Deadline::after(round_timeout)));
    SentinelDiscovery undecided;
    bool are_connected = false;
    for (size_t i = 0; i < nodes.size(); i++) {
        const Result<bool> is_connected = has_connected_sentinel(*nodes[i], outcomes[i]);
        if (!is_connected && !undecided.unread) undecided.unread = is_connected.error();
        are_connected = are_connected || is_connected.value_or(false);
    }
    if (!are_connected) return undecided;

    const std::vector<fleet::Node>& known = seen.found.inventory.instances.front().sentinels;
    TRY_ASSIGN(const bool heard, hear_sentinels(context, {nodes.begin(), nodes.end()}, known));
    if (!heard) return SentinelDiscovery{.unread = no_hello_received()};
    // The instance keeps the name that backups and --confirm use for the same flags.
    if (are_sentinels_optional(options)) context.aim_at_instance("", "", state.name);
    return SentinelDiscovery{.found = true};
}

// A system of config.yaml, or the only instance of a namespace, need not be the one that the user means.
Result<void> check_selected_master_name(const Globals& globals, const Observation& seen) {
    if (!globals.selects_by_master_name || seen.instances.size() != 1) return {};
    const InstanceState& state = seen.state();
    const std::string& name = globals.master_name;
    const auto may_monitor_it = [&](const SentinelState& one) { return !one.master || one.master->name == name; };
    if (state.name == name || std::ranges::any_of(state.sentinels, may_monitor_it)) return {};
    return fail(ErrorCode::not_found,
                fmt::format("found no Sentinel of {} that monitors {}", state.full_name(), printable(name)), {},
                "name that master's Sentinel with --sentinel HOST:PORT, or omit the master's name");
}

// Reads the instance again with the Sentinels that it discovers. Returns why Sentinels that may exist were not read.
Result<std::optional<Error>> add_discovered_sentinels(Context& context, const Options& options, Observation& seen) {
    TRY_ASSIGN(SentinelDiscovery discovery, discover_sentinels(context, seen, options));
    if (discovery.unread && options.scope == Scope::with_sentinels) return std::move(discovery.unread);
    if (!discovery.found) {
        // A discovery that finds Sentinels has compared the name with their hello messages.
        TRY(check_selected_master_name(context.globals(), seen));
        return std::move(discovery.unread);
    }
    TRY_ASSIGN(seen, read_roles_again(context, options, seen));
    const std::vector<SentinelState>& sentinels = seen.state().sentinels;
    const auto was_read = [](const SentinelState& sentinel) { return sentinel.view.has_value(); };
    const bool are_unreadable = !sentinels.empty() && std::ranges::none_of(sentinels, was_read);
    if (!are_unreadable || !are_sentinels_optional(options)) return std::nullopt;
    // The caller has no password or no route for them, which is no fault of the instance.
    Error unread = sentinels.front().view.error();
    unread.cause = std::exchange(unread.message, "Sentinels are connected, but could not be read");
    context.add_sentinels({}, "");
    TRY_ASSIGN(seen, read_roles_again(context, options, seen));
    return unread;
}

Result<void> read_servers(Context& context, Depth depth, InstanceState& state) {
    context.fleet().keep_connections();
    const bool is_preflight = depth == Depth::preflight;
    TRY(read_details(context, state, depth == Depth::details ? SilentNodes::skipped : SilentNodes::asked_again));
    const TimePoint started = SteadyClock::now();
    // A server that loads answers only between two parts of its file, so each round trip prolongs the outage.
    const auto is_loading = [](const NodeState& node) { return node.view && node.view->loading == true; };
    const bool is_restarting = !state.has_master() && std::ranges::any_of(state.nodes, is_loading);
    if (depth >= Depth::measurements) {
        const Deadline deadline = Deadline::after(measurement_timeout);
        const Timings timings = is_preflight && !is_restarting ? Timings::measured : Timings::skipped;
        TRY(measure(context.loop(), context.fleet(), state, timings, deadline));
        TRY(read_sentinels(context.fleet(), state, deadline));
    }
    // An emergency has no time for the inspection, and no master to compare with.
    const bool is_master_silent = !state.masters.current.empty() && state.view_of(state.masters.current) == nullptr;
    const bool is_emergency = is_preflight && (is_master_silent || is_restarting);
    if (!is_emergency) return inspect(context, state, started);
    for (NodeState& node : state.nodes) node.is_inspected = false;
    return {};
}

// The measurements try two logins for each replica. Their handshakes with the API server can run ahead.
void prepare_login_connections(Context& context, const InstanceState& state) {
    constexpr int64_t most_connections = 16;
    if (context.route() == "direct" || state.view_of(state.masters.current) == nullptr) return;
    const int64_t replicas = std::ranges::count_if(state.nodes, &NodeState::is_replica);
    context.client()->warm(static_cast<size_t>(std::min(2 * replicas, most_connections)));
}

Result<void> read_servers_and_objects(Context& context, const Options& options, const fleet::Found& found,
                                      InstanceState& state) {
    if (options.depth < Depth::measurements || context.client() == nullptr)
        return read_servers(context, options.depth, state);
    prepare_login_connections(context, state);
    const auto meanwhile = [&]() -> Result<void> {
        TRY(read_servers(context, options.depth, state));
        read_pod_scripts(context, state);
        return {};
    };
    TRY(read_kubernetes(*context.client(), options.access, state, Deadline::after(measurement_timeout), meanwhile));
    state.kubernetes->services_error = found.services_error;
    Result<std::string>& holder = state.kubernetes->lock_holder;
    if (holder && changes::has_ended_harmlessly(context.environment(), *holder)) holder->clear();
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
        if (state.has_no_pods()) continue;
        const bool compares_sentinels = owners && !state.sentinels.empty();
        if (compares_sentinels) add_stray_members(context, state, *owners);
        if (options.on_members) options.on_members(state);
        TRY(read_servers_and_objects(context, options, seen.found, state));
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

// A planned failover leaves a silent replica out, so one lost connection must not count as silence.
bool replica_fell_silent(const InstanceState& state) {
    const auto fell_silent = [](const NodeState& node) {
        return !node.view && node.first_view && node.first_view->role == redis::Role::replica;
    };
    return std::ranges::any_of(state.nodes, &NodeState::is_master) && std::ranges::any_of(state.nodes, fell_silent);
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

Result<void> deepen_until_stable(Context& context, const Options& options, Observation& seen) {
    constexpr int max_attempts = 3;
    const auto is_unstable = [&](const InstanceState& state) {
        return roles_have_changed(state) || (options.depth == Depth::preflight && replica_fell_silent(state));
    };
    for (int attempt = 1;; attempt++) {
        if (options.scope == Scope::with_sentinels && std::ranges::all_of(seen.instances, has_no_sentinel))
            return fail(no_sentinel_found(context, seen));
        TRY(deepen(context, options, seen));
        if (attempt == max_attempts || std::ranges::none_of(seen.instances, is_unstable)) return {};
        TRY_ASSIGN(seen, read_roles_again(context, options, seen));
    }
}

}  // namespace

Result<Observation> observe(Context& context, const Options& options) {
    TRY_ASSIGN(Observation seen, read_roles(context, options));
    if (!options.discovers_sentinels) return seen;
    TRY_ASSIGN(const std::optional<Error> unread, add_discovered_sentinels(context, options, seen));
    if (unread && options.scope == Scope::with_sentinels) return fail(*unread);
    if (options.depth == Depth::members) std::ranges::for_each(seen.instances, rules::report_unread_lists);
    if (options.depth > Depth::members) TRY(deepen_until_stable(context, options, seen));
    // Before a failover, the check `sentinels` reports it.
    if (unread && options.depth != Depth::preflight) rules::report_unread_sentinels(seen.state(), *unread);
    return seen;
}

Result<void> add_details(Context& context, InstanceState& state) {
    return read_servers(context, Depth::details, state);
}

Result<InstanceState> for_change(Context& context, const AccessNeeded& access) {
    TRY_ASSIGN(Observation seen, observe(context, {Depth::preflight, Scope::one, access}));
    return std::move(seen.state());
}

}  // namespace redisctl::observe
