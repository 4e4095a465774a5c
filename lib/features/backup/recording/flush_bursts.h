// A burst is a series of alike flushes in quick succession, as from a test suite. Only its first one has deleted the
// real data. Pure.
#pragma once

#include "backup_store/manifest.h"

#include <cstddef>
#include <vector>

namespace redisctl::backup {

// The oldest first. Flushes of other databases in between do not end a burst.
std::vector<std::vector<Flush>> flush_bursts(const std::vector<Flush>& flushes);

// Shortens the list to `limit`, from the inside of its bursts where possible. The first and the last flush stay.
void thin_out_flushes(std::vector<Flush>& flushes, size_t limit);

}  // namespace redisctl::backup
