#include "drain/evacuation_process.h"

#include "base/json_parse.h"
#include "base/reasons.h"
#include "base/text.h"

#include <string_view>
#include <utility>

namespace redisctl::drain {

namespace {

Error reported_error(const Json& error) {
    return {ErrorCode::refused, text_at(error, "message"), text_at(error, "cause"), text_at(error, "hint"),
            text_at(error, "code")};
}

}  // namespace

Result<std::unique_ptr<changes::OwnProcess>> start_evacuation(const Context& context,
                                                              const fleet::InstanceResources& instance,
                                                              const EvacuateOptions& options) {
    std::vector<std::string> command{"evacuate", options.k8s_node};
    if (context.globals().change.dry_run) command.emplace_back("--dry-run");
    for (const std::string& name : options.overrides) command.insert(command.end(), {"--override", name});
    return changes::OwnProcess::start(context, instance, std::move(command));
}

EvacuationReport read_evacuation_report(const changes::OwnProcess::Exit& exit) {
    EvacuationReport report;
    for (const std::string_view line : split(exit.output, '\n')) {
        Json document = parse_json(line);
        if (document.is_object()) report.documents.push_back(std::move(document));
    }
    const Json last = report.documents.empty() ? Json::object() : report.documents.back();
    // A process that was killed may have changed something.
    report.changed = last.value("changed", text_at(last, "kind") == "Event");
    report.from = text_at(last, "from");
    report.to = text_at(last, "to");
    for (const Json& warning : last.value("warnings", Json::array()))
        // This process has read the same configuration file, and has warned already.
        if (text_at(warning, "code") != reasons::unknown_config_key) report.warnings.push_back(reported_error(warning));
    if (exit.has_succeeded) return report;

    const Json listed = last.value("errors", Json::array());
    if (listed.empty())
        report.unsafe = Error{ErrorCode::refused, "the evacuation ended without a result",
                              std::string(trim(exit.errors)), Hint("history"), "NO_RESULT"};
    else
        report.unsafe = reported_error(listed.front());
    return report;
}

}  // namespace redisctl::drain
