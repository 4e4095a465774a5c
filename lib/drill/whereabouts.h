// Where the nodes are while a drill goes on: who is meant by an address that a Sentinel tells, and where a pod is that
// was deleted. The new one has its name, and another address.
#pragma once

#include "base/time.h"
#include "fleet/node.h"
#include "kube/reads.h"
#include "net/endpoint.h"
#include "session/context.h"
#include "topology/addresses.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace redisctl::drill {

// Whatever is at this address, with the password of that node.
fleet::Node like_a_node(fleet::Node node, const net::HostPort& address);

class Whereabouts {
  public:
    // The context and the picture, which is of that instance, outlive it.
    Whereabouts(Context& context, fleet::Instance instance, const topology::Picture& picture);

    // They stay where they are in memory; only their addresses change.
    const std::vector<fleet::Node>& nodes() const { return instance_.nodes; }
    const std::vector<fleet::Node>& sentinels() const { return instance_.sentinels; }

    // Where a client goes whom `speaker` has told this address.
    fleet::Node way_to(const net::HostPort& told, const fleet::Node& speaker) const;
    // Also of a pod that had the address before; else HOST:PORT.
    std::string name_of(const std::string& host, int64_t port, const fleet::Node& speaker) const;

    // From now on this pod's address is asked for again and again.
    void follow(const std::string& pod) { pod_ = pod; }
    void tick(TimePoint now);

  private:
    Context& context_;
    fleet::Instance instance_;
    const topology::Picture& picture_;
    topology::AddressBook before_, book_;
    bool goes_as_told_;
    std::string pod_;  // empty: none is followed
    std::optional<kube::Reading<kube::Pod>> reading_;
    TimePoint next_at_{};
    bool moved_ = false;
};

}  // namespace redisctl::drill
