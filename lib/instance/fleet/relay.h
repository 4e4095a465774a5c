// A port whose connections are carried to one node, byte by byte; which node that is may change.
#pragma once

#include "base/fd.h"
#include "base/result.h"
#include "fleet/dialer.h"
#include "fleet/node.h"
#include "net/loop.h"

#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl::fleet {

// What happens to the bytes of one connection on their way. Errors end it.
class Passage {
  public:
    virtual ~Passage() = default;
    virtual Result<void> to_node(std::string_view bytes, std::string& out) = 0;
    virtual Result<void> to_client(std::string_view bytes, std::string& out) = 0;
};

struct ListenAt {
    std::string host = "127.0.0.1";                          // an IP of this machine
    uint16_t port = 0;                                       // 0: a free one
    std::string only_from = {};                              // the only IP that may connect; empty: all may
    std::function<std::unique_ptr<Passage>()> passage = {};  // for each connection; nothing: the bytes stay as they are
    std::optional<net::TlsOptions> tls = {};                 // spoken to the node, for a client that speaks none
};

class Relay final : private net::Task {
  public:
    // Errors: unreachable (reason PORT_IN_USE where somebody else has it).
    static Result<std::unique_ptr<Relay>> listen(Dialer& dialer, ListenAt at, Millis connect_timeout);
    ~Relay() override;

    uint16_t port() const { return at_.port; }

    // From now on connections lead to this node; those that lead elsewhere are closed, so that their owners dial again.
    // nullopt: new ones are closed at once, and those that are there stay. How many were closed.
    size_t lead_to(std::optional<Node> node);

    // Why connections to the node broke or could not be made, since the last call; each reason once.
    std::vector<Error> take_errors();
    size_t connections() const;

  private:
    class Connection;

    Relay(Dialer& dialer, Fd listener, ListenAt at, Millis connect_timeout);

    void advance() override;
    net::Interest interest() const override;
    void bury_ended();

    Dialer& dialer_;
    Fd listener_;
    ListenAt at_;
    Millis connect_timeout_;
    std::optional<Node> node_;
    std::list<std::unique_ptr<Connection>> connections_;
    std::vector<Error> errors_;
};

}  // namespace redisctl::fleet
