// A conflict is a key that a restore skips because it exists, although the backup has another value for it.
#pragma once

#include "base/result.h"
#include "fleet/node.h"
#include "restore/backup_file.h"
#include "restore/key_places.h"
#include "session/context.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace redisctl {

struct KeyConflict {
    struct Side {
        std::string type;                // as TYPE names it; empty: unknown
        std::optional<uint64_t> length;  // bytes of a string, or elements
    };

    std::string name;  // in the backup
    uint64_t database = 0;
    uint64_t memory = 0;  // estimated, of the backup's value
    Side backup, live;
    bool is_certain = false;  // false: the values could not be compared
};

struct KeyConflicts {
    std::string prefix;  // of the live keys
    uint64_t count = 0, memory = 0;
    KeyPlaces places;
    std::vector<KeyConflict> largest;  // the largest first; at most 1,000 without -v, to bound the memory
};

// Compares the file's keys at `places` with the live keys named `prefix` + name. A key that cannot be compared counts
// as a conflict. Errors: those of the connection and the file.
Result<KeyConflicts> find_conflicts(Context& context, const fleet::Node& master, const RestoreFile& file,
                                    const KeyPlaces& places, const std::string& prefix);

}  // namespace redisctl
