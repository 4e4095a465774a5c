// Hints that change one process. Pure.
#pragma once

#include "health/facts.h"
#include "topology/findings.h"

#include <string>

namespace redisctl::health {

// CONFIG SET on a node, SENTINEL CONFIG SET on a Sentinel.
std::string set_on(const topology::Findings& hints, const fleet::Node& node, const std::string& name,
                   const std::string& value);

// For settings that are read only at the start. `directive`: "databases 32".
std::string set_in_file(const failover::Facts& facts, const std::string& node, const std::string& directive);
std::string remove_from_file(const failover::Facts& facts, const std::string& node, const std::string& directive);

std::string copy_user(const topology::Findings& hints, const std::string& user, const std::string& from);

// Loads the renewed certificate of the process.
std::string reload_certificate(const topology::Findings& hints, const fleet::Node& node, const Inspection& inspection);

}  // namespace redisctl::health
