// The events of a forwarded port, as one JSON line per change.
#pragma once

#include "base/error.h"
#include "redis/node_view.h"

#include <nlohmann/json_fwd.hpp>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace redisctl {

class Fields;

struct ForwardEvent {
    std::string_view event;  // "forwarding", "waiting", "error"
    uint16_t port = 0;
    std::string node;  // empty: nowhere
    redis::Role role = redis::Role::unknown;
    size_t closed = 0;  // connections
    std::optional<Error> error = {};
};
void forward_event_fields(Fields& out, const ForwardEvent& event);
nlohmann::ordered_json to_json(const ForwardEvent& event);

}  // namespace redisctl
