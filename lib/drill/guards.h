// What keeps a drill from systems that must not suffer. Pure: checks like those of a switch.
#pragma once

#include "base/result.h"
#include "health/facts.h"
#include "operations/check.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace redisctl::drill {

// A key on the master, which goes away by itself: somebody has allowed drills.
inline constexpr const char* mark = "redisctl:drill-until";

struct GuardFacts {
    const topology::Picture* picture = nullptr;
    std::string context = {};                 // of the kubeconfig
    bool named = false;                       // the context, or the hosts, were typed
    bool ends_master = false;                 // its process ends, and what is not on the disk with it
    std::optional<int64_t> allowed_for = {};  // seconds; nullopt: nobody has allowed it
    std::optional<int64_t> clients = {};      // connected to the master, without ours
    std::optional<int64_t> backup_age = {};   // seconds, of the newest that was found
    std::string unsaved = {};                 // why the master's data would go with it; empty: they would not
};

// Errors: usage, for an override of what cannot be overridden.
Result<std::vector<failover::Check>> guards(const GuardFacts& facts, const std::vector<std::string>& overrides);

}  // namespace redisctl::drill
