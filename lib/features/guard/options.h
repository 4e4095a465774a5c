// What the user asked a guard to do.
#pragma once

#include "base/time.h"
#include "net/endpoint.h"

#include <optional>
#include <string>
#include <vector>

namespace redisctl::guard {

struct GuardOptions {
    Millis interval{1'000};
    // A master that is dead for this long is replaced; nullopt: no node is ever promoted.
    std::optional<Millis> failover_after = {};
    bool ignores_drains = false;
    std::vector<std::string> overrides = {};  // of the checks of an evacuation
    std::string master_service = {};          // a Service to create, and to keep pointed at the master
    std::string owner_role = {};              // a Role that owns the PodDisruptionBudget
    bool stands_by = false;                   // while another guard holds the Lease
    std::string save_directory = {};          // for copies of saved writes: a directory, or an S3 URL
    std::optional<net::HostPort> serve = {};  // for probes and metrics
    std::string passphrase_file = {};         // encrypts the copies in save_directory
};

}  // namespace redisctl::guard
