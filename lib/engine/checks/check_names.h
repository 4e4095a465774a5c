// The checks that other code selects by name. --override takes these names, so their spelling must not change.
#pragma once

namespace redisctl::failover::check_names {

inline constexpr const char* backlog_size = "backlog-size";
inline constexpr const char* data = "data";
inline constexpr const char* features = "features";
inline constexpr const char* links = "links";
inline constexpr const char* maxclients = "maxclients";
inline constexpr const char* maxmemory = "maxmemory";
inline constexpr const char* maxmemory_policy = "maxmemory-policy";
inline constexpr const char* persistence = "persistence";
inline constexpr const char* pod = "pod";
inline constexpr const char* probes = "probes";
inline constexpr const char* replication_errors = "replication-errors";
inline constexpr const char* restart = "restart";
inline constexpr const char* reverse_login = "reverse-login";
inline constexpr const char* rollout = "rollout";
inline constexpr const char* sentinel_calm = "sentinel-calm";
inline constexpr const char* sentinel_candidate = "sentinel-candidate";
inline constexpr const char* sentinel_peers = "sentinel-peers";
inline constexpr const char* sentinel_quorum = "sentinel-quorum";
inline constexpr const char* sentinels = "sentinels";
inline constexpr const char* services = "services";
inline constexpr const char* settings = "settings";
inline constexpr const char* target_announced = "target-announced";
inline constexpr const char* target_priority = "target-priority";
inline constexpr const char* tls_replication = "tls-replication";
inline constexpr const char* users = "users";
inline constexpr const char* version = "version";
inline constexpr const char* witness_path = "witness-path";

}  // namespace redisctl::failover::check_names
