// A TCP connection that starts in another pod, as with an SSH jump host. A port-forward needs the kubelet of the
// destination; this needs only the kubelet of the jump pod, `pods/exec`, and bash or BusyBox in its container.
#pragma once

#include "kube/pod_exec.h"
#include "net/endpoint.h"
#include "net/stream.h"

#include <string>

namespace redisctl::kube {

class ExecTunnel final : public net::Stream {
  public:
    // `jump` names the container; its command is ignored.
    // Errors of pump: timeout (CONNECT_TIMEOUT) or unreachable if the jump pod has tried to connect in vain. Any other
    // failure to connect has Error::in_tunnel, and says nothing about the destination.
    ExecTunnel(Client& client, const ExecQuestion& jump, const net::HostPort& destination, Deadline connect_deadline);

    Result<void> pump(std::string& out, std::string& in) override;
    bool connected() const override { return is_connected_; }
    net::Interest interest(bool sending) const override { return socket_.interest(sending && is_connected_); }
    void set_owner(net::Task* owner) override { socket_.set_owner(owner); }

  private:
    Result<void> take_messages(std::string& in);
    Error error_for_exit(const Result<int>& exit_code) const;

    ChannelSocket socket_;
    std::string pod_;
    std::string destination_;
    std::string error_output_;
    bool is_connected_ = false;
    Deadline ping_at_ = Deadline::never();
};

}  // namespace redisctl::kube
