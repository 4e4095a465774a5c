// The flags and the console output shared by all commands that restore keys.
#pragma once

#include "commands/command.h"
#include "report/console.h"
#include "restore/restore.h"

#include <string>
#include <vector>

namespace redisctl {

// All but --resume; the target must outlive the options.
std::vector<Option> restore_options(RestoreOptions& options);
Option server_option(std::string& server);
// Only for restores from persistent files.
Option resume_option(RestoreOptions& options);

// restore_backup(), with its plan, question and result shown.
Result<ExitCode> restore_and_show(Context& context, const RestoreOptions& options, const FetchBackup& fetch);

}  // namespace redisctl
