// Addresses as Redis and Sentinel tell them → nodes of the instance: pod IPs, <pod>.<service>… names, Services, hosts
// as they were given.
#pragma once

#include "fleet/node.h"
#include "model/instance_state.h"

#include <array>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace redisctl::model {

using net::is_loopback;
bool is_host_name(std::string_view host);  // not an IP address
std::string first_dns_label(std::string_view host);

// One spelling for each host: lower case, no final dot, no cluster domain, IPv4 out of IPv6, one loopback.
std::string plain_host(std::string_view host);

// A pod has a DNS name if its governing Service exists. If the Services are unknown, that is assumed.
bool has_dns_name(const fleet::Node& node, const InstanceState& state);

// Whether the host is the Service's cluster IP, or one of its DNS names.
bool is_host_of(const kube::Service& service, std::string_view host);

// The instance in the Sentinel's namespace that has most of the addresses it monitors. Replicas count too, so a master
// that is gone, or whose IP another pod has taken, changes nothing. nullptr: none, or more than one.
const fleet::Instance* monitored_instance(const std::vector<fleet::Instance>& instances, const fleet::Node& sentinel,
                                          const std::vector<redis::SentinelMaster>& masters);

// Whether these node names and addresses ("host:port") certainly are more than one server. A DNS name and an IP address
// outside the instance can be the same: a pod that is gone no longer shows which name had which address.
bool are_different_servers(const std::set<std::string>& names, const InstanceState& state);

class AddressBook {
  public:
    explicit AddressBook(const InstanceState& state);
    // Its indexes are those of state.sentinels.
    static AddressBook of_sentinels(const InstanceState& state);

    // The index in state.nodes; nullopt when no node has the address, or more than one. Loopback is the speaker's
    // own host. A process that stands in the instance twice (localhost and 127.0.0.1) is always its first node.
    std::optional<size_t> find(std::string_view host, int64_t port, const fleet::Node& speaker) const;

    // The Redis node of a pod, by the pod's name.
    std::optional<size_t> of_pod(std::string_view pod) const;

    // The first node with the same run id as node i; i itself when it is the only one.
    size_t first_of(size_t i) const { return first_[i]; }

  private:
    struct Hash {
        using is_transparent = void;
        size_t operator()(std::string_view text) const { return std::hash<std::string_view>{}(text); }
    };
    using Index = std::unordered_map<std::string, std::optional<size_t>, Hash, std::equal_to<>>;  // nullopt: ambiguous

    void add(Index& index, std::string key, size_t node);
    void add_services(const InstanceState& state);

    Index by_address_, by_pod_, by_service_;
    // Two clusters may have the same IPs and names, and a speaker means those of its own. By Node::of_other_system.
    std::array<Index, 2> by_system_;
    std::vector<size_t> first_;
};

}  // namespace redisctl::model
