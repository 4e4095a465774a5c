#include "heal/remaining_faults.h"

#include "changes/runner/new_findings.h"

#include <algorithm>
#include <set>
#include <string_view>

namespace redisctl::heal {

namespace {

// Whether the finding denies that there is one master, which all replicas follow and all clients are directed to.
bool is_replication_fault(const Finding& finding) {
    static const std::set<std::string_view> codes{
        "NO_MASTER",
        "SPLIT_BRAIN",
        "UNRELATED_MASTERS",
        "MASTER_DISAGREEMENT",
        "MASTER_EMPTIED",
        "MASTER_OUTDATED",
        "MASTER_TERMINATING",
        "REPLICA_LINK_DOWN",
        "REPLICA_DATA_DIFFERS",
        "REPLICATION_LOOP",
        "SELF_FOLLOWING",
        "ORPHAN",
        "SENTINEL_DISAGREEMENT",
        "SENTINEL_DEAD_ADDRESS",
        "SENTINEL_MASTER_DOWN",
        "SENTINEL_LOOPBACK",
        "SERVICE_ROUTES_TO_REPLICA",
        "SERVICE_WITHOUT_ENDPOINTS",
    };
    return finding.severity == Severity::critical && codes.contains(finding.code);
}

}  // namespace

std::vector<Error> remaining_faults(const InstanceState& state) {
    std::vector<Error> faults;
    for (const Finding& finding : state.findings) {
        if (!is_replication_fault(finding)) continue;
        // Another heal would end the same way.
        const bool has_remedy = !finding.hint.empty() && finding.hint_command != "heal";
        const bool names_node = finding.message.find(finding.node) != std::string::npos;
        faults.push_back({ErrorCode::refused, names_node ? finding.message : finding.node + ": " + finding.message,
                          "heal cannot repair this", has_remedy ? finding.hint : Hint("doctor").text(), finding.code});
    }
    return faults;
}

Result<std::vector<Error>> await_remaining_faults(Context& context, const InstanceState& before) {
    constexpr Millis settle_timeout{10'000}, poll_interval{300};
    for (const Deadline end = Deadline::after(settle_timeout);;) {
        TRY_ASSIGN(const InstanceState after, changes::observe_again(context, before));
        std::vector<Error> faults = remaining_faults(after);
        if (faults.empty() || end.passed()) return faults;
        context.messages().progress("waiting for a finding to clear: " + faults.front().message);
        if (!context.loop().pause(Deadline::after(poll_interval))) return faults;
    }
}

}  // namespace redisctl::heal
