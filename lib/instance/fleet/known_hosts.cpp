#include "fleet/known_hosts.h"

#include "net/resolve.h"

#include <algorithm>

namespace redisctl::fleet {

namespace {

bool resolve_alike(const net::HostPort& one, const net::HostPort& other) {
    if (one.port != other.port) return false;
    const std::vector<std::string> ips = net::resolve(one.host);
    return std::ranges::find_first_of(ips, net::resolve(other.host)) != ips.end();
}

}  // namespace

void KnownHosts::add_named(const std::vector<net::HostPort>& addresses) {
    for (const net::HostPort& address : addresses) {
        if (!std::ranges::contains(named_, address)) named_.push_back(address);
        is_second_.try_emplace(net::to_string(address), false);
    }
}

bool KnownHosts::is_named(const Node& node) const {
    return net::is_socket_path(node.name) || std::ranges::contains(named_, node.address);
}

void KnownHosts::add_to_second(const std::vector<net::HostPort>& addresses) {
    for (const net::HostPort& address : addresses) is_second_[net::to_string(address)] = true;
}

void KnownHosts::add_reported(const net::HostPort& address, const Node& member) {
    const std::string key = net::to_string(address);
    if (!has_two_instances_ || is_second_.contains(key)) return;
    // A master lists a replica by its IP, also if the user named it by its host name.
    const auto named = std::ranges::find_if(named_, [&](const auto& one) { return resolve_alike(one, address); });
    is_second_.emplace(key, named == named_.end() ? is_of_second(member) : is_second_.at(net::to_string(*named)));
}

bool KnownHosts::is_of_second(const Node& node) const {
    if (!node.pod.empty()) return node.of_other_system;
    const auto known = is_second_.find(net::to_string(node.address));
    return known != is_second_.end() && known->second;
}

}  // namespace redisctl::fleet
