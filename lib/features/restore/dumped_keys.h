// An RDB that redisctl cannot parse is loaded by a local server, from which each key is read with DUMP. The dumps are
// kept as the string values of another RDB, so that they can be checked and sent without being understood.
#pragma once

#include "backup_store/private_folder.h"
#include "base/result.h"
#include "redis/rdb_facts.h"
#include "redis/rdb_visitor.h"
#include "session/context.h"

#include <string>
#include <string_view>

namespace redisctl {

struct DumpedKeys {
    backup::PrivateFolder folder;
    std::string path;
    int format = 0;  // of the dumps
};

// `server`: as for find_server_program(). Errors: those of it and of with_loaded_server().
Result<DumpedKeys> dump_keys(Context& context, const std::string& rdb, const redis::RdbFacts& facts,
                             const std::string& server);

// Reads the RDB of a DumpedKeys as if it had the original values.
class DumpReader final : public redis::RdbVisitor {
  public:
    // `format`: DumpedKeys::format.
    DumpReader(redis::RdbVisitor& next, int format) : next_(next), format_(format) {}

    Result<void> key(const redis::RdbKey& key) override;
    Result<void> value(std::string_view bytes) override;
    void value_size(const redis::RdbValueSize& size) override { next_.value_size(size); }
    Result<void> value_ends() override { return next_.value_ends(); }
    Result<void> function(std::string_view code) override { return next_.function(code); }

  private:
    redis::RdbVisitor& next_;
    const int format_;
    redis::RdbKey key_;
    size_t head_left_ = 0;  // of the string's length and the dump's type
};

}  // namespace redisctl
