// A server lists redisctl among its replicas while it takes a backup or records. A NodeView has no such entries.
#pragma once

#include "redis/info_fields.h"

#include <cstdint>
#include <optional>

namespace redisctl::redis {

// Announced with REPLCONF ip-address. The port is no mark, because a real replica behind the relay has the same one.
inline constexpr const char* backup_client_host = "redisctl.invalid";

// connected_slaves of INFO, without redisctl.
std::optional<int64_t> count_replicas(const InfoFields& replication);

// Whether the server has paused writes, and exits once its replicas have acknowledged everything (7.0 and later).
bool is_shutting_down(const InfoFields& server);

}  // namespace redisctl::redis
