#include "changes/executor/actions.h"
#include "changes/executor/clients.h"
#include "changes/executor/conditions.h"
#include "changes/executor/promotion.h"
#include "changes/plan/steps.h"
#include "fleet/fleet.h"
#include "redis/node_view.h"
#include "redis/reply_error.h"

#include <fmt/core.h>

#include <algorithm>

namespace redisctl::changes {

namespace {

using redis::NodeView;
using redis::Role;
using redis::Value;

constexpr Millis hand_over_answered_in{1'000};  // to each question on the way
constexpr Millis hand_over_grace{2'000};        // behind the server's own TIMEOUT, for the handshake
constexpr Millis silent_at_most{10'000};        // then we stop waiting for a node that does not say what it is
constexpr Millis of_the_silent{250};            // to each question, from one that was silent before: writes are held
constexpr Millis given_up_late{500};            // behind the server's own TIMEOUT: it does not hold here
constexpr Millis held_writes{2'000};            // while we look a last time at the target
constexpr const char* gave_up = "GAVE_UP";

Error unsure_hand_over(std::string message, std::string cause) {
    return Error{ErrorCode::timeout, std::move(message), std::move(cause), "redisctl resume", std::string(uncertain)};
}

class Supervision {
  public:
    Supervision(InstanceClient& world, HandOver over, Readings& readings)
        : world_(world), over_(std::move(over)), readings_(readings) {}

    Result<void> run() {
        TRY(supervise());
        const TimePoint promoted = SteadyClock::now(), pause_ends = started_ + Millis(over_.pause_ms);
        const bool redirected = redirect_clients(world_, over_);
        if (over_.pause_ms == 0 || !readings_.first_write) return {};
        // Clients can write again when they are closed, or else when the pause ends.
        const TimePoint now = SteadyClock::now();
        readings_.first_write = redirected ? now : std::max(now, pause_ends);
        if (redirected && now < pause_ends && readings_.last_blocked > promoted - Millis(100))
            readings_.last_blocked = now;
        return {};
    }

    Result<void> take_back() {
        look(true);
        if (!*old_)
            return fail(unsure_hand_over(fmt::format("{} does not report whether FAILOVER is running", over_.from),
                                         old_->error().message));
        const std::string& state = (*old_)->failover_state;
        if (!promoted_ && (state.empty() || state == "no-failover")) {
            // abort_safely() demoted it again for a target that was silent, and that has stayed a replica.
            if (target_role_ == Role::replica && follows_target(**old_))
                TRY(world_.ask_one({over_.from, {{"REPLICAOF", "NO", "ONE"}}}, hand_over_answered_in));
            return {};
        }
        if (!promoted_) {
            Result<void> aborted = abort_safely();
            if (!aborted && aborted.error().reason == gave_up) return {};
            if (!aborted) return aborted;
        }
        return fail(ErrorCode::conflict, fmt::format("{} was promoted nevertheless", over_.to), {}, "redisctl resume");
    }

  private:
    Result<void> supervise() {
        started_ = SteadyClock::now();
        readings_.window_opened = started_;
        std::vector<Words> commands;
        if (over_.pause_ms > 0) {
            TRY_ASSIGN(commands, hold_clients(world_, over_));
        }
        TRY(start(std::move(commands)));
        Millis interval(1);
        while (true) {
            if (promoted_) return {};
            TRY(judge());
            if (promoted_) return {};
            (void)world_.pause(interval);
            // The first look at the old master can wait: nearly always the replica is promoted within milliseconds.
            const bool early = since(started_) < Millis(50);
            if (!early) interval = std::min(interval * 2, Millis(20));
            look(!early);
        }
    }

    static Millis since(TimePoint point) { return std::chrono::duration_cast<Millis>(SteadyClock::now() - point); }

    Ask question() const {
        Ask ask{over_.to, {{"REPLCONF", "GETACK", "*"}, {"ROLE"}}};
        // Refused with READONLY until the moment of the promotion, so the first OK is the first write.
        if (!over_.probe_key.empty()) ask.requests.push_back(probe_words(over_.probe_key));
        return ask;
    }

    bool follows_target(const NodeView& view) const {
        return view.role == Role::replica && view.master_host == over_.host && view.master_port == over_.port;
    }

    Result<void> start(std::vector<Words> commands) {
        commands.push_back(
            {"FAILOVER", "TO", over_.host, std::to_string(over_.port), "TIMEOUT", std::to_string(over_.timeout_ms)});
        const std::vector<Ask> asks{{over_.from, std::move(commands)}, question()};
        readings_.last_blocked = SteadyClock::now();
        std::vector<Answer> answers = world_.ask(asks, Deadline::after(hand_over_answered_in));
        // Under way already: the run that began it was killed.
        if (answers[0] && answers[0]->back().is_error() &&
            answers[0]->back().text.find("already in progress") == std::string::npos)
            return fail(redis::reply_error(answers[0]->back(), "FAILOVER"));
        // Without an answer it may have started; what the two say from now on decides.
        if (!answers[0]) unanswered_ = answers[0].error().message;
        take_target(answers[1]);
        return {};
    }

    void look(bool at_old) {
        std::vector<Ask> asks{question()};
        if (at_old) asks.push_back({over_.from, redis::node_view_requests()});
        const Millis patience = target_silent_since_ ? of_the_silent : hand_over_answered_in;
        const TimePoint asked = SteadyClock::now();
        std::vector<Answer> answers = world_.ask(asks, Deadline::after(patience));
        take_target(answers[0]);
        if (target_role_ == Role::replica) readings_.last_blocked = asked;
        if (!at_old) return;
        old_ = answers[1] ? redis::parse_node_view(*answers[1]) : fail(answers[1].error());
        // A target that only redisctl cannot reach: the old master is linked to it, which takes a master.
        if (*old_ && target_role_ == Role::unknown && follows_target(**old_) && (*old_)->link_up == true)
            promoted_ = true;
    }

    void take_target(const Answer& answer) {
        target_role_ = Role::unknown;
        if (!answer) {
            if (!target_silent_since_) target_silent_since_ = SteadyClock::now();
            target_refuses_ = fleet::is_refused(answer.error());
            return;
        }
        target_silent_since_.reset();
        const Value& role = answer->front();
        if (!role.elements.empty()) target_role_ = role.elements[0].text == "master" ? Role::master : Role::replica;
        promoted_ = target_role_ == Role::master;
        const bool written = answer->size() > 1 && (*answer)[1].text == "OK" && !(*answer)[1].is_error();
        if (written && !readings_.first_write) readings_.first_write = SteadyClock::now();
        promoted_ = promoted_ || written;
    }

    // Errors end the supervision.
    Result<void> judge() {
        if (!old_) return {};
        const Result<NodeView>& old = *old_;
        const Millis limit = Millis(over_.timeout_ms) + hand_over_grace;
        if (!old) {
            if (since(started_) < limit) return {};
            return fail(unsure_hand_over(
                fmt::format("{} has not answered since FAILOVER began", over_.from),
                fmt::format("{}; {} {}", old.error().message, over_.to,
                            target_role_ == Role::replica ? "is still a replica" : "does not answer either")));
        }
        const bool ended = old->role == Role::master && (old->failover_state == "no-failover");
        if (old->failover_state == "waiting-for-sync") waiting_replid_ = old->replid;
        if (ended && target_role_ == Role::replica)
            return fail(
                Error{ErrorCode::server, fmt::format("{} aborted FAILOVER", over_.from),
                      !unanswered_.empty()
                          ? fmt::format("the command may not have arrived: {}", unanswered_)
                          : fmt::format("{} had not received all data within {} ms, or refused the old master",
                                        over_.to, over_.timeout_ms),
                      fmt::format("check redisctl replica-lag, then try again, or with a longer --handover-timeout"),
                      gave_up});
        // Its own TIMEOUT does not hold where another run, or somebody else, began it.
        const bool under_way = !old->failover_state.empty() && old->failover_state != "no-failover";
        const Millis own_limit = Millis(over_.timeout_ms) + given_up_late;
        const bool stuck = under_way && since(started_) > (old->failover_state == "failover-in-progress"
                                                               ? std::min(hand_over_grace, own_limit)
                                                               : own_limit);
        if (!under_way && old->role == Role::replica && target_role_ == Role::replica && since(started_) > limit)
            return fail(unsure_hand_over(
                fmt::format("{} follows another master", over_.from),
                fmt::format("it is a replica of {}, and {} was not promoted", old->master_host, over_.to)));
        if (stuck && target_role_ == Role::replica) return abort_safely();
        if (!target_silent_since_ || target_role_ != Role::unknown) return {};
        // The old master may have sent PSYNC FAILOVER, and only the target knows what became of it. Until it answers,
        // the old master stays a replica: writes that it accepted now could be lost.
        if (old->role == Role::replica && !(stuck && target_refuses_))
            return since(*target_silent_since_) > silent_at_most ? fail(promotion_unknown()) : Result<void>{};
        if (ended && (old->replid == waiting_replid_ || since(started_) > limit))
            // The old master is master as before, whatever has become of the other.
            return fail(Error{ErrorCode::server, fmt::format("{} aborted FAILOVER", over_.from),
                              fmt::format("{} does not answer", over_.to), "redisctl status", gave_up});
        return stuck ? abort_safely() : Result<void>{};
    }

    Error promotion_unknown() const {
        return unsure_hand_over(fmt::format("it is unknown whether {} was promoted", over_.to),
                                fmt::format("it does not answer; {} accepts no writes until it does", over_.from));
    }

    // The server has no time limit for its handshake. Writes stay paused until the target confirms that it is still a
    // replica, so that two masters never accept writes.
    Result<void> abort_safely() {
        if (old_ && *old_ && (*old_)->failover_state == "waiting-for-sync") waiting_replid_ = (*old_)->replid;
        if (target_role_ == Role::replica) {
            (void)close_promoters(world_, over_.to);
            look(false);
            if (promoted_) return {};
        }
        const Answer aborted =
            world_.ask_one({over_.from, {{"MULTI"}, {"FAILOVER", "ABORT"}, pause_writes(held_writes), {"EXEC"}}},
                           hand_over_answered_in);
        if (!aborted)
            return fail(unsure_hand_over(fmt::format("{} did not answer to FAILOVER ABORT", over_.from),
                                         aborted.error().message));
        if (target_role_ == Role::replica) (void)close_promoters(world_, over_.to);
        look(true);
        // A master that aborts after it has become a replica starts a new replication history.
        const bool never_told = *old_ && (*old_)->role == Role::master && (*old_)->replid == waiting_replid_;
        const bool unknown = target_role_ == Role::unknown && !target_refuses_ && !never_told;
        if (promoted_ || unknown) {
            (void)world_.ask_one({over_.from, {replicaof(over_.host, over_.port)}}, hand_over_answered_in);
            return promoted_ ? Result<void>{} : fail(promotion_unknown());
        }
        (void)world_.ask_one({over_.from, {{"CLIENT", "UNPAUSE"}}}, hand_over_answered_in);
        return fail(Error{ErrorCode::server, fmt::format("FAILOVER to {} hung and was aborted", over_.to),
                          fmt::format("{} did not take over within {} s", over_.to, hand_over_grace.count() / 1000),
                          "redisctl status", gave_up});
    }

    InstanceClient& world_;
    const HandOver over_;
    Readings& readings_;
    TimePoint started_{};
    std::string unanswered_;      // why FAILOVER was not answered
    std::string waiting_replid_;  // while it is unchanged, the old master has not contacted the target
    std::optional<Result<NodeView>> old_;
    Role target_role_ = Role::unknown;
    bool promoted_ = false, target_refuses_ = false;
    std::optional<TimePoint> target_silent_since_;
};

}  // namespace

Result<void> take_back(InstanceClient& world, const TakeBack& back) {
    Readings none;
    return Supervision(world, HandOver{back.from, back.to, back.host, back.port, 0, {}, {}}, none).take_back();
}

Result<void> hand_over(InstanceClient& world, const HandOver& over, Readings& readings) {
    return Supervision(world, over, readings).run();
}

}  // namespace redisctl::changes
