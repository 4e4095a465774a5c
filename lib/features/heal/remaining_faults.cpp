#include "heal/remaining_faults.h"

#include "runner/new_findings.h"

#include <algorithm>
#include <functional>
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

std::vector<Finding> replication_faults(const InstanceState& state) {
    std::vector<Finding> faults = state.findings;
    std::erase_if(faults, std::not_fn(is_replication_fault));
    return faults;
}

std::vector<Error> as_unrepaired(const std::vector<Finding>& findings) {
    std::vector<Error> faults;
    for (const Finding& finding : findings) {
        // Another heal would end the same way.
        const bool has_remedy = !finding.hint.empty() && finding.hint_command != "heal";
        const bool names_node = finding.message.find(finding.node) != std::string::npos;
        faults.push_back({ErrorCode::refused, names_node ? finding.message : finding.node + ": " + finding.message,
                          "heal cannot repair this", has_remedy ? finding.hint : Hint("doctor").text(), finding.code});
    }
    return faults;
}

}  // namespace

std::vector<Error> remaining_faults(const InstanceState& state) {
    return as_unrepaired(replication_faults(state));
}

Result<std::vector<Error>> await_remaining_faults(Context& context, const InstanceState& before) {
    return changes::await_findings_cleared(context, before, replication_faults).transform(as_unrepaired);
}

}  // namespace redisctl::heal
