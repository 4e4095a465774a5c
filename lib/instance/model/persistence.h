// Whether a node writes its data to disk.
#pragma once

#include "model/node_state.h"

#include <optional>
#include <string>

namespace redisctl::model {

// Whether the node writes an AOF or has save points now; nullopt if its settings are unreadable. INFO shows an AOF
// even where CONFIG GET is denied.
inline std::optional<bool> persists(const NodeState& node) {
    const std::string *appendonly = node.find_setting("appendonly"), *save = node.find_setting("save");
    const bool has_aof = appendonly != nullptr ? *appendonly == "yes" : node.counter("aof_enabled") == 1;
    if (has_aof || (save != nullptr && !save->empty())) return true;
    if (appendonly == nullptr || save == nullptr) return std::nullopt;
    return false;
}

}  // namespace redisctl::model
