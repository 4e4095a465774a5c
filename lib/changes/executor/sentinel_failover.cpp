#include "base/interrupt.h"
#include "changes/executor/actions.h"
#include "redis/info_fields.h"
#include "redis/reply_error.h"
#include "redis/sentinel_view.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

namespace redisctl::changes {

namespace {

using redis::Value;

constexpr Millis sentinel_answered_in{1'000};
// A Sentinel that promotes closes our connection too (CLIENT KILL), and a port-forward tells of that a second later
// only: containerd waits so long for the other direction. What does not answer in ten times its usual time, and in this
// time at least, is asked anew on another connection.
constexpr Millis usual_answer{100};
constexpr Millis look_every{2};
// A Sentinel's clock ticks ten times a second; it is asked how far it is as often.
constexpr Millis ask_sentinel_every{100};
constexpr Millis next_tick{1'000};  // and much more than that
constexpr Millis look_at_others_every{20};
// Connections refused for so long: its process is gone.
constexpr Millis gone_after{2'000};
// Behind failover-timeout, after which the Sentinel itself gives up (redis src/sentinel.c sentinelFailoverTimeout …).
constexpr Millis grace{5'000};
// How long writes are refused at most where the plan does not say it, and how long a Sentinel or a replica may take for
// an answer when that time is over.
constexpr Millis refused_at_most{3'000}, last_word{250};

bool is_master(const Answer& answer) {
    return answer && !answer->front().elements.empty() && answer->front().elements[0].text == "master";
}

Error unsure(std::string message, std::string cause) {
    return Error{ErrorCode::timeout, std::move(message), std::move(cause), "redisctl resume", std::string(uncertain)};
}

class Watch {
  public:
    Watch(InstanceClient& world, const SentinelFailover& failover, Readings& readings)
        : world_(world), failover_(failover), readings_(readings) {}

    Result<void> run() {
        TRY(nobody_else(usual_answer));
        TRY(start());
        TimePoint ask_at = started_ + ask_sentinel_every, others_at = started_ + look_at_others_every;
        for (;;) {
            look(std::min(patience_, within_limit()));
            // A pause that has run out may have let writes in after the last offset was read.
            if (!refuses_ && pause_is_over()) readings_.final_offset.reset();
            if (promoted_) return {};
            if (limit_of_writers().passed() || asked_to_end()) return time_is_up();
            TRY(judge_hand_over());
            refuse_what_is_held();
            if (SteadyClock::now() >= others_at) {
                TRY(nobody_else(std::min(patience_, within_limit())));
                others_at = SteadyClock::now() + look_at_others_every;
            }
            if (SteadyClock::now() >= ask_at) {
                TRY(ask_sentinel());
                ask_at = SteadyClock::now() + ask_sentinel_every;
            }
            (void)world_.pause(look_every);
        }
    }

  private:
    // Writers that are refused, or wait, do so for no longer; where the master is dead nobody is kept from writing.
    Deadline limit_of_writers() const {
        if (failover_.from.empty() || failover_.coordinated) return Deadline::never();
        Millis limit = failover_.held_ms == 0 ? refused_at_most : Millis(failover_.held_ms);
        if (!failover_.refuse.empty()) limit *= started_late_ ? 4 : 2;
        // Who goes on with what a killed run began finds them refused already.
        return Deadline(readings_.window_opened ? *readings_.window_opened + limit : started_ + limit / 2);
    }

    // For an answer: nobody who hangs makes writers wait for longer.
    Millis within_limit() const { return std::clamp(limit_of_writers().left(), last_word, sentinel_answered_in); }

    // A promotion takes less than that; who presses Ctrl-C waits for no more.
    bool asked_to_end() const {
        return !failover_.from.empty() && !failover_.coordinated && interrupt::count() > 0 && since_start() > next_tick;
    }

    Result<void> time_is_up() {
        TRY(nobody_else(last_word));
        return fail(ErrorCode::timeout,
                    fmt::format("Sentinel {} did not promote {} within {} ms", failover_.sentinel, failover_.to,
                                since_start().count()),
                    "the failover was cancelled, so that the old master accepts writes again",
                    "redisctl sentinel check");
    }

    Result<void> start() {
        started_ = before_ = SteadyClock::now();
        // From far away half of the pause is over by now, so the fence takes its place. That must happen in time.
        refuse_what_is_held();
        started_late_ = refuses_;
        if (pause_is_old() && (!refuses_ || pause_is_over()))
            return fail(ErrorCode::timeout, fmt::format("the pause of writes on {} is nearly over", failover_.from),
                        fmt::format("at least {} ms of it are required", failover_.held_ms), "redisctl status");
        // The same behind a fence: others may have promoted it meanwhile, and else nothing is begun any more.
        if (limit_of_writers().passed()) {
            look();
            if (promoted_) return {};
            TRY(nobody_else());
            return fail(ErrorCode::timeout, fmt::format("{} has refused writes for too long", failover_.from),
                        "no promotion was started", "redisctl status");
        }
        Ask ask{failover_.sentinel, {{"SENTINEL", "FAILOVER", failover_.master}}};
        if (failover_.coordinated) ask.requests.front().push_back("COORDINATED");
        const std::vector<Answer> answers = world_.ask(std::span(&ask, 1), Deadline::after(sentinel_answered_in));
        if (!answers[0] && !may_have_arrived(answers[0].error())) return fail(answers[0].error());
        unanswered_ = !answers[0];
        // Without an answer it may have begun, and INPROG is what the run before this one began: the nodes tell.
        if (answers[0] && answers[0]->front().is_error() && answers[0]->front().error_word() != "INPROG")
            return refused(redis::reply_error(answers[0]->front(), "SENTINEL FAILOVER"));
        return {};
    }

    // They may have made a failover of their own meanwhile, of the only one that they were left or of another.
    Result<void> refused(Error why) {
        look();
        if (promoted_) return {};
        Result<void> other = silent_ ? Result<void>{} : gave_up();
        if (!other && other.error().reason == uncertain) return other;
        return fail(std::move(why));
    }

    void look(Millis patience = sentinel_answered_in) {
        const TimePoint now = SteadyClock::now();
        // Refused with READONLY until the moment of the promotion, so the first OK is the first write.
        std::vector<Ask> asks{{failover_.to, {{"ROLE"}}}};
        std::vector<Words>& requests = asks.front().requests;
        if (!failover_.probe_key.empty()) requests.push_back(probe_words(failover_.probe_key));
        if (failover_.coordinated) {
            requests.push_back({"REPLCONF", "GETACK", "*"});
            asks.push_back({failover_.from, {{"INFO", "replication"}}});
        }
        const std::vector<Answer> answers = world_.ask(asks, Deadline::after(patience));
        if (failover_.coordinated) take_master(answers[1], now);
        const Answer& target = answers.front();
        silent_ = !target;
        const auto took = std::chrono::duration_cast<Millis>(SteadyClock::now() - now);
        patience_ = target ? std::clamp(10 * took, usual_answer, sentinel_answered_in)
                           : std::min(2 * patience_, sentinel_answered_in);
        if (!target) return;
        const bool written =
            !failover_.probe_key.empty() && target->size() > 1 && (*target)[1].type == Value::Type::status;
        if (written && !readings_.first_write) readings_.first_write = SteadyClock::now();
        promoted_ = is_master(target) || written;
        if (!promoted_) readings_.last_blocked = now;
    }

    void take_master(const Answer& answer, TimePoint asked) {
        if (!answer) return;
        const auto info = redis::read_info(answer->front(), "replication");
        if (!info) return;
        const bool was_at_it = at_it_;
        const std::string state = redis::text_of(*info, "master_failover_state");
        at_it_ = redis::text_of(*info, "role") != "master" || state != "no-failover";
        not_told_ = state == "waiting-for-sync";
        if (at_it_ && !readings_.window_opened) readings_.window_opened = before_;
        ended_ = was_at_it && !at_it_;
        if (!at_it_) before_ = asked;
    }

    // The server itself waits for as long as the Sentinel's failover-timeout, and all writes with it.
    Result<void> judge_hand_over() {
        if (!failover_.coordinated || !readings_.window_opened) return {};
        // What it was told only it can say.
        if (silent_ && !not_told_) return {};
        const auto held = SteadyClock::now() - *readings_.window_opened;
        const bool hangs = at_it_ && held > Millis(failover_.held_ms);
        if (!hangs && !ended_) return {};
        return fail(Error{ErrorCode::server,
                          ended_ ? fmt::format("{} aborted FAILOVER", failover_.from)
                                 : fmt::format("FAILOVER to {} hangs", failover_.to),
                          fmt::format("{} did not take over within {} ms", failover_.to, failover_.held_ms),
                          "check redisctl replica-lag, then try again, or with a longer --handover-timeout",
                          {}});
    }

    bool pause_is_old() const {
        return !failover_.refuse.empty() && readings_.window_opened &&
               SteadyClock::now() - *readings_.window_opened > Millis(failover_.held_ms);
    }

    bool pause_is_over() const {
        return !failover_.refuse.empty() && readings_.window_opened &&
               SteadyClock::now() - *readings_.window_opened > 2 * Millis(failover_.held_ms);
    }

    // Late, but not too late: from here on writers are refused, without a timer.
    void refuse_what_is_held() {
        if (refuses_ || !pause_is_old()) return;
        const Ask ask{failover_.from, failover_.refuse};
        const std::vector<Answer> answers = world_.ask(std::span(&ask, 1), Deadline::after(sentinel_answered_in));
        refuses_ = answers[0] && std::none_of(answers[0]->begin(), answers[0]->end(),
                                              [](const Value& reply) { return reply.is_error(); });
    }

    // Errors end the watch. As long as a promotion can still come the old master stays fenced, however late it is.
    Result<void> ask_sentinel() {
        const Ask ask{failover_.sentinel, {{"SENTINEL", "MASTER", failover_.master}}};
        const std::vector<Answer> answers = world_.ask(std::span(&ask, 1), Deadline::after(within_limit()));
        const auto master = answers[0] ? redis::parse_sentinel_master(answers[0]->front()) : fail(answers[0].error());
        if (master) {
            limit_ = Millis(master->failover_timeout_ms.value_or(180'000)) + grace;
            names_ = fmt::format("{}:{}", master->host, master->port.value_or(0));
            if (named_first_.empty()) named_first_ = names_;
            if (redis::has_flag(master->flags, "failover_in_progress")) {
                begun_ = true;
                calm_since_.reset();
                return {};
            }
            if (!calm_since_) calm_since_ = SteadyClock::now();
            // Not begun yet: its next tick does it. One that had stopped reads what we said before, or behind, what we
            // ask now.
            if (!begun_ && since_start() < next_tick) return {};
            if (unanswered_ && SteadyClock::now() - *calm_since_ < next_tick) return {};
            look();
            if (promoted_) return {};
            return gave_up();
        }
        // A forced failover is nobody's but its own: when its process is gone it is over.
        if (may_have_arrived(master.error()))
            refused_since_.reset();
        else if (!refused_since_)
            refused_since_ = SteadyClock::now();
        if (refused_since_ && SteadyClock::now() - *refused_since_ > gone_after) {
            look();
            return promoted_ ? Result<void>{} : gave_up();
        }
        if (since_start() < limit_) return {};
        return fail(unsure(fmt::format("it is unknown whether {} was promoted", failover_.to), master.error().message));
    }

    // The Sentinel is kept from the others once more, and has taken none of them.
    Result<void> nobody_else(Millis patience = sentinel_answered_in) {
        std::vector<Ask> asks;
        for (const std::string& node : failover_.others) {
            asks.push_back({node, {{"ROLE"}}});
            for (const Send::To& keep : failover_.keep.to)
                if (keep.node == node) std::ranges::copy(keep.commands, std::back_inserter(asks.back().requests));
        }
        if (asks.empty()) return {};
        const std::vector<Answer> answers = world_.ask(asks, Deadline::after(patience));
        for (size_t i = 0; i < answers.size(); i++)
            if (is_master(answers[i]))
                return fail(
                    unsure(fmt::format("Sentinel {} promoted {}, not {}", failover_.sentinel, failover_.others[i],
                                       failover_.to),
                           failover_.from.empty()
                               ? "it preferred that replica"
                               : fmt::format("writes on {} stay blocked, because they would be lost", failover_.from)));
        return {};
    }

    Result<void> gave_up() {
        TRY(nobody_else());
        if (silent_ && (failover_.from.empty() || names_ != named_first_))
            return fail(unsure(fmt::format("it is unknown whether {} was promoted", failover_.to),
                               fmt::format("Sentinel {} has ended its failover", failover_.sentinel)));
        return fail(Error{ErrorCode::server,
                          fmt::format("Sentinel {} gave up the failover", failover_.sentinel),
                          fmt::format("{} was not promoted", failover_.to),
                          "redisctl status",
                          {}});
    }

    Millis since_start() const { return std::chrono::duration_cast<Millis>(SteadyClock::now() - started_); }

    InstanceClient& world_;
    const SentinelFailover& failover_;
    Readings& readings_;
    TimePoint started_{};
    std::optional<TimePoint> refused_since_, calm_since_;
    bool unanswered_ = false;                 // SENTINEL FAILOVER itself
    Millis limit_ = Millis(180'000) + grace;  // failover-timeout's default
    Millis patience_ = sentinel_answered_in;  // until it is known how fast it answers
    bool promoted_ = false, begun_ = false, silent_ = false, refuses_ = false, started_late_ = false;
    std::string named_first_, names_;  // whom the Sentinel calls the master
    // Of a coordinated one: is the old master at the hand-over, and was it, and is not any more, as a master?
    bool at_it_ = false, not_told_ = false, ended_ = false;
    TimePoint before_{};  // when it was last seen at none
};

}  // namespace

Result<void> sentinel_failover(InstanceClient& world, const SentinelFailover& failover, Readings& readings) {
    return Watch(world, failover, readings).run();
}

}  // namespace redisctl::changes
