#include "health/assessment.h"

#include "health/diagnosis.h"
#include "health/left_changes.h"
#include "health/lost_data.h"
#include "health/migrations.h"
#include "health/trends.h"
#include "observe/operators.h"
#include "rules/unsaved_writes.h"
#include "session/unsaved_writes.h"

namespace redisctl::health {

Result<void> assess(Context& context, Observation& seen, Depth depth) {
    if (depth >= Depth::health) TRY(observe::look_for_operator(context, seen.instances));
    if (depth >= Depth::causes)
        for (InstanceState& state : seen.instances) TRY(diagnose_trouble(context, state));
    return complete(context, seen, depth);
}

Result<void> complete(Context& context, Observation& seen, Depth depth) {
    add_lost_data_findings(context, seen);
    if (depth == Depth::data) {
        for (InstanceState& state : seen.instances) add_recorded_restore(context, state);
        return {};
    }
    if (depth == Depth::trends) TRY(add_trends(context, seen));
    // These come last, because they withdraw the hints of other findings.
    for (InstanceState& state : seen.instances)
        for (const std::string& replica : replicas_with_unsaved_writes(context, state))
            rules::report_unsaved_writes(state, replica);
    add_left_changes(context, seen, depth >= Depth::causes ? Leftovers::always : Leftovers::on_suspicion);
    explain_migrations(context, seen);
    return {};
}

}  // namespace redisctl::health
