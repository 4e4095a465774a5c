// Decides about keys that looked different in the first pass, which concurrent writes and replication lag also cause.
//
// A key differs only if this sequence shows it: WATCH it on the source, read it there, wait until the target has
// applied the source's replication offset, read it on the target, and find it unwritten on the source.
#pragma once

#include "base/time.h"
#include "data_diff/key_state.h"
#include "data_diff/node_reader.h"
#include "data_diff/throttle.h"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

namespace redisctl::data_diff {

struct Pair {
    NodeReader& source;
    NodeReader& target;
    // How long the target may take to catch up; nullopt if it is not supposed to replicate from the source.
    std::optional<Millis> catch_up;

    bool failed() const { return source.error() || target.error(); }
    Tolerance tolerance() const;  // valid for what has been read so far
    // Waits until the target has applied all that the source has written by now. If it does not replicate from the
    // source, or takes too long, the target gets an error.
    void synchronize(Throttle& throttle) const;
};

using Record = std::function<void(const std::string& key, Verdict, const KeyState& source, const KeyState& target)>;

// Calls `record` once for each key, unless a node fails first.
void recheck(const Pair& pair, Keys suspects, Throttle& throttle, const Record& record);

}  // namespace redisctl::data_diff
