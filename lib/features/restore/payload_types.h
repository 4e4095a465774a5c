// The encodings in which a server gets the values of a file. Redis and Valkey both have streams and expiring hash
// fields, but reject each other's newer encodings. Pure.
#pragma once

#include "redis/rdb_version.h"
#include "restore/type_survey.h"

#include <cstdint>
#include <map>
#include <string>

namespace redisctl {

struct PayloadTypes {
    std::map<uint8_t, uint8_t> converted;  // from the file's type to the server's
    // The format that RESTORE is told. A server refuses a later one than its own, though it may know every value.
    int format = 0;
    // The newest type that is sent as the file has it, or as a stream.
    uint8_t newest = 0;
    std::string key_of_newest;  // key_text(); empty: all are strings
    // The server is known to lack that type, even if it accepts the format.
    bool lacks_newest = false;
};

PayloadTypes payload_types(const FileTypes& types, int file_format, const redis::Release& server);

}  // namespace redisctl
