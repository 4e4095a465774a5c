#include "backup_store/backup_writer.h"

#include "base/interrupt.h"
#include "base/text.h"

#include <fmt/core.h>

namespace redisctl::backup {

namespace {

class DiscardedUpload : public storage::Upload {
    Result<void> write(std::string_view) override { return {}; }
    Result<void> finish() override { return {}; }
    Result<void> commit() override { return {}; }
};

}  // namespace

Result<BackupWriter> BackupWriter::begin(std::shared_ptr<storage::Storage> store, std::string directory,
                                         Manifest manifest, Encodings encodings, bool dry_run) {
    BackupWriter backup;
    backup.dry_run_ = dry_run;
    backup.store_ = std::move(store);
    backup.directory_ = std::move(directory);
    backup.manifest_ = std::move(manifest);
    backup.encodings_ = std::move(encodings);
    const Result<void> existing = backup.store_->read(backup.manifest_path(), [](auto) { return Result<void>{}; });
    if (existing)
        return fail(ErrorCode::conflict, fmt::format("{} already exists", printable(backup.manifest_path())),
                    "existing backups are never overwritten", "use another directory: --dir DIR");
    // Writing may work where reading does not.
    const ErrorCode code = existing.error().code;
    if (code != ErrorCode::not_found && code != ErrorCode::forbidden && code != ErrorCode::io)
        return fail(existing.error());
    if (dry_run) TRY(backup.store_->check_writable(backup.directory_));
    return backup;
}

void BackupWriter::list_files_before() {
    const Result<std::vector<storage::Entry>> entries = store_->list(directory_);
    if (entries) {
        for (const storage::Entry& entry : *entries) files_before_->insert(entry.name);
    } else if (entries.error().code != ErrorCode::not_found) {  // the first backup creates the directory
        Error error = entries.error();
        error.message += ", so no older backup was deleted";
        files_before_ = fail(std::move(error));
    }
}

std::string BackupWriter::manifest_path() const {
    return storage::join(directory_, manifest_name(manifest_));
}

Result<storage::FileWriter*> BackupWriter::create(const std::string& name, const storage::Encoding& encoding) {
    std::unique_ptr<storage::Upload> upload = std::make_unique<DiscardedUpload>();
    if (!dry_run_) {
        TRY_ASSIGN(upload, store_->create(directory_, name));
    }
    return files_.emplace_back(name, std::make_unique<storage::FileWriter>(std::move(upload), encoding)).second.get();
}

Result<storage::FileWriter*> BackupWriter::create_rdb(const std::string& name) {
    manifest_.file = name + encodings_.data.ending();
    manifest_.compressed = encodings_.data.compressed;
    manifest_.encrypted = encodings_.data.passphrase != nullptr;
    return create(manifest_.file, encodings_.data);
}

Result<void> BackupWriter::add(std::string_view kind, std::string_view name, std::string_view ending,
                               std::string_view text, std::vector<std::string> not_told) {
    const std::string file_name = file_of_part(manifest_, name, ending) + encodings_.settings.ending();
    TRY_ASSIGN(storage::FileWriter * file, create(file_name, encodings_.settings));
    TRY(file->write(text));
    TRY_ASSIGN(const storage::Digest stored, file->finish());
    manifest_.parts.push_back({std::string(kind), std::string(name), file_name, stored.bytes, stored.sha256,
                               encodings_.settings.passphrase != nullptr, std::move(not_told)});
    return {};
}

void BackupWriter::miss(std::string_view kind, std::string_view name, const Error& why) {
    manifest_.missing.push_back({std::string(kind), std::string(name),
                                 why.cause.empty() ? why.message : fmt::format("{}: {}", why.message, why.cause)});
}

Result<void> BackupWriter::keep() {
    // Only a further signal stops this, because the data is already complete.
    const interrupt::Patience until_second_signal(2);
    TRY_ASSIGN(storage::FileWriter * last, create(manifest_name(manifest_), {}));
    TRY(last->write(manifest_text(manifest_)));
    TRY(last->finish());
    for (size_t i = 0; i < files_.size(); i++) {
        Result<void> committed = files_[i].second->commit();
        if (committed) continue;
        // The failed commit may have taken effect, too.
        for (size_t left = i + 1; left > 0; left--) (void)store_->remove(directory_, files_[left - 1].first);
        return committed;
    }
    return {};
}

}  // namespace redisctl::backup
