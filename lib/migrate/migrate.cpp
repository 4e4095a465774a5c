#include "migrate/migrate.h"

#include "base/text.h"
#include "changes/exclusive.h"
#include "changes/unfinished.h"
#include "failover/access_needed.h"
#include "failover/await_sentinels.h"
#include "failover/pre_checks.h"
#include "health/one_instance.h"
#include "health/survey_redis.h"
#include "migrate/checks.h"
#include "migrate/copying.h"
#include "migrate/doors.h"
#include "migrate/lacking.h"
#include "migrate/led_systems.h"
#include "migrate/logins.h"
#include "migrate/places.h"
#include "migrate/plans.h"
#include "migrate/translation.h"
#include "migrate/watchers.h"
#include "operations/journal.h"
#include "operations/same_system.h"

#include <fmt/core.h>

#include <algorithm>
#include <iterator>
#include <memory>

namespace redisctl::migrate {

namespace {

using failover::Check;
using failover::Facts;
using failover::Plan;

std::string name_of(Verb verb) {
    switch (verb) {
        case Verb::start:
            return "migrate start";
        case Verb::move:
            return "migrate switch";
        case Verb::back:
            return "migrate back";
        case Verb::finish:
            return "migrate finish";
        case Verb::cancel:
            break;
    }
    return "migrate cancel";
}

class Migration {
  public:
    Migration(Context& context, const Options& options, Verb verb, ChangeObserver& observer)
        : context_(context), options_(options), observer_(observer), verb_(verb), id_(failover::new_operation()) {
        result_.command = name_of(verb);
    }

    Result<Ended> run() {
        TRY_ASSIGN(const Places places, places_of(context_, options_.target));
        context_.begin_operation(id_);
        TRY_ASSIGN(one_, one_instance(context_));
        Facts& facts = one_->facts;
        result_.instance = facts.picture.name;
        const failover::AccessNeeded needed = [&](const Facts& known) {
            std::vector<kube::Access> all = failover::access_needed(known, options_.of_switch);
            std::ranges::move(access_to_led(known), std::back_inserter(all));
            return all;
        };
        TRY(survey(context_, *one_, "redisctl:" + id_, needed));
        const Result<Sides> sides = sides_of(facts, places);
        if (!sides) return refused(sides.error());
        sides_ = *sides;
        // While both are masters the survey cannot know which one it is about.
        facts.master = sides_.stage == Stage::moved ? sides_.target : sides_.source;
        TRY(failover::survey_logins(context_.fleet(), facts, Deadline::after(Millis(5'000))));
        take_over_killed_start();
        switch (verb_) {
            case Verb::start:
                return start();
            case Verb::move:
                return move(Stage::follows, sides_.source, sides_.target);
            case Verb::back:
                return move(Stage::moved, sides_.target, sides_.source);
            case Verb::finish:
                return finish();
            case Verb::cancel:
                break;
        }
        return cancel();
    }

  private:
    OperationResult refused(const Error& why) const { return end_early(result_, why); }

    // It stands at another point than this command begins at.
    OperationResult not_now(const std::string& message, const std::string& next) {
        return refused({ErrorCode::refused,
                        message,
                        {},
                        next.empty() ? sides_.line("status") : sides_.line(next),
                        "MIGRATION_STAGE"});
    }

    Result<Ended> start() {
        result_.to = sides_.source;
        result_.replica = sides_.target;
        if (sides_.stage == Stage::follows) {
            return await_data(end_early(result_, std::nullopt));
        }
        if (sides_.stage == Stage::moved)
            return not_now(fmt::format("{} has taken over from {} already", sides_.target, sides_.source), "back");
        const Facts& facts = one_->facts;
        if (options_.relayed && (is_led(facts, sides_.source) || is_led(facts, sides_.target)))
            return refused({ErrorCode::refused, "a system of an operator cannot move through a relay",
                            "the operator lets all of its nodes follow the other system, and the relay leads only one",
                            "let the two systems reach each other, and omit --link", "LED"});
        const failover::NodeFacts& target = *facts.find(sides_.target);
        // A start that was killed while redisctl passed the copy on leaves it so.
        if (target.view->role != redis::Role::master)
            if (const Result<void> clear =
                    none_unfinished(context_.environment(), head_of(context_, facts.picture, result_.command));
                !clear)
                return refused(clear.error());
        start_.lending = lending_to(target, target.admitted_by_master, login_at(sides_.target));
        start_.over_tls = context_.globals().tls;
        start_.other_password = other_password();
        const Result<Lacking> lacking = lacking_in(context_, node(sides_.source), node(sides_.target));
        // As long as the copy takes.
        std::unique_ptr<Translation> translation;
        std::optional<Error> untranslated;
        const bool translated = needs_translation(facts, sides_);
        if (options_.relayed) {
            TRY_ASSIGN(start_.door, door_beside(node(sides_.target), fleet::door_to_old));
        } else if (translated) {
            auto begun = Translation::start(context_, node(sides_.source), node(sides_.target));
            if (begun)
                start_.copied_through = (translation = std::move(*begun))->address();
            else
                untranslated = begun.error();
        }
        std::vector<Check> checks = start_checks({facts, sides_, lacking, start_.lending, options_.replace_all,
                                                  translated ? &untranslated : nullptr, options_.relayed});
        TRY(failover::apply_overrides(checks, options_.of_switch.overrides, failover::overridable_checks()));
        Plan plan = plan_start(facts, sides_, start_);
        const int64_t keys = redis::count_keys(target.info);
        if (keys > 0)
            plan.notes.push_back(
                fmt::format("{} keys of {} are deleted, and no undo brings them back", keys, sides_.target));
        TRY_ASSIGN(Ended started, carry_out(std::move(plan), std::move(checks), "the start", keys > 0));
        if (started && translation && translation->error()) {
            std::vector<Error>& errors = started->report.errors;
            errors.insert(errors.begin(), *translation->error());
        }
        if (started && !started->report.steps.empty() && started->report.steps.back().id == "reached" &&
            started->report.steps.back().error)
            started->report.errors.front().hint =
                (start_.door ? "the relay has to run meanwhile: "
                             : "if no network leads there, redisctl can carry the replication: ") +
                sides_.line("relay");
        return await_data(std::move(started));
    }

    // It follows; now it copies everything, for as long as that takes.
    Result<Ended> await_data(Ended started) {
        using enum failover::Outcome;
        if (!started || options_.of_switch.only_plan) return started;
        failover::Report& report = started->report;
        if (report.outcome != done && report.outcome != noop) return started;
        const Result<Copy> copy =
            await_copy(context_, node(sides_.source), node(sides_.target), sides_, Deadline::after(options_.copied_in));
        if (!copy) {
            report.outcome = incomplete;
            report.errors.push_back(copy.error());
            return started;
        }
        started->achieved.push_back(*copy == Copy::complete ? sides_.target + " has all data" : "the copy goes on");
        started->achieved.push_back("next: " + sides_.line(*copy == Copy::complete ? "switch" : "status"));
        return started;
    }

    // The hand-over, there or back.
    Result<Ended> move(Stage wanted, const std::string& from, const std::string& to) {
        result_.from = from;
        result_.to = to;
        if (sides_.stage == Stage::apart)
            return not_now(fmt::format("{} does not follow {}", to, from), verb_ == Verb::back ? "" : "start");
        if (sides_.stage != wanted) return end_early(result_, std::nullopt);
        const bool led = is_led(one_->facts, to) || (verb_ == Verb::back && is_led(one_->facts, from));
        if (led) leave_out_led_sentinels(one_->facts);
        const Facts& facts = one_->facts;
        const failover::NodeFacts& next = *facts.find(to);
        MoveInput input{result_.command, id_, to, Lending::none, false, {}};
        if (sides_.door) {
            const uint16_t port = verb_ == Verb::back ? fleet::door_to_old : fleet::door_to_new;
            TRY_ASSIGN(input.door, door_beside(node(from), port));
            if (verb_ == Verb::move)
                input.forgetting = watchers_of(facts, from);
            else
                input.watching_again = told_to_forget_by(Verb::move);
            for (failover::SentinelFacts& sentinel : one_->facts.sentinels)
                sentinel.word = fail(ErrorCode::refused, "it forgets the master for the migration");
        }
        const std::optional<redis::Login> here = login_at(from), there = login_at(to);
        input.other_password = there && (!here || !(here->password == there->password));
        input.lending = lending_to(*facts.find(from), next.admits_master, here);
        if (verb_ == Verb::back)
            input.next = {"to try again: " + sides_.line("switch"),
                          "to give the migration up: " + sides_.line("cancel")};
        else
            input.next = {"the way back is open: " + sides_.line("back"),
                          "when no client is left behind: " + sides_.line("finish")};
        const std::string way_out = verb_ == Verb::back ? fmt::format("{} lacks data: stay with {}", to, from)
                                                        : sides_.line("cancel") + "\n" + sides_.line("start");
        failover::SwitchOptions options = options_.of_switch;
        if (failover::watched_by_sentinels(facts)) options.engine = engine_beside_sentinels(facts, to, options);
        TRY_ASSIGN(std::vector<Check> checks, switch_checks(facts, to, options, input.lending, way_out));
        if (!options.only_plan) {
            TRY_ASSIGN(const bool again, settling_.look_again(context_, checks));
            if (again) return run();
        }
        // It has barred all that follow one outside.
        if (led)
            std::erase_if(checks, [](const Check& check) {
                return check.name == "target-priority" || check.name == "sentinels";
            });
        if (sides_.door) std::erase_if(checks, [](const Check& check) { return check.name.starts_with("sentinels"); });
        return carry_out(plan_move(facts, input, options), checks, "the switch", false);
    }

    Result<Ended> finish() {
        if (sides_.stage == Stage::follows)
            return not_now(fmt::format("{} is still the master", sides_.source), "switch");
        if (sides_.stage == Stage::apart) return end_early(result_, std::nullopt);
        return carry_out(
            plan_finish(one_->facts, sides_, told_to_forget_by(Verb::start), own_settings(), lent_password()), {},
            "the end", false);
    }

    Result<Ended> cancel() {
        if (sides_.stage == Stage::moved)
            return not_now(fmt::format("{} is the master already", sides_.target), "back");
        if (sides_.stage == Stage::apart && superseded_.empty()) return end_early(result_, std::nullopt);
        Plan plan = plan_cancel(one_->facts, sides_, told_to_forget_by(Verb::start), own_settings(), lent_password());
        // It may still follow the address by which redisctl passed the copy on.
        for (const failover::Recorded& start : superseded_)
            for (const auto& [node, addresses] : start.plan.addresses)
                plan.addresses[node].insert(plan.addresses[node].end(), addresses.begin(), addresses.end());
        // It empties a replica. Where no start of it is known that may be one which was always the old system's.
        return carry_out(std::move(plan), {}, "the cancellation", !last(Verb::start));
    }

    Result<Ended> carry_out(Plan plan, std::vector<Check> checks, std::string_view what, bool loses) {
        plan.checks = std::move(checks);
        plan.context = context_.kube_context();
        plan.other = context_.other_system();
        Operation operation{id_, &one_->facts.instance, std::move(plan)};
        operation.proposal.what = what;
        operation.proposal.only_plan = options_.of_switch.only_plan;
        if (loses) operation.proposal.warning = fmt::format("The keys of {} are deleted. ", sides_.target);
        operation.proposal.supersedes = std::move(superseded_);
        return redisctl::carry_out(context_, std::move(operation), observer_);
    }

    // What a killed start has left is undone by a cancel as well as by its abort.
    void take_over_killed_start() {
        if (verb_ != Verb::cancel) return;
        const failover::SystemId system = failover::system_of(one_->facts.instance, one_->facts.picture);
        for (failover::Recorded& recorded : failover::read_all_journals(context_.environment()))
            if (failover::is_left(recorded) && !recorded.unreadable && failover::concerns(recorded, system) &&
                recorded.plan.command == name_of(Verb::start))
                superseded_.push_back(std::move(recorded));
    }

    const fleet::Node& node(const std::string& name) const {
        const Facts& facts = one_->facts;
        return facts.instance.nodes[*facts.index_of(name)];
    }

    std::optional<redis::Login> login_at(const std::string& name) const {
        Result<std::optional<redis::Login>> login = context_.login(node(name));
        return login ? *login : std::nullopt;
    }

    // The old system has one that the new one does not accept. Pods name their own; what a flag gives is offered to
    // both systems, so that nobody can tell whose it is.
    bool other_password() const {
        if (node(sides_.source).pod.empty() || node(sides_.target).pod.empty() || context_.globals().redis.given())
            return false;
        const auto source = login_at(sides_.source), target = login_at(sides_.target);
        return source && !source->password.empty() && target && !(source->password == target->password);
    }

    // The new system accepts it since the start of this migration; one that somebody else gave it stays.
    bool lent_password() const {
        const auto start = last(Verb::start);
        return start && start->intended.contains("second-password");
    }

    // As its journal has it; nullopt where that is on another machine.
    std::optional<failover::Recorded> last(Verb verb) const {
        const Facts& facts = one_->facts;
        const failover::SystemId system = failover::system_of(facts.instance, facts.picture);
        std::vector<Error> unreadable;
        for (failover::Recorded& recorded : failover::read_journals(context_.environment(), unreadable))
            if (recorded.plan.command == name_of(verb) && failover::concerns(recorded, system))
                return std::move(recorded);
        return std::nullopt;
    }

    // They are asked by name then, and nothing on the target leads to them any more.
    std::vector<failover::Monitor> told_to_forget_by(Verb verb) {
        const std::optional<failover::Recorded> change = last(verb);
        if (!change) return {};
        Facts& facts = one_->facts;
        std::vector<failover::Monitor> watchers = told_to_forget(*change);
        for (const failover::Monitor& one : watchers)
            if (const auto address = net::parse_host_port(one.node, 26379);
                address && std::ranges::find(facts.instance.sentinels, one.node, &fleet::Node::name) ==
                               facts.instance.sentinels.end())
                facts.instance.sentinels.push_back(fleet::host_node(*address, fleet::NodeKind::sentinel));
        return watchers;
    }

    // What each has of the other's is given back.
    std::vector<failover::Action> own_settings() const {
        const Facts& facts = one_->facts;
        const auto source = login_at(sides_.source), target = login_at(sides_.target);
        std::vector<failover::Action> back;
        if (auto action = giving_back(*facts.find(sides_.source), sides_.source, source, target))
            back.push_back(*action);
        if (auto action = giving_back(*facts.find(sides_.target), sides_.target, target, source))
            back.push_back(*action);
        if (const auto start = last(Verb::start))
            for (const failover::Step& step : start->plan.steps)
                if (step.id == "replicate-over-tls" && start->intended.contains(step.id))
                    back.insert(back.end(), step.undo.begin(), step.undo.end());
        return back;
    }

    Context& context_;
    const Options& options_;
    ChangeObserver& observer_;
    Verb verb_;
    std::string id_;
    std::optional<OneInstance> one_;
    Sides sides_;
    StartOptions start_;
    std::vector<failover::Recorded> superseded_;
    Settling settling_;
    OperationResult result_;
};

}  // namespace

Result<Ended> migrate(Context& context, const Options& options, Verb verb, ChangeObserver& observer) {
    return Migration(context, options, verb, observer).run();
}

}  // namespace redisctl::migrate
