// What an X.509 certificate says of itself.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl::net {

struct Validity {
    int64_t not_before = 0, not_after = 0;  // seconds since the epoch
    bool for_clients = true;                // its key usage also permits a client to present it
};

// The DNS names of the first certificate of a PEM text, "*.…" among them; none when it is no certificate.
std::vector<std::string> dns_names(std::string_view pem);

}  // namespace redisctl::net
