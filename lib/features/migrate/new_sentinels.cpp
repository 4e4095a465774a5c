#include "migrate/new_sentinels.h"

#include "checks/verdicts.h"
#include "fleet/finder.h"
#include "net/endpoint.h"
#include "redis/reply_error.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

namespace redisctl::migrate {

namespace {

// On plain hosts, a Sentinel that monitors nothing cannot be discovered.
Result<fleet::Node> sentinel_called(const InstanceState& state, const std::string& name) {
    if (const SentinelState* known = state.sentinel(name)) return static_cast<const fleet::Node&>(*known);
    TRY_ASSIGN(const net::HostPort address, net::parse_host_port(name, 26379));
    return fleet::host_node(address, fleet::NodeKind::sentinel);
}

std::optional<Error> refusal_in(const fleet::Outcome& outcome) {
    if (!outcome.replies) return outcome.replies.error();
    const redis::Value& reply = outcome.replies->front();
    if (reply.is_error()) return redis::reply_error(reply, "SENTINEL MASTERS");
    return std::nullopt;
}

std::string remedy_for(const Error& error) {
    if (error.code != ErrorCode::unauthenticated && error.code != ErrorCode::forbidden)
        return "start this Sentinel, or make it reachable from this machine";
    return "give the new Sentinels' login, with --to-sentinel-user for an ACL user: " +
           Hint::again("--to-sentinel-password-file", "FILE");
}

// Only the journal of `migrate start` has the master's name and the settings.
void check_known_settings(const InstanceState& state, std::vector<changes::Check>& checks) {
    if (std::ranges::none_of(state.sentinels, &fleet::Node::of_other_system)) return;
    failover::Verdicts(checks, std::string(new_sentinels_check), {}, "Sentinels that will monitor the new master",
                       "run this command on the machine that started the migration")
        .block("they do not monitor it, and this machine has no record of their settings");
}

}  // namespace

Result<std::vector<changes::Check>> check_new_sentinels(Context& context, const InstanceState& state,
                                                        const std::vector<changes::Monitor>& monitors) {
    std::vector<fleet::Node> sentinels;
    for (const changes::Monitor& monitor : monitors) {
        TRY_ASSIGN(fleet::Node sentinel, sentinel_called(state, monitor.node));
        if (sentinel.pod.empty()) context.known_hosts().add_to_second({sentinel.address});
        sentinels.push_back(std::move(sentinel));
    }
    std::vector<fleet::Call> calls;
    calls.reserve(sentinels.size());
    for (const fleet::Node& sentinel : sentinels) calls.push_back({&sentinel, {{"SENTINEL", "MASTERS"}}});
    const std::vector<fleet::Outcome> outcomes = context.ask(calls);

    std::vector<changes::Check> checks;
    if (monitors.empty()) check_known_settings(state, checks);
    for (size_t i = 0; i < outcomes.size(); i++) {
        const std::optional<Error> refusal = refusal_in(outcomes[i]);
        failover::Verdicts(checks, std::string(new_sentinels_check), sentinels[i].name,
                           "redisctl can make it monitor the new master", refusal ? remedy_for(*refusal) : "")
            .good_if(!refusal, refusal ? model::shown(*refusal) : "logged in");
    }
    for (changes::Check& check : checks) check.overridable = true;
    return checks;
}

}  // namespace redisctl::migrate
