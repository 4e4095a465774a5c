#include "guard_io.h"

#include "base/reasons.h"
#include "model/guard_timing.h"
#include "model/hardening.h"
#include "observation.h"

#include <fmt/core.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <stdexcept>
#include <utility>

#include <unistd.h>

namespace redisctl::simulation {

namespace {

output::Settings quiet_output() {
    output::Settings settings;
    settings.verbosity = output::Verbosity::quiet;
    return settings;
}

std::unexpected<Error> api_server_down() {
    return fail(ErrorCode::timeout, "the API server does not respond");
}

class HeldLock final : public changes::Lock {
  public:
    explicit HeldLock(Model& model) : model_(model) {}
    HeldLock(const HeldLock&) = delete;
    HeldLock& operator=(const HeldLock&) = delete;
    ~HeldLock() override { model_.is_locked_by_guard = false; }

    Result<void> check() override { return {}; }
    void note(const std::string&) override {}

  private:
    Model& model_;
};

// As runner/data_replacement does it, but the model goes on meanwhile.
class SaveJob final : public guard::Job {
  public:
    SaveJob(Model& model, guard::job::Save request, std::shared_ptr<int> running)
        : model_(model), request_(std::move(request)), running_(std::move(running)) {
        ++*running_;
    }
    SaveJob(const SaveJob&) = delete;
    SaveJob& operator=(const SaveJob&) = delete;
    ~SaveJob() override { --*running_; }

    std::optional<guard::JobResult> poll() override {
        Node& node = model_.nodes.at(node_at(request_.node).value());
        const Node& master = model_.nodes.at(node_at(request_.master).value());
        if (!node.responds() || !node.is_master()) return fail(ErrorCode::unreachable, "the connection was closed");
        if (!done_at_) {
            if (!master.responds()) return fail(ErrorCode::unreachable, "the master does not respond");
            begin(node, master);
        }
        if (SteadyClock::now() < *done_at_) return std::nullopt;
        model_.mark_expendable(saved_);
        if (!result_.file.empty()) {
            std::filesystem::create_directories(request_.directory);
            std::ofstream(result_.file) << "data";
        }
        return result_;
    }

  private:
    void begin(Node& node, const Node& master) {
        result_ = {request_.node, request_.master};
        const bool was_masters_history =
            !master.replid2.empty() && (node.replid == master.replid2 || node.replid2 == master.replid2);
        const bool has_backlog =
            node.backlog_start && was_masters_history && *node.backlog_start <= master.shared_with_replid2;
        done_at_ = SteadyClock::now();
        if (node.writes.empty() || has_backlog) {
            std::ranges::set_difference(node.writes, master.writes, std::back_inserter(saved_));
            result_.writes = std::ssize(saved_);
            result_.bytes = *result_.writes * std::ssize(stream_bytes(1));
            if (!saved_.empty()) result_.file = request_.directory + "/lost.resp";
            return;
        }
        model_.begin_full_resync(node);
        saved_ = node.writes;
        result_.file = request_.directory + "/saved.rdb";
        *done_at_ += model_.full_resync_time + model_.slow_save_time;
    }

    Model& model_;
    const guard::job::Save request_;
    const std::shared_ptr<int> running_;
    std::optional<TimePoint> done_at_;
    Writes saved_;
    changes::DivergentWrites result_;
};

class CopyJob final : public guard::Job {
  public:
    explicit CopyJob(bool is_store_silent) : is_store_silent_(is_store_silent) {}

    std::optional<guard::JobResult> poll() override {
        constexpr Millis six_attempts{360'000};
        if (!is_store_silent_) return guard::JobResult();
        if (SteadyClock::now() < began_ + six_attempts) return std::nullopt;
        return fail(ErrorCode::timeout, "the store does not respond");
    }

  private:
    const bool is_store_silent_;
    const TimePoint began_ = SteadyClock::now();
};

}  // namespace

SimulatedIo::SimulatedIo(SimulatedClient& client, const Environment& environment)
    : client_(client),
      model_(client.model),
      directory_(fmt::format("{}/guard-{}", environment("XDG_STATE_HOME").value(), ::getpid())),
      own_environment_([this](const char*) { return std::optional(directory_); }),
      session_(client, environment),
      messages_(quiet_output()) {
    session_.is_guard = true;
    client_.check_authority = [this] { return validity(); };
}

SimulatedIo::~SimulatedIo() {
    end_process();
}

void SimulatedIo::end_process() {
    model_.renew_lease = [] {};
    if (std::exchange(has_local_files_, false)) std::filesystem::remove_all(directory_);
}

bool SimulatedIo::is_api_up() const {
    return SteadyClock::now() >= std::max({client_.cut_until, client_.api_down_until, model_.api_down_until});
}

bool SimulatedIo::take_lease() {
    if (!is_api_up()) return false;
    next_record_ = stored_record_;
    renew();
    had_outage_ = false;
    model_.renew_lease = [this] {
        if (SteadyClock::now() >= renews_at_) renew();
    };
    return true;
}

void SimulatedIo::renew() {
    had_outage_ = had_outage_ || !validity();
    is_failing_ = !is_api_up();
    renews_at_ = SteadyClock::now() + (is_failing_ ? Millis(1'000) : guard::timing::lease_renewal);
    if (is_failing_) return;
    renewed_at_ = SteadyClock::now();
    stored_record_ = next_record_;
}

Result<void> SimulatedIo::validity() const {
    if (SteadyClock::now() >= renewed_at_ + guard::timing::lease_validity) return api_server_down();
    return {};
}

Result<void> SimulatedIo::check() {
    if (SteadyClock::now() >= renewed_at_ + changes::lock_confirmed_for) renew();
    return validity();
}

void SimulatedIo::store_now(const std::string& record) {
    next_record_ = record;
    renew();
}

Result<std::string> SimulatedIo::read_record() {
    TRY(client_.begin_api_request());
    return stored_record_;
}

// A sleep may always last longer than requested. So a guard that has done nothing polls only once a second.
Result<void> SimulatedIo::pause(Deadline until) {
    const bool has_acted = std::exchange(commands_at_last_pause_, client_.commands) != client_.commands;
    const Millis shortest(has_acted || until.passed() ? 50 : 1'000);
    model_.advance(std::max(until.left() + Millis(1), shortest));
    return {};
}

Result<const InstanceState*> SimulatedIo::observe() {
    // A reset counts as repaired only at the next poll, because a repair that fails undoes its patch of the Service.
    model_.is_selector_reset &= model_.selected() == 0;
    TRY(client_.begin_api_request());
    latest_ = observe_model(client_);
    return &*latest_;
}

Result<std::vector<std::string>> SimulatedIo::read_log(const NodeState& node, model::WallTime) {
    std::vector<std::string> lines = model_.release->pods.at(node_at(node.name).value()).log;
    lines.emplace_back("redisctl start hook: this pod is a replica");
    return lines;
}

Result<changes::LockHolder> SimulatedIo::peek_lock() {
    if (!is_api_up()) return api_server_down();
    return changes::LockHolder{SteadyClock::now() < model_.locked_by_user_until ? "user" : "", ""};
}

// A user cannot take the lock while the guard has it.
Result<void> SimulatedIo::take_lock() {
    TRY(client_.begin_api_request());
    if (SteadyClock::now() < model_.locked_by_user_until) return fail(changes::lock_held("redis", "a user holds it"));
    model_.is_locked_by_guard = true;
    return {};
}

Result<std::unique_ptr<changes::Lock>> SimulatedIo::lock() {
    TRY(take_lock());
    return std::make_unique<HeldLock>(model_);
}

Result<changes::Ended> SimulatedIo::run_change(const Result<Proposed>& proposed, changes::ChangeObserver& observer) {
    changes::OperationResult result;
    result.report.outcome = changes::Outcome::noop;
    if (!proposed && proposed.error().message == "nothing to do") return result;
    const auto refused = [&](const Error& why) {
        if (client_.is_traced) fmt::print("    refused: {} {}\n", why.message, why.cause);
        result.report.outcome = changes::Outcome::refused;
        result.report.errors.push_back(why);
        return result;
    };
    if (!proposed) return refused(proposed.error());
    if (client_.is_traced) fmt::print("{}", model_.describe());
    const Result<void> ready =
        observer.agree("redis", {.warning = proposed->can_lose_writes ? "lossy" : ""}).and_then([&] {
            return take_lock();
        });
    if (!ready) return refused(ready.error());
    const HeldLock held(model_);
    session_.run(*proposed);
    return session_.last_result();
}

Result<changes::Ended> SimulatedIo::fail_over(const std::string&, failover::SwitchOptions options,
                                              changes::ChangeObserver& observer) {
    return run_change(session_.plan_failover(std::move(options)), observer);
}

Result<changes::Ended> SimulatedIo::heal(const heal::HealRequest& request, changes::ChangeObserver& observer) {
    return run_change(session_.plan_heal(request.keep, request.options), observer);
}

Result<changes::Ended> SimulatedIo::evacuate(const drain::EvacuateOptions&, changes::ChangeObserver&) {
    throw std::logic_error("the model has no cordons");
}

Result<changes::Ended> SimulatedIo::sync_labels(changes::ChangeObserver&) {
    throw std::logic_error("the model has no role labels");
}

Result<guard::Unfinished> SimulatedIo::end_unfinished_change(changes::ChangeObserver&) {
    if (!session_.has_open_operation()) return guard::Unfinished::none;
    TRY(take_lock());
    const HeldLock held(model_);
    if (const auto direction = guard::direction_for(*latest_, session_.open_plan()))
        session_.continue_operation(*direction);
    if (!session_.has_open_operation()) return guard::Unfinished::resumed;
    session_.close_operation();
    return guard::Unfinished::abandoned;
}

Result<std::unique_ptr<guard::Job>> SimulatedIo::start(const guard::JobRequest& request) {
    has_local_files_ = true;
    if (const auto* save = std::get_if<guard::job::Save>(&request))
        return std::make_unique<SaveJob>(model_, *save, running_saves_);
    return std::make_unique<CopyJob>(model_.is_store_silent);
}

// In place of guard/password_rollout, which reads a Secret.
void SimulatedIo::add_other_duties(const guard::Poll& poll, guard::Reconciliation& out) {
    const auto lacks_password = [&](const Node& node) {
        return node.responds() && node.second_password != model_.release->password;
    };
    if (poll.master.empty() || !model::is_hardened(poll.state) || std::ranges::none_of(model_.nodes, lacks_password))
        return;
    const auto add = [this] {
        for (Node& node : model_.nodes)
            if (node.responds()) node.second_password = node.masterauth = model_.release->password;
        return Result<void>();
    };
    out.actions.emplace_back(guard::action::Prepared{
        {.key = "password", .subject = "redis", .order = guard::ActionRule::Order::preparation, .outdates_poll = false},
        add});
}

}  // namespace redisctl::simulation
