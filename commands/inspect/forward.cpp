#include "base/interrupt.h"
#include "base/json_values.h"
#include "base/reasons.h"
#include "base/text.h"
#include "commands/flags.h"
#include "fleet/relay.h"
#include "report/forward_event.h"
#include "report/node_rows.h"
#include "session/command.h"
#include "session/look.h"
#include "session/node_names.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <memory>

namespace redisctl {

namespace {

constexpr uint16_t kUsualPort = 6379, kUsualSentinelPort = 26379;
constexpr Millis kInterval{1'000}, kLookIn{2'000};

struct ForwardOptions {
    std::vector<std::string> port;
    std::string interval, duration;
};

// Where new connections lead, and what is known of it.
struct Lead {
    std::optional<fleet::Node> node;
    redis::Role role = redis::Role::unknown;
    bool is_sentinel = false;

    std::string_view role_word() const { return is_sentinel ? "sentinel" : redis::role_name(role); }
    bool same(const Lead& other) const {
        return node.has_value() == other.node.has_value() && (!node || node->name == other.node->name) &&
               role == other.role;
    }
};

// The agreed master, or the one node that --node names, whatever its role.
Lead lead_of(const Look& seen, const std::vector<std::string>& nodes) {
    const topology::Picture& picture = seen.pictures.front();
    const std::string name = nodes.empty() ? picture.master : nodes.front();
    const fleet::Instance& instance = seen.found.inventory.instances.front();
    if (const auto sentinel = std::ranges::find(instance.sentinels, name, &fleet::Node::name);
        sentinel != instance.sentinels.end())
        return {*sentinel, redis::Role::unknown, true};
    const auto node = std::ranges::find(instance.nodes, name, &fleet::Node::name);
    if (node == instance.nodes.end()) return {};
    Lead lead{*node, redis::Role::unknown};
    for (const topology::NodePicture& other : picture.nodes)
        if (other.name == name && other.view) lead.role = other.view->role;
    return lead;
}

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
                            Hint("forward", 6380) + ", or 0 for a free one");
            wanted = static_cast<uint16_t>(*number);
        }
        Millis interval = kInterval;
        TRY(read_duration(options_.interval, interval));
        Deadline end = Deadline::never();
        TRY(read_deadline(options_.duration, end));
        const std::vector<std::string>& nodes = context_.globals().nodes;
        if (nodes.size() > 1)
            return fail(ErrorCode::usage, "more than one --node given", "a port forwards to one node at a time");

        context_.begin_operation("forward");
        TRY_ASSIGN(const Look first, look_at_one(context_, "forward works on one at a time"));
        TRY(NodeNames::among(first.found, {}, nodes));
        const Lead lead = lead_of(first, nodes);
        if (!lead.node)
            return fail(
                Error{ErrorCode::refused,
                      fmt::format("cannot tell which node of {} is the master", first.pictures.front().full_name()),
                      "without --node, the port forwards to the master",
                      Hint("master-info") + ", or " + Hint("forward", "--node", "NODE"), "NO_MASTER"});
        TRY(listen(wanted, lead.is_sentinel ? kUsualSentinelPort : kUsualPort, *lead.node));
        TRY(go_to(lead, true));
        while (!context_.output().closed()) {
            // Everything moves while the loop runs, also during a look.
            if (!context_.loop().pause(Deadline::after(interval).earlier(end)) || end.passed()) break;
            context_.look_until(Deadline::after(std::max(interval, kLookIn)));
            const Result<Look> seen = look(context_);
            if (interrupt::count() > 0) break;
            // A look that fails says nothing of the node: the connections stay.
            if (seen && seen->pictures.size() == 1) TRY(go_to(lead_of(*seen, nodes), false));
            for (const Error& error : relay_->take_errors()) TRY(tell("error", 0, error));
        }
        return ExitCode::ok;
    }

  private:
    // Without a wish the usual port, where it is free.
    Result<void> listen(std::optional<uint16_t> wanted, uint16_t usual, const fleet::Node& node) {
        const Millis timeout = context_.dialer().connect_timeout(node);
        auto relay = fleet::Relay::listen(context_.dialer(), {.port = wanted.value_or(usual)}, timeout);
        if (!relay && !wanted && relay.error().reason == reasons::port_in_use)
            relay = fleet::Relay::listen(context_.dialer(), {}, timeout);
        TRY(relay);
        relay_ = std::move(*relay);
        return {};
    }

    Result<void> go_to(const Lead& lead, bool first) {
        const size_t closed = relay_->lead_to(lead.node);
        const bool news = first || !lead.same(lead_) || closed > 0;
        lead_ = lead;
        return news ? tell(lead.node ? "forwarding" : "waiting", closed, {}) : Result<void>{};
    }

    Result<void> tell(std::string_view event, size_t closed, const std::optional<Error>& error) {
        const std::string node = lead_.node ? lead_.node->name : std::string();
        if (json_)
            return context_.output().print_line(
                to_json(ForwardEvent{event, relay_->port(), node, lead_.role, closed, error}));
        if (error) {
            context_.output().error(*error);
            return {};
        }
        std::string text = fmt::format("127.0.0.1:{} -> ", relay_->port());
        text += node.empty() ? "nowhere: the master is unknown"
                             : fmt::format("{} ({})", printable(node), lead_.role_word());
        if (closed > 0) text += fmt::format(", {} closed", counted(static_cast<int64_t>(closed), "connection"));
        return context_.output().write(text + '\n');
    }

    Context& context_;
    const ForwardOptions& options_;
    const bool json_;
    std::unique_ptr<fleet::Relay> relay_;
    Lead lead_;
};

void bind_forward(Spec& spec) {
    auto options = std::make_shared<ForwardOptions>();
    spec.options = {
        {"--interval", "DURATION", "Time between two checks for the master (default: 1s)", &options->interval},
        {"--duration", "DURATION", "Stop after this long (default: until Ctrl-C)", &options->duration}};
    spec.positionals = {
        {"PORT",
         "Local port on 127.0.0.1; 0 picks a free one (default: 6379, for a Sentinel 26379, or a free one if "
         "it is in use)",
         &options->port, false, false, ""}};
    spec.examples = {"redisctl forward", "redisctl forward 6380 --node redis-1",
                     "redisctl forward --node redis-sentinel-0", "redisctl forward 0 --json"};
    spec.run = [options](Context& context) { return Forwarding(context, *options).run(); };
}

}  // namespace

extern const Command forward_command{
    "forward",     Group::inspect,   "Forward a local port to the master, also after a failover",
    Uses::target,  {"port-forward"}, bind_forward,
    "ForwardEvent"};

}  // namespace redisctl
