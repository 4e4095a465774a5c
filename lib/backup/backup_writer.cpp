#include "backup/backup_writer.h"

#include "base/sha256.h"
#include "base/text.h"

#include <fmt/core.h>

#include <filesystem>

#include <unistd.h>

namespace redisctl::backup {

Result<BackupWriter> BackupWriter::begin(std::string folder, Manifest manifest, std::optional<Encryptor> seal) {
    BackupWriter backup(std::move(folder), std::move(manifest), std::move(seal));
    std::error_code unknown;
    if (std::filesystem::exists(backup.manifest_path(), unknown))
        return fail(ErrorCode::conflict, fmt::format("{} already exists", printable(backup.manifest_path())),
                    "a backup never replaces another one", "use another folder: --dir FOLDER");
    return backup;
}

std::string BackupWriter::manifest_path() const {
    return folder_ + "/" + manifest_name(manifest_);
}

Result<void> BackupWriter::add(std::string_view kind, std::string_view name, std::string_view ending,
                               std::string_view text, std::vector<std::string> not_told) {
    std::string file_name = file_of_part(manifest_, name, ending);
    std::string sealed;
    if (seal_) {
        file_name += sealed_ending;
        sealed = seal_->close(text);
        text = sealed;
    }
    TRY_ASSIGN(AtomicFile file, AtomicFile::create(folder_, file_name, text));
    TRY(file.sync());
    manifest_.parts.push_back({std::string(kind), std::string(name), file_name, text.size(), sha256_of(text),
                               seal_.has_value(), std::move(not_told)});
    take(std::move(file));
    return {};
}

void BackupWriter::miss(std::string_view kind, std::string_view name, const Error& why) {
    manifest_.missing.push_back({std::string(kind), std::string(name),
                                 why.cause.empty() ? why.message : fmt::format("{}: {}", why.message, why.cause)});
}

Result<void> BackupWriter::keep() {
    TRY_ASSIGN(AtomicFile last, AtomicFile::create(folder_, manifest_name(manifest_), manifest_text(manifest_)));
    TRY(last.sync());
    files_.push_back(std::move(last));
    if (own_folder_) TRY(own_folder_->keep());
    for (size_t i = 0; i < files_.size(); i++) {
        if (const Result<void> kept = files_[i].keep(); !kept) {
            while (i-- > 0) ::unlink(files_[i].path().c_str());
            if (own_folder_) own_folder_->remove();
            return kept;
        }
    }
    return {};
}

}  // namespace redisctl::backup
