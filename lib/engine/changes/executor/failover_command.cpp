#include "changes/executor/actions.h"
#include "changes/executor/clients/clients.h"
#include "changes/executor/clients/disconnection.h"
#include "changes/executor/ignored_hellos.h"
#include "changes/executor/promotion.h"
#include "changes/plan/steps.h"
#include "fleet/fleet.h"
#include "net/endpoint.h"
#include "redis/node_view.h"
#include "redis/reply_error.h"

#include <fmt/core.h>

#include <algorithm>

namespace redisctl::changes {

namespace {

using redis::NodeView;
using redis::Role;
using redis::Value;

constexpr Millis hand_over_request_timeout{1'000};
constexpr Millis hand_over_grace{2'000};      // for the handshake, after the server's own TIMEOUT
constexpr Millis max_target_silence{10'000};  // then the outcome is reported as unknown
constexpr Millis silent_target_timeout{250};  // short, because writes are paused
constexpr Millis server_timeout_margin{500};  // after the server's own TIMEOUT, which may not apply
constexpr Millis abort_write_pause{2'000};    // covers the last poll of the target
constexpr const char* gave_up = "GAVE_UP";

class HandOverSupervisor {
  public:
    HandOverSupervisor(InstanceClient& client, HandOver over, Readings& readings)
        : client_(client), over_(std::move(over)), readings_(readings) {}

    Result<void> run() {
        TRY(supervise());
        const TimePoint promoted = SteadyClock::now(), pause_ends = started_ + Millis(over_.pause_ms);
        const bool redirected = redirect_clients(client_, over_, readings_);
        if (target_role_ == Role::master) probe_first_write(client_, over_.to, over_.probe_key, readings_);
        if (over_.pause_ms == 0 || !readings_.first_write) return {};
        // Clients can write again when they are closed, or else when the pause ends.
        const TimePoint now = SteadyClock::now();
        readings_.first_write = redirected ? now : std::max(now, pause_ends);
        if (redirected && now < pause_ends && readings_.last_blocked > promoted - Millis(100))
            readings_.last_blocked = now;
        return {};
    }

    Result<void> take_back() {
        poll(true);
        if (!*old_)
            return fail(uncertain_error(fmt::format("{} does not report whether FAILOVER is running", over_.from),
                                        old_->error().message));
        const std::string& state = (*old_)->failover_state;
        if (!promoted_ && (state.empty() || state == "no-failover")) {
            // abort_safely() demoted it again for a target that was silent, and that has stayed a replica.
            if (target_role_ == Role::replica && follows_target(**old_))
                TRY(client_.ask_one({over_.from, {{"REPLICAOF", "NO", "ONE"}}}, hand_over_request_timeout));
            return {};
        }
        if (!promoted_) {
            Result<void> aborted = abort_safely();
            if (!aborted && aborted.error().reason == gave_up) return {};
            if (!aborted) return aborted;
        }
        return fail(ErrorCode::conflict, fmt::format("{} was promoted despite the abort", over_.to), {},
                    Hint("resume"));
    }

  private:
    Result<void> supervise() {
        started_ = SteadyClock::now();
        readings_.window_opened = started_;
        std::vector<Words> commands;
        if (over_.pause_ms > 0) {
            TRY_ASSIGN(commands, hold_clients(client_, over_, readings_));
        }
        TRY(start(std::move(commands)));
        Millis interval(1);
        while (true) {
            if (!promoted_) TRY(check_progress());
            if (promoted_) return {};
            (void)client_.pause(interval);
            // Do not poll the old master at first: the replica is nearly always promoted within milliseconds.
            const bool early = since(started_) < Millis(50);
            if (!early) interval = std::min(interval * 2, Millis(20));
            poll(!early);
        }
    }

    static Millis since(TimePoint point) { return std::chrono::duration_cast<Millis>(SteadyClock::now() - point); }

    Ask target_request() const { return {over_.to, {{"REPLCONF", "GETACK", "*"}, {"ROLE"}}}; }

    bool follows_target(const NodeView& view) const {
        return view.role == Role::replica && view.master_host == over_.host && view.master_port == over_.port;
    }

    Result<void> start(std::vector<Words> commands) {
        commands.push_back(
            {"FAILOVER", "TO", over_.host, std::to_string(over_.port), "TIMEOUT", std::to_string(over_.timeout_ms)});
        const std::vector<Ask> asks{completed_disconnection({over_.from, std::move(commands)}, readings_.disconnection),
                                    target_request()};
        readings_.last_blocked = SteadyClock::now();
        std::vector<Answer> answers = client_.ask(asks, Deadline::after(hand_over_request_timeout));
        sent_ = SteadyClock::now();
        count_closed(asks[0], answers[0], readings_.disconnection);
        // "already in progress": a killed run started it.
        if (answers[0] && answers[0]->back().is_error() &&
            answers[0]->back().text.find("already in progress") == std::string::npos)
            return fail(redis::reply_error(answers[0]->back(), "FAILOVER"));
        // Without an answer it may have started. The next polls decide.
        if (!answers[0]) unanswered_ = answers[0].error().message;
        update_target(answers[1]);
        return {};
    }

    void poll(bool with_old_master) {
        std::vector<Ask> asks{target_request()};
        if (with_old_master) asks.push_back({over_.from, redis::node_view_requests()});
        const Millis timeout = target_silent_since_ ? silent_target_timeout : hand_over_request_timeout;
        const TimePoint asked = SteadyClock::now();
        std::vector<Answer> answers = client_.ask(asks, Deadline::after(timeout));
        update_target(answers[0]);
        if (target_role_ == Role::replica) readings_.last_blocked = asked;
        if (!with_old_master) return;
        old_ = answers[1].and_then(redis::parse_node_view);
        old_asked_ = asked;
        // If only redisctl cannot reach the target, the old master's link to it proves the promotion.
        if (*old_ && target_role_ == Role::unknown && follows_target(**old_) && (*old_)->link_up == true)
            promoted_ = true;
    }

    void update_target(const Answer& answer) {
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
    }

    // Errors end the supervision.
    Result<void> check_progress() {
        if (!old_) return {};
        const Result<NodeView>& old = *old_;
        const Millis limit = Millis(over_.timeout_ms) + hand_over_grace;
        if (!old) {
            if (since(started_) < limit) return {};
            return fail(
                uncertain_error(fmt::format("{} has not responded since FAILOVER began", over_.from),
                                target_role_ == Role::replica
                                    ? fmt::format("{}; {} is still a replica", old.error().message, over_.to)
                                    : fmt::format("{}; {} does not respond either", old.error().message, over_.to)));
        }
        const bool ended = old->role == Role::master && (old->failover_state == "no-failover");
        if (old->failover_state == "waiting-for-sync") waiting_replid_ = old->replid;
        if (ended && target_role_ == Role::replica)
            return fail(
                Error{ErrorCode::server, fmt::format("{} aborted FAILOVER", over_.from),
                      !unanswered_.empty()
                          ? fmt::format("the command may not have arrived: {}", unanswered_)
                          : fmt::format("{} did not catch up within {} ms, or it rejected the old master's handshake",
                                        over_.to, over_.timeout_ms),
                      fmt::format("check {}, then try again, with a longer --handover-timeout if needed",
                                  Hint("replication-info")),
                      gave_up});
        // The server's TIMEOUT does not apply if another run or another user started the FAILOVER.
        const bool under_way = !old->failover_state.empty() && old->failover_state != "no-failover";
        const Millis own_limit = Millis(over_.timeout_ms) + server_timeout_margin;
        // A silent target delays the evaluation of a poll, so the old master's view can be from before its TIMEOUT.
        const bool is_overdue = old->failover_state == "failover-in-progress"
                                    ? since(started_) > std::min(hand_over_grace, own_limit)
                                    : old_asked_ - sent_ > own_limit;
        const bool stuck = under_way && is_overdue;
        if (!under_way && old->role == Role::replica && target_role_ == Role::replica && since(started_) > limit)
            return fail(uncertain_error(
                fmt::format("{} replicates from another master", over_.from),
                fmt::format("it is a replica of {}, and {} was not promoted", old->master_host, over_.to)));
        if (stuck && target_role_ == Role::replica) return abort_safely();
        if (!target_silent_since_ || target_role_ != Role::unknown) return {};
        // The old master may have sent PSYNC FAILOVER, and only the target knows the result. Until it answers,
        // the old master stays a replica: writes that it accepted now could be lost.
        if (old->role == Role::replica && !(stuck && target_refuses_))
            return since(*target_silent_since_) > max_target_silence ? fail(promotion_unknown()) : Result<void>{};
        if (ended && (old->replid == waiting_replid_ || since(started_) > limit))
            // The old master is still master, whatever the state of the target.
            return fail(Error{ErrorCode::server, fmt::format("{} aborted FAILOVER", over_.from),
                              fmt::format("{} does not respond", over_.to), Hint("status"), gave_up});
        return stuck ? abort_safely() : Result<void>{};
    }

    Error promotion_unknown() const {
        return uncertain_error(
            fmt::format("it is unknown whether {} was promoted", over_.to),
            fmt::format("that node is not responding; until it responds, {} will reject writes", over_.from));
    }

    // The server has no time limit for its handshake. Writes stay paused until the target confirms that it is still a
    // replica, so that two masters never accept writes.
    Result<void> abort_safely() {
        if (old_ && *old_ && (*old_)->failover_state == "waiting-for-sync") waiting_replid_ = (*old_)->replid;
        if (target_role_ == Role::replica) {
            (void)close_promoters(client_, over_.to);
            poll(false);
            if (promoted_) return {};
        }
        const Answer aborted =
            client_.ask_one({over_.from, {{"MULTI"}, {"FAILOVER", "ABORT"}, pause_writes(abort_write_pause), {"EXEC"}}},
                            hand_over_request_timeout);
        if (!aborted)
            return fail(uncertain_error(fmt::format("{} did not respond to FAILOVER ABORT", over_.from),
                                        aborted.error().message));
        if (target_role_ == Role::replica) (void)close_promoters(client_, over_.to);
        poll(true);
        // A master that aborts after it has become a replica starts a new replication history.
        const bool target_never_contacted =
            *old_ && (*old_)->role == Role::master && (*old_)->replid == waiting_replid_;
        const bool unknown = target_role_ == Role::unknown && !target_refuses_ && !target_never_contacted;
        if (promoted_ || unknown) {
            (void)client_.ask_one({over_.from, {replicaof(over_.host, over_.port)}}, hand_over_request_timeout);
            return promoted_ ? Result<void>{} : fail(promotion_unknown());
        }
        (void)client_.ask_one({over_.from, {{"CLIENT", "UNPAUSE"}}}, hand_over_request_timeout);
        return fail(hung_error());
    }

    Error hung_error() const {
        Error error{ErrorCode::server, fmt::format("FAILOVER to {} hung and was aborted", over_.to),
                    fmt::format("{} did not take over within {} s", over_.to, hand_over_grace.count() / 1000),
                    Hint("status"), gave_up};
        // The name of a plain host is its address. FAILOVER accepts only the one that the master lists.
        const auto own = net::parse_host_port(over_.to, 0);
        if (!own || own->port == 0 || (own->host == over_.host && own->port == over_.port)) return error;
        error.cause += fmt::format("; {} knows it by the address {}:{}", over_.from, over_.host, over_.port);
        error.hint =
            fmt::format("if that address does not lead to it, correct replica-announce-ip or replica-announce-port: {}",
                        Hint("config get", "replica-announce-*"));
        return error;
    }

    InstanceClient& client_;
    const HandOver over_;
    Readings& readings_;
    TimePoint started_{};
    TimePoint sent_{};            // the server's TIMEOUT has begun by then
    TimePoint old_asked_{};       // when `old_` was requested, so it shows the server at that time or later
    std::string unanswered_;      // why FAILOVER was not answered
    std::string waiting_replid_;  // while it is unchanged, the old master has not contacted the target
    std::optional<Result<NodeView>> old_;
    Role target_role_ = Role::unknown;
    bool promoted_ = false, target_refuses_ = false;
    std::optional<TimePoint> target_silent_since_;
};

}  // namespace

Result<void> take_back(InstanceClient& client, const TakeBack& back) {
    Readings none;
    return HandOverSupervisor(client, HandOver{back.from, back.to, back.host, back.port, 0, {}, {}}, none).take_back();
}

Result<void> hand_over(InstanceClient& client, const HandOver& over, Readings& readings) {
    TRY(HandOverSupervisor(client, over, readings).run());
    if (!over.is_within_instance || !do_all_sentinels_ignore_hello(client, over)) return {};
    // They would take the old master for failed, and promote any replica, which can lose writes.
    const std::optional<HandOver> back = hand_over_back(client, over);
    Readings unused;
    if (!back || !HandOverSupervisor(client, *back, unused).run()) return {};
    return fail(ignored_hello_error(over.to));
}

}  // namespace redisctl::changes
