#include "rebuild/rebuild_checks.h"

#include "base/text.h"
#include "failover/checks/pre_checks_parts.h"
#include "redis/info_fields.h"
#include "topology/emergency_findings.h"
#include "topology/surviving_data.h"

#include <fmt/core.h>

#include <algorithm>

namespace redisctl::rebuild {

namespace {

using changes::Check;
using failover::Facts;
using failover::Verdicts;

void check_damage(const std::string& node, const Result<redis::FatalLine>& fatal, FileAction action,
                  std::vector<Check>& checks) {
    const bool repairs = action == FileAction::repair;
    const Verdicts check(checks, "damage", node, repairs ? "a damaged AOF" : "a damaged AOF or RDB",
                         Hint("logs", node));
    if (!fatal) return check.unknown(fatal.error());
    const std::string quoted = fatal->text.empty() ? "its log is empty" : printable(fatal->text);
    if (repairs && fatal->damage == redis::DamagedFile::rdb)
        return check.hint("an RDB cannot be repaired; to sync from the master instead: " + Hint("rebuild", node))
            .block(quoted);
    check.good_if(fatal->damage != redis::DamagedFile::none, quoted);
}

Hint promote_replica_of(const Facts& facts, const std::string& node) {
    const std::string silent = topology::find_silent_master(facts.picture);
    return Hint("failover", topology::replace_master_arguments(silent.empty() ? node : silent));
}

std::string ways_without_source(const Facts& facts, const std::string& node, const Result<redis::FatalLine>& fatal) {
    std::string hint;
    const bool has_master = std::ranges::any_of(facts.picture.nodes, &topology::NodePicture::is_master);
    if (has_master)
        hint = "first restore one master that all follow: " + Hint("heal") + "\n";
    else if (std::ranges::any_of(facts.picture.nodes, &topology::NodePicture::is_replica))
        hint = "first promote a replica: " + promote_replica_of(facts, node) + "\n";
    if (fatal && fatal->damage == redis::DamagedFile::rdb)
        return hint + "an RDB cannot be repaired; to restore a backup after an empty start: " + Hint("backup list");
    return hint + "to repair a copy of its AOF instead: " + Hint("rebuild", node, "--repair");
}

// A Service that still selects the node, and not the master, has sent the last writes to it. Without Sentinels, a pod
// can start as a master with older data. Empty if there is no such Service.
std::string service_that_selects(const Facts& facts, const std::string& node, const std::string& master) {
    if (!facts.sentinels.empty()) return {};
    for (const topology::ServicePicture& service : facts.picture.services) {
        const auto selects = [&](const std::string& name) {
            return std::ranges::count(service.ready, name) + std::ranges::count(service.not_ready, name) > 0;
        };
        if (service.type == "master" && selects(node) && !selects(master)) return service.name;
    }
    return {};
}

void check_other_copy(const Facts& facts, const std::string& node, const Result<redis::FatalLine>& fatal,
                      std::vector<Check>& checks) {
    const Verdicts check(checks, "other-copy", node, "another node is the master, and has data",
                         ways_without_source(facts, node, fatal));
    const topology::NodePicture* source = source_for(facts, node);
    if (source == nullptr)
        return check.block(fmt::format("{} may hold the {} copy", node, facts.nodes.size() == 1 ? "only" : "newest"));
    const failover::NodeFacts& master = *facts.find(source->name);
    if (source->view->loading == true)
        return check.hint(Hint("wait", "--for", "healthy")).block("the master is loading");
    if (topology::find_emptied_master(facts.picture).master != nullptr)
        return check.hint(Hint("failover", topology::replace_master_arguments(source->name)))
            .block(source->name + " came back empty");
    if (const std::string service = service_that_selects(facts, node, source->name); !service.empty())
        return check
            .hint("copy its files from the volume, repair the copy with redis-check-aof --fix, and load it: " +
                  Hint("restore aof", "DIR", "--replace-all"))
            .block(fmt::format("Service {} still selects {}, so it may hold the newest copy", service, node));
    const int64_t keys = redis::count_keys(master.info);
    if (keys > 0) return check.good_if(true, fmt::format("{} has {}", source->name, counted(keys, "key")));
    check.hint("to keep the files, copy them from the pod's volume first")
        .block(fmt::format("{} is empty, so {} may hold the only copy", source->name, node));
}

// Without another master the node starts as one, and its replicas replace their data by what it has loaded.
void check_replica_data(const Facts& facts, const std::string& node, std::vector<Check>& checks) {
    std::vector<std::string> at_risk;
    for (size_t i = 0; i < facts.nodes.size(); i++) {
        const topology::NodePicture& other = facts.picture.nodes[i];
        const int64_t keys = redis::count_keys(facts.nodes[i].info);
        if (other.name == node || (facts.nodes[i].view && keys == 0 && facts.nodes[i].view->loading != true)) continue;
        at_risk.push_back(facts.nodes[i].view ? fmt::format("{} has {}", other.name, counted(keys, "key"))
                                              : other.name + " does not respond");
    }
    const bool has_master = std::ranges::any_of(facts.picture.nodes, &topology::NodePicture::is_master);
    Verdicts(checks, "replica-data", {}, fmt::format("no data that a sync from {} would overwrite", node),
             has_master ? Hint("heal") : promote_replica_of(facts, node))
        .block_if_any(at_risk, "none");
}

}  // namespace

const std::vector<std::string_view>& overridable_rebuild_checks() {
    static const std::vector<std::string_view> names{"damage", "other-copy", "replica-data"};
    return names;
}

const topology::NodePicture* source_for(const Facts& facts, const std::string& node) {
    const topology::NodePicture* master = facts.picture.node(facts.picture.master);
    return master != nullptr && master->name != node && master->is_master() ? master : nullptr;
}

std::vector<Check> rebuild_checks(const Facts& facts, const std::string& node, const Result<redis::FatalLine>& fatal,
                                  FileAction action) {
    std::vector<Check> checks;
    check_damage(node, fatal, action, checks);
    const bool has_source = source_for(facts, node) != nullptr;
    if (action == FileAction::set_aside) check_other_copy(facts, node, fatal, checks);
    if (!has_source) check_replica_data(facts, node, checks);
    for (Check& check : checks) check.overridable = true;
    // A full resync would overwrite the repaired file at once.
    if (action == FileAction::repair && has_source)
        Verdicts(checks, "no-master", {}, "no other master", Hint("rebuild", node))
            .block(facts.picture.master + " is the master");
    failover::check_cluster_mode(facts, checks);
    failover::check_lock(facts, checks);
    failover::check_permissions(facts.kubernetes->reviews, checks);
    return checks;
}

}  // namespace redisctl::rebuild
