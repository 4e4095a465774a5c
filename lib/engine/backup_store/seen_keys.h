// Recognizes the keys that SCAN returns more than once, in constant memory.
#pragma once

#include "backup_store/private_folder.h"
#include "base/result.h"

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace redisctl::backup {

// A set of 128-bit digests, in hash tables of doubling size. A digest goes to the first table whose bucket has room, so
// nothing is ever moved. The first table is in memory, and the others are in a sparse temporary file.
class SeenKeys {
  public:
    explicit SeenKeys(std::string work_directory) : work_directory_(std::move(work_directory)) {}

    // False if the key was inserted before. Errors: those of ScratchFile.
    Result<bool> insert(uint64_t database, std::string_view key);

  private:
    using Digest = std::array<uint64_t, 2>;  // zero: a free slot
    using Bucket = std::array<Digest, 16>;

    Result<bool> insert_in_file(const Digest& digest);

    std::string work_directory_;
    std::vector<Bucket> first_table_ = std::vector<Bucket>(1u << 14);  // 4 MiB
    std::optional<ScratchFile> file_;
};

}  // namespace redisctl::backup
