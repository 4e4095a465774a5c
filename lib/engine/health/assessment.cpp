#include "health/assessment.h"

#include "health/acceptance.h"
#include "health/complaints.h"
#include "health/diagnosis.h"
#include "health/guard_alarms.h"
#include "health/hardening.h"
#include "health/lost_data.h"
#include "health/migrations.h"
#include "health/saved_files.h"
#include "health/trends.h"
#include "observe/operations.h"
#include "rules/operation_findings.h"
#include "rules/operator.h"
#include "rules/recent_trouble.h"
#include "rules/remedies.h"
#include "rules/unsaved_writes.h"
#include "rules/upgrade_findings.h"
#include "session/unsaved_writes.h"

#include <algorithm>
#include <set>
#include <string>

namespace redisctl::health {

namespace {

observe::Leftovers leftovers_at(Depth depth) {
    if (depth == Depth::guard) return observe::Leftovers::never;
    return depth == Depth::health ? observe::Leftovers::on_suspicion : observe::Leftovers::always;
}

observe::Purpose purpose_at(Depth depth) {
    if (depth == Depth::guard) return observe::Purpose::guard;
    return depth == Depth::health ? observe::Purpose::health : observe::Purpose::protection;
}

void add_recent_trouble(Context& context, Observation& seen) {
    for (InstanceState& state : seen.instances) {
        std::set<std::string> refusing_us;
        for (const ProcessState* process : state.processes())
            if (context.has_refused_a_password(*process)) refusing_us.insert(process->name);
        rules::add_recent_denials(state, refusing_us, known_passwords(context, state));
        rules::add_proxy_outages(state, seen.proxy_logs[state.full_name()]);
    }
}

// Starts again, once, if the diagnosis shows that a link has come up meanwhile.
Result<Observation> observe_and_diagnose(Context& context, Depth depth, const observe::Options& options,
                                         const Examination& examine) {
    for (bool is_repeated = false;; is_repeated = true) {
        TRY_ASSIGN(Observation seen, observe::observe(context, options));
        observe::read_operations(context, seen, leftovers_at(depth));
        if (depth >= Depth::health) std::ranges::for_each(seen.instances, rules::add_upgrade_findings);
        bool is_outdated = false;
        if (examine) {
            TRY(examine(seen));
        } else if (depth >= Depth::causes) {
            for (InstanceState& state : seen.instances) {
                TRY_ASSIGN(const FirstFindings findings, diagnose_trouble(context, state));
                if (findings == FirstFindings::outdated) is_outdated = true;
            }
        }
        if (!is_outdated || is_repeated) return seen;
    }
}

}  // namespace

Result<Observation> assess(Context& context, Depth depth, observe::Options options, const Examination& examine) {
    options.purpose = std::max(options.purpose, purpose_at(depth));
    context.reads_stalls = depth == Depth::trends;
    TRY_ASSIGN(Observation seen, observe_and_diagnose(context, depth, options, examine));
    if (depth >= Depth::causes) diagnose_hardening(context, seen.instances);
    if (depth >= Depth::health)
        for (InstanceState& state : seen.instances) check_saved_files(context, state);
    add_lost_data_findings(context, seen);
    if (depth == Depth::trends) {
        TRY(add_trends(context, seen));
    } else if (depth >= Depth::health) {
        std::ranges::for_each(seen.instances, add_standing_risks);
    }
    if (depth >= Depth::causes) add_complaints(context, seen.instances);
    if (depth == Depth::trends) add_recent_trouble(context, seen);
    // Neither a guard nor the exporter reads this far, so these findings never become alarms or alerts again.
    if (depth >= Depth::causes) add_guard_alarms(context, seen.instances);
    // These come last, because they withdraw the hints of other findings.
    for (InstanceState& state : seen.instances) {
        for (const std::string& replica : replicas_with_unsaved_writes(context, state))
            rules::report_unsaved_writes(state, replica);
        rules::add_operation_findings(state);
        rules::leave_repairs_to_operator(state);
    }
    if (depth >= Depth::health) explain_migrations(context, seen);
    if (depth >= Depth::health)
        for (InstanceState& state : seen.instances) rules::add_remedies(state.findings);
    if (depth >= Depth::health && !examine) accept_findings(seen);
    return seen;
}

}  // namespace redisctl::health
