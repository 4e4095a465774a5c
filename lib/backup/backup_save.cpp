#include "backup/backup_save.h"

#include "backup/atomic_file.h"
#include "backup/backup_receive.h"
#include "backup/catalog.h"
#include "base/json_values.h"
#include "base/text.h"

#include <nlohmann/json.hpp>

namespace redisctl {

namespace {

using backup::Manifest;

// Only what has a manifest of ours, of the same instance, and only now that the new one is there.
void let_go(const std::string& folder, size_t keep, Saved& done) {
    const Result<backup::Catalog> shelf = backup::read_shelf(folder);
    if (!shelf) {
        done.not_deleted = shelf.error();
        return;
    }
    for (const backup::CatalogEntry& old : backup::surplus(*shelf, done.manifest, keep)) {
        if (const Result<void> removed = backup::remove(old); !removed) {
            done.not_deleted = removed.error();
            return;
        }
        done.deleted.push_back(old.path);
    }
}

}  // namespace

nlohmann::ordered_json item_of(const Saved& done) {
    nlohmann::ordered_json item = backup::to_json(done.manifest);
    item["why"] = text_or_null(done.why);
    item["path"] = done.path;
    item["manifest"] = done.manifest_path;
    item["deleted"] = done.deleted;
    return item;
}

Manifest begin_manifest(const Context& context, const fleet::Instance& instance, const std::string& id) {
    Manifest manifest;
    manifest.id = id;
    manifest.time = rfc3339_now();
    manifest.context = context.kube_context();
    manifest.ns = instance.ns;
    manifest.instance = instance.name;
    return manifest;
}

Result<void> add_rdb(Context& context, const fleet::Instance& instance, const BackupSource& source,
                     const fleet::Waiting& waiting, backup::BackupWriter& into) {
    note_of_source(context, instance, source);
    Manifest& manifest = into.manifest();
    manifest.file = backup::file_stem(manifest) + ".rdb";
    TRY_ASSIGN(backup::AtomicFile file, backup::AtomicFile::create(into.folder(), manifest.file));
    fleet::Snapshot snapshot = context.fleet().snapshot(*source.node, waiting);
    auto received = receive_rdb(context, source, snapshot, fleet::SnapshotOf::rdb, file, manifest);
    if (!received) return fail(explained(context, std::move(received).error(), source));
    into.take(std::move(file));
    return {};
}

Result<Saved> finish_backup(backup::BackupWriter& backup, size_t retain) {
    TRY(backup.keep());
    const Manifest& manifest = backup.manifest();
    Saved done{manifest, backup.manifest_path(), backup.manifest_path(), {}, {}, {}};
    if (manifest.has_rdb()) done.path = backup.folder() + "/" + manifest.file;
    if (!manifest.not_restorable.empty())
        done.not_deleted = Error{ErrorCode::conflict, "the backup was saved, but cannot be relied on",
                                 manifest.not_restorable + "; no older backup was deleted",
                                 manifest.keys ? Hint("status") : Hint("backup verify", done.path), "NOT_RESTORABLE"};
    else if (retain > 0)
        let_go(backup.folder(), retain, done);
    return done;
}

Result<Saved> save_rdb(Context& context, const fleet::Instance& instance, const BackupSource& source,
                       const SaveSettings& settings) {
    TRY_ASSIGN(backup::BackupWriter backup,
               backup::BackupWriter::begin(settings.dir, begin_manifest(context, instance, settings.id)));
    TRY(add_rdb(context, instance, source, settings.waiting, backup));
    TRY_ASSIGN(Saved done, finish_backup(backup, settings.retain));
    done.why = source.why;
    return done;
}

Result<std::string> save_all_of(Context& context, const fleet::Instance& instance, const fleet::Node& node,
                                const std::string& dir) {
    topology::NodePicture picture;
    picture.name = node.name;
    TRY_ASSIGN(picture.view, ask_node_view(context, node));
    const SaveSettings settings{.dir = dir, .id = backup::new_id()};
    TRY_ASSIGN(Saved saved, save_rdb(context, instance, {&node, &picture, "its data is discarded"}, settings));
    return std::move(saved.path);
}

}  // namespace redisctl
