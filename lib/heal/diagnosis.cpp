#include "heal/diagnosis.h"

#include "base/text.h"
#include "changes/executor/divergent_writes.h"
#include "failover/election.h"
#include "failover/planner.h"
#include "failover/pre_checks_parts.h"
#include "heal/choose_master.h"
#include "health/logins.h"
#include "redis/history.h"
#include "redis/node_view.h"
#include "topology/graph.h"
#include "topology/system.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

namespace redisctl::heal {

namespace {

using redis::NodeView;
using redis::Role;

constexpr const char* minimum_setting = "min-replicas-to-write";

// As the journals of this instance tell; the newest counts.
std::optional<std::string> value_before(const HealInput& hearsay, const std::string& node, const std::string& name) {
    for (const Recorded& recorded : hearsay.journals)
        for (const Step& step : recorded.plan.steps)
            for (const Condition& condition : step.undone)
                if (const auto* setting = std::get_if<SettingIs>(&condition);
                    setting != nullptr && setting->node == node && setting->name == name &&
                    setting->value != fence_value)
                    return setting->value;
    return std::nullopt;
}

class Doctor {
  public:
    Doctor(const Facts& facts, const HealInput& hearsay)
        : facts_(facts),
          hearsay_(hearsay),
          answers_(answers_of(facts)),
          book_(facts.instance, answers_),
          graph_(topology::make_graph(facts.instance, answers_, book_)) {}

    Diagnosis examine() {
        stand_aside();
        const std::vector<std::string> masters = masters_of(facts_);
        // The operator makes them all follow the one outside, which is no matter of ours.
        if (facts_.picture.traits().master_outside && masters.empty()) return {};
        if (masters.size() > 1) trouble("{} are masters at the same time", fmt::join(masters, ", "));
        tell_of_circles();
        ChosenMaster chosen = choose_master(facts_, hearsay_, masters);
        result_.survivor = chosen.node;
        result_.why = chosen.why;
        result_.unshared = chosen.lost;
        result_.compared = hearsay_.unshared;
        if (chosen.obstacle) result_.checks.push_back(*chosen.obstacle);
        if (chosen.no_master) trouble("no node is a master");
        result_.promote =
            !chosen.node.empty() && std::find(masters.begin(), masters.end(), chosen.node) == masters.end();
        for (const std::string& master : masters)
            if (master != chosen.node && !chosen.node.empty()) result_.losers.push_back(master);
        look_at_loading_master();
        look_at_replicas();
        look_for_leftovers();
        if (hearsay_.record && !hearsay_.record_is_running) look_at_interrupted_switch(masters);
        if (!sentinels_.empty()) ask_sentinels(masters);
        if (hearsay_.record_is_running && !result_.troubles.empty())
            block("operation", "", fmt::format("switch {} is running", hearsay_.record->operation()),
                  "no running switch", "redisctl wait --for healthy");
        return std::move(result_);
    }

  private:
    template <class... Args>
    void trouble(fmt::format_string<Args...> format, Args&&... args) {
        result_.troubles.push_back(fmt::format(format, std::forward<Args>(args)...));
    }

    void block(std::string name, std::string node, std::string value, std::string limit, std::string hint) {
        result_.checks.push_back({std::move(name), Verdict::block, std::move(node), std::move(value), std::move(limit),
                                  std::move(hint), false, false});
    }

    const std::string& name_of(size_t i) const { return facts_.instance.nodes[i].name; }

    // Others that repair this by themselves must not be worked against.
    void stand_aside() {
        std::set<std::string> watchers;
        for (const fleet::Node& sentinel : facts_.instance.sentinels) sentinels_.insert(sentinel.name);
        for (size_t i = 0; i < facts_.nodes.size(); i++) {
            const NodeFacts& node = facts_.nodes[i];
            if (!node.view) continue;
            if (node.view->mode == "cluster") watchers.insert("a Redis Cluster");
            if (!node.view->failover_state.empty() && node.view->failover_state != "no-failover")
                block("failover", name_of(i), node.view->failover_state, "no failover running",
                      "wait until it ends, or use redisctl resume");
            if (!node.company) continue;
            sentinels_.insert(node.company->sentinels.begin(), node.company->sentinels.end());
            if (node.company->listeners.value_or(0) > 0)
                sentinels_.insert(fmt::format("unknown subscribers on {}", name_of(i)));
        }
        const std::string& system = facts_.picture.system;
        if (topology::decided_elsewhere(system))
            (facts_.picture.traits().has_sentinels() ? sentinels_ : watchers).insert(system);
        if (!watchers.empty())
            block("watchers", "", fmt::format("{}", fmt::join(watchers, ", ")), "nothing else assigns the roles",
                  facts_.picture.traits().roles_by == topology::RolesBy::chance ? topology::way_to_one_master(system)
                                                                                : "redisctl status");
        for (const Recorded& recorded : hearsay_.journals)
            if (!recorded.ended && recorded.goes_on_by.empty()) {
                std::string where = fmt::format("{} stopped at {}", recorded.operation,
                                                recorded.last_step.empty() ? "the first step" : recorded.last_step);
                trouble("an operation is not finished: {}", where);
                block("operation", "", std::move(where), "no unfinished operation",
                      recorded.unreadable ? recorded.unreadable->hint
                                          : fmt::format("redisctl resume {}", recorded.operation));
            }
    }

    bool was_promoted_by_record(const std::string& master) const {
        const size_t i = *facts_.index_of(master);
        return hearsay_.record && hearsay_.record->to.is(facts_.instance.nodes[i], facts_.nodes[i].view->run_id);
    }

    // The recorded switch stopped halfway: a node already follows its target, which has not restarted since.
    bool follows_recorded_target() const {
        return hearsay_.record && std::ranges::any_of(graph_.master, [&](const std::optional<size_t>& followed) {
                   return followed && facts_.nodes[*followed].view &&
                          facts_.nodes[*followed].view->run_id == hearsay_.record->to.run_id;
               });
    }

    // Its replicas may hold newer data than the file that it loads, and copy it as soon as it has finished.
    void look_at_loading_master() {
        const NodeView* survivor = facts_.view_of(result_.survivor);
        if (survivor == nullptr || survivor->loading != true) return;
        trouble("{} is loading its data", result_.survivor);
        block("master-loading", result_.survivor, "loading", "not loading",
              "wait until it has loaded its data; or promote a replica: redisctl failover --accept-data-loss");
    }

    void look_at_interrupted_switch(const std::vector<std::string>& masters) {
        const SwitchRecord& record = *hearsay_.record;
        const bool target_is_known = std::ranges::any_of(facts_.instance.nodes, [&](const fleet::Node& node) {
            const redis::NodeView* view = facts_.view_of(node.name);
            return record.to.is(node, view == nullptr ? "" : view->run_id);
        });
        // Any client can write the record, so the user decides whether the login is sent to its address.
        if (result_.promote && !target_is_known && facts_.picture.ns.empty() && !record.to.addresses.empty()) {
            const std::string address = printable(record.to.addresses.front());
            block("operation", "",
                  fmt::format("switch {} may have promoted {}, which was not examined", record.operation(), address),
                  "the target of an interrupted switch is known", fmt::format("add --host {}", address));
        }
        result_.save_roles =
            facts_.picture.traits().config_stays && masters.size() == 1 && was_promoted_by_record(masters.front());
        if (result_.save_roles)
            trouble("switch {} was interrupted: the configuration files may still hold the old roles",
                    record.operation());
    }

    // What they want themselves may be done for them, at once and with what would be lost saved before; nothing else.
    void ask_sentinels(const std::vector<std::string>& masters) {
        if (masters.size() == 1 && was_promoted_by_record(masters.front()) && watched_by_sentinels(facts_) &&
            !settled_on(facts_, masters.front())) {
            result_.notify_sentinels = true;
            trouble("the Sentinels do not name {}, which an interrupted switch promoted", masters.front());
        }
        if (result_.troubles.empty()) return;
        const auto refuse = [&](std::string value, std::string limit, std::string hint) {
            block("watchers", "", std::move(value), std::move(limit), std::move(hint));
        };
        const std::string all = fmt::format("{}", fmt::join(sentinels_, ", "));
        if (!watched_by_sentinels(facts_))
            return refuse(all, "a reachable Sentinel",
                          "name a Sentinel: --sentinel HOST:PORT; or let the Sentinels repair it: redisctl status");
        // If every node answers as a replica, the Sentinels take long to notice, and the one with all data can be
        // chosen.
        const bool they_may_act = facts_.picture.traits().has_operator() ||
                                  std::ranges::any_of(facts_.sentinels, [](const SentinelFacts& one) {
                                      return !one.word || redis::has_flag(one.word->master.flags, "s_down");
                                  });
        // With every link down the master was lost, and replacing it is an emergency failover.
        const bool master_was_lost =
            !follows_recorded_target() && std::ranges::none_of(facts_.nodes, [](const NodeFacts& node) {
                return node.view && node.view->link_up == true;
            });
        if (masters.empty() && (result_.survivor.empty() || they_may_act || master_was_lost))
            return refuse(all, "a master (the Sentinels elect one)", "redisctl failover --accept-data-loss");
        if (masters.empty()) result_.notify_sentinels = !settled_on(facts_, result_.survivor);
        bool named = false;
        for (size_t i = 0; i < facts_.sentinels.size(); i++) {
            const SentinelFacts& sentinel = facts_.sentinels[i];
            if (!sentinel.word) continue;
            named = named || !facts_.picture.sentinels[i].master_node.empty();
            if (redis::has_flag(sentinel.word->master.flags, "failover_in_progress"))
                return refuse(fmt::format("{} is running a failover", sentinel.name), "no failover by the Sentinels",
                              "wait until it ends: redisctl status");
        }
        // An operator names the one that is left to them itself.
        if (!named && facts_.picture.traits().has_operator())
            return result_.notes.push_back(
                "the Sentinels name none of these masters; the operator tells them which one is left");
        if (result_.survivor.empty() || result_.notify_sentinels || settled_on(facts_, result_.survivor)) return;
        std::string theirs;
        for (const std::string& master : masters)
            if (settled_on(facts_, master)) theirs = master;
        refuse(
            theirs.empty() ? "the Sentinels do not agree" : fmt::format("the Sentinels name {}", theirs),
            fmt::format("most Sentinels name {}", result_.survivor),
            theirs.empty() ? "wait until they agree: redisctl status" : fmt::format("redisctl heal --keep {}", theirs));
    }

    void tell_of_circles() {
        for (const std::vector<size_t>& circle : graph_.loops) {
            std::vector<std::string> names;
            for (const size_t i : circle) names.push_back(name_of(i));
            if (names.size() == 1)
                trouble("{} is configured to follow itself", names.front());
            else
                trouble("{} follow each other in a circle", fmt::join(names, ", "));
        }
    }

    void mislead(size_t i, std::string why) {
        const std::string& name = name_of(i);
        const NodeView& view = *facts_.nodes[i].view;
        result_.troubles.push_back(why);
        result_.misled.push_back({name, std::move(why)});
        // What it copied from a loser, or from another system's master, that one has too.
        const bool linked =
            view.link_up == true && (graph_.master[i].has_value() || facts_.instance.stranger_over(name) != nullptr);
        const bool listed = std::any_of(result_.unshared.begin(), result_.unshared.end(),
                                        [&](const DivergentWrites& one) { return one.node == name; });
        const NodeView* survivor = facts_.view_of(result_.survivor);
        if (linked || listed || survivor == nullptr || redis::keys_by_database(facts_.nodes[i].info).empty()) return;
        const redis::Divergence parted = redis::compare(view, *survivor);
        if (parted.only_first == 0) return;
        result_.unshared.push_back(unshared_by_offsets(name, result_.survivor, parted));
    }

    void look_at_replicas() {
        if (result_.survivor.empty()) return;
        std::set<size_t> circling;
        for (const auto& circle : graph_.loops) circling.insert(circle.begin(), circle.end());
        const std::optional<size_t> survivor = facts_.index_of(result_.survivor);
        for (size_t i = 0; i < facts_.nodes.size(); i++) {
            const Result<NodeView>& view = facts_.nodes[i].view;
            if (!view) {
                result_.notes.push_back(fmt::format("{} does not answer and is not changed", name_of(i)));
                continue;
            }
            if (view->role != Role::replica || i == survivor || graph_.first[i] != i) continue;
            const std::optional<size_t>& followed = graph_.master[i];
            if (followed && graph_.first[*followed] == survivor) continue;
            if (!followed) {
                mislead(i, follows_stranger(i));
                ask_whose_it_is(i);
            } else if (!facts_.nodes[*followed].view)
                follows_silent(i, *followed);
            else if (circling.count(i) > 0)
                mislead_quietly(i);
            else if (facts_.nodes[*followed].view->role == Role::replica)
                mislead(i, fmt::format("{} follows {}, which is a replica itself", name_of(i), name_of(*followed)));
            else
                mislead(i, fmt::format("{} follows {}", name_of(i), name_of(*followed)));
        }
    }

    // The circle was told of already.
    void mislead_quietly(size_t i) {
        const size_t told = result_.troubles.size();
        mislead(i, fmt::format("{} is part of a circle", name_of(i)));
        result_.troubles.resize(told);
    }

    // Without Sentinels only the histories tell that its master is another system's; a master of ours that was
    // restarted, or a new one whom nobody named, looks the same.
    void ask_whose_it_is(size_t i) {
        const fleet::Stranger* stranger = facts_.instance.stranger_over(name_of(i));
        if (stranger && stranger->certain)
            result_.notes.push_back(
                fmt::format("the Sentinels of the other system will take {} back until they forget it: the owner of "
                            "that system should run redisctl sentinel reset",
                            name_of(i)));
        if (!stranger || stranger->certain || !hearsay_.keep.empty()) return;
        const std::string& other = stranger->node.name;
        const std::string& survivor = result_.survivor;
        const bool emptied = redis::count_keys(facts_.find(survivor)->info) == 0;
        // Nothing is lost when an empty master follows it, whoever it is. As one of this system it has to be named like
        // the others.
        std::string with_it = "redisctl heal --host " + other;
        for (const fleet::Node& node : facts_.instance.nodes) with_it += " --host " + node.name;
        block("whose-replica", name_of(i), fmt::format("it follows {}", other),
              fmt::format("clear to which system {} belongs: --host names it as a node of this one too", other),
              emptied && facts_.instance.ns.empty() ? with_it : fmt::format("--keep {}", survivor));
    }

    std::string follows_stranger(size_t i) const {
        const NodeView& view = *facts_.nodes[i].view;
        if (redis::is_parked(view))
            return fmt::format("{} was detached on purpose: it follows {}:{}, which does not exist", name_of(i),
                               redis::parking_host, redis::parking_port);
        if (const fleet::Stranger* stranger = facts_.instance.stranger_over(name_of(i)))
            return fmt::format("{} follows {}, which belongs to another system: {}", name_of(i), stranger->node.name,
                               stranger->why);
        return fmt::format("{} follows {}:{}, which is not a node of this instance", name_of(i), view.master_host,
                           view.master_port.value_or(0));
    }

    void follows_silent(size_t i, size_t master) {
        if (facts_.nodes[i].view->link_up == true) {
            trouble("{} follows {}, which redisctl cannot reach", name_of(i), name_of(master));
            return block("silent-master", name_of(master), fmt::format("{} still has its link to it", name_of(i)),
                         "it answers", "it is up, but not reachable from here: try another route with --via");
        }
        mislead(i, fmt::format("{} follows {}, which does not answer", name_of(i), name_of(master)));
    }

    void look_for_leftovers() {
        for (size_t i = 0; i < facts_.nodes.size(); i++) {
            const NodeFacts& node = facts_.nodes[i];
            if (!node.view || graph_.first[i] != i || !node.settings) continue;
            if (node.view->role == Role::replica && node.view->priority == 0)
                result_.notes.push_back(fmt::format("{} has replica-priority 0, so it is never promoted", name_of(i)));
            for (Leftover& one :
                 find_leftovers(facts_.instance.nodes[i], node.view->run_id, node.settings->values, hearsay_.record)) {
                if (const auto before = one.assumed ? value_before(hearsay_, one.node, one.name) : std::nullopt)
                    one.back = *before, one.assumed = false;
                trouble("{} has {} {}: a killed run left {}", one.node, one.name, one.found,
                        one.name == minimum_setting ? "its writes blocked" : "that temporary value");
                result_.leftovers.push_back(std::move(one));
            }
        }
        for (const std::string& name : hearsay_.paused) {
            result_.paused.push_back(name);
            trouble("{} pauses all writes (CLIENT PAUSE)", name);
        }
    }

    const Facts& facts_;
    const HealInput& hearsay_;
    topology::Answers answers_;
    topology::AddressBook book_;
    topology::Graph graph_;
    std::set<std::string> sentinels_;  // and whoever else decides by them
    Diagnosis result_;
};

}  // namespace

namespace {

// What replicas have whose link is up; nullopt when there is none.
// As the replicas with a link do it; where there is none, the survivor was perhaps a replica itself.
std::optional<std::string> tls_that_works(const Facts& facts, const std::string& survivor) {
    for (const NodeFacts& node : facts.nodes)
        if (node.view && node.view->role == Role::replica && node.view->link_up == true && node.settings)
            return tls_replication(node);
    const NodeFacts* node = facts.find(survivor);
    if (node != nullptr && node->settings && tls_replication(*node) == "yes") return "yes";
    return std::nullopt;
}

std::vector<std::string> followers_of(const Diagnosis& diagnosis) {
    std::vector<std::string> followers = diagnosis.losers;
    for (const Misled& one : diagnosis.misled) followers.push_back(one.node);
    return followers;
}

}  // namespace

bool Diagnosis::changes_servers() const {
    return promote || notify_sentinels || save_roles || !leftovers.empty() || !misled.empty() || !losers.empty();
}

bool Diagnosis::loses() const {
    return std::any_of(unshared.begin(), unshared.end(), may_hold_writes);
}

std::vector<std::string> masters_of(const Facts& facts) {
    std::vector<std::string> masters;
    std::set<std::string> run_ids;
    for (size_t i = 0; i < facts.nodes.size(); i++) {
        const Result<NodeView>& view = facts.nodes[i].view;
        if (view && view->role == Role::master && run_ids.insert(view->run_id).second)
            masters.push_back(facts.instance.nodes[i].name);
    }
    return masters;
}

std::vector<std::string> followers_without_tls(const Facts& facts, const Diagnosis& diagnosis) {
    if (tls_that_works(facts, diagnosis.survivor) != "yes") return {};
    std::vector<std::string> without = followers_of(diagnosis);
    std::erase_if(without, [&](const std::string& name) {
        const NodeFacts& node = *facts.find(name);
        return !node.settings || tls_replication(node) != "no";
    });
    return without;
}

void check_logins(const Facts& facts, Diagnosis& diagnosis) {
    if (!followers_of(diagnosis).empty()) check_address(facts, diagnosis.survivor, diagnosis.checks);
    const std::optional<std::string> tls = tls_that_works(facts, diagnosis.survivor);
    for (const std::string& name : followers_of(diagnosis)) {
        const NodeFacts& node = *facts.find(name);
        if (tls == "no" && node.settings && tls_replication(node) == "yes")
            diagnosis.checks.push_back({"tls-replication", Verdict::block, name, "yes",
                                        "no, as on the replicas with a link",
                                        fmt::format("run CONFIG SET tls-replication no on {}", name), false, false});
        const std::optional<Result<void>>& tried = node.admitted_by_master;
        if (!tried) {
            diagnosis.notes.push_back(
                fmt::format("it could not be tested whether {} can log in to {}", name, diagnosis.survivor));
            continue;
        }
        if (*tried) continue;
        diagnosis.checks.push_back({"login", Verdict::block, name, tried->error().message,
                                    fmt::format("{} can log in to {}", name, diagnosis.survivor),
                                    "redisctl " + command_that_mends_login(node, name), false, false});
    }
}

Diagnosis diagnose(const Facts& facts, const HealInput& hearsay) {
    return Doctor(facts, hearsay).examine();
}

void check_saving(const Facts& facts, Diagnosis& diagnosis, const std::vector<std::string>& given_up) {
    for (const std::string& loser : diagnosis.losers) {
        const bool loses = std::ranges::any_of(
            diagnosis.unshared, [&](const DivergentWrites& one) { return one.node == loser && may_hold_writes(one); });
        if (!loses || std::ranges::find(given_up, loser) != given_up.end()) continue;
        for (const std::string_view command : {"PSYNC", "REPLCONF"}) {
            const Ability can = ability(*facts.find(loser), lower(command));
            if (can != Ability::missing && can != Ability::denied) continue;
            diagnosis.checks.push_back(
                {"save", Verdict::block, loser,
                 fmt::format("{} is {} there", command, can == Ability::denied ? "denied" : "renamed or disabled"),
                 "its own writes can be saved",
                 fmt::format("allow the command; or discard those writes: --give-up {}", loser), false, false});
            break;
        }
    }
}

}  // namespace redisctl::heal
