#include "commands/backup/restore_flags.h"

#include "commands/flags.h"

#include <utility>

namespace redisctl {

std::vector<Option> restore_options(RestoreOptions& options, std::string dir_help) {
    return {{"--merge", "", "Replace the keys that the file has, and keep the others", &options.merge},
            {"--replace-all", "", "Delete all current keys and functions first (FLUSHALL ASYNC)", &options.replace_all},
            {"--dir", "FOLDER", std::move(dir_help), &options.dir, {}, "file"},
            {"--no-safety-backup", "", "Do not back up the current data first", &options.no_safety_backup},
            {"--override", "CHECK", "Ignore this failed check (only memory)", &options.overrides},
            decrypt_option(options.passphrase_file),
            server_option(options.server),
            {"--wait", "DURATION", "Longest time for replicas to catch up at the end (default 60s)", &options.wait}};
}

Option server_option(std::string& server) {
    constexpr const char* help =
        "Local server for an AOF, or an RDB that redisctl cannot parse (default: redis-server or valkey-server)";
    return {"--server", "PATH", help, &server, {}, "file"};
}

Option resume_option(RestoreOptions& options) {
    return {"--resume", "", "Continue the last interrupted restore of this file", &options.resume};
}

Result<ExitCode> restore_and_show(Context& context, const RestoreOptions& options, const FetchBackup& fetch) {
    Console console(context);
    return console.ended(restore_backup(context, options, console, fetch));
}

}  // namespace redisctl
