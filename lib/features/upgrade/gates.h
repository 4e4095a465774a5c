// What must hold before servers are upgraded, and after: values beside what they have to be. Pure.
#pragma once

#include "backup_store/catalog.h"
#include "base/result.h"
#include "base/time.h"
#include "changes/plan/check.h"
#include "model/instance_state.h"

#include <nlohmann/json_fwd.hpp>

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace redisctl {

inline constexpr const char* findings_check = "findings";

// By database, "db0" → 12; nullopt: the node does not tell.
using KeysByDatabase = std::optional<std::map<std::string, int64_t>>;

struct UpgradeState {
    std::string time;  // RFC 3339
    std::string master;
    std::map<std::string, std::string> versions;  // by node; empty: it does not tell
    std::map<std::string, KeysByDatabase> keys;        // by node
};

// What holds at any time: no critical finding, one master, every replica linked and near, one version.
std::vector<changes::Check> gates_of_any_time(const InstanceState& state, const UpgradeState& now,
                                              int64_t max_lag_bytes);

// The newest backup of that instance: nullptr, there is none; `now` in seconds since 1970.
changes::Check backup_gate(const InstanceState& state, const std::string& folder, const backup::CatalogEntry* newest,
                           int64_t now_seconds, Millis max_age);

// The same nodes, and of the keys of the master not fewer than before by more than so many per cent.
std::vector<changes::Check> gates_since(const InstanceState& state, const UpgradeState& before, const UpgradeState& now,
                                        int64_t fewer_percent);

// {"time", "master", "nodes": [{"name", "version", "keys"}…]}, and back. Errors of reading: usage.
nlohmann::ordered_json to_json(const UpgradeState& snapshot);
Result<UpgradeState> read_upgrade_state(const nlohmann::ordered_json& item);
// The shell line that writes the file that `upgrade verify` reads.
std::string save_state_hint();

}  // namespace redisctl
