#include "changes/executor/supersession.h"

#include "changes/executor/actions.h"
#include "changes/executor/conditions.h"
#include "changes/executor/switch_record.h"
#include "changes/plan/steps.h"
#include "redis/history.h"
#include "redis/keyspace.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <functional>
#include <utility>

namespace redisctl::changes {

namespace {

// The plan's hellos for its new master.
std::vector<const NotifySentinels*> promotion_notices(const Plan& plan) {
    std::vector<const NotifySentinels*> notices;
    for (const Step& step : plan.steps)
        if (const auto* notice = std::get_if<NotifySentinels>(&step.action); notice && notice->node == plan.to)
            notices.push_back(notice);
    return notices;
}

class SupersessionRules {
  public:
    SupersessionRules(const Plan& plan, const ObservedRoles& roles, bool promoted)
        : plan_(plan), roles_(roles), promoted_(promoted) {}

    std::optional<Supersession> find() const {
        if (std::optional<Supersession> found = election()) return found;
        for (const std::string& node : roles_.masters())
            if (was_promoted_by_another(node))
                return Supersession{fmt::format("{} was promoted outside this operation", node), "", can_undo()};
        if (const redis::NodeView* target = view_of(plan_.to); target != nullptr && promoted_) {
            if (is_new_process(plan_, plan_.to, *target))
                return Supersession{fmt::format("the master {} was restarted", plan_.to), ""};
            if (!roles_.is_master(plan_.to))
                return Supersession{fmt::format("{} is no longer the master", plan_.to), ""};
        }
        if (failed_master_is_back()) return Supersession{fmt::format("the master {} is back", plan_.from), "", true};
        return std::nullopt;
    }

  private:
    const redis::NodeView* view_of(const std::string& node) const {
        const auto found = roles_.nodes.find(node);
        return found == roles_.nodes.end() ? nullptr : &found->second;
    }

    // Every promotion and every restart gives a master a new replication ID.
    bool old_master_has_new_history() const {
        return roles_.is_master(plan_.from) && view_of(plan_.from)->replid != plan_.baseline.replid;
    }

    // The plan says how to continue if its Sentinel promotes this node.
    bool is_alternative(const std::string& node) const {
        return !promoted_ && std::ranges::count(plan_.instead, node, &Plan::to) > 0;
    }

    // heal demotes such nodes, or promotes them for a moment to read their data.
    bool is_expected_master(const std::string& node) const {
        // A failover reads them after its promotion, unless a Sentinel attaches the replicas.
        if (plan_.is_switch() && !promoted_ && sentinel_failover_of(plan_) == nullptr) return false;
        // A failover fences each replica that it promotes for a save, so an unfenced master is not one of those.
        if (plan_.is_switch() && !view_of(node)->good_replicas) return false;
        const auto expects_it = [&](const Condition& condition) {
            const auto* role = std::get_if<RoleIs>(&condition);
            return role != nullptr && role->node == node && role->role == "master";
        };
        return std::ranges::any_of(plan_.steps, [&](const Step& step) {
            return std::ranges::any_of(step.before, expects_it) || std::ranges::any_of(step.after, expects_it);
        });
    }

    // A node that merely restarts as a master was chosen by nobody. The data safeguard protects its writes.
    bool was_promoted_by_another(const std::string& node) const {
        if (node == plan_.to || is_new_process(plan_, node, *view_of(node))) return false;
        const redis::NodeView* target = view_of(plan_.to);
        const bool is_alias_of_target = target != nullptr && target->run_id == view_of(node)->run_id;
        if (is_alias_of_target) return false;
        if (node == plan_.from) return promoted_ && plan_.mode == Mode::planned && old_master_has_new_history();
        return !is_alternative(node) && !is_expected_master(node);
    }

    bool can_undo() const {
        if (promoted_) return false;
        if (!plan_.is_switch()) return true;
        return roles_.is_master(plan_.from) && !old_master_has_new_history() && !roles_.is_master(plan_.to);
    }

    bool failed_master_is_back() const {
        if (promoted_ || plan_.mode != Mode::emergency || !roles_.is_master(plan_.from)) return false;
        const redis::NodeView* target = view_of(plan_.to);
        if (target == nullptr) return false;
        const redis::NodeView& old = *view_of(plan_.from);
        if (target->link_up == true && target->replid == old.replid) return true;
        // An old master with less data does not stop the promotion, because the target would sync from it.
        const bool was_compared = old.data && target->data && old.loading != true;
        return was_compared && redis::key_count(old) >= redis::key_count(*target) &&
               redis::compare(*target, old).only_first.value_or(0) == 0;
    }

    std::string node_named_by(const NotifySentinels::Hello& hello, const redis::SentinelMaster& master) const {
        if (master.host == hello.host && master.port == hello.port) return plan_.to;
        if (master.host == hello.from_host && master.port == hello.from_port && !plan_.from.empty()) return plan_.from;
        for (const auto& [node, addresses] : plan_.addresses)
            if (is_address_of(plan_, node, master.host, master.port.value_or(0))) return node;
        return fmt::format("{}:{}", master.host, master.port.value_or(0));
    }

    std::optional<Supersession> election_seen_by(const NotifySentinels::Hello& hello, int64_t planned_epoch) const {
        const auto found = roles_.sentinels.find(hello.sentinel);
        if (found == roles_.sentinels.end()) return std::nullopt;
        const redis::SentinelMaster& master = found->second;
        // The leader of a failover raises its epoch before it reports the new address (redis src/sentinel.c
        // sentinelRefreshInstanceInfo), and keeps that epoch if it is reset in between.
        if (master.config_epoch.value_or(0) < planned_epoch || redis::is_failing_over(master)) return std::nullopt;
        const std::string named = node_named_by(hello, master);
        if (is_alternative(named) || (named == plan_.from && !old_master_has_new_history())) return std::nullopt;
        if (named != plan_.to) return Supersession{fmt::format("the Sentinels have elected {}", named), named};
        if (view_of(named) == nullptr || roles_.is_master(named)) return std::nullopt;
        return Supersession{fmt::format("{} was promoted, but is a replica again", named), ""};
    }

    std::optional<Supersession> election() const {
        for (const NotifySentinels* notice : promotion_notices(plan_))
            for (const NotifySentinels::Hello& hello : notice->words)
                if (std::optional<Supersession> found = election_seen_by(hello, notice->epoch)) return found;
        return std::nullopt;
    }

    const Plan& plan_;
    const ObservedRoles& roles_;
    const bool promoted_;
};

// A failed master usually costs a timeout. So it is asked only if its replica is connected, or may soon be promoted
// beside it. The data safeguard decides about a master whose pod the plan deletes.
void observe_failed_master(InstanceClient& client, const Plan& plan, Millis timeout, ObservedRoles& roles) {
    const auto target = roles.nodes.find(plan.to);
    if (target == roles.nodes.end() || plan.from.empty() || plan.baseline.run_ids.contains(plan.from)) return;
    const bool deletes_pod = std::ranges::any_of(
        plan.steps, [](const Step& step) { return std::holds_alternative<DeletePod>(step.action); });
    const bool awaits_promotion = target->second.role == redis::Role::replica && !deletes_pod;
    if (target->second.link_up != true && !awaits_promotion) return;
    constexpr Millis failed_master_timeout{500};
    Result<redis::NodeView> old =
        look_at_data(client, {plan.from}, std::min(timeout, failed_master_timeout)).at(plan.from);
    if (!old) {
        roles.has_timeout |= old.error().code == ErrorCode::timeout;
        return;
    }
    roles.nodes.emplace(plan.from, std::move(*old));
    if (Result<redis::NodeView> view = look_at_data(client, {plan.to}, timeout).at(plan.to))
        target->second = std::move(*view);
}

bool restores_temporary_setting(const Words& words) {
    if (words == Words{"CLIENT", "UNPAUSE"} || words == Words{"CONFIG", "REWRITE"}) return true;
    return words.size() == 4 && words[0] == "CONFIG" && std::ranges::count(temporary_setting_names(), words[2]) > 0;
}

// The part of each undo that restores temporary settings.
Send restoring_commands(const Plan& plan, const std::set<std::string>& begun) {
    Send restore;
    for (const Step& step : plan.steps)
        for (const Action& action : step.undo) {
            const auto* send = std::get_if<Send>(&action);
            if (send == nullptr || !begun.contains(step.id)) continue;
            for (Send::To to : send->to) {
                std::erase_if(to.commands, std::not_fn(restores_temporary_setting));
                if (!to.commands.empty()) restore.to.push_back(std::move(to));
            }
        }
    return restore;
}

}  // namespace

bool ObservedRoles::is_master(const std::string& node) const {
    const auto found = nodes.find(node);
    return found != nodes.end() && found->second.role == redis::Role::master;
}

std::vector<std::string> ObservedRoles::masters() const {
    std::vector<std::string> names;
    for (const auto& [name, view] : nodes)
        if (view.role == redis::Role::master) names.push_back(name);
    return names;
}

bool can_be_superseded(const Plan& plan) {
    return plan.baseline.run_ids.contains(plan.to) && plan.kind() != PlanKind::migration;
}

bool is_new_process(const Plan& plan, const std::string& node, const redis::NodeView& view) {
    const auto planned = plan.baseline.run_ids.find(node);
    return planned == plan.baseline.run_ids.end() || planned->second != view.run_id;
}

ObservedRoles observe_roles(InstanceClient& client, const Plan& plan, Millis timeout) {
    std::vector<Ask> asks;
    for (const auto& [node, run_id] : plan.baseline.run_ids)
        if (plan.addresses.contains(node)) asks.push_back({node, redis::node_view_requests()});
    const size_t node_count = asks.size();
    std::set<std::string> asked_sentinels;
    for (const NotifySentinels* notice : promotion_notices(plan))
        for (const NotifySentinels::Hello& hello : notice->words)
            if (asked_sentinels.insert(hello.sentinel).second)
                asks.push_back({hello.sentinel, {{"SENTINEL", "MASTER", notice->master}}});

    ObservedRoles roles;
    const std::vector<Answer> answers = client.ask(asks, Deadline::after(timeout));
    for (size_t i = 0; i < answers.size(); i++) {
        if (!answers[i]) {
            roles.has_timeout |= answers[i].error().code == ErrorCode::timeout;
        } else if (i < node_count) {
            if (auto view = redis::parse_node_view(*answers[i])) roles.nodes.emplace(asks[i].node, std::move(*view));
        } else if (auto master = redis::parse_sentinel_master(answers[i]->front())) {
            roles.sentinels.emplace(asks[i].node, std::move(*master));
        }
    }

    observe_failed_master(client, plan, timeout, roles);
    return roles;
}

std::optional<Supersession> find_supersession(const Plan& plan, const ObservedRoles& roles, bool promoted) {
    if (!can_be_superseded(plan)) return std::nullopt;
    return SupersessionRules(plan, roles, promoted).find();
}

Error superseded_error(const Plan& plan, const Supersession& supersession, const ObservedRoles& roles) {
    const std::vector<std::string> masters = roles.masters();
    std::string state = "no node responds as a master";
    if (masters.size() == 1) state = fmt::format("{} is the master now", masters.front());
    if (masters.size() > 1) state = fmt::format("{} are masters now", fmt::join(masters, " and "));
    return {ErrorCode::conflict, fmt::format("the plan no longer applies: {}", supersession.what), state,
            heal_with_all_nodes(plan), superseded_reason};
}

bool restore_temporary_settings(InstanceClient& client, const Plan& plan, const std::set<std::string>& begun,
                                const Supersession& supersession, const ObservedRoles& roles) {
    // The undo of heal would put back the leftovers that it has removed.
    if (!plan.is_switch()) return false;
    const std::string& elected = supersession.elected;
    const auto keeps_fence = [&](const std::string& node) {
        const bool is_contested = elected.empty() ? roles.masters().size() > 1 : elected != node;
        return roles.is_master(node) && is_contested;
    };
    Send restore = restoring_commands(plan, begun);
    const size_t skipped = std::erase_if(restore.to, [&](const Send::To& to) {
        const bool is_fence = to.commands.front().size() == 4 && to.commands.front()[2] == "min-replicas-to-write";
        return !roles.nodes.contains(to.node) || (is_fence && keeps_fence(to.node));
    });
    Readings unused;
    const bool is_restored = perform(client, restore, unused) && skipped == 0;
    // A pinned Service would not follow the new master's label. The patch has no effect once the pin is gone.
    for (const Step& step : plan.steps)
        if (begun.contains(step.id) && !unpin_step_of(step).empty())
            for (const Action& unpin : step.undo) (void)perform(client, unpin, unused);
    return is_restored;
}

Hint heal_with_all_nodes(const Plan& plan) {
    Hint hint("heal");
    if (!plan.ns.empty()) return hint;
    if (!plan.from.empty()) hint = hint.with("--host", plan.from);
    hint = hint.with("--host", plan.to);
    for (const std::string& node : plan.others) hint = hint.with("--host", node);
    for (const std::string& sentinel : plan.sentinels) hint = hint.with("--sentinel", sentinel);
    return hint;
}

}  // namespace redisctl::changes
