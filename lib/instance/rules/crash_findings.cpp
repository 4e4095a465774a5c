#include "rules/crash_findings.h"

#include "base/text.h"
#include "model/home.h"
#include "rules/findings.h"

#include <fmt/core.h>

#include <algorithm>

namespace redisctl::rules {

namespace {

// Without a responding node, no other rule can see that the master is gone.
bool has_lost_probed_pod(const InstanceState& state) {
    const auto responds = [](const NodeState& node) { return node.view.has_value(); };
    return state.traits().home == model::Home::master_component &&
           model::initial_master_pod(state, state.system).empty() && std::ranges::none_of(state.nodes, responds);
}

}  // namespace

void explain_crash_loop(const InstanceState& state, const redis::FatalLine& fatal, Finding& finding) {
    const Findings hints(state);
    if (has_lost_probed_pod(state))
        finding.hint = fmt::format("if its liveness probe fails because the master's pod is missing: {}\n{}",
                                   hints.command("failover", "--accept-data-loss"), finding.hint);
    if (fatal.text.empty()) return;
    finding.message += fmt::format("; its log says: \"{}\"", printable(fatal.text));
    if (fatal.damage == redis::DamagedFile::none) return;
    finding.hint = hints.command("rebuild", finding.node);
    finding.hint_command = "rebuild";
}

}  // namespace redisctl::rules
