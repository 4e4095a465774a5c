// Computes each drill client's downtime and lost writes from its replies and their times. Pure.
#pragma once

#include "base/time.h"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace redisctl::drill {

// The replies that one client received.
struct Answers {
    std::vector<TimePoint> times;         // of each answer
    std::vector<int64_t> numbers;         // for a writer: the key number that each reply acknowledged
    std::map<std::string, int> refusals;  // by the first word: "READONLY", "TIMEOUT"
};

// The longest gap between replies that ends in (from, until] or is still open; it may start earlier. Zero if it is no
// longer than the usual gaps before `from`.
Millis away(const Answers& answers, TimePoint from, TimePoint until);

// The time of the reply that ended that gap; nullopt if there was no downtime, or it continues.
std::optional<TimePoint> back_at(const Answers& answers, TimePoint from, TimePoint until);

// True if no reply arrived in the last second.
bool is_lost(const Answers& answers, TimePoint until);

// The number of acknowledged keys that the master lacks.
int64_t missing(const std::vector<int64_t>& acknowledged, const std::set<int64_t>& there);

// The role that a node reported from a given time on; empty if it did not answer.
struct RoleSeen {
    TimePoint at;
    std::string node, role;
};
// For how long two nodes called themselves master.
Millis two_masters(const std::vector<RoleSeen>& seen, TimePoint until);

// Since when no node has reported the role master; nullopt if one does now.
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
