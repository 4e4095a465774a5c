#include "drill/whereabouts.h"

#include <fmt/core.h>

#include <utility>

namespace redisctl::drill {

namespace {

// Until the new pod has its address, the time between two reads counts as time away.
constexpr Millis between_first_reads{20}, between_reads{500}, read_in{2'000};

}  // namespace

Whereabouts::Whereabouts(Context& context, fleet::Instance instance, const topology::Picture& picture)
    : context_(context),
      instance_(std::move(instance)),
      picture_(picture),
      before_(instance_, picture),
      book_(instance_, picture) {}

const fleet::Node* Whereabouts::find(const std::string& host, int64_t port, const fleet::Node& speaker) const {
    const std::optional<size_t> found = book_.find(host, port, speaker);
    return found ? &instance_.nodes[*found] : nullptr;
}

std::string Whereabouts::name_of(const std::string& host, int64_t port, const fleet::Node& speaker) const {
    for (const topology::AddressBook* book : {&book_, &before_})
        if (const std::optional<size_t> found = book->find(host, port, speaker)) return instance_.nodes[*found].name;
    return fmt::format("{}:{}", host, port);
}

fleet::Node Whereabouts::like_a_node(const net::HostPort& address) const {
    fleet::Node node = instance_.nodes.front();
    node.name = net::to_string(address);
    node.address = address;
    node.pod.clear();
    return node;
}

void Whereabouts::tick(TimePoint now) {
    if (pod_.empty() || now < next_at_) return;
    if (!reading_) {
        reading_ = kube::read_pod(*context_.client(), instance_.ns, pod_, Deadline::after(read_in));
        return;
    }
    if (!reading_->done()) return;
    const Result<kube::Pod> pod = reading_->take();
    reading_.reset();
    next_at_ = now + (moved_ ? between_reads : between_first_reads);
    if (!pod || pod->ip.empty()) return;
    bool moved = false;
    for (std::vector<fleet::Node>* nodes : {&instance_.nodes, &instance_.sentinels})
        for (fleet::Node& node : *nodes)
            if (node.pod == pod_ && node.address.host != pod->ip) {
                node.address.host = pod->ip;
                moved = true;
            }
    moved_ |= moved;
    if (moved) book_ = topology::AddressBook(instance_, picture_);
}

}  // namespace redisctl::drill
