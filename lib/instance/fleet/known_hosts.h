// What is known about the addresses of plain hosts before they are sent a password: whether the user named them, and
// which of the two instances of a migration they belong to.
#pragma once

#include "fleet/node.h"
#include "net/endpoint.h"

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace redisctl::fleet {

class KnownHosts {
  public:
    void add_named(const std::vector<net::HostPort>& addresses);
    bool is_named(const Node& node) const;

    // From now on, every node belongs to the first or to the second instance.
    void separate_instances() { has_two_instances_ = true; }
    bool has_two_instances() const { return has_two_instances_; }
    void add_to_second(const std::vector<net::HostPort>& addresses);
    // An unknown address is assumed to belong to the instance of the node that reports it.
    void add_reported(const net::HostPort& address, const Node& reporter);
    bool is_of_second(const Node& node) const;

    // While one instance replicates from the other, each reports a node of the other, so an assumption can be wrong.
    // Each instance then has the other's password anyway.
    void set_linked(bool is_linked) { is_linked_ = is_linked; }
    // The node has refused its instance's password. Returns whether it now counts as the other instance's.
    bool try_other_instance(const Node& node);

  private:
    enum class Evidence : uint8_t { certain, assumed, reversed };
    struct Membership {
        bool is_second = false;
        Evidence evidence = Evidence::assumed;
    };

    std::vector<net::HostPort> named_;
    std::map<std::string, Membership> memberships_;  // by address
    bool has_two_instances_ = false;
    bool is_linked_ = false;
};

}  // namespace redisctl::fleet
