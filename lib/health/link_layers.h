// The layers of a link. Each returns a fault only if the evidence shows one. For health/link_diagnosis.
#pragma once

#include "health/links.h"

#include <optional>
#include <string>

namespace redisctl::health {

// A link whose two ends were inspected.
struct InspectedLink {
    const failover::Facts& facts;
    const Link& link;
    const Inspection &from, &to;
    const topology::Findings& hints;
};

std::optional<LinkFault> address_fault(const InspectedLink& at);
std::optional<LinkFault> tls_fault(const InspectedLink& at);
std::optional<LinkFault> login_fault(const InspectedLink& at);
std::optional<LinkFault> permission_fault(const InspectedLink& at);
std::optional<LinkFault> capacity_fault(const InspectedLink& at);
std::optional<LinkFault> version_fault(const InspectedLink& at);
std::optional<LinkFault> disk_fault(const InspectedLink& at);
std::optional<LinkFault> timing_fault(const InspectedLink& at);

// If the node listens only on loopback addresses. The fix sets `bind` to `addresses`.
std::optional<LinkFault> loopback_bind_fault(const failover::Facts& facts, const std::string& node,
                                             const Inspection& inspection, const std::string& addresses);

// True if the master has started more full resyncs than it has replicas.
bool repeats_full_resyncs(const InspectedLink& at);

}  // namespace redisctl::health
