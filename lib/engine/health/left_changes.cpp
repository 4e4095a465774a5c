#include "health/left_changes.h"

#include "changes/executor/live_instance_client.h"
#include "changes/executor/switch_record.h"
#include "changes/plan/replaceable.h"
#include "rules/emergency_findings.h"
#include "rules/findings.h"
#include "session/identity.h"
#include "session/journal_directory.h"
#include "session/restore_record.h"

#include <fmt/core.h>

#include <algorithm>
#include <string>
#include <vector>

namespace redisctl::health {

namespace {

// Replicas follow it, and it does not answer.
std::string dead_master(const InstanceState& state) {
    for (const NodeState& node : state.nodes)
        if (!node.view && std::ranges::count(state.nodes, node.name, &NodeState::master_node) > 0) return node.name;
    return {};
}

// The watchdog keeps retrying such a switch, but cannot finish it.
bool has_lost_new_master(const changes::Recorded& change, const InstanceState& state) {
    const NodeState* promoted = state.node(change.plan.to);
    const bool is_down = promoted != nullptr && promoted->error() && promoted->error()->code == ErrorCode::unreachable;
    const bool has_master = state.has_master();
    return is_down && !has_master && changes::made_master(change, change.plan.to);
}

// It has deleted or written keys, and has not sent the last one.
bool is_partial_restore(const changes::Recorded& one) {
    return changes::restores_keys(one.plan.command) &&
           (one.intended.contains("empty") || one.intended.contains("replay")) &&
           (!one.place || one.place->done < one.place->of);
}

bool was_restored_since(const Context& context, const changes::Recorded& partial, const changes::SystemId& system) {
    const auto is_wanted = [](const changes::JournalSummary& one) { return changes::restores_keys(one.command); };
    return std::ranges::any_of(changes::read_journals(context.environment(), changes::all_journals, is_wanted),
                               [&](const changes::Recorded& one) {
                                   return one.written > partial.written && one.intended.contains("replay") &&
                                          changes::concerns(one, system);
                               });
}

Finding partial_restore_finding(const changes::Recorded& one, const InstanceState& state) {
    return {"RESTORE_UNFINISHED",
            Severity::critical,
            state.full_name(),
            "",
            fmt::format("{} {} was interrupted{}: the instance has only part of the backup", one.plan.command,
                        one.operation,
                        one.place ? fmt::format(" after {} of {} keys", one.place->done, one.place->of) : ""),
            fmt::format("{}\nto keep the data as it is: {}", one.continue_command,
                        Hint("abort", one.operation, "--forget"))};
}

// For a restore that this machine has no journal of.
std::vector<Finding> recorded_restore_findings(Context& context, const InstanceState& state) {
    if (std::ranges::count(state.findings, "RESTORE_UNFINISHED", &Finding::code) > 0) return {};
    const std::optional<RecordedRestore> restore = find_recorded_restore(context, state);
    if (!restore) return {};
    const RestoreRecord& record = restore->record;
    const std::string what = fmt::format("{} {} of {}", record.command, record.operation, record.backup);
    rules::Findings out(state);
    if (restore->is_running)
        out.add(Severity::warning, "CHANGE_UNDER_WAY", "", what + " is running: the data is not complete yet",
                out.command("status"));
    else
        out.add(
            Severity::critical, "RESTORE_UNFINISHED", "",
            what + " was interrupted: the instance has only part of the backup",
            fmt::format(
                "run the restore again, or resume it on the machine that started it: {}\nto keep the data as it is: {}",
                Hint("history"), out.command("abort").with(record.operation, "--forget")));
    return out.take();
}

using SettingValues = std::map<std::string, std::string, std::less<>>;

std::vector<SettingValues> read_temporary_settings(changes::InstanceClient& client,
                                                   const std::vector<std::string>& nodes) {
    std::vector<changes::Words> requests;
    for (const std::string& name : changes::temporary_setting_names()) requests.push_back({"CONFIG", "GET", name});
    std::vector<changes::Ask> asks;
    asks.reserve(nodes.size());
    for (const std::string& node : nodes) asks.push_back({node, requests});
    std::vector<SettingValues> all;
    for (const changes::Answer& answer : client.ask(asks, Deadline::after(Millis(2'000)))) {
        SettingValues& values = all.emplace_back();
        if (!answer) continue;
        for (const redis::Value& reply : *answer)
            if (reply.elements.size() == 2) values.emplace(reply.elements[0].text, reply.elements[1].text);
    }
    return all;
}

// What an interrupted switch has left on the servers, whichever machine it ran on. Asks the nodes only if their INFO
// shows a setting that a switch uses, or the Sentinels name a replica.
std::vector<Finding> leftover_findings(Context& context, const InstanceState& state, Leftovers leftovers) {
    const bool disagreement = std::ranges::count(state.findings, "MASTER_DISAGREEMENT", &Finding::code) > 0;
    const bool suspect = std::ranges::any_of(state.nodes, [](const NodeState& node) {
        return node.view && (node.view->good_replicas || node.view->priority == 0);
    });
    if (!suspect && !disagreement) return {};
    const bool is_own_setting = std::ranges::all_of(state.nodes, [](const NodeState& node) {
        return node.view && node.view->good_replicas && node.view->priority != 0;
    });
    if (leftovers == Leftovers::on_suspicion && is_own_setting && state.health == model::Health::healthy) return {};
    std::vector<size_t> indexes;
    std::vector<std::string> names, masters;
    for (size_t i = 0; i < state.nodes.size(); i++) {
        if (!state.nodes[i].view) continue;
        indexes.push_back(i);
        names.push_back(state.nodes[i].name);
        if (state.nodes[i].is_master()) masters.push_back(names.back());
    }
    changes::LiveInstanceClient client(context.loop(), context.fleet(), state, context.client());
    const auto record = changes::read_switch_record(client, masters.empty() ? names : masters);
    if (record && changes::is_running(client, names, *record)) return {};

    rules::Findings out(state);
    const std::vector<SettingValues> settings = read_temporary_settings(client, names);
    for (size_t n = 0; n < indexes.size(); n++) {
        const NodeState& node = state.nodes[indexes[n]];
        const redis::NodeView& view = *state.nodes[indexes[n]].view;
        for (const changes::Leftover& one : changes::find_leftovers(node, view.run_id, settings[n], record))
            out.add(Severity::critical, "CHANGE_LEFTOVER", one.node,
                    fmt::format("{} still has the temporary setting {} {} from an interrupted failover: {}", one.node,
                                one.name, one.found,
                                one.name == "replica-priority" ? "the Sentinels cannot promote it"
                                                               : "it may refuse writes when it is the master"),
                    out.command("heal"));
        if (disagreement && record && view.role == redis::Role::master && record->to.is(node, view.run_id))
            out.add(Severity::critical, "CHANGE_LEFTOVER", node.name,
                    fmt::format("failover {} promoted {}, but was interrupted before it redirected the clients",
                                record->operation(), node.name),
                    out.command("heal"));
    }
    return out.take();
}

bool is_terminating(const InstanceState& state, const std::string& name) {
    const NodeState* node = state.node(name);
    return node != nullptr && node->terminating;
}

}  // namespace

void add_recorded_restore(Context& context, InstanceState& state) {
    const std::vector<Finding> findings = recorded_restore_findings(context, state);
    state.findings.insert(state.findings.begin(), findings.begin(), findings.end());
    rules::judge(state);
}

void add_left_changes(Context& context, Observation& seen, Leftovers leftovers) {
    const std::vector<changes::Recorded> left = changes::read_unfinished_journals(context.environment());
    for (size_t i = 0; i < seen.instances.size(); i++) {
        InstanceState& state = seen.instances[i];
        const changes::SystemId system = identify(context, state);
        std::vector<Finding> findings;
        for (const changes::Recorded& one : left) {
            if (!changes::concerns(one, system) || changes::is_stopped_maintenance(one)) continue;
            if (!one.running && !one.continue_command.empty()) {
                if (!is_partial_restore(one) || was_restored_since(context, one, system)) continue;
                state.findings.insert(state.findings.begin(), partial_restore_finding(one, state));
                rules::judge(state);
                continue;
            }
            const bool is_stranded = has_lost_new_master(one, state);
            const bool is_under_way = one.running && !is_stranded;
            const std::string dead = is_stranded ? one.plan.to : dead_master(state);
            const auto finding = [&](std::string message, std::string hint) -> Finding {
                return {is_under_way ? "CHANGE_UNDER_WAY" : "CHANGE_UNFINISHED",
                        is_under_way ? Severity::warning : Severity::critical,
                        state.full_name(),
                        "",
                        std::move(message),
                        std::move(hint)};
            };
            if (is_under_way)
                findings.push_back(finding(
                    fmt::format("{} {} is running{}: the state shown here will change, and no other change can start",
                                one.plan.command, one.operation,
                                one.last_step.empty() ? "" : ", at step " + one.last_step),
                    Hint("wait", "--for", "healthy")));
            else if (one.unreadable)
                findings.push_back(finding(
                    fmt::format("no other change can start: {}: {}", one.unreadable->message, one.unreadable->cause),
                    one.unreadable->hint));
            // An emergency failover also ends this change, so the hints of the other findings stay.
            else if (changes::made_master(one, dead))
                state.findings.push_back(finding(fmt::format("{} {} was interrupted when the new master {} went down",
                                                             one.plan.command, one.operation, dead),
                                                 Hint("failover", rules::replace_master_arguments(dead))));
            else if (changes::has_stopped_at_deletion(one) && is_terminating(state, one.plan.from))
                state.findings.push_back(finding(fmt::format("{} {} has stopped, because pod {} is still terminating",
                                                             one.plan.command, one.operation, one.plan.from),
                                                 Hint("failover", rules::replace_master_arguments(one.plan.from))));
            else
                findings.push_back(finding(
                    fmt::format("{} {} was interrupted {}: no other change can start, and writes may be refused",
                                one.plan.command, one.operation,
                                one.last_step.empty() ? "at the start" : "at step " + one.last_step),
                    Hint("resume", one.operation)));
        }
        if (findings.empty()) {
            findings = leftover_findings(context, state, leftovers);
            for (Finding& one : recorded_restore_findings(context, state)) findings.push_back(std::move(one));
            state.findings.insert(state.findings.begin(), findings.begin(), findings.end());
            if (!findings.empty()) rules::judge(state);
            continue;
        }
        // The unfinished change may cause the other findings, and blocks new changes, so one hint is enough.
        for (Finding& other : state.findings)
            if (other.hint_command == "failover" || other.hint_command == "heal") other.hint.clear();
        state.findings.insert(state.findings.begin(), findings.begin(), findings.end());
        rules::judge(state);
    }
}

}  // namespace redisctl::health
