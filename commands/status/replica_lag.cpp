#include "base/json_values.h"
#include "base/text.h"
#include "commands/command.h"
#include "report/answer.h"
#include "report/instance_fields.h"
#include "report/node_columns.h"
#include "session/look.h"

#include <fmt/core.h>

#include <algorithm>
#include <memory>
#include <optional>

namespace redisctl {

namespace {

struct Limits {
    std::optional<int64_t> bytes, seconds;
    bool any() const { return bytes || seconds; }
};

bool is_replica(const topology::NodePicture& node) {
    return !node.view || node.view->role != redis::Role::master;
}

// nullopt without limits. What is unknown under a limit is not within it.
std::optional<bool> within(const topology::NodePicture& node, const Limits& limits) {
    if (!limits.any()) return std::nullopt;
    const auto holds = [](const std::optional<int64_t>& limit, const std::optional<int64_t>& lag) {
        return !limit || (lag && *lag <= *limit);
    };
    return holds(limits.bytes, node.lag_bytes) && holds(limits.seconds, node.lag_seconds);
}

Json replica_json(const topology::NodePicture& node, const Limits& limits) {
    Json json = to_json(node, {"name", "role", "linkStatus", "offset", "lagBytes", "lagSeconds", "lastIoSeconds"});
    json["withinLimits"] = value_or_null(within(node, limits));
    json.update(to_json(node, {"error"}));
    return json;
}

const topology::NodePicture* master_node(const topology::Picture& picture) {
    const auto found = std::find_if(picture.nodes.begin(), picture.nodes.end(), [](const auto& node) {
        return node.view && node.view->role == redis::Role::master;
    });
    return found == picture.nodes.end() ? nullptr : &*found;
}

Finding over_limit(const topology::Picture& picture, const topology::NodePicture& node, const Limits& limits) {
    const auto told = [](const std::optional<int64_t>& lag, const char* unit) {
        return lag ? fmt::format("{} {}", *lag, unit) : fmt::format("unknown {}", unit);
    };
    std::string asked;
    if (limits.bytes) asked = fmt::format("{} bytes", *limits.bytes);
    if (limits.seconds) asked += fmt::format("{}{} s", asked.empty() ? "" : " and ", *limits.seconds);
    const bool known = (!limits.bytes || node.lag_bytes) && (!limits.seconds || node.lag_seconds);
    return {known ? "LAG_OVER_LIMIT" : "LAG_UNKNOWN",
            Severity::critical,
            picture.full_name(),
            node.name,
            fmt::format("{} is lagging (offset lag: {}, time lag: {}); the limit is {}", node.name,
                        told(node.lag_bytes, "bytes"), told(node.lag_seconds, "s"), asked),
            Hint("info", "replication", "--node", node.name)};
}

output::Table lag_table(const topology::Picture& picture, const Limits& limits) {
    static const std::vector<NodeColumn> columns =
        node_columns({"NODE", "LINK", "OFFSET", "LAG", "+LAG-BYTES", "ACKED", "+LAST-IO"});
    output::Table table = table_of(heading(picture), columns);
    if (limits.any()) table.columns.push_back({"WITHIN"});
    for (const topology::NodePicture& node : picture.nodes) {
        if (!is_replica(node)) continue;
        std::vector<output::Cell> row = row_of(columns, node);
        if (const std::optional<bool> good = within(node, limits))
            row.push_back(*good ? output::Cell("yes", output::Tone::good) : output::Cell("no", output::Tone::bad));
        table.rows.push_back(std::move(row));
    }
    return table;
}

Result<ExitCode> run(Context& context, const Limits& limits) {
    TRY_ASSIGN(const Look seen, look(context));
    output::Document document = begin_document("ReplicaLag", context, seen);
    bool good = true;
    for (const topology::Picture& picture : seen.pictures) {
        const topology::NodePicture* master = master_node(picture);
        Json item{{"instance", picture.name}, {"namespace", text_or_null(picture.ns)}};
        item["master"] = text_or_null(picture.master);
        item["masterOffset"] =
            master && !picture.master.empty() && master->offset ? Json(*master->offset) : Json(nullptr);
        item["replicas"] = Json::array();
        for (const topology::NodePicture& node : picture.nodes) {
            if (!is_replica(node)) continue;
            item["replicas"].push_back(replica_json(node, limits));
            document.add_name(node.name);
            if (within(node, limits).value_or(true)) continue;
            good = false;
            document.add_finding(over_limit(picture, node, limits));
        }
        if (limits.any() && picture.missing_pods > 0) {
            good = false;
            document.add_finding({"LAG_UNKNOWN", Severity::critical, picture.full_name(), "",
                                  fmt::format("the lag of {} is unknown", counted(picture.missing_pods, "missing pod")),
                                  Hint("status")});
        }
        document.add_item(std::move(item));
        document.add_table(lag_table(picture, limits));
    }
    TRY(context.output().print(document));
    const Answered answered = count_answers(seen);
    if (answered.yes > 0 && !good) return ExitCode::bad_answer;
    return limits.any() ? judged(answered, document.findings(), context.globals()) : shown(answered);
}

}  // namespace

void bind_replica_lag(Spec& spec) {
    auto options = std::make_shared<Limits>();
    spec.options = {
        {"--max-bytes", "SIZE", "Exit 1 if a replica lags more than this (64KiB, 1MiB), or if its lag is unknown",
         ByteSize{&options->bytes}},
        {"--max-seconds", "SECONDS", "Exit 1 if a replica's last acknowledgement is older than this",
         WholeSeconds{&options->seconds}}};
    spec.examples = {"redisctl replica-lag", "redisctl replica-lag --max-bytes 1MiB --max-seconds 10",
                     "redisctl replica-lag --host db1:6379 --json"};
    spec.run = [options](Context& context) { return run(context, *options); };
}

}  // namespace redisctl
