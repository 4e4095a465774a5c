#pragma once

#include <string>
#include <vector>

namespace redisctl::net {

// The IP addresses of a host name or an address; empty if it does not resolve. Blocks outside the event loop.
std::vector<std::string> resolve(const std::string& host);

// Whether one of this machine's interfaces has an address of this host.
bool is_this_machine(const std::string& host);

}  // namespace redisctl::net
