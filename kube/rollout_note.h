// The annotation that holds a StatefulSet's previous state until its upgrade ends.
#pragma once

#include "base/result.h"

#include <nlohmann/json_fwd.hpp>

#include <string>

namespace redisctl::kube {

// The state of one StatefulSet before the upgrade.
struct PreviousSet {
    std::string operation;  // the operation that started the upgrade
    std::string set, container, image;
    std::string strategy;         // spec.updateStrategy as JSON text
    std::string server, version;  // "redis", "7.0.15"; empty if no node answered
};

// Omits the StatefulSet's name. On malformed input, previous_set() throws the JSON library's exceptions.
nlohmann::ordered_json to_json(const PreviousSet& previous);
PreviousSet previous_set(const std::string& set, const nlohmann::ordered_json& json);

// Serializes and parses the value of upgrade_annotation. Errors: protocol.
std::string note_of(const PreviousSet& previous);
Result<PreviousSet> read_note(const std::string& set, const std::string& note);

}  // namespace redisctl::kube
