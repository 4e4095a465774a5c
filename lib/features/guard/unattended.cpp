#include "guard/unattended.h"

#include "heal/heal.h"

#include <fmt/core.h>

#include <algorithm>

namespace redisctl::guard {

Error master_responds_error(const std::string& master) {
    return {ErrorCode::conflict, fmt::format("{} responds again", master), "", Hint("status"),
            heal::outdated_choice_reason};
}

Unattended::Unattended(GuardIo& io, GuardLog& log, const Situation& situation, Millis fenced_in)
    : PartObserver(log.observer()), io_(io), log_(log), situation_(situation), fenced_at_(Deadline::after(fenced_in)) {}

Result<void> Unattended::planned(const changes::ShownPlan& shown) {
    failed_checks_.clear();
    for (const changes::Check& check : shown.plan.checks)
        if (changes::refuses(check)) failed_checks_.push_back(check.name);
    return {};
}

bool Unattended::was_refused_by(std::string_view check) const {
    return std::ranges::contains(failed_checks_, check);
}

void Unattended::step(const std::string& operation, int seq, const changes::StepReport& report,
                      const std::string& what) {
    if (!is_quiet) PartObserver::step(operation, seq, report, what);
}

Result<void> Unattended::part_ended(const changes::OperationResult& part) {
    return is_quiet ? Result<void>() : PartObserver::part_ended(part);
}

// The checks have run meanwhile, and the runner checks the roles again after this wait.
Result<void> Unattended::agree(const std::string&, const changes::Consent& consent) {
    if (!consent.warning.empty() && !situation_.failover_after)
        return fail(Error{ErrorCode::refused, "the repair can lose recent writes", "", Hint("heal"), "DATA_LOSS"});
    TRY(await_fence());
    return io_.lease().validity();
}

Result<void> Unattended::may_continue(const changes::StepQuestion&) {
    log_.status.progressed_at = SteadyClock::now();
    return io_.lease().validity();
}

// A master that returns refuses writes until the guard attaches its replicas again.
Result<void> Unattended::await_fence() {
    const NodeState* master = situation_.state.node(situation_.record.master);
    if (master == nullptr || master->view) return io_.pause(fenced_at_);
    while (!fenced_at_.passed()) {
        // The replicas can be attached again only while the Lease is valid.
        if (io_.lease().is_failing())
            return fail(Error{ErrorCode::conflict, "the guard cannot renew its Lease", "", Hint("status"),
                              heal::outdated_choice_reason});
        const Deadline next = fenced_at_.earlier(Deadline::after(timing::ping_timeout));
        if (io_.client().ask_one({master->name, {{"PING"}}}, next)) return fail(master_responds_error(master->name));
        TRY(io_.pause(next));
    }
    return {};
}

}  // namespace redisctl::guard
