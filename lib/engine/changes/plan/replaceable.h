// Unfinished changes that need not be ended before another change starts.
#pragma once

#include "changes/plan/journal.h"

namespace redisctl::changes {

// Such a plan changes no role and sets nothing temporary, and its command plans the remaining work from what the
// Sentinels report. Its own steps may never succeed again, because Sentinels come and go with their pods.
inline bool is_sentinel_maintenance(const Plan& plan) {
    return plan.command == "sentinel reset" || plan.command == "sentinel set" || plan.command == "sentinel sync";
}

inline bool is_stopped_maintenance(const Recorded& recorded) {
    return !recorded.running && !recorded.unreadable && is_sentinel_maintenance(recorded.plan);
}

// An emergency failover that has deleted the old master's pod, and promoted no node yet. A failed worker never confirms
// the deletion. The plan has only detached the replicas and moved the Services, and every repair sets both again.
inline bool has_stopped_at_deletion(const Recorded& recorded) {
    const Step* promotion = commit_step(recorded.plan);
    if (recorded.running || recorded.unreadable || promotion == nullptr || !recorded.plan.sentinels.empty())
        return false;
    return recorded.intended.contains("delete-old-pod") && !recorded.intended.contains(promotion->id);
}

// It can be resumed until the next plan on its instance closes its journal.
inline bool is_replaceable(const Recorded& recorded) {
    return is_stopped_maintenance(recorded) || has_stopped_at_deletion(recorded);
}

}  // namespace redisctl::changes
