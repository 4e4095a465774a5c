#include "health/hardening.h"

#include "health/hook_files.h"
#include "kube/helm_releases.h"
#include "kube/pod_log.h"
#include "model/hardening.h"
#include "observe/mounted_files.h"
#include "rules/hardening_findings.h"
#include "session/node_container.h"

#include <algorithm>
#include <utility>

namespace redisctl::health {

namespace {

void quote_start_hook(Context& context, InstanceState& state) {
    const NodeState* node = model::node_awaiting_promotion(state);
    if (node == nullptr || state.has_master()) return;
    kube::LogQuestion question{node->ns, node->pod, container_of(*pod_of(state, *node), *node)};
    // The hook repeats its reason every 30 s, and the server logs each attempt to connect.
    question.tail = 2'000;
    if (const auto log = kube::read_log_lines(*context.client(), std::move(question), Deadline::after(Millis(3'000))))
        rules::explain_by_start_hook(state, *log);
}

// On sb-helm-charts, a failed rollback changes no live object. The Roles do not grant this list, so it may be denied.
void find_failed_helm_releases(Context& context, std::vector<InstanceState*> hardened) {
    std::erase_if(hardened, [](const InstanceState* state) { return !model::is_prepared_for_helm(*state); });
    if (hardened.empty()) return;
    const std::string& first = hardened.front()->ns;
    const bool is_one_namespace = std::ranges::count(hardened, first, &InstanceState::ns) == std::ssize(hardened);
    const auto failed = kube::read_failed_helm_releases(*context.client(), is_one_namespace ? first : "",
                                                        Deadline::after(Millis(3'000)));
    if (!failed) return;
    for (InstanceState* state : hardened) rules::add_failed_helm_release(*state, *failed);
}

}  // namespace

void diagnose_hardening(Context& context, std::vector<InstanceState>& instances) {
    if (context.client() == nullptr) return;
    std::vector<InstanceState*> hardened;
    for (InstanceState& state : instances) {
        quote_start_hook(context, state);
        // During a rollout, the scripts belong to the next pods.
        if (model::is_hardened(state) && state.missing_pods == 0) hardened.push_back(&state);
    }
    observe::read_pod_scripts(context, hardened);
    for (InstanceState* state : hardened) rules::add_hooks_without_flags(*state);
    find_failed_helm_releases(context, hardened);
    add_hook_file_findings(context, instances);
}

}  // namespace redisctl::health
