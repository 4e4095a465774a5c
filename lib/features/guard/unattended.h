// Stands in for the user during a repair: it prints only the steps, and consents only to what the guard's flags allow.
#pragma once

#include "guard/decision.h"
#include "guard/guard_io.h"
#include "guard/guard_log.h"
#include "runner/observer.h"

#include <string>
#include <string_view>
#include <vector>

namespace redisctl::guard {

// The decision to replace it is out of date.
Error master_responds_error(const std::string& master);

class Unattended final : public changes::PartObserver {
  public:
    // It consents no earlier than after `fenced_in`, and not at all if a silent master responds meanwhile, or the
    // API server stops responding.
    Unattended(GuardIo& io, GuardLog& log, const Situation& situation, Millis fenced_in = Millis(0));

    bool keeps_watching() const override { return true; }
    bool needs_journal() const override { return false; }
    Result<void> planned(const changes::ShownPlan& shown) override;
    void step(const std::string& operation, int seq, const changes::StepReport& report,
              const std::string& what) override;
    Result<void> part_ended(const changes::OperationResult& part) override;
    Result<void> agree(const std::string& instance, const changes::Consent& consent) override;
    Result<void> may_continue(const changes::StepQuestion& question) override;

    // Whether this check failed in the latest plan.
    bool was_refused_by(std::string_view check) const;

    bool is_quiet = false;  // the guard logs the whole change as one event

  private:
    Result<void> await_fence();

    GuardIo& io_;
    GuardLog& log_;
    const Situation& situation_;
    const Deadline fenced_at_;
    std::vector<std::string> failed_checks_;
};

}  // namespace redisctl::guard
