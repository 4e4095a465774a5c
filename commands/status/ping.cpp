#include "commands/command.h"
#include "observe/ask_each.h"
#include "redis/reply_error.h"
#include "report/node_rows.h"

#include <fmt/core.h>

#include <memory>

namespace redisctl {

namespace {

std::optional<Error> ping_error(const observe::AskedNode& node) {
    if (!node.replies) return node.replies.error();
    const redis::Value& reply = node.replies->front();
    if (reply.is_error()) return redis::reply_error(reply, "PING");
    if (reply.text == "PONG") return std::nullopt;
    return Error{ErrorCode::protocol, "the node did not answer PING with PONG", reply.text, {}, {}};
}

void ping_fields(Fields& out, const observe::AskedNode& asked, const std::optional<Error>& error) {
    const fleet::Node& node = or_empty(asked.node);
    std::optional<std::string> reply;
    if (!or_empty(asked.replies).empty()) reply = asked.replies->front().text;
    const double took_ms = static_cast<double>(asked.took.count()) / 1000;
    output::Cell verdict("PONG", output::Tone::good);
    if (error) verdict = {error->name(), output::Tone::bad};

    out.one_of("kind", node.kind == fleet::NodeKind::sentinel ? "sentinel" : "redis", {"redis", "sentinel"});
    out.add("ok", !error).column("REPLY", verdict);
    out.add("tookMs", known_if(reply.has_value(), took_ms), "time from opening the connection to receiving the reply")
        .column("TOOK", reply ? fmt::format("{:.1f}ms", took_ms) : "");
    out.add("reply", reply);
    out.extra_column({"ADDRESS"}, net::to_string(node.address));
}

Result<ExitCode> run_ping(Context& context, const std::vector<std::string>& nodes) {
    TRY_ASSIGN(const observe::Asked asked, observe::ask_each(context, nodes, {{"PING"}}, observe::Sentinels::asked));
    output::Document document("Ping", context.kube_context());
    const Answered answered = fill_rows(document, asked, [](const observe::AskedNode& node, Fields& row) {
        auto error = ping_error(node);
        ping_fields(row, node, error);
        return error;
    });
    TRY(context.output().print(document));
    // One that is silent, or answers with an error, is a bad answer as long as anybody could be asked.
    return answered.no > 0 && answered.yes + answered.spoke > 0 ? ExitCode::bad_answer : shown(answered);
}

}  // namespace

void bind_ping(Spec& spec) {
    auto nodes = std::make_shared<std::vector<std::string>>();
    spec.positionals = {{"NODE", "Nodes to ping (default: all)", nodes.get(), false, true}};
    spec.examples = {"redisctl ping", "redisctl ping redis-0", "redisctl ping -A --json"};
    spec.documents = {{"Ping", {rows_schema<ping_fields>}}};
    spec.obeys_node = true;
    spec.run = [nodes](Context& context) { return run_ping(context, *nodes); };
}

}  // namespace redisctl
