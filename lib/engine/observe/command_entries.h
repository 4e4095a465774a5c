// Reads which commands a process has, with their flags and ACL categories.
#pragma once

#include "model/instance_state.h"
#include "redis/value.h"

#include <set>
#include <string>

namespace redisctl::observe {

// The commands that links need, and those that an inspected process has run or will run for this observation.
std::set<std::string> commands_to_describe(const InstanceState& state);

redis::Request command_entries_request(const std::set<std::string>& names);

// An error reply leaves the commands unknown.
void read_command_entries(const redis::Value& reply, const std::set<std::string>& names, ProcessState& process);

}  // namespace redisctl::observe
