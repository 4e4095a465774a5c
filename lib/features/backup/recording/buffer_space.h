// Tests the recorder's buffer directory before a server has to fork for it.
#pragma once

#include "base/result.h"
#include "base/time.h"

#include <cstdint>
#include <string>

namespace redisctl::backup {

class BufferSpace {
  public:
    // A segment of this size did not fit. Discarding it frees the same space again, so check() demands more for a
    // while.
    void note_overflow(uint64_t bytes);
    // Writes a file, because a quota or a limit does not show in the free space. Errors: io.
    Result<void> check(const std::string& directory) const;

  private:
    uint64_t overflow_bytes_ = 0;
    Deadline forget_at_ = Deadline::never();
};

}  // namespace redisctl::backup
