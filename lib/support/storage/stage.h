// Transformations of a byte stream, with constant memory.
#pragma once

#include "base/result.h"
#include "storage/storage.h"

#include <memory>
#include <string>
#include <string_view>

namespace redisctl::storage {

// Passes its output to the consumer that it was made with. A decoder fails with io (DAMAGED) on invalid input.
class Stage {
  public:
    virtual ~Stage() = default;
    virtual Result<void> write(std::string_view bytes) = 0;
    // The input has ended.
    virtual Result<void> finish() = 0;
};

// RFC 8878 and RFC 1952. Both decoders read concatenated streams, as their programs do.
inline constexpr std::string_view zstd_magic = "\x28\xb5\x2f\xfd", gzip_magic = "\x1f\x8b";
std::unique_ptr<Stage> zstd_encoder(Consumer out);
std::unique_ptr<Stage> zstd_decoder(Consumer out);
std::unique_ptr<Stage> gzip_decoder(Consumer out);

}  // namespace redisctl::storage
