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
        memberships_[net::to_string(address)].evidence = Evidence::certain;
    }
}

bool KnownHosts::is_named(const Node& node) const {
    return net::is_socket_path(node.name) || std::ranges::contains(named_, node.address);
}

void KnownHosts::add_to_second(const std::vector<net::HostPort>& addresses) {
    for (const net::HostPort& address : addresses) memberships_[net::to_string(address)] = {true, Evidence::certain};
}

void KnownHosts::add_reported(const net::HostPort& address, const Node& reporter) {
    const std::string key = net::to_string(address);
    if (!has_two_instances_ || memberships_.contains(key)) return;
    // A master lists a replica by its IP, also if the user named it by its host name.
    const auto named = std::ranges::find_if(named_, [&](const auto& one) { return resolve_alike(one, address); });
    const Membership membership =
        named == named_.end() ? Membership{is_of_second(reporter)} : memberships_.at(net::to_string(*named));
    memberships_.emplace(key, membership);
}

bool KnownHosts::is_of_second(const Node& node) const {
    if (!node.pod.empty()) return node.of_other_system;
    const auto known = memberships_.find(net::to_string(node.address));
    return known != memberships_.end() && known->second.is_second;
}

bool KnownHosts::try_other_instance(const Node& node) {
    if (!is_linked_ || !node.pod.empty() || is_named(node)) return false;
    Membership& membership = memberships_[net::to_string(node.address)];
    if (membership.evidence == Evidence::certain) return false;
    // After the second refusal it returns to the first assumption.
    const bool is_first_refusal = membership.evidence == Evidence::assumed;
    membership = {!membership.is_second, is_first_refusal ? Evidence::reversed : Evidence::assumed};
    return is_first_refusal;
}

}  // namespace redisctl::fleet
