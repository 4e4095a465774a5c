#include "backup/recording/buffer_space.h"

#include "backup_store/private_folder.h"

#include <chrono>

namespace redisctl::backup {

void BufferSpace::note_overflow(uint64_t bytes) {
    overflow_bytes_ = bytes;
    forget_at_ = Deadline::after(std::chrono::minutes(10));
}

Result<void> BufferSpace::check(const std::string& directory) const {
    const std::string block(256u << 10, 'x');
    const uint64_t needed = block.size() + (forget_at_.passed() ? 0 : overflow_bytes_);
    TRY_ASSIGN(ScratchFile file, ScratchFile::create(directory));
    for (uint64_t written = 0; written < needed; written += block.size()) TRY(file.write(block));
    return {};
}

}  // namespace redisctl::backup
