// The requests for the details of a node, and the parsers of their replies. Pure.
#pragma once

#include "base/result.h"
#include "model/instance_state.h"
#include "redis/codec.h"
#include "redis/value.h"

#include <set>
#include <string_view>
#include <vector>

namespace redisctl::observe {

model::CommandEntry read_command_entry(const redis::Value& entry);           // one element of COMMAND INFO
Result<std::set<std::string>> read_module_names(const redis::Value& reply);  // of MODULE LIST

std::vector<redis::Request> inspection_requests(fleet::NodeKind kind);
Result<void> read_inspection(const std::vector<redis::Value>& replies, ProcessState& process);

// Starts with inspection_requests(), so that one round trip serves read_inspection() and read_node_details().
std::vector<redis::Request> detail_requests();
// Errors: those of the view (a node that cannot say what it is tells nothing else). What the node does not permit or
// know stays unknown, with the reason. `own_name`: what our own connections are called.
Result<void> read_node_details(const std::vector<redis::Value>& replies, std::string_view own_name, NodeState& node);

// The last look, INFO and ROLE once more: also renews state.info.
std::vector<redis::Request> last_questions();
Result<redis::NodeView> read_last(const std::vector<redis::Value>& replies, NodeState& node);

// Second round: may our user run what a switch runs? ACL DRYRUN from 7.0 on; its rules on 6.x, where those of a
// command's categories count too; before there is no such thing as permission. Empty: there is nothing to ask.
std::vector<redis::Request> permission_questions(const NodeState& node);
void read_permissions(const std::vector<redis::Value>& replies, NodeState& node);

// Is this what a running operation of redisctl calls its connections? Commands that only look are called by their name.
bool names_operation(std::string_view client_name);

}  // namespace redisctl::observe
