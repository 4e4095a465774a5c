#include "rules/comparison.h"

#include "base/text.h"
#include "model/data_difference.h"
#include "rules/fixes.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <functional>
#include <iterator>
#include <map>

namespace redisctl::rules {

namespace {

using Harm = Difference::Harm;
using Kind = Difference::Kind;

class Comparison {
  public:
    Comparison(const InstanceState& state, const std::string& master, const std::string& candidate)
        : state_(state),
          hints_(state),
          master_name_(master),
          name_(candidate),
          master_(state.inspected(master)),
          candidate_(state.inspected(candidate)) {}

    std::vector<Difference> run() {
        compare_data();
        if (master_ == nullptr || candidate_ == nullptr) return std::move(found_);
        compare_evictions();
        compare_features();
        if (master_->users && candidate_->users)
            for (const auto& [name, user] : *master_->users)
                if (user.enabled) compare_user(name, user);
        return std::move(found_);
    }

  private:
    std::string full_resync() const { return hints_.command("resync-replica", name_, "--full"); }

    // One short command can empty a database, and one can be in flight at both readings. That needs a master that runs
    // such commands, and enough writes between the readings to create the keys again.
    bool flushes_can_explain(const redis::DataSummary& first, redis::DataSummary master,
                             redis::DataSummary replica) const {
        const auto has_run = [&](const char* name) { return redis::statistic_of(master_->info, name, "calls") > 0; };
        if (!has_run("cmdstat_flushdb") && !has_run("cmdstat_flushall")) return false;
        master.offset = std::max(master.offset, replica.offset);
        replica.offset = first.offset;
        return !model::compare_keys(master, replica);
    }

    static const redis::DataSummary& first_data(const NodeState& node) {
        return node.first_view && node.first_view->data ? *node.first_view->data : *node.view->data;
    }

    // Under live writes no two readings have the same offset. A difference then counts if a later pair of readings
    // shows it too, by which time the replica has applied all that the master had at the first.
    void compare_data() {
        const NodeState* replica = state_.node(name_);
        const NodeState* master = replica ? model::linked_master(state_, *replica) : nullptr;
        if (master == nullptr || master->name != master_name_) return;
        const redis::DataSummary& first = first_data(*master);
        std::optional<model::KeyDifference> keys = model::compare_keys(first, first_data(*replica));
        if (master_ != nullptr && candidate_ != nullptr)
            if (const auto theirs = redis::data_summary(master_->info), own = redis::data_summary(candidate_->info);
                theirs && own && redis::text_of(candidate_->info, "master_link_status") == "up") {
                const bool is_repeated = own->offset >= first.offset && !flushes_can_explain(first, *theirs, *own);
                const bool seen_before = keys && (keys->is_certain || is_repeated);
                keys = model::compare_keys(*theirs, *own);
                if (keys && seen_before) keys->is_certain = true;
            }
        if (keys && keys->is_certain)
            found_.push_back({Kind::data, keys->lacks_keys ? Harm::certain : Harm::likely, keys->text, full_resync()});
        if (std::string errors = model::replication_errors(*replica->view->data); !errors.empty())
            found_.push_back({Kind::replication_errors, Harm::likely, std::move(errors), full_resync()});
    }

    void compare_evictions() {
        if (candidate_->setting("replica-ignore-maxmemory") != "no" || candidate_->number("maxmemory") <= 0) return;
        const int64_t evicted = candidate_->counter("evicted_keys").value_or(0);
        found_.push_back({Kind::data, evicted > 0 ? Harm::likely : Harm::possible,
                          fmt::format("because replica-ignore-maxmemory is set to no, it {} keys that the master keeps",
                                      evicted > 0 ? fmt::format("has evicted {}", evicted) : "can evict"),
                          hints_.command("config set", "replica-ignore-maxmemory", "yes", "--node", name_) +
                              (evicted > 0 ? "\n" + full_resync() : "")});
    }

    void compare_features() {
        const auto needed = master_->number("databases"), available = candidate_->number("databases");
        if (needed && available && *available < *needed) {
            const bool in_use = std::ranges::any_of(redis::keys_by_database(master_->info), [&](const auto& database) {
                return parse_int(database.first.substr(2)) >= *available;
            });
            found_.push_back({Kind::features, in_use ? Harm::certain : Harm::possible,
                              fmt::format("its databases setting is {}, but the master's is {}: writes to "
                                          "higher-numbered databases end up in the wrong one",
                                          *available, *needed),
                              set_in_file(state_, name_, {fmt::format("databases {}", *needed)}) +
                                  (in_use ? "\n" + full_resync() : "")});
        }
        if (const auto modules = lacking_modules(*master_, *candidate_); !modules.empty())
            found_.push_back({Kind::features, Harm::likely,
                              printable(fmt::format("it lacks the modules {} (loadmodule)", fmt::join(modules, ", "))),
                              set_in_file(state_, name_, {"loadmodule PATH"})});
        compare_commands();
    }

    void compare_commands() {
        const std::vector<std::string> writes = lacking_commands(*master_, *candidate_);
        if (!same_version() && !writes.empty())
            found_.push_back(
                {Kind::features, Harm::likely,
                 printable(fmt::format("its version does not support {}, which clients have used on the master",
                                       upper(some_of(writes)))),
                 "upgrade it to the master's version"});
        if (!same_version()) return;
        for (const auto& [command, entry] : master_->commands) {
            const model::CommandEntry* there = candidate_->command(command);
            if (!entry.exists || there == nullptr || there->exists || command.find('|') != std::string::npos) continue;
            const bool has_skipped =
                std::ranges::count(writes, command) > 0 || candidate_->counter("unexpected_error_replies") > 0;
            const bool is_used =
                !entry.is_admin && redis::statistic_of(master_->info, "cmdstat_" + command, "calls") > 0;
            const std::string directive = "rename-command " + printable(upper(command));
            found_.push_back({Kind::features, has_skipped || is_used ? Harm::likely : Harm::possible,
                              fmt::format("it has {}, but the master does not", directive),
                              remove_from_file(state_, name_, directive) + (has_skipped ? "\n" + full_resync() : "")});
        }
    }

    bool same_version() const {
        const redis::ServerFacts master = redis::server_facts(master_->info),
                                 candidate = redis::server_facts(candidate_->info);
        return master.server == candidate.server && master.version == candidate.version;
    }

    // Versions spell the same rules differently, so what they permit is compared. The most used commands come first.
    std::vector<std::string> lacking_rules(const redis::AclUser& expected, const redis::AclUser& actual) const {
        std::multimap<int64_t, std::string, std::greater<>> by_calls;
        for (const auto& [command, entry] : master_->commands)
            if (entry.exists)
                by_calls.emplace(redis::statistic_of(master_->info, "cmdstat_" + command, "calls"), command);
        std::vector<std::string> rules;
        for (const auto& [calls, command] : by_calls)
            for (const redis::AclSelector& needed : expected.selectors)
                if (const model::CommandEntry* there = candidate_->command(command);
                    there != nullptr && there->exists &&
                    redis::rules_permit(needed.commands, command, master_->command(command)->categories))
                    for (std::string& rule : actual.lacks(command, there->categories, needed))
                        if (std::ranges::count(rules, rule) == 0) rules.push_back(std::move(rule));
        return rules;
    }

    void compare_user(const std::string& name, const redis::AclUser& expected) {
        const redis::AclUser* actual = candidate_->user(name);
        if (actual != nullptr && *actual == expected) return;
        const auto is_its_client = [&](const redis::ConnectedClient& client) {
            return client.user == name && client.is_application();
        };
        std::string_view usage;
        if (!master_->clients)
            usage = ", and the master's clients could not be listed";
        else if (std::ranges::any_of(*master_->clients, is_its_client))
            usage = ", and a client is connected to the master as this user";
        const auto add = [&](Harm harm, std::string_view what) {
            found_.push_back({Kind::users, usage.empty() ? Harm::possible : harm,
                              printable(fmt::format("the ACL user {} {}{}", name, what, usage)),
                              copy_user(hints_, name, master_name_), name});
        };
        if (actual == nullptr) return add(Harm::certain, "does not exist");
        if (!actual->enabled) return add(Harm::certain, "is disabled");
        const std::set<std::string>&needed = expected.password_hashes, &accepted = actual->password_hashes;
        if (!actual->no_password && (expected.no_password || !std::ranges::includes(accepted, needed)))
            return std::ranges::find_first_of(needed, accepted) == needed.end()
                       ? add(Harm::certain,
                             name == "default" ? "has a different password (requirepass)" : "has a different password")
                       : add(Harm::likely, "lacks one of the passwords it has on the master");
        if (const std::vector<std::string> rules = lacking_rules(expected, *actual); !rules.empty())
            return add(Harm::likely, "lacks " + some_of(rules));
        if (same_version() && actual->selectors != expected.selectors)
            add(Harm::possible,
                fmt::format(R"(has the rules "{}" here, but "{}" on the master)", actual->rules, expected.rules));
    }

    const InstanceState& state_;
    const Findings hints_;
    const std::string &master_name_, &name_;
    const ProcessState *master_, *candidate_;
    std::vector<Difference> found_;
};

}  // namespace

std::vector<Difference> compare_with_master(const InstanceState& state, const std::string& master,
                                            const std::string& candidate) {
    return Comparison(state, master, candidate).run();
}

std::vector<std::string> lacking_modules(const ProcessState& master, const ProcessState& candidate) {
    std::vector<std::string> names;
    if (master.modules && candidate.modules)
        std::ranges::set_difference(*master.modules, *candidate.modules, std::back_inserter(names));
    return names;
}

std::vector<std::string> lacking_users(const ProcessState& master, const ProcessState& candidate) {
    std::vector<std::string> names;
    if (!master.users || !candidate.users) return names;
    for (const auto& [name, user] : *master.users)
        if (!candidate.users->contains(name)) names.push_back(name);
    return names;
}

std::vector<std::string> lacking_commands(const ProcessState& master, const ProcessState& candidate) {
    const auto lacks = [&](std::string_view name) {
        const model::CommandEntry *here = master.command(name), *there = candidate.command(name);
        return here != nullptr && here->writes && there != nullptr && !there->exists;
    };
    std::vector<std::string> names = redis::commands_run(master.info);
    // Redis 8.2 replicates HINCRBYFLOAT as HSETEX (src/t_hash.c hincrbyfloatCommand).
    std::erase_if(
        names, [&](const std::string& name) { return !lacks(name) && !(name == "hincrbyfloat" && lacks("hsetex")); });
    return names;
}

const std::vector<const char*>& implied_commands() {
    // What a master rewrites its clients' commands to, and what a failover by redisctl sends.
    static const std::vector<const char*> names{"select",    "multi",      "exec",       "set",        "del",
                                                "unlink",    "pexpireat",  "srem",       "hsetex",     "xclaim",
                                                "replicaof", "config|get", "config|set", "client|list"};
    return names;
}

const std::vector<const char*>& noticed_settings() {
    static const std::vector<const char*> names{"maxmemory",
                                                "notify-keyspace-events",
                                                "timeout",
                                                "client-output-buffer-limit",
                                                "databases",
                                                "proto-max-bulk-len",
                                                "client-query-buffer-limit",
                                                "maxmemory-clients",
                                                "tls-auth-clients"};
    return names;
}

}  // namespace redisctl::rules
