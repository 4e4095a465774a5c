#include "report/forward_event.h"

#include "base/text.h"
#include "report/fields.h"

namespace redisctl {

void forward_event_fields(Fields& out, const ForwardEvent& event) {
    out.add("time", rfc3339_micros_now(), "RFC 3339");
    out.one_of("event", event.event, {"forwarding", "waiting", "error"});
    out.add("port", event.port, "on 127.0.0.1");
    out.text_or_null("node", event.node, "target of new connections; null if they are closed immediately");
    out.role(event.role);
    out.add("closed", event.closed, "number of closed connections to the previous node");
    out.error(event.error, event.node);
}

Json to_json(const ForwardEvent& event) {
    return line_json("ForwardEvent", fields_of(forward_event_fields, event));
}

}  // namespace redisctl
