// What is known about the addresses of plain hosts before they are sent a password: whether the user named them, and
// which of the two instances of a migration they belong to.
#pragma once

#include "fleet/node.h"
#include "net/endpoint.h"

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
    // An unknown address belongs to the same instance as `member`.
    void add_reported(const net::HostPort& address, const Node& member);
    bool is_of_second(const Node& node) const;

  private:
    std::vector<net::HostPort> named_;
    std::map<std::string, bool> is_second_;  // by address
    bool has_two_instances_ = false;
};

}  // namespace redisctl::fleet
