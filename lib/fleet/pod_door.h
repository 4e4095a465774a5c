// A port on the loopback of a pod whose connections are carried to a node that the pod cannot reach: a program in one
// of its containers listens, and its input and output lead here (pods/exec). One connection at a time, which is what a
// replica needs; behind its end the port is opened anew.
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

namespace redisctl::fleet {

struct DoorPlace {
    std::string ns, pod;
    std::vector<std::string> containers;  // one of them has perl, or nc; they share the loopback
    uint16_t port = 0;
};

class PodDoor final : private net::Task {
  public:
    PodDoor(Dialer& dialer, kube::Client& client, DoorPlace place, Node leads_to, std::optional<net::TlsOptions> tls,
            std::function<std::unique_ptr<Passage>()> passage, Millis connect_timeout);
    ~PodDoor() override;

    bool is_open() const { return open_; }
    // Why it could not be opened, or a connection broke, since the last call.
    std::optional<Error> take_error() { return std::exchange(error_, std::nullopt); }

  private:
    void advance() override;
    net::Interest interest() const override;
    Deadline deadline() const override;

    void open();
    void close(Millis again_in);
    void judge_end();
    void carry();
    bool pass(const Result<void>& passed);

    Dialer& dialer_;
    kube::Client& client_;
    DoorPlace place_;
    Node leads_to_;
    std::optional<net::TlsOptions> tls_;  // spoken to that one; the pod speaks none to its own loopback
    std::function<std::unique_ptr<Passage>()> make_passage_;
    Millis connect_timeout_;

    std::unique_ptr<kube::PodExec> near_;
    std::unique_ptr<net::Stream> far_;  // as soon as somebody has connected
    std::unique_ptr<Passage> passage_;
    std::string said_;  // by the program, on its error output
    std::string to_far_;
    size_t container_ = 0;
    bool open_ = false, far_ended_ = false;
    Deadline open_at_, connected_by_ = Deadline::never(), move_again_at_ = Deadline::never();
    std::optional<Error> error_;
};

}  // namespace redisctl::fleet
