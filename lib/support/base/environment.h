// The environment as a function, so that tests bring their own; cli/ hands in the process's.
#pragma once

#include <functional>
#include <optional>
#include <string>

namespace redisctl {

// The variable's value; nullopt when it is not set.
using Environment = std::function<std::optional<std::string>(const char* name)>;

// Where journals, locks and reports are kept.
inline std::string state_directory(const Environment& environment) {
    if (const auto state = environment("XDG_STATE_HOME"); state && !state->empty()) return *state + "/redisctl";
    return environment("HOME").value_or("") + "/.local/state/redisctl";
}

}  // namespace redisctl
