// What a drill has shown: from the answers that its clients got, and when, to how long each was away and what is gone.
// Pure.
#pragma once

#include "base/time.h"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace redisctl::drill {

// Of one client.
struct Answers {
    std::vector<TimePoint> times;         // of each answer
    std::vector<int64_t> numbers;         // writes: what was acknowledged then
    std::map<std::string, int> refusals;  // by the first word: "READONLY", "TIMEOUT"
};

// The longest time without an answer that ended between these two, or had not by then; it may have begun before. Zero
// where it is no longer than usual before `from`.
Millis away(const Answers& answers, TimePoint from, TimePoint until);

// The answer that ended that time; nullopt: it was not away, or is so still.
std::optional<TimePoint> back_at(const Answers& answers, TimePoint from, TimePoint until);

// Not one answer in the last second.
bool is_lost(const Answers& answers, TimePoint until);

// Those of the acknowledged that the master does not have.
int64_t missing(const std::vector<int64_t>& acknowledged, const std::set<int64_t>& there);

// What a node said of itself, from then on. An empty role: it did not answer.
struct RoleSeen {
    TimePoint at;
    std::string node, role;
};
// For how long two nodes called themselves master.
Millis two_masters(const std::vector<RoleSeen>& seen, TimePoint until);

// Since when none does; nullopt: one does now.
std::optional<TimePoint> masterless_since(const std::vector<RoleSeen>& seen);

// "away<=10s", "lost=0", "readsAway<1s".
struct Expectation {
    enum class About { away, reads_away, lost } about = About::lost;
    enum class Is { less, at_most, equal } is = Is::equal;
    int64_t limit = 0;  // milliseconds, or writes
    std::string text;

    bool holds(int64_t value) const;
};
std::optional<Expectation> read_expectation(const std::string& text);

}  // namespace redisctl::drill
