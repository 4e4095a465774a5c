#include "rules/outdated_pods.h"

#include "base/text.h"
#include "rules/findings.h"

#include <fmt/core.h>

#include <algorithm>
#include <string>
#include <vector>

namespace redisctl::rules {

void add_outdated_pods(InstanceState& state) {
    if (!state.sets_in_upgrade.empty()) return;
    std::vector<std::string> pods;
    for (const ProcessState* process : state.processes())
        if (process->outdated && std::ranges::count(pods, process->pod) == 0) pods.push_back(process->pod);
    if (pods.empty()) return;

    Findings out(state);
    const std::string hint = std::ranges::any_of(state.nodes, &NodeState::outdated)
                                 ? out.command("restart", "--outdated").text()
                                 : "replace one Sentinel at a time: " + out.kubectl("delete pod", pods.front());
    const char* verb = pods.size() == 1 ? "runs" : "run";
    out.add(Severity::info, "PODS_OUTDATED", "", fmt::format("{} {} an outdated pod template", some_of(pods), verb),
            hint);
    add_findings(state, out);
}

}  // namespace redisctl::rules
