#include "changes/plan/addresses.h"

namespace redisctl::changes {

std::vector<net::HostPort> addresses_in(const std::vector<std::string>& names, uint16_t default_port) {
    std::vector<net::HostPort> addresses;
    for (const std::string& name : names)
        if (const auto address = net::parse_host_port(name, default_port)) addresses.push_back(*address);
    return addresses;
}

std::vector<net::HostPort> hosts_in(const Plan& plan) {
    std::vector<std::string> names{plan.from, plan.to};
    names.append_range(plan.others);
    names.push_back(plan.master);
    return addresses_in(names, 6379);
}

}  // namespace redisctl::changes
