// The journals of this machine. An index lists the finished ones, so that a change opens only those that it needs.
// Every list is sorted newest first.
#pragma once

#include "base/environment.h"
#include "changes/plan/journal.h"

#include <chrono>
#include <cstddef>
#include <functional>
#include <string>
#include <vector>

namespace redisctl::changes {

// What the index knows of a journal.
struct JournalSummary {
    std::string command;
    bool names_master = false;  // its plan has a new master, or writes to the master
};

inline constexpr size_t all_journals = static_cast<size_t>(-1);
inline constexpr size_t journals_always_kept = 100;
inline constexpr std::chrono::days journals_kept_for{90};

// Those that are running, were killed, or can be continued by their own command. Includes unreadable ones.
std::vector<Recorded> read_unfinished_journals(const Environment& environment);
// The unfinished ones that have no end record.
std::vector<Recorded> read_open_journals(const Environment& environment);

// The last `count` journals that are wanted, finished or not. Includes unreadable ones.
std::vector<Recorded> read_journals(const Environment& environment, size_t count,
                                    const std::function<bool(const JournalSummary&)>& wanted = {});

// Updates the index, and deletes the finished journals that are older than journals_kept_for, except the newest
// journals_always_kept, those that name saved data, and those that a migration or a password rotation reads again.
void prune_journals(const Environment& environment);

}  // namespace redisctl::changes
