#include "changes/executor/data_safeguard.h"

#include "base/text.h"
#include "changes/executor/actions.h"
#include "changes/executor/conditions.h"
#include "changes/executor/divergent_writes.h"
#include "changes/executor/promotion_safeguard.h"
#include "changes/executor/supersession.h"
#include "fleet/fleet.h"
#include "redis/history.h"
#include "redis/keyspace.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>
#include <utility>

namespace redisctl::changes {

namespace {

constexpr Millis comparison_timeout{1'000};

bool may_have_keys(const redis::NodeView& view) {
    return view.loading == true || !redis::is_known_empty(view);
}

bool would_lose_data(const redis::NodeView& node, const redis::NodeView& source) {
    return may_have_keys(node) && redis::compare(node, source).only_first != 0;
}

// A replica without a link refuses its own replicas with NOMASTERLINK.
bool serves_replicas(const redis::NodeView& view) {
    return view.role == redis::Role::master || view.link_up == true;
}

// The node of the plan that these commands attach to. Empty if they only detach, or restore a foreign master.
std::string replication_source(const Plan& plan, const std::vector<Words>& commands) {
    for (const Words& words : commands) {
        if (words.size() != 3 || words[0] != "REPLICAOF") continue;
        std::string source = node_with_address(plan, words[1], parse_int(words[2]).value_or(0));
        if (!source.empty()) return source;
    }
    return {};
}

bool has_save_step(const Plan& plan, const std::string& node) {
    return std::ranges::any_of(plan.steps, [&](const Step& step) {
        const auto* save = std::get_if<SaveDivergentWrites>(&step.action);
        return save != nullptr && save->node == node;
    });
}

bool has_saved_writes(const Readings& readings, const std::string& node) {
    return std::ranges::any_of(readings.saved, [&](const DivergentWrites& saved) {
        return saved.node == node && (saved.writes == 0 || !saved.file.empty());
    });
}

// A save before the point of no return has succeeded, or heal and resync would have stopped. A later one may have
// failed, so it counts only if `readings.saved` records it. That also lists the writes that --discard gives up.
bool is_saved_by_repair(const Plan& plan, const Readings& readings, const std::string& node) {
    if (std::ranges::count(readings.saved, node, &DivergentWrites::node) > 0) return true;
    for (const Step& step : plan.steps) {
        const auto* save = std::get_if<SaveDivergentWrites>(&step.action);
        if (save != nullptr && save->node == node) return true;
        if (step.commits) break;
    }
    return false;
}

// A failover goes on after a failed save, so the save must have happened.
bool is_saved_by(const Plan& plan, const Readings& readings, const std::string& node, const redis::NodeView& view) {
    if (!has_save_step(plan, node)) return false;
    if (!plan.is_switch()) return is_saved_by_repair(plan, readings, node);
    const bool takes_no_writes = view.role == redis::Role::replica || node == plan.from;
    return takes_no_writes && !is_new_process(plan, node, view) && has_saved_writes(readings, node);
}

// The plan has fenced or saved this master, or it is the target of a migration, which the user agreed to overwrite.
bool is_planned_demotion(const Plan& plan, const std::string& node, const redis::NodeView& view, bool is_saved) {
    if (is_new_process(plan, node, view)) return false;
    if (has_save_step(plan, node)) return is_saved;
    const bool is_fenced = node == plan.from && view.replid == plan.baseline.replid;
    const bool is_migration_target = node == plan.replica && !plan.new_nodes.empty();
    return is_fenced || is_migration_target;
}

// If the Sentinels elect the target while redisctl is interrupted, `resume` skips the fence with the other early steps.
bool has_skipped_fence(const Plan& plan, const Readings& readings, const redis::NodeView& master) {
    const bool needs_fence = plan.mode == Mode::planned && sentinel_failover_of(plan) != nullptr;
    return needs_fence && !readings.window_opened && !master.good_replicas;
}

// Whether the user has agreed to discard the writes of this node, or of one that it replicates from.
bool is_discarded_by(const Plan& plan, const NodeViews& views, std::string node) {
    if (is_new_process(plan, node, *views.at(node)) || has_save_step(plan, node)) return false;
    for (size_t depth = 0; depth <= views.size(); depth++) {
        if (has_save_step(plan, node) || std::ranges::count(plan.unshared, node, &DivergentWrites::node) > 0)
            return !plan.is_switch();
        const auto view = views.find(node);
        if (view == views.end() || !view->second) break;
        node = upstream_of(plan, *view->second);
    }
    return false;
}

bool may_be_ahead(const Plan& plan, const Readings& readings, const redis::NodeView& replica) {
    if (!plan.is_switch()) return plan.mode == Mode::emergency;
    // A replica that already follows the target resyncs from it, with or without another REPLICAOF.
    const std::string upstream = upstream_of(plan, replica);
    if (upstream == plan.to) return false;
    if (plan.mode == Mode::emergency) return true;
    // A Sentinel has promoted another node than the target.
    if (has_save_step(plan, plan.from) && !has_saved_writes(readings, plan.from)) return true;
    // A planned failover has waited for its target to catch up with the old master and its replicas.
    return replica.replid != plan.baseline.replid && upstream != plan.from;
}

// A master's save covers only the writes that its source lacked at that time.
bool is_saved_in_part(const Readings& readings, const std::string& node) {
    const auto saved = std::ranges::find(readings.saved, node, &DivergentWrites::node);
    return saved != readings.saved.end() && saved->writes && !saved_all(*saved);
}

Error data_at_risk_error(const Plan& plan, std::string message, std::string cause) {
    const Hint hint = plan.to.empty() ? Hint("status") : heal_with_all_nodes(plan);
    return {ErrorCode::conflict, std::move(message), std::move(cause), hint, data_at_risk_reason};
}

Result<void> check_attachment(const Plan& plan, const Readings& readings, const std::string& node,
                              const std::string& source, const NodeViews& views, bool is_undo) {
    const Result<redis::NodeView>& own = views.at(node);
    const Result<redis::NodeView>& other = views.at(source);
    if (!own) {
        Error error = own.error();
        error.message = fmt::format("{}: {}", node, error.message);
        return fail(may_have_arrived(error) ? uncertain_error(error.message, error.cause) : error);
    }
    const std::string message = fmt::format("{} was not attached to {}", node, source);
    const bool is_master = own->role == redis::Role::master;
    const bool is_saved = is_saved_by(plan, readings, node, *own);
    const bool is_unfenced = !is_saved && has_skipped_fence(plan, readings, *own);
    const bool has_own_writes = is_master && (is_unfenced || !is_planned_demotion(plan, node, *own, is_saved));
    if (!other) {
        // An undo restores the previous link. A failover has seen its new master, which may only be cut off from
        // redisctl. If its process has ended, however, it can come back empty.
        const bool may_be_running = plan.is_switch() && !fleet::is_refused(other.error());
        const bool awaits_save = !is_saved && has_save_step(plan, node);
        if (!has_own_writes && (is_undo || (may_be_running && !awaits_save))) return {};
        return fail(uncertain_error(message, "their data cannot be compared: " + other.error().message));
    }
    const bool is_unsaved = is_undo ? !has_saved_writes(readings, node) : !is_saved;
    const bool would_resync = !is_master && (!is_undo || serves_replicas(*other)) && would_lose_data(*own, *other);
    if (!plan.is_switch() && has_save_step(plan, node)) {
        if (is_unsaved && would_resync) return fail(data_at_risk_error(plan, message, "its data is not saved"));
        if (is_undo && !serves_replicas(*other)) return {};
    }
    if (is_master && redis::is_emptied_copy(*other, *own) && is_saved_in_part(readings, node))
        return fail(data_at_risk_error(plan, message, fmt::format("{} was emptied after the save", source)));
    const DataExpectation expected{.source_restarted = is_new_process(plan, source, *other),
                                   .needs_common_history = plan.is_switch() || is_new_process(plan, node, *own),
                                   .demotion_is_planned = !has_own_writes,
                                   .loss_is_accounted = is_master || is_saved || is_discarded_by(plan, views, node),
                                   .source_may_be_behind = may_be_ahead(plan, readings, *own)};
    const std::string cause = data_at_risk(node, *own, source, *other, expected);
    if (cause.empty()) return {};
    return fail(data_at_risk_error(plan, message, cause));
}

// In a hand-over every linked node has the same data, and each further request would lengthen the write pause. A
// migration overwrites its target on purpose.
bool has_indirect_risks(const Plan& plan) {
    const bool is_hand_over = plan.is_hand_over();
    return !is_hand_over && plan.new_nodes.empty() && plan.baseline.run_ids.contains(plan.to);
}

// A node that was silent at planning would only cost a timeout.
NodeViews read_responding_nodes(InstanceClient& client, const Plan& plan, std::set<std::string> nodes) {
    for (const auto& [node, run_id] : plan.baseline.run_ids)
        if (has_indirect_risks(plan) && plan.addresses.contains(node)) nodes.insert(node);
    return look_at_data(client, {nodes.begin(), nodes.end()}, comparison_timeout);
}

// Whether `replica` follows `node`, directly or through replicas that are not in `moved`.
bool is_downstream_of(const Plan& plan, const NodeViews& views, std::string replica, const std::string& node,
                      const std::set<std::string>& moved) {
    for (size_t depth = 0; depth < views.size() && !moved.contains(replica); depth++) {
        const auto view = views.find(replica);
        if (view == views.end() || !view->second || view->second->role != redis::Role::replica) return false;
        replica = upstream_of(plan, *view->second);
        if (replica == node) return true;
    }
    return false;
}

// `node` is about to serve the data of `source` to its replicas. `moved`: the nodes that the same action reconfigures.
Result<void> check_followers(const Plan& plan, const Readings& readings, const NodeViews& views,
                             const std::string& node, const std::string& source, const std::set<std::string>& moved) {
    const Result<redis::NodeView>& own = views.at(node);
    const Result<redis::NodeView>& served = views.at(source);
    const Result<redis::NodeView>& kept = views.at(plan.to);
    if (!own || !served) return {};
    for (const auto& [name, view] : views) {
        if (!is_downstream_of(plan, views, name, node, moved) || !would_lose_data(*view, *served)) continue;
        if (name != plan.to) {
            // A linked replica has its master's data, and one whose master serves it resyncs in any case.
            if (view->link_up == true || serves_replicas(*own) || has_saved_writes(readings, name)) continue;
            if (kept && !would_lose_data(*view, *kept)) continue;
        }
        return fail(data_at_risk_error(
            plan, fmt::format("the role of {} was not changed", node),
            fmt::format("{} replicates from it, and a resync would erase data that is not saved", name)));
    }
    return {};
}

// The node whose data these commands make their recipient serve: its new master, or itself after a promotion.
std::string served_after(const Plan& plan, const Send::To& to) {
    std::string source = replication_source(plan, to.commands);
    const bool promotes = std::ranges::count(to.commands, Words{"REPLICAOF", "NO", "ONE"}) > 0;
    return source.empty() && promotes && has_indirect_risks(plan) ? to.node : source;
}

SafeAction safeguard_role_changes(InstanceClient& client, const Plan& plan, const Readings& readings, Send send,
                                  bool is_undo) {
    std::set<std::string> nodes;
    for (const Send::To& to : send.to)
        if (const std::string source = served_after(plan, to); !source.empty()) nodes.insert({to.node, source});
    if (nodes.empty()) return {std::move(send), std::nullopt};

    const NodeViews views = read_responding_nodes(client, plan, std::move(nodes));
    std::optional<Error> withheld;
    const auto withholds = [&](const Result<void>& safe) {
        if (!safe && (!withheld || safe.error().reason == data_at_risk_reason)) withheld = safe.error();
        return !safe;
    };
    std::erase_if(send.to, [&](const Send::To& to) {
        const std::string source = replication_source(plan, to.commands);
        return !source.empty() && withholds(check_attachment(plan, readings, to.node, source, views, is_undo));
    });
    // An undo only restores the links that there were before.
    if (is_undo || !has_indirect_risks(plan)) return {std::move(send), std::move(withheld)};

    // A node whose command is withheld stays a replica of its master, which must then be checked again.
    for (bool has_withheld = true; has_withheld;) {
        std::set<std::string> moved;
        for (const Send::To& to : send.to) moved.insert(to.node);
        const auto endangers_followers = [&](const Send::To& to) {
            const std::string source = served_after(plan, to);
            return !source.empty() && withholds(check_followers(plan, readings, views, to.node, source, moved));
        };
        has_withheld = std::erase_if(send.to, endangers_followers) > 0;
    }
    return {std::move(send), std::move(withheld)};
}

Result<void> check_before_promotion(InstanceClient& client, const Plan& plan, const Readings& readings,
                                    const std::string& node) {
    if (!has_indirect_risks(plan)) return {};
    const NodeViews views = read_responding_nodes(client, plan, {node});
    TRY(safeguard_promotion(plan, node, views));
    return check_followers(plan, readings, views, node, node, {node});
}

// The user has agreed to lose the last writes of a master that is down, not of one that accepts writes again.
SafeAction safeguard_deletion(InstanceClient& client, const Plan& plan, const DeletePod& deletion) {
    const NodeViews views = look_at_data(client, {plan.from, plan.to}, comparison_timeout);
    const Result<redis::NodeView>& old = views.at(plan.from);
    const Result<redis::NodeView>& target = views.at(plan.to);
    const std::string message = fmt::format("pod {} was not deleted", deletion.pod);
    if (target && is_new_process(plan, plan.to, *target))
        return {Wait{}, data_at_risk_error(plan, message, fmt::format("{} was restarted", plan.to))};
    const bool is_back = old && old->role == redis::Role::master && old->loading != true;
    if (!is_back || (target && !would_lose_data(*old, *target))) return {deletion, std::nullopt};
    const std::string cause = fmt::format("it responds again, and may have writes that {} lacks", plan.to);
    return {Wait{}, data_at_risk_error(plan, message, cause)};
}

}  // namespace

std::string data_at_risk(const std::string& node, const redis::NodeView& own, const std::string& source,
                         const redis::NodeView& other, const DataExpectation& expected) {
    if (!would_lose_data(own, other)) return {};
    if (own.role == redis::Role::master && !expected.demotion_is_planned)
        return fmt::format("{} is a master, and its data is not saved", node);
    if (expected.source_restarted) return fmt::format("{} was restarted, and may lack data that {} has", source, node);
    if (expected.loss_is_accounted) return {};
    // A linked replica's data remains on its master.
    if (own.link_up != true && !may_have_keys(other)) return fmt::format("{} is empty, and {} has data", source, node);
    // The offsets are not read at the same moment, so a replica of the source can appear to be ahead of it.
    const bool follows_source = own.link_up == true && own.replid == other.replid;
    if (!expected.source_may_be_behind || follows_source) return {};
    if (const std::optional<int64_t> ahead = redis::compare(own, other).only_first)
        return fmt::format("{} has {} bytes that {} lacks", node, *ahead, source);
    if (expected.needs_common_history)
        return fmt::format("{} has no common history with {}, and may have other writes", node, source);
    return {};
}

SafeAction safeguard_data(InstanceClient& client, const Plan& plan, const Readings& readings, const Action& action,
                          bool is_undo) {
    if (const auto* send = std::get_if<Send>(&action))
        return safeguard_role_changes(client, plan, readings, *send, is_undo);
    if (const auto* promote = std::get_if<Promote>(&action))
        if (Result<void> safe = check_before_promotion(client, plan, readings, promote->node); !safe)
            return {Wait{}, std::move(safe).error()};
    if (const auto* deletion = std::get_if<DeletePod>(&action)) return safeguard_deletion(client, plan, *deletion);
    return {action, std::nullopt};
}

}  // namespace redisctl::changes
