#include "promotion/switch_plan.h"

#include "changes/plan/engines.h"
#include "changes/plan/steps.h"
#include "model/addresses.h"
#include "model/candidacy.h"
#include "model/home.h"
#include "model/replication.h"
#include "model/replication_login.h"
#include "model/services.h"
#include "promotion/candidates.h"
#include "promotion/checks/pre_checks_parts.h"
#include "promotion/election.h"
#include "promotion/emptied_planner.h"
#include "promotion/engine_choice.h"
#include "promotion/login_steps.h"
#include "promotion/master_address.h"
#include "promotion/newer_replicas.h"
#include "promotion/planner.h"
#include "promotion/postponed_saves.h"
#include "promotion/promotion_record_steps.h"
#include "promotion/restart_protection.h"
#include "promotion/script_steps.h"
#include "promotion/switch_input.h"
#include "redis/history.h"
#include "redis/keyspace.h"
#include "rules/broken_replicas.h"
#include "rules/hook_files.h"
#include "rules/links/link_layers.h"
#include "runner/other_choice.h"

#include <fmt/core.h>

#include <algorithm>
#include <optional>
#include <utility>

namespace redisctl::failover {

namespace {

bool is_listed_by_sentinels(const InstanceState& state, size_t node) {
    const model::AddressBook book(state);
    for (const SentinelState& sentinel : state.sentinels) {
        if (!sentinel.details) continue;
        for (const redis::Remembered& replica : sentinel.details->replicas)
            if (book.find(replica.host, replica.port.value_or(0), sentinel) == node) return true;
    }
    return false;
}

// The replica that this one keeps replicating from; empty if it must follow the new master. Sentinels allow no chain
// among the replicas that they list.
std::string kept_upstream(const InstanceState& state, const std::string& replica, const std::string& target) {
    const size_t index = *state.index_of(replica);
    const std::string& upstream = state.nodes[index].master_node;
    if (upstream == state.masters.current || state.view_of(upstream) == nullptr) return {};
    // A disconnected replica would copy its upstream, so in an emergency its own writes are saved first.
    const redis::NodeView& view = *state.nodes[index].view;
    const bool may_have_own_writes =
        view.link_up != true && redis::compare(view, *state.view_of(target)).only_first != 0;
    if (may_have_own_writes && mode_of(state) == Mode::emergency) return {};
    // Sentinels discover the target's own replicas only after the promotion, so their steps must not wait for those.
    if (upstream == target && state.sentinels.empty()) return {};
    if (is_listed_by_sentinels(state, index)) return {};
    std::string above = upstream;
    for (size_t depth = 0; depth < state.nodes.size(); depth++) {
        if (above == state.masters.current || above == target || state.view_of(above) == nullptr) return upstream;
        above = state.node(above)->master_node;
    }
    return {};  // a cycle
}

void keep_chains(const InstanceState& state, SwitchInput& input) {
    std::vector<SwitchNode> direct;
    for (SwitchNode& other : input.others) {
        const std::string upstream = kept_upstream(state, other.name, input.target.name);
        if (upstream.empty())
            direct.push_back(std::move(other));
        else
            input.notes.push_back(fmt::format("{} keeps replicating from {}", other.name, upstream));
    }
    input.others = std::move(direct);
}

void skip_rewrite_without_config(const InstanceState& state, SwitchInput& input) {
    std::vector<SwitchNode*> nodes{&input.old, &input.target};
    for (SwitchNode& other : input.others) nodes.push_back(&other);
    for (SwitchNode* node : nodes) {
        const NodeState* known = state.node(node->name);
        if (known == nullptr || !node->has_config_file || ability(*known, "config|set") != model::Ability::missing)
            continue;
        node->has_config_file = false;
        // The check `restart` covers the two nodes whose roles change.
        if (input.config_stays && node != &input.old && node != &input.target)
            input.notes.push_back(fmt::format(
                "CONFIG is disabled on {}: change replicaof in its configuration file before it restarts", node->name));
    }
}

// Whether the leading Sentinel could promote the replica, and a temporary priority can prevent that.
bool needs_priority_zero(const InstanceState& state, const SentinelWatch& watch, const NodeState& replica) {
    const SentinelState* leader = state.sentinel(watch.leader);
    const bool refuses_config = replica.view->loading == true && model::at_least(replica.view->version, "7.0") != true;
    if (leader == nullptr || refuses_config) return false;
    const model::SentinelDetails& details = *leader->details;
    const model::AddressBook book(state);
    const auto is_eligible_entry = [&](const redis::Remembered& entry) {
        const bool is_own = book.find(entry.host, entry.port.value_or(0), *leader) == state.index_of(replica.name);
        return is_own && model::why_not_promoted(details.master, entry).empty();
    };
    return std::ranges::any_of(details.replicas, is_eligible_entry) || rules::may_be_hidden_from_list(details, replica);
}

void set_broken_replicas_aside(const InstanceState& state, SwitchInput& input) {
    std::vector<SwitchNode> working;
    for (SwitchNode& other : input.others) {
        const NodeState& replica = *state.node(other.name);
        const std::string why = why_cannot_follow(replica);
        if (why.empty()) {
            working.push_back(std::move(other));
            continue;
        }
        input.notes.push_back(fmt::format("{} {}, so the failover does not depend on it", other.name, why));
        const bool is_electable = input.watch && needs_priority_zero(state, *input.watch, replica);
        input.broken.push_back({std::move(other), is_electable});
    }
    input.others = std::move(working);
}

// A successful result must not suggest that every replica works.
void report_broken_replicas(const InstanceState& state, Plan& plan) {
    std::vector<std::string> names;
    for (const NodeState& node : state.nodes) {
        const bool takes_part = node.name == plan.from || node.name == plan.to;
        if (!takes_part && !node.remembered && !why_cannot_follow(node).empty()) names.push_back(node.name);
    }
    const auto promotion = std::ranges::find_if(plan.steps, &Step::commits);
    if (names.empty() || promotion == plan.steps.end()) return;
    promotion->achieved = fmt::format("{} had a fault before the failover; to see whether it remains: {}",
                                      join_or(names, ""), Hint("status"));
}

// Without a master every link is down, so only the settings show which replica will not be able to follow.
std::optional<rules::LinkFault> login_fault_at_target(const InstanceState& state, const std::string& replica,
                                                      const std::string& target) {
    const NodeState* from = state.node(replica);
    const NodeState* to = state.node(target);
    if (mode_of(state) != Mode::emergency || !to->users) return std::nullopt;
    if (model::needs_instance_login(state, replica, target)) return std::nullopt;
    const rules::Link link{{from, from, from}, {to, to, to}, rules::LinkState::standby, "", 0};
    const rules::Findings hints(state);
    return rules::login_fault({state, link, *from, *to, hints});
}

void report_locked_out_replicas(const InstanceState& state, Plan& plan) {
    const auto promotion = std::ranges::find_if(plan.steps, &Step::commits);
    for (const std::string& replica : plan.others) {
        const std::optional<rules::LinkFault> fault = login_fault_at_target(state, replica, plan.to);
        if (!fault) continue;
        plan.notes.push_back(fmt::format("the failover does not wait for {}: {}", replica, fault->why));
        if (promotion == plan.steps.end()) continue;
        promotion->achieved =
            fmt::format("{} cannot log in: {}; for the repair: {}", replica, fault->why, Hint("doctor"));
    }
}

void report_many_clients(const InstanceState& state, Plan& plan) {
    constexpr int64_t closed_per_ms = 50, noticeable_clients = 1'000;
    const NodeState* master = state.node(plan.from);
    const int64_t clients = master == nullptr ? 0 : master->counter("connected_clients").value_or(0);
    if (clients < noticeable_clients) return;
    plan.expected_outage += fmt::format("; closing {} connections adds about {} ms", clients, clients / closed_per_ms);
}

SwitchInput requested_input(const InstanceState& state, const SwitchRequest& request, const std::string& target) {
    SwitchInput input = switch_input_for(state, target);
    input.command = request.command;
    input.operation = request.operation;
    if (input.watch) input.watch->has_reconfig_script = has_reconfig_script(state);
    keep_chains(state, input);
    skip_rewrite_without_config(state, input);
    if (mode_of(state) == Mode::planned) set_broken_replicas_aside(state, input);
    for (const SwitchNode& other : input.others)
        if (login_fault_at_target(state, other.name, target)) input.locked_out.insert(other.name);
    if (!request.options.move_services) {
        input.services.clear();
        input.labels.clear();
        input.pins.clear();
        input.restored.clear();
        input.notes.emplace_back("Services and labels are not changed, because --keep-services is set");
    }
    return input;
}

Plan plan_with_engine(const std::string& engine, const SwitchInput& input, const SwitchOptions& options) {
    if (engine == engines::fenced) return plan_fenced(input, options);
    if (engine == engines::sentinel) return plan_sentinel(input, options);
    if (engine == engines::sentinel_coordinated) return plan_sentinel_coordinated(input, options);
    return plan_failover_command(input, options);
}

Plan plan_for_live_master(const InstanceState& state, const SwitchRequest& request, const std::string& target) {
    SwitchInput input = requested_input(state, request, target);
    const EngineChoice choice = choose_engine(state, request.options, target);
    input.notes.insert(input.notes.end(), choice.notes.begin(), choice.notes.end());
    Plan plan = plan_with_engine(choice.engine, input, request.options);
    report_broken_replicas(state, plan);
    report_many_clients(state, plan);
    return plan;
}

bool may_set_priorities(const InstanceState& state) {
    return std::ranges::all_of(state.nodes, [](const NodeState& node) {
        const model::Ability can = ability(node, "config|set");
        return !node.view || (can != model::Ability::missing && can != model::Ability::denied);
    });
}

bool may_promote_another(const Outlook& sentinels, const Election& leader, const std::string& target) {
    const bool may_start_own_failover = sentinels.quorum && sentinels.restless;
    return leader.choice != target || leader.fresh_choice != target || may_start_own_failover;
}

// Whether the leader would soon read a temporary priority from each of the other replicas.
bool reads_priorities(const InstanceState& state, const Outlook& sentinels, const Election& leader,
                      const std::vector<SwitchNode>& others) {
    // Until a hung master is marked as down, Sentinels read new priorities only every 10 s.
    const NodeState* master = state.node(state.masters.current);
    const bool is_hung = master != nullptr && !master->view && master->view.error().code == ErrorCode::timeout;
    if (is_hung && !sentinels.restless) return false;
    return std::ranges::none_of(
        others, [&](const SwitchNode& other) { return other.priority != 0 && leader.unpolled.contains(other.name); });
}

// Such a replica is saved as a whole after the promotion. A Sentinel that leads the failover would attach it at once.
bool has_replica_with_other_history(const InstanceState& state, const SwitchInput& input) {
    return std::ranges::any_of(input.others, [&](const SwitchNode& other) {
        const redis::NodeView& view = *state.view_of(other.name);
        return redis::key_count(view) > 0 && !redis::compare(view, *state.view_of(input.target.name)).only_first;
    });
}

Plan plan_for_failed_master(const InstanceState& state, const SwitchRequest& request, const std::string& target) {
    SwitchInput input = requested_input(state, request, target);
    // A master that is empty or loading has started a new history.
    input.baseline.replid = state.view_of(target)->replid;
    if (is_master_emptied(state)) return plan_for_emptied_master(input, request.options, request.file_prefix);
    if (!input.watch) return plan_emergency(input, request.options);

    const Outlook sentinels = outlook(state);
    SentinelWatch& watch = *input.watch;
    watch.leader = promoter_of(sentinels, target);
    const auto leader = std::ranges::find(sentinels.elections, watch.leader, &Election::sentinel);
    watch.keep_others_out = leader != sentinels.elections.end() && may_promote_another(sentinels, *leader, target);
    if (watch.keep_others_out) {
        const bool can_steer = may_set_priorities(state) && reads_priorities(state, sentinels, *leader, input.others);
        if (!can_steer) watch.leader.clear();
    }
    if (has_replica_with_other_history(state, input)) watch.leader.clear();
    if (!watch.leader.empty()) {
        input.notes.push_back(sentinels.idle + "; the failover starts now");
        return plan_emergency_by_sentinel(input, request.options);
    }

    input.notes.push_back(
        fmt::format("no Sentinel can promote {}, so redisctl promotes it and notifies the Sentinels", target));
    for (const SentinelState& sentinel : state.sentinels)
        if (!sentinel.details)
            input.notes.push_back(
                fmt::format("{} does not respond: if it comes back with stale state, it can change the master "
                            "again; in that case run: {}",
                            sentinel.name, Hint("failover")));
    return plan_emergency(input, request.options);
}

// A Sentinel makes its own choice, so the plan says how to go on with each other replica.
void add_alternatives(const InstanceState& state, const SwitchRequest& request, Plan& plan) {
    const SentinelFailover* by_sentinel = sentinel_failover_of(plan);
    if (by_sentinel == nullptr) return;
    std::vector<Plan> alternatives;
    for (const std::string& other : plan.others) {
        SwitchInput input = requested_input(state, request, other);
        if (!input.watch) continue;
        input.watch->leader = by_sentinel->sentinel;
        if (plan.mode == Mode::emergency) {
            alternatives.push_back(plan_emergency_by_sentinel(input, request.options));
            save_newer_replicas(state, request.file_prefix, alternatives.back());
            report_locked_out_replicas(state, alternatives.back());
        } else {
            alternatives.push_back(plan_with_engine(plan.engine, input, request.options));
        }
        alternatives.back().context = request.kube_context;
    }
    add_other_choices(plan, std::move(alternatives), request.options.promote, request.file_prefix);
}

// The files of a stopped server cannot be read, and it resyncs as soon as it starts.
void report_stopped_replicas(const InstanceState& state, Plan& plan) {
    for (const NodeState& node : state.nodes) {
        if (node.name == plan.from || !node.not_running || !is_killed_by_probe(state, node)) continue;
        plan.notes.push_back(fmt::format(
            "{0} is stopped, and may have writes that {1} lacks; its next start discards them unsaved. To have them "
            "compared and saved, fail over only when {0} is running again",
            node.name, plan.to));
    }
}

// The name of the deleted pod that the master Services lead to; empty if it is unknown.
std::string deleted_master_pod(const InstanceState& state) {
    for (const kube::Service* service : model::master_services(state)) {
        std::string pod(model::pinned_pod(*service));
        // Bitnami's Service NAME-master selects the only pod of the StatefulSet with the same name.
        const std::string& name = service->meta.name;
        const bool is_named_like_set = name.ends_with("-master") || name.ends_with("-primary");
        if (pod.empty() && is_named_like_set && model::has_master_component(service->selector)) pod = name + "-0";
        if (!pod.empty() && state.node(pod) == nullptr) return pod;
    }
    return {};
}

// So that `status` reports the files that the old master's start hook saves. A guard has its own record.
void note_replaced_master(const InstanceState& state, const SwitchRequest& request, Plan& plan) {
    const NodeState *old = state.node(plan.from), *target = state.node(plan.to);
    if (request.options.emergency_only || !request.options.move_services) return;
    if (plan.steps.empty() || target == nullptr) return;
    NodeState deleted;
    deleted.name = deleted.pod = deleted_master_pod(state);
    if (old == nullptr && deleted.pod.empty()) return;
    if (old == nullptr) old = &deleted;
    const std::optional<std::string> text = rules::with_replaced_master(state, *old, *target);
    if (!text) return;
    for (const kube::Service* service : model::master_services(state)) {
        const std::string& name = service->meta.name;
        Step& step = add_step(plan, "note-replaced-" + name,
                              fmt::format("Annotate the Service to record that {} may return with writes.", old->name),
                              "", Annotate{name, {{rules::replaced_masters_annotation, *text}}});
        step.already = step.after = {AnnotationIs{name, rules::replaced_masters_annotation, *text}};
        step.essential = false;
    }
}

void add_return_to_service(const InstanceState& state, const SwitchRequest& request, Plan& plan) {
    // A guard does this itself, once the master can spare a replica.
    if (!request.options.move_services || request.options.emergency_only) return;
    std::vector<std::string> replicas = plan.others;
    std::erase_if(replicas,
                  [&](const std::string& name) { return login_fault_at_target(state, name, plan.to).has_value(); });
    if (state.view_of(plan.from) != nullptr) replicas.push_back(plan.from);
    add_service_following(state, replicas, plan);
}

}  // namespace

Plan plan_switch(const InstanceState& state, const SwitchRequest& request, const std::string& target) {
    const auto planner = mode_of(state) == Mode::planned ? plan_for_live_master : plan_for_failed_master;
    Plan plan = planner(state, request, target);
    if (plan.mode == Mode::emergency) save_newer_replicas(state, request.file_prefix, plan);
    if (plan.mode == Mode::emergency) report_stopped_replicas(state, plan);
    if (plan.mode == Mode::emergency) note_replaced_master(state, request, plan);
    report_locked_out_replicas(state, plan);
    add_return_to_service(state, request, plan);
    // Bitnami's own script does the same in either role, and its users cannot change it.
    const bool has_own_script = has_reconfig_script(state) && state.traits().labels_by.empty();
    if (has_own_script && sentinel_failover_of(plan) == nullptr)
        plan.notes.emplace_back(
            "no Sentinel leads this failover: check that your client-reconfig-script also acts when its role argument "
            "is observer");
    add_alternatives(state, request, plan);
    if (request.options.postpones_saves) postpone_saves(plan);
    add_replication_logins(state, plan);
    const SwitchOptions& options = request.options;
    // A drain replaces the pod next.
    const bool is_replaced_by_others = options.is_part || request.command == "evacuate";
    add_restart_protection(state,
                           {.may_replace_pod = !is_replaced_by_others,
                            .may_change_services = options.move_services,
                            .returns_home = options.returns_home,
                            .is_by_guard = options.emergency_only},
                           plan);
    if (options.move_services) add_promotion_record(state, plan);
    return plan;
}

}  // namespace redisctl::failover
