// A folder for the user alone (0700), under a name that nobody else has, gone with all that is in it when its owner is.
// A child process removes it if this one is killed, because it may hold decrypted data.
#pragma once

#include "base/environment.h"
#include "base/fd.h"
#include "base/result.h"

#include <sys/types.h>

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>

namespace redisctl::backup {

class PrivateFolder {
  public:
    // NAME-XXXXXX in the folder above, by mkdtemp(3). Errors: io.
    static Result<PrivateFolder> create(const std::string& above, std::string_view name);
    PrivateFolder(PrivateFolder&& other) noexcept;
    PrivateFolder& operator=(PrivateFolder&&) = delete;
    ~PrivateFolder();

    const std::string& path() const { return path_; }  // absolute

  private:
    explicit PrivateFolder(std::string path);

    std::string path_;
    Fd alive_;  // the child waits until this end of a pipe is closed
    pid_t remover_ = -1;
};

// A file without a name: nobody can replace it, and not even a killed process leaves it behind. Errors: io.
class ScratchFile {
  public:
    static Result<ScratchFile> create(const std::string& directory);
    Result<void> write(std::string_view bytes);
    Result<void> write_at(uint64_t offset, std::span<const std::byte> bytes);
    // Leaves the part of `bytes` that lies beyond the end of the file as it is.
    Result<void> read_at(uint64_t offset, std::span<std::byte> bytes);
    std::string path() const;  // valid in this process only

  private:
    ScratchFile(Fd file, std::string directory) : file_(std::move(file)), directory_(std::move(directory)) {}
    Error write_error() const;

    Fd file_;
    std::string directory_;
};

// For temporary files: `chosen` if it is not empty, else TMPDIR or /tmp.
std::string work_directory(const Environment& environment, const std::string& chosen = {});

// Bytes that may still be written there by this user. Errors: io.
Result<uint64_t> free_bytes(const std::string& folder);

}  // namespace redisctl::backup
