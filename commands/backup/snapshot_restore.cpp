#include "commands/backup/restore_flags.h"
#include "commands/command.h"
#include "commands/flags.h"
#include "restore/restore_snapshot.h"

#include <memory>
#include <string>
#include <vector>

namespace redisctl {

namespace {

struct SnapshotRestoreFlags {
    SnapshotRestoreOptions options;
    std::vector<std::string> what;
    std::optional<Millis> load_wait;
};

Result<ExitCode> run(Context& context, const SnapshotRestoreFlags& flags) {
    SnapshotRestoreOptions options = flags.options;
    options.snapshot = flags.what.front();
    TRY(read_duration(options.restore.wait, options.load_wait));
    if (flags.load_wait) options.load_wait = flags.load_wait;
    Console console(context);
    return console.ended(restore_snapshot(context, options, console));
}

}  // namespace

void bind_snapshot_restore(Spec& spec) {
    auto options = std::make_shared<SnapshotRestoreFlags>();
    spec.options = restore_options(options->options.restore);
    spec.options.push_back(
        {"--load-wait", "DURATION",
         "Timeout for the temporary server to load the data (default: --wait, or 10m without progress and 80m in all)",
         &options->load_wait});
    spec.options.push_back({"--storage-class", "NAME",
                            "StorageClass of the temporary volume (default: same as the source volume)",
                            &options->options.storage_class});
    spec.positionals = {{"SNAPSHOT", "VolumeSnapshot in the instance's namespace", &options->what, true}};
    spec.examples = {"redisctl snapshot restore data-redis-1-20261122t033000z-1a2b3c4d --dry-run",
                     "redisctl snapshot restore by-hand --replace-all --dir /var/backups/redis --load-wait 30m",
                     "redisctl snapshot restore by-hand --instance redis --merge --confirm redis --json"};
    spec.run = [options](Context& context) { return run(context, *options); };
}

}  // namespace redisctl
