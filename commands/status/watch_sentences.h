// The events of `watch` in words. Pure.
#pragma once

#include "commands/status/watch_news.h"

#include <string>

namespace redisctl {

// "redis-1 is now a master". An event that has no sentence keeps its own name and values.
std::string event_sentence(const WatchNews& news);

}  // namespace redisctl
