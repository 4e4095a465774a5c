#include "commands/command.h"
#include "observe/roles.h"
#include "report/answer.h"
#include "report/instance_fields.h"
#include "report/node_columns.h"
#include "session/node_names.h"

#include <nlohmann/json.hpp>

#include <string>
#include <utility>
#include <vector>

namespace redisctl {

namespace {

output::Table nodes_table(const InstanceState& state, const NodeNames& wanted) {
    static const std::vector<NodeColumn> columns =
        node_columns({"NODE", "ROLE", "MASTER", "LINK", "OFFSET", "LAG", "ACKED", "REPLICAS", "+VERSION", "+PRIORITY",
                      "+REPLID", "+ADDRESS", "+K8S-NODE"});
    output::Table table = table_of(heading(state), columns);
    for (const NodeState& node : state.nodes)
        if (wanted.has(node.name)) table.rows.push_back(row_of(columns, node));
    return table;
}

Result<ExitCode> run_replication_info(Context& context) {
    TRY_ASSIGN(const Observation seen, observe::roles(context));
    TRY_ASSIGN(const NodeNames wanted, NodeNames::among(seen.found, {}, context.globals().nodes));
    output::Document document = begin_document("ReplicationInfo", context, seen);
    for (const InstanceState& state : seen.instances) {
        auto item = to_json(state);
        std::erase_if(item["nodes"].get_ref<nlohmann::ordered_json::array_t&>(),
                      [&](const nlohmann::ordered_json& node) { return !wanted.has(node["name"].get<std::string>()); });
        document.add_item(std::move(item));
        document.add_table(nodes_table(state, wanted));
        for (const NodeState& node : state.nodes)
            if (wanted.has(node.name)) document.add_name(node.name);
    }
    return print_shown(context, document, count_answers(seen));
}

}  // namespace

void bind_replication_info(Spec& spec) {
    spec.examples = {"redisctl replication-info", "redisctl replication-info -n redis -o wide",
                     "redisctl replication-info -A --json"};
    spec.obeys_node = true;
    spec.run = run_replication_info;
}

}  // namespace redisctl
