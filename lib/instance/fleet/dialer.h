// Node → Stream: directly or through the API server, in the clear or with TLS.
#pragma once

#include "base/time.h"
#include "fleet/node.h"
#include "kube/client.h"
#include "net/loop.h"
#include "net/stream.h"

#include <map>
#include <memory>
#include <optional>
#include <string_view>

namespace redisctl::fleet {

enum class Via { automatic, port_forward, direct };

class Dialer {
  public:
    // client: nullptr without Kubernetes, where everything is direct. Automatic means direct when this program itself
    // runs in the cluster, else port-forward. `others`: for the pods of the other system of a migration.
    Dialer(net::Loop& loop, kube::Client* client, Via via, kube::Client* others = nullptr);

    net::Loop& loop() { return loop_; }
    bool direct() const { return direct_; }
    std::string_view route() const { return direct_ ? "direct" : "port-forward"; }
    // How many to have open at once: each costs the API server a stream, a plain host next to nothing.
    size_t in_flight() const { return direct_ ? 256 : 128; }

    // Of the cluster that the node's pod is in; nullptr: a plain host.
    kube::Client* client_of(const Node& node) const;
    // Of two systems one may be reached by port-forward, the other directly.
    bool forwards(const Node& node) const;
    // How long a connection may take to come about. A port-forward needs the API server, the kubelet and the container
    // runtime: where one of them is busy, all of it takes seconds, and says nothing of the node.
    Millis connect_timeout(const Node& node) const;

    // Whether a jump pod may replace a port-forward. An explicit --via allows only its own route.
    bool may_jump() const { return via_ == Via::automatic && !direct_; }
    // Spares the next observations the wait for this node's kubelet, which is tried again after half a minute.
    void remember_unreachable_kubelet(const Node& node);
    void forget_unreachable_kubelet(const Node& node) { detours_.erase(node_key(node)); }
    // Sets what is remembered in a node that has just been listed.
    void recall_unreachable_kubelet(Node& node) const;

    // From now on, this plain host is dialed at another address.
    void redirect(const Node& node, const net::HostPort& address) { redirects_[node_key(node)] = address; }
    bool is_redirected(const Node& node) const { return redirects_.contains(node_key(node)); }

    std::unique_ptr<net::Stream> dial(const Node& node, const std::optional<net::TlsOptions>& tls,
                                      Deadline connect_deadline);

  private:
    struct Detour {
        std::optional<JumpPod> jump;
        Deadline expires;
    };

    std::map<std::string, Detour> detours_;           // by node_key()
    std::map<std::string, net::HostPort> redirects_;  // the same
    net::Loop& loop_;
    kube::Client *client_, *others_;
    Via via_;
    bool direct_;
};

}  // namespace redisctl::fleet
