// A backend's health check, played against a model of a Redis server. Pure.
// Sources: HAProxy 2.6 src/tcpcheck.c; redis src/networking.c. tests/redis/test_haproxy_differential.py compares the
// model with both.
#pragma once

#include "client_config/haproxy_backends.h"
#include "client_config/upstream.h"

#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace redisctl::clients {

struct CheckFailure {
    size_t line = 0;
    std::string cause;
    bool times_out = false;  // the connection stays open, so HAProxy waits for more
};

// nullopt: the server counts as up. What the model does not know is assumed to match.
// `upstream`: nullopt if no server was asked. Without `with_login` any login succeeds, and none is needed.
std::optional<CheckFailure> play_check(const HaproxyBackend& backend, redis::Role role,
                                       const std::optional<Upstream>& upstream, bool with_login = false);

// The names, in lower case, of the commands that the checks of Redis backends send; without the logins.
std::set<std::string> commands_of_checks(const std::vector<HaproxyBackend>& backends,
                                         const std::optional<Upstream>& upstream);

}  // namespace redisctl::clients
