#include "base/json_values.h"
#include "commands/command.h"
#include "commands/status/mermaid.h"
#include "commands/status/overview.h"
#include "commands/status/status_screen.h"
#include "commands/status/status_tables.h"
#include "health/assessment.h"
#include "observe/observe.h"
#include "report/answer.h"
#include "report/fields.h"
#include "report/instance_fields.h"
#include "rules/protection.h"

#include <memory>

namespace redisctl {

namespace {

Result<Observation> observe_status(Context& context) {
    return health::assess(context, health::Depth::trends, {observe::Depth::members});
}

Result<ExitCode> run_status(Context& context, bool draw) {
    TRY_ASSIGN(const Overview all, read_overview(context, observe_status));
    const Observation& seen = all.seen;
    output::Document document = all.document("Status", context);
    const bool is_one_instance = seen.instances.size() == 1 && !context.globals().all_namespaces;
    if (is_one_instance && !draw && wants_brief_screen(context.output())) {
        const std::string screen =
            status_screen(context.output(), seen.state(), context.kube_context(), document.summary());
        TRY(print_screen(context.output(), screen, seen.state(), context.kube_context(), document));
        return judged(all.answered(), document.findings(), context.globals());
    }
    if (!seen.instances.empty() && !all.systems.empty()) {
        document.add_table(overview_table(seen.instances, all.systems));
    } else {
        for (output::Table& table :
             status_tables(seen.instances, context.kube_context(), context.globals().all_namespaces))
            document.add_table(std::move(table));
    }
    for (size_t i = 0; i < seen.instances.size(); i++) {
        const InstanceState& state = seen.instances[i];
        Json item = to_json(state);
        const rules::Protection protection = rules::protection_of(state);
        item["verdict"] = verdict(state);
        item["protection"] = fields_of(protection_fields, protection).json;
        const bool has_headers = context.output().settings().headers == output::Headers::shown;
        if (is_one_instance && has_headers && !state.has_no_servers())
            document.add_table({"", {{"PROTECTION"}}, {{rules::protection_sentence(protection)}}});
        if (i < all.systems.size()) item["namedSystem"] = all.systems[i];
        document.add_item(std::move(item));
        document.add_name(all.names[i]);
        if (seen.instances.size() == 1 && context.output().settings().format == output::Format::wide) {
            output::Table evidence{"", {{"EVIDENCE"}}, {}};
            for (const std::string& sentence : state.evidence) evidence.rows.push_back({sentence});
            document.add_table(std::move(evidence));
        }
    }
    if (draw) {
        TRY_ASSIGN(const Places places, places_of(context, seen.found));
        document.set_text(mermaid(seen.instances, places));
    }
    return print_overview(context, document, all);
}

}  // namespace

void bind_status(Spec& spec) {
    auto draw = std::make_shared<bool>(false);
    spec.options = {{"--mermaid", "", "Draw a Mermaid diagram, with zones and volumes", draw.get()}};
    spec.description =
        "Checks that the nodes, Sentinels and Services agree on one master, and that the replicas are in sync. It "
        "changes nothing.\n"
        "Each finding has a code and the command to run next. The exit code is 1 if a finding is critical; --fail-on "
        "warning includes warnings.";
    spec.examples = {"redisctl status", "redisctl status -A --fail-on warning",
                     "redisctl status --host db1:6379 -o wide", "redisctl status --mermaid"};
    spec.run = [draw](Context& context) { return run_status(context, *draw); };
}

}  // namespace redisctl
