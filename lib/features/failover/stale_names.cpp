#include "failover/stale_names.h"

#include "model/addresses.h"

#include <algorithm>
#include <chrono>
#include <optional>

namespace redisctl::failover {

namespace {

// A Sentinel resolves a name when it reconnects. It keeps a silent connection for this long, and for half of
// down-after-milliseconds (redis src/sentinel.c sentinelCheckSubjectivelyDown).
constexpr Millis shortest_sentinel_connection{15'000};
constexpr Millis cluster_dns_ttl{30'000};  // as kubeadm configures CoreDNS

bool hides_replica_names(const SentinelState& sentinel) {
    const bool has_failed_over = sentinel.details && sentinel.details->master.config_epoch > 0;
    return has_failed_over && sentinel.setting("resolve-hostnames") == "yes" &&
           sentinel.setting("announce-hostnames") == "no";
}

bool has_unresolved_entry(const InstanceState& state, const SentinelState& sentinel, const std::string& replica) {
    const model::AddressBook book(state);
    bool has_stale_entry = false;
    int own_entries = 0;
    for (const redis::Remembered& entry : sentinel.details->replicas) {
        const std::optional<size_t> node = book.find(entry.host, entry.port.value_or(0), sentinel);
        if (!node)
            has_stale_entry = true;
        else if (node == state.index_of(replica))
            own_entries++;
    }
    // With two entries for the new IP, the name has been resolved.
    return has_stale_entry && own_entries < 2;
}

}  // namespace

Millis time_with_stale_name(const InstanceState& state, const std::string& replica) {
    const redis::NodeView* view = state.view_of(replica);
    Millis longest{0};
    if (view == nullptr || !view->uptime_seconds) return longest;
    const Millis uptime = std::chrono::seconds(*view->uptime_seconds);
    for (const SentinelState& sentinel : state.sentinels) {
        if (!hides_replica_names(sentinel) || !has_unresolved_entry(state, sentinel, replica)) continue;
        const Millis down_after(sentinel.details->master.down_after_ms.value_or(0));
        const Millis reconnect = std::max(shortest_sentinel_connection, down_after / 2);
        longest = std::max(longest, reconnect + cluster_dns_ttl - uptime);
    }
    return longest;
}

}  // namespace redisctl::failover
