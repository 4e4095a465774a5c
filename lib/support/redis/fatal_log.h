// Why a server exited, from the end of its log. Pure.
// Texts: Redis 6.0 to 8.0 and Valkey 8, src/aof.c, src/rdb.c and src/server.c.
#pragma once

#include <cstdint>
#include <span>
#include <string>

namespace redisctl::redis {

enum class DamagedFile : uint8_t { none, aof, rdb };

struct FatalLine {
    std::string text;                        // without the log prefix and secrets; empty if the log is
    DamagedFile damage = DamagedFile::none;  // rdb: also the RDB part of an AOF
};

// The first line about a damaged data file, or else the last line. A file that is only too new or
// not readable is not damaged.
FatalLine find_fatal_line(std::span<const std::string> lines);

}  // namespace redisctl::redis
