// The course of a backup: begin it, add its parts, make it visible, and prune older ones.
#pragma once

#include "backup_store/backup_source.h"
#include "backup_store/backup_writer.h"
#include "backup_store/manifest.h"
#include "backup_store/retention.h"
#include "base/finding.h"
#include "base/result.h"
#include "fleet/replication_client.h"
#include "session/context.h"

#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace redisctl {

struct SaveSettings {
    std::string dir = ".";
    std::string id = backup::new_id();  // of the run
    backup::Retention retention = {};
    backup::BackupWriter::Encodings encodings = {};
    bool safety = false;  // see Manifest::safety
    fleet::Waiting waiting{Deadline::never(), Millis(60'000)};
    bool dry_run = false;  // takes the same path, but transfers no data, and writes and deletes nothing
};

struct Saved {
    backup::Manifest manifest;
    std::string path, manifest_path, why;   // path: see CatalogEntry; why: why the node was chosen
    std::vector<std::string> deleted = {};  // older ones
    std::optional<Error> not_deleted = {};
    std::vector<Finding> findings = {};  // of the retention
};

// Errors: those of BackupWriter::begin().
Result<backup::BackupWriter> begin_backup(Context& context, const InstanceState& state, const SaveSettings& settings);

// What happens if the node refuses PSYNC. A scan can miss keys, which is not acceptable if a repair then discards the
// node's data as saved.
enum class WithoutPsync { scan, fail };

// Writes the node's data to the file, and describes it in the manifest. Errors: those of fleet::Snapshot and of
// scan_keys_as_rdb(); io.
Result<void> copy_data(Context& context, const BackupSource& source, const fleet::Waiting& waiting,
                       storage::FileWriter& file, backup::Manifest& manifest,
                       WithoutPsync without_psync = WithoutPsync::scan);

// Adds the RDB to a backup with several parts. Errors: those of copy_data(), with the node's state afterwards.
Result<void> add_rdb(Context& context, const InstanceState& state, const BackupSource& source,
                     const fleet::Waiting& waiting, backup::BackupWriter& into,
                     WithoutPsync without_psync = WithoutPsync::scan);

// Deletes the backups that `done` replaces, and records them in it. Errors: those of the storage.
Result<void> prune_older(std::shared_ptr<storage::Storage> store, const std::string& directory,
                         const backup::Retention& retention, bool dry_run, Saved& done);

// For a backup with Manifest::not_restorable.
Error not_restorable_error(const Saved& saved);

// Only a complete, restorable backup replaces older ones. Errors: io, and no file is left behind.
Result<Saved> finish_backup(backup::BackupWriter& backup, const backup::Retention& retention);

// Runs a complete RDB-only backup. Errors: those of the three functions above; no file is left behind.
Result<Saved> save_rdb(Context& context, const InstanceState& state, const BackupSource& source,
                       const SaveSettings& settings, WithoutPsync without_psync = WithoutPsync::scan);

// A safety backup of this node, whatever its role is, before its data is discarded. Returns the path. It is
// encrypted unless `passphrase_file` is empty.
Result<std::string> save_all_of(Context& context, const InstanceState& state, const fleet::Node& node,
                                const std::string& dir, const std::string& passphrase_file);

}  // namespace redisctl
