#include "doctor/examine.h"

#include "doctor/failover_readiness.h"
#include "health/crash_loop.h"
#include "health/findings.h"
#include "health/guard_presence.h"
#include "health/link_findings.h"
#include "health/lockout.h"
#include "health/unfinished_upgrades.h"
#include "kube/reads.h"
#include "session/left_changes.h"
#include "session/lost_data.h"
#include "session/operators.h"
#include "topology/data_difference.h"
#include "topology/findings.h"
#include "topology/pod_scripts.h"

#include <algorithm>
#include <map>

namespace redisctl {

namespace {

using failover::Facts;
using failover::Surroundings;

constexpr Millis examination_in{15'000};

// Pods and policies, all at once.
Surroundings look_around(Context& context, const Facts& facts) {
    Surroundings around;
    if (context.client() == nullptr || facts.instance.ns.empty()) return around;
    const Deadline deadline = Deadline::after(examination_in);
    kube::Client& client = *context.client();
    std::map<std::string, kube::Reading<kube::PodCondition>> readings;
    for (const kube::Pod* pod : facts.instance.pods)
        readings.emplace(pod->meta.name, kube::read_pod_condition(client, pod->meta.ns, pod->meta.name, deadline));
    const auto policies = kube::list_network_policies(client, facts.instance.ns);
    std::optional<kube::Reading<kube::FailoverWishes>> wishes;
    if (const std::string name = failover_name(facts.instance); !name.empty() && facts.picture.traits().has_operator())
        wishes = kube::read_failover_wishes(client, facts.instance.ns, name, deadline);
    for (auto& [name, reading] : readings) around.pods.emplace(name, kube::await(client, reading, deadline));
    around.policies = kube::await(client, *policies, deadline);
    if (wishes)
        if (auto read = kube::await(client, *wishes, deadline)) around.wishes = std::move(*read);
    return around;
}

// Those that answered, and we had nothing to log in with.
std::vector<std::string> open_nodes(Context& context, const Facts& facts) {
    std::vector<std::string> open;
    if (!context.globals().cert.empty()) return open;
    for (size_t i = 0; i < facts.nodes.size(); i++) {
        if (!facts.nodes[i].view) continue;
        const Result<std::optional<redis::Login>> login = context.login(facts.instance.nodes[i]);
        if (login && !*login) open.push_back(facts.instance.nodes[i].name);
    }
    return open;
}

// Two looks may see the same thing.
void add_new(std::vector<Finding>& all, std::vector<Finding> more) {
    const std::vector<Finding> known = all;
    for (Finding& one : more)
        if (std::ranges::none_of(known, [&](const Finding& other) {
                return other.code == one.code && other.instance == one.instance && other.node == one.node;
            }))
            all.push_back(std::move(one));
}

// `sentinel check` gives more reasons why no failover is possible than `status` does.
void add_sentinel_findings(std::vector<Finding>& findings, std::vector<Finding> more) {
    constexpr std::string_view code = "SENTINEL_CANNOT_FAIL_OVER";
    if (std::ranges::count(more, code, &Finding::code) > 0)
        std::erase_if(findings, [&](const Finding& one) { return one.code == code && one.needs_diagnosis; });
    add_new(findings, std::move(more));
}

// The deep comparison has seen the data again, so its findings replace those of the first observation.
void replace_data_findings(std::vector<Finding>& findings, std::vector<Finding> deep) {
    std::erase_if(findings, [](const Finding& finding) { return finding.code == "REPLICA_DATA_DIFFERS"; });
    add_new(findings, std::move(deep));
}

// The StatefulSet's pod template has the new image, which the hint needs.
void explain_unfinished_upgrades(Context& context, const Facts& facts, std::vector<Finding>& findings) {
    std::vector<Finding> explained = find_unfinished_upgrades(context, facts.instance, facts.picture);
    const auto is_unfinished = [](const Finding& finding) { return finding.code == "UPGRADE_UNFINISHED"; };
    if (std::ranges::any_of(explained, is_unfinished)) std::erase_if(findings, is_unfinished);
    add_new(findings, std::move(explained));
}

void examine_instance(Context& context, const Facts& facts, std::vector<Finding>& findings) {
    add_sentinel_findings(findings, facts.sentinel_findings);
    Surroundings around = look_around(context, facts);
    around.open_nodes = open_nodes(context, facts);
    const std::vector<health::FaultyLink> faulty = health::faulty_links(facts);
    add_new(findings, failover::find_about_condition(facts, around));
    replace_data_findings(findings, health::find_about_candidates(facts, faulty));
    explain_unfinished_upgrades(context, facts, findings);
    add_new(findings, health::find_abandoned_budget(context.client(), facts));
    topology::Findings about_scripts(facts.instance, facts.picture);
    topology::find_about_scripts(about_scripts, facts.instance, facts.picture);
    add_new(findings, about_scripts.take());
    health::explain_link_findings(facts, faulty, findings);
    add_new(findings, health::find_link_faults(facts, faulty, findings));
    add_new(findings, doctor::find_failover_obstacles(facts, findings));
}

bool has_trouble_to_diagnose(const topology::Picture& picture) {
    const auto asks_for_diagnosis = [](const Finding& finding) {
        return finding.needs_diagnosis || finding.code == "REPLICA_SYNCING";
    };
    const auto locks_out = [](const auto& one) { return one.error && health::may_be_lockout(*one.error); };
    return std::ranges::any_of(picture.findings, asks_for_diagnosis) || std::ranges::any_of(picture.nodes, locks_out) ||
           std::ranges::any_of(picture.sentinels, locks_out) ||
           std::ranges::any_of(picture.nodes, [&](const topology::NodePicture& node) {
               return !topology::doubt_about_data(picture, node).empty();
           });
}

}  // namespace

Result<observe::Observation> examine(Context& context) {
    // Keeps the connections open between the round trips.
    if (!context.wired()) context.begin_operation("doctor");
    TRY_ASSIGN(observe::Observation observed, observe::observe(context, {observe::Depth::measurements}));
    Look& seen = observed.roles;
    TRY(look_for_operator(context, seen.pictures, OperatorRights::reviewed));
    for (size_t i = 0; i < seen.pictures.size(); i++) {
        topology::Picture& picture = seen.pictures[i];
        health::explain_crash_loops(context, observed.instances[i].instance, picture);
        examine_instance(context, observed.instances[i], picture.findings);
        critical_first(picture.findings);
        topology::judge(picture);
    }
    add_lost_data_findings(context, seen);
    add_left_changes(context, seen);
    return observed;
}

Result<void> diagnose_trouble(Context& context, Look& seen) {
    for (size_t i = 0; i < seen.pictures.size(); i++) {
        topology::Picture& picture = seen.pictures[i];
        health::explain_crash_loops(context, seen.found.inventory.instances[i], picture);
        if (!has_trouble_to_diagnose(picture)) continue;
        Facts facts = observe::facts_of(seen.found.inventory.instances[i], picture);
        TRY(observe::add_details(context, facts));
        const std::vector<health::FaultyLink> faulty = health::faulty_links(facts);
        std::vector<Finding> about_data = health::find_about_candidates(facts, faulty);
        // What else differs is shown only as the possible cause of different data.
        if (std::ranges::count(about_data, "REPLICA_DATA_DIFFERS", &Finding::code) == 0) about_data.clear();
        replace_data_findings(picture.findings, std::move(about_data));
        health::explain_link_findings(facts, faulty, picture.findings);
        if (std::ranges::count(picture.findings, "UPGRADE_UNFINISHED", &Finding::code) > 0)
            explain_unfinished_upgrades(context, facts, picture.findings);
        critical_first(picture.findings);
        topology::judge(picture);
    }
    return {};
}

}  // namespace redisctl
