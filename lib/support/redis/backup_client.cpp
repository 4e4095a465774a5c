#include "redis/backup_client.h"

#include <algorithm>
#include <string>

namespace redisctl::redis {

std::optional<int64_t> count_replicas(const InfoFields& replication) {
    const std::optional<int64_t> listed = count_of(replication, "connected_slaves");
    if (!listed) return std::nullopt;
    const std::string mark = std::string("ip=") + backup_client_host + ",";
    const auto is_backup = [&](const auto& field) { return field.second.starts_with(mark); };
    return std::max<int64_t>(0, *listed - std::ranges::count_if(replication, is_backup));
}

bool is_shutting_down(const InfoFields& server) {
    return server.contains("shutdown_in_milliseconds");
}

}  // namespace redisctl::redis
