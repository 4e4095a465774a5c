#include "runner/new_findings.h"

#include "base/interrupt.h"
#include "observe/roles.h"
#include "rules/worker_findings.h"
#include "runner/broken_nodes.h"

#include <fmt/core.h>

#include <algorithm>

namespace redisctl::changes {

namespace {

template <typename Servers>
bool is_silent_among(const Servers& servers, const std::string& name) {
    return std::ranges::any_of(servers, [&](const auto& one) { return one.name == name && !one.view; });
}

// Whether the earlier state had the fault under another finding, or kept its rule from running.
bool was_masked(const InstanceState& before, const Finding& finding) {
    // Kubernetes reports a failed worker about 50 s late.
    if (rules::is_worker_finding(finding)) return std::ranges::any_of(before.findings, rules::is_worker_finding);
    // The Sentinels' links are judged only while they agree on a master.
    if (finding.code == "SENTINEL_NO_QUORUM" || finding.code == "SENTINEL_CANNOT_FAIL_OVER")
        return before.masters.agreed.empty();

    const NodeState* node = before.node(finding.node);
    if (node == nullptr || !node->is_replica()) return false;
    // A replica in a resync loop alternates between this finding and REPLICA_SYNCING.
    if (finding.code == "REPLICA_LINK_DOWN") return !node->is_connected_replica();
    if (finding.code != "REPLICA_DATA_DIFFERS") return false;
    // Data is compared only over a live link, and under writes a difference is only a warning.
    const auto is_suspicion = [&](const Finding& old) { return old.code == finding.code && old.node == finding.node; };
    return !node->is_connected_replica() || std::ranges::any_of(before.findings, is_suspicion);
}

}  // namespace

Result<InstanceState> observe_again(Context& context, const InstanceState& before) {
    // A node that was silent before is probably silent again, and must not delay the result for long.
    const auto is_silent = [](const auto& node) { return !node.view; };
    if (std::ranges::any_of(before.nodes, is_silent) || std::ranges::any_of(before.sentinels, is_silent))
        context.look_until(Deadline::after(Millis(2'000)));
    Result<Observation> seen = observe::roles(context);
    context.look_until(std::nullopt);
    if (interrupt::count() > 0) return fail(ErrorCode::interrupted, "interrupted");
    TRY(seen);
    // Plain hosts are one instance, which may be named after its master.
    for (InstanceState& state : seen->instances)
        if (!context.in_kubernetes() || state.full_name() == before.full_name()) return std::move(state);
    return fail(ErrorCode::not_found, fmt::format("{} was not found", before.full_name()));
}

std::vector<Finding> new_critical_findings(const InstanceState& before, const InstanceState& after,
                                           const std::vector<std::string_view>& expected) {
    std::vector<Finding> found = after.findings;
    std::erase_if(found, [&](const Finding& finding) {
        // A switch moves a finding about the master to another node.
        const auto is_same = [&](const Finding& old) {
            return old.code == finding.code && old.severity == Severity::critical &&
                   (old.node == finding.node ||
                    (old.node == before.masters.agreed && finding.node == after.masters.agreed));
        };
        // A switch stops no Sentinel, and warns of a silent one itself. A lost quorum is a finding of its own.
        const bool is_unrelated =
            is_silent_among(before.nodes, finding.node) || is_silent_among(before.sentinels, finding.node) ||
            (before.masters.agreed != after.masters.agreed && is_silent_among(after.sentinels, finding.node));
        return finding.severity != Severity::critical || std::ranges::count(expected, finding.code) > 0 ||
               is_unrelated || was_masked(before, finding) || std::ranges::any_of(before.findings, is_same);
    });
    return found;
}

bool is_intended(const Plan& plan, const Finding& finding) {
    // A migration has two systems, and one of them is being filled or shut down. Only the one with the master counts.
    if (!plan.new_nodes.empty()) {
        const auto is_new = [&](const std::string& node) { return std::ranges::count(plan.new_nodes, node) > 0; };
        const std::string& master = plan.to.empty() ? plan.master : plan.to;
        const bool is_node = finding.node == master || std::ranges::count(plan.others, finding.node) > 0;
        return is_node ? is_new(finding.node) != is_new(master) : finding.code != "NO_MASTER";
    }
    // The master may have left its home pod on purpose, and the plan has already warned about that.
    if (finding.code == "HOME_DRIFT") return !plan.to.empty();
    // Promoting the last replica leaves none to fail over to, and a replica's data could not be compared with a dead
    // master's. The change has caused neither.
    return plan.mode == Mode::emergency &&
           (finding.code == "SENTINEL_CANNOT_FAIL_OVER" || finding.code == "REPLICA_DATA_DIFFERS");
}

Result<std::vector<Finding>> await_findings_cleared(Context& context, const InstanceState& before,
                                                    const FindingSelector& select) {
    constexpr Millis settle_timeout{10'000}, poll_interval{300};
    for (const Deadline end = Deadline::after(settle_timeout);;) {
        TRY_ASSIGN(const InstanceState after, observe_again(context, before));
        std::vector<Finding> found = select(after);
        if (found.empty() || end.passed()) return found;
        context.messages().progress("waiting for a finding to clear: " + found.front().message);
        if (!context.loop().pause(Deadline::after(poll_interval))) return found;
    }
}

Result<std::vector<Finding>> await_new_findings(Context& context, const InstanceState& before, const Plan& plan,
                                                const std::vector<std::string_view>& expected) {
    return await_findings_cleared(context, before, [&](const InstanceState& after) {
        std::vector<Finding> found = new_critical_findings(before, after, expected);
        std::erase_if(found, [&](const Finding& finding) {
            const NodeState* node = before.node(finding.node);
            return is_intended(plan, finding) || (node != nullptr && tolerates_faults_of(plan, *node));
        });
        return found;
    });
}

}  // namespace redisctl::changes
