// What happens to the replication between the two systems where redisctl stands in its way.
#pragma once

#include "fleet/relay.h"

#include <cstdint>
#include <memory>

namespace redisctl::migrate {

// The master gets no port of the replica, which its Sentinels would remember. `translated`: the copy is written anew
// for Valkey (redis/translated_copy.h). `passed`, where it is given, counts the bytes to the replica.
std::unique_ptr<fleet::Passage> carried(bool translated, uint64_t* passed = nullptr);

}  // namespace redisctl::migrate
