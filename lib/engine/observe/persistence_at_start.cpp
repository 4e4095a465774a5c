#include "observe/persistence_at_start.h"

#include "base/json_values.h"
#include "model/persistence.h"
#include "observe/config_sources.h"
#include "session/journal_directory.h"

#include <algorithm>
#include <optional>
#include <ranges>
#include <utility>
#include <vector>

namespace redisctl::observe {

namespace {

constexpr const char* persistence_record = "persistence";

struct FirstValue {
    bool was_on = false;         // before redisctl first changed it in that process
    bool is_unfinished = false;  // the last change was killed, perhaps before its CONFIG REWRITE
};
// By run ID and parameter.
using FirstValues = std::map<std::pair<std::string, std::string>, FirstValue>;

FirstValues read_first_values(const Environment& environment) {
    const auto sets_parameters = [](const changes::JournalSummary& one) {
        return one.command == "config set" || one.command == "restore config";
    };
    const auto journals = changes::read_journals(environment, changes::all_journals, sets_parameters);
    FirstValues values;
    for (const changes::Recorded& recorded : journals | std::views::reverse)
        for (const Json& record : changes::read_records(recorded.path).value_or(std::vector<Json>())) {
            if (text_at(record, "record") != persistence_record) continue;
            const std::string parameter = text_at(record, "parameter");
            const FirstValue first{.was_on = rules::enables_persistence(parameter, text_at(record, "before"))};
            const auto entry = values.try_emplace({text_at(record, "runId"), parameter}, first).first;
            entry->second.is_unfinished = !recorded.ended;
        }
    return values;
}

// Statistics do not show the order of calls, so only a file that was never written counts.
bool was_never_rewritten(const NodeState& node, bool is_change_unfinished) {
    const auto count = [&](const char* field) {
        return redis::statistic_of(node.info, "cmdstat_config|rewrite", field);
    };
    const bool has_failed = count("failed_calls") + count("rejected_calls") > 0;
    return (has_failed || is_change_unfinished) && count("failed_calls") == count("calls");
}

// nullopt for a $VARIABLE.
std::optional<bool> is_enabled_by(const std::string& parameter, const std::string& written) {
    if (written.contains('$')) return std::nullopt;
    // Save points add up, and a final `save ""` removes them all.
    return !written.ends_with(' ') && rules::enables_persistence(parameter, written);
}

// What the sources that name the parameter say; `otherwise` if none does. Of several files it is unknown which one the
// server reads last, so they must agree.
std::optional<bool> is_enabled_in(const std::vector<ConfigSource>& sources, const std::string& parameter,
                                  std::optional<bool> otherwise) {
    std::optional<ConfigSource::Kind> deciding;
    std::optional<bool> is_enabled = otherwise;
    for (const ConfigSource& source : sources) {
        const auto written = source.directives.find(parameter);
        if (written == source.directives.end() || source.kind < deciding) continue;
        const std::optional<bool> by_source = is_enabled_by(parameter, written->second);
        const bool disagrees = source.kind == deciding && by_source != is_enabled;
        is_enabled = disagrees ? std::nullopt : by_source;
        deciding = source.kind;
    }
    return is_enabled;
}

// Whether the server starts from these sources alone, so that a parameter which they omit has its default. A script, an
// included file or a Secret can set anything.
bool are_complete(const std::vector<ConfigSource>& sources, const NodeState& node) {
    const auto includes = [](const ConfigSource& source) { return source.directives.contains("include"); };
    const auto has_flags = [](const ConfigSource& source) {
        return source.kind == ConfigSource::Kind::command_line && !source.directives.empty();
    };
    const auto is_its_file = [&](const ConfigSource& source) {
        return source.kind == ConfigSource::Kind::file && node.view->config_file.ends_with("/" + source.key);
    };
    if (std::ranges::any_of(sources, includes)) return false;
    if (node.view->config_file.empty()) return std::ranges::any_of(sources, has_flags);
    return std::ranges::any_of(sources, is_its_file);
}

rules::PersistenceAtStart persistence_at_start(const InstanceState& state, const NodeState& node,
                                               const ConfigSources& all_sources, const FirstValues& first_values) {
    const auto listed = all_sources.by_node.find(node.name);
    std::vector<ConfigSource> sources;
    if (listed != all_sources.by_node.end()) sources = listed->second;
    const bool has_lasting_file = rules::has_lasting_config(state, node);
    // A ConfigMap only seeds a file that lasts, and an unread one may contradict the others.
    if (has_lasting_file || !all_sources.unread.empty())
        std::erase_if(sources, [](const ConfigSource& source) { return source.kind == ConfigSource::Kind::file; });

    const auto first_value = [&](const char* parameter) -> std::optional<bool> {
        const auto found = first_values.find({node.view->run_id, parameter});
        if (found == first_values.end()) return std::nullopt;
        if (has_lasting_file && !was_never_rewritten(node, found->second.is_unfinished)) return std::nullopt;
        return found->second.was_on;
    };
    // The AOF is off by default. The default save points depend on the version.
    const bool has_defaults = all_sources.unread.empty() && are_complete(sources, node);
    const std::optional<bool> unnamed_aof = has_defaults ? std::optional(false) : first_value("appendonly");
    return {is_enabled_in(sources, "appendonly", unnamed_aof), is_enabled_in(sources, "save", first_value("save"))};
}

}  // namespace

void record_persistence_change(changes::Journal& journal, const std::string& run_id, const std::string& parameter,
                               const std::string& before) {
    journal.note({{"record", persistence_record}, {"runId", run_id}, {"parameter", parameter}, {"before", before}});
}

Result<std::map<std::string, rules::PersistenceAtStart>> read_persistence_at_start(Context& context,
                                                                                   const InstanceState& state) {
    std::map<std::string, rules::PersistenceAtStart> by_node;
    const auto persists_now = [](const NodeState& node) { return node.view && model::persists(node) == true; };
    if (std::ranges::none_of(state.nodes, persists_now)) return by_node;
    ConfigSources sources;
    if (context.client() != nullptr && !state.ns.empty()) {
        TRY_ASSIGN(sources, read_config_sources(context, state));
    }
    const FirstValues first_values = read_first_values(context.environment());
    for (const NodeState& node : state.nodes)
        if (persists_now(node)) by_node[node.name] = persistence_at_start(state, node, sources, first_values);
    return by_node;
}

}  // namespace redisctl::observe
