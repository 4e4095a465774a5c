#include "changes/executor/lasting_effect.h"

#include <algorithm>
#include <variant>

namespace redisctl::changes {

namespace {

constexpr Millis lasting_effect_timeout{2'000};

template <class... Actions>
bool is_action_among(const Action& action) {
    return (std::holds_alternative<Actions>(action) || ...);
}

// The API server cannot be told to drop these requests, so one that is late would also outlast its undo.
bool cannot_be_cancelled(const Action& action) {
    if (const auto* keep = std::get_if<KeepPassword>(&action)) return !keep->at.secret.empty();
    return is_action_among<DeletePod, ReplacePod, SetBootstrapNode, SetPartition, SetIsolation, PatchScripts, CopyKeys>(
        action);
}

// A probe key expires, clients reconnect, a password file is only local, and a hello for the old master is no news.
bool needs_no_undo(const Plan& plan, const Action& action) {
    if (const auto* hello = std::get_if<NotifySentinels>(&action)) return hello->node == plan.from;
    return is_action_among<WriteProbe, ServiceProbe, CloseClients, KeepPassword>(action);
}

}  // namespace

Truth has_lasting_effect(InstanceClient& client, const Plan& plan, const Step& step, bool is_unanswered) {
    if (is_unanswered && cannot_be_cancelled(step.action)) return Truth::unknown;
    if (!step.undo.empty() || needs_no_undo(plan, step.action)) return Truth::no;
    const Deadline deadline = Deadline::after(lasting_effect_timeout);

    if (!is_unanswered) {
        // An error reply does not stop the other commands of a pipeline or a transaction.
        if (!std::holds_alternative<Send>(step.action) || step.already.empty()) return Truth::no;
        return all_hold(client, plan, step.already, deadline).truth == Truth::yes ? Truth::yes : Truth::no;
    }
    if (step.after.empty()) return Truth::unknown;
    // The step may have reached only some of its nodes.
    const std::vector<Holds> effects = examine(client, plan, step.after, deadline);
    for (const Truth truth : {Truth::yes, Truth::unknown})
        if (std::ranges::count(effects, truth, &Holds::truth) > 0) return truth;
    return Truth::no;
}

bool has_outlasted_rollback(InstanceClient& client, const Plan& plan, const Step& step) {
    if (!step.undo.empty() || needs_no_undo(plan, step.action)) return false;
    const std::vector<Condition>& result = step.after.empty() ? step.already : step.after;
    if (result.empty()) return false;
    return all_hold(client, plan, result, Deadline::after(lasting_effect_timeout)).truth == Truth::yes;
}

}  // namespace redisctl::changes
