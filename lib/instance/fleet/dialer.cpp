#include "fleet/dialer.h"

#include "kube/exec_tunnel.h"
#include "kube/port_forward.h"
#include "net/curl_stream.h"
#include "net/direct_tls.h"
#include "net/tls_stream.h"

namespace redisctl::fleet {

namespace {

bool is_direct(const kube::Client* client, Via via) {
    return !client || via == Via::direct || (via == Via::automatic && client->config().in_cluster);
}

}  // namespace

Dialer::Dialer(net::Loop& loop, kube::Client* client, Via via, kube::Client* others)
    : loop_(loop), client_(client), others_(others), via_(via), direct_(is_direct(client, via)) {}

kube::Client* Dialer::client_of(const Node& node) const {
    return node.pod.empty() ? nullptr : node.of_other_system ? others_ : client_;
}

bool Dialer::forwards(const Node& node) const {
    return !is_direct(client_of(node), via_);
}

Millis Dialer::connect_timeout(const Node& node) const {
    // Neither the pod nor its kubelet has answered lately, and a failover waits for each further attempt.
    if (node.worker.is_kubelet_unreachable && !forwards(node)) return Millis(1'000);
    const bool expects_no_kubelet = node.worker.is_not_ready && !node.jump && may_jump();
    return Millis(forwards(node) && !expects_no_kubelet ? 5'000 : 2'000);
}

void Dialer::remember_unreachable_kubelet(const Node& node) {
    std::erase_if(detours_, [](const auto& entry) { return entry.second.expires.passed(); });
    detours_.insert_or_assign(node_key(node), Detour{node.jump, Deadline::after(Millis(30'000))});
}

void Dialer::recall_unreachable_kubelet(Node& node) const {
    if (detours_.empty()) return;
    const auto detour = detours_.find(node_key(node));
    if (detour == detours_.end() || detour->second.expires.passed()) return;
    node.worker.is_kubelet_unreachable = true;
    node.jump = detour->second.jump;
}

std::unique_ptr<net::Stream> Dialer::dial(const Node& node, const std::optional<net::TlsOptions>& tls,
                                          Deadline connect_deadline) {
    std::unique_ptr<net::Stream> tunnel;
    if (!forwards(node)) {
        // libcurl verifies one name, and a pod has two.
        const bool its_tls = tls && node.pod.empty();
        net::TransferOptions options;
        const net::HostPort& address = is_redirected(node) ? redirects_.at(node_key(node)) : node.address;
        options.url = "http://" + net::to_string(address);
        options.connect_only = true;
        options.resolves_anew = true;  // a failover or a new pod gives a name another address
        // With `tls-session-caching no`, Redis still issues tickets, but aborts a handshake that presents one.
        options.resumes_tls_session = false;
        options.connect_deadline = connect_deadline;
        // A node that was given by its socket has the path as its name. Redis never uses TLS there.
        if (net::is_socket_path(node.name)) {
            options.url = "http://localhost";
            options.unix_socket = node.name;
            return std::make_unique<net::CurlStream>(loop_, options);
        }
        if (its_tls) return std::make_unique<net::DirectTls>(loop_, options, address, *tls);
        tunnel = std::make_unique<net::CurlStream>(loop_, options);
    } else if (node.jump) {
        const kube::ExecQuestion jump{node.ns, node.jump->pod, node.jump->container, {}};
        tunnel = std::make_unique<kube::ExecTunnel>(*client_of(node), jump, node.address, connect_deadline);
    } else {
        tunnel = std::make_unique<kube::PortForward>(*client_of(node), node.ns, node.pod, node.address.port,
                                                     connect_deadline);
    }
    if (!tls) return tunnel;
    return std::make_unique<net::TlsStream>(std::move(tunnel), *tls,
                                            tls->server_name.empty() ? node.pod : tls->server_name);
}

}  // namespace redisctl::fleet
