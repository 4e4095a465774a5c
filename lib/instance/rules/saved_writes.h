// Writes that a guard or a start hook has saved to a file. The guard notes the files on the master Services, which
// `status` reads anyway.
#pragma once

#include "model/instance_state.h"
#include "rules/findings.h"
#include "rules/hook_files.h"

#include <set>
#include <string>
#include <string_view>

namespace redisctl::rules {

// A line "at TIME in PLACE" for each file, the newest first. PLACE is a path, a URL, or POD:PATH.
inline constexpr const char* saved_writes_annotation = "redisctl.io/saved-writes";

// What `restore` needs to open a saved file: its name, and the flag for the passphrase if it is encrypted.
Hint::Words saved_file_arguments(const std::string& file);

// The annotation with one more file. Of too many, it keeps the oldest: in a crash loop those have the lost writes.
std::string with_saved_file(std::string_view annotation, std::string_view time, std::string_view place);

// WRITES_SAVED, without the files that have expired, or have ended with one of these pods.
void find_saved_writes(Findings& out, const InstanceState& state, const std::set<std::string>& deleted_pods = {});

// As NAME or NAMESPACE/NAME. A guard's pod is replaced under another name.
std::set<std::string> guard_pods_with_saved_files(const InstanceState& state);
// Replaces that finding, once it is known which of those pods are gone.
void withdraw_files_of(InstanceState& state, const std::set<std::string>& deleted_pods);

// The same for a start hook's files, unless a guard has noted them. WRITES_LOST if the hook has deleted them.
void report_hook_files(InstanceState& state, const std::string& node, const SuspectFiles& files);

}  // namespace redisctl::rules
