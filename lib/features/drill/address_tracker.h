// Tracks node addresses during a drill. Maps an address from Sentinel to its node, and follows a deleted pod, whose
// replacement has the same name but a new address.
#pragma once

#include "base/time.h"
#include "fleet/node.h"
#include "kube/reads.h"
#include "model/addresses.h"
#include "net/endpoint.h"
#include "session/context.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace redisctl::drill {

// A Node for `address`, with the credentials of `node`.
fleet::Node like_a_node(fleet::Node node, const net::HostPort& address);

class AddressTracker {
  public:
    // `context` must outlive the tracker.
    AddressTracker(Context& context, InstanceState state);

    // References to the nodes stay valid; only their network addresses change.
    const std::vector<NodeState>& nodes() const { return state_.nodes; }
    const std::vector<SentinelState>& sentinels() const { return state_.sentinels; }

    // The node that a client connects to when `speaker` reports the address `reported`.
    fleet::Node node_at(const net::HostPort& reported, const fleet::Node& speaker) const;
    // The name of the node that has or had this address; otherwise HOST:PORT.
    std::string name_of(const std::string& host, int64_t port, const fleet::Node& speaker) const;

    // Starts polling this pod's address.
    void follow(const std::string& pod) { pod_ = pod; }
    void tick(TimePoint now);

  private:
    Context& context_;
    InstanceState state_;
    model::AddressBook before_, book_;
    bool uses_reported_addresses_;
    std::string pod_;  // empty: none is followed
    std::optional<kube::Reading<kube::Pod>> reading_;
    TimePoint next_at_{};
    bool moved_ = false;
};

}  // namespace redisctl::drill
