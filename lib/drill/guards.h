// What keeps a drill from systems that must not suffer. Pure: checks like those of a switch.
#pragma once

#include "base/result.h"
#include "base/time.h"
#include "changes/plan/check.h"
#include "health/facts.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace redisctl::drill {

// What the mark on the master says (mark.h).
struct Allowance {
    enum class Is { none, of_another, too_long, given } is = Is::none;
    Millis left{0};
};

struct GuardFacts {
    struct Client {
        std::string name, astray;  // astray: why it does not lead to this system; empty: it does
    };

    const failover::Facts* system = nullptr;
    std::string context = {};  // of the kubeconfig
    bool named = false;        // the context, or the hosts, were typed
    bool ends_master = false;  // its process ends, and what is not on the disk with it
    Millis lasts{0};           // the drill
    Allowance allowance = {};
    std::vector<Client> own_clients = {};     // of --client
    std::optional<int64_t> clients = {};      // connected to the master, without ours
    std::optional<int64_t> writes = {};       // of those, in a second
    std::optional<int64_t> free_memory = {};  // bytes below the master's maxmemory; nullopt: it has no limit
    std::optional<int64_t> backup_age = {};   // seconds, of the newest that was found
    std::string unsaved = {};                 // why the master's data would go with it; empty: they would not
};

// Errors: usage, for an override of what cannot be overridden.
Result<std::vector<changes::Check>> guards(const GuardFacts& facts, const std::vector<std::string>& overrides);

}  // namespace redisctl::drill
