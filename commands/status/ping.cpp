#include "commands/command.h"
#include "redis/reply_error.h"
#include "report/node_rows.h"
#include "session/ask_each.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <memory>

namespace redisctl {

namespace {

std::optional<Error> fill_ping(const AskedNode& node, Row row) {
    row.json["kind"] = node.node->kind == fleet::NodeKind::sentinel ? "sentinel" : "redis";
    std::optional<Error> error;
    if (!node.replies)
        error = node.replies.error();
    else if (node.replies->front().is_error())
        error = redis::reply_error(node.replies->front(), "PING");
    const double took_ms = static_cast<double>(node.took.count()) / 1000;
    const bool ok = !error && node.replies->front().text == "PONG";
    if (!error && !ok)
        error =
            Error{ErrorCode::protocol, "the node did not answer PING with PONG", node.replies->front().text, {}, {}};
    row.json["ok"] = ok;
    row.json["tookMs"] = node.replies ? nlohmann::ordered_json(took_ms) : nlohmann::ordered_json(nullptr);
    row.json["reply"] =
        node.replies ? nlohmann::ordered_json(node.replies->front().text) : nlohmann::ordered_json(nullptr);
    row.cells.emplace_back(ok ? output::Cell("PONG", output::Tone::good)
                              : output::Cell(std::string(error->name()), output::Tone::bad));
    row.cells.emplace_back(node.replies ? fmt::format("{:.1f}ms", took_ms) : std::string());
    row.cells.emplace_back(net::to_string(node.node->address));
    return error;
}

Result<ExitCode> run_ping(Context& context, const std::vector<std::string>& nodes) {
    TRY_ASSIGN(const Asked asked, ask_each(context, nodes, {{"PING"}}, Sentinels::asked));
    output::Document document("Ping", context.kube_context());
    const Answered answered =
        fill_rows(document, asked, {{"NODE"}, {"REPLY"}, output::numbers("TOOK"), {"ADDRESS"}}, fill_ping);
    TRY(context.output().print(document));
    // One that is silent, or answers with an error, is a bad answer as long as anybody could be asked.
    return answered.no > 0 && answered.yes + answered.spoke > 0 ? ExitCode::bad_answer : shown(answered);
}

}  // namespace

void bind_ping(Spec& spec) {
    auto nodes = std::make_shared<std::vector<std::string>>();
    spec.positionals = {{"NODE", "Nodes to ping (default: all)", nodes.get(), false, true}};
    spec.examples = {"redisctl ping", "redisctl ping redis-0", "redisctl ping -A --json"};
    spec.run = [nodes](Context& context) { return run_ping(context, *nodes); };
}

}  // namespace redisctl
