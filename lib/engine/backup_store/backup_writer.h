// A backup of several files that exists whole or not at all: no file is visible before keep(), the manifest last.
#pragma once

#include "backup_store/manifest.h"
#include "base/result.h"
#include "storage/file.h"
#include "storage/storage.h"

#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace redisctl::backup {

// Errors of all methods: those of the storage.
class BackupWriter {
  public:
    struct Encodings {
        storage::Encoding data = {}, settings = {};  // of RDB and AOF; of all other parts
    };

    // A dry run tests that it could write, and discards all files.
    // Errors: also conflict, if the directory has a backup of this name.
    static Result<BackupWriter> begin(std::shared_ptr<storage::Storage> store, std::string directory, Manifest manifest,
                                      Encodings encodings, bool dry_run = false);

    // Remembers the directory's files for the retention, or why they cannot be listed.
    void list_files_before();
    const Result<std::set<std::string>>& files_before() const { return files_before_; }

    // keep() writes it.
    Manifest& manifest() { return manifest_; }
    const std::shared_ptr<storage::Storage>& store() const { return store_; }
    const std::string& folder() const { return directory_; }
    const storage::Encoding& data_encoding() const { return encodings_.data; }
    std::string manifest_path() const;
    bool is_dry_run() const { return dry_run_; }

    // A file that the caller writes and finishes. It lives as long as this object.
    Result<storage::FileWriter*> create(const std::string& name, const storage::Encoding& encoding);
    // Creates the RDB file, named `name` plus the ending of its encoding, and records both in the manifest.
    Result<storage::FileWriter*> create_rdb(const std::string& name);
    // One more part, in the file <stem>.<name><ending>.
    Result<void> add(std::string_view kind, std::string_view name, std::string_view ending, std::string_view text,
                     std::vector<std::string> not_told = {});
    void miss(std::string_view kind, std::string_view name, const Error& why);

    // Makes all files visible, or none.
    Result<void> keep();

  private:
    BackupWriter() = default;

    std::shared_ptr<storage::Storage> store_;
    std::string directory_;
    Manifest manifest_;
    Encodings encodings_;
    bool dry_run_ = false;
    Result<std::set<std::string>> files_before_;
    std::vector<std::pair<std::string, std::unique_ptr<storage::FileWriter>>> files_;  // with their names
};

}  // namespace redisctl::backup
