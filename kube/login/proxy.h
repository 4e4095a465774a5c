// Selects the proxy for the API server as kubectl does. The kubeconfig's proxy-url applies regardless of NO_PROXY.
// Otherwise HTTPS_PROXY (HTTP_PROXY for http://) applies, unless the server is local or matches NO_PROXY. ALL_PROXY is
// ignored. Rules: golang.org/x/net http/httpproxy; Go net/http resolves no names for socks5.
#pragma once

#include <functional>
#include <optional>
#include <string>

namespace redisctl::kube {

struct Proxy {
    std::string url;     // as libcurl takes it; empty: none
    std::string source;  // where it is set, for messages: "HTTPS_PROXY"
};

using Variables = std::function<std::optional<std::string>(const std::string&)>;

// server: "https://host:port/path".
Proxy proxy_for(const std::string& server, const std::string& proxy_url, const Variables& env);

// Whether NO_PROXY matches the host. An IP address also matches a CIDR range that contains it.
bool goes_past_proxy(const std::string& host, uint16_t port, const std::string& no_proxy);

}  // namespace redisctl::kube
