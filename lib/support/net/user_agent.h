// Names redisctl in the audit logs of API servers, proxies and object stores.
#pragma once

#include "generated/version.h"

#include <string>

namespace redisctl::net {

inline std::string user_agent() {
    return "redisctl/" + std::string(kVersion);
}

}  // namespace redisctl::net
