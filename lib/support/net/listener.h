// A listening TCP or Unix socket, and its clients' IPs.
#pragma once

#include "base/fd.h"
#include "base/result.h"
#include "net/endpoint.h"

#include <sys/socket.h>

#include <cstdint>
#include <string>

namespace redisctl::net {

struct Listener {
    Fd socket;
    uint16_t port = 0;  // the one that was found, where any was asked for (0)
};

// Errors: usage, for an invalid address; unreachable (reason PORT_IN_USE if the port is taken).
// `queue`: so many may wait to be accepted.
Result<Listener> listen_on(const HostPort& address, int queue = SOMAXCONN);

struct Incoming {
    Fd socket;  // invalid if no connection is pending
    std::string from;
};
Incoming accept_from(const Fd& listener);

// "10.0.0.7", "::1"
std::string ip_text(const sockaddr_storage& address, socklen_t size);

}  // namespace redisctl::net
