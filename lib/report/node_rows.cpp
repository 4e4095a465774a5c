#include "report/node_rows.h"

#include "base/json_values.h"
#include "base/text.h"
#include "output/output.h"

#include <fmt/core.h>

#include <string>
#include <utility>

namespace redisctl {

Answered fill_rows(output::Document& document, const observe::Asked& asked, const FillRow& fill,
                   const FinishItem& finish) {
    Answered answered;
    if (asked.found.inventory.instances.size() > 1) document.name_instances();
    for (size_t i = 0; i < asked.nodes.size();) {
        const fleet::Instance& instance = *asked.nodes[i].instance;
        Json item{{"instance", instance.name}, {"namespace", text_or_null(instance.ns)}, {"nodes", Json::array()}};
        output::Table table{instance.full_name(), {}, {}};
        for (; i < asked.nodes.size() && asked.nodes[i].instance == &instance; i++) {
            const observe::AskedNode& node = asked.nodes[i];
            Fields row;
            row.add("name", node.node->name).column("NODE", node.label);
            const std::optional<Error> error = fill(node, row);
            answered.count(error);
            row.error(error, node.node->name);
            if (error) document.add_error({instance.full_name(), node.node->name, *error});
            item["nodes"].push_back(std::move(row.json));
            table.columns = std::move(row.columns);
            table.rows.push_back(std::move(row.cells));
            document.add_name(node.label);
        }
        if (finish) finish(instance, item);
        document.add_item(std::move(item));
        if (table.columns.size() > 1) document.add_table(std::move(table));
    }
    return answered;
}

Result<ExitCode> show_rows(Context& context, const char* kind, const observe::Asked& asked, const FillRow& fill) {
    output::Document document(kind, context.kube_context());
    return print_shown(context, document, fill_rows(document, asked, fill));
}

output::Cell bytes_cell(std::optional<int64_t> bytes) {
    return bytes ? output::Cell(human_bytes(static_cast<uint64_t>(*bytes))) : output::Cell();
}

output::Cell seconds_cell(std::optional<int64_t> seconds) {
    if (!seconds) return {};
    const int64_t minutes = *seconds / 60, hours = minutes / 60, days = hours / 24;
    if (days > 0) return fmt::format("{}d{}h", days, hours % 24);
    if (hours > 0) return fmt::format("{}h{}m", hours, minutes % 60);
    if (minutes > 0) return fmt::format("{}m{}s", minutes, *seconds % 60);
    return fmt::format("{}s", *seconds);
}

}  // namespace redisctl
