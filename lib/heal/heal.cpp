#include "heal/heal.h"

#include "base/reasons.h"
#include "changes/executor/live_instance_client.h"
#include "changes/plan/same_system.h"
#include "failover/access_needed.h"
#include "failover/switch_input.h"
#include "heal/diagnosis.h"
#include "health/one_instance.h"
#include "health/survey_redis.h"
#include "redis/info_fields.h"
#include "session/journal_directory.h"
#include "session/node_names.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>
#include <vector>

namespace redisctl::heal {

namespace {

using changes::Plan;
using failover::Facts;

constexpr size_t journals_searched_by_heal = 20;

class Heal {
  public:
    Heal(Context& context, const HealRequest& request, changes::ChangeObserver& observer)
        : context_(context), request_(request), change_(context, "heal", observer), options_(request.options) {
        options_.operation = change_.id();
        options_.folder = changes::journal_folder(context.environment());
    }

    Result<Healed> run() {
        TRY_ASSIGN(OneInstance one, one_instance(context_));
        Facts& facts = one.facts;
        TRY(survey(context_, one, failover::access_for({})));
        change_.examined(facts.instance, facts.picture);
        if (const Error* denied = failover::denied_everywhere(facts)) return fail(*denied);
        changes::LiveInstanceClient world(context_.loop(), context_.fleet(), facts.instance, context_.client());
        TRY_ASSIGN(const HealInput hearsay, hear(world, facts));
        Diagnosis diagnosis = diagnose(facts, hearsay);
        if (!diagnosis.survivor.empty()) {
            facts.master = diagnosis.survivor;
            TRY(failover::survey_logins(context_.fleet(), facts, Deadline::after(Millis(5'000))));
            check_logins(facts, diagnosis);
            check_saving(facts, diagnosis, options_.give_up);
            look_at_routes(facts, diagnosis);
        }
        change_.result().to = diagnosis.survivor;
        if (diagnosis.healthy()) return Healed{change_.nothing_to_do(), {}};
        changes::Proposal proposal{.supersedes = std::move(superseded_)};
        if (diagnosis.loses()) proposal.consent.warning = "Recent writes can be lost. ";
        // A switch that only waits for a Service is idle too, but has changed nothing on the nodes.
        if (diagnosis.changes_servers()) proposal.abandoned = hearsay.record;
        TRY_ASSIGN(changes::Ended ended, change_.run(plan_heal(facts, diagnosis, options_), proposal));
        if (change_.is_dry_run()) return Healed{std::nullopt, way_on(facts, diagnosis)};
        return Healed{std::move(ended), {}};
    }

  private:
    Result<HealInput> hear(changes::InstanceClient& world, const Facts& facts) {
        HealInput hearsay;
        hearsay.keep = request_.keep;
        const std::vector<std::string> masters = masters_of(facts);
        for (const fleet::Stranger& stranger : facts.instance.strangers)
            if (stranger.node.name == request_.keep)
                return fail(ErrorCode::not_found, fmt::format("{} belongs to another system", request_.keep),
                            stranger.why, "redisctl status");
        if (!request_.keep.empty() && facts.find(request_.keep) == nullptr)
            return fail(unknown_node(request_.keep, facts.names()));
        for (const std::string& one : masters)
            for (const std::string& other : masters) {
                if (one == other) continue;
                TRY_ASSIGN(hearsay.unshared.emplace_back(), changes::read_unshared(world, one, other, options_.limits));
            }
        const changes::SystemId system = changes::system_of(facts.instance, facts.picture);
        // Recent switches name the previous values of temporary settings.
        std::vector<changes::Recorded> journals = changes::read_journals(
            context_.environment(), journals_searched_by_heal, &changes::JournalSummary::names_master);
        std::erase_if(journals, [](const changes::Recorded& one) { return !one.ended; });
        const std::vector<changes::Recorded> open = changes::read_open_journals(context_.environment());
        journals.insert(journals.begin(), open.begin(), open.end());
        for (changes::Recorded& recorded : journals) {
            if (!changes::concerns(recorded, system)) continue;
            if (!recorded.ended && both_masters(masters, recorded.plan)) {
                superseded_.push_back(recorded);
                recorded.ended = true;
            }
            hearsay.journals.push_back(std::move(recorded));
        }
        TRY_ASSIGN(hearsay.paused, paused_among(world, facts, masters));
        std::vector<std::string> answering = facts.names();
        std::erase_if(answering, [&](const std::string& name) { return facts.view_of(name) == nullptr; });
        hearsay.record = changes::read_switch_record(world, masters.empty() ? answering : masters);
        hearsay.record_is_running = hearsay.record && changes::is_running(world, answering, *hearsay.record);
        return hearsay;
    }

    // Such an operation cannot be resumed: which of the two is right is not for it to say.
    static bool both_masters(const std::vector<std::string>& masters, const Plan& plan) {
        const auto has = [&](const std::string& name) {
            return std::find(masters.begin(), masters.end(), name) != masters.end();
        };
        return plan.from != plan.to && has(plan.from) && has(plan.to);
    }

    // Only Valkey tells (INFO clients). Elsewhere a write that is queued and then discarded hangs like any other, and
    // changes nothing (redis src/server.c processCommand).
    static Result<std::vector<std::string>> paused_among(changes::InstanceClient& world, const Facts& facts,
                                                         const std::vector<std::string>& masters) {
        std::vector<std::string> paused;
        std::vector<changes::Ask> asks;
        for (const std::string& name : masters) {
            const failover::NodeFacts& node = *facts.find(name);
            const std::string reason = redis::text_of(node.info, "paused_reason");
            if (!reason.empty()) {
                if (reason != "none") paused.push_back(name);
                continue;
            }
            if (failover::at_least(node.view->version, "6.2") != true || node.view->loading == true) continue;
            asks.push_back({name, {{"MULTI"}, {"SET", "redisctl:probe:paused", "1"}, {"DISCARD"}}});
        }
        if (asks.empty()) return paused;
        const std::vector<changes::Answer> answers = world.ask(asks, Deadline::after(Millis(1'000)));
        for (size_t i = 0; i < answers.size(); i++) {
            if (answers[i]) continue;
            if (answers[i].error().code == ErrorCode::interrupted) return fail(answers[i].error());
            if (answers[i].error().reason == reasons::no_answer) paused.push_back(asks[i].node);
        }
        return paused;
    }

    // A Service or a label that leads elsewhere is a trouble of its own.
    static void look_at_routes(const Facts& facts, Diagnosis& diagnosis) {
        const changes::Plan plan = plan_heal(facts, diagnosis, {});
        for (const changes::Step& step : plan.steps) {
            if (const auto* patch = std::get_if<changes::PatchSelector>(&step.action))
                diagnosis.troubles.push_back(
                    fmt::format("Service {} does not route to {}", patch->service, diagnosis.survivor));
            if (const auto* annotate = std::get_if<changes::Annotate>(&step.action);
                annotate && annotate->values.begin()->second.empty())
                diagnosis.troubles.push_back(
                    fmt::format("Service {} has an outdated annotation: the master is on the chart's default pod",
                                annotate->service));
            if (const auto* label = std::get_if<changes::PatchLabel>(&step.action);
                label && step.id.starts_with("unlabel"))
                diagnosis.troubles.push_back(
                    fmt::format("pod {} has the master's label {}={}, but should not be the master", label->pod,
                                label->key, label->from));
        }
    }

    std::string way_on(const Facts& facts, const Diagnosis& diagnosis) const {
        if (!diagnosis.checks.empty()) return diagnosis.checks.front().hint;
        std::vector<std::string> more{"--apply"};
        if (diagnosis.loses()) more.insert(more.end(), {"--confirm", facts.picture.name});
        return context_.line_with(more);
    }

    Context& context_;
    const HealRequest& request_;
    changes::Change change_;
    HealOptions options_;
    std::vector<changes::Recorded> superseded_;
};

}  // namespace

Result<Healed> heal(Context& context, const HealRequest& request, changes::ChangeObserver& observer) {
    return Heal(context, request, observer).run();
}

}  // namespace redisctl::heal
