#include "observe/observe.h"

#include "changes/plan/journal.h"
#include "observe/details.h"
#include "observe/inspect.h"
#include "observe/measurements.h"
#include "observe/sentinel_group.h"
#include "observe/sentinels.h"
#include "redis/client_list.h"
#include "session/heard_sentinels.h"
#include "session/mounted_files.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

namespace redisctl::observe {

namespace {

using failover::Facts;

constexpr Millis measurement_timeout{15'000};

Result<Look> read_roles(Context& context, const Options& options) {
    if (options.scope == Scope::one) return look_at_one(context);
    return look(context, options.depth == Depth::measurements ? LookFor::everything : LookFor::state);
}

Result<Look> read_roles_again(Context& context, const Options& options, const Look& before) {
    TRY_ASSIGN(Look roles, read_roles(context, options));
    roles.outdated.insert(roles.outdated.begin(), before.pictures.begin(), before.pictures.end());
    roles.outdated.insert(roles.outdated.begin(), before.outdated.begin(), before.outdated.end());
    return roles;
}

bool has_sentinel_connection(const fleet::Outcome& outcome) {
    if (!outcome.replies) return false;
    const auto clients = redis::read_client_list(outcome.replies->front());
    const auto is_sentinel = [](const redis::ConnectedClient& client) { return client.name.starts_with("sentinel-"); };
    return clients && std::ranges::any_of(*clients, is_sentinel);
}

// On plain hosts without --sentinel, the Sentinels are found by their hello messages. Listening takes 2.5 s, so it is
// done only if one is connected. True if the context has new Sentinels.
Result<bool> discover_sentinels(Context& context, const Look& roles, Scope scope) {
    if (context.in_kubernetes() || !context.globals().sentinels.empty()) return false;
    const fleet::Instance& instance = roles.found.inventory.instances.front();
    std::vector<const fleet::Node*> nodes;
    std::vector<fleet::Call> calls;
    for (size_t i = 0; i < instance.nodes.size(); i++) {
        if (!roles.pictures.front().nodes[i].view || !instance.nodes[i].pod.empty()) continue;
        nodes.push_back(&instance.nodes[i]);
        calls.push_back({nodes.back(), {{"CLIENT", "LIST", "TYPE", "normal"}}});
    }
    TRY_ASSIGN(const auto outcomes, context.fleet().exec_unless_interrupted(calls, Deadline::after(round_timeout)));
    if (std::ranges::none_of(outcomes, has_sentinel_connection)) return false;
    // A report keeps the name that `status` and backups use for the same flags.
    if (scope == Scope::all) context.aim_at_instance("", "", instance.name);
    TRY_ASSIGN(const bool heard, hear_sentinels(context, nodes, instance.sentinels));
    if (heard || scope != Scope::with_sentinels) return heard;
    return fail(ErrorCode::not_found, "Sentinels are connected, but their addresses are unknown",
                "no hello message was received; your user may not be allowed to subscribe",
                Hint::again("--sentinel", "HOST:26379"));
}

Result<Look> read_roles_with_sentinels(Context& context, const Options& options) {
    TRY_ASSIGN(Look roles, read_roles(context, options));
    if (options.depth == Depth::roles) return roles;
    TRY_ASSIGN(const bool discovered, discover_sentinels(context, roles, options.scope));
    if (!discovered) return roles;
    TRY_ASSIGN(roles, read_roles_again(context, options, roles));
    const auto was_read = [](const topology::SentinelPicture& sentinel) { return sentinel.view.has_value(); };
    if (options.scope != Scope::all || std::ranges::any_of(roles.pictures.front().sentinels, was_read)) return roles;
    // The caller has no password or no route for them, which is no fault of the instance. The failover check
    // `sentinels` reports that they were not read.
    context.add_sentinels({}, "");
    return read_roles_again(context, options, roles);
}

Result<void> add_kubernetes(Context& context, const fleet::Found& found, const AccessNeeded& access, Facts& facts) {
    if (context.client() == nullptr) return {};
    read_pod_scripts(context, facts.instance);
    TRY(read_kubernetes(*context.client(), found.inventory.pods, access, facts, Deadline::after(measurement_timeout)));
    facts.kubernetes->services_error = found.services_error;
    Result<std::string>& holder = facts.kubernetes->lock_holder;
    if (holder && changes::has_ended_harmlessly(context.environment(), *holder)) holder->clear();
    return {};
}

Result<void> read_servers(Context& context, Depth depth, Facts& facts) {
    context.fleet().keep_connections();
    const bool is_preflight = depth == Depth::preflight;
    const Deadline deadline = Deadline::after(measurement_timeout);
    const TimePoint started = SteadyClock::now();
    TRY(read_details(context, facts, depth == Depth::details ? SilentNodes::skipped : SilentNodes::asked_again));
    failover::find_master(facts);
    if (depth >= Depth::measurements) {
        const Timings timings = is_preflight ? Timings::measured : Timings::skipped;
        TRY(measure(context.loop(), context.fleet(), facts, timings, deadline));
        TRY(read_sentinels(context.fleet(), facts, deadline));
    }
    // An emergency has no time for the inspection, and no master to compare with.
    const bool is_emergency = is_preflight && !facts.master.empty() && facts.view_of(facts.master) == nullptr;
    if (!is_emergency) return inspect(context, facts, started);
    facts.inspections.clear();
    return {};
}

Result<Observation> deepen(Context& context, const Options& options, Look roles) {
    Observation result{std::move(roles), {}};
    const fleet::Found& found = result.roles.found;
    // A change of the nodes must not take in a stray process.
    const bool is_report = options.depth == Depth::details || options.depth == Depth::measurements;
    std::optional<AddressOwners> owners;
    if (is_report) owners.emplace(result.roles);
    for (size_t i = 0; i < result.roles.pictures.size(); i++) {
        fleet::Instance instance = found.inventory.instances[i];
        topology::Picture picture = result.roles.pictures[i];
        if (options.scope == Scope::with_sentinels && instance.sentinels.empty()) continue;
        const bool compares_sentinels = is_report && !instance.sentinels.empty();
        if (compares_sentinels) add_stray_members(context, instance, picture, *owners);
        Facts& facts = result.instances.emplace_back(facts_of(std::move(instance), std::move(picture)));
        if (options.depth >= Depth::details) TRY(read_servers(context, options.depth, facts));
        if (options.depth >= Depth::measurements) TRY(add_kubernetes(context, found, options.access, facts));
        if (compares_sentinels) compare_sentinels(facts, *owners);
    }
    return result;
}

// Whether the later replies contradict the picture, which was made of the first ones.
bool roles_have_changed(const Facts& facts) {
    // In a migration, the picture has the master's address in place of the relay's.
    const bool compares_addresses = facts.instance.other_system.empty();
    for (size_t i = 0; i < facts.nodes.size(); i++) {
        const auto& first = facts.picture.nodes[i].view;
        const auto& last = facts.nodes[i].view;
        if (!first || !last) continue;
        const bool has_other_master =
            first->master_host != last->master_host || first->master_port != last->master_port;
        if (first->role != last->role || (compares_addresses && has_other_master)) return true;
    }
    for (size_t i = 0; i < facts.sentinels.size(); i++) {
        const auto& last = facts.sentinels[i].word;
        if (last && last->master.config_epoch != facts.picture.sentinels[i].master->config_epoch) return true;
    }
    return false;
}

Error no_sentinel_found(const Context& context, const Look& roles) {
    std::vector<std::string> names(roles.pictures.size());
    std::ranges::transform(roles.pictures, names.begin(), &topology::Picture::full_name);
    const Hint hint = context.in_kubernetes() ? Hint("status") : Hint::again("--sentinel", "HOST:26379");
    return {ErrorCode::not_found,
            "no Sentinel was found",
            fmt::format("instances without Sentinels: {}", fmt::join(names, ", ")),
            hint,
            {}};
}

OneInstance only_instance(Observation observation) {
    return {std::move(observation.roles), std::move(observation.instances.front())};
}

}  // namespace

Result<Observation> observe(Context& context, const Options& options) {
    constexpr int max_attempts = 3;
    TRY_ASSIGN(Look roles, read_roles_with_sentinels(context, options));
    for (int attempt = 1;; attempt++) {
        TRY_ASSIGN(Observation result, deepen(context, options, std::move(roles)));
        if (options.scope == Scope::with_sentinels && result.instances.empty())
            return fail(no_sentinel_found(context, result.roles));
        if (attempt == max_attempts || std::ranges::none_of(result.instances, roles_have_changed)) return result;
        TRY_ASSIGN(roles, read_roles_again(context, options, result.roles));
    }
}

Facts facts_of(fleet::Instance instance, topology::Picture picture) {
    Facts facts;
    topology::Answers answers = topology::reported_views(picture);
    for (Result<redis::NodeView>& view : answers.nodes) facts.nodes.emplace_back().view = std::move(view);
    facts.instance = std::move(instance);
    facts.picture = std::move(picture);
    return facts;
}

Result<void> add_details(Context& context, Facts& facts) {
    return read_servers(context, Depth::details, facts);
}

Result<OneInstance> roles_of_one(Context& context) {
    return observe(context, {Depth::roles, Scope::one}).map(only_instance);
}

Result<OneInstance> for_change(Context& context, const AccessNeeded& access) {
    return observe(context, {Depth::preflight, Scope::one, access}).map(only_instance);
}

}  // namespace redisctl::observe
