// Encryption with a passphrase: libsodium's secretstream (XChaCha20-Poly1305), with a key that Argon2id derives.
// A file is "redisctl sealed VERSION\n", the salt, the stream's header, and messages of 64 KiB; the last one is tagged.
// So a file that was changed, cut or reordered does not decrypt.
#pragma once

#include "base/result.h"
#include "base/secret.h"
#include "storage/stage.h"

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace redisctl::storage {

inline constexpr std::string_view sealed_magic = "redisctl sealed ";
inline constexpr const char* no_passphrase = "NO_PASSPHRASE";  // the reason of that usage error

// The versions differ only in Argon2id's parameters, and take about the same time.
enum class SealVersion : char {
    settings = '1',  // 256 MiB, 3 passes: only read, in older backups made with --with-secrets
    data = '2',      // 32 MiB, 24 passes: fits into the memory limit of a small pod
};

// Reads its file once, which may be a pipe, and keeps the last key that it derived. Must outlive its stages.
class Passphrase {
  public:
    // An empty name: --passphrase-file was not given.
    explicit Passphrase(std::string file) : file_(std::move(file)) {}
    const std::string& file() const { return file_; }
    bool has_key() const { return !key_.empty(); }

    // Derives a key with a new salt. Errors: usage, if the passphrase is missing, unreadable or empty; internal.
    Result<void> new_key(SealVersion version);
    // Uses the last key: that of new_key(), or of the file that was decrypted last.
    std::unique_ptr<Stage> encryptor(Consumer out) const;
    // Fails with unauthenticated (WRONG_PASSPHRASE) if the first message does not decrypt, and as new_key() does.
    std::unique_ptr<Stage> decryptor(Consumer out);

  private:
    class Decryptor;
    Result<void> derive_key(std::string_view preamble);

    std::string file_;
    std::optional<Secret> text_;
    std::string preamble_;  // the first line and the salt, which determine key_
    Secret key_;
};

}  // namespace redisctl::storage
