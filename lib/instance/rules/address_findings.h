// Findings about addresses: two for one process, or one that does not work from this machine. Pure.
#pragma once

#include "model/duplicate_addresses.h"
#include "model/instance_state.h"
#include "model/liveness.h"
#include "rules/findings.h"

#include <string>

namespace redisctl::rules {

// NODE_LISTED_TWICE.
void find_duplicate_addresses(Findings& out, const InstanceState& state);
std::string duplicate_addresses_hint(const Findings& hints, const model::DuplicateAddresses& addresses);

// ADDRESS_TRANSLATED.
void find_translated_address(Findings& out, const InstanceState& state);

// NODE_UNREACHABLE as a warning, for a process that is known to run.
void add_missing_route(Findings& out, const fleet::Node& process, model::Voucher voucher);

}  // namespace redisctl::rules
