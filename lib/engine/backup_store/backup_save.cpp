#include "backup_store/backup_save.h"

#include "backup_store/backup_receive.h"
#include "backup_store/catalog.h"
#include "backup_store/identity.h"
#include "backup_store/key_dump.h"
#include "base/interrupt.h"

#include <utility>

namespace redisctl {

using backup::Manifest;

Result<void> prune_older(std::shared_ptr<storage::Storage> store, const std::string& directory,
                         const backup::Retention& retention, bool dry_run, Saved& done) {
    const Result<backup::Catalog> catalog = backup::read_catalog(std::move(store), directory);
    // The real run creates a missing directory, but no bucket.
    if (!catalog && dry_run && catalog.error().code == ErrorCode::not_found && !storage::is_url(directory)) return {};
    TRY(catalog);
    TRY_ASSIGN(backup::Pruning pruning, backup::plan_pruning(*catalog, done.manifest, retention));
    done.findings = std::move(pruning.findings);
    for (const backup::CatalogEntry& old : pruning.expired) {
        if (!dry_run) TRY(backup::remove(*catalog, old));
        done.deleted.push_back(old.path);
    }
    for (const std::string& name : backup::abandoned_files(*catalog, done.manifest)) {
        if (!dry_run) TRY(catalog->store->remove(catalog->directory, name));
        done.deleted.push_back(storage::join(catalog->directory, name));
    }
    return pruning.unread ? fail(*pruning.unread) : Result<void>{};
}

Error not_restorable_error(const Saved& saved) {
    const Manifest& manifest = saved.manifest;
    return {ErrorCode::conflict, "the backup was saved, but cannot be relied on",
            manifest.not_restorable + "; no older backup was deleted",
            manifest.keys ? Hint("status") : Hint("backup verify", saved.path), "NOT_RESTORABLE"};
}

Result<backup::BackupWriter> begin_backup(Context& context, const InstanceState& state, const SaveSettings& settings) {
    TRY_ASSIGN(auto store, backup::open_storage(context, settings.dir));
    Manifest manifest = backup::manifest_for(context, state);
    manifest.id = settings.id;
    manifest.safety = settings.safety;
    Result<backup::BackupWriter> writer = backup::BackupWriter::begin(
        std::move(store), settings.dir, std::move(manifest), settings.encodings, settings.dry_run);
    if (writer && settings.retention.deletes()) writer->list_files_before();
    return writer;
}

Result<void> copy_data(Context& context, const BackupSource& source, const fleet::Waiting& waiting,
                       storage::FileWriter& file, Manifest& manifest, WithoutPsync without_psync) {
    const Result<redis::RdbFacts> received = [&] {
        fleet::Snapshot snapshot = context.fleet().snapshot(*source.node, waiting);
        return receive_rdb(context, source, snapshot, fleet::SnapshotOf::rdb, file, manifest);
    }();
    if (received) return {};
    Error refusal = received.error();
    if (without_psync == WithoutPsync::fail || !is_command_unavailable(refusal)) return fail(std::move(refusal));
    Result<void> scanned = scan_keys_as_rdb(context, source, waiting, file, manifest);
    if (scanned || !is_command_unavailable(scanned.error())) return scanned;
    refusal.cause += "; the keys cannot be read one by one either, because " + scanned.error().message;
    refusal.hint += "\nor, for a backup that is not from one instant, allow: +scan +dump +pttl +time +select ~*";
    return fail(std::move(refusal));
}

Result<void> add_rdb(Context& context, const InstanceState& state, const BackupSource& source,
                     const fleet::Waiting& waiting, backup::BackupWriter& into, WithoutPsync without_psync) {
    if (!into.is_dry_run()) note_of_source(context, state, source);
    Manifest& manifest = into.manifest();
    TRY_ASSIGN(storage::FileWriter * file, into.create_rdb(backup::file_stem(manifest) + ".rdb"));
    measure_data(context, source, manifest);
    if (into.is_dry_run()) {
        if (!needs_key_dump(source) && is_known_to_refuse_psync(context, *source.node)) {
            manifest.scan.emplace();
            manifest.replid.clear();
        }
        return {};
    }
    if (needs_key_dump(source)) return dump_keys_as_rdb(context, source, waiting, *file, manifest);
    const Result<void> copied = copy_data(context, source, waiting, *file, manifest, without_psync);
    return copied ? copied : fail(explained(context, copied.error(), source));
}

Result<Saved> finish_backup(backup::BackupWriter& backup, const backup::Retention& retention) {
    TRY(backup.keep());
    const Manifest& manifest = backup.manifest();
    Saved done{manifest, backup.manifest_path(), backup.manifest_path(), {}};
    if (manifest.has_rdb()) done.path = storage::join(backup.folder(), manifest.file);
    if (!manifest.not_restorable.empty()) {
        done.not_deleted = not_restorable_error(done);
    } else if (retention.deletes() && manifest.missing.empty()) {
        const interrupt::Patience until_second_signal(2);  // as in BackupWriter::keep()
        const Result<void> pruned = backup.files_before().and_then([&](const auto& files) {
            const backup::Retention rules{retention.count, retention.age, files};
            return prune_older(backup.store(), backup.folder(), rules, backup.is_dry_run(), done);
        });
        if (backup.is_dry_run()) TRY(pruned);
        if (!pruned) done.not_deleted = pruned.error();
    }
    return done;
}

Result<Saved> save_rdb(Context& context, const InstanceState& state, const BackupSource& source,
                       const SaveSettings& settings, WithoutPsync without_psync) {
    TRY_ASSIGN(backup::BackupWriter backup, begin_backup(context, state, settings));
    TRY(add_rdb(context, state, source, settings.waiting, backup, without_psync));
    TRY_ASSIGN(Saved done, finish_backup(backup, settings.retention));
    done.why = source.why;
    return done;
}

Result<std::string> save_all_of(Context& context, const InstanceState& state, const fleet::Node& node,
                                const std::string& dir, const std::string& passphrase_file) {
    TRY_ASSIGN(const storage::Encoding encoding, storage::encoding_with(passphrase_file));
    NodeState source;
    source.name = node.name;
    TRY_ASSIGN(source.view, ask_node_view(context, node));
    TRY_ASSIGN(Saved saved,
               save_rdb(context, state, {&node, &source, "its data is about to be discarded"},
                        {.dir = dir, .encodings = {encoding, encoding}, .safety = true}, WithoutPsync::fail));
    return std::move(saved.path);
}

}  // namespace redisctl
