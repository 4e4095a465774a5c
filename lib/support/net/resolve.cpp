#include "net/resolve.h"

#include "net/listener.h"

#include <sys/socket.h>

#include <cstring>
#include <memory>

#include <netdb.h>

namespace redisctl::net {

std::vector<std::string> resolve(const std::string& host) {
    addrinfo hints{}, *found = nullptr;
    hints.ai_socktype = SOCK_STREAM;
    if (::getaddrinfo(host.c_str(), nullptr, &hints, &found) != 0) return {};
    const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> held(found, &::freeaddrinfo);
    std::vector<std::string> addresses;
    for (const addrinfo* entry = found; entry != nullptr; entry = entry->ai_next) {
        sockaddr_storage address{};
        std::memcpy(&address, entry->ai_addr, entry->ai_addrlen);
        addresses.push_back(ip_text(address, entry->ai_addrlen));
    }
    return addresses;
}

}  // namespace redisctl::net
