#include "rules/lost_data.h"

#include "rules/findings.h"

#include <fmt/core.h>

namespace redisctl::rules {

void report_lost_data(InstanceState& state, const NodeState& master) {
    Findings out(state);
    out.add(Severity::warning, "DATA_LOST", master.name,
            fmt::format("the data was lost: the master {} restarted empty {} s ago, and its replicas have copied that",
                        master.name, master.view->uptime_seconds.value_or(0)),
            fmt::format("find a backup to restore: {}\nto accept the loss: {}", out.command("backup list"),
                        out.command("cli", "--node", master.name, "--", "CONFIG", "RESETSTAT")));
    add_findings(state, out);
}

void report_reverted_failover(InstanceState& state, const model::LostWrites& loss) {
    Findings out(state);
    out.add(Severity::warning, "WRITES_LOST", "", model::describe(loss),
            fmt::format("find a backup to restore: {}\nto accept the loss: {}", out.command("backup list"),
                        out.command("cli", "--node", loss.to, "--", "CONFIG", "RESETSTAT")));
    add_findings(state, out);
}

}  // namespace redisctl::rules
