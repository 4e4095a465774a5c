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

inline int64_t keys_without_expiry(const NodeView& view) {
    int64_t keys = 0;
    if (!view.data) return keys;
    for (const auto& [name, database] : view.data->databases) keys += database.keys - database.with_expiry;
    return keys;
}

// False if the node did not report its keyspace.
inline bool is_known_empty(const NodeView& view) {
    return view.data && view.data->databases.empty();
}

// redisctl's lock, its switch record and two probes.
inline constexpr int64_t most_own_keys = 4;

// `source` has at most redisctl's own keys, and `node` has clearly more. After a FLUSHALL the replication history alone
// would say that `source` lacks nothing.
inline bool is_emptied_copy(const NodeView& source, const NodeView& node) {
    const bool is_empty = source.data && source.loading != true && key_count(source) <= most_own_keys;
    return is_empty && key_count(node) > 2 * most_own_keys;
}

// Whether the maxmemory-policy finds a key to evict. Otherwise a full server refuses writes.
inline bool can_evict(const InfoFields& info) {
    const std::string policy = text_of(info, "maxmemory_policy");
    if (!policy.starts_with("volatile-")) return policy != "noeviction";
    return std::ranges::any_of(keys_by_database(info),
                               [&](const auto& database) { return statistic_of(info, database.first, "expires") > 0; });
}

}  // namespace redisctl::redis
