// The part of a host name that is a pod's or a Service's own name.
#pragma once

#include <string>

namespace redisctl::model {

// "redis-0" of "redis-0.redis-headless.default.svc"
inline std::string first_dns_label(const std::string& host) {
    return host.substr(0, host.find('.'));
}

}  // namespace redisctl::model
