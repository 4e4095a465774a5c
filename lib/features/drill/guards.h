// The safety checks that keep a drill away from instances that must not have downtime. Pure, like the checks of a
// switch.
#pragma once

#include "base/result.h"
#include "base/time.h"
#include "changes/plan/check.h"
#include "model/instance_state.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace redisctl::drill {

// The state of the marker key on the master (mark.h).
struct Allowance {
    enum class Is { none, of_another, too_long, given } is = Is::none;
    Millis left{0};
};

struct GuardFacts {
    struct Client {
        std::string name, astray;  // astray: why the address does not reach this instance; empty if it does
    };

    const InstanceState* system = nullptr;
    std::string context = {};  // of the kubeconfig
    bool named = false;        // the context, or the hosts, were typed
    bool ends_master = false;  // the fault ends the master's process, losing unsaved data
    Millis lasts{0};           // duration of the drill
    Allowance allowance = {};
    std::vector<Client> own_clients = {};     // of --client
    std::optional<int64_t> clients = {};      // connected to the master, without ours
    std::optional<int64_t> writes = {};       // writes per second by those clients
    std::optional<int64_t> free_memory = {};  // bytes below the master's maxmemory; nullopt: it has no limit
    std::optional<int64_t> backup_age = {};   // seconds, of the newest that was found
    std::string unsaved = {};                 // why the master's data would be lost; empty if it is persisted
};

// Errors: usage, for an override of what cannot be overridden.
Result<std::vector<changes::Check>> guards(const GuardFacts& facts, const std::vector<std::string>& overrides);

}  // namespace redisctl::drill
