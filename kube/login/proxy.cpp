#include "kube/login/proxy.h"

#include "base/text.h"
#include "net/endpoint.h"

#include <arpa/inet.h>

#include <array>
#include <cstdint>
#include <cstring>
#include <string_view>

namespace redisctl::kube {

namespace {

constexpr size_t ipv6_bits = 128, mapped_bits = 96;

// An IPv4 address as ::ffff:1.2.3.4, so that both kinds compare.
struct Address {
    std::array<uint8_t, ipv6_bits / 8> bytes{};
    bool v4 = false;
};

std::optional<Address> read_address(const std::string& text) {
    Address address;
    if (::inet_pton(AF_INET6, text.c_str(), address.bytes.data()) == 1) return address;
    address.bytes = {};
    address.bytes[10] = address.bytes[11] = 0xff;
    if (::inet_pton(AF_INET, text.c_str(), &address.bytes[12]) != 1) return std::nullopt;
    address.v4 = true;
    return address;
}

bool same_network(const Address& a, const Address& b, size_t bits) {
    const size_t whole = bits / 8, rest = bits % 8;
    if (std::memcmp(a.bytes.data(), b.bytes.data(), whole) != 0) return false;
    return rest == 0 || (a.bytes[whole] ^ b.bytes[whole]) >> (8 - rest) == 0;
}

bool is_loopback(const std::string& host) {
    if (host == "localhost" || host == "::1") return true;
    const auto address = read_address(host);
    return address && address->v4 && address->bytes[12] == 127;
}

// Whether one entry of NO_PROXY matches the host.
bool names(std::string_view word, const std::string& host, const std::optional<Address>& address, uint16_t port) {
    if (word == "*") return true;
    if (const size_t slash = word.find('/'); slash != word.npos) {
        const auto network = read_address(std::string(word.substr(0, slash)));
        const auto bits = parse_int(word.substr(slash + 1));
        const int64_t most = network && network->v4 ? ipv6_bits - mapped_bits : ipv6_bits;
        if (network && bits && *bits >= 0 && *bits <= most)
            return address &&
                   same_network(*network, *address, static_cast<size_t>(*bits) + (network->v4 ? mapped_bits : 0));
    }
    std::string name(word);
    if (!read_address(name)) {
        if (const size_t colon = name.rfind(':'); colon != name.npos) {
            const auto its = parse_int(std::string_view(name).substr(colon + 1));
            if (!its || *its != port) return false;
            name.resize(colon);
        }
        if (name.starts_with('[') && name.ends_with(']')) name = name.substr(1, name.size() - 2);
    }
    if (const auto its = read_address(name)) return address && same_network(*its, *address, ipv6_bits);
    if (name.starts_with("*.")) name.erase(0, 1);
    if (name.empty()) return false;
    // ".example.com" matches only subdomains; "example.com" also matches the domain itself.
    return name.front() == '.' ? host.ends_with(name) : host == name || host.ends_with("." + name);
}

std::string first_of(const Variables& env, const char* upper, const char* lower) {
    std::string value = env(upper).value_or("");
    return value.empty() ? env(lower).value_or("") : value;
}

// libcurl resolves the server's name itself for socks5://, and lets the proxy do it for socks5h://.
std::string as_curl_takes_it(const std::string& url) {
    constexpr std::string_view socks = "socks5://";
    if (lower(std::string_view(url).substr(0, socks.size())) == socks) return "socks5h://" + url.substr(socks.size());
    return url.find("://") == std::string::npos ? "http://" + url : url;
}

}  // namespace

bool goes_past_proxy(const std::string& host, uint16_t port, const std::string& no_proxy) {
    const auto address = read_address(host);
    for (const std::string_view word : split(no_proxy, ','))
        if (const std::string one = lower(trim(word)); !one.empty() && names(one, lower(host), address, port))
            return true;
    return false;
}

Proxy proxy_for(const std::string& server, const std::string& proxy_url, const Variables& env) {
    if (!proxy_url.empty()) return {as_curl_takes_it(proxy_url), "the kubeconfig's proxy-url"};
    const bool tls = server.starts_with("https:");
    const std::string variable = tls ? "HTTPS_PROXY" : "HTTP_PROXY";
    const std::string url = first_of(env, variable.c_str(), tls ? "https_proxy" : "http_proxy");
    if (url.empty()) return {};
    const size_t start = server.find("://") + 3;
    const auto address = net::parse_host_port(server.substr(start, server.find('/', start) - start), tls ? 443 : 80);
    if (!address || is_loopback(address->host)) return {};
    if (goes_past_proxy(address->host, address->port, first_of(env, "NO_PROXY", "no_proxy"))) return {};
    return {as_curl_takes_it(url), variable};
}

}  // namespace redisctl::kube
