#include "migrate/sentinel_clients.h"

#include "base/text.h"
#include "checks/verdicts.h"
#include "kube/spotahome.h"
#include "migrate/watchers.h"
#include "redis/client_list.h"
#include "redis/info_fields.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

namespace redisctl::migrate {
namespace {

constexpr Millis client_sample_interval{2'000};

struct ClientSample {
    std::vector<redis::ConnectedClient> clients;  // only those that use the Sentinel
    std::set<int64_t> peers;                      // the IDs of other Sentinels' connections
    std::optional<int64_t> connections_received;
};

Result<ClientSample> read_client_sample(const fleet::Outcome& outcome) {
    if (!outcome.replies) return fail(outcome.replies.error());
    ClientSample sample;
    TRY_ASSIGN(sample.clients, redis::read_client_list(outcome.replies->front()));
    // A Sentinel with another login cannot name its connection, but it keeps it open and sends only these commands.
    for (const redis::ConnectedClient& client : sample.clients)
        if (client.command == "ping" || client.command == "publish") sample.peers.insert(client.id);
    std::erase_if(sample.clients, [](const redis::ConnectedClient& client) {
        const bool uses_sentinel = client.type == "pubsub" || client.command.starts_with("sentinel");
        return !client.is_application() || !uses_sentinel;
    });
    const redis::InfoFields stats = redis::parse_info(outcome.replies->back().text);
    sample.connections_received = redis::count_of(stats, "total_connections_received");
    return sample;
}

// The operator opens a connection for each command that it sends (redis-operator service/redis/client.go), and its
// address is not known. On its Sentinels, only a connection that is in both samples counts as a client.
std::set<std::string> client_names(const fleet::Node& sentinel, const ClientSample& first, const ClientSample& last) {
    const bool has_operator = sentinel.labels.contains(std::string(kube::failover_label));
    std::set<std::string> names;
    for (const redis::ConnectedClient& client : first.clients) {
        const bool closed = std::ranges::count(last.clients, client.id, &redis::ConnectedClient::id) == 0;
        if (closed && has_operator) continue;
        names.insert(printable(client.name.empty() ? client.host() : client.name));
    }
    return names;
}

// Many libraries connect to a Sentinel only to ask for the master. In a pod, probes would be counted as well.
int64_t new_connections(const fleet::Node& sentinel, const ClientSample& first, const ClientSample& last) {
    if (!sentinel.pod.empty() || !first.connections_received || !last.connections_received) return 0;
    // After the switch, the Sentinels of both instances discover each other.
    const int64_t new_peers = std::ranges::count_if(last.peers, [&](int64_t id) { return !first.peers.contains(id); });
    return *last.connections_received - *first.connections_received - new_peers;
}

Result<void> add_client_check(Context& context, const std::vector<fleet::Call>& calls, std::string_view name,
                              std::vector<changes::Check>& checks) {
    const std::vector<fleet::Outcome> before = context.ask(calls);
    TRY(context.loop().pause(Deadline::after(client_sample_interval)));
    const std::vector<fleet::Outcome> after = context.ask(calls);

    std::set<std::string> clients;
    std::set<std::string> unknown;
    int64_t connections = 0;
    for (size_t i = 0; i < calls.size(); i++) {
        const fleet::Node& sentinel = *calls[i].node;
        const Result<ClientSample> first = read_client_sample(before[i]);
        const Result<ClientSample> last = read_client_sample(after[i]);
        if (!first || !last) {
            unknown.insert(sentinel.name);
            continue;
        }
        clients.merge(client_names(sentinel, *first, *last));
        connections += new_connections(sentinel, *first, *last);
    }
    if (connections > 0) clients.insert(fmt::format("{} short-lived connections", connections));

    const failover::Verdicts check(checks, std::string(name), {},
                                   "no client uses the old Sentinels (they will stop reporting a master)",
                                   "point these clients to the new instance or its Sentinels");
    if (clients.empty() && !unknown.empty())
        check.unknown(fmt::format("no reply to CLIENT LIST from {}", fmt::join(unknown, ", ")));
    else
        check.block_if_any(clients, "none connected", ", ");
    checks.back().overridable = true;
    return {};
}

}  // namespace

Result<std::vector<changes::Check>> check_sentinel_clients(Context& context, const InstanceState& state,
                                                           const std::vector<changes::Monitor>& monitors,
                                                           const std::vector<std::string>& overrides) {
    constexpr std::string_view name = "sentinel-clients";
    std::vector<fleet::Call> calls;
    for (const SentinelState& sentinel : state.sentinels)
        if (has_sentinel(monitors, sentinel.name))
            calls.push_back({&sentinel, {{"CLIENT", "LIST"}, {"INFO", "stats"}}});
    std::vector<changes::Check> checks;
    if (!calls.empty()) TRY(add_client_check(context, calls, name, checks));
    TRY(failover::apply_overrides(checks, overrides, {name}));
    return checks;
}

}  // namespace redisctl::migrate
