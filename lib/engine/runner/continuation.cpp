#include "runner/continuation.h"

#include "base/reasons.h"
#include "changes/executor/conditions.h"
#include "changes/executor/supersession.h"
#include "changes/plan/engines.h"
#include "runner/other_choice.h"

#include <fmt/core.h>

#include <optional>
#include <string>
#include <vector>

namespace redisctl::changes {

namespace {

bool answers_as_master(const InstanceState& state, const std::string& name) {
    const NodeState* node = state.node(name);
    return node != nullptr && node->is_master();
}

bool has_both_masters(const InstanceState& state, const Plan& plan) {
    return plan.from != plan.to && answers_as_master(state, plan.from) && answers_as_master(state, plan.to);
}

// Fence the old master before anything else: the killed run's pause expires by itself, and taking the lock is a write.
// Both resume and abort restore the setting later.
void fence_paused_master(InstanceClient& client, const InstanceState& state, const Recorded& recorded) {
    const SentinelFailover* held = held_by(recorded.plan);
    if (!held || !recorded.intended.contains("hold") || !answers_as_master(state, held->from)) return;
    (void)client.ask_one({held->from, held->refuse}, Millis(2'000));
}

// True if the old master, which was only paused, has replicated nothing but PINGs since its last offset was read.
bool nothing_written_since(InstanceClient& client, const Recorded& recorded) {
    constexpr int64_t ping = 14, most = 3 * ping;  // "*1\r\n$4\r\nPING\r\n", one every ten seconds
    const auto views = look_at(client, {&recorded.plan.from, 1}, Deadline::after(Millis(2'000)));
    const auto& old = views.at(recorded.plan.from);
    if (!old || !old->master_offset || !recorded.final_offset) return false;
    const int64_t written = *old->master_offset - *recorded.final_offset;
    return written >= 0 && written <= most && written % ping == 0;
}

// Two masters are expected between a Sentinel's promotion and the demotion of the old master. True if the old one is
// still fenced by this operation.
bool fenced_by_us(InstanceClient& client, const Recorded& recorded) {
    const Plan& plan = recorded.plan;
    const auto run_id = plan.baseline.run_ids.find(plan.from);
    if (plan.engine != engines::sentinel || run_id == plan.baseline.run_ids.end()) return false;
    if (held_by(plan) && !nothing_written_since(client, recorded)) return false;
    const std::vector<Condition> fenced{SameProcess{plan.from, run_id->second}, WritesRefused{plan.from}};
    return all_hold(client, plan, fenced, Deadline::after(Millis(2'000))).truth == Truth::yes;
}

}  // namespace

Result<Plan> plan_to_continue(InstanceClient& client, const InstanceState& state, Recorded& recorded,
                              bool starts_at_once) {
    // After the target's promotion, another master is the result of a later election, not of this failover.
    Plan plan = recorded.promoted ? recorded.plan : plan_for_promoted(client, recorded.plan, recorded.intended);
    // If the pause expires during a prompt, heal must resolve the two masters.
    if (starts_at_once) fence_paused_master(client, state, recorded);
    const bool two_masters = has_both_masters(state, plan);
    if (two_masters && !fenced_by_us(client, recorded))
        return fail(Error{ErrorCode::refused, fmt::format("{} and {} are both masters", plan.from, plan.to),
                          "one of them was restarted, or promoted outside this operation; redisctl heal "
                          "decides which one stays the master",
                          Hint("heal"), reasons::two_masters});
    // The pause may have expired after the old master's offset was read. With two masters, fenced_by_us() has ruled
    // that out.
    if (held_by(plan) && !two_masters) recorded.final_offset.reset();
    return plan;
}

bool cannot_be_resumed(const Recorded& recorded, const InstanceState& state) {
    if (has_both_masters(state, recorded.plan)) return true;
    ObservedRoles roles;
    for (const NodeState& node : state.nodes)
        if (node.view) roles.nodes.emplace(node.name, *node.view);
    for (const SentinelState& sentinel : state.sentinels)
        if (sentinel.master) roles.sentinels.emplace(sentinel.name, *sentinel.master);
    const std::optional<Supersession> found = find_supersession(recorded.plan, roles, recorded.promoted);
    return found && !found->can_undo;
}

}  // namespace redisctl::changes
