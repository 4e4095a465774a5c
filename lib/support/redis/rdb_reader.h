// An RDB as it comes: its keys counted, its checksum checked, nothing of it kept. Values are walked over by their
// lengths; what is compressed stays so. A file of any format number is read up to its first unknown type.
#pragma once

#include "base/result.h"
#include "redis/rdb_facts.h"
#include "redis/rdb_visitor.h"
#include "redis/rdb_walk.h"

#include <cstdint>
#include <string>
#include <string_view>

namespace redisctl::redis {

class RdbReader {
  public:
    // The visitor hears of each key; it must outlive this. Names of keys and code of functions are then held, one at a
    // time. nullptr: nobody does.
    explicit RdbReader(RdbVisitor* visitor = nullptr) : walk_(facts_, visitor) {}
    RdbReader(const RdbReader&) = delete;
    RdbReader& operator=(const RdbReader&) = delete;

    // The next bytes. Errors: protocol: this is no RDB, or it is broken, and where; those of the visitor.
    Result<void> feed(std::string_view bytes);
    // No more come. Errors: protocol: it ends in the middle, or its checksum is wrong.
    Result<RdbFacts> finish();

    uint64_t keys() const { return walk_.counted(); }  // so far

  private:
    void sum_up(std::string_view bytes);
    size_t size_of_checksum() const;

    RdbFacts facts_;
    rdb::Walk walk_;
    uint64_t fed_ = 0;
    // The checksum covers everything but itself, and where it begins is known only at the end.
    uint64_t crc_ = 0;
    std::string tail_;
    uint8_t before_tail_ = 0;
    std::string mark_;  // after the end
};

}  // namespace redisctl::redis
