// May this file be restored there? Statements about both as they are now, each with what was found and what it must be.
// Pure.
#pragma once

#include "changes/plan/check.h"
#include "model/instance_state.h"
#include "restore/backup_file.h"
#include "restore/target.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace redisctl {

// What becomes of the keys that are there.
enum class RestoreMode {
    into_empty,    // there must be none
    merge,         // those that the file has are replaced, the others stay
    replace_all,   // what the file does not have is removed
    only_missing,  // all stay as they are
    prefixed,      // all stay as they are, and each key of the file gets the prefix
};
inline bool keeps_live_keys(RestoreMode mode) {
    return mode == RestoreMode::only_missing || mode == RestoreMode::prefixed;
}
// The modes that can be used with this selection.
std::string restore_modes_hint(const KeySelection& selection);

// resumed_at: an interrupted restore continues after so many keys of the file, and deletes nothing.
// overrides: names of checks. Errors: usage, for a name that no check has, or that cannot be overridden.
Result<std::vector<changes::Check>> restore_checks(const RestoreFile& file, const RestoreTarget& target,
                                                   const InstanceState& state, RestoreMode mode,
                                                   std::optional<uint64_t> resumed_at,
                                                   const std::vector<std::string>& overrides);

}  // namespace redisctl
