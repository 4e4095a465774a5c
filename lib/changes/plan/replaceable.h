// Unfinished changes that need not be ended before another change starts.
#pragma once

#include "changes/plan/journal.h"

namespace redisctl::changes {

// Such a plan changes no role and sets nothing temporary, and its command plans the remaining work from what the
// Sentinels report. Its own steps may never succeed again, because Sentinels come and go with their pods.
inline bool is_sentinel_maintenance(const Plan& plan) {
    return plan.command == "sentinel reset" || plan.command == "sentinel set" || plan.command == "sentinel sync";
}

// It can be resumed until the next plan on its instance closes its journal.
inline bool is_replaceable(const Recorded& recorded) {
    return !recorded.running && !recorded.unreadable && is_sentinel_maintenance(recorded.plan);
}

}  // namespace redisctl::changes
