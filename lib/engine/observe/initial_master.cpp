#include "observe/initial_master.h"

#include "kube/reads.h"
#include "model/home.h"
#include "observe/guard_presence.h"
#include "observe/mounted_files.h"
#include "rules/initial_master.h"
#include "rules/initial_master_findings.h"
#include "rules/pod_scripts.h"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

namespace redisctl::observe {

namespace {

bool has_patch_annotation(const kube::Pod* pod) {
    return std::ranges::any_of(
        std::array{rules::probes_annotation, rules::start_annotation, rules::redirect_annotation},
        [&](const char* key) { return pod->meta.annotations.contains(key); });
}

void read_start_mark(Context& context, InstanceState& state) {
    const auto start = rules::initial_master_start(state);
    if (!start || start->kind != rules::InitialMasterStart::Kind::copied_config) return;
    const auto node = std::ranges::find(state.nodes, model::home_pod(state, state.system), &NodeState::pod);
    if (node == state.nodes.end() || !node->view) return;
    const std::vector<fleet::Call> calls{{&*node, {{"CONFIG", "GET", rules::start_mark_setting}}}};
    const auto replies = context.ask(calls).front().replies;
    if (replies && replies->front().elements.size() == 2) node->start_mark = replies->front().elements[1].text;
}

void read_guard_of_moved_master(Context& context, InstanceState& state) {
    if (state.guard || context.client() == nullptr || !rules::initial_master_start(state)) return;
    kube::Client& client = *context.client();
    const Deadline deadline = Deadline::after(Millis(5'000));
    const model::WallTime asked_at = model::wall_clock_now();
    auto reading = kube::read_lease(client, state.ns, guard_budget_name(state.name), deadline);
    state.guard = guard_lease_in(kube::await(client, std::move(reading), deadline), asked_at);
}

}  // namespace

void observe_initial_master(Context& context, InstanceState& state) {
    rules::add_held_back_and_isolated_pods(state);

    const bool is_away = std::ranges::contains(state.findings, "HOME_DRIFT", &Finding::code);
    if (!is_away && std::ranges::none_of(state.pods, has_patch_annotation)) return;
    read_pod_scripts(context, state);
    if (!is_away && rules::patched_scripts(state).empty()) return;
    if (is_away) read_start_mark(context, state);
    if (is_away && !rules::is_failover_protected(state)) read_guard_of_moved_master(context, state);
    rules::add_script_findings(state);
}

}  // namespace redisctl::observe
