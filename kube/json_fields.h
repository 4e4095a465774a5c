// Reading fields of JSON that others wrote, beside base/json_values.h: what is missing or of another type is empty,
// nothing throws.
#pragma once

#include "base/json_values.h"
#include "kube/objects.h"

#include <nlohmann/json_fwd.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace redisctl::kube {

// null when `value` is no object or has no such member.
const nlohmann::json& member(const nlohmann::json& value, const char* name);
// The member when it is a list; else an empty one.
const nlohmann::json& list_at(const nlohmann::json& value, const char* name);

// As text; bytes that are no UTF-8 are replaced.
std::string dumped(const nlohmann::json& value);

bool flag_at(const nlohmann::json& value, const char* name, bool otherwise = false);
// nullopt when it is no port.
std::optional<uint16_t> port_at(const nlohmann::json& value, const char* name);
// The texts of a list.
std::vector<std::string> texts_at(const nlohmann::json& value, const char* name);
// The texts of an object.
Labels texts_by_name_at(const nlohmann::json& value, const char* name);

// "metadata" of an object.
Meta meta_of(const nlohmann::json& object);
LabelSelector label_selector(const nlohmann::json& in);
// A Pod, or a workload's pod template.
Pod pod_from_json(const nlohmann::json& in);

}  // namespace redisctl::kube
