#include "commands/command.h"
#include "report/answer.h"
#include "report/instance_fields.h"
#include "report/node_columns.h"
#include "session/look.h"

#include <nlohmann/json.hpp>

#include <vector>

namespace redisctl {

namespace {

output::Table nodes_table(const topology::Picture& picture) {
    static const std::vector<NodeColumn> columns =
        node_columns({"NODE", "ROLE", "MASTER", "LINK", "OFFSET", "LAG", "ACKED", "REPLICAS", "+VERSION", "+PRIORITY",
                      "+REPLID", "+ADDRESS", "+K8S-NODE"});
    output::Table table = table_of(heading(picture), columns);
    for (const topology::NodePicture& node : picture.nodes) table.rows.push_back(row_of(columns, node));
    return table;
}

Result<ExitCode> run_replication_info(Context& context) {
    TRY_ASSIGN(const Look seen, look(context));
    output::Document document = begin_document("ReplicationInfo", context, seen);
    for (const topology::Picture& picture : seen.pictures) {
        document.add_item(to_json(picture));
        document.add_table(nodes_table(picture));
        for (const topology::NodePicture& node : picture.nodes) document.add_name(node.name);
    }
    return print_shown(context, document, count_answers(seen));
}

}  // namespace

void bind_replication_info(Spec& spec) {
    spec.examples = {"redisctl replication-info", "redisctl replication-info -n redis -o wide",
                     "redisctl replication-info -A --json"};
    spec.run = run_replication_info;
}

}  // namespace redisctl
