// Values of parameters that lose data or lock clients out, given the state of a server.
#pragma once

#include "redis/info_fields.h"

#include <string>
#include <string_view>

namespace redisctl {

// False if no value of this parameter has a risk, so that the server need not be asked.
bool may_be_risky(std::string_view parameter);

// What a new value does, as a clause: "keys are evicted at once"; empty if it is harmless. `save` is the server's
// current value of that parameter.
std::string risk_of(std::string_view parameter, const std::string& value, const redis::InfoFields& info,
                    std::string_view save);

}  // namespace redisctl
