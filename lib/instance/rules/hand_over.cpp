#include "rules/hand_over.h"

#include "rules/findings.h"

#include <fmt/core.h>

#include <algorithm>
#include <string>
#include <vector>

namespace redisctl::rules {

void explain_hand_over(InstanceState& state) {
    const std::vector<std::string>& masters = state.masters.claimed;
    const std::string& successor = state.masters.monitored;
    if (masters.size() != 2 || std::ranges::count(masters, successor) == 0) return;
    const NodeState& leaving = *state.node(masters.front() == successor ? masters.back() : masters.front());
    // Once the pause has expired, it can accept writes again.
    if (!leaving.terminating || leaving.view->refuses_writes != "PAUSED") return;

    std::erase_if(state.findings, [&](const Finding& finding) {
        const std::string& code = finding.code;
        if (code == "SPLIT_BRAIN" || code == "MASTER_DISAGREEMENT") return true;
        return finding.node == leaving.name && (code == "WRITES_REFUSED" || code == "ROLE_LABEL_MISMATCH");
    });
    Findings out(state);
    out.add(Severity::warning, "MASTER_HANDING_OVER", leaving.name,
            fmt::format("{} is terminating and accepts no writes; {} has replaced it as the master", leaving.name,
                        successor),
            out.command("wait", "--for", "healthy"));
    add_findings(state, out);
}

}  // namespace redisctl::rules
