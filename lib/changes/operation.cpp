#include "changes/operation.h"

#include "backup/backup_save.h"
#include "base/interrupt.h"
#include "base/text.h"
#include "changes/final_state.h"
#include "changes/guardian.h"
#include "changes/instance_lock.h"
#include "changes/other_choice.h"
#include "changes/proof.h"
#include "changes/unfinished.h"
#include "locks/lease_lock.h"
#include "operations/clients.h"
#include "operations/divergent_writes.h"
#include "operations/live_instance_client.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <chrono>
#include <functional>
#include <memory>
#include <set>
#include <utility>

namespace redisctl {

namespace {

using failover::Outcome;
using failover::Plan;
using failover::StepReport;
using failover::StepStatus;

// The steps of one operation, as its observer hears of them.
class Teller final : public failover::Observer {
  public:
    Teller(ChangeObserver& observer, std::string operation) : observer_(observer), operation_(std::move(operation)) {}

    void on(const failover::Step& step, const StepReport& report) override {
        const std::optional<Millis> longest = failover::longest_wait(step);
        std::string what;
        if (report.status == StepStatus::started)
            what = longest ? fmt::format("{} (up to {} s): {}", step.id, (longest->count() + 999) / 1000, step.why)
                           : fmt::format("{}: {}", step.id, step.why);
        observer_.step(operation_, ++seq_, report, what);
        if (step.commits && report.status == StepStatus::done && after_commit) after_commit();
    }

    bool may_go_on(const failover::Step& step) override {
        std::string what = fmt::format("{}: {}", step.id, step.why);
        for (const std::string& line : failover::lines_of(step.action)) what += "\n  " + line;
        return observer_.may_go_on(what).has_value();
    }

    std::function<void()> after_commit;

  private:
    ChangeObserver& observer_;
    const std::string operation_;
    int seq_ = 0;
};

// The time is a measurement only if writes were seen blocked shortly before they were seen accepted.
void measure_outage(const failover::Readings& readings, OperationResult& result) {
    constexpr Millis resolution{100};
    if (!readings.window_opened || !readings.first_write) return;
    result.outage_ms = std::chrono::ceil<Millis>(*readings.first_write - *readings.window_opened).count();
    result.outage_is_bound =
        *readings.first_write - readings.last_blocked.value_or(*readings.window_opened) > resolution;
}

std::string kept_of(const failover::DivergentWrites& one) {
    const std::string kept = one.file.empty()           ? "not saved: " + one.reason
                             : failover::saved_all(one) ? "saved with all data of that node in " + one.file
                                                        : "saved in " + one.file;
    return fmt::format("{} that only {} had, {}", failover::amount_of(one), one.node, kept);
}

// Nobody was switched: what is lost is what the losers of a split had for themselves, read behind their fence.
void count_given_up(const Plan& plan, OperationResult& result) {
    for (const failover::DivergentWrites& planned : plan.unshared) {
        const auto& saved = result.report.readings.saved;
        const auto read = std::find_if(saved.begin(), saved.end(),
                                       [&](const failover::DivergentWrites& one) { return one.node == planned.node; });
        const failover::DivergentWrites& one = read == saved.end() ? planned : *read;
        if (one.writes == 0) continue;
        result.lost_bytes =
            result.lost_bytes && one.bytes ? std::optional(*result.lost_bytes + *one.bytes) : std::nullopt;
        result.lost_reason += (result.lost_reason.empty() ? "" : "; ") + kept_of(one);
    }
}

// No other node knows the old master any more, so on plain hosts the line has to name it.
std::string heal_with_all_nodes(const Plan& plan) {
    std::string line = "redisctl heal";
    if (!plan.ns.empty()) return line;
    line += fmt::format(" --host {} --host {}", plan.from, plan.to);
    for (const std::string& node : plan.others) line += " --host " + node;
    return line;
}

void measure(failover::InstanceClient& world, const Plan& plan, const FinalState& state, OperationResult& result) {
    const failover::Report& report = result.report;
    measure_outage(report.readings, result);
    const bool emergency = plan.mode == failover::Mode::emergency;
    const bool planned_switch = !plan.engine.empty() && !emergency;
    if (planned_switch && !report.committed && report.outcome != Outcome::refused && !state.confirmed) {
        result.lost_reason = fmt::format("it is not confirmed that {} has stayed the only master", plan.from);
        return;
    }
    // The pod of the dead master is gone, and nobody else can be asked. Where masters are brought together they were
    // read.
    if (report.committed && plan.from.empty() && emergency && plan.unshared.empty()) {
        result.lost_reason = plan.loss_reason;
        result.resyncs = failover::resyncs_since(world, plan);
        return;
    }
    if (!report.committed || plan.from.empty()) {
        if (report.outcome != Outcome::unknown) result.lost_bytes = 0;
        if (report.committed) {
            count_given_up(plan, result);
            result.resyncs = failover::resyncs_since(world, plan);
        }
        return;
    }
    result.proof = failover::prove(world, plan, report.readings);
    result.resyncs = result.proof->resyncs;
    result.lost_bytes = result.proof->lost_bytes();
    if (!result.lost_bytes)
        result.lost_reason = !plan.loss_reason.empty() ? plan.loss_reason
                                                       : "the last offset of the old master is unknown, because it "
                                                         "does not follow the new one by a partial resync";
    for (const failover::DivergentWrites& one : report.readings.saved)
        if (one.writes != 0) result.lost_reason = kept_of(one);
    if (planned_switch && !state.confirmed && report.outcome != Outcome::refused && result.lost_bytes == 0) {
        result.lost_bytes.reset();
        result.lost_reason = state.two_masters
                                 ? "two masters accept writes"
                                 : fmt::format("it is not confirmed that {} is the master for all clients", plan.to);
    }
    if (emergency && result.proof->resyncs[plan.from] == failover::Resync::none)
        result.report.warnings.push_back(
            Error{ErrorCode::refused, fmt::format("{} may be a second master when it comes back", plan.from),
                  plan.sentinels.empty()
                      ? "its own configuration decides its role, and two masters must not both accept writes"
                      : "the Sentinels demote it after about 10 s, and writes that it accepts until then are lost",
                  plan.sentinels.empty() ? heal_with_all_nodes(plan) : "redisctl status", "OLD_MASTER_AWAY"});
}

std::vector<std::string> achieved_by(const Plan& plan, const failover::Report& report) {
    std::vector<std::string> sentences;
    for (const failover::Step& step : plan.steps)
        for (const StepReport& done : report.steps)
            if (done.id == step.id && done.status == StepStatus::done && !step.achieved.empty())
                sentences.push_back(step.achieved);
    return sentences;
}

// A process that wrote a journal that is ours now has ended, and its lock with it. A colleague's on another machine is
// waited for.
failover::Takeover takeover_of(Context& context, const Operation& operation) {
    failover::Takeover takeover = takeover_of_dead(context);
    for (const failover::Recorded& one : operation.proposal.supersedes)
        takeover.dead.insert(one.holders.begin(), one.holders.end());
    if (operation.abandoned) takeover.operation = operation.abandoned->operation();
    if (!operation.recorded) return takeover;
    takeover.dead.insert(operation.recorded->holders.begin(), operation.recorded->holders.end());
    takeover.any = true;
    return takeover;
}

// A migration's new system is locked first: refused there, it leaves no plan on the old one's Lease.
Result<std::unique_ptr<failover::Lock>> lock_for(Context& context, failover::InstanceClient& world,
                                                 const Operation& operation) {
    failover::Takeover takeover = takeover_of(context, operation);
    std::string waited_for;
    // Who has let one Lease run out is not waited for at the other.
    if (takeover.wait)
        takeover.wait = [&waited_for, tell = takeover.wait](const std::string& holder) { tell(waited_for = holder); };
    const fleet::Instance& instance = *operation.instance;
    std::unique_ptr<failover::Lock> second;
    const auto other = std::ranges::find_if(instance.nodes, &fleet::Node::of_other_system);
    if (kube::Client* client = other == instance.nodes.end() ? nullptr : context.fleet().client_of(*other)) {
        const std::string holder = failover::holder_identity(context.environment(), operation.id);
        TRY_ASSIGN(second, failover::LeaseLock::acquire(*client, other->ns, instance.other_system, holder, takeover));
        if (!waited_for.empty()) takeover.dead.insert(waited_for);
    }
    TRY_ASSIGN(auto first, failover::lock_instance(world, context.environment(), context.client(), operation.plan,
                                                   operation.id, takeover));
    return second ? failover::both_locks(std::move(first), std::move(second)) : std::move(first);
}

// A fence without its redisctl refuses writes for ever, servers that hand over by themselves can hang, and Sentinels
// that were passed by, and not told, put somebody else in the new master's place.
bool is_guarded(const Plan& plan) {
    return plan.mode == failover::Mode::planned && !plan.from.empty() &&
           std::any_of(plan.steps.begin(), plan.steps.end(), [](const failover::Step& step) { return step.commits; });
}

// All is finished, with another master than the user named: to have that one is one more switch.
void tell_other_choice(const Plan& plan, OperationResult& result) {
    if (plan.wanted.empty() || plan.wanted == plan.to || result.report.outcome != Outcome::done) return;
    result.report.outcome = Outcome::incomplete;
    result.report.errors.push_back(Error{ErrorCode::conflict,
                                         fmt::format("the Sentinel promoted {}, not {}", plan.to, plan.wanted),
                                         "something changed replica-priority, which kept the Sentinel from choosing it",
                                         "redisctl switchover --promote " + plan.wanted, "OTHER_MASTER"});
}

std::vector<std::string> names_in(const fleet::Instance& instance) {
    std::vector<std::string> names;
    for (const std::vector<fleet::Node>* nodes : {&instance.nodes, &instance.sentinels})
        for (const fleet::Node& node : *nodes) names.push_back(node.name);
    return names;
}

// The guardian of such a one may be at it, and is waited for; as long as we hold its journal it does nothing.
Result<std::vector<failover::Journal>> take_superseded(const Environment& environment, const Operation& operation) {
    std::vector<failover::Journal> taken;
    for (const failover::Recorded& recorded : operation.proposal.supersedes) {
        Result<failover::Journal> journal = failover::Journal::reopen(environment, recorded.path, recorded.operation);
        if (!journal && journal.error().reason == failover::ended_meanwhile) continue;
        if (!journal) return fail(std::move(journal).error());
        taken.push_back(std::move(*journal));
    }
    return taken;
}

}  // namespace

OperationResult result_for(const Operation& operation) {
    OperationResult result;
    result.operation = operation.id;
    result.command = operation.plan.command;
    result.instance = operation.plan.instance;
    result.ns = operation.plan.ns;
    result.mode = operation.plan.mode;
    result.engine = operation.plan.engine;
    result.from = operation.plan.from;
    result.to = operation.plan.to;
    result.replica = operation.plan.replica;
    return result;
}

Error refused_by(const Context& context, std::string_view what, const std::vector<failover::Check>& checks) {
    Error error{ErrorCode::refused, fmt::format("{} is refused by: ", what), "", "", "CHECK_FAILED"};
    std::set<std::string> named;
    bool overridable = true;
    std::vector<std::string> overrides;
    for (const failover::Check& check : checks) {
        if (!failover::refuses(check)) continue;
        overridable = overridable && check.overridable;
        if (!named.contains(check.name)) overrides.insert(overrides.end(), {"--override", check.name});
        // One name may stand for several nodes.
        if (named.insert(check.name).second) error.message += (named.size() > 1 ? ", " : "") + check.name;
        error.cause += fmt::format("{}{}{}{}: {}, required: {}", error.cause.empty() ? "" : "; ", check.name,
                                   check.node.empty() ? "" : " of ", check.node, check.value, check.limit);
        if (error.hint.empty()) error.hint = check.hint;
    }
    if (overridable && !overrides.empty())
        error.hint += (error.hint.empty() ? "" : "\n") + context.line_with(overrides);
    return error;
}

OperationResult end_early(OperationResult result, const std::optional<Error>& why) {
    result.report.outcome = why ? Outcome::refused : Outcome::noop;
    if (why) result.report.errors.push_back(*why);
    result.lost_bytes = 0;
    return result;
}

Result<Agreement> agree_on(Context& context, const ShownPlan& shown, const Proposal& proposal,
                           ChangeObserver& observer) {
    const Plan& plan = shown.plan;
    if (!proposal.shown) TRY(observer.planned(shown, proposal.only_plan));
    if (std::ranges::any_of(plan.checks, failover::refuses))
        return Agreement{false, refused_by(context, proposal.what, plan.checks)};
    if (proposal.only_plan) return Agreement{};
    if (proposal.refusal) return Agreement{false, proposal.refusal};
    if (const Result<void> clear = none_unfinished(context.environment(), plan, proposal.supersedes); !clear)
        return Agreement{false, clear.error()};
    if (const Result<void> agreed = observer.agree(plan.instance, proposal.warning); !agreed)
        return Agreement{false, agreed.error()};
    return Agreement{true};
}

Result<Ended> ended_by_another(const failover::Recorded& recorded, Continue how) {
    const failover::Outcome wanted =
        how == Continue::forward ? failover::Outcome::done : failover::Outcome::rolled_back;
    if (recorded.outcome != failover::outcome_name(wanted)) return fail(failover::is_finished(recorded));
    Operation operation;
    operation.id = recorded.operation;
    operation.plan = recorded.plan;
    OperationResult result = result_for(operation);
    result.journal = recorded.path;
    result.report.outcome = wanted;
    result.achieved = {fmt::format("operation {} was already ended by another redisctl", recorded.operation)};
    return result;
}

Result<Ended> carry_out(Context& context, Operation operation, ChangeObserver& observer) {
    const auto refused = [&](const Error& error) { return end_early(result_for(operation), error); };
    if (operation.recorded) {
        if (const Result<void> agreed = observer.agree(operation.plan.instance, operation.proposal.warning); !agreed)
            return refused(agreed.error());
    } else {
        TRY_ASSIGN(const Agreement agreed, agree_on(context, {operation.plan}, operation.proposal, observer));
        if (agreed.refused) return refused(*agreed.refused);
        if (!agreed.given) return Ended();
    }

    Result<std::vector<failover::Journal>> superseded = take_superseded(context.environment(), operation);
    if (!superseded) return refused(superseded.error());

    std::optional<Guardian> guardian;
    if (is_guarded(operation.plan) && !Guardian::is_one(context.environment())) {
        auto started = Guardian::start(context, operation.id);
        if (!started) return refused(started.error());
        guardian.emplace(std::move(*started));
    }
    std::optional<failover::Journal> journal;
    if (operation.recorded) {
        auto reopened = failover::Journal::reopen(context.environment(), operation.recorded->path, operation.id);
        if (!reopened && reopened.error().reason == failover::ended_meanwhile) {
            TRY_ASSIGN(const failover::Recorded ended, failover::read_journal(operation.recorded->path));
            return ended_by_another(ended, operation.how);
        }
        if (!reopened) return refused(reopened.error());
        journal = std::move(*reopened);
    }
    failover::LiveInstanceClient world(context.loop(), context.fleet(), *operation.instance, context.client());
    world.save_by([&](const fleet::Node& node, const std::string& folder) {
        return save_all_of(context, *operation.instance, node, folder);
    });
    std::unique_ptr<failover::Lock> own;
    if (operation.lock == nullptr) {
        auto taken = lock_for(context, world, operation);
        if (!taken) return refused(taken.error());
        own = std::move(*taken);
    } else {
        operation.lock->note(failover::essence_of(operation.plan, operation.id));
    }
    failover::Lock* lock = own ? own.get() : operation.lock;
    world.hold(lock);
    // A command that an earlier run has sent must not arrive in the middle of this one.
    if (operation.recorded || operation.abandoned)
        failover::close_connections_named(
            world, names_in(*operation.instance),
            operation.abandoned ? operation.abandoned->connection : context.connection_name());
    if (!journal) {
        auto created = failover::Journal::create(context.environment(), operation.id, operation.plan);
        if (!created) return refused(created.error());
        journal = std::move(*created);
    }

    OperationResult result = result_for(operation);
    result.journal = journal->path();
    const Plan& plan = operation.plan;
    const bool is_switch = !plan.engine.empty();
    const std::string first_record_holder = plan.mode == failover::Mode::planned ? plan.from : plan.to;
    Teller teller(observer, operation.id);
    FinalState state;
    bool undone = false;
    {
        // The first Ctrl-C stops at the next safe point; the second leaves, and the journal says where.
        const interrupt::Patience patience(2);
        const auto store_record = [&](const std::string& master) {
            failover::store_switch_record(world, master, plan, context.connection_name());
        };
        if (is_switch && !operation.recorded) {
            store_record(first_record_holder);
            // What was written on a replica reaches the others only when it is written again on the new master.
            if (plan.mode == failover::Mode::emergency) teller.after_commit = [&] { store_record(plan.to); };
        }
        const std::set<std::string> begun = operation.recorded ? operation.recorded->intended : std::set<std::string>{};
        const auto final_offset = operation.recorded ? operation.recorded->final_offset : std::nullopt;
        result.report =
            operation.how == Continue::backward
                ? failover::undo(world, *journal, teller, plan, begun)
                : failover::execute_with_choice(world, *journal, teller, operation.plan, begun, final_offset);
        result.to = plan.to;
        undone = result.report.outcome == Outcome::rolled_back;
        if (is_switch) state = observe_final_state(world, plan, result.report);
        measure(world, plan, state, result);
        result.achieved = achieved_by(plan, result.report);
    }
    // An abort that comes too late leaves the operation to resume. One whose steps are all undone has nothing left to
    // do, whatever else has happened to the system.
    const bool too_late = operation.how == Continue::backward && result.report.committed;
    const bool over = undone || (!too_late && result.report.outcome != Outcome::incomplete &&
                                 result.report.outcome != Outcome::unknown);
    if (over) {
        const interrupt::Patience patience(3);
        const std::string& holder = result.report.committed ? plan.to : first_record_holder;
        if (is_switch) failover::remove_switch_record(world, holder, context.connection_name());
        if (is_switch && plan.mode == failover::Mode::emergency && holder != first_record_holder)
            failover::remove_switch_record(world, first_record_holder, context.connection_name());
        if (operation.abandoned && result.report.outcome == Outcome::done)
            (void)world.ask_one({plan.to, {{"DEL", failover::switch_record_key}}}, Millis(1'000));
    }
    // The watchdog continues as soon as the servers answer again, or if the user did not want to wait.
    if (guardian && !over && (interrupt::count() > 1 || !result.report.committed || state.urgent)) {
        guardian->take_over();
        context.messages().note("the background process of this change continues it: redisctl history");
    }
    if (over) tell_other_choice(operation.plan, result);
    // Killed between the two it is found done by a resume; the other way round its lock would keep everybody out.
    if (over) lock->note("");
    own.reset();
    if (over) {
        if (const Result<void> ended = journal->end(result_document(result)); !ended)
            result.report.warnings.push_back(ended.error());
        for (failover::Journal& one : *superseded)
            (void)one.end({{"outcome", "incomplete"}, {"clearedBy", operation.id}});
    }
    return result;
}

}  // namespace redisctl
