#include "model/data_comparison.h"

#include "model/data_position.h"
#include "model/surviving_data.h"
#include "redis/history.h"
#include "redis/keyspace.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <set>
#include <tuple>

namespace redisctl::model {

namespace {

// nullopt if the replica has had no link since it started.
std::optional<int64_t> seconds_since_contact(const redis::NodeView& replica) {
    return replica.link_up == true ? replica.last_io_seconds : replica.link_down_seconds;
}

// From Redis 7.0 on, a master that starts from an RDB has a previous replication ID too.
bool was_promoted_since_start(const NodeState& node) {
    return node.is_master() && !node.view->replid2.empty() && !has_never_replicated(*node.view);
}

// Loading an RDB or an AOF counts no command. False if the statistics are unknown.
bool has_run_no_write(const NodeState& node) {
    const std::vector<std::string> commands = redis::commands_run(node.info);
    return !commands.empty() && std::ranges::all_of(commands, [&](const std::string& name) {
        const CommandEntry* command = node.command(name);
        return command != nullptr && !command->writes && name != "config|resetstat";
    });
}

// The node has only what it loaded at its start, which can be of any age.
bool is_reloaded(const NodeState& node) {
    if (node.is_replica()) return !has_replication_history(*node.view);
    return !was_promoted_since_start(node) && has_run_no_write(node);
}

// Whether the master was already running when the other node last received data.
bool has_outlasted(const redis::NodeView& master, const redis::NodeView& other) {
    const std::optional<int64_t> silence = seconds_since_contact(other);
    return master.uptime_seconds >= (silence ? silence : other.uptime_seconds);
}

// Whether the replica lost its link because `master` restarted, and so has all that was replicated.
bool followed_until_restart(const NodeState& replica, const NodeState& master) {
    constexpr int64_t longest_restart_seconds = 300;
    // A replaced pod has a new address.
    const bool follows_old_address = replica.master_node.empty() && !redis::is_parked(*replica.view);
    const int64_t oldest_contact = master.view->uptime_seconds.value_or(0) + longest_restart_seconds;
    const bool follows_it = replica.master_node == master.name || follows_old_address;
    return follows_it && seconds_since_contact(*replica.view) <= oldest_contact;
}

// Whether a master has restarted as a replica, from an RDB that is older than the history which `replica` got from it.
bool has_outlived_rdb_of(const NodeState& replica, const NodeState& restarted) {
    if (!replica.is_replica() || !restarted.is_replica() || replica.master_node != restarted.name) return false;
    const redis::NodeView& running = *replica.view;
    const redis::NodeView& loaded = *restarted.view;
    if (seconds_since_contact(loaded) || !seconds_since_contact(running) || is_reloaded(restarted)) return false;
    // A master that has restarted twice continues its offset under an ID that the replica has never seen.
    const bool may_be_newer = has_more_keys(loaded, running) && loaded.master_offset > running.master_offset;
    if (may_be_newer) return false;
    const bool is_unrelated = redis::compare(running, loaded).replid.empty();
    return is_unrelated && followed_until_restart(replica, restarted) && !lacks_most_keys_of(running, loaded);
}

// An empty node that is promoted and then written to looks like any working master. Deletions could explain its few
// keys only if it had ever had the replica's data.
bool holds_far_larger_other_dataset(const redis::NodeView& replica, const redis::NodeView& master) {
    constexpr int64_t factor = 10;
    const bool has_other_history = has_replication_history(replica) && redis::compare(replica, master).replid.empty();
    return has_other_history && redis::key_count(replica) > factor * redis::key_count(master);
}

}  // namespace

bool has_writes_after_rdb_of(const redis::NodeView& replica, const redis::NodeView& master) {
    if (master.replid2 != replica.replid || !has_never_replicated(master)) return false;
    return redis::compare(master, replica).missing_bytes > 0;
}

DataComparison::DataComparison(const InstanceState& state, const RankingEvidence& evidence)
    : state_(state), evidence_(evidence), designated_(designated_master(state)) {}

Preference DataComparison::prefer(const NodeState& one, const NodeState& other) const {
    struct Rule {
        bool (DataComparison::*favours)(const NodeState&, const NodeState&) const;
        Preference preference;
    };
    using enum Confidence;
    // The first rule that favours either node decides.
    static constexpr std::array<Rule, 10> rules{{
        {&DataComparison::has_all_writes_of, {proven, "it has all the writes of the other nodes"}},
        {&DataComparison::has_data_lost_by, {likely, "it has data that the master lost in a restart"}},
        {&DataComparison::is_working_master_beside, {presumed, "it is the only master"}},
        {&DataComparison::is_further, {presumed, "it has the highest replication offset"}},
        {&DataComparison::is_ahead_of_reloaded, {presumed, "it kept running while the others restarted"}},
        {&DataComparison::is_on_later_branch, {presumed, "it has the history of the latest master"}},
        {&DataComparison::has_far_more_keys, {likely, "it has more than twice as many keys"}},
        {&DataComparison::has_more_keys_after_restart, {likely, "it has more keys"}},
        {&DataComparison::was_last_master, {likely, "it was the master before the restarts"}},
        {&DataComparison::is_as_good_a_replica, {likely, "no other node has more keys"}},
    }};
    for (const Rule& rule : rules) {
        if ((this->*rule.favours)(one, other)) return rule.preference;
        if ((this->*rule.favours)(other, one)) break;
    }
    return {};
}

bool DataComparison::has_all_writes_of(const NodeState& one, const NodeState& other) const {
    const redis::NodeView& own = *one.view;
    const redis::NodeView& theirs = *other.view;
    const bool are_masters = one.is_master() && other.is_master();
    // Its history would say that a flushed master lacks nothing.
    if (are_masters && redis::is_emptied_copy(own, theirs)) return false;
    const redis::Position own_position = position(one), their_position = position(other);
    // An empty node can have only deletions that the other lacks.
    if (their_position.is_empty)
        return are_masters || redis::compare(own_position, their_position).relation != redis::Relation::is_contained;
    const auto read = evidence_.has_extra_writes.find({other.name, one.name});
    if (read != evidence_.has_extra_writes.end()) return !read->second;
    return redis::contains(own_position, their_position);
}

redis::Position DataComparison::position(const NodeState& node) const {
    const auto known = evidence_.positions.find(node.name);
    return known != evidence_.positions.end() ? known->second : position_of(node);
}

// Applies if a node has loaded an AOF, whose offset is only known within bounds.
bool DataComparison::is_further(const NodeState& one, const NodeState& other) const {
    const redis::Position own = position(one), theirs = position(other);
    if (!own.is_of_files() && !theirs.is_of_files()) return false;
    // Nodes that differ by pings at most are equally good.
    return redis::is_further(own, theirs) || (own.replid == theirs.replid && !redis::is_further(theirs, own));
}

bool DataComparison::is_chosen_master(const NodeState& node) const {
    // Sentinels that restart from their initial configuration are in epoch 0.
    const bool is_elected = std::ranges::any_of(state_.sentinels, [&](const SentinelState& sentinel) {
        return sentinel.master_node == node.name && sentinel.master && sentinel.master->config_epoch > 0;
    });
    return node.is_master() && (was_promoted_since_start(node) || node.name == designated_ || is_elected);
}

bool DataComparison::is_routed_to(const NodeState& node) const {
    if (!designated_.empty()) return node.name == designated_;
    std::set<std::string> routed;
    for (const Witness& witness : state_.witnesses)
        if (witness.source == "service" || witness.source == "sentinel") routed.insert(witness.says);
    return routed == std::set{node.name};
}

// Start scripts that follow the current master make that master follow itself.
bool DataComparison::may_be_former_master(const NodeState& node) const {
    return node.name == designated_ || (designated_.empty() && node.master_node == node.name);
}

bool DataComparison::has_data_lost_by(const NodeState& one, const NodeState& other) const {
    return has_data_that_master_lost(*one.view, *other.view);
}

// The usual case of a stray or restarted replica, which must not put the master in question.
bool DataComparison::is_working_master_beside(const NodeState& one, const NodeState& other) const {
    if (!one.is_master() || !other.is_replica() || other.name == designated_) return false;
    const redis::NodeView& master = *one.view;
    const redis::NodeView& replica = *other.view;
    if (has_writes_after_rdb_of(replica, master)) return false;
    const bool is_followed = other.master_node == one.name;
    const bool was_in_use = has_outlasted(master, replica) && !is_reloaded(one);
    if (has_more_keys(replica, master))
        return is_followed && was_in_use && !holds_far_larger_other_dataset(replica, master);
    const bool replica_branched_off = replica.replid2 == master.replid;
    const bool replica_only_restarted = was_in_use && is_reloaded(other) && !may_be_former_master(other);
    return is_followed || is_chosen_master(one) || replica_branched_off || replica_only_restarted;
}

bool DataComparison::is_ahead_of_reloaded(const NodeState& one, const NodeState& other) const {
    if (has_outlived_rdb_of(one, other)) return true;
    if (is_reloaded(one) || !is_reloaded(other)) return false;
    const redis::NodeView& running = *one.view;
    const redis::NodeView& reloaded = *other.view;
    const bool has_enough_keys = !has_more_keys(reloaded, running);
    // Unless the clients use this master, the other node may have taken their writes until it restarted.
    if (one.is_master()) return is_routed_to(one) && has_outlasted(running, reloaded) && has_enough_keys;

    const std::optional<int64_t> silence = seconds_since_contact(running);
    // Its last master may have come back empty.
    if (!silence || lacks_most_keys_of(running, reloaded)) return false;
    if (evidence_.longest_link_age && std::chrono::seconds(*silence) <= *evidence_.longest_link_age) return true;
    if (other.is_master() || may_be_former_master(other)) return has_enough_keys && followed_until_restart(one, other);
    if (has_enough_keys) return true;
    return !reloaded.is_resyncing && *silence + 1 < reloaded.uptime_seconds;
}

// A replica that was cut off during an earlier failover has the ID that the others list as their previous one. A
// restart from an old RDB starts a branch too, hence the key counts.
bool DataComparison::is_on_later_branch(const NodeState& one, const NodeState& other) const {
    const bool are_replicas = one.is_replica() && other.is_replica();
    return are_replicas && one.view->replid2 == other.view->replid && !has_more_keys(*other.view, *one.view);
}

bool DataComparison::has_far_more_keys(const NodeState& one, const NodeState& other) const {
    // Clients may have drained a queue on the promoted master since the other node saved its file.
    const bool may_be_outdated = one.is_master() ? !is_chosen_master(one) : is_reloaded(one);
    if (may_be_outdated && was_promoted_since_start(other) && has_outlasted(*other.view, *one.view)) return false;
    return redis::key_count(*one.view) > 2 * redis::key_count(*other.view) + redis::most_own_keys;
}

// Without a history, the key counts are the only sign of which file is newer. They say nothing against a master whose
// clients may have deleted keys since.
bool DataComparison::has_more_keys_after_restart(const NodeState& one, const NodeState& other) const {
    // An RDB keeps only the latest replication ID, so two files can have no history in common.
    const auto is_unlinked = [](const NodeState& node) {
        return node.is_replica() && !seconds_since_contact(*node.view);
    };
    const bool are_unrelated_files =
        is_unlinked(one) && is_unlinked(other) && redis::compare(*one.view, *other.view).replid.empty();
    const bool are_comparable = are_unrelated_files || is_reloaded(other) || (is_reloaded(one) && other.is_replica());
    return are_comparable && has_more_keys(*one.view, *other.view);
}

bool DataComparison::was_last_master(const NodeState& one, const NodeState& other) const {
    const bool has_enough_keys = !has_more_keys(*other.view, *one.view);
    // Sentinels can send the clients to the other node before the user has acted on a recommendation.
    const bool may_be_overtaken = other.is_master() && !state_.sentinels.empty();
    return may_be_former_master(one) && is_reloaded(other) && has_enough_keys && !may_be_overtaken;
}

// With equal key counts, an AOF is newer than the RDB that a restarted replica took its offset from.
bool DataComparison::is_as_good_a_replica(const NodeState& one, const NodeState& other) const {
    const auto rank = [](const NodeState& node) {
        const redis::NodeView& view = *node.view;
        return std::tuple(redis::key_count(view), seconds_since_contact(view).has_value(), is_reloaded(node));
    };
    const bool are_replicas = one.is_replica() && other.is_replica();
    // A former master may have overwritten keys after the other node's last link.
    if (may_be_former_master(other) && !is_reloaded(one)) return false;
    return are_replicas && (is_reloaded(one) || is_reloaded(other)) && rank(one) >= rank(other);
}

}  // namespace redisctl::model
