// The flags of every restore of keys, and its way to the terminal.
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
// For files that stay.
Option resume_option(RestoreOptions& options);

// restore_backup(), with its plan, question and result shown.
Result<ExitCode> restore_and_show(Context& context, const RestoreOptions& options, const FetchBackup& fetch);

}  // namespace redisctl
