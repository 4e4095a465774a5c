#include "heal/resync.h"

#include "changes/executor/divergent_writes.h"
#include "changes/executor/sync/sync_watch.h"
#include "changes/plan/journal.h"
#include "changes/plan/steps.h"
#include "fleet/replication_stream.h"
#include "heal/diagnosis.h"
#include "heal/permissions.h"
#include "model/data_difference.h"
#include "model/lag.h"
#include "model/replication.h"
#include "model/replication_login.h"
#include "model/system.h"
#include "model/system_traits.h"
#include "observe/measurements.h"
#include "observe/observe.h"
#include "promotion/access_needed.h"
#include "promotion/checks/pre_checks_parts.h"
#include "promotion/login_steps.h"
#include "promotion/master_address.h"
#include "promotion/planner.h"
#include "promotion/save_steps.h"
#include "promotion/switch_input.h"
#include "redis/history.h"
#include "redis/node_view.h"
#include "rules/fixes.h"
#include "rules/links/links.h"
#include "rules/unsaved_writes.h"
#include "session/node_names.h"
#include "session/unsaved_writes.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

namespace redisctl::heal {

namespace {

using redis::NodeView;
using redis::Role;

struct ReplicaState {
    const InstanceState& state;
    const ResyncOptions& options;
    const NodeState& node = *state.node(options.node);
    const NodeState& master = *state.node(state.masters.current);

    bool follows_master() const {
        const std::optional<size_t> i = state.index_of(options.node);
        return node.is_replica() && state.nodes[*i].master_node == state.masters.current;
    }

    bool linked() const { return follows_master() && is_copy(*node.view); }

    // The other replicas that hold a complete copy of the data.
    std::vector<std::string> other_copies() const {
        std::vector<std::string> names;
        for (size_t i = 0; i < state.nodes.size(); i++) {
            const std::string& name = state.nodes[i].name;
            const Result<NodeView>& view = state.nodes[i].view;
            if (name == options.node || name == state.masters.current || !view || view->role != Role::replica) continue;
            if (view->run_id != node.view->run_id && is_copy(*view)) names.push_back(name);
        }
        return names;
    }

    // Why a full resync is needed; empty if a partial one is enough.
    std::string why_full() const {
        if (options.full) return "as requested";
        const NodeView& view = *node.view;
        const std::optional<int64_t> offset = redis::offset_of(view);
        if (!offset || view.replid.empty()) return "it has no replication history";
        return fleet::why_not_in_backlog(*master.view, {view.replid, *offset + 1});
    }

    // The writes that the replica has and the master lacks.
    DivergentWrites own_writes() const {
        // A replica's offset does not count what its own clients have written.
        const bool may_have_local_writes = node.view->read_only == false && !redis::keys_by_database(node.info).empty();
        if (may_have_local_writes && !why_full().empty())
            return {.node = options.node,
                    .versus = state.masters.current,
                    .reason = "it accepts writes from its own clients"};
        if (has_extra_keys() && !why_full().empty())
            return {.node = options.node, .versus = state.masters.current, .reason = "it has more keys"};
        // The offsets are not read at the same moment, so a linked replica can appear to be ahead.
        if (linked()) return {options.node, state.masters.current, 0, 0};
        redis::Divergence divergence = redis::compare(*node.view, *master.view);
        // Data replicated from another system is not lost, because that system still has it.
        const bool copied = linked() || (node.view->link_up == true && state.stranger_over(options.node));
        if (redis::keys_by_database(node.info).empty() || (copied && !divergence.only_first)) divergence.only_first = 0;
        return divergent_writes_by_offsets(options.node, state.masters.current, divergence);
    }

    // It may have been writable earlier.
    bool has_extra_keys() const {
        if (!node.view->data || !master.view->data) return false;
        const std::optional<model::KeyDifference> of_master = model::compare_keys(*node.view->data, *master.view->data);
        return of_master && of_master->lacks_keys;
    }

    bool is_copy(const NodeView& view) const { return view.link_up == true && model::same_history(view, *master.view); }
};

void check_master_has_data(const ReplicaState& pair, Checks& out) {
    const std::string& master = pair.state.masters.current;
    const int64_t master_keys = redis::count_keys(pair.master.info), replica_keys = redis::count_keys(pair.node.info);
    Verdicts data(
        out, "master-data", master, "the master must not be empty if the replica has data",
        fmt::format(
            "the master lost its data, and a resync would erase the replica too: use {}, or restore the master first",
            Hint("failover")));
    data.good_if(master_keys > 0 || replica_keys == 0,
                 fmt::format("{} keys on the master, {} on the replica", master_keys, replica_keys));
}

// Attaching the replica again would restart a running full resync.
void check_no_full_resync(const ReplicaState& pair, const std::string& node, Checks& out) {
    const bool copies = pair.follows_master() && is_in_full_resync(pair.state, node);
    Verdicts(out, "full-copy", node, "none running", Hint("wait", "--for", "healthy", "--timeout", "10m"))
        .good_if(!copies,
                 copies ? fmt::format("a full resync from {} is running", pair.state.masters.current) : "none");
}

void check_replica_login(const ReplicaState& pair, const std::string& node, Checks& out) {
    const std::optional<Result<void>>& tried = pair.node.admitted_by_master;
    Verdicts login(out, "login", node, fmt::format("can log in to {}", pair.state.masters.current),
                   rules::login_repair(pair.node, node));
    if (!tried)
        login.warn("not tested, because its settings could not be read");
    else if (*tried)
        login.good_if(true, "logged in");
    else if (model::needs_instance_login(pair.state, node, pair.state.masters.current))
        login.good_if(true, "it gets the instance's replication login");
    else
        login.block(model::shown(tried->error()));
}

// Attaching the replica again does not help against a fault in the configuration.
void check_replica_link(const InstanceState& state, const std::string& node, Checks& out) {
    for (const rules::Link& link : rules::links_of(state)) {
        if (link.from.name() != node || !link.is_in_trouble() || link.to.node == nullptr ||
            link.to.name() != state.masters.current)
            continue;
        const std::optional<rules::LinkFault> fault = rules::diagnose(state, link);
        const bool gets_login = model::needs_instance_login(state, node, link.to.name());
        if (fault && fault->layer == rules::Layer::login && gets_login) continue;
        if (fault && fault->layer != rules::Layer::unknown && fault->layer != rules::Layer::login)
            Verdicts(out, "link", fault->node, "no fault that prevents replication", fault->fix).block(fault->why);
    }
}

std::string own_writes_text(const DivergentWrites& own) {
    return own.bytes ? fmt::format("{} bytes", *own.bytes) : "unknown: " + own.reason;
}

Result<void> find_only_master(InstanceState& state, const std::string& replica) {
    const std::vector<std::string> masters = state.masters.claimed;
    const std::string to_one_master = model::way_to_one_master(state.system);
    if (std::ranges::count(masters, replica) > 0)
        return fail({ErrorCode::refused, fmt::format("{} is a master", replica),
                     "making it a replica would discard its data",
                     masters.size() > 1         ? to_one_master
                     : state.names().size() > 1 ? Hint("failover").text()
                                                : "",
                     "IS_MASTER"});
    if (masters.size() != 1)
        return fail({ErrorCode::refused, fmt::format("cannot determine which node of {} is the master", state.name),
                     masters.empty() ? "none of the reachable nodes is a master"
                                     : fmt::format("several nodes are masters: {}", fmt::join(masters, ", ")),
                     to_one_master, "NO_MASTER"});
    state.masters.current = masters.front();
    return {};
}

}  // namespace

std::vector<Check> resync_checks(const InstanceState& state, const ResyncOptions& options) {
    Checks out;
    const NodeState& node = *state.node(options.node);
    Verdicts replica(
        out, "is-replica", options.node, "a replica",
        fmt::format("resync cannot turn a master into a replica: use {}, or {}", Hint("failover"), Hint("heal")));
    if (!node.view) {
        replica.unknown(node.view.error());
        return out;
    }
    replica.good_if(node.view->role == Role::replica, std::string(redis::role_name(node.view->role)));
    if (node.view->role != Role::replica) return out;
    const ReplicaState pair{state, options};
    check_loading("master-loading", state.masters.current, pair.master, out);
    check_cluster_mode(state, out);
    check_other_operations(state, out);
    check_sentinels_agree(state, state.masters.current, out);
    check_address(state, state.masters.current, out);
    check_replica_link(state, options.node, out);
    check_no_full_resync(pair, options.node, out);
    check_master_has_data(pair, out);
    check_replica_login(pair, options.node, out);
    const DivergentWrites own = pair.own_writes();
    check_repair_permissions(node, own.bytes != 0, out);
    Verdicts(out, "own-writes", options.node, fmt::format("no writes that are missing on {}", state.masters.current),
             "to inspect them: " + Hint("heal"))
        .warn_unless(own.bytes == 0, own.bytes == 0 ? "nothing" : own_writes_text(own));
    const std::string why_full = pair.why_full();
    const std::vector<std::string> copies = pair.other_copies();
    Verdicts copy(out, "other-copy", "", "wait until another replica is in sync, or make a backup first",
                  "wait for another replica, or make a backup first");
    if (why_full.empty())
        copy.good_if(true, "not needed: a partial resync is enough");
    else
        copy.warn_unless(!copies.empty(), join_or(copies, "none"));
    const int64_t sub_replicas = node.view->connected_replicas.value_or(0);
    if (sub_replicas > 0)
        Verdicts(out, "replicas-of-its-own", options.node, "none", "to attach them to the master: " + Hint("heal"))
            .warn(fmt::format("{} (these replicas will also need a full resync)", sub_replicas));
    return out;
}

bool is_attached(const InstanceState& state, const ResyncOptions& options) {
    return !options.full && ReplicaState{state, options}.linked();
}

bool resync_risks_data(const InstanceState& state, const ResyncOptions& options) {
    const ReplicaState pair{state, options};
    return pair.own_writes().bytes != 0 ||
           (!pair.why_full().empty() && pair.other_copies().empty() && redis::count_keys(pair.node.info) > 0);
}

Plan plan_resync(const InstanceState& state, const ResyncOptions& options) {
    const ReplicaState pair{state, options};
    Plan plan = begin_plan(state, "resync-replica", state.masters.current);
    plan.replica = options.node;
    const net::HostPort master = address_to_follow(state, state.masters.current).direct;
    plan.loss_bound = 0;
    const SwitchNode replica = switch_node_for(state, *state.index_of(options.node));
    DivergentWrites own = pair.own_writes();
    const bool saves = own.bytes != 0;
    if (saves) {
        SaveDivergentWrites save{options.node, state.masters.current,
                                 fmt::format("{}/{}-lost-{}.resp", options.directory, options.operation, options.node)};
        save.must = true;
        save.all = !own.bytes;
        add_saving_of_replica(plan, replica, *pair.node.view, *pair.master.view, std::move(save));
        plan.loss_bound = own.bytes;
        plan.loss_reason = fmt::format("writes that exist on {} but not on {}: {}", options.node, state.masters.current,
                                       own_writes_text(own));
        if (!own.bytes) plan.mode = Mode::emergency;
        plan.unshared.push_back(std::move(own));
    }
    const std::string why_full = pair.why_full();
    plan.notes.push_back(
        why_full.empty() ? "the master's backlog has the missing bytes, so a partial resync is enough"
                         : fmt::format("a full resync is needed ({}); until it finishes, {} is empty or has stale data",
                                       why_full, options.node));

    const NodeView& view = *pair.node.view;
    const Words follow = replicaof(master.host, master.port);
    const bool moves = !pair.follows_master();
    std::vector<Words> commands{follow};
    // Redis ignores REPLICAOF with the current address, so a detour through another address forces a reconnect. NO ONE
    // starts a new history, which the master cannot continue, and so forces a full resync.
    if (saves)
        commands = follow_and_unfence(replica, follow);
    else if (options.full)
        commands = {{"MULTI"}, {"REPLICAOF", "NO", "ONE"}, follow, {"EXEC"}};
    else if (!moves)
        commands = {{"MULTI"}, replicaof(redis::parking_host, redis::parking_port), follow, {"EXEC"}};
    Step& attach = add_step(
        plan, "attach",
        options.full ? fmt::format("Make {} a replica of {}, with a full resync.", options.node, state.masters.current)
                     : fmt::format("Make {} a replica of {}.", options.node, state.masters.current),
        options.node, send_to(options.node, std::move(commands)));
    attach.before = {SameProcess{options.node, view.run_id}, RoleIs{options.node, saves ? "master" : "replica"},
                     SameProcess{state.masters.current, pair.master.view->run_id},
                     RoleIs{state.masters.current, "master"}};
    attach.after = {FollowsAddress{options.node, master.host, master.port}};
    if (moves && !saves) {
        attach.already = attach.after;
        attach.undo = {send_to(options.node, {replicaof(view.master_host, view.master_port.value_or(0))})};
        attach.undone = {FollowsAddress{options.node, view.master_host, view.master_port.value_or(0)}};
    }
    attach.commits = true;
    Step& linked =
        add_step(plan, "linked", fmt::format("Wait until {} is in sync with {}.", options.node, state.masters.current),
                 options.node, Wait{});
    linked.after = {Follows{options.node, state.masters.current}};
    linked.timeout_ms = options.timeout.value_or(idle_link_timeout).count();
    const auto has_counted = [&](const char* field) { return redis::count_of(pair.node.info, field) > 0; };
    if (options.full && (has_counted("unexpected_error_replies") || has_counted("evicted_keys")))
        make_best_effort(add_step(
            plan, "reset-statistics",
            "Reset the replica's statistics, because the error and eviction counts refer to the replaced data.",
            options.node, send_to(options.node, {{"CONFIG", "RESETSTAT"}})));
    if (moves && state.config_stays() && replica.has_config_file)
        add_step(plan, "persist", "Save the role in the configuration file, so that a restart keeps it.", options.node,
                 send_to(options.node, {{"CONFIG", "REWRITE"}}))
            .essential = false;
    add_service_following(state, {options.node}, plan);
    add_replication_logins(state, plan);
    return plan;
}

Result<Ended> resync_replica(Context& context, ResyncOptions options, ChangeObserver& observer) {
    Change change(context, "resync-replica", observer);
    options.operation = change.id();
    options.directory = journal_directory(context.environment());
    TRY_ASSIGN(InstanceState state, observe::for_change(context, access_for({})));
    change.examined(state);
    change.result().replica = options.node;
    if (state.node(options.node) == nullptr) return fail(unknown_node(options.node, state.names()));
    if (const std::optional<Error> unread = no_node_read(state)) return change.refuse(*unread);
    if (const Result<void> found = find_only_master(state, options.node); !found) return change.refuse(found.error());
    change.result().to = state.masters.current;
    TRY(observe::try_logins(context.fleet(), state, Deadline::after(Millis(5'000))));

    const std::vector<Check> checks = resync_checks(state, options);
    // A plan needs the state of the replica.
    if (state.view_of(options.node) == nullptr) return change.refuse(refused_by("the resync", checks));
    if (is_attached(state, options)) return change.nothing_to_do();
    Plan plan = plan_resync(state, options);
    plan.checks = checks;
    // Their own hints would repair the link, and the replica would resync before its writes are saved.
    if (std::ranges::count(replicas_with_unsaved_writes(context, state), options.node) > 0)
        for (Check& check : plan.checks)
            if (check.name == "login" || check.name == "link")
                check.hint = Hint("heal", rules::arguments_to_save(state, options.node));
    Proposal proposal{.what = "the resync", .sync_timeout = options.timeout};
    if (resync_risks_data(state, options)) proposal.consent.warning = "Recent writes can be lost. ";
    return change.run(std::move(plan), proposal);
}

}  // namespace redisctl::heal
