#include "heal/choose_master.h"

#include "changes/executor/divergent_writes.h"
#include "failover/planner.h"
#include "model/role_labels.h"
#include "model/surviving_data.h"
#include "redis/history.h"
#include "redis/keyspace.h"
#include "redis/node_view.h"
#include "rules/emergency_findings.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>
#include <tuple>

namespace redisctl::heal {

namespace {

using redis::NodeView;
using redis::Role;

constexpr std::string_view pod_name_pair = "statefulset.kubernetes.io/pod-name=";
constexpr int64_t default_repl_timeout = 60;  // seconds until a replica notices that its master is gone

std::string describe_loss(const DivergentWrites& one, const std::string& survivor) {
    std::string amount = amount_of(one);
    if (one.writes)
        amount += fmt::format(" ({} bytes)", one.bytes.value_or(0));
    else if (!one.bytes)
        return fmt::format("{} may have writes that {} does not have: {}", one.node, survivor, one.reason);
    return fmt::format("{} has {} that {} does not have", one.node, amount, survivor);
}

// Loading an RDB or an AOF counts no command. False if the statistics are unknown.
bool has_run_no_write(const NodeState& node) {
    const std::vector<std::string> commands = redis::commands_run(node.info);
    return !commands.empty() && std::ranges::all_of(commands, [&](const std::string& name) {
        const model::CommandEntry* command = node.command(name);
        return command != nullptr && !command->writes && name != "config|resetstat";
    });
}

class MasterChooser {
  public:
    MasterChooser(const InstanceState& state, const HealInput& input) : state_(state), input_(input) {}

    ChosenMaster choose(const std::vector<std::string>& masters) {
        if (masters.empty())
            among_replicas();
        else
            among_masters(masters);
        return std::move(result_);
    }

  private:
    void among_masters(const std::vector<std::string>& masters) {
        if (std::ranges::count(masters, input_.keep) > 0) return settle(input_.keep, "as requested");
        if (!input_.keep.empty()) return block("keep", input_.keep + " is not a master", "a master", Hint("status"));
        if (masters.size() == 1) return settle(masters.front(), "it is the only master");
        std::vector<std::string> safe, losses;
        for (const std::string& master : masters) {
            const std::vector<DivergentWrites> lost = lost_without(master);
            if (std::ranges::none_of(lost, may_hold_writes)) safe.push_back(master);
            for (const DivergentWrites& one : lost)
                if (may_hold_writes(one)) losses.push_back(describe_loss(one, master));
        }
        const std::string trusted = most_trusted(masters).first;
        if (safe.empty() && others_have_only_restarted(trusted))
            return settle(trusted,
                          "the Services route to it, and the others have accepted no write since their restart");
        if (safe.empty())
            return block("keep", fmt::format("{}", fmt::join(losses, "; ")),
                         "a master that has all the writes of the other masters", Hint::again("--keep", trusted),
                         input_.divergent_writes);
        const auto [best, evidence] = most_trusted(safe);
        settle(best, safe.size() == 1 ? "it has all the writes of the other masters" : evidence);
    }

    // A chart restarts its initial master from the pod's volume, with a new history. That leaves nothing to choose,
    // although its files may hold unreplicated writes: those still need consent, and are saved.
    bool others_have_only_restarted(const std::string& master) const {
        const NodeView& kept = *state_.view_of(master);
        std::set<std::string> routed_to;
        for (const model::Witness& witness : state_.witnesses)
            if (witness.source == "service") routed_to.insert(witness.says);
        if (routed_to != std::set{master} || redis::key_count(kept) == 0) return false;
        return std::ranges::all_of(state_.nodes, [&](const NodeState& other) {
            if (!other.is_master() || other.name == master) return true;
            if (redis::key_count(*other.view) > redis::key_count(kept)) return false;
            return other.view->uptime_seconds < kept.uptime_seconds && has_run_no_write(other);
        });
    }

    void among_replicas() {
        if (!ready_to_choose()) return;
        result_.no_master = true;
        const std::vector<std::string> ready = candidates();
        if (std::ranges::count(ready, input_.keep) > 0) return settle(input_.keep, "as requested");
        if (!input_.keep.empty())
            return block("keep", input_.keep + " has no data to serve", "a replica that responds", Hint("status"));
        if (ready.empty()) return block("survivor", "no replica has data to serve", "one", Hint("status"));
        // Between equal offsets the lower replica-priority wins, and 0 comes last.
        const auto rank = [&](const std::string& name) {
            const NodeView& view = *state_.view_of(name);
            const int64_t priority = view.priority.value_or(100);
            // After a restart from an AOF, only the keys show what a replica has.
            const bool has_history = model::has_replication_history(view);
            const int64_t amount = has_history ? redis::offset_of(view).value_or(-1) : redis::key_count(view);
            return std::tuple(has_history, amount, priority != 0, -priority);
        };
        const std::string& best = *std::ranges::max_element(ready, {}, rank);
        const std::vector<DivergentWrites> lost = lost_without(best);
        const auto other = std::ranges::find_if(lost, may_hold_writes);
        if (other == lost.end()) return settle(best, "no other node has more data");
        if (lacks_only_last_writes(best, lost))
            return settle(best, "it replicated from the master until that restarted");
        block("keep", describe_loss(*other, best), "a replica that has all the writes of the other nodes",
              Hint::again("--keep", best), lost);
    }

    // The same loss as in an emergency failover. The restarted nodes' data is saved.
    bool lacks_only_last_writes(const std::string& replica, const std::vector<DivergentWrites>& lost) const {
        const NodeView& view = *state_.view_of(replica);
        const std::chrono::seconds down(view.link_down_seconds.value_or(-1));
        if (!input_.longest_link_age || down.count() < 0 || down > *input_.longest_link_age) return false;
        const auto has_diverged = [&](const DivergentWrites& one) {
            return may_hold_writes(one) && model::has_replication_history(*state_.view_of(one.node));
        };
        return model::has_replication_history(view) && redis::key_count(view) > 0 &&
               std::ranges::none_of(lost, has_diverged);
    }

    void block(std::string name, std::string value, std::string limit, std::string hint,
               std::vector<DivergentWrites> lost = {}) {
        result_.obstacle =
            Check{std::move(name), Verdict::block, "", std::move(value), std::move(limit), std::move(hint)};
        result_.lost = std::move(lost);
    }

    // The writes of other nodes that `node` lacks: as read from their backlogs, or else estimated from the offsets.
    std::vector<DivergentWrites> lost_without(const std::string& node) const {
        std::vector<DivergentWrites> lost;
        const NodeView& kept = *state_.view_of(node);
        for (const NodeState& other : state_.nodes) {
            const std::string& name = other.name;
            if (!other.view || name == node || other.view->run_id == kept.run_id) continue;
            // A node without keys has no writes that could be lost, only deletions.
            if (redis::keys_by_database(other.info).empty()) continue;
            if (other.view->role != Role::master && kept.role != Role::replica) continue;
            const auto read = std::ranges::find_if(input_.divergent_writes, [&](const DivergentWrites& one) {
                return one.node == name && one.versus == node;
            });
            lost.push_back(read != input_.divergent_writes.end()
                               ? *read
                               : divergent_writes_by_offsets(name, node, redis::compare(*other.view, kept)));
        }
        return lost;
    }

    // The node with the strongest witnesses, and the evidence. Services and Sentinels count most: they direct the
    // clients.
    std::pair<std::string, std::string> most_trusted(const std::vector<std::string>& nodes) const {
        static const std::map<std::string, int64_t> weights{
            {"service", 1'000}, {"sentinel", 1'000}, {"label", 100}, {"role", 1}};
        std::string best = nodes.front(), evidence;
        int64_t most = -1;
        for (const std::string& node : nodes) {
            int64_t points = 0;
            std::vector<std::string> sources;
            for (const model::Witness& witness : state_.witnesses) {
                if (witness.says != node || witness.by == node) continue;
                points += weights.at(witness.source);
                sources.push_back(witness.source == "role" ? witness.by : witness.source + " " + witness.by);
            }
            if (promoted_by_last_change(node)) {
                points += 500;
                sources.push_back("the journal of " + input_.journals.front().operation);
            }
            if (points <= most) continue;
            most = points;
            best = node;
            evidence = sources.empty() ? "no Sentinel, Service or replica points to another node"
                                       : fmt::format("reported as the master by {}", fmt::join(sources, ", "));
        }
        return {best, evidence};
    }

    // True if the last change promoted this node and it has not restarted since: a restart takes the role from the
    // file.
    bool promoted_by_last_change(const std::string& node) const {
        if (input_.journals.empty()) return false;
        const Plan& last = input_.journals.front().plan;
        const auto run_id = last.baseline.run_ids.find(node);
        return last.to == node &&
               (run_id == last.baseline.run_ids.end() || run_id->second == state_.view_of(node)->run_id);
    }

    std::vector<std::string> candidates() const {
        std::vector<std::string> ready;
        for (const NodeState& node : state_.nodes) {
            const Result<NodeView>& view = node.view;
            // A replica of another system's master holds that system's data.
            const std::string& name = node.name;
            if (view && view->role == Role::replica && view->sync_in_progress != true && view->loading != true &&
                redis::offset_of(*view).value_or(-1) >= 0 && !state_.stranger_over(name))
                ready.push_back(name);
        }
        return ready;
    }

    // No replica may be promoted while a node that did not answer could be the master.
    bool ready_to_choose() {
        const char* required = "all nodes respond, or are confirmed down";
        const std::string failed =
            state_.masters.current.empty() ? model::find_silent_master(state_) : state_.masters.current;
        const Hint emergency_failover = failed.empty() ? Hint("failover", "--accept-data-loss")
                                                       : Hint("failover", rules::replace_master_arguments(failed));
        for (const NodeState& node : state_.nodes) {
            const std::string& name = node.name;
            const Result<NodeView>& view = node.view;
            if (!view) {
                result_.no_master = true;
                // A node that replies with an error, such as BUSY, is running, so a failover would be refused.
                const Error& error = view.error();
                const bool replied = error.code == ErrorCode::server;
                block("silent",
                      replied ? fmt::format("{} cannot be queried ({}), and could be the master", name, error.message)
                              : fmt::format("{} does not respond, and could be the master", name),
                      required, replied ? error.hint : emergency_failover.text());
                return false;
            }
            if (view->role != Role::replica || !node.master_node.empty()) continue;
            if (redis::is_parked(*view) || state_.stranger_over(name)) continue;
            // A working link to a master outside the instance is assumed to be intended.
            if (view->link_up == true) return false;
            result_.no_master = true;
            if (const std::string pod = restarted_master(*view); !pod.empty()) {
                gone_ = DivergentWrites{"the previous process of " + pod, ""};
                gone_->reason = fmt::format("{}:{} is gone, and its unreplicated writes are lost", view->master_host,
                                            view->master_port.value_or(0));
                continue;
            }
            block("silent",
                  fmt::format("{} replicates from {}:{}, which does not respond", name, view->master_host,
                              view->master_port.value_or(0)),
                  required, emergency_failover);
            return false;
        }
        return true;
    }

    // The node whose previous pod had the address that `orphan` still follows; empty if that is not certain. A pod
    // keeps its address for life, and its name is unique. So the old master is gone if the pod that clients are routed
    // to has started since the link broke.
    std::string restarted_master(const NodeView& orphan) const {
        const std::string name = designated_master();
        const NodeView* view = state_.view_of(name);
        if (view == nullptr || view->role == Role::master || !view->uptime_seconds || !orphan.link_down_seconds)
            return {};
        return *view->uptime_seconds <= *orphan.link_down_seconds + default_repl_timeout ? name : std::string();
    }

    // The node that the Service selectors and role labels name as master, or else the last journal; empty if they
    // disagree.
    std::string designated_master() const {
        std::set<std::string> names;
        for (const ServiceState& state : state_.routes)
            if (state.type == "master")
                for (const std::string& pair : state.selector)
                    if (pair.starts_with(pod_name_pair)) names.insert(pair.substr(pod_name_pair.size()));
        for (const NodeState& node : state_.nodes)
            if (model::says_master(node.role_label) == true) names.insert(node.name);
        if (names.empty() && !input_.journals.empty()) names.insert(input_.journals.front().plan.to);
        return names.size() == 1 ? *names.begin() : std::string();
    }

    void settle(std::string node, std::string why) {
        result_.lost = lost_without(node);
        std::erase_if(result_.lost, [](const DivergentWrites& one) { return one.bytes == 0; });
        if (gone_) {
            gone_->versus = node;
            result_.lost.push_back(*gone_);
        }
        result_.node = std::move(node);
        result_.why = std::move(why);
    }

    const InstanceState& state_;
    const HealInput& input_;
    std::optional<DivergentWrites> gone_;  // the unreplicated writes of a master's previous process
    ChosenMaster result_;
};

}  // namespace

ChosenMaster choose_master(const InstanceState& state, const HealInput& input,
                           const std::vector<std::string>& masters) {
    return MasterChooser(state, input).choose(masters);
}

}  // namespace redisctl::heal
