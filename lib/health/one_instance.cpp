#include "health/one_instance.h"

#include "changes/plan/journal.h"
#include "health/inspect.h"
#include "health/survey_redis.h"
#include "health/survey_sentinels.h"
#include "session/heard_sentinels.h"
#include "session/look.h"

#include <vector>

namespace redisctl {

namespace {

constexpr Millis survey_in{15'000};

// Nobody named them, and their connections are seen.
bool others_watch(const Context& context, const failover::Facts& facts) {
    if (!context.globals().without_kubernetes() || !context.globals().sentinels.empty()) return false;
    for (size_t i = 0; i < facts.nodes.size(); i++)
        if (const auto& company = facts.nodes[i].company;
            facts.instance.nodes[i].pod.empty() && company && !company->sentinels.empty())
            return true;
    return false;
}

std::vector<const fleet::Node*> those_that_answer(const failover::Facts& facts) {
    std::vector<const fleet::Node*> nodes;
    for (size_t i = 0; i < facts.nodes.size(); i++)
        if (facts.nodes[i].view && facts.instance.nodes[i].pod.empty()) nodes.push_back(&facts.instance.nodes[i]);
    return nodes;
}

}  // namespace

Result<OneInstance> one_instance(Context& context) {
    TRY_ASSIGN(Look seen, look_at_one(context));
    OneInstance one;
    one.facts.instance = std::move(seen.found.inventory.instances.front());
    one.facts.picture = std::move(seen.pictures.front());
    one.found = std::move(seen.found);
    return one;
}

Result<void> survey(Context& context, OneInstance& one, const failover::AccessNeeded& needed) {
    const Deadline deadline = Deadline::after(survey_in);
    TRY(failover::survey_redis(context.loop(), context.fleet(), one.facts, context.connection_name(), deadline));
    if (others_watch(context, one.facts)) {
        TRY_ASSIGN(const bool heard,
                   hear_sentinels(context, those_that_answer(one.facts), one.facts.instance.sentinels));
        if (heard) {
            TRY_ASSIGN(one, one_instance(context));
            return survey(context, one, needed);
        }
    }
    TRY(failover::survey_sentinels(context.fleet(), one.facts, deadline));
    // An emergency has no time for it, and no master to compare with.
    if (one.facts.master.empty() || one.facts.view_of(one.facts.master)) TRY(health::inspect(context, one.facts));
    if (!context.client()) return {};
    TRY(failover::survey_kubernetes(*context.client(), one.found.inventory.pods, needed, one.facts, deadline));
    one.facts.kubernetes->services_error = one.found.services_error;
    Result<std::string>& holder = one.facts.kubernetes->lock_holder;
    if (holder && changes::has_ended_harmlessly(context.environment(), *holder)) holder->clear();
    return {};
}

}  // namespace redisctl
