// A view that is drawn again and again on a terminal.
#pragma once

#include "base/time.h"

#include <fmt/format.h>

#include <string>
#include <string_view>

namespace redisctl::output {

// What stands below it.
inline std::string rhythm(Millis interval, std::string_view key = "Ctrl-C") {
    return fmt::format("\nupdated every {:.1f} s; press {} to stop\n", static_cast<double>(interval.count()) / 1000,
                       key);
}

}  // namespace redisctl::output
