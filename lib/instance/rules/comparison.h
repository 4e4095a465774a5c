// How a replica differs from its master, as clients would find it after a failover. Pure.
#pragma once

#include "model/instance_state.h"

#include <cstdint>
#include <string>
#include <vector>

namespace redisctl::rules {

struct Difference {
    enum class Kind : uint8_t { data, replication_errors, features, users };
    enum class Harm : uint8_t {
        possible,  // only to a client that is not connected now, or to data that does not exist yet
        likely,    // blocks a planned switch
        certain,   // blocks it too, and is critical
    };
    Kind kind = Kind::data;
    Harm harm = Harm::possible;
    std::string what, fix;
    std::string user = {};  // of Kind::users
};

// Only what both nodes have shown; without their inspections, only what the instance state shows of their data.
std::vector<Difference> compare_with_master(const InstanceState& state, const std::string& master,
                                            const std::string& candidate);

// What the master has and the candidate lacks. Empty if either could not be read.
std::vector<std::string> lacking_modules(const ProcessState& master, const ProcessState& candidate);
std::vector<std::string> lacking_users(const ProcessState& master, const ProcessState& candidate);
// The write commands that the master has run. A replica skips them without telling anybody.
std::vector<std::string> lacking_commands(const ProcessState& master, const ProcessState& candidate);

// Commands that a candidate needs although the master's statistics do not show them.
const std::vector<const char*>& implied_commands();

// Settings whose value clients notice, other than those that can block a switch.
const std::vector<const char*>& noticed_settings();

}  // namespace redisctl::rules
