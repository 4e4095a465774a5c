#include "rules/links/link_findings.h"

#include "rules/links/lockout.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <set>
#include <utility>

namespace redisctl::rules {

namespace {

bool is_about_own_link(const Finding& finding) {
    return finding.code == "REPLICA_LINK_DOWN" || finding.code == "REPLICA_SYNCING" ||
           finding.code == "SENTINEL_LINK_DOWN";
}

// Findings that a broken link of a Sentinel causes.
bool follows_from_sentinel_links(const Finding& finding) {
    constexpr std::array<std::string_view, 7> codes{
        "SENTINEL_NO_QUORUM",   "SENTINEL_QUORUM",       "SENTINEL_CANNOT_FAIL_OVER",
        "SENTINEL_MASTER_DOWN", "SENTINEL_UNKNOWN_PEER", "SENTINEL_GHOSTS",
        "SENTINEL_EPOCHS"};
    return finding.severity != Severity::info && std::ranges::count(codes, finding.code) > 0;
}

void add_causes(Finding& finding, std::string_view separator, const std::vector<std::string>& causes) {
    finding.message += fmt::format("{}{}", separator, fmt::join(causes, "; "));
    finding.causes.insert(finding.causes.end(), causes.begin(), causes.end());
}

// A Sentinel that refuses connections is also why the others miss its vote.
bool explain_lockout(const InstanceState& state, const std::vector<LinkFault>& lockouts, Finding& finding) {
    const auto found = std::ranges::find_if(lockouts, [&](const LinkFault& one) {
        return finding.code.starts_with("NODE_") ? one.node == finding.node
                                                 : follows_from_sentinel_links(finding) && !state.index_of(one.node);
    });
    if (found == lockouts.end()) return false;
    if (found->node == finding.node && !found->why.empty()) add_causes(finding, "; ", {found->why});
    finding.hint = found->fix;
    finding.hint_command.clear();
    finding.needs_diagnosis = false;
    return finding.code.starts_with("NODE_");
}

// The address that refuses connections belongs to a running master.
bool explain_unbound_address(const std::vector<FaultyLink>& faulty, Finding& finding) {
    if (finding.code != "NODE_UNREACHABLE") return false;
    for (const auto& [link, fault] : faulty) {
        if (fault.setting != "bind" || link.to.node == nullptr || link.to.name() != finding.node) continue;
        add_causes(finding, "; ", {fault.why});
        finding.hint = fault.fix;
        return true;
    }
    return false;
}

// The links were read after the finding was made, and a replica connects within milliseconds.
bool explain_reconnection(const InstanceState& state, Finding& finding) {
    if (!has_reconnected(links_of(state), finding)) return false;
    finding.message += ": it has reconnected since";
    finding.hint = "wait until it has caught up\n" + Findings(state).command("replication-info");
    finding.hint_command.clear();
    finding.needs_diagnosis = false;
    return true;
}

// The log of the process that the finding is about, or else of a Sentinel.
std::string log_to_read(const InstanceState& state, const Finding& finding) {
    const Findings hints(state);
    // A finding that names no node is about the Sentinels.
    const ProcessState* process = state.process(finding.node);
    if (finding.node.empty() && !state.nodes.empty()) process = &state.nodes.front();
    if (finding.node.empty() && !state.sentinels.empty()) process = &state.sentinels.front();
    if (process != nullptr) return hints.read_log(*process, process->setting("logfile").value_or(""));
    return "read the logs of the nodes";
}

std::string effect_of(const Link& link) {
    const std::string &from = link.from.name(), to = link.to.node != nullptr ? link.to.name() : link.host;
    if (link.state == LinkState::standby)
        return fmt::format("after a failover {} could not replicate from {}", from, to);
    if (link.is_replication())
        return fmt::format(
            "{} cannot replicate from {}, so its link stays down, or will not recover after the next disconnection",
            from, to);
    if (link.is_in_trouble()) return fmt::format("Sentinel {} has no working link to {}", from, to);
    return fmt::format("Sentinel {} would be unable to connect to {} during a failover", from, to);
}

std::string code_of(const FaultyLink& one) {
    if (one.link.is_replication() && one.fault.layer == Layer::login)
        return one.link.state == LinkState::standby ? "MASTER_CANNOT_LOG_IN" : "REPLICA_CANNOT_LOG_IN";
    return one.fault.setting == "client-output-buffer-limit" ? "FULL_COPIES" : "LINK_MISCONFIGURED";
}

}  // namespace

bool has_reconnected(const std::vector<Link>& links, const Finding& finding) {
    if (finding.code != "REPLICA_LINK_DOWN") return false;
    return std::ranges::any_of(links, [&](const Link& link) {
        return link.is_replication() && link.state != LinkState::standby && link.from.name() == finding.node &&
               !link.is_broken();
    });
}

void explain_link_findings(const InstanceState& state, const std::vector<FaultyLink>& faulty,
                           std::vector<Finding>& findings) {
    const std::vector<LinkFault> locked_out = lockouts(state);
    for (Finding& finding : findings) {
        if (explain_unbound_address(faulty, finding) || explain_lockout(state, locked_out, finding)) continue;
        const bool own = is_about_own_link(finding), of_sentinels = follows_from_sentinel_links(finding);
        const bool asks_for_diagnosis = finding.needs_diagnosis;
        if (!own && !of_sentinels && !asks_for_diagnosis) continue;
        std::vector<std::string> causes, fixes;
        std::string fix_command;
        for (const auto& [link, fault] : faulty) {
            // A missing permission can keep a Sentinel from failing over while all its links are up.
            const bool applies = own ? link.is_in_trouble() && link.from.name() == finding.node
                                 : of_sentinels
                                     ? !link.is_replication() && (fault.layer != Layer::unknown || asks_for_diagnosis)
                                     : link.is_in_trouble() && link.is_replication();
            // The count of full resyncs covers the master's whole life, so this one may be an ordinary one.
            if (applies && finding.code == "REPLICA_SYNCING" && fault.layer == Layer::unknown) {
                finding.hint += "\nif the resync keeps restarting: " + fault.fix;
                continue;
            }
            constexpr size_t most_causes = 5;
            if (!applies || std::ranges::count(fixes, fault.fix) > 0 || fixes.size() == most_causes) continue;
            if (std::ranges::count(causes, fault.why) == 0) causes.push_back(fault.why);
            fixes.push_back(fault.fix);
            if (!fault.fix_command.empty()) fix_command = fault.fix_command;
        }
        if (fixes.empty() && (!asks_for_diagnosis || explain_reconnection(state, finding))) continue;
        if (!causes.empty() && (own || asks_for_diagnosis)) add_causes(finding, ": ", causes);
        finding.hint = fixes.empty() ? log_to_read(state, finding) : fmt::format("{}", fmt::join(fixes, "\n"));
        finding.hint_command = fix_command;
        finding.needs_diagnosis = false;
    }
}

std::vector<Finding> find_link_faults(const InstanceState& state, const std::vector<FaultyLink>& faulty,
                                      const std::vector<Finding>& explained) {
    Findings out(state);
    std::set<std::pair<std::string, std::string>> reported;
    std::set<std::string> without_vote;
    for (const FaultyLink& one : faulty)
        if (one.fault.blocks_votes) without_vote.insert(one.fault.node);
    // A Sentinel can still vote for itself.
    const size_t sentinels = state.sentinels.size();
    const bool lacks_majority = sentinels - without_vote.size() < sentinels / 2;
    for (const FaultyLink& one : faulty) {
        const std::string code = code_of(one);
        if (one.fault.layer == Layer::unknown || !reported.emplace(one.fault.node, one.fault.setting).second) continue;
        const auto names_it = [&](const Finding& finding) {
            return std::ranges::count(finding.causes, one.fault.why) > 0;
        };
        if (code == "LINK_MISCONFIGURED" && std::ranges::any_of(explained, names_it)) continue;
        const bool is_critical =
            one.link.is_replication() ? one.link.is_in_trouble() : one.fault.blocks_votes && lacks_majority;
        out.add(is_critical ? Severity::critical : Severity::warning, code,
                code == "MASTER_CANNOT_LOG_IN" ? one.link.to.name() : one.fault.node,
                fmt::format("{}: {}", effect_of(one.link), one.fault.why), one.fault.fix);
    }
    return out.take();
}

}  // namespace redisctl::rules
