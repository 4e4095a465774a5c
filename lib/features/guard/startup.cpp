#include "guard/startup.h"

#include "base/hint.h"
#include "guard/mode.h"
#include "guard/sentinel_master.h"
#include "model/system_traits.h"
#include "rules/guard_findings.h"

#include <fmt/core.h>

#include <algorithm>
#include <string>
#include <utility>

namespace redisctl::guard {

namespace {

std::optional<Error> why_no_failover_by_guard(Context& context, const InstanceState& state) {
    const auto refused = [&](std::string cause, std::string hint, std::string reason) {
        return std::optional(Error{ErrorCode::refused, fmt::format("guard cannot fail over {}", state.full_name()),
                                   std::move(cause), std::move(hint), std::move(reason)});
    };
    if (state.traits().has_operator())
        return refused("its operator elects the master, and a second promotion would create two masters",
                       "omit --failover-after", "ELECTED");
    if (!state.sentinels.empty() || state.traits().has_sentinels())
        return refused("its Sentinels elect the master, and a second promotion would create two masters",
                       Hint("sentinel"), "ELECTED");
    if (!context.in_kubernetes())
        return refused("on plain hosts an unresponsive master cannot be fenced, and it could keep accepting writes",
                       "run three Sentinels to elect a master automatically; until then, make sure that the host is "
                       "off, and run: " +
                           Hint("failover", "--accept-data-loss"),
                       "NO_FENCE");

    return std::nullopt;
}

}  // namespace

std::optional<Error> why_no_guard(Context& context, const GuardOptions& options, const InstanceState& state) {
    if (state.traits().operator_elects)
        return Error{ErrorCode::refused, fmt::format("{} does not need a guard", state.full_name()),
                     "its operator elects the master, and repairs the roles", Hint("status"), "ELECTED"};
    if (options.failover_after)
        if (std::optional<Error> why = why_no_failover_by_guard(context, state)) return why;
    if (!context.in_kubernetes() || !mode_for(state))
        return Error{
            ErrorCode::refused, fmt::format("{} does not need a guard", state.full_name()),
            fmt::format("its deployment type is {}, which has no fixed master pod", model::setup_title(state.system)),
            Hint("status"), "NO_HOME"};
    if (options.master_service.empty()) return std::nullopt;
    const Result<void> usable = MasterService(context, options.master_service).read(state);
    return usable ? std::nullopt : std::optional(usable.error());
}

std::vector<changes::Task> describe_duties(const GuardOptions& options, const InstanceState& state) {
    std::vector<changes::Task> steps{{"watch", fmt::format("Check the nodes every {} ms.", options.interval.count())}};
    const std::optional<GuardMode> mode = mode_for(state);
    if (mode == GuardMode::standalone) {
        steps.push_back({"alarm", "Raise an alarm if the server fails: it has no replica that could take over."});
        return steps;
    }
    if (mode == GuardMode::repairs_roles) {
        steps.push_back({"attach", "If a pod restarts with the wrong role, make it a replica of the current master."});
        steps.push_back({"route", "If a Service or a role label no longer leads to the master, repair it."});
    }
    if (!options.ignores_drains)
        steps.push_back({"evacuate", "Fail over before the master is evicted from a drained Kubernetes node."});
    if (!options.master_service.empty())
        steps.push_back({"service", fmt::format("Point Service {} at the master.", options.master_service)});
    if (!options.failover_after) return steps;

    std::string failover = "If the master stays down, delete its pod and promote a replica";
    if (const NodeState* master = state.only_master())
        failover += "; " + rules::fencing_forecast(state, *master).message;
    steps.push_back({"failover", failover + "."});
    return steps;
}

}  // namespace redisctl::guard
