// The first copy between two makes whose formats differ only by a number: the new system gets it through redisctl,
// which writes that number anew. When it has all data it follows the old system itself.
#pragma once

#include "base/result.h"
#include "fleet/node.h"
#include "fleet/relay.h"
#include "net/endpoint.h"
#include "net/loop.h"
#include "session/context.h"

#include <cstdint>
#include <memory>
#include <optional>

namespace redisctl::migrate {

class Translation final : private net::Task {
  public:
    // Listens where the target reaches this machine, and lets nobody else in. Errors: refused, when it cannot be
    // reached from there, or the source wants TLS.
    static Result<std::unique_ptr<Translation>> start(Context& context, const fleet::Node& source,
                                                      const fleet::Node& target);
    ~Translation() override;

    const net::HostPort& address() const { return address_; }
    // What ended the copy; nothing is passed on behind it.
    const std::optional<Error>& error() const { return error_; }

  private:
    Translation(Context& context, net::HostPort address);

    void advance() override;
    net::Interest interest() const override { return {}; }
    Deadline deadline() const override { return look_at_; }

    Context& context_;
    net::HostPort address_;
    std::unique_ptr<fleet::Relay> relay_;
    uint64_t passed_ = 0;  // bytes to the target
    Deadline look_at_, tell_at_;
    std::optional<Error> error_;
};

}  // namespace redisctl::migrate
