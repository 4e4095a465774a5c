#include "commands/status/status_screen.h"

#include "base/text.h"
#include "commands/inspect/raw_terminal.h"
#include "commands/status/status_tables.h"
#include "output/render.h"
#include "report/sentences.h"
#include "rules/protection.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <optional>
#include <set>

namespace redisctl {

namespace {

// "3 of 3 report redis-0 (quorum 2)"
std::string sentinel_summary(const InstanceState& state) {
    std::map<std::string, int> votes;
    std::set<int64_t> quorums;
    int unread = 0;
    int idle = 0;
    for (const SentinelState& sentinel : state.sentinels) {
        if (!sentinel.master) {
            (sentinel.view ? idle : unread)++;
            continue;
        }
        votes[sentinel.named_master()]++;
        if (sentinel.master->quorum) quorums.insert(*sentinel.master->quorum);
    }
    std::vector<std::string> parts;
    for (const auto& [master, count] : votes) {
        const char* verb = count == 1 ? "reports" : "report";
        parts.push_back(fmt::format("{} of {} {} {}", count, state.sentinels.size(), verb, master));
    }
    if (idle > 0) parts.push_back(fmt::format("{} not monitoring this instance", idle));
    if (unread > 0) parts.push_back(fmt::format("{} could not be read", unread));
    const std::string quorum = quorums.empty() ? "" : fmt::format(" (quorum {})", fmt::join(quorums, " or "));
    return fmt::format("{}{}", fmt::join(parts, ", "), quorum);
}

std::string service_destination(const ServiceState& service, const InstanceState& state) {
    if (service.routes_to == "nothing") return "nothing";
    if (service.type == "proxy") return service.routes_to == "master" ? "the master, through a proxy" : "a proxy";
    const auto is_node = [&](const std::string& name) { return state.node(name) != nullptr; };
    const bool has_all = std::ranges::count_if(service.ready, is_node) == std::ssize(state.nodes);
    return has_all && state.nodes.size() > 1 ? "all nodes" : name_list(service.ready);
}

// A line for each destination. Services that only give the pods their addresses are left out.
std::string service_summary(const output::Output& output, const InstanceState& state) {
    std::map<std::string, std::vector<std::string>> by_destination;
    for (const ServiceState& service : state.routes) {
        const bool is_for_clients = service.type != "headless" && service.type != "sentinel" && service.type != "other";
        if (is_for_clients) by_destination[service_destination(service, state)].push_back(service.name);
    }
    std::string text;
    for (const auto& [destination, names] : by_destination) {
        const char* verb = names.size() == 1 ? "routes" : "route";
        text += screen_lines(output, "", fmt::format("{} {} to {}", service_list(names), verb, destination));
    }
    return text;
}

bool scrolls_off(const output::Output& output, const std::string& screen) {
    const std::optional<TerminalSize> size = terminal_size(output.settings().out_fd);
    if (!size || size->rows == 0) return false;
    // The shell's prompt takes the last row.
    return std::ranges::count(screen, '\n') >= size->rows;
}

}  // namespace

bool wants_brief_screen(const output::Output& output) {
    const output::Settings& settings = output.settings();
    return settings.format == output::Format::table && settings.headers == output::Headers::shown &&
           !is_verbose(output);
}

std::string verdict_text(const output::Output& output, const InstanceState& state, std::string_view context,
                         const std::vector<Finding>& findings) {
    const output::Cell line = verdict_line(state, context);
    std::string text = screen_lines(output, "", line.text, line.tone);
    if (const std::string why = why_no_node_answers(state); !why.empty())
        text += screen_lines(output, "", capitalized(why) + ".");
    return text + output::render_findings(findings, output.settings().out);
}

std::string protection_line(const output::Output& output, const InstanceState& state) {
    if (state.has_no_servers()) return {};
    return screen_lines(output, "Protection: ", rules::protection_sentence(rules::protection_of(state)));
}

std::string status_screen(const output::Output& output, const InstanceState& state, std::string_view context,
                          const std::vector<Finding>& findings) {
    std::string text = verdict_text(output, state, context, findings);
    if (!findings.empty()) text += "\n";
    const output::Table nodes = replication_tree(state, {"NODE", "ROLE", "LINK", "LAG", "KEYS", "MEMORY", "VERSION"});
    if (!nodes.rows.empty())
        text += output::render_table(nodes, output::Detail::normal, output::Headers::shown, output.settings().out);
    if (!state.sentinels.empty()) text += screen_lines(output, "Sentinels: ", sentinel_summary(state));
    return text + service_summary(output, state) + protection_line(output, state);
}

Result<void> print_screen(output::Output& output, const std::string& screen, const InstanceState& state,
                          std::string_view context, const output::Document& document) {
    TRY(output.write(screen));
    output::Document errors("Errors", context);
    errors.add_findings(document.findings(), {});
    for (const output::ErrorItem& item : document.errors()) errors.add_error(item);
    if (document.tells_errors_once() || is_one_screen(output)) errors.tell_errors_once();
    TRY(output.print(errors));
    if (!scrolls_off(output, screen)) return {};

    std::vector<Finding> worst;
    const auto first = std::ranges::find(document.summary(), state.full_name(), &Finding::instance);
    if (first != document.summary().end() && first->severity != Severity::info) {
        worst.push_back(*first);
        worst.front().folded.clear();
    }
    return output.write("\n" + verdict_text(output, state, context, worst));
}

}  // namespace redisctl
