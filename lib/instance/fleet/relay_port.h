// Where the instances of a migration cannot reach each other, each finds the other at a relay port nearby: a pod on its
// own loopback.
#pragma once

#include <cstdint>

namespace redisctl::fleet {

inline constexpr uint16_t relay_port_to_old = 16378, relay_port_to_new = 16379;

constexpr bool is_relay_port(int64_t port) {
    return port == relay_port_to_old || port == relay_port_to_new;
}

}  // namespace redisctl::fleet
