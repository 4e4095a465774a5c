#include "commands/backup/restore_flags.h"

#include "commands/flags.h"

namespace redisctl {

std::vector<Option> restore_options(RestoreOptions& options) {
    return {{"--only-missing", "", "Restore only keys that do not exist", &options.only_missing},
            {"--merge", "", "Overwrite the backup's keys, and keep all others", &options.merge},
            {"--replace-all", "", "Delete all current keys and functions first", &options.replace_all},
            {"--pattern", "PATTERN", "Restore only keys that match, such as user:*", &options.selection.patterns},
            {"--db", "N", "Restore only this database", DatabaseNumber{&options.selection.database}},
            {"--prefix", "PREFIX", "Restore keys as PREFIX + name, beside the live ones", &options.selection.prefix},
            {"--dir", "DIR", "Directory or s3:// URL of backups and safety backups", &options.dir},
            {"--no-safety-backup", "", "Do not back up the current data first", &options.no_safety_backup},
            {"--override", "CHECK", "Ignore this failed check (allowed: memory, stall)", &options.overrides},
            decrypt_option(options.passphrase_file),
            server_option(options.server),
            {"--wait", "DURATION", "Replica sync timeout (default: 60s without progress)", &options.wait}};
}

Option server_option(std::string& server) {
    constexpr const char* help = "Local redis-server that loads an AOF or unknown RDB";
    return {"--server", "PATH", help, &server};
}

Option resume_option(RestoreOptions& options) {
    return {"--resume", "", "Continue the last interrupted restore of this file", &options.resume};
}

Result<ExitCode> restore_and_show(Context& context, const RestoreOptions& options, const FetchBackup& fetch) {
    Console console(context);
    return console.ended(restore_backup(context, options, console, fetch));
}

}  // namespace redisctl
