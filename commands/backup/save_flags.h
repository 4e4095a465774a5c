// The flags and the output that all commands that make backups share.
#pragma once

#include "backup_store/backup_save.h"
#include "base/result.h"
#include "base/time.h"
#include "commands/command.h"
#include "output/document.h"
#include "session/context.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace redisctl {

struct SaveFlags {
    std::string dir, passphrase_file;
    std::optional<int64_t> retain;
    std::optional<Millis> retain_for;
    bool compress = false, encrypt = false, dry_run = false;
    // Only some commands have options for these.
    std::string from;
    std::optional<Millis> idle;
    bool with_secrets = false;
};

// The flags must outlive the options.
std::vector<Option> save_options(SaveFlags& flags);
Option idle_timeout_option(SaveFlags& flags);

// Validates the flags and the storage's configuration, and derives the key. Errors: usage; internal.
Result<SaveSettings> save_settings(Context& context, const SaveFlags& flags);

// Adds the backup's item, findings and error. The caller adds names and tables.
void add_saved(output::Document& document, const Saved& saved);
// Prints the plans of a dry run. `errors` covers the instances that have no plan.
Result<void> print_backup_plans(Context& context, const std::vector<Saved>& plans,
                                const std::vector<output::ErrorItem>& errors = {});
// Adds nothing if there are no paths.
void add_path_table(output::Document& document, const std::string& heading, const std::vector<std::string>& paths);

}  // namespace redisctl
