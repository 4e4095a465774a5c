#include "commands/status/mermaid.h"
#include "commands/status/status_tables.h"
#include "health/examine.h"
#include "migrate/explanation.h"
#include "report/answer.h"
#include "report/instance_fields.h"
#include "session/command.h"
#include "session/left_changes.h"
#include "session/look.h"
#include "session/operators.h"

#include <nlohmann/json.hpp>

#include <memory>

namespace redisctl {

namespace {

using Json = nlohmann::ordered_json;

Result<ExitCode> run_status(Context& context, bool draw) {
    TRY_ASSIGN(Look seen, look(context, LookFor::routes));
    TRY(look_for_operator(context, seen.pictures));
    TRY(diagnose_trouble(context, seen));
    add_left_changes(context, seen);
    migrate::explain_migrations(context, seen);
    output::Document document = begin_document("Status", context, seen);
    for (output::Table& table : status_tables(seen.pictures, context.kube_context()))
        document.add_table(std::move(table));
    for (const topology::Picture& picture : seen.pictures) {
        Json item = to_json(picture);
        item["verdict"] = verdict(picture);
        document.add_item(std::move(item));
        document.add_name(picture.full_name());
        if (seen.pictures.size() == 1 && context.output().settings().format == output::Format::wide) {
            output::Table evidence{"", {{"EVIDENCE"}}, {}};
            for (const std::string& sentence : picture.evidence) evidence.rows.push_back({sentence});
            document.add_table(std::move(evidence));
        }
    }
    if (draw) {
        TRY_ASSIGN(const Places places, places_of(context, seen.found));
        document.set_text(mermaid(seen.pictures, places));
    }
    return print_judged(context, document, seen);
}

void bind_status(Spec& spec) {
    auto draw = std::make_shared<bool>(false);
    spec.options = {{"--mermaid", "", "Draw a Mermaid diagram, with zones and volumes", draw.get()}};
    spec.examples = {"redisctl status", "redisctl status -A --fail-on warning",
                     "redisctl status --host db1:6379 -o wide", "redisctl status --mermaid"};
    spec.run = [draw](Context& context) { return run_status(context, *draw); };
}

}  // namespace

extern const Command status_command{
    "status",     Group::judge,          "Show the replication tree, its health and its problems",
    Uses::target, {"check-replication"}, bind_status,
    "Status"};

}  // namespace redisctl
