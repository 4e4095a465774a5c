// The keys that both the backup and the master have.
#pragma once

#include "base/result.h"
#include "base/time.h"
#include "fleet/node.h"
#include "restore/backup_file.h"
#include "restore/key_places.h"
#include "session/context.h"

#include <cstdint>
#include <map>
#include <set>
#include <string>

namespace redisctl {

// Keys are identified by their place in the file.
struct KeyOverlap {
    struct Replaced {
        std::string key;  // key_text()
        Millis stall;
    };

    uint64_t existing_bytes = 0;  // the part of RestoreFile::live_bytes that needs no further memory
    // Only of find_existing_keys().
    std::map<uint64_t, uint64_t> existing;  // counts by database
    KeyPlaces existing_places;
    std::set<uint64_t> existing_large;  // those of RestoreFile::large
    // Only of find_replaced_keys(). RESTORE REPLACE would free these large values synchronously.
    std::map<uint64_t, Replaced> replaced;
    std::string why_unknown;  // the master does not report the sizes
};

// Errors of both: those of the connection and the file. The first also fails if EXISTS is denied.
Result<KeyOverlap> find_existing_keys(Context& context, const fleet::Node& master, const RestoreFile& file,
                                      const std::string& prefix);
Result<KeyOverlap> find_replaced_keys(Context& context, const fleet::Node& master, const RestoreFile& file);

}  // namespace redisctl
