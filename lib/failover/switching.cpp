#include "failover/switching.h"

#include "changes/plan/engines.h"
#include "changes/plan/same_system.h"
#include "changes/runner/other_choice.h"
#include "failover/access_needed.h"
#include "failover/await_sentinels.h"
#include "failover/candidates.h"
#include "failover/election.h"
#include "failover/emergency_checks.h"
#include "failover/engine_choice.h"
#include "failover/planner.h"
#include "failover/pre_checks.h"
#include "failover/switch_input.h"
#include "health/one_instance.h"
#include "health/survey_sentinels.h"
#include "kube/ownership.h"
#include "session/identity.h"
#include "session/journal_directory.h"
#include "session/node_container.h"
#include "topology/home.h"
#include "topology/system.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>
#include <utility>

namespace redisctl {

namespace {

using changes::Mode;
using changes::Plan;
using failover::Facts;
using failover::SwitchOptions;

// A master that loads its data after a restart serves nobody, and its replicas would soon copy that older data.
Mode mode_of(const Facts& facts) {
    const redis::NodeView* master = facts.view_of(facts.master);
    return master && master->role == redis::Role::master && master->loading != true ? Mode::planned : Mode::emergency;
}

// The silent master that a Sentinel is replacing right now. Its successor must not be switched away from.
std::string being_replaced(const Facts& facts) {
    for (const topology::SentinelPicture& sentinel : facts.picture.sentinels)
        if (sentinel.master && redis::has_flag(sentinel.master->flags, "failover_in_progress") &&
            facts.view_of(sentinel.master_node) == nullptr)
            return sentinel.master_node;
    return {};
}

class Switch {
  public:
    Switch(Context& context, const std::string& command, SwitchOptions options, changes::ChangeObserver& observer,
           changes::TaskRun* parent)
        : context_(context),
          options_(std::move(options)),
          is_part_(parent != nullptr),
          change_(context, command, observer, parent) {
        options_.only_plan = change_.is_dry_run();
    }

    Result<changes::Ended> run() {
        TRY_ASSIGN(OneInstance one, one_instance(context_));
        TRY(survey(context_, one, failover::access_for(options_)));
        change_.examined(one.facts.instance, one.facts.picture);
        if (is_part_ && one.facts.kubernetes) one.facts.kubernetes->lock_holder = std::string();
        failover::find_lost_master(one.facts);
        const Facts& facts = one.facts;
        if (options_.accept_data_loss && failed_master_.empty()) failed_master_ = being_replaced(facts);
        if (!failed_master_.empty() && facts.master != failed_master_ && !facts.master.empty() &&
            mode_of(facts) == Mode::planned && failover::watched_by_sentinels(facts))
            return replaced_by_sentinels({facts.master, std::chrono::floor<Millis>(SteadyClock::now() - began_)});
        result_.from = facts.master;
        // What a killed switch leaves behind looks like a dead master, or like none.
        if (!is_part_ && (facts.master.empty() || mode_of(facts) == Mode::emergency)) {
            supersede(one.facts);
            const changes::SystemId about = identify(context_, facts.instance, facts.picture);
            std::set<std::string> superseded;
            for (const changes::Recorded& recorded : superseded_) superseded.insert(recorded.operation);
            if (const Result<void> clear = changes::none_unfinished(context_.environment(), about, superseded); !clear)
                return change_.refuse(clear.error());
        }
        if (const Error* denied = failover::denied_everywhere(facts)) return fail(*denied);
        if (facts.picture.traits().master_outside)
            return change_.refuse(
                {ErrorCode::refused, fmt::format("{} is in bootstrap mode: its master is external", result_.instance),
                 "the operator makes every node replicate from spec.bootstrapNode of the RedisFailover, so none can be "
                 "promoted",
                 "remove bootstrapNode from the RedisFailover: the operator then makes the oldest pod the master",
                 "BOOTSTRAP"});
        if (facts.master.empty()) {
            const std::optional<size_t> closed = failover::keeps_us_out(facts);
            return change_.refuse(
                {ErrorCode::refused, fmt::format("cannot determine which node of {} is the master", result_.instance),
                 facts.why_no_master,
                 closed ? facts.nodes[*closed].view.error().hint : topology::way_to_one_master(facts.picture.system),
                 "NO_MASTER"});
        }
        if (!options_.from.empty() && options_.from != facts.master)
            return change_.refuse({ErrorCode::refused,
                                   fmt::format("the master is {}, not {}", facts.master, options_.from), "",
                                   Hint("status"), "OTHER_MASTER"});
        if (options_.to_home) {
            TRY_ASSIGN(options_.promote, home_of(facts));
        }
        result_.mode = mode_of(facts);
        options_.through_services = context_.route() == "direct";
        options_.one_host = context_.globals().hosts.size() == 1 && context_.globals().sentinels.empty();
        result_.to = options_.promote;
        const bool is_good = options_.promote == facts.master || options_.emergency_only;
        if (is_good && result_.mode == Mode::planned) return change_.nothing_to_do();
        if (result_.mode == Mode::emergency && options_.planned_only)
            return change_.refuse(
                {ErrorCode::refused,
                 fmt::format("{} is unreachable, is loading its data, or is no longer a master", facts.master),
                 "a planned failover needs a running master",
                 "if it is really down: " + Hint("failover", "--accept-data-loss"), "MASTER_DEAD"});
        if (facts.lost_role && options_.promote == facts.master)
            return change_.refuse(
                {ErrorCode::refused,
                 fmt::format("{} was restarted and is no longer the master, and other nodes may have more data",
                             facts.master),
                 "", Hint("failover", "--dry-run"), "OLD_MASTER"});
        if (result_.mode == Mode::planned) {
            failover::probe_hellos(context_.fleet(), one.facts, Deadline::after(Millis(3'000)));
            return decide(facts);
        }
        failed_master_ = facts.master;
        if (may_have_died_just_now(facts)) return run_after_pause();
        if (const std::optional<failover::Awaited> awaited = to_wait_for(facts)) return after_sentinels(one, *awaited);
        if (awaits_replication_ping(facts)) return run_after_pause();
        return decide(facts);
    }

  private:
    Result<changes::Ended> run_after_pause() {
        TRY(context_.loop().pause(Deadline::after(look_again_in)));
        return run();
    }

    // What a switch had still to do when the master that it made died, this one does for the next; its guardian may be
    // at it, in vain.
    void supersede(Facts& facts) {
        superseded_.clear();
        const changes::SystemId system = identify(context_, facts.instance, facts.picture);
        for (changes::Recorded& recorded : changes::read_open_journals(context_.environment())) {
            if (!changes::concerns(recorded, system) || !changes::made_master(recorded, facts.master)) continue;
            for (failover::NodeFacts& node : facts.nodes)
                if (node.company) std::erase(node.company->operations, "redisctl:" + recorded.operation);
            superseded_.push_back(std::move(recorded));
        }
    }

    // A sign of life is up to three seconds old (a Sentinel's ping, a replica's last byte), and what the kubelet tells
    // of a container that was restarted a little more: in the first moment after its death a master is asked for again.
    bool may_have_died_just_now(const Facts& facts) {
        std::string heard_by;
        for (const failover::Evidence& one : failover::hear_evidence(facts)) {
            if (one.says_dead != failover::SaysDead::no) continue;
            if (one.witness == "redisctl") return false;
            heard_by = one.witness;
        }
        if (heard_by.empty() || options_.only_plan) return false;
        if (!signs_are_old_at_) {
            signs_are_old_at_ = Deadline::after(signs_get_old_in);
            context_.messages().note(fmt::format(
                "{} does not respond, but {} was in contact with it a moment ago; checking again for up to {} s",
                facts.master, heard_by, signs_get_old_in.count() / 1'000));
        }
        return !signs_are_old_at_->passed();
    }

    // An idle master sends its replicas only a PING every repl-ping-replica-period. A replica that has heard from it
    // since this command began proves that it runs, so there is nothing to wait for.
    bool awaits_replication_ping(const Facts& facts) {
        const std::optional<failover::OpenLink> link = failover::open_link(facts);
        const Millis waited = std::chrono::floor<Millis>(SteadyClock::now() - began_);
        if (!link || options_.only_plan || link->silent_for + Millis(2'000) < waited) return false;
        if (!std::exchange(awaits_ping_, true))
            context_.messages().note(fmt::format(
                "{} does not respond, but the link of {} is up; waiting up to {} s for its next replication ping",
                facts.master, link->replica, (link->limit - link->silent_for).count() / 1'000));
        return true;
    }

    // Nobody says that the master lives, and its Sentinels are about to replace it.
    std::optional<failover::Awaited> to_wait_for(const Facts& facts) const {
        if (options_.waited || options_.only_plan || !failover::watched_by_sentinels(facts)) return std::nullopt;
        for (const failover::Evidence& one : failover::hear_evidence(facts))
            if (one.says_dead == failover::SaysDead::no) return std::nullopt;
        return failover::outlook(facts).awaited;
    }

    Result<changes::Ended> after_sentinels(OneInstance& one, const failover::Awaited& awaited) {
        TRY_ASSIGN(const Waited waited, await_sentinels(context_, one, awaited));
        options_.waited = true;
        if (waited.master.empty()) {
            context_.messages().note(fmt::format("the Sentinels took no action for {:.1f} s: {}",
                                                 static_cast<double>(waited.took.count()) / 1000.0,
                                                 failover::outlook(one.facts).idle));
            return run();
        }
        return replaced_by_sentinels(waited);
    }

    Result<changes::Ended> replaced_by_sentinels(const Waited& waited) {
        result_.engine = changes::engines::sentinel;
        result_.to = waited.master;
        if (!options_.promote.empty() && options_.promote != waited.master)
            return change_.refuse(
                {ErrorCode::refused,
                 fmt::format("the Sentinels made {} the master, not {}", waited.master, options_.promote), "",
                 Hint("switchover", "--promote", options_.promote), "OTHER_MASTER"});
        context_.messages().note(fmt::format("the Sentinels made {} the master after {:.1f} s", waited.master,
                                             static_cast<double>(waited.took.count()) / 1000.0));
        result_.report.outcome = changes::Outcome::noop;
        result_.lost_reason =
            "the Sentinels performed the failover, so it is unknown which of the old master's last writes never "
            "reached a replica";
        return result_;
    }

    static Result<std::string> home_of(const Facts& facts) {
        std::string home = topology::home_pod(facts.instance, facts.picture.system);
        if (!home.empty()) return home;
        return fail(ErrorCode::refused, fmt::format("{} has no pod that always starts as master", facts.picture.name),
                    fmt::format("its deployment type is {}, which has no fixed master pod", facts.picture.system));
    }

    // With Sentinels, in the order of what clients notice least.
    void pick_engine(const Facts& facts, const std::string& target) {
        options_.engine = requested_engine_;
        engine_notes_.clear();
        if (!options_.engine.empty() || options_.hold || !failover::watched_by_sentinels(facts)) return;
        std::string why_not = failover::why_no_failover_command(facts, target, options_.overrides);
        if (!why_not.empty()) return engine_notes_.push_back("FAILOVER is not used: " + why_not);
        why_not = failover::why_no_hello(facts);
        if (why_not.empty()) {
            options_.engine = changes::engines::sentinel_ahead;
            return;
        }
        engine_notes_.push_back("a Sentinel performs the failover, because redisctl cannot notify the Sentinels: " +
                                why_not);
        if (!failover::speak_of_coordination(facts)) return;
        why_not = failover::why_no_coordination(facts, target, options_.overrides);
        if (!why_not.empty()) return engine_notes_.push_back("COORDINATED is not used: " + why_not);
        options_.engine = changes::engines::sentinel_coordinated;
    }

    Result<changes::Ended> decide(const Facts& facts) {
        failover::Choice choice = failover::choose(facts, options_, result_.mode);
        if (!choice.node) {
            if (choice.node.error().code == ErrorCode::not_found) return fail(choice.node.error());
            return change_.refuse(with_masters_error(facts, choice.node.error()));
        }
        // An emergency keeps the replica with the most data: only the user may decide to lose more.
        std::string passed_over;
        if (result_.mode == Mode::planned) {
            const auto checks_for = [&](const std::string& target) {
                pick_engine(facts, target);
                return failover::pre_checks(facts, options_, target);
            };
            TRY_ASSIGN(passed_over, failover::prefer_passing(choice, options_, checks_for));
        }
        result_.to = *choice.node;
        if (result_.mode == Mode::emergency && options_.promote.empty()) prefer_their_choice(facts, choice.scores);
        if (result_.mode == Mode::emergency && options_.hold)
            return change_.refuse(
                {ErrorCode::refused, "--hold needs a running master",
                 fmt::format("{} cannot pause writes: it is unreachable, is loading its data, or is no longer a master",
                             facts.master),
                 "omit --hold", "HOLD"});
        if (result_.mode == Mode::planned) pick_engine(facts, result_.to);
        TRY_ASSIGN(std::vector<changes::Check> checks, result_.mode == Mode::planned
                                                           ? failover::pre_checks(facts, options_, result_.to)
                                                           : failover::emergency_checks(facts, options_, result_.to));
        if (result_.mode == Mode::planned && !options_.only_plan) {
            TRY_ASSIGN(const bool again, settling_.look_again(context_, checks));
            if (again) return run();
        }
        Plan plan = plan_for(facts);
        plan.checks = std::move(checks);
        plan.candidates = std::move(choice.scores);
        if (!passed_over.empty()) plan.notes.push_back(passed_over);
        know_other_choices(facts, plan);
        const bool is_emergency = plan.mode == Mode::emergency;
        changes::Proposal proposal{.what = "the failover", .supersedes = std::move(superseded_)};
        if (!options_.move_services)
            proposal.expected_findings = {"MASTER_DISAGREEMENT", "ROLE_LABEL_MISMATCH", "SERVICE_ROUTES_TO_REPLICA"};
        if (is_emergency) proposal.consent.warning = "Recent writes can be lost. ";
        if (is_emergency && !options_.accept_data_loss)
            proposal.refusal = Error{ErrorCode::refused,
                                     fmt::format("{} {}, and a failover can lose its most recent writes", facts.master,
                                                 facts.lost_role ? "was restarted and is no longer the master"
                                                 : facts.view_of(facts.master) ? "is loading its data"
                                                                               : "is down"),
                                     plan.loss_reason, context_.line_with({"--accept-data-loss"}), "DATA_LOSS"};
        return change_.run(std::move(plan), proposal);
    }

    // Why nobody can take over may be a consequence: a master that is busy with a script, or wants another password.
    static Error with_masters_error(const Facts& facts, Error why) {
        const failover::NodeFacts* master = facts.find(facts.master);
        if (master == nullptr || master->view || master->view.error().code == ErrorCode::unreachable) return why;
        const Error& error = master->view.error();
        why.cause = fmt::format("{}: {}; {}", facts.master, error.message, why.cause);
        if (why.hint.empty()) why.hint = error.hint;
        return why;
    }

    // Of those that have the same data the one that a Sentinel takes by itself.
    void prefer_their_choice(const Facts& facts, const std::vector<changes::Score>& scores) {
        for (const failover::Election& one : failover::elections(facts))
            for (const changes::Score& score : scores)
                if (score.node == one.choice && score.eligible && score.points == scores.front().points) {
                    result_.to = one.choice;
                    return;
                }
    }

    static bool may_set_priorities(const Facts& facts) {
        return std::ranges::all_of(facts.nodes, [](const failover::NodeFacts& node) {
            const failover::Ability can = failover::ability(node, "config|set");
            return !node.view || (can != failover::Ability::missing && can != failover::Ability::denied);
        });
    }

    Plan plan_for_emergency(const Facts& facts, failover::SwitchInput input) const {
        if (!input.watch) return failover::plan_emergency(input, options_);
        const failover::Outlook seen = failover::outlook(facts);
        input.watch->leader = failover::promoter_of(seen, result_.to);
        const auto leader = std::ranges::find(seen.elections, input.watch->leader, &failover::Election::sentinel);
        input.watch->keep_others_out =
            leader != seen.elections.end() &&
            (leader->choice != result_.to || leader->fresh_choice != result_.to || (seen.quorum && seen.restless));
        // Left to choose by itself it would take another one.
        if (input.watch->keep_others_out && !may_set_priorities(facts)) input.watch->leader.clear();
        if (input.watch->leader.empty()) {
            input.notes.push_back(fmt::format(
                "no Sentinel can promote {}, so redisctl promotes it and notifies the Sentinels", result_.to));
            for (const failover::SentinelFacts& sentinel : facts.sentinels)
                if (!sentinel.word)
                    input.notes.push_back(
                        fmt::format("{} does not respond: if it comes back with stale state, it can change the master "
                                    "again; in that case run: {}",
                                    sentinel.name, Hint("failover")));
            return failover::plan_emergency(input, options_);
        }
        input.notes.push_back(seen.idle + "; the failover starts now");
        return failover::plan_emergency_by_sentinel(input, options_);
    }

    failover::SwitchInput cast_to(const Facts& facts, const std::string& target) const {
        failover::SwitchInput input = failover::switch_input_for(facts, target);
        input.command = result_.command;
        input.operation = change_.id();
        if (!options_.move_services) {
            input.services.clear();
            input.labels.clear();
            input.notes.push_back("Services and labels are not changed, because --keep-services is set");
        }
        return input;
    }

    // Where a Sentinel promotes, it may promote another one.
    void know_other_choices(const Facts& facts, Plan& plan) const {
        const changes::SentinelFailover* theirs = changes::sentinel_failover_of(plan);
        if (theirs == nullptr) return;
        std::vector<Plan> others;
        for (const std::string& other : plan.others) {
            failover::SwitchInput input = cast_to(facts, other);
            if (!input.watch) continue;
            input.watch->leader = theirs->sentinel;
            others.push_back(plan.mode == Mode::emergency ? failover::plan_emergency_by_sentinel(input, options_)
                             : theirs->coordinated        ? failover::plan_sentinel_coordinated(input, options_)
                                                          : failover::plan_sentinel(input, options_));
            others.back().context = context_.kube_context();
        }
        changes::add_other_choices(
            plan, std::move(others), options_.promote,
            fmt::format("{}/{}", changes::journal_directory(context_.environment()), change_.id()));
    }

    Plan plan_for(const Facts& facts) const {
        failover::SwitchInput input = cast_to(facts, result_.to);
        // GitOps controllers assign no roles. An API server that has just failed to answer is not waited for again.
        if (facts.kubernetes && facts.kubernetes->workloads)
            for (const kube::Owner& owner :
                 kube::read_ownership(*context_.client(), pods_running(facts.instance, facts.instance.nodes)).owners)
                if (!owner.is_gitops)
                    input.notes.push_back(fmt::format(
                        "{}, which may also assign roles and undo part of the failover; check again in a minute: {}",
                        owner.relation(), Hint("status")));
        if (result_.mode == Mode::emergency) return plan_for_emergency(facts, std::move(input));
        if (input.watch && options_.engine == changes::engines::sentinel_ahead)
            return failover::plan_failover_command(input, options_);
        if (input.watch && options_.engine == changes::engines::sentinel_coordinated)
            return failover::plan_sentinel_coordinated(input, options_);
        if (input.watch) {
            input.notes.insert(input.notes.end(), engine_notes_.begin(), engine_notes_.end());
            return failover::plan_sentinel(input, options_);
        }
        const std::string why_not = failover::why_no_failover_command(facts, result_.to, options_.overrides);
        if (options_.engine == changes::engines::fenced || (options_.engine.empty() && !why_not.empty())) {
            if (!why_not.empty()) input.notes.push_back("FAILOVER is not used: " + why_not);
            return failover::plan_fenced(input, options_);
        }
        return failover::plan_failover_command(input, options_);
    }

    Context& context_;
    SwitchOptions options_;
    const bool is_part_;
    changes::Change change_;
    changes::OperationResult& result_ = change_.result();
    static constexpr Millis look_again_in{300}, signs_get_old_in{5'000};
    const std::string requested_engine_ = options_.engine;
    std::vector<std::string> engine_notes_;
    const TimePoint began_ = SteadyClock::now();
    std::string failed_master_;  // as an earlier observation of this run found it
    bool awaits_ping_ = false;
    std::optional<Deadline> signs_are_old_at_;
    Settling settling_;
    std::vector<changes::Recorded> superseded_;
};

}  // namespace

Result<changes::Ended> switch_master(Context& context, const std::string& command, SwitchOptions options,
                                     changes::ChangeObserver& observer, changes::TaskRun* parent) {
    if (options.delete_old_pod && (!options.accept_data_loss || context.globals().without_kubernetes()))
        return fail(ErrorCode::usage, "--delete-old-pod works only in Kubernetes, with --accept-data-loss",
                    options.accept_data_loss ? "the instance runs on plain hosts" : "--accept-data-loss is not given");
    return Switch(context, command, std::move(options), observer, parent).run();
}

}  // namespace redisctl
