// Changes of the Sentinels themselves: entries that they are to forget, settings and a master that they are to agree
// on.
#pragma once

#include "base/result.h"
#include "base/time.h"
#include "changes/runner/change.h"
#include "changes/runner/observer.h"
#include "session/context.h"

#include <functional>
#include <string>
#include <vector>

namespace redisctl::sentinels {

struct SentinelChangeOptions {
    std::vector<std::string> sentinels;  // reset: only these; sync: the last one's settings count where none have most
    std::vector<std::string> overrides;
    Millis patience{60'000};  // until a changed one knows all nodes again
    // reset: hosts whose pods are certainly gone for good; nullptr: who falls silent counts as gone after a while.
    std::function<bool(const std::string& host)> is_gone = nullptr;
    changes::TaskRun* parent = nullptr;  // a larger change that this one is a step of
};

// What refuses them is in the result. Errors: usage; not_found, for a Sentinel; those of the look; output's own.
Result<changes::Ended> reset_sentinels(Context& context, const SentinelChangeOptions& options,
                                       changes::ChangeObserver& observer);
Result<changes::Ended> sync_sentinels(Context& context, const SentinelChangeOptions& options,
                                      changes::ChangeObserver& observer);
Result<changes::Ended> set_on_sentinels(Context& context, const SentinelChangeOptions& options, const std::string& name,
                                        const std::string& value, changes::ChangeObserver& observer);

}  // namespace redisctl::sentinels
