#include "restore/safety_backup.h"

#include "backup_store/backup_receive.h"
#include "backup_store/catalog.h"
#include "backup_store/scan_warnings.h"
#include "base/text.h"
#include "runner/task_run.h"
#include "runner/wait.h"

#include <fmt/core.h>

namespace redisctl {

namespace {

constexpr Millis safety_source_timeout{3'000};
constexpr int safety_backup_attempts = 3;

Result<void> wait_for_acknowledged_writes(Context& context, const fleet::Node& replica, const redis::NodeView& master) {
    return changes::wait_until(context, {"the replica is behind", safety_source_timeout}, [&]() -> Result<std::string> {
        TRY_ASSIGN(const redis::NodeView view, ask_node_view(context, replica));
        const bool has_all =
            view.replid == master.replid && master.master_offset && view.applied_offset >= master.master_offset;
        return has_all ? "" : "waiting for " + replica.name;
    });
}

Result<BackupSource> choose_current_source(Context& context, const InstanceState& state, const NodeState& master,
                                           const redis::NodeView& now) {
    TRY_ASSIGN(BackupSource best, choose_source(state, NodeNames{}, false, BackupFrom::best));
    if (best.node->name == master.name) return best;
    const Result<void> waited = wait_for_acknowledged_writes(context, *best.node, now);
    if (waited) return best;
    if (waited.error().code == ErrorCode::interrupted) return fail(waited.error());
    return BackupSource{&master, &master, best.node->name + " lacks the latest writes"};
}

}  // namespace

changes::Check check_safety_directory(Context& context, const std::string& directory) {
    const Result<void> writable = backup::open_storage(context, directory).and_then([&](const auto& store) {
        return store->check_writable(directory);
    });
    changes::Check check{.name = "safety-backup",
                         .verdict = changes::verdict_if(writable.has_value()),
                         .value = printable(directory),
                         .limit = "a writable directory"};
    if (writable) return check;
    check.value = writable.error().message + ": " + writable.error().cause;
    check.hint =
        "name the backup by its path, and a writable directory with --dir; or keep no copy of the current data: " +
        Hint::again("--no-safety-backup");
    return check;
}

changes::Task safety_backup_task(const std::string& directory) {
    return {
        .id = "safety-backup",
        .why = "Back up the current data, so that it can be restored.",
        .lines = {"PSYNC ? -1, to " + directory, "if that is refused: SCAN and DUMP, which is not from one instant"},
        .kind = changes::Task::Kind::reads,
        .prompt = changes::Task::Prompt::always};
}

Result<std::string> save_safety_backup(Context& context, const InstanceState& state, SaveSettings settings,
                                       changes::TaskRun& run) {
    settings.safety = true;
    const NodeState& master = *state.node(state.masters.agreed);
    TRY_ASSIGN(const redis::NodeView now, ask_node_view(context, master));
    TRY_ASSIGN(const BackupSource source, choose_current_source(context, state, master, now));
    for (int attempt = 0; attempt < safety_backup_attempts; attempt++) {
        TRY_ASSIGN(backup::BackupWriter writer, begin_backup(context, state, settings));
        TRY(add_rdb(context, state, source, settings.waiting, writer));
        // A server that is already saving an RDB for another replica sends that one.
        const backup::Manifest& manifest = writer.manifest();
        if (!manifest.scan && manifest.replid == now.replid && manifest.offset < now.master_offset) continue;
        TRY_ASSIGN(const Saved saved, finish_backup(writer, {}));
        if (!saved.manifest.keys && saved.not_deleted) run.add_warning(*saved.not_deleted);
        for (Error& warning : backup::scan_warnings(manifest.scan, "the safety backup"))
            run.add_warning(std::move(warning));
        return saved.path;
    }
    return fail(Error{ErrorCode::refused, "the safety backup lacks the latest writes",
                      fmt::format("{} keeps sending an RDB that it began earlier", source.node->name),
                      "when no replica is syncing: " + Hint::again(), "BACKUP_OUTDATED"});
}

}  // namespace redisctl
