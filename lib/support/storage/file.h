// The chain that every file of a backup passes: compress, encrypt, hash, store; and the way back.
#pragma once

#include "base/result.h"
#include "base/sha256.h"
#include "storage/encryption.h"
#include "storage/stage.h"
#include "storage/storage.h"

#include <cstdint>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl::storage {

struct Encoding {
    bool compressed = false;
    std::shared_ptr<const Passphrase> passphrase = {};  // with a key; null: not encrypted

    std::string ending() const;  // of file names: "", ".zst", ".sealed" or ".zst.sealed"
};

// Encrypts with a new key, or not at all if `passphrase_file` is empty. Errors: those of Passphrase::new_key().
Result<Encoding> encoding_with(const std::string& passphrase_file);

// Of a file as it is stored, so that sha256sum confirms it without the passphrase.
struct Digest {
    uint64_t bytes = 0;
    std::string sha256;
    bool operator==(const Digest&) const = default;
};

// Hashes on a second thread, because without SHA instructions hashing takes longer than the transfer itself.
class Digester {
  public:
    void add(std::string_view bytes);
    Digest finish();

  private:
    Sha256 sha256_;
    uint64_t bytes_ = 0;
    std::string filling_, hashing_;
    std::future<void> job_;  // uses sha256_ and hashing_; its destructor waits, so it is the last member
};

// Errors: those of the Upload.
class FileWriter {
  public:
    explicit FileWriter(std::unique_ptr<Upload> upload, const Encoding& encoding = {});
    FileWriter(const FileWriter&) = delete;
    FileWriter& operator=(const FileWriter&) = delete;

    Result<void> write(std::string_view bytes) { return input_(bytes); }
    void expect_size(uint64_t bytes) { upload_->expect_size(bytes); }
    Result<Digest> finish();
    Result<void> commit() { return upload_->commit(); }

  private:
    std::unique_ptr<Upload> upload_;
    std::vector<std::unique_ptr<Stage>> stages_;  // in the order of the data
    Consumer input_;
    Digester digester_;
};

struct FileRead {
    Digest stored;
    bool encrypted = false;
    // Why `consume` did not get the whole content. The digest covers the whole file nevertheless, so that the caller
    // can tell a damaged file from a wrong passphrase.
    std::optional<Error> undecoded;
};

// Streams the plain content. Encryption, zstd and gzip are detected by the first bytes, not by the name.
// Errors: those of the storage and of `consume`.
Result<FileRead> read_file(Storage& storage, const std::string& path, Passphrase& passphrase, const Consumer& consume);

}  // namespace redisctl::storage
