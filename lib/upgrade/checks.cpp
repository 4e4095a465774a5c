#include "upgrade/checks.h"

#include "base/text.h"
#include "failover/pre_checks_parts.h"
#include "redis/rdb_version.h"
#include "topology/home.h"
#include "topology/system.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace redisctl {

namespace {

using changes::Check;

// What is known to have run with the image that the set is to have.
std::optional<redis::Release> release_of(const UpgradedSet& set, const std::optional<UpgradeRecord>& record) {
    const auto known = [&](const kube::PreviousSet& one) {
        return one.set == set.rollout.set.meta.name && one.image == set.image && !one.version.empty();
    };
    if (set.begun && known(set.previous)) return redis::Release{set.previous.server, set.previous.version};
    if (!record) return std::nullopt;
    const auto found = std::find_if(record->sets.begin(), record->sets.end(), known);
    if (found == record->sets.end()) return std::nullopt;
    return redis::Release{found->server, found->version};
}

std::string shown(const redis::Release& release) {
    const auto format = redis::rdb_version_of(release);
    return fmt::format("{} {} (RDB {})", release.server, release.version,
                       format ? std::to_string(*format) : std::string("unknown"));
}

class UpgradeJudge {
  public:
    explicit UpgradeJudge(const UpgradeQuestion& question) : q_(question) {}

    std::vector<Check> all() {
        checks_ = q_.gates;
        for (Check& check : checks_) {
            check.overridable = check.name == findings_check;
            if (check.is_ok()) check.hint.clear();
        }
        if (q_.gates.empty())
            checks_.push_back({"master", changes::verdict_if(!q_.facts.picture.master.empty()), "",
                               q_.facts.picture.master.empty() ? "unknown" : q_.facts.picture.master,
                               "known, and agreed on by nodes, Sentinels and Services",
                               topology::way_to_one_master(q_.facts.picture.system)});
        home();
        rollout();
        rdb_version();
        failover::check_lock(q_.facts, checks_);
        permissions();
        return std::move(checks_);
    }

  private:
    // A replica that restarts follows the pod that its chart makes the master, whoever is the master now.
    void home() {
        const std::string home = topology::home_pod(q_.facts.instance, q_.facts.picture.system);
        if (home.empty() || q_.gates.empty()) return;
        const bool at_home = q_.facts.picture.master == home;
        checks_.push_back({"home", changes::verdict_if(at_home), q_.facts.picture.master,
                           at_home ? "on the chart's default pod" : "not on " + home,
                           "on the chart's default pod, because pods that restart follow that pod",
                           at_home ? "" : Hint("return-home").text()});
    }

    void rollout() {
        if (q_.gates.empty()) return;
        for (const UpgradedSet& set : q_.sets) {
            const kube::StatefulSet& one = set.rollout.set;
            // Under OnDelete new settings wait for somebody who replaces the pods.
            const bool waits_for_us = q_.replaces_all && set.rollout.strategy.find("OnDelete") != std::string::npos &&
                                      one.ready_replicas == one.replicas;
            const bool ok = one.settled() || waits_for_us;
            checks_.push_back(
                {"rollout", changes::verdict_if(ok), one.meta.name,
                 fmt::format("{} of {} pods ready, {} with the newest revision", one.ready_replicas, one.replicas,
                             one.updated_replicas),
                 "none running",
                 ok ? "" : Hint::kubectl("rollout status", "statefulset/" + one.meta.name, "-n", one.meta.ns).text()});
        }
    }

    // A replica syncs from the master by an RDB, and a server that has a volume loads what the one before wrote there.
    void rdb_version() {
        for (const topology::NodePicture& node : q_.facts.picture.nodes) {
            const kube::Pod* pod = pod_of(q_.facts.instance, node.name);
            if (!node.view || pod == nullptr) continue;
            for (const UpgradedSet& set : q_.sets) {
                if (set.rollout.set.meta.name != set_of(*pod) || image_of(q_.sets, *pod) == set.image) continue;
                const std::optional<redis::Release> reader = release_of(set, q_.record);
                if (reader) compare(*reader, set, node);
            }
        }
    }

    void compare(const redis::Release& reader, const UpgradedSet& set, const topology::NodePicture& node) {
        const bool master = node.name == q_.facts.picture.master;
        if (!master && !set.rollout.set.has_volume_claims) return;
        const redis::Release writer{node.view->server, node.view->version};
        const std::optional<bool> can = redis::can_load(reader, writer);
        checks_.push_back(
            {"rdb-version", changes::verdict_if(can), node.name, fmt::format("{} runs {}", node.name, shown(writer)),
             fmt::format("a version that {} can load{}", shown(reader),
                         master ? ", because replicas sync from the master" : ", from its volume"),
             can.value_or(false)
                 ? ""
                 : fmt::format("install {} beside it, then restore the backup from before the upgrade: {}", set.image,
                               Hint("restore rdb"))});
        // A replica's volume can be emptied by hand, and what is not known may be known to somebody else.
        checks_.back().overridable = !master || !can;
    }

    void permissions() {
        std::vector<std::string> denied, rules;
        for (const std::vector<kube::Review>* reviews : {&q_.reviews, &q_.facts.kubernetes->reviews})
            for (const kube::Review& review : *reviews) {
                if (review.permission != kube::Permission::denied) continue;
                denied.push_back(fmt::format("{} {} {}", review.access.verb, review.access.resource, review.access.name));
                rules.push_back(kube::rbac_rule(review.access));
            }
        checks_.push_back({"permissions", changes::verdict_if(denied.empty()), "",
                           denied.empty() ? "all allowed" : fmt::format("denied: {}", fmt::join(denied, ", ")),
                           "all allowed",
                           denied.empty() ? "" : "add to the Role: " + fmt::format("{}", fmt::join(rules, " "))});
    }

    const UpgradeQuestion& q_;
    std::vector<Check> checks_;
};

}  // namespace

const std::vector<std::string_view>& overridable_upgrade_checks() {
    static const std::vector<std::string_view> names{findings_check, "rdb-version"};
    return names;
}

std::vector<Check> upgrade_checks(const UpgradeQuestion& question) {
    return UpgradeJudge(question).all();
}

}  // namespace redisctl
