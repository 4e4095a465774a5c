#include "commands/status/status_tables.h"

#include "base/text.h"
#include "model/lag.h"
#include "model/liveness.h"
#include "model/workers.h"
#include "report/node_columns.h"
#include "rules/causes.h"
#include "rules/pod_causes.h"
#include "rules/protection.h"
#include "rules/worker_findings.h"
#include "session/all_targets.h"

#include <fmt/core.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <utility>

namespace redisctl {

namespace {

// A failed worker explains the silence better.
bool is_every_node_silent(const InstanceState& state) {
    return std::ranges::all_of(state.nodes, &NodeState::error) &&
           std::ranges::none_of(state.findings, rules::is_worker_finding);
}

std::string sentence(const InstanceState& state) {
    if (state.has_no_pods()) return state.findings.empty() ? "it has no pods" : state.findings.front().message;
    size_t replicas = 0, linked = 0;
    bool has_vouched_replica = false;
    for (const NodeState& node : state.nodes) {
        // An unreachable node counts as a replica unless it is the known master.
        replicas += node.view ? node.view->role == redis::Role::replica : node.name != state.masters.agreed;
        linked += node.is_replica() && node.view->link_up.value_or(false);
        const bool is_vouched_for = model::who_vouches_for(state, node) != model::Voucher::nobody;
        if (!is_vouched_for || node.name == state.masters.agreed) continue;
        linked++;
        has_vouched_replica = true;
    }
    if (std::string why = why_no_node_answers(state); !why.empty()) return why;
    if (is_every_node_silent(state))
        for (const NodeState& node : state.nodes)
            if (!model::is_gone(*node.error())) return fmt::format("{}: {}", node.name, model::shown(*node.error()));
    const std::vector<Finding> findings = rules::summarize_findings(state);
    const auto worst = findings.begin();
    std::string followers =
        fmt::format("{} is the master, with {} of {} replicas connected", state.masters.agreed, linked, replicas);
    if (worst != findings.end() && worst->severity != Severity::info) {
        const auto others = std::count_if(findings.begin(), findings.end(),
                                          [](const Finding& finding) { return finding.severity != Severity::info; }) -
                            1;
        const bool needs_count = linked < replicas || has_vouched_replica;
        const std::string rest = needs_count && !state.masters.agreed.empty() ? "; " + followers : std::string();
        return fmt::format("{}{}{}", worst->message, others > 0 ? fmt::format(" (and {} more)", others) : "", rest);
    }
    const auto is_unknown = [](const Finding& finding) { return finding.code.ends_with("_UNKNOWN"); };
    const auto unknown = std::ranges::find_if(findings, is_unknown);
    if (unknown == findings.end()) return followers;
    return fmt::format("{}; not everything could be checked ({})", followers, unknown->code);
}

output::Tone tone_of(model::Health health) {
    if (health == model::Health::critical) return output::Tone::bad;
    return health == model::Health::healthy ? output::Tone::good : output::Tone::warn;
}

// Adds a row for each node, replicas below their master. Nodes that replicate in a cycle come last, as roots.
void add_tree_rows(output::Table& table, const std::vector<NodeColumn>& columns, const InstanceState& state) {
    using Node = const NodeState*;
    std::map<std::string, std::vector<Node>> replicas_of;
    for (const NodeState& node : state.nodes)
        if (!node.master_node.empty()) replicas_of[node.master_node].push_back(&node);
    std::set<Node> drawn;
    const auto draw = [&](const auto& self, Node node, const std::string& branch, const std::string& indent) -> void {
        if (!drawn.insert(node).second) return;
        table.rows.push_back(row_of(columns, *node));
        table.rows.back().front().text.insert(0, branch);
        std::vector<Node> replicas = replicas_of[node->name];
        std::erase_if(replicas, [&](Node replica) { return drawn.contains(replica); });
        for (const Node replica : replicas) {
            const bool last = replica == replicas.back();
            self(self, replica, indent + (last ? "└─ " : "├─ "), indent + (last ? "   " : "│  "));
        }
    };
    for (const NodeState& node : state.nodes)
        if (node.master_node.empty()) draw(draw, &node, "", "");
    for (const NodeState& node : state.nodes) draw(draw, &node, "", "");
}

output::Table node_table(const InstanceState& state, std::string_view context) {
    output::Table table = replication_tree(state, {"NODE", "ROLE", "LINK", "LAG", "ACKED", "VERSION", "+LABEL",
                                                   "+ADDRESS", "+K8S-NODE", "+KEYS", "+MEMORY"});
    table.heading = verdict_line(state, context).text;
    table.tone = tone_of(state.health);
    return table;
}

output::Table sentinel_table(const InstanceState& state) {
    output::Table table{"",
                        {{"SENTINEL"},
                         {"MASTER"},
                         output::numbers("EPOCH"),
                         output::numbers("QUORUM"),
                         {"KNOWS"},
                         {"FLAGS", output::Show::wide_only}},
                        {}};
    for (const SentinelState& sentinel : state.sentinels) {
        if (!sentinel.master) {
            table.rows.push_back(
                {sentinel.name,
                 output::Cell(sentinel.error() ? std::string(sentinel.error()->name()) : "monitors another master",
                              output::Tone::bad),
                 {},
                 {},
                 {},
                 {}});
            continue;
        }
        const redis::SentinelMaster& master = *sentinel.master;
        table.rows.push_back({sentinel.name, sentinel.master_node.empty() ? master.host : sentinel.master_node,
                              master.config_epoch, master.quorum,
                              fmt::format("{} replicas, {} Sentinels", master.known_replicas.value_or(0),
                                          master.known_sentinels.value_or(0) + 1),
                              master.flags});
    }
    return table;
}

output::Table service_table(const InstanceState& state) {
    output::Table table{"",
                        {{"SERVICE"},
                         {"ROUTES-TO"},
                         {"READY"},
                         {"TYPE", output::Show::wide_only},
                         {"SELECTOR", output::Show::wide_only}},
                        {}};
    for (const ServiceState& service : state.routes)
        table.rows.push_back({service.name, service.routes_to, fmt::format("{}", fmt::join(service.ready, ",")),
                              service.type, fmt::format("{}", fmt::join(service.selector, ","))});
    return table;
}

// The master's usage, and its maxmemory if it has one.
output::Cell memory_cell(const InstanceState& state) {
    const NodeState* master = state.node(state.masters.agreed);
    return master == nullptr ? output::Cell() : node_column("MEMORY").cell(*master);
}

std::optional<int64_t> total_restarts(const InstanceState& state) {
    std::optional<int64_t> total;
    for (const NodeState& node : state.nodes)
        if (node.restarts) total = total.value_or(0) + *node.restarts;
    return total;
}

// A line for each failed worker, so that the instances on it do not look like separate incidents.
std::string failed_workers_heading(const std::vector<InstanceState>& states) {
    std::map<std::string, const fleet::Node*> best_known;
    std::map<std::string, std::set<std::string>> instances;
    for (const InstanceState& state : states)
        for (const ProcessState* process : state.processes()) {
            if (!process->worker.has_failed()) continue;
            instances[process->k8s_node].insert(state.full_name());
            const fleet::Node*& known = best_known[process->k8s_node];
            if (known == nullptr || process->worker.is_not_ready) known = process;
        }
    std::vector<std::string> lines;
    lines.reserve(instances.size());
    for (const auto& [worker, names] : instances)
        lines.push_back(fmt::format("{}: it runs pods of {} ({})", model::describe_worker(*best_known.at(worker)),
                                    counted(std::ssize(names), "instance"),
                                    some_of(std::vector(names.begin(), names.end()))));
    return fmt::to_string(fmt::join(lines, "\n"));
}

// An instance that does not answer may have any problem.
constexpr std::array by_urgency{model::Health::critical, model::Health::unknown, model::Health::degraded,
                                model::Health::healthy};

}  // namespace

output::Table overview_table(const std::vector<InstanceState>& states, const std::vector<std::string>& names) {
    std::vector<const InstanceState*> order;
    order.reserve(states.size());
    for (const InstanceState& state : states) order.push_back(&state);
    std::ranges::stable_sort(order, {},
                             [](const InstanceState* one) { return std::ranges::find(by_urgency, one->health); });
    const bool lost =
        std::ranges::any_of(states, [](const InstanceState& one) { return seconds_without_master(one).has_value(); });
    output::Table table{failed_workers_heading(states),
                        {{"INSTANCE"},
                         {"HEALTH"},
                         {"SINCE", lost ? output::Show::always : output::Show::wide_only},
                         {"MASTER"},
                         {"REPLICAS"},
                         output::numbers("LAG"),
                         {"PROTECTION", output::Show::if_room},
                         {"TYPE", output::Show::if_room},
                         output::numbers("MEMORY", output::Show::if_room),
                         output::numbers("RESTARTS", output::Show::if_room)},
                        {}};
    for (const InstanceState* state : order) {
        size_t replicas = 0, linked = 0;
        const NodeState* last = nullptr;
        const std::optional<int64_t> without_master = seconds_without_master(*state);
        for (const NodeState& node : state->nodes) {
            if (node.name == state->masters.agreed || (node.is_master())) continue;
            replicas++;
            linked += node.view && node.view->link_up.value_or(false);
            if (node.lag_bytes && (last == nullptr || *node.lag_bytes > *last->lag_bytes)) last = &node;
        }
        std::string name = state->full_name();
        if (const auto i = static_cast<size_t>(state - states.data()); i < names.size())
            name = label_with_system(names[i], name);
        table.rows.push_back({name,
                              {model::health_name(state->health), tone_of(state->health)},
                              without_master ? fmt::format("{}s ago", *without_master) : std::string(),
                              state->masters.agreed,
                              fmt::format("{}/{}", linked, replicas),
                              last ? node_column("LAG").cell(*last) : output::Cell(),
                              rules::protection_summary(rules::protection_of(*state)),
                              model::setup_title(state->system),
                              memory_cell(*state),
                              total_restarts(*state)});
    }
    return table;
}

std::string verdict(const InstanceState& state) {
    return fmt::format("{}: {}", model::health_name(state.health), sentence(state));
}

const InstanceState& most_urgent(const std::vector<InstanceState>& states) {
    const auto urgency = [](const InstanceState& state) { return std::ranges::find(by_urgency, state.health); };
    return *std::ranges::min_element(states, {}, urgency);
}

std::string why_no_node_answers(const InstanceState& state) {
    if (state.has_no_servers()) return {};
    if (state.nodes.empty()) return "only Sentinels were found or selected";
    if (!is_every_node_silent(state)) return {};
    for (const NodeState& node : state.nodes)
        if (const std::string cause = rules::kubernetes_cause(state, node); !cause.empty())
            return cause + ", and no node answered";
    for (const NodeState& node : state.nodes)
        if (!model::is_gone(*node.error())) return {};
    for (const NodeState& node : state.nodes)
        if (model::who_vouches_for(state, node) != model::Voucher::nobody)
            return "the Sentinels reach the nodes, but give out addresses that are unreachable from this machine";
    return "no node answered";
}

output::Cell verdict_line(const InstanceState& state, std::string_view context) {
    const std::string health = upper(model::health_name(state.health));
    const std::string where = context.empty() ? "" : fmt::format(", context {}", context);
    return {fmt::format("{}  {} ({}{})", health, state.full_name(), model::setup_title(state.system), where),
            tone_of(state.health)};
}

output::Table replication_tree(const InstanceState& state, const std::vector<std::string_view>& titles) {
    const std::vector<NodeColumn> columns = node_columns(titles);
    output::Table table = table_of("", columns);
    for (output::Column& column : table.columns) {
        const bool is_optional = column.title == "VERSION" || column.title == "MEMORY";
        if (is_optional && column.show == output::Show::always) column.show = output::Show::if_room;
    }
    add_tree_rows(table, columns, state);
    return table;
}

std::vector<output::Table> status_tables(const std::vector<InstanceState>& states, std::string_view context,
                                         bool all_namespaces) {
    if (states.empty()) return {};
    if (all_namespaces || states.size() > 1) return {overview_table(states, {})};
    const InstanceState& state = states.front();
    std::vector<output::Table> tables{node_table(state, context)};
    if (!state.sentinels.empty()) tables.push_back(sentinel_table(state));
    if (!state.routes.empty()) tables.push_back(service_table(state));
    return tables;
}

}  // namespace redisctl
