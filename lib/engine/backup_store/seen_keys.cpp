#include "backup_store/seen_keys.h"

#include "redis/crc64.h"

#include <algorithm>
#include <functional>

namespace redisctl::backup {

Result<bool> SeenKeys::insert(uint64_t database, std::string_view key) {
    const Digest digest{std::hash<std::string_view>()(key) + database, redis::crc64(0, key) | 1u};
    for (Digest& slot : first_table_[digest[0] % first_table_.size()]) {
        if (slot == digest) return false;
        if (slot != Digest{}) continue;
        slot = digest;
        return true;
    }
    return insert_in_file(digest);
}

Result<bool> SeenKeys::insert_in_file(const Digest& digest) {
    if (!file_) {
        TRY_ASSIGN(file_, ScratchFile::create(work_directory_));
    }
    uint64_t table_start = 0;
    for (uint64_t buckets = 2 * first_table_.size();; buckets *= 2) {
        const uint64_t offset = (table_start + digest[0] % buckets) * sizeof(Bucket);
        Bucket bucket{};
        TRY(file_->read_at(offset, std::as_writable_bytes(std::span(bucket))));
        if (std::ranges::find(bucket, digest) != bucket.end()) return false;
        if (const auto slot = std::ranges::find(bucket, Digest{}); slot != bucket.end()) {
            *slot = digest;
            TRY(file_->write_at(offset, std::as_bytes(std::span(bucket))));
            return true;
        }
        table_start += buckets;
    }
}

}  // namespace redisctl::backup
