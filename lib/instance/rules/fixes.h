// Hints that change one process. Pure.
#pragma once

#include "model/instance_state.h"
#include "rules/findings.h"

#include <optional>
#include <string>
#include <vector>

namespace redisctl::rules {

// The value that more than half of the inspected nodes have.
std::optional<std::string> usual_value(const InstanceState& state, const std::string& setting);
std::string usual_directive(const InstanceState& state, const std::string& setting);  // "dbfilename dump.rdb"

// CONFIG SET on a node, SENTINEL CONFIG SET on a Sentinel.
std::string set_on(const Findings& hints, const fleet::Node& node, const std::string& name, const std::string& value);

// For settings that are read only at the start, and processes that no command reaches. A directive: "databases 32".
std::string set_in_file(const InstanceState& state, const std::string& node,
                        const std::vector<std::string>& directives);
std::string remove_from_file(const InstanceState& state, const std::string& node, const std::string& directive);

std::string copy_user(const Findings& hints, const std::string& user, const std::string& from);

// Loads a certificate from where most nodes have theirs.
Hint load_certificate(const InstanceState& state, const fleet::Node& node, const Hint::Words& flags = {});
// Loads the renewed certificate of the process.
std::string reload_certificate(const Findings& hints, const fleet::Node& node, const ProcessState& inspection);

// The command that repairs a login which the node's master refuses.
Hint login_repair(const NodeState& node, const std::string& name);

// False if its settings are unknown.
bool replicates_as_default_user(const NodeState& node);

}  // namespace redisctl::rules
