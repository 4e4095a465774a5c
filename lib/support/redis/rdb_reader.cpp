#include "redis/rdb_reader.h"

#include "base/reasons.h"
#include "redis/crc64.h"

#include <fmt/core.h>

#include <algorithm>
#include <string>
#include <utility>

namespace redisctl::redis {

namespace {

constexpr size_t checksum_size = 8;
constexpr int first_with_checksum = 5;
constexpr uint8_t end_mark = 255;

}  // namespace

std::string_view checksum_name(RdbChecksum checksum) {
    return checksum == RdbChecksum::good ? "good" : "absent";
}

uint64_t RdbFacts::keys() const {
    uint64_t sum = 0;
    for (const auto& [number, database] : databases) sum += database.keys;
    return sum;
}

// Whether this is the EOF mark of a diskless transfer (40 hexadecimal digits), or a prefix of one. `redis-cli --rdb -`
// writes the mark too; a server that loads the file stops before it.
bool is_end_of_transfer(std::string_view mark) {
    return mark.size() <= 40 && mark.find_first_not_of("0123456789abcdef") == mark.npos;
}

void RdbReader::sum_up(std::string_view bytes) {
    const size_t out = tail_.size() + bytes.size() > checksum_size ? tail_.size() + bytes.size() - checksum_size : 0;
    const size_t of_tail = std::min(out, tail_.size()), of_bytes = out - of_tail;
    crc_ = crc64(crc_, std::string_view(tail_).substr(0, of_tail));
    crc_ = crc64(crc_, bytes.substr(0, of_bytes));
    if (of_bytes > 0)
        before_tail_ = static_cast<uint8_t>(bytes[of_bytes - 1]);
    else if (of_tail > 0)
        before_tail_ = static_cast<uint8_t>(tail_[of_tail - 1]);
    tail_.erase(0, of_tail);
    tail_.append(bytes.substr(of_bytes));
}

size_t RdbReader::size_of_checksum() const {
    return facts_.version >= first_with_checksum ? checksum_size : 0;
}

Result<void> RdbReader::feed(std::string_view bytes) {
    fed_ += bytes.size();
    if (walk_.going()) TRY(walk_.feed(bytes));
    const uint64_t end = walk_.walked() + size_of_checksum();
    if (walk_.ended() && fed_ > end) {
        const size_t behind = std::min<size_t>(fed_ - end, bytes.size());
        mark_ += bytes.substr(bytes.size() - behind);
        fed_ -= behind;
        bytes.remove_suffix(behind);
        if (!is_end_of_transfer(mark_)) return fail(walk_.broken("there is extra data after the end of the RDB"));
    }
    sum_up(bytes);
    return {};
}

Result<RdbFacts> RdbReader::finish() {
    const auto cut = [&](std::string why) {
        const std::string message = fmt::format("the RDB is truncated at byte {}", fed_);
        return fail({ErrorCode::protocol, message, std::move(why), {}, "RDB_CUT"});
    };
    if (!walk_.begun()) return cut("its header is missing");
    if (walk_.going()) return cut("its EOF marker is missing");
    const size_t size = size_of_checksum();
    if (walk_.ended() && fed_ != walk_.walked() + size) return cut("its checksum is incomplete");
    // If parsing stopped early, the EOF opcode must directly precede the checksum.
    if (!walk_.ended() && (size == 0 || before_tail_ != end_mark)) return cut("its EOF marker is missing");
    if (size > 0) {
        const uint64_t wanted = rdb::little_endian(tail_);
        if (wanted != 0 && wanted != crc_)
            return fail(Error{ErrorCode::protocol,
                              "the RDB is corrupt: checksum mismatch",
                              fmt::format("stored {:016x}, computed {:016x}", wanted, crc_),
                              {},
                              reasons::rdb_checksum});
        facts_.checksum = wanted == 0 ? RdbChecksum::absent : RdbChecksum::good;
    }
    return std::move(facts_);
}

}  // namespace redisctl::redis
