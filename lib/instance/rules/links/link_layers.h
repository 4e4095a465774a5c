// The layers of a link. Each returns a fault only if the evidence shows one. For rules/links/link_diagnosis.
#pragma once

#include "rules/links/links.h"

#include <optional>
#include <string>

namespace redisctl::rules {

// A link whose two ends were inspected.
struct InspectedLink {
    const InstanceState& state;
    const Link& link;
    const ProcessState &from, &to;
    const Findings& hints;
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
std::optional<LinkFault> loopback_bind_fault(const InstanceState& state, const std::string& node,
                                             const ProcessState& inspection, const std::string& addresses);

// True if the master has started more full resyncs than it has replicas.
bool repeats_full_resyncs(const InspectedLink& at);

}  // namespace redisctl::rules
