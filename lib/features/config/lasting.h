// How changed parameters survive a restart: which files are rewritten, when, and what the user must do where none is.
#pragma once

#include "base/result.h"
#include "config/change.h"
#include "runner/task.h"

#include <optional>
#include <string>
#include <vector>

namespace redisctl {

// The nodes that get a CONFIG REWRITE: with --rewrite all, otherwise those whose persistence is turned on and whose
// file lasts.
std::vector<const fleet::Node*> nodes_to_rewrite(const InstanceState& state, const std::vector<SettingChange>& changes,
                                                 bool rewrite_all);

// One warning for each group of nodes whose persistence is turned on although no file keeps it.
std::vector<Error> persistence_warnings(const InstanceState& state, const std::vector<SettingChange>& changes);

// For the plan: its CONFIG REWRITE, and how long the changes last. Errors: interrupted.
Result<std::vector<std::string>> notes_on_lasting(Context& context, const Observation& seen,
                                                  const std::vector<SettingChange>& changes, bool rewrite_all);

// Waits until the nodes whose persistence is turned on have a complete AOF, if they write one; nullopt if there is no
// such node. A server that starts with `appendonly yes` ignores its RDB, so without that AOF it would start empty.
// The arguments must outlive the task.
std::optional<changes::Task> await_aof_task(Context& context, const std::vector<SettingChange>& changes);

}  // namespace redisctl
