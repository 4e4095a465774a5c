// What redisctl calls itself; equal to the project's version in CMakeLists.txt (a test compares them).
#pragma once

#include <string_view>

namespace redisctl {

inline constexpr std::string_view kVersion = "0.1.0";

// Set by main(), so that a new commit recompiles only cli/main.cpp.
inline std::string_view build_commit = "unknown";

}  // namespace redisctl
