#include "upgrade/outdated.h"

#include "kube/failover_template.h"
#include "kube/reads.h"
#include "kube/revision.h"
#include "observe/operators.h"
#include "observe/roles.h"
#include "upgrade/spotahome_rollout.h"
#include "upgrade/target.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <ctime>
#include <map>
#include <string>
#include <utility>

namespace redisctl {

namespace {

constexpr Millis template_request{5'000}, template_poll{500};

// The observation treats unreadable StatefulSets as a minor finding. Here they must not mean "nothing to do".
// Returns the name of a StatefulSet whose controller has not seen its last change; empty if there is none.
Result<std::string> mark_by_current_templates(kube::Client& client, InstanceState& state) {
    std::map<std::string, kube::StatefulSet> sets;
    for (NodeState& node : state.nodes) {
        const kube::Pod* pod = pod_of(state, node.name);
        std::string name = pod == nullptr ? std::string() : set_of(*pod);
        if (name.empty()) continue;
        if (!sets.contains(name)) {
            const Deadline deadline = Deadline::after(template_request);
            TRY_ASSIGN(sets[name], kube::read_now(client, deadline, kube::read_stateful_set, state.ns, name));
        }
        const kube::StatefulSet& set = sets.at(name);
        if (set.observed_generation < set.generation) return name;
        node.outdated = kube::is_outdated(*pod, set);
    }
    return std::string();
}

// A RedisFailover has no status, so only the time of its last change shows that the operator may still react.
Result<bool> may_operator_still_react(kube::Client& client, const InstanceState& state) {
    const std::string name = observe::failover_name(state);
    if (name.empty()) return false;
    // While it replaces a pod, the new one follows itself until the next pass.
    if (std::ranges::any_of(state.nodes, &NodeState::outdated)) return state.masters.agreed.empty();
    TRY_ASSIGN(const kube::FailoverTemplate failover,
               kube::read_failover_template(client, state.ns, name, Deadline::after(template_request)));
    return std::chrono::seconds(std::time(nullptr) - failover.last_change) < operator_pass;
}

}  // namespace

Result<InstanceState> observe_outdated_pods(Context& context, Millis timeout) {
    const Deadline controller_limit = Deadline::after(timeout);
    const Deadline operator_limit = Deadline::after(std::min(timeout, operator_pass));
    for (bool is_first = true;; is_first = false) {
        TRY_ASSIGN(Observation seen, observe::roles_of_one(context));
        InstanceState& state = seen.state();
        TRY_ASSIGN(const std::string unprocessed, mark_by_current_templates(*context.client(), state));
        if (unprocessed.empty()) {
            TRY_ASSIGN(const bool may_react, may_operator_still_react(*context.client(), state));
            if (!may_react || operator_limit.passed()) return std::move(state);
        } else if (controller_limit.passed()) {
            return fail(
                Error{ErrorCode::refused, "it is unknown which pods are outdated",
                      fmt::format("Kubernetes has not processed the last change of StatefulSet {}", unprocessed),
                      Hint::kubectl("describe statefulset", unprocessed, "-n", state.ns), "CHECK_FAILED"});
        }
        if (is_first) context.messages().note("waiting until the latest change has reached the pod template");
        TRY(context.loop().pause(Deadline::after(template_poll)));
    }
}

}  // namespace redisctl
