// What the key counts in INFO show about a node's data. Pure.
#pragma once

#include "redis/info_fields.h"
#include "redis/node_view.h"

#include <algorithm>
#include <cstdint>
#include <string>

namespace redisctl::redis {

// Of all databases; 0 if the node did not report its keyspace.
inline int64_t key_count(const NodeView& view) {
    int64_t keys = 0;
    if (!view.data) return keys;
    for (const auto& [name, database] : view.data->databases) keys += database.keys;
    return keys;
}

// False if the node did not report its keyspace.
inline bool is_known_empty(const NodeView& view) {
    return view.data && view.data->databases.empty();
}

// `source` has at most redisctl's own keys (lock, switch record, two probes), and `node` has clearly more. After a
// FLUSHALL the replication history alone would say that `source` lacks nothing.
inline bool is_emptied_copy(const NodeView& source, const NodeView& node) {
    constexpr int64_t own_keys = 4;
    return source.data && source.loading != true && key_count(source) <= own_keys && key_count(node) > 2 * own_keys;
}

// Whether the maxmemory-policy finds a key to evict. Otherwise a full server refuses writes.
inline bool can_evict(const InfoFields& info) {
    const std::string policy = text_of(info, "maxmemory_policy");
    if (!policy.starts_with("volatile-")) return policy != "noeviction";
    return std::ranges::any_of(keys_by_database(info),
                               [&](const auto& database) { return statistic_of(info, database.first, "expires") > 0; });
}

}  // namespace redisctl::redis
