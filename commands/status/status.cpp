#include "base/json_values.h"
#include "base/reasons.h"
#include "commands/command.h"
#include "commands/status/mermaid.h"
#include "commands/status/status_screen.h"
#include "commands/status/status_tables.h"
#include "health/assessment.h"
#include "observe/observe.h"
#include "report/answer.h"
#include "report/instance_fields.h"

#include <fmt/core.h>

#include <memory>
#include <set>

namespace redisctl {

namespace {

// What -A has found in the systems of config.yaml.
struct NamedInstances {
    Observation seen;
    std::vector<std::string> names, contexts;  // by instance
    std::vector<output::ErrorItem> errors;
};

Result<Observation> observe_status(Context& context) {
    return health::assess(context, health::Depth::trends, {observe::Depth::members});
}

void add_named_system(Context& context, NamedInstances& named) {
    const std::string name = context.globals().system_name;
    const Result<Observation> seen = observe_status(context);
    std::vector<InstanceState> states = seen ? seen->instances : std::vector<InstanceState>(1);
    if (!seen) {
        states.front().name = name;
        states.front().system = "generic";
        states.front().health = model::Health::unknown;
        Error error = seen.error();
        error.message = fmt::format("{}: {}", name, error.message);
        named.errors.push_back({name, "", error});
    }
    for (InstanceState& state : states) {
        named.seen.instances.push_back(std::move(state));
        named.names.push_back(name);
        named.contexts.push_back(context.kube_context());
    }
}

// Adds the instances of the target that no named system has shown.
Result<void> add_target(Context& context, NamedInstances& all) {
    Result<Observation> seen = observe_status(context);
    if (!seen) {
        if (all.names.empty() || seen.error().code == ErrorCode::interrupted) return fail(seen.error());
        if (seen.error().reason != reasons::no_kubeconfig && seen.error().code != ErrorCode::not_found)
            all.errors.push_back({"", "", seen.error()});
        return {};
    }
    std::set<std::string> shown;
    for (size_t i = 0; i < all.names.size(); i++)
        if (all.contexts[i] == context.kube_context()) shown.insert(all.seen.instances[i].full_name());
    for (InstanceState& state : seen->instances)
        if (!shown.contains(state.full_name())) all.seen.instances.push_back(std::move(state));
    all.seen.found = std::move(seen->found);
    return {};
}

Result<ExitCode> run_status(Context& context, NamedInstances& all, bool draw) {
    TRY(add_target(context, all));
    const Observation& seen = all.seen;
    output::Document document = begin_document("Status", context, seen);
    Answered answered = count_answers(seen);
    for (const output::ErrorItem& item : all.errors) {
        document.add_error(item);
        answered.count(item.error);
    }
    const bool is_one_instance = seen.instances.size() == 1 && all.names.empty() && !context.globals().all_namespaces;
    if (is_one_instance && !draw && wants_brief_screen(context.output())) {
        const std::string screen =
            status_screen(context.output(), seen.state(), context.kube_context(), document.summary());
        TRY(print_screen(context.output(), screen, seen.state(), context.kube_context(), document));
        return judged(answered, document.findings(), context.globals());
    }
    if (!seen.instances.empty() && !all.names.empty()) {
        document.add_table(overview_table(seen.instances, all.names));
    } else {
        for (output::Table& table :
             status_tables(seen.instances, context.kube_context(), context.globals().all_namespaces))
            document.add_table(std::move(table));
    }
    for (size_t i = 0; i < seen.instances.size(); i++) {
        const InstanceState& state = seen.instances[i];
        Json item = to_json(state);
        item["verdict"] = verdict(state);
        if (i < all.names.size()) item["namedSystem"] = all.names[i];
        document.add_item(std::move(item));
        // NAMESPACE/NAME would select the instance of that name in the current context.
        const bool is_elsewhere =
            i < all.names.size() && (state.ns.empty() || all.contexts[i] != context.kube_context());
        document.add_name(is_elsewhere ? all.names[i] : state.full_name());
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
    TRY(context.output().print(document));
    return judged(answered, document.findings(), context.globals());
}

}  // namespace

void bind_status(Spec& spec) {
    auto draw = std::make_shared<bool>(false);
    spec.options = {{"--mermaid", "", "Draw a Mermaid diagram, with zones and volumes", draw.get()}};
    spec.examples = {"redisctl status", "redisctl status -A --fail-on warning",
                     "redisctl status --host db1:6379 -o wide", "redisctl status --mermaid"};
    auto named = std::make_shared<NamedInstances>();
    spec.visit_named_system = [named](Context& context) { add_named_system(context, *named); };
    spec.run = [draw, named](Context& context) { return run_status(context, *named, *draw); };
}

}  // namespace redisctl
