// A port on the loopback of a pod that is relayed to a node that the pod cannot reach. A listener runs in one of its
// containers, with its input and output connected through pods/exec. It accepts one connection, which is all that a
// replica needs, and is started again after that.
#pragma once

#include "fleet/dialer.h"
#include "fleet/node.h"
#include "fleet/relay.h"
#include "kube/client.h"
#include "kube/pod_exec.h"
#include "net/loop.h"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace redisctl::migrate {

struct PodPort {
    std::string ns, pod;
    std::vector<std::string> containers;  // tried in turn for perl or nc; they share the loopback
    uint16_t port = 0;
};

class PodRelay final : private net::Task {
  public:
    PodRelay(fleet::Dialer& dialer, kube::Client& client, PodPort port, fleet::Node target,
             std::optional<net::TlsOptions> tls, std::function<std::unique_ptr<fleet::Passage>()> passage,
             Millis connect_timeout);
    ~PodRelay() override;

    bool is_open() const { return open_; }
    // No container of the pod has a program that can listen, so the port will never open.
    bool lacks_listener() const { return lacks_listener_; }
    // Why it could not be opened, or a connection broke, since the last call.
    std::optional<Error> take_error() { return std::exchange(error_, std::nullopt); }

  private:
    void advance() override;
    net::Interest interest() const override;
    Deadline deadline() const override;

    void open();
    void close(Millis delay);
    void handle_exit();
    void forward();
    bool pass(const Result<void>& passed);

    fleet::Dialer& dialer_;
    kube::Client& client_;
    PodPort port_;
    fleet::Node target_;
    std::optional<net::TlsOptions> tls_;  // towards the target; the pod uses none on its loopback
    std::function<std::unique_ptr<fleet::Passage>()> make_passage_;
    Millis connect_timeout_;

    std::unique_ptr<kube::PodExec> exec_;
    std::unique_ptr<net::Stream> upstream_;  // opened when a client has connected
    std::unique_ptr<fleet::Passage> passage_;
    std::string stderr_;  // of the listener
    std::string to_node_;
    size_t container_ = 0;
    bool open_ = false, node_closed_ = false;
    bool lacks_listener_ = false;
    Deadline open_at_, connected_by_ = Deadline::never(), keepalive_at_ = Deadline::never();
    std::optional<Error> error_;
};

}  // namespace redisctl::migrate
