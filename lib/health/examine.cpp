#include "health/examine.h"

#include "health/findings.h"
#include "health/sentinel_look.h"
#include "health/survey_redis.h"
#include "health/unfinished_upgrades.h"
#include "kube/reads.h"
#include "session/left_changes.h"
#include "session/operators.h"
#include "topology/findings.h"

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
        if (std::none_of(known.begin(), known.end(), [&](const Finding& other) {
                return other.code == one.code && other.instance == one.instance && other.node == one.node;
            }))
            all.push_back(std::move(one));
}

Result<std::map<std::string, std::vector<Finding>>> council_findings(Context& context, const Look& seen) {
    std::map<std::string, std::vector<Finding>> by_instance;
    if (std::all_of(seen.pictures.begin(), seen.pictures.end(),
                    [](const topology::Picture& picture) { return picture.sentinels.empty(); }))
        return by_instance;
    TRY_ASSIGN(const SentinelLook council, look_at_sentinels(context));
    for (size_t i = 0; i < council.look.pictures.size(); i++)
        by_instance[council.look.pictures[i].full_name()] = council.findings(i);
    return by_instance;
}

// Errors: interrupted.
Result<std::vector<Finding>> condition_of(Context& context, const fleet::Instance& instance,
                                          const topology::Picture& picture) {
    Facts facts;
    facts.instance = instance;
    facts.picture = picture;
    TRY(failover::survey_redis(context.loop(), context.fleet(), facts, "redisctl:doctor",
                               Deadline::after(examination_in)));
    Surroundings around = look_around(context, facts);
    around.open_nodes = open_nodes(context, facts);
    std::vector<Finding> found = failover::find_about_condition(facts, around);
    for (Finding& finding : find_unfinished_upgrades(context, instance, picture)) found.push_back(std::move(finding));
    return found;
}

}  // namespace

Result<Look> examine(Context& context) {
    // Connections stay open: the survey asks over them.
    if (!context.wired()) context.begin_operation("doctor");
    TRY_ASSIGN(Look seen, look(context, LookFor::everything));
    TRY(look_for_operator(context, seen.pictures, OperatorRights::reviewed));
    TRY_ASSIGN(auto by_council, council_findings(context, seen));
    const std::vector<fleet::Instance>& instances = seen.found.inventory.instances;
    for (size_t i = 0; i < instances.size(); i++) {
        topology::Picture& picture = seen.pictures[i];
        TRY_ASSIGN(std::vector<Finding> condition, condition_of(context, instances[i], picture));
        add_new(picture.findings, std::move(by_council[picture.full_name()]));
        add_new(picture.findings, std::move(condition));
        critical_first(picture.findings);
        topology::judge(picture);
    }
    add_left_changes(context, seen);
    return seen;
}

}  // namespace redisctl
