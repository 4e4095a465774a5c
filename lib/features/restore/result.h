// What came of a restore.
#pragma once

#include "restore/replay.h"
#include "restore/verify.h"
#include "runner/documents.h"

#include <nlohmann/json_fwd.hpp>

#include <cstdint>
#include <optional>
#include <string>

namespace redisctl {

struct RestoreResult {
    const RestoreFile* file = nullptr;
    const RestoreTarget* target = nullptr;
    std::string source;  // the file that the user named
    std::string time;    // RFC 3339, that the data has reached; empty: unknown
    Replayed replayed;
    std::optional<KeyConflicts> conflicts;
    uint64_t copied = 0;  // conflicts that were restored under the prefix
    std::optional<Compared> compared;
    bool is_complete_replacement = false;
    std::string safety_backup;     // its path; empty: there is none
    bool begun = false;            // keys were sent
    std::string continue_command;  // the line that goes on with what is not done; empty: none does
    struct Resumed {
        uint64_t behind = 0;       // so many keys and libraries of the file were there already; 0: from the first on
        bool same_master = false;  // the process is the one that took them
    };
    std::optional<Resumed> resumed;
};

// By database: the keys that there are, and those of the file.
nlohmann::ordered_json keys_before(const RestoreFile& file, const RestoreTarget& target);

// Adds the proof and the sentences.
void describe_restore(const RestoreResult& result, changes::OperationResult& operation);

}  // namespace redisctl
