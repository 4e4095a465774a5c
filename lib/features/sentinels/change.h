// Changes to the Sentinels themselves: remove stale entries, and make them agree on the master and its settings.
#pragma once

#include "base/result.h"
#include "base/time.h"
#include "runner/change.h"
#include "runner/observer.h"
#include "session/context.h"

#include <functional>
#include <string>
#include <vector>

namespace redisctl::sentinels {

struct SentinelChangeOptions {
    std::vector<std::string> sentinels;  // reset: only these; sync: the last one decides where there is no majority
    std::vector<std::string> overrides;
    Millis timeout{60'000};  // until a changed Sentinel knows all nodes again
    // reset: identifies hosts whose pods are gone for good; nullptr: a silent host counts as gone after a while.
    std::function<bool(const std::string& host)> is_gone = nullptr;
    changes::TaskRun* parent = nullptr;  // a larger change that this one is a step of
};

// A refusal is in the result. Errors: usage; not_found, for a Sentinel; those of the poll and of the output.
Result<changes::Ended> reset_sentinels(Context& context, const SentinelChangeOptions& options,
                                       changes::ChangeObserver& observer);
Result<changes::Ended> sync_sentinels(Context& context, const SentinelChangeOptions& options,
                                      changes::ChangeObserver& observer);
Result<changes::Ended> set_on_sentinels(Context& context, const SentinelChangeOptions& options, const std::string& name,
                                        const std::string& value, changes::ChangeObserver& observer);

}  // namespace redisctl::sentinels
