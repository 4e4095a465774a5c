#include "session.h"

#include "failover/decision.h"
#include "heal/diagnosis.h"
#include "heal/heal.h"
#include "heal/heal_planner.h"
#include "observation.h"
#include "runner/continuation.h"
#include "runner/final_state.h"
#include "runner/plan_run.h"
#include "runner/recheck.h"
#include "runner/watchdog.h"

#include <fmt/core.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <functional>
#include <utility>

#include <unistd.h>

namespace redisctl::simulation {

namespace {

using namespace changes;

class AfterEachStep final : public ChangeObserver {
  public:
    AfterEachStep(bool is_guard, std::function<void()> action) : is_guard_(is_guard), action_(std::move(action)) {}
    bool keeps_watching() const override { return is_guard_; }
    void step(const std::string&, int, const StepReport& report, const std::string&) override {
        if (report.status != StepStatus::started) action_();
    }

  private:
    bool is_guard_;
    std::function<void()> action_;
};

std::unexpected<Error> refusal(std::string message, std::string hint) {
    return fail(ErrorCode::refused, std::move(message), "", std::move(hint));
}

Result<void> passes(const std::vector<Check>& checks) {
    const auto failed = std::ranges::find_if(checks, refuses);
    if (failed == checks.end()) return {};
    const auto hinted =
        std::ranges::find_if(checks, [](const Check& one) { return refuses(one) && !one.hint.empty(); });
    return refusal(failed->name + ": " + failed->value, hinted == checks.end() ? "" : hinted->hint);
}

size_t vouched_master(const Plan& plan) {
    return node_at(plan.from.empty() ? plan.to : plan.from).value();
}

}  // namespace

Result<Proposed> Session::plan_failover(failover::SwitchOptions options) {
    const TimePoint began = SteadyClock::now();
    failover::SwitchRequest request{std::move(options), "failover", "simulated"};
    request.file_prefix = saved_directory() + "/simulated";
    failover::SwitchProgress progress;
    for (;; client_.model.advance(Millis(1'000))) {
        InstanceState state = observe_model(client_);
        failover::leave_out_fenced_masters(state, request.options);
        failover::find_failed_master(state, request.options);
        const bool closes_open = open_ && made_master(read_operation(), state.masters.current);
        if (open_ && !closes_open) return refusal("an operation is unfinished", Hint("resume"));
        progress.elapsed = std::chrono::floor<Millis>(SteadyClock::now() - began);
        if (progress.first_master.empty()) progress.first_master = state.masters.current;
        TRY_ASSIGN(failover::Decision next, failover::decide(state, request, progress));
        if (const auto* refuse = std::get_if<failover::decision::Refuse>(&next)) return fail(refuse->why);
        if (auto* execute = std::get_if<failover::decision::Execute>(&next)) {
            TRY(passes(execute->plan.checks));
            const bool is_emergency = execute->plan.mode == Mode::emergency;
            return Proposed{std::move(state), std::move(execute->plan), is_emergency, closes_open};
        }
        if (const auto* retry = std::get_if<failover::decision::Retry>(&next))
            progress.first_retry.try_emplace(retry->reason, progress.elapsed);
        else if (std::holds_alternative<failover::decision::AwaitSentinels>(next))
            request.options.waited = true;
        else
            return refusal("nothing to do", "");
    }
}

Result<Proposed> Session::plan_heal(const std::string& keep, heal::HealOptions options) {
    InstanceState state = observe_model(client_);
    heal::HealInput input;
    input.keep = keep;
    const std::vector<std::string> masters = state.masters.claimed;
    TRY_ASSIGN(input.divergent_writes, heal::compare_masters(client_, state, options.limits));
    if (open_) {
        Recorded& recorded = input.journals.emplace_back(read_operation());
        recorded.ended = cannot_be_resumed(recorded, state);
    }
    input.record = read_switch_record(client_, masters.empty() ? state.names() : masters);
    const heal::Diagnosis diagnosis = heal::diagnose(state, input);
    TRY(passes(diagnosis.checks));
    if (diagnosis.survivor.empty()) return refusal("nothing to do", "");
    state.masters.current = diagnosis.survivor;
    options.operation = "simulated";
    options.directory = saved_directory();
    Plan plan = heal::plan_heal(state, diagnosis, options);
    const auto moves_service = [](const Step& step) { return std::holds_alternative<PatchSelector>(step.action); };
    if (diagnosis.healthy() && std::ranges::none_of(plan.steps, moves_service)) return refusal("nothing to do", "");
    const bool can_lose_writes = heal::needs_consent(state, diagnosis, options);
    return Proposed{std::move(state), std::move(plan), can_lose_writes, true, input.record};
}

std::string Session::run(const Proposed& proposed) {
    const Plan& plan = proposed.plan;
    last_outcome_ = Outcome::refused;
    const Result<void> unchanged = recheck_state(client_, proposed.state, plan, proposed.can_lose_writes);
    if (!unchanged) {
        last_result_ = {};
        last_result_.report.outcome = Outcome::refused;
        last_result_.report.errors = {unchanged.error()};
        return unchanged.error().hint;
    }
    if (proposed.closes_open_operation) close_operation();

    Model& model = client_.model;
    const size_t master = vouched_master(plan);
    // A plan may replace an elected master, if the user has confirmed it after that election.
    const bool knows_election = model.sentinels && node_at(proposed.state.masters.monitored) == model.sentinels->master;
    if (knows_election) model.sentinels->has_elected = false;
    model.masters_to_replace.clear();
    for (const std::string& name : proposed.state.masters.claimed) {
        const bool is_emptied = plan.mode == Mode::emergency && name == plan.from;
        if (plan.engine.empty() || is_emptied) model.masters_to_replace.insert(node_at(name).value());
    }
    if (plan.mode == Mode::emergency && !plan.from.empty() && proposed.state.view_of(plan.from) == nullptr) {
        // The user agrees to lose the writes that only the failed master has.
        Writes unreplicated = model.nodes.at(master).writes;
        for (size_t i = 0; i < model.nodes.size(); i++)
            if (i != master)
                std::erase_if(unreplicated,
                              [&](int write) { return std::ranges::binary_search(model.nodes[i].writes, write); });
        model.mark_expendable(unreplicated);
    }
    // The journal holds only the progress, because storing the plan would take most of the time.
    open_ = {plan, Journal::create(environment_, new_operation(), {}).value(), model.nodes.at(master).writes,
             model.acknowledged.at(master).size()};
    return run_steps(proposed.state, plan, std::nullopt, Continue::fresh, proposed.abandoned);
}

std::string Session::continue_operation(Continue how) {
    if (!open_) return {};
    const InstanceState state = observe_model(client_);
    Recorded recorded = read_operation();
    Result<Plan> plan = plan_to_continue(client_, state, recorded, true);
    if (!plan) return plan.error().hint;
    std::string hints = run_steps(state, std::move(*plan), recorded, how, std::nullopt);
    if (open_ && last_outcome_ != Outcome::refused) hints += "\n" + Hint("abort", "--forget");
    return hints;
}

void Session::run_watchdog() {
    if (!open_ || open_->plan.mode != Mode::planned || open_->plan.from.empty()) return;
    for (Millis backoff(1'000); open_ && backoff <= Millis(32'000); backoff *= 2) {
        const std::string command = Watchdog::command_for(read_operation());
        if (command.empty()) return;
        continue_operation(command == "resume" ? Continue::forward : Continue::backward);
        if (open_) client_.model.advance(backoff);
    }
}

void Session::close_operation() {
    std::error_code ignored;
    if (open_) std::filesystem::remove(open_->journal.path(), ignored);
    open_.reset();
}

std::string Session::status() {
    const InstanceState state = observe_model(client_);
    if (open_) {
        const bool new_master_died =
            state.view_of(state.masters.current) == nullptr && made_master(read_operation(), state.masters.current);
        return new_master_died ? Hint("failover", "--accept-data-loss") : Hint("resume");
    }
    std::string hints;
    const std::optional<SwitchRecord> record = read_switch_record(client_, state.masters.claimed);
    for (size_t i = 0; i < node_count; i++) {
        const NodeState& node = state.nodes[i];
        if (!node.view) continue;
        const NodeState& member = state.nodes[i];
        const bool has_leftover = !find_leftovers(member, node.view->run_id, *node.settings, record).empty();
        const bool was_promoted = record && record->to.is(member, node.view->run_id) && state.masters.agreed.empty();
        if (has_leftover || was_promoted) hints = Hint("heal");
    }
    for (const Finding& finding : state.findings) hints += fmt::format("\n{}: {}", finding.code, finding.hint);
    return hints;
}

std::string Session::saved_directory() const {
    return fmt::format("{}/saved-{}", environment_("XDG_STATE_HOME").value(), ::getpid());
}

// Writes from a backlog count as saved only once they are in a file.
void Session::read_saved_files() {
    constexpr std::string_view key_prefix = "key:";
    std::error_code missing;
    for (const auto& entry : std::filesystem::directory_iterator(saved_directory(), missing)) {
        Writes saved;
        std::ifstream file(entry.path());
        for (std::string word; file >> word;)
            if (word.starts_with(key_prefix)) saved.push_back(std::stoi(word.substr(key_prefix.size())));
        if (client_.is_traced) fmt::print("    {}: {} writes saved\n", entry.path().filename().string(), saved.size());
        client_.model.mark_expendable(saved);
    }
    if (!missing) std::filesystem::remove_all(saved_directory());
}

Recorded Session::read_operation() const {
    Recorded recorded = read_journal(open_->journal.path()).value();
    recorded.plan = open_->plan;
    return recorded;
}

std::string Session::run_steps(const InstanceState& state, Plan plan, const std::optional<Recorded>& resumed,
                               Continue how, const std::optional<SwitchRecord>& abandoned) {
    // A result is true if it was so after the last step: the final observation cannot see what happens after it.
    bool was_done = false, was_done_without_loss = false, was_rolled_back = false;
    const auto note_truth = [&] {
        was_done = false_claim(plan, Outcome::done, false).empty();
        was_done_without_loss = false_claim(plan, Outcome::done, plan.mode == Mode::planned).empty();
        was_rolled_back = false_claim(plan, Outcome::rolled_back, true).empty();
    };
    note_truth();
    AfterEachStep observer(is_guard, [&] {
        read_saved_files();
        note_truth();
    });
    OperationResult result;
    result.engine = plan.engine;
    const std::string connection = "redisctl:simulated";
    wants_watchdog_ = false;
    const StepsEnded ended =
        run_plan_steps({client_, observer, state, connection, open_->journal, resumed, how, abandoned}, plan, result);
    if (plan.engine.empty()) observe_master_afterwards(client_, state, false, result);
    last_outcome_ = result.report.outcome;
    last_result_ = result;
    claimed_no_loss_ = result.lost_bytes == 0;
    wants_watchdog_ = ended.needs_watchdog;

    // The runner's check for new findings follows these steps, and reports a second master after a heal.
    if (claimed_no_loss_) was_done = was_done_without_loss;
    const bool was_true = last_outcome_ == Outcome::done ? was_done : was_rolled_back;
    const std::string claim = was_true ? "" : false_claim(plan, last_outcome_, result.lost_bytes == 0);
    if (!claim.empty()) client_.model.violations.insert(fmt::format("{}, but {}", outcome_name(last_outcome_), claim));
    if (ended.is_over) close_operation();
    if (client_.is_traced) fmt::print("    {}, with the target {}\n", outcome_name(last_outcome_), plan.to);
    std::string hints;
    for (const Error& error : result.report.errors) {
        if (client_.is_traced) fmt::print("    error: {} ({})\n", error.message, error.cause);
        hints += error.hint + "\n";
    }
    return hints;
}

// Empty if the outcome is true of the model.
std::string Session::false_claim(const Plan& plan, Outcome outcome, bool claims_no_loss) const {
    const bool is_done = outcome == Outcome::done;
    const bool is_switch = !plan.engine.empty();
    const bool restores_master = outcome == Outcome::rolled_back && is_switch && plan.mode == Mode::planned;
    if (!is_done && !restores_master) return {};
    const Model& model = client_.model;
    const std::string& name = is_done ? plan.to : plan.from;
    const size_t index = node_at(name).value();
    const Node& master = model.nodes.at(index);
    // The runner's check for new findings, which is not simulated, reports a master that is down after a heal.
    if (!is_switch && master.is_down()) return {};
    if (!master.is_master()) return "the master is a replica";
    if (master.run_id != plan.baseline.run_ids.at(name)) return "the master was restarted";
    if (master.settings.at("min-replicas-to-write") == "1000") return "the master is fenced";
    if (claims_no_loss) {
        const Writes& acknowledged = model.acknowledged.at(vouched_master(plan));
        const auto since_start = std::span(acknowledged).subspan(open_->acknowledged_before);
        if (!std::ranges::includes(master.writes, open_->writes_before) ||
            !std::ranges::includes(master.writes, since_start))
            return "acknowledged writes are missing";
    }
    if (!is_switch) return {};
    for (const size_t other : model.masters()) {
        // The same check reports a node that was down during the planning. A guard's next poll fences any that is not
        // in the plan.
        const bool is_planned = plan.addresses.contains(name_of(model.platform, other));
        const bool has_started_since = model.nodes.at(other).started > open_->began;
        if (other != index && (is_planned || !(has_started_since || is_guard))) return "another node is a master";
    }
    if (model.sentinels && model.sentinels->master != index) return "the Sentinels report another node";
    for (const auto& [service, stored] : model.services)
        if (stored.pod != name) return "a Service selects another pod";
    return {};
}

}  // namespace redisctl::simulation
