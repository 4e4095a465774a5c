// What documents say of an instance, its nodes, Sentinels and Services: each member once, with its schema and its
// value. What is unknown is null.
#pragma once

#include "model/instance_state.h"
#include "rules/protection.h"

#include <nlohmann/json_fwd.hpp>

#include <string>
#include <utility>
#include <vector>

namespace redisctl {

class Fields;

nlohmann::ordered_json to_json(const InstanceState& state);
nlohmann::ordered_json to_json(const NodeState& node);
void witness_fields(Fields& out, const model::Witness& witness);
void protection_fields(Fields& out, const rules::Protection& protection);

// The schemas of "Instance", "Node", "Sentinel", "Service" and "Witness".
std::vector<std::pair<std::string, nlohmann::ordered_json>> instance_schemas();

}  // namespace redisctl
