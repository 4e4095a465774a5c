#include "fleet/refusal.h"

#include "base/reasons.h"

#include <cerrno>
#include <cstring>
#include <string>

namespace redisctl::fleet {

bool is_refused(const Error& error) {
    // The API server and the kubelet refuse connections too.
    if (error.in_tunnel) return false;
    // The error channel of a port-forward has only the container runtime's text to tell its failures apart.
    if (error.reason == reasons::port_refused) return error.cause.find("connection refused") != std::string::npos;
    return error.reason == reasons::not_running || error.cause == std::strerror(ECONNREFUSED);
}

}  // namespace redisctl::fleet
