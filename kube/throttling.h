// What every kind of request does about a 429 from the API server.
#pragma once

#include <string_view>

namespace redisctl::kube {

// Error.reason of a 429, which says nothing about the object that was asked for.
inline constexpr std::string_view throttled = "TooManyRequests";
// How often one request is repeated because of Retry-After.
inline constexpr int max_retries = 5;

}  // namespace redisctl::kube
