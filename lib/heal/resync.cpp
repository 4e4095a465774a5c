#include "heal/resync.h"

#include "changes/plan/journal.h"
#include "failover/access_needed.h"
#include "heal/diagnosis.h"
#include "health/one_instance.h"
#include "health/survey_redis.h"
#include "session/node_names.h"
#include "topology/system.h"

#include <fmt/core.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace redisctl::heal {

namespace {

using changes::Check;
using failover::Facts;

Result<void> find_only_master(Facts& facts, const std::string& replica) {
    const std::vector<std::string> masters = masters_of(facts);
    const std::string to_one_master = topology::way_to_one_master(facts.picture.system);
    if (std::ranges::count(masters, replica) > 0)
        return fail({ErrorCode::refused, fmt::format("{} is a master", replica),
                     "as a replica it would lose its own data",
                     masters.size() > 1         ? to_one_master
                     : facts.names().size() > 1 ? "redisctl failover"
                                                : "",
                     "IS_MASTER"});
    if (masters.size() != 1)
        return fail({ErrorCode::refused, fmt::format("cannot tell which node of {} is the master", facts.picture.name),
                     masters.empty() ? "no node that answers is a master"
                                     : fmt::format("several nodes are masters: {}", fmt::join(masters, ", ")),
                     to_one_master, "NO_MASTER"});
    facts.master = masters.front();
    return {};
}

}  // namespace

Result<changes::Ended> resync_replica(Context& context, ResyncOptions options, changes::ChangeObserver& observer) {
    changes::Change change(context, "resync-replica", observer);
    options.operation = change.id();
    options.folder = changes::journal_folder(context.environment());
    TRY_ASSIGN(OneInstance one, one_instance(context));
    TRY(survey(context, one, failover::access_for({})));
    Facts& facts = one.facts;
    change.examined(facts.instance, facts.picture);
    change.result().replica = options.node;
    if (facts.find(options.node) == nullptr) return fail(unknown_node(options.node, facts.names()));
    if (const Result<void> found = find_only_master(facts, options.node); !found) return change.refuse(found.error());
    change.result().to = facts.master;
    TRY(failover::survey_logins(context.fleet(), facts, Deadline::after(Millis(5'000))));

    const std::vector<Check> checks = resync_checks(facts, options);
    // Without an answer of its own there is nothing to plan with.
    if (facts.view_of(options.node) == nullptr)
        return change.refuse(changes::refused_by(context, "the resync", checks));
    if (attached(facts, options)) return change.nothing_to_do();
    changes::Plan plan = plan_resync(facts, options);
    plan.checks = checks;
    changes::Proposal proposal{.what = "the resync"};
    if (gives_something_up(facts, options)) proposal.consent.warning = "Recent writes can be lost. ";
    return change.run(std::move(plan), proposal);
}

}  // namespace redisctl::heal
