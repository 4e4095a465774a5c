#include "commands/backup/restore_flags.h"
#include "commands/command.h"

#include <memory>

namespace redisctl {

namespace {

struct RestoreRdbOptions {
    RestoreOptions restore;
    std::vector<std::string> what;
};

Result<ExitCode> run(Context& context, const RestoreRdbOptions& options) {
    TRY(check_restore_options(options.restore));
    TRY_ASSIGN(const std::vector<backup::Named> named,
               backup::find_backups(context, options.what.front(),
                                    {options.restore.dir, options.restore.passphrase_file, "rdb"}));
    return restore_and_show(context, options.restore,
                            [&](const RestorePlace& place) { return backup_of(context, place.state, named); });
}

}  // namespace

void bind_restore_rdb(Spec& spec) {
    auto options = std::make_shared<RestoreRdbOptions>();
    options->restore.command = "restore rdb";
    spec.options = restore_options(options->restore);
    spec.options.push_back(resume_option(options->restore));
    spec.positionals = {
        {"BACKUP", "Backup ID, 'latest', an RDB file or its manifest, or - for stdin", &options->what, true}};
    spec.examples = {"redisctl restore rdb dump.rdb --dry-run",
                     "redisctl restore rdb latest --pattern 'cart:*' --only-missing",
                     "redisctl restore rdb 20261122T033000Z-1a2b3c4d --dir /var/backups/redis --replace-all",
                     "redisctl restore rdb latest --dir s3://backups/redis --passphrase-file passphrase",
                     "redisctl restore rdb dump.rdb --instance redis --merge --confirm redis --json",
                     "redisctl restore rdb dump.rdb --instance redis --resume"};
    spec.run = [options](Context& context) { return run(context, *options); };
}

}  // namespace redisctl
