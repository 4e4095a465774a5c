#include "heal/resync_planner.h"

#include "changes/executor/divergent_writes.h"
#include "changes/plan/steps.h"
#include "failover/planner.h"
#include "failover/pre_checks_parts.h"
#include "failover/save_steps.h"
#include "failover/switch_input.h"
#include "fleet/replication_stream.h"
#include "heal/diagnosis.h"
#include "health/logins.h"
#include "redis/history.h"
#include "redis/node_view.h"
#include "topology/lag.h"
#include "topology/system_traits.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace redisctl::heal {

namespace {

using redis::NodeView;
using redis::Role;

class Case {
  public:
    Case(const Facts& facts, const ResyncOptions& options)
        : facts_(facts), options_(options), node_(*facts.find(options.node)), master_(*facts.find(facts.master)) {}

    bool follows_master() const {
        const std::optional<size_t> i = facts_.index_of(options_.node);
        return node_.view && node_.view->role == Role::replica && facts_.picture.nodes[*i].master_node == facts_.master;
    }

    bool linked() const { return follows_master() && is_copy(*node_.view); }

    // Another node that has what the master has.
    std::vector<std::string> other_copies() const {
        std::vector<std::string> names;
        for (size_t i = 0; i < facts_.nodes.size(); i++) {
            const std::string& name = facts_.instance.nodes[i].name;
            const Result<NodeView>& view = facts_.nodes[i].view;
            if (name == options_.node || name == facts_.master || !view || view->role != Role::replica) continue;
            if (view->run_id != node_.view->run_id && is_copy(*view)) names.push_back(name);
        }
        return names;
    }

    // Why the missing bytes are not enough; empty when they are.
    std::string why_full() const {
        if (options_.full) return "as requested";
        const NodeView& view = *node_.view;
        const std::optional<int64_t> offset = redis::offset_of(view);
        if (!offset || view.replid.empty()) return "it has no replication history";
        return fleet::why_not_in_backlog(*master_.view, {view.replid, *offset + 1});
    }

    // What the replica has and the master lacks.
    DivergentWrites own() const {
        redis::Divergence parted = redis::compare(*node_.view, *master_.view);
        // What it copied from another system that one has too.
        const bool copied = linked() || (node_.view->link_up == true && facts_.instance.stranger_over(options_.node));
        if (redis::keys_by_database(node_.info).empty() || (copied && !parted.only_first)) parted.only_first = 0;
        return unshared_by_offsets(options_.node, facts_.master, parted);
    }

    const Facts& facts() const { return facts_; }
    const NodeFacts& node() const { return node_; }
    const NodeFacts& master() const { return master_; }

  private:
    bool is_copy(const NodeView& view) const {
        return view.link_up == true && view.sync_in_progress == false && topology::same_history(view, *master_.view);
    }

    const Facts& facts_;
    const ResyncOptions& options_;
    const NodeFacts& node_;
    const NodeFacts& master_;
};

void check_data(const Case& one, Checks& out) {
    const std::string& master = one.facts().master;
    const int64_t here = redis::count_keys(one.master().info), there = redis::count_keys(one.node().info);
    Verdicts data(out, "master-data", master, "not empty if the replica has data",
                  "the master lost its data, and the replica would copy that: use redisctl failover, or restore the "
                  "master first");
    data.good_if(here > 0 || there == 0, fmt::format("{} keys, {} on the replica", here, there));
}

// Attached again it would begin from nothing.
void check_copy(const Case& one, const std::string& node, Checks& out) {
    const bool copies = one.follows_master() && copies_now(one.facts(), node);
    Verdicts(out, "full-copy", node, "none running", "redisctl wait --for healthy --timeout 10m")
        .good_if(!copies, copies ? fmt::format("it is copying all data from {}", one.facts().master) : "none");
}

void check_login(const Case& one, const std::string& node, Checks& out) {
    const std::optional<Result<void>>& tried = one.node().admitted_by_master;
    Verdicts login(out, "login", node, fmt::format("can log in to {}", one.facts().master),
                   "redisctl " + command_that_mends_login(one.node(), node));
    if (!tried)
        login.warn("not tested, because its settings could not be read");
    else if (*tried)
        login.good_if(true, "logged in");
    else
        login.block(shown(tried->error()));
}

std::string own_writes_text(const DivergentWrites& own) {
    return own.bytes ? fmt::format("{} bytes", *own.bytes) : "unknown: " + own.reason;
}

}  // namespace

std::vector<Check> resync_checks(const Facts& facts, const ResyncOptions& options) {
    Checks out;
    const NodeFacts& node = *facts.find(options.node);
    Verdicts replica(out, "is-replica", options.node, "a replica",
                     "a master cannot be attached to another one: use redisctl failover or redisctl heal");
    if (!node.view) {
        replica.unknown(node.view.error());
        return out;
    }
    replica.good_if(node.view->role == Role::replica, std::string(redis::role_name(node.view->role)));
    if (node.view->role != Role::replica) return out;
    const Case one(facts, options);
    check_loading("master-loading", facts.master, one.master(), out);
    check_cluster_mode(facts, out);
    check_other_operations(facts, out);
    check_sentinels_agree(facts.picture, facts.master, out);
    check_address(facts, facts.master, out);
    check_copy(one, options.node, out);
    check_data(one, out);
    check_login(one, options.node, out);
    const DivergentWrites own = one.own();
    Verdicts(out, "own-writes", options.node, fmt::format("none that {} does not have", facts.master),
             "see whose they are: redisctl heal")
        .warn_unless(own.bytes == 0, own.bytes == 0 ? "nothing" : own_writes_text(own));
    const std::string why_full = one.why_full();
    const std::vector<std::string> copies = one.other_copies();
    Verdicts copy(out, "other-copy", "", "another complete copy during the resync",
                  "wait for another replica, or make a backup first");
    if (why_full.empty())
        copy.good_if(true, "not needed: a partial resync is enough");
    else
        copy.warn_unless(!copies.empty(), copies.empty() ? "none" : fmt::format("{}", fmt::join(copies, ", ")));
    const int64_t below = node.view->connected_replicas.value_or(0);
    if (below > 0)
        Verdicts(out, "replicas-of-its-own", options.node, "none", "to attach them to the master: redisctl heal")
            .warn(fmt::format("{}: they will copy all data too", below));
    return out;
}

bool attached(const Facts& facts, const ResyncOptions& options) {
    return !options.full && Case(facts, options).linked();
}

bool gives_something_up(const Facts& facts, const ResyncOptions& options) {
    const Case one(facts, options);
    return one.own().bytes != 0 ||
           (!one.why_full().empty() && one.other_copies().empty() && redis::count_keys(one.node().info) > 0);
}

Plan plan_resync(const Facts& facts, const ResyncOptions& options) {
    const Case one(facts, options);
    Plan plan = begin_plan(facts, "resync-replica", facts.master);
    plan.replica = options.node;
    const net::HostPort master = address_to_follow(facts, facts.master);
    plan.loss_bound = 0;
    const SwitchNode replica = switch_node_for(facts, *facts.index_of(options.node));
    const bool saves = one.own().bytes != 0;
    if (DivergentWrites own = one.own(); saves) {
        SaveUnshared save{options.node, facts.master,
                          fmt::format("{}/{}-lost-{}.resp", options.folder, options.operation, options.node)};
        save.must = true;
        save.all = !own.bytes;
        add_saving_of_replica(plan, replica, *one.node().view, *one.master().view, std::move(save));
        plan.loss_bound = own.bytes;
        plan.loss_reason = fmt::format("writes that {} has and {} does not have: {}", options.node, facts.master,
                                       own_writes_text(own));
        if (!own.bytes) plan.mode = Mode::emergency;
        plan.unshared.push_back(std::move(own));
    }
    const std::string why_full = one.why_full();
    plan.notes.push_back(why_full.empty()
                             ? "the backlog of the master has the missing bytes, so a partial resync is enough"
                             : fmt::format("a full copy is needed ({}); until it ends, {} has no data or old data",
                                           why_full, options.node));

    const NodeView& view = *one.node().view;
    const Words follow = replicaof(master.host, master.port);
    const bool moves = !one.follows_master();
    std::vector<Words> commands{follow};
    // The same address again is no command to the server; its link is made anew by way of another one. NO ONE makes
    // its history its own, which the master does not continue.
    if (saves)
        commands = follow_after_saving(replica, follow);
    else if (options.full)
        commands = {{"MULTI"}, {"REPLICAOF", "NO", "ONE"}, follow, {"EXEC"}};
    else if (!moves)
        commands = {{"MULTI"}, replicaof(redis::parking_host, redis::parking_port), follow, {"EXEC"}};
    Step& attach =
        add_step(plan, "attach",
                 options.full ? fmt::format("Make {} a replica of {}, with a full copy.", options.node, facts.master)
                              : fmt::format("Make {} a replica of {}.", options.node, facts.master),
                 options.node, Send{{{options.node, std::move(commands)}}});
    attach.before = {SameProcess{options.node, view.run_id}, RoleIs{options.node, saves ? "master" : "replica"},
                     SameProcess{facts.master, one.master().view->run_id}, RoleIs{facts.master, "master"}};
    attach.after = {FollowsAddress{options.node, master.host, master.port}};
    if (moves && !saves) {
        attach.already = attach.after;
        attach.undo = {Send{{{options.node, {replicaof(view.master_host, view.master_port.value_or(0))}}}}};
        attach.undone = {FollowsAddress{options.node, view.master_host, view.master_port.value_or(0)}};
    }
    attach.commits = true;
    Step& linked =
        add_step(plan, "linked", fmt::format("Wait until {} is in sync with {}.", options.node, facts.master),
                 options.node, Wait{});
    linked.after = {Follows{options.node, facts.master}};
    linked.patience_ms = options.patience.count();
    if (moves && topology::traits_of(plan.system).config_stays && replica.has_config_file)
        add_step(plan, "persist", "Save the role in the configuration file, so that a restart keeps it.", options.node,
                 Send{{{options.node, {{"CONFIG", "REWRITE"}}}}})
            .essential = false;
    return plan;
}

}  // namespace redisctl::heal
