#include "upgrade/checks.h"

#include "base/text.h"
#include "checks/check_names.h"
#include "checks/drain_checks.h"
#include "checks/instance_checks.h"
#include "checks/verdicts.h"
#include "kube/revision.h"
#include "model/home.h"
#include "model/system.h"
#include "redis/rdb_version.h"
#include "rules/hook_client.h"
#include "upgrade/safeguards.h"
#include "upgrade/spotahome_rollout.h"

#include <fmt/format.h>

#include <algorithm>

namespace redisctl {

namespace {

using changes::Check;

constexpr const char* hooks_check = "hooks";

// The release that is known to have run with the set's target image.
std::optional<redis::Release> release_of(const UpgradedSet& set, const std::optional<UpgradeRecord>& record) {
    const auto known = [&](const kube::PreviousSet& one) {
        return one.set == set.rollout.set.meta.name && one.image == set.image && !one.version.empty();
    };
    if (set.begun && known(set.previous)) return redis::Release{set.previous.server, set.previous.version};
    if (!record) return std::nullopt;
    const auto found = std::ranges::find_if(record->sets, known);
    if (found == record->sets.end()) return std::nullopt;
    return redis::Release{found->server, found->version};
}

std::string shown(const redis::Release& release) {
    const auto format = redis::rdb_version_of(release);
    return fmt::format("{} {} (RDB {})", release.server, release.version,
                       format ? std::to_string(*format) : std::string("unknown"));
}

// A replica that restarts follows the pod that its chart makes the master, whoever is the master now.
void check_home_pod(const UpgradeQuestion& question, std::vector<Check>& checks) {
    const std::string home = model::home_pod(question.state, question.state.system);
    // An unknown master fails the check "master".
    if (home.empty() || question.gates.empty() || question.state.masters.agreed.empty()) return;
    const bool at_home = question.state.masters.agreed == home;
    checks.push_back({"home", changes::verdict_if(at_home), question.state.masters.agreed,
                      at_home ? "on the chart's initial master pod" : "not on " + home,
                      "the master must be on the chart's initial master pod (restarted pods replicate from that pod)",
                      at_home ? "" : Hint("return-home").text()});
    // The master cannot return to a broken pod. Its restart attaches it to the master, and then switches back.
    if (at_home || !question.named || !question.named->was_broken(home)) return;
    const bool is_repair = question.named->replaces(home);
    if (is_repair) checks.back().verdict = changes::Verdict::warn;
    checks.back().hint = is_repair ? "" : Hint("restart", home).text();
}

// A working pod would get the revision that the rollout may be stuck on. A broken one has nothing to lose.
void check_rollout_for_named(const NamedRestart& named, const kube::StatefulSet& set, std::vector<Check>& checks) {
    const failover::Verdicts rollout(
        checks, failover::check_names::rollout, set.meta.name, "no rollout in progress",
        Hint::kubectl("rollout status", "statefulset/" + set.meta.name, "-n", set.meta.ns));
    if (!kube::has_pending_rollout(set)) return rollout.good_if(true, "none");
    const std::string value = fmt::format("{} of {} pods have the newest revision", set.updated_replicas, set.replicas);
    if (!named.replaces_only_broken_pods()) return rollout.block(value);
    rollout.hint("to prevent that, first set the StatefulSet's updateStrategy to OnDelete")
        .warn(value + "; once all are Ready, Kubernetes replaces the others, the master without a planned failover");
}

// With a RollingUpdate, Kubernetes replaces outdated pods itself, and recreates those below a partition as they were.
bool is_left_to_kubernetes(const UpgradeQuestion& question, const kube::StatefulSet& set) {
    const auto is_outdated = [&](const kube::Pod* pod) {
        return set_of(*pod) == set.meta.name && kube::is_outdated(*pod, set);
    };
    return question.only_outdated && set.update_strategy != "OnDelete" &&
           std::ranges::any_of(question.state.pods, is_outdated);
}

void refuse_rolling_update(const kube::StatefulSet& set, std::vector<Check>& checks) {
    const Hint patch = Hint::kubectl("patch statefulset", set.meta.name, "-n", set.meta.ns, "--type=merge", "-p",
                                     R"({"spec":{"updateStrategy":{"type":"OnDelete","rollingUpdate":null}}})");
    checks.push_back({failover::check_names::rollout, changes::Verdict::block, set.meta.name,
                      "the update strategy is RollingUpdate, so Kubernetes decides when its pods are replaced",
                      "the update strategy OnDelete", "set it in the source, or for now: " + patch});
}

void check_sets_settled(const UpgradeQuestion& question, std::vector<Check>& checks) {
    if (question.gates.empty()) return;
    for (const UpgradedSet& set : question.sets) {
        const kube::StatefulSet& one = set.rollout.set;
        if (is_left_to_kubernetes(question, one)) {
            refuse_rolling_update(one, checks);
            continue;
        }
        if (question.named) {
            check_rollout_for_named(*question.named, one, checks);
            continue;
        }
        // Under OnDelete, new settings take effect only when the pods are replaced.
        const bool waits_for_us = question.replaces_all && set.rollout.strategy.find("OnDelete") != std::string::npos &&
                                  one.ready_replicas == one.replicas;
        const bool ok = one.settled() || waits_for_us;
        checks.push_back(
            {"rollout", changes::verdict_if(ok), one.meta.name,
             fmt::format("{} of {} pods ready, {} with the newest revision", one.ready_replicas, one.replicas,
                         one.updated_replicas),
             "no rollout in progress",
             ok ? "" : Hint::kubectl("rollout status", "statefulset/" + one.meta.name, "-n", one.meta.ns).text()});
    }
}

Check rdb_version_check(const redis::Release& reader, const UpgradedSet& set, const NodeState& node, bool master) {
    const redis::Release writer{node.view->server, node.view->version};
    const std::optional<bool> can = redis::can_load(reader, writer);
    Check check{
        "rdb-version",
        changes::verdict_if(can),
        node.name,
        fmt::format("{} runs {}", node.name, shown(writer)),
        fmt::format("a version whose RDB format {} can load{}", shown(reader),
                    master ? ", because replicas sync from the master"
                           : ", because the node reloads its data from its volume on restart"),
        can.value_or(false)
            ? ""
            : fmt::format("install {} as a separate instance, then restore the backup from before the upgrade: {}",
                          set.image, Hint("restore rdb", "BACKUP", "--instance", "NAME"))};
    // The user can empty a replica's volume by hand, and may know what redisctl could not determine.
    check.overridable = !master || !can;
    return check;
}

// A tag such as "8" may stand for any release of that major version.
bool is_known_not_to_load(const redis::Release& tag, const redis::Release& writer) {
    if (tag.version.find('.') != std::string_view::npos) return redis::can_load(tag, writer) == false;
    constexpr int most_minor_versions = 20;
    bool is_known = false;
    for (int minor = 0; minor < most_minor_versions; minor++) {
        const std::string version = fmt::format("{}.{}", tag.version, minor);
        const std::optional<bool> can = redis::can_load({tag.server, version}, writer);
        if (can == true) return false;
        is_known = is_known || can.has_value();
    }
    return is_known;
}

// For an image that has not run yet. Its tag may be wrong, so the check can be overridden.
std::optional<Check> tag_version_check(const UpgradedSet& set, const NodeState& node) {
    const std::optional<redis::Release> tag = release_in_tag(set.image);
    const redis::Release writer{node.view->server, node.view->version};
    if (!tag || !is_known_not_to_load(*tag, writer)) return std::nullopt;
    const Hint move = redis::only_number_differs(*tag, writer) ? Hint("migrate start", "--to-instance", "NAME")
                                                               : Hint("restore rdb", "BACKUP", "--instance", "NAME");
    return Check{.name = "rdb-version",
                 .verdict = changes::Verdict::block,
                 .node = node.name,
                 .value = fmt::format("{} runs {}, whose data files {} {} cannot load", node.name, shown(writer),
                                      tag->server, tag->version),
                 .limit = "an image that can load the present data",
                 .hint = fmt::format("install {} as a separate instance, then move the data: {}", set.image, move),
                 .overridable = true};
}

// A replica syncs from the master by an RDB, and a server that has a volume loads what the one before wrote there.
void check_rdb_versions(const UpgradeQuestion& question, std::vector<Check>& checks) {
    for (const NodeState& node : question.state.nodes) {
        const kube::Pod* pod = pod_of(question.state, node.name);
        if (!node.view || pod == nullptr) continue;
        for (const UpgradedSet& set : question.sets) {
            if (set.rollout.set.meta.name != set_of(*pod) || image_of(question.sets, *pod) == set.image) continue;
            const std::optional<redis::Release> reader = release_of(set, question.record);
            const bool master = node.name == question.state.masters.agreed;
            if (!master && !set.rollout.set.has_volume_claims) continue;
            if (reader)
                checks.push_back(rdb_version_check(*reader, set, node, master));
            else if (std::optional<Check> by_tag = tag_version_check(set, node))
                checks.push_back(std::move(*by_tag));
        }
    }
}

// nullopt if the image's name does not tell. A tag such as "8" stands for the latest release of that major version.
std::optional<bool> verifies_names(const std::string& image) {
    const std::optional<redis::Release> tag = release_in_tag(image);
    if (!tag) return std::nullopt;
    const std::string version = fmt::format("{}.99", tag->version);
    return redis::is_same_or_later({tag->server, version}, rules::first_to_verify_names);
}

// The certificate may have the names that the hooks dial, so the check can be overridden.
void check_hooks(const UpgradeQuestion& question, std::vector<Check>& checks) {
    const std::vector<std::string> pods = rules::pods_with_name_dependent_hooks(question.state);
    if (pods.empty()) return;
    for (const UpgradedSet& set : question.sets) {
        const auto gets_image = [&](const kube::Pod* pod) {
            return set_of(*pod) == set.rollout.set.meta.name && image_of(question.sets, *pod) != set.image;
        };
        const std::optional<bool> verifies = verifies_names(set.image);
        if (verifies == false || std::ranges::none_of(question.state.pods, gets_image)) continue;
        checks.push_back({.name = hooks_check,
                          .verdict = verifies ? changes::Verdict::block : changes::Verdict::warn,
                          .node = set.rollout.set.meta.name,
                          .value = fmt::format("{}: with Redis {} or later, the hooks may reject the TLS certificate",
                                               some_of(pods), rules::first_to_verify_names.version),
                          .limit = "hooks that work in the new image, because no pod becomes the master without them",
                          .hint = "first print and deploy the values again: " + Hint("harden"),
                          .overridable = true});
        return;
    }
}

}  // namespace

const std::vector<std::string_view>& overridable_upgrade_checks() {
    static const std::vector<std::string_view> names{
        findings_check,     "rdb-version", backup_check, hooks_check, drain::check_names::remaining_replicas,
        operator_check_name};
    return names;
}

std::vector<Check> upgrade_checks(const UpgradeQuestion& question) {
    std::vector<Check> checks;
    // First, because a refusal shows the first hint, and a master away from home also fails the check of the findings.
    check_home_pod(question, checks);
    for (Check check : question.gates) {
        check.overridable = check.name == findings_check;
        if (check.is_ok()) check.hint.clear();
        // If the master is restarted, the checks of the switch cover its target.
        const bool is_about_replicas = check.name != findings_check && check.name != "master";
        if (question.named && is_about_replicas && refuses(check)) check.verdict = changes::Verdict::warn;
        // Versions differ after an interrupted rollout of a new image, which this restart finishes.
        if (question.only_outdated && check.name == "versions" && refuses(check))
            check.verdict = changes::Verdict::warn;
        checks.push_back(std::move(check));
    }
    if (question.gates.empty())
        checks.push_back({"master", changes::verdict_if(!question.state.masters.agreed.empty()), "",
                          question.state.masters.agreed.empty() ? "unknown" : question.state.masters.agreed,
                          "all nodes, Sentinels and Services must agree on the master",
                          model::way_to_one_master(question.state.system)});
    check_sets_settled(question, checks);
    if (question.named) question.named->add_checks(question.state, question.sets, checks);
    check_rdb_versions(question, checks);
    check_hooks(question, checks);
    failover::check_lock(question.state, checks);
    std::vector<kube::Review> reviews = question.state.kubernetes->reviews;
    reviews.insert(reviews.begin(), question.reviews.begin(), question.reviews.end());
    failover::check_permissions(reviews, checks);
    return checks;
}

}  // namespace redisctl
