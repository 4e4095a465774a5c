#include "report/forward_event.h"

#include "base/json_values.h"
#include "base/text.h"
#include "report/answer.h"

#include <nlohmann/json.hpp>

namespace redisctl {

nlohmann::ordered_json to_json(const ForwardEvent& event) {
    nlohmann::ordered_json line{{"apiVersion", "redisctl/v1"}, {"kind", "ForwardEvent"}};
    line["time"] = rfc3339_micros_now();
    line["event"] = event.event;
    line["port"] = event.port;
    line["node"] = text_or_null(event.node);
    line["role"] = redis::role_name(event.role);
    line["closed"] = event.closed;
    line["error"] = error_or_null(event.error, event.node);
    return line;
}

}  // namespace redisctl
