// An interactive redis-cli on the master. It connects to a private Unix socket that redisctl relays, so it reaches
// pods and TLS servers as redisctl does, and reconnects to the new master after a failover.
#pragma once

#include "base/exit_code.h"
#include "base/result.h"
#include "session/context.h"

#include <cstdint>
#include <optional>

namespace redisctl {

// Returns the exit code of redis-cli. --node selects another node or a Sentinel.
Result<ExitCode> run_prompt(Context& context, std::optional<int64_t> database);

}  // namespace redisctl
