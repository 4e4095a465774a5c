#include "drill/address_tracker.h"

#include "fleet/dialer.h"
#include "net/own_address.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

namespace redisctl::drill {

namespace {

// Until the new pod has its address, the polling interval adds to the measured downtime.
constexpr Millis between_first_reads{20}, between_reads{500}, read_in{2'000};

// Whether the master name that Sentinel reports resolves to the master's pod from here. If so, the drill's clients use
// cluster DNS, and wait for a new pod's record as applications do.
bool can_use_reported_addresses(Context& context, const InstanceState& state) {
    for (const SentinelState& sentinel : state.sentinels) {
        const auto node = std::ranges::find(state.nodes, sentinel.master_node, &fleet::Node::name);
        if (!sentinel.master || node == state.nodes.end()) continue;
        if (node->pod.empty() || context.dialer().forwards(*node)) return false;
        const Result<net::Route> route = net::route_to({sentinel.master->host, node->address.port});
        return route && route->peer == node->address.host;
    }
    return false;
}

}  // namespace

fleet::Node like_a_node(fleet::Node node, const net::HostPort& address) {
    node.name = net::to_string(address);
    node.address = address;
    node.pod.clear();
    return node;
}

AddressTracker::AddressTracker(Context& context, InstanceState state)
    : context_(context),
      state_(std::move(state)),
      before_(state_),
      book_(state_),
      uses_reported_addresses_(can_use_reported_addresses(context, state_)) {}

fleet::Node AddressTracker::node_at(const net::HostPort& reported, const fleet::Node& speaker) const {
    const std::optional<size_t> found = book_.find(reported.host, reported.port, speaker);
    if (!found) return like_a_node(state_.nodes.front(), reported);
    fleet::Node node = state_.nodes[*found];
    if (uses_reported_addresses_ && !model::is_loopback(reported.host)) node.address.host = reported.host;
    return node;
}

std::string AddressTracker::name_of(const std::string& host, int64_t port, const fleet::Node& speaker) const {
    for (const model::AddressBook* book : {&book_, &before_})
        if (const std::optional<size_t> found = book->find(host, port, speaker)) return state_.nodes[*found].name;
    return fmt::format("{}:{}", host, port);
}

void AddressTracker::tick(TimePoint now) {
    if (pod_.empty() || now < next_at_) return;
    if (!reading_) {
        reading_ = kube::read_pod(*context_.client(), state_.ns, pod_, Deadline::after(read_in));
        return;
    }
    if (!reading_->done()) return;
    const Result<kube::Pod> pod = reading_->take();
    reading_.reset();
    next_at_ = now + (moved_ ? between_reads : between_first_reads);
    if (!pod || pod->ip.empty()) return;
    const auto update_address = [&](fleet::Node& node) {
        if (node.pod != pod_ || node.address.host == pod->ip) return;
        node.address.host = pod->ip;
        moved_ = true;
        book_ = model::AddressBook(state_);
    };
    std::ranges::for_each(state_.nodes, update_address);
    std::ranges::for_each(state_.sentinels, update_address);
}

}  // namespace redisctl::drill
