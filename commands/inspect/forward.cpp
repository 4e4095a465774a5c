#include "base/interrupt.h"
#include "base/reasons.h"
#include "base/text.h"
#include "base/time.h"
#include "commands/command.h"
#include "commands/inspect/forward_target.h"
#include "fleet/relay.h"
#include "report/forward_event.h"
#include "report/node_rows.h"
#include "runner/read_only.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <memory>
#include <optional>

namespace redisctl {

namespace {

constexpr uint16_t kUsualPort = 6379, kUsualSentinelPort = 26379;

struct ForwardOptions {
    std::vector<std::string> port;
    Millis interval{1'000};
    std::optional<Millis> duration;
};

class Forwarding {
  public:
    Forwarding(Context& context, const ForwardOptions& options)
        : context_(context), options_(options), json_(output::is_document(context.output().settings().format)) {}

    Result<ExitCode> run() {
        std::optional<uint16_t> wanted;
        if (!options_.port.empty()) {
            const auto number = parse_int(options_.port.front());
            if (!number || *number < 0 || *number > 65535)
                return fail(ErrorCode::usage, fmt::format("invalid port '{}'", printable(options_.port.front())), {},
                            Hint("forward", 6380) + ", or port 0 to pick a free port");
            wanted = static_cast<uint16_t>(*number);
        }
        const Deadline end = options_.duration ? Deadline::after(*options_.duration) : Deadline::never();
        context_.begin_operation("forward");
        TRY_ASSIGN(const ForwardTarget lead, first_forward_target(context_));
        TRY(listen(wanted, lead.is_sentinel() ? kUsualSentinelPort : kUsualPort, *lead.node));
        if (!changes::changes_allowed(context_.environment()))
            context_.messages().warn({ErrorCode::refused,
                                      "read-only mode does not apply to the clients of this port: it carries every "
                                      "command, including writes",
                                      "", "", "READ_ONLY"});
        TRY(go_to(lead, true));
        while (!context_.output().closed()) {
            // The event loop relays traffic during both the pause and the poll.
            if (!context_.loop().pause(Deadline::after(options_.interval).earlier(end)) || end.passed()) break;
            const std::optional<ForwardTarget> now = poll_forward_target(context_, options_.interval);
            if (interrupt::count() > 0) break;
            if (now) TRY(go_to(*now, false));
            for (const Error& error : relay_->take_errors()) TRY(report("error", 0, error));
        }
        return ExitCode::ok;
    }

  private:
    // If no port was requested, uses the standard port when it is free.
    Result<void> listen(std::optional<uint16_t> wanted, uint16_t usual, const fleet::Node& node) {
        const Millis timeout = context_.dialer().connect_timeout(node);
        auto relay = fleet::Relay::listen(context_.dialer(), {.port = wanted.value_or(usual)}, timeout);
        if (!relay && !wanted && relay.error().reason == reasons::port_in_use)
            relay = fleet::Relay::listen(context_.dialer(), {}, timeout);
        TRY(relay);
        relay_ = std::move(*relay);
        return {};
    }

    Result<void> go_to(const ForwardTarget& lead, bool first) {
        const size_t closed = relay_->lead_to(lead.node);
        const auto name = [](const ForwardTarget& target) { return target.node ? target.node->name : ""; };
        const bool news = first || name(lead) != name(lead_) || lead.role != lead_.role || closed > 0;
        lead_ = lead;
        return news ? report(lead.node ? "forwarding" : "waiting", closed, {}) : Result<void>{};
    }

    Result<void> report(std::string_view event, size_t closed, const std::optional<Error>& error) {
        const std::string node = lead_.node ? lead_.node->name : std::string();
        if (json_)
            return context_.output().print_line(
                to_json(ForwardEvent{event, relay_->port(), node, lead_.role, closed, error}));
        if (error) {
            context_.output().error(*error);
            return {};
        }
        std::string text = fmt::format("127.0.0.1:{} -> ", relay_->port());
        text +=
            node.empty() ? "none: the master is unknown" : fmt::format("{} ({})", printable(node), lead_.role_word());
        if (closed > 0) text += fmt::format(", {} closed", counted(static_cast<int64_t>(closed), "connection"));
        return context_.output().write(text + '\n');
    }

    Context& context_;
    const ForwardOptions& options_;
    const bool json_;
    std::unique_ptr<fleet::Relay> relay_;
    ForwardTarget lead_;
};

}  // namespace

void bind_forward(Spec& spec) {
    auto options = std::make_shared<ForwardOptions>();
    spec.options = {
        {"--interval", "DURATION", "Interval between checks for a new master (default: 1s)", &options->interval},
        {"--duration", "DURATION", "Stop after this long (default: until Ctrl-C)", &options->duration}};
    spec.positionals = {{"PORT",
                         "Local port on 127.0.0.1; 0 picks a free port (default: 6379, or 26379 for a Sentinel, or a "
                         "free port if in use)",
                         &options->port}};
    spec.examples = {"redisctl forward", "redisctl forward 6380 --node redis-1",
                     "redisctl forward --node redis-sentinel-0", "redisctl forward 0 --json"};
    spec.documents = {{"ForwardEvent", {.whole = members_of<forward_event_fields>}}};
    spec.obeys_node = true;
    spec.run = [options](Context& context) { return Forwarding(context, *options).run(); };
}

}  // namespace redisctl
