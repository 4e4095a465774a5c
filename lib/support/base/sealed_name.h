// The name of an encrypted file is that of its content, with a suffix.
#pragma once

#include <string_view>

namespace redisctl {

inline constexpr const char* sealed_suffix = ".sealed";

inline std::string_view without_sealed_suffix(std::string_view name) {
    if (name.ends_with(sealed_suffix)) name.remove_suffix(std::string_view(sealed_suffix).size());
    return name;
}

}  // namespace redisctl
