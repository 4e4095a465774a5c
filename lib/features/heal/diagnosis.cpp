#include "heal/diagnosis.h"

#include "base/text.h"
#include "changes/executor/divergent_writes.h"
#include "changes/plan/step_title.h"
#include "heal/choose_master.h"
#include "model/data_ranking.h"
#include "model/graph.h"
#include "model/replication.h"
#include "model/replication_login.h"
#include "model/surviving_data.h"
#include "model/system.h"
#include "promotion/checks/pre_checks_parts.h"
#include "promotion/election.h"
#include "promotion/failed_master.h"
#include "promotion/planner.h"
#include "redis/keyspace.h"
#include "redis/node_view.h"
#include "rules/emergency_findings.h"
#include "rules/fixes.h"
#include "rules/links/links.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

namespace redisctl::heal {

namespace {

using redis::NodeView;
using redis::Role;

constexpr const char* minimum_setting = "min-replicas-to-write";

// The value of a setting before it was changed temporarily, from the newest journal that records it.
std::optional<std::string> value_before(const HealInput& input, const std::string& node, const std::string& name) {
    for (const Recorded& recorded : input.journals)
        for (const Step& step : recorded.plan.steps)
            for (const Condition& condition : step.undone)
                if (const auto* setting = std::get_if<SettingIs>(&condition);
                    setting != nullptr && setting->node == node && setting->name == name &&
                    setting->value != fence_value)
                    return setting->value;
    return std::nullopt;
}

class Diagnoser {
  public:
    Diagnoser(const InstanceState& state, const HealInput& input)
        : state_(state), input_(input), book_(state), graph_(model::make_graph(state, book_)) {}

    Diagnosis examine() {
        check_other_controllers();
        const std::vector<std::string> masters = state_.masters.claimed;
        // The operator points all nodes at an external master, so there is nothing to repair.
        if (state_.traits().master_outside && masters.empty()) return {};
        if (masters.size() > 1) add_problem("{} are masters at the same time", fmt::join(masters, ", "));
        report_cycles();
        ChosenMaster chosen = choose_master(state_, input_);
        result_.survivor = chosen.node;
        result_.why = chosen.why;
        result_.choice = chosen.choice;
        result_.handed_over_by = chosen.handed_over_by;
        result_.lost_writes = chosen.lost;
        result_.left_to_resync = chosen.left_to_resync;
        result_.compared = input_.divergent_writes;
        check_emptied_master();
        if (chosen.obstacle) result_.checks.push_back(*chosen.obstacle);
        if (masters.size() == 1 && chosen.node != masters.front()) report_contested_master(masters.front());
        if (chosen.no_master) add_problem("no node is a master");
        result_.promote = !chosen.node.empty() && !state_.node(chosen.node)->is_master();
        for (const std::string& master : masters)
            if (!chosen.node.empty() && !is_survivor(master)) result_.losers.push_back(master);
        check_loading_master();
        check_replicas();
        check_leftovers();
        if (input_.record && !input_.record_is_running) check_interrupted_switch(masters);
        if (!sentinels_.empty()) check_sentinels(masters);
        if (input_.record_is_running && !result_.problems.empty())
            block("operation", "", fmt::format("failover {} is running", input_.record->operation()),
                  "no failover in progress", Hint("wait", "--for", "healthy"));
        return std::move(result_);
    }

  private:
    template <class... Args>
    void add_problem(fmt::format_string<Args...> format, Args&&... args) {
        result_.problems.push_back(fmt::format(format, std::forward<Args>(args)...));
    }

    void block(std::string name, std::string node, std::string value, std::string limit, std::string hint) {
        result_.checks.push_back(
            {std::move(name), Verdict::block, std::move(node), std::move(value), std::move(limit), std::move(hint)});
    }

    const std::string& name_of(size_t i) const { return state_.nodes[i].name; }

    // One process can have two names.
    bool is_survivor(const std::string& node) const {
        return graph_.first[*state_.index_of(node)] == graph_.first[*state_.index_of(result_.survivor)];
    }

    void report_contested_master(const std::string& master) {
        if (input_.keep.empty())
            add_problem("{} is the only master, but another node may have better data", master);
        else
            add_problem("{} is the master, not {}", master, input_.keep);
    }

    // Blocks the heal while something else assigns the roles, or another operation is unfinished.
    void check_other_controllers() {
        std::set<std::string> watchers;
        for (const SentinelState& sentinel : state_.sentinels) sentinels_.insert(sentinel.name);
        for (size_t i = 0; i < state_.nodes.size(); i++) {
            const NodeState& node = state_.nodes[i];
            if (!node.view) continue;
            if (node.view->mode == "cluster") watchers.insert("a Redis Cluster");
            if (!node.view->failover_state.empty() && node.view->failover_state != "no-failover")
                block("failover", name_of(i), node.view->failover_state, "no failover running",
                      "wait until it ends, or use " + Hint("resume"));
            if (!node.connections) continue;
            sentinels_.insert(node.connections->sentinels.begin(), node.connections->sentinels.end());
            if (node.connections->listeners.value_or(0) > 0)
                sentinels_.insert(fmt::format("unknown subscribers on {}", name_of(i)));
        }
        const std::string& system = state_.system;
        if (model::decided_elsewhere(system))
            (state_.traits().has_sentinels() ? sentinels_ : watchers).insert(model::setup_title(system));
        if (!watchers.empty())
            block("watchers", "", fmt::format("{}", fmt::join(watchers, ", ")), "nothing else assigns roles",
                  state_.traits().roles_by == model::RolesBy::chance ? model::way_to_one_master(system)
                                                                     : Hint("status").text());
        check_selection(state_, result_.checks);
        if (!state_.masters.unselected.empty()) add_problem("the master was not checked");
        for (const Recorded& recorded : input_.journals)
            if (recorded.running && !recorded.ended && recorded.continue_command.empty()) {
                add_problem("operation {} is running", recorded.operation);
                block("operation", "", recorded.operation + " is running", "no unfinished operation",
                      Hint("wait", "--for", "healthy"));
            } else if (!recorded.ended && recorded.continue_command.empty()) {
                std::string where = fmt::format("{} stopped at {}", recorded.operation,
                                                changes::step_title(recorded.plan, recorded.last_step));
                add_problem("an operation is not finished: {}", where);
                block("operation", "", std::move(where), "no unfinished operation",
                      recorded.unreadable ? recorded.unreadable->hint : Hint("resume", recorded.operation).text());
            }
    }

    bool was_promoted_by_record(const std::string& master) const {
        const size_t i = *state_.index_of(master);
        return input_.record && input_.record->to.is(state_.nodes[i], state_.nodes[i].view->run_id);
    }

    // The recorded switch stopped halfway: a node already follows its target, which has not restarted since.
    bool follows_recorded_target() const {
        return input_.record && std::ranges::any_of(graph_.master, [&](const std::optional<size_t>& followed) {
                   return followed && state_.nodes[*followed].view &&
                          state_.nodes[*followed].view->run_id == input_.record->to.run_id;
               });
    }

    // The replicas of a loading master may hold newer data than its file, and resync from it as soon as it has loaded.
    void check_loading_master() {
        const NodeView* survivor = state_.view_of(result_.survivor);
        if (survivor == nullptr || survivor->loading != true) return;
        add_problem("{} is loading its data", result_.survivor);
        if (result_.promote)
            return block("loading", result_.survivor, "loading", "not loading",
                         "wait until it has loaded its data: " + Hint("info", "persistence"));
        block("master-loading", result_.survivor, "loading", "not loading",
              "wait until it has loaded its data; or promote a replica: " +
                  Hint("failover", rules::replace_master_arguments(result_.survivor)));
    }

    // The replicas can lose their data at any moment, and the emergency failover is the fastest way to keep it.
    void check_emptied_master() {
        const model::EmptiedMaster emptied = model::find_emptied_master(state_);
        if (emptied.master == nullptr || !input_.keep.empty()) return;
        const std::string& master = emptied.master->name;
        add_problem("{} came back empty, and {} still has the data", master, emptied.holders.front()->name);
        block("master-emptied", master, counted(redis::key_count(*emptied.master->view), "key"),
              "the data of its replicas", Hint("failover", rules::replace_master_arguments(master)));
    }

    void check_interrupted_switch(const std::vector<std::string>& masters) {
        const SwitchRecord& record = *input_.record;
        const bool target_is_known = std::ranges::any_of(state_.nodes, [&](const fleet::Node& node) {
            const redis::NodeView* view = state_.view_of(node.name);
            return record.to.is(node, view == nullptr ? "" : view->run_id);
        });
        // Any client can write the record, so the user decides whether the login is sent to its address.
        if (result_.promote && !target_is_known && state_.ns.empty() && !record.to.addresses.empty()) {
            const std::string address = printable(record.to.addresses.front());
            block("operation", "",
                  fmt::format("failover {} may have promoted {}, which was not examined", record.operation(), address),
                  "the target of an interrupted failover must be known", fmt::format("add --host {}", address));
        }
        result_.save_roles = state_.config_stays() && masters.size() == 1 && was_promoted_by_record(masters.front());
        if (result_.save_roles)
            add_problem("failover {} was interrupted: the configuration files may still hold the old roles",
                        record.operation());
    }

    // An emergency failover needs a master to replace, and cannot keep that node.
    Hint hint_without_master() const {
        if (const NodeState* best = model::best_restarted_master(state_)) return Hint::again("--keep", best->name);
        InstanceState state = state_;
        find_failed_master(state, {});
        const std::string& failed = state.masters.current;
        if (!failed.empty()) return Hint("failover", rules::replace_master_arguments(failed));
        return result_.survivor.empty() ? Hint("status") : Hint::again("--keep", result_.survivor);
    }

    // Without --keep, heal does only what the Sentinels would do themselves, but sooner, and after saving the divergent
    // writes.
    void check_sentinels(const std::vector<std::string>& masters) {
        if (masters.size() == 1 && masters.front() == result_.survivor) check_outdated_sentinels();
        if (result_.problems.empty()) return;
        const std::string all = fmt::format("{}", fmt::join(sentinels_, ", "));
        if (!watched_by_sentinels(state_))
            return block(
                "watchers", "", all, "a reachable Sentinel",
                "specify a Sentinel: --sentinel HOST:PORT; or wait for the Sentinels to repair the instance: " +
                    Hint("status"));
        const bool is_requested = !input_.keep.empty();
        if (masters.empty() && !is_requested && needs_election())
            return block("watchers", "", all, "a master must exist (the Sentinels are responsible for electing it)",
                         hint_without_master());
        bool named = false;
        for (const SentinelState& sentinel : state_.sentinels) {
            if (!sentinel.details) continue;
            named = named || !sentinel.master_node.empty();
            if (redis::is_failing_over(sentinel.details->master))
                return block("watchers", "", fmt::format("{} is running a failover", sentinel.name),
                             "no Sentinel failover in progress", "wait until it ends: " + Hint("status"));
        }
        // The operator points the Sentinels at the remaining master itself.
        if (!named && state_.traits().has_operator())
            return result_.notes.push_back(
                "the Sentinels monitor none of these masters; the operator will point the Sentinels at the remaining "
                "master");
        if (result_.survivor.empty()) return;
        if (settled_on(state_, result_.survivor)) {
            // Within one epoch, a Sentinel does not learn the master from the others.
            const auto monitors_loser = [&](const SentinelState& one) {
                return one.details && std::ranges::count(result_.losers, one.master_node) > 0;
            };
            result_.notify_sentinels = std::ranges::any_of(state_.sentinels, monitors_loser);
            return;
        }
        result_.notify_sentinels |= masters.empty() || is_requested;
        if (result_.notify_sentinels) return check_overruled_master();
        const std::string& monitored = state_.masters.monitored;
        block("watchers", "",
              monitored.empty() ? "the Sentinels do not agree" : fmt::format("the Sentinels report {}", monitored),
              fmt::format("most Sentinels report {}", result_.survivor), Hint::again("--keep", result_.survivor));
    }

    // The Sentinels may reach a master that this machine does not.
    void check_overruled_master() {
        const std::string& monitored = state_.masters.monitored;
        if (result_.promote || monitored.empty() || state_.view_of(monitored) != nullptr) return;
        const bool is_down = std::ranges::any_of(state_.sentinels, [](const SentinelState& one) {
            return one.details && redis::is_unreachable(one.details->master);
        });
        if (is_down) return;
        block("silent-master", monitored, "the Sentinels are still connected to it", "reachable",
              "the master is up, but not reachable from this machine: try another route with --via");
    }

    // Sentinels miss a failover that is interrupted, and forget one when they all restart without their state.
    void check_outdated_sentinels() {
        const std::string& master = result_.survivor;
        if (!watched_by_sentinels(state_) || settled_on(state_, master)) return;
        const NodeState* monitored = state_.node(state_.masters.monitored);
        if (was_promoted_by_record(master))
            add_problem("the Sentinels do not report {} as the master, although an interrupted failover promoted it",
                        master);
        else if (monitored != nullptr && monitored->is_replica())
            add_problem("the Sentinels report the replica {} as the master", monitored->name);
        else
            return;
        result_.notify_sentinels = true;
    }

    // If every node answers as a replica, the Sentinels are slow to notice, so heal may promote the one with all data.
    bool needs_election() const {
        const bool may_fail_over =
            state_.traits().has_operator() || std::ranges::any_of(state_.sentinels, [](const SentinelState& one) {
                return !one.details || redis::has_flag(one.details->master.flags, "s_down");
            });
        // With every link down the master was lost, and replacing it is an emergency failover.
        const bool master_was_lost =
            !follows_recorded_target() && std::ranges::none_of(state_.nodes, [](const NodeState& node) {
                return node.view && node.view->link_up == true;
            });
        return result_.survivor.empty() || may_fail_over || master_was_lost;
    }

    void report_cycles() {
        for (const std::vector<size_t>& cycle : graph_.loops) {
            std::vector<std::string> names;
            names.reserve(cycle.size());
            for (const size_t i : cycle) names.push_back(name_of(i));
            if (names.size() == 1)
                add_problem("{} is configured to replicate from itself", names.front());
            else
                add_problem("{} replicate from each other in a cycle", fmt::join(names, ", "));
        }
    }

    // It already follows the survivor, so its next resync would discard those writes unsaved.
    void check_own_writes(size_t i) {
        if (!result_.has_lost_writes(name_of(i))) return;
        add_problem("{} may have writes that its master {} lacks", name_of(i), result_.survivor);
        result_.misdirected.push_back(name_of(i));
    }

    void check_replicas() {
        if (result_.survivor.empty()) return;
        std::set<size_t> in_cycle;
        for (const auto& cycle : graph_.loops) in_cycle.insert(cycle.begin(), cycle.end());
        const size_t survivor = graph_.first[*state_.index_of(result_.survivor)];
        for (size_t i = 0; i < state_.nodes.size(); i++) {
            const Result<NodeView>& view = state_.nodes[i].view;
            if (!view) {
                result_.notes.push_back(fmt::format("{} does not respond and will not be changed", name_of(i)));
                if (state_.nodes[i].worker.has_failed())
                    result_.notes.push_back(fmt::format(
                        "if {} still runs as a master, the writes that it accepts are neither counted nor saved",
                        name_of(i)));
                continue;
            }
            if (view->role != Role::replica || i == survivor || graph_.first[i] != i) continue;
            const std::optional<size_t>& followed = graph_.master[i];
            if (followed && graph_.first[*followed] == survivor) {
                check_own_writes(i);
                continue;
            }
            if (!followed) {
                result_.problems.push_back(describe_foreign_master(i));
                check_ownership(i);
            } else if (const Result<NodeView>& master = state_.nodes[*followed].view; !master) {
                if (view->link_up == true) {
                    block_unreachable_master(i, *followed);
                    continue;
                }
                add_problem("{} replicates from {}, which does not respond", name_of(i), name_of(*followed));
            } else if (!in_cycle.contains(i)) {  // report_cycles() has reported the others
                if (master->role == Role::replica)
                    add_problem("{} replicates from {}, which is a replica itself", name_of(i), name_of(*followed));
                else
                    add_problem("{} replicates from {}", name_of(i), name_of(*followed));
            }
            result_.misdirected.push_back(name_of(i));
        }
    }

    // Without Sentinels, only the replication history suggests that a replica's master is foreign. A restarted master
    // of this instance, or a new one that the user did not name, looks the same, so the user must decide.
    void check_ownership(size_t i) {
        const fleet::Stranger* foreign = state_.stranger_over(name_of(i));
        if (foreign && foreign->certain)
            result_.notes.push_back(
                fmt::format("the other instance's Sentinels will keep reconfiguring {} until they are reset: the owner "
                            "of that instance should run {}",
                            name_of(i), Hint("sentinel reset", "--host", foreign->node.name)));
        if (!foreign || foreign->certain || !input_.keep.empty()) return;
        const std::string& other = foreign->node.name;
        const std::string& survivor = result_.survivor;
        const bool emptied = redis::count_keys(state_.node(survivor)->info) == 0;
        // An empty survivor loses nothing by following that master, so suggest naming it as a node of this instance.
        Hint with_all_hosts("heal", "--host", other);
        for (const NodeState& node : state_.nodes) with_all_hosts = with_all_hosts.with("--host", node.name);
        block("whose-replica", name_of(i), fmt::format("it replicates from {}", other),
              fmt::format("{} must belong to a known instance: use --host to add it to this one", other),
              emptied && state_.ns.empty() ? with_all_hosts : Hint::again("--keep", survivor));
    }

    std::string describe_foreign_master(size_t i) const {
        const NodeView& view = *state_.nodes[i].view;
        if (redis::is_parked(view))
            return fmt::format("{} was deliberately detached: it replicates from {}:{}, which does not exist",
                               name_of(i), redis::parking_host, redis::parking_port);
        if (const fleet::Stranger* foreign = state_.stranger_over(name_of(i)))
            return fmt::format("{} replicates from {}, which belongs to another instance: {}", name_of(i),
                               foreign->node.name, foreign->why);
        return fmt::format("{} replicates from {}:{}, which is not a node of this instance", name_of(i),
                           view.master_host, view.master_port.value_or(0));
    }

    void block_unreachable_master(size_t i, size_t master) {
        add_problem("{} replicates from {}, which redisctl cannot reach", name_of(i), name_of(master));
        block("silent-master", name_of(master), fmt::format("{} is still connected to it", name_of(i)), "reachable",
              "the master is up, but not reachable from this machine: try another route with --via");
    }

    // For a fence whose earlier value is in another machine's journal. Too high a guess would refuse writes.
    int64_t usual_minimum() const {
        std::vector<int64_t> values, of_others;
        for (const NodeState& node : state_.nodes) {
            const int64_t value = node.number(minimum_setting).value_or(0);
            if (!node.view || value >= redis::fencing_minimum) continue;
            values.push_back(value);
            // A failover or a guard may have lowered the survivor's.
            if (node.name != result_.survivor) of_others.push_back(value);
        }
        if (values.empty()) return 0;
        return std::min<int64_t>(std::ranges::min(of_others.empty() ? values : of_others), std::ssize(values));
    }

    void check_leftovers() {
        for (size_t i = 0; i < state_.nodes.size(); i++) {
            const NodeState& node = state_.nodes[i];
            if (!node.view || graph_.first[i] != i || !node.settings) continue;
            if (node.view->role == Role::replica && node.view->priority == 0)
                result_.notes.push_back(fmt::format("{} has replica-priority 0, so it is never promoted", name_of(i)));
            for (Leftover& one : find_leftovers(state_.nodes[i], node.view->run_id, *node.settings, input_.record)) {
                if (const auto before = one.assumed ? value_before(input_, one.node, one.name) : std::nullopt)
                    one.back = *before, one.assumed = false;
                if (one.assumed) one.back = std::to_string(usual_minimum());
                if (one.name == minimum_setting)
                    add_problem("{} has {} {}, left by an interrupted run, so its writes are blocked", one.node,
                                one.name, one.found);
                else
                    add_problem("{} has {} {}, a temporary value left by an interrupted run", one.node, one.name,
                                one.found);
                result_.leftovers.push_back(std::move(one));
            }
        }
        result_.paused = input_.paused;
        for (const std::string& name : input_.paused) add_problem("writes are paused on {} (CLIENT PAUSE)", name);
    }

    const InstanceState& state_;
    const HealInput& input_;
    model::AddressBook book_;
    model::Graph graph_;
    std::set<std::string> sentinels_;  // also unknown subscribers, and a system that relies on Sentinels
    Diagnosis result_;
};

// The tls-replication value of a linked replica. Without one, "yes" if the survivor has it, as it may have been a
// replica; otherwise nullopt.
std::optional<std::string> working_tls_replication(const InstanceState& state, const std::string& survivor) {
    for (const NodeState& node : state.nodes)
        if (node.is_replica() && node.view->link_up == true && node.settings) return tls_replication(node);
    const NodeState* node = state.node(survivor);
    if (node != nullptr && node->settings && tls_replication(*node) == "yes") return "yes";
    return std::nullopt;
}

// It follows this master already, and another REPLICAOF will not bring its link up.
bool has_lasting_link_fault(const InstanceState& state, const std::string& replica, const std::string& master) {
    const bool may_await_resync = model::has_waiting_replica(*state.view_of(master));
    return std::ranges::any_of(rules::faulty_links(state), [&](const rules::FaultyLink& one) {
        if (!one.link.is_replication() || !one.link.is_broken() || one.link.to.node == nullptr) return false;
        if (one.link.from.name() != replica || one.link.to.name() != master) return false;
        const rules::Layer layer = one.fault.layer;
        if (layer == rules::Layer::unknown) return !may_await_resync && state.node(master)->is_master();
        const bool is_repaired_by_heal = layer == rules::Layer::address || one.fault.setting == "tls-replication";
        return !is_repaired_by_heal;
    });
}

}  // namespace

std::vector<std::string> Diagnosis::followers() const {
    std::vector<std::string> names = losers;
    names.insert(names.end(), misdirected.begin(), misdirected.end());
    return names;
}

bool Diagnosis::changes_servers() const {
    return promote || notify_sentinels || save_roles || !leftovers.empty() || !misdirected.empty() || !losers.empty();
}

bool Diagnosis::has_lost_writes(const std::string& node) const {
    return std::ranges::any_of(lost_writes,
                               [&](const DivergentWrites& one) { return one.node == node && may_hold_writes(one); });
}

bool Diagnosis::loses() const {
    return std::ranges::any_of(lost_writes, may_hold_writes);
}

std::vector<std::string> followers_without_tls(const InstanceState& state, const Diagnosis& diagnosis) {
    if (working_tls_replication(state, diagnosis.survivor) != "yes") return {};
    std::vector<std::string> without = diagnosis.followers();
    std::erase_if(without, [&](const std::string& name) {
        const NodeState& node = *state.node(name);
        return !node.settings || tls_replication(node) != "no";
    });
    return without;
}

void check_logins(const InstanceState& state, Diagnosis& diagnosis, bool knows_default_password) {
    if (!diagnosis.followers().empty()) check_address(state, diagnosis.survivor, diagnosis.checks);
    const std::optional<std::string> tls = working_tls_replication(state, diagnosis.survivor);
    for (const std::string& name : diagnosis.followers()) {
        const NodeState& node = *state.node(name);
        const bool has_wrong_tls = tls == "no" && node.settings && tls_replication(node) == "yes";
        const std::optional<Result<void>>& tried = node.admitted_by_master;
        if (!has_wrong_tls && model::needs_instance_login(state, name, diagnosis.survivor)) continue;
        const bool is_refused = tried && !*tried && !model::is_gone(tried->error());
        // The hints of the checks below would repair its link, and so erase the writes.
        if (node.is_replica() && diagnosis.has_lost_writes(name) &&
            (has_wrong_tls || is_refused || has_lasting_link_fault(state, name, diagnosis.survivor))) {
            const bool is_password = !has_wrong_tls && is_refused && tried->error().code == ErrorCode::unauthenticated;
            if (is_password && knows_default_password && rules::replicates_as_default_user(node)) {
                diagnosis.wrong_masterauth.push_back(name);
                continue;
            }
            diagnosis.stay_disconnected.push_back(name);
            diagnosis.notes.push_back(fmt::format("{} cannot connect to {}; once its writes are saved: {}", name,
                                                  diagnosis.survivor, Hint("doctor")));
            continue;
        }
        if (has_wrong_tls)
            diagnosis.checks.push_back({"tls-replication", Verdict::block, name, "yes",
                                        "no (same as on the connected replicas)",
                                        fmt::format("run CONFIG SET tls-replication no on {}", name)});
        if (!tried)
            diagnosis.notes.push_back(
                fmt::format("could not test whether {} can log in to {}", name, diagnosis.survivor));
        else if (!*tried)
            diagnosis.checks.push_back(
                {"login", Verdict::block, name, tried->error().message,
                 fmt::format("{} can log in to {}", name, diagnosis.survivor),
                 model::is_gone(tried->error()) ? Hint("heal").text() : rules::login_repair(node, name)});
    }
}

Diagnosis diagnose(const InstanceState& state, const HealInput& input) {
    return Diagnoser(state, input).examine();
}

void check_saving(const InstanceState& state, Diagnosis& diagnosis, const std::vector<std::string>& given_up) {
    for (const std::string& loser : diagnosis.followers()) {
        if (!diagnosis.has_lost_writes(loser) || std::ranges::count(given_up, loser) > 0) continue;
        for (const std::string_view command : {"PSYNC", "REPLCONF"}) {
            const model::Ability can = ability(*state.node(loser), lower(command));
            if (can != model::Ability::missing && can != model::Ability::denied) continue;
            diagnosis.checks.push_back(
                {"save", Verdict::block, loser,
                 can == model::Ability::denied ? fmt::format("{} is denied on this node", command)
                                               : fmt::format("{} is renamed or disabled on this node", command),
                 "the node's divergent writes can be saved",
                 fmt::format("allow the command; or discard those writes: --discard {}", loser)});
            break;
        }
    }
}

}  // namespace redisctl::heal
