// How redisctl rewrites a replication stream that passes through it.
#pragma once

#include "base/result.h"
#include "fleet/node.h"
#include "fleet/relay.h"
#include "migrate/pod_relay.h"
#include "net/endpoint.h"
#include "net/loop.h"
#include "session/context.h"

#include <cstdint>
#include <memory>
#include <optional>

namespace redisctl::migrate {

// Hides the replica's port from the master, because the master's Sentinels would remember it. `translated`: the RDB is
// rewritten for Valkey (redis/translated_copy.h). `passed`, if given, counts the bytes sent to the replica.
std::unique_ptr<fleet::Passage> carried(bool translated, uint64_t* passed = nullptr);

// The first full resync between two servers whose RDB formats differ only by a number, which redisctl rewrites. When
// the new instance has all data, it follows the old one directly.
class Translation final : private net::Task {
  public:
    // Listens where the target reaches this machine, and lets nobody else in. From outside its cluster, that is a port
    // in its pod, which a dry run does not open. Errors: refused, if there is no such place or the source uses TLS.
    static Result<std::unique_ptr<Translation>> start(Context& context, const fleet::Node& source,
                                                      const fleet::Node& target, bool is_dry_run);
    ~Translation() override;

    const net::HostPort& address() const { return address_; }
    // The error that ended the resync; nothing is forwarded after it.
    const std::optional<Error>& error() const { return error_; }

  private:
    Translation(Context& context, net::HostPort address);

    Result<void> listen_here(const fleet::Node& source, const fleet::Node& target);
    Result<void> listen_in_pod(const fleet::Node& source, const fleet::Node& target);

    void advance() override;
    net::Interest interest() const override { return {}; }
    Deadline deadline() const override { return look_at_; }

    Context& context_;
    net::HostPort address_;
    std::unique_ptr<fleet::Relay> relay_;
    std::unique_ptr<PodRelay> pod_relay_;
    uint64_t passed_ = 0;  // bytes to the target
    Deadline look_at_, report_at_;
    std::optional<Error> error_;
};

}  // namespace redisctl::migrate
