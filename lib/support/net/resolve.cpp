#include "net/resolve.h"

#include "net/listener.h"

#include <netinet/in.h>
#include <sys/socket.h>

#include <algorithm>
#include <cstring>
#include <memory>

#include <ifaddrs.h>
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

bool is_this_machine(const std::string& host) {
    ifaddrs* found = nullptr;
    if (::getifaddrs(&found) != 0) return false;
    const std::unique_ptr<ifaddrs, decltype(&::freeifaddrs)> held(found, &::freeifaddrs);
    const std::vector<std::string> addresses = resolve(host);
    for (const ifaddrs* entry = found; entry != nullptr; entry = entry->ifa_next) {
        const int family = entry->ifa_addr == nullptr ? AF_UNSPEC : entry->ifa_addr->sa_family;
        if (family != AF_INET && family != AF_INET6) continue;
        const socklen_t size = family == AF_INET ? sizeof(sockaddr_in) : sizeof(sockaddr_in6);
        sockaddr_storage address{};
        std::memcpy(&address, entry->ifa_addr, size);
        if (std::ranges::count(addresses, ip_text(address, size)) > 0) return true;
    }
    return false;
}

}  // namespace redisctl::net
