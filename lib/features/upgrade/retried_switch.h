// A planned switch of the master as a step of a larger change that has the instance's lock.
#pragma once

#include "base/result.h"
#include "promotion/switch_options.h"
#include "runner/change.h"
#include "runner/observer.h"
#include "session/context.h"

namespace redisctl {

// `watched`: by Sentinels. They promote no node that they have not reached since its restart, and report that only when
// asked to promote, so the switch is retried. The outcome is in the result. Errors: those of switch_master; conflict,
// if the lock was lost; interrupted.
Result<changes::Report> switch_with_retry(Context& context, failover::SwitchOptions options, bool watched,
                                          changes::TaskRun& parent, changes::ChangeObserver& observer);

Error switch_failed(const std::string& from, const changes::Report& report);

}  // namespace redisctl
