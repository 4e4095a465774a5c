// Finds the first connection step that fails for an in-cluster client, from the output of redis-cli. Pure. The matched
// messages come from redis-cli.c, getaddrinfo of glibc and musl, and the servers.
#pragma once

#include "client_config/settings.h"

#include <string>
#include <string_view>
#include <vector>

namespace redisctl::clients {

struct ReachTarget {
    std::string_view use;  // writes | reads | sentinel
    net::HostPort address;
};

// Every address that the settings of `uri` name.
std::vector<ReachTarget> reach_targets(const Access& access);

struct Reached {
    std::string_view failed;  // name | connection | tls | login | role | client; empty: it got through
    std::string says;         // in words
    std::string hint;
};

// `said`: the reply to ROLE. For a Sentinel: "HOST PORT => ", then the ROLE reply of the master that it reports.
Reached judge_reach(const ReachTarget& target, std::string_view said);

}  // namespace redisctl::clients
