// Writes that a guard or a start hook has saved to a file. The guard notes the files on the master Services, which
// `status` reads anyway.
#pragma once

#include "model/instance_state.h"
#include "rules/findings.h"

#include <string>
#include <string_view>

namespace redisctl::rules {

// A line "at TIME in PLACE" for each file, the newest first. PLACE is a path, a URL, or POD:PATH.
inline constexpr const char* saved_writes_annotation = "redisctl.io/saved-writes";

// The annotation with one more file. Of too many, it keeps the oldest: in a crash loop those have the lost writes.
std::string with_saved_file(std::string_view annotation, std::string_view time, std::string_view place);

// WRITES_SAVED.
void find_saved_writes(Findings& out, const InstanceState& state);

// The same for a start hook's files, unless a guard has noted them. `place` is POD:PATH.
void report_hook_files(InstanceState& state, const std::string& node, const std::string& place);

}  // namespace redisctl::rules
