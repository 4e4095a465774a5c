#include "cli/all_namespaces.h"

#include "cli/called_as.h"
#include "cli/hints.h"
#include "report/merged_report.h"
#include "session/all_targets.h"

#include <fmt/core.h>

#include <algorithm>
#include <memory>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

namespace redisctl::cli {

namespace {

// These visit the targets themselves.
bool is_overview(std::string_view command) {
    return command == "status" || command == "doctor" || command == "watch" || command == "metrics";
}

// These print one document. A command that writes, or that scans the keys, must not reach more servers than was asked.
bool is_mergeable_report(const Invocation& invocation) {
    static const std::set<std::string_view> reports{
        "clients",          "config diff", "config get", "config origin",  "dbsize",   "events",  "info",
        "latency",          "master-info", "memory",     "persistence",    "ping",     "pods",    "replica-lag",
        "replication-info", "role",        "sentinel",   "sentinel check", "services", "slowlog", "stats",
        "version"};
    const auto starts_stream = [](const Option& option) {
        return (option.names == "--watch" || option.names == "-f,--follow") && *std::get<bool*>(option.target);
    };
    return reports.contains(invocation.command->name) && std::ranges::none_of(invocation.spec.options, starts_stream);
}

bool narrows_all_namespaces(const Globals& globals) {
    const bool selects_cluster =
        !globals.context.empty() || !globals.kubeconfig.empty() || !globals.system_name.empty();
    const bool selects_nodes = !globals.nodes.empty() || !globals.named_nodes.empty();
    return selects_cluster || selects_nodes || !globals.selector.empty() || !globals.instance.empty();
}

Result<std::vector<std::unique_ptr<Context>>> named_contexts(const Invocation& invocation, Context& context) {
    const Globals& all = context.globals();
    std::vector<std::unique_ptr<Context>> contexts;
    if (narrows_all_namespaces(all)) return contexts;
    for (const NamedSystem& system : invocation.named.systems) {
        // `status` takes every flag that a system can have.
        const std::vector<const char*> words{"status", "--instance", system.name.c_str(), "--config",
                                             invocation.named.path.c_str()};
        TRY_ASSIGN(const Invocation one, parse(words, all_commands(), context.environment()));
        Globals globals = one.flags.globals;
        globals.config_file = all.config_file;
        globals.own_typed = all.own_typed;
        globals.fail_on_warning = all.fail_on_warning;
        globals.nodes.clear();
        if (all.timeout) globals.timeout = all.timeout;
        globals.ignored.insert(globals.ignored.end(), all.ignored.begin(), all.ignored.end());
        globals.withholds_environment = true;
        contexts.push_back(std::make_unique<Context>(invocation.command->name, std::move(globals), context));
    }
    return contexts;
}

}  // namespace

Result<ExitCode> run_on_targets(const Invocation& invocation, Context& context) {
    const Command& command = *invocation.command;
    if (!context.globals().all_namespaces) return invocation.spec.run(context);
    if (!is_overview(command.name) && !is_mergeable_report(invocation)) {
        if (!invocation.named.systems.empty() && !narrows_all_namespaces(context.globals()))
            context.messages().note(
                fmt::format("{} -A covers only the current cluster, not the systems of config.yaml", command.name));
        return invocation.spec.run(context);
    }
    TRY_ASSIGN(std::vector<std::unique_ptr<Context>> named, named_contexts(invocation, context));
    AllTargets targets(context, std::move(named), [&](const Hint& hint, const Globals& globals) {
        return render_hint(hint, command, globals, name_in(context.environment()));
    });
    if (is_overview(command.name)) return invocation.spec.run(context);
    return print_merged(context, targets, invocation.spec.run);
}

}  // namespace redisctl::cli
