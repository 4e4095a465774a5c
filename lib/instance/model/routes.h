// How a Service is led to another pod: by moving labels where that is harmless, and otherwise by its selector. Pure.
#pragma once

#include "fleet/node.h"
#include "kube/objects.h"
#include "model/instance_state.h"

#include <string>
#include <string_view>
#include <vector>

namespace redisctl::model {

// False if an owner of the pods selects by this label, or might. A pod that loses such a label leaves its owner, which
// then starts an empty one. Where the selector was not read, a label is free only if the owner's pods differ in it.
bool may_change_label(const InstanceState& state, std::string_view key);

// The keys of the selector that the labels do not match.
std::vector<std::string> unmatched_keys(const kube::Labels& selector, const kube::Labels& labels);

// In the form of fleet::original_selector_annotation.
std::string selector_text(const kube::Labels& selector);

// The selector with which the Service leads to this node alone. It is the present one if moving labels is enough.
kube::Labels selector_for(const InstanceState& state, const kube::Service& service, const fleet::Node& node);

}  // namespace redisctl::model
