#include "net/own_address.h"

#include "base/fd.h"
#include "base/platform.h"
#include "net/listener.h"

#include <fmt/core.h>
#include <sys/socket.h>

#include <cerrno>
#include <cstring>
#include <memory>

#include <netdb.h>

namespace redisctl::net {

Result<Route> route_to(const HostPort& peer) {
    const auto failed = [&](const char* why) {
        return fail(ErrorCode::unreachable, fmt::format("no route from this machine to {}", to_string(peer)), why);
    };
    addrinfo hints{}, *found = nullptr;
    hints.ai_socktype = SOCK_DGRAM;
    if (const int code = ::getaddrinfo(peer.host.c_str(), std::to_string(peer.port).c_str(), &hints, &found); code != 0)
        return failed(::gai_strerror(code));
    const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> held(found, &::freeaddrinfo);
    const Fd socket = platform::open_socket(found->ai_family, SOCK_DGRAM, platform::Io::blocking);
    sockaddr_storage own{};
    socklen_t size = sizeof own;
    auto* generic = reinterpret_cast<sockaddr*>(&own);
    if (!socket || ::connect(socket.get(), found->ai_addr, found->ai_addrlen) != 0 ||
        ::getsockname(socket.get(), generic, &size) != 0)
        return failed(std::strerror(errno));
    sockaddr_storage there{};
    std::memcpy(&there, found->ai_addr, found->ai_addrlen);
    return Route{ip_text(own, size), ip_text(there, found->ai_addrlen)};
}

}  // namespace redisctl::net
