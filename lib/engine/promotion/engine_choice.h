// Which engines can make a switch: what the servers and their Sentinels know and permit.
#pragma once

#include "model/instance_state.h"
#include "promotion/switch_options.h"

#include <string>
#include <string_view>
#include <vector>

namespace redisctl::failover {

struct EngineChoice {
    std::string engine;
    std::vector<std::string> notes = {};  // why an engine that clients notice less is not used
};

// The engine of a planned switch. If options.engine does not fit the instance, the checks refuse the switch.
EngineChoice choose_engine(const InstanceState& state, const SwitchOptions& options, std::string_view target);

// Why FAILOVER TO cannot be used for this pair; empty when it can. Else the fenced engine is what is left. Modules do
// not count when that check is overridden.
std::string why_no_failover_command(const InstanceState& state, std::string_view target,
                                    const std::vector<std::string>& overrides = {});

// Why a Sentinel accepts no hello from redisctl; empty when all do.
std::string why_no_hello(const InstanceState& state);

// Why SENTINEL FAILOVER … COORDINATED cannot be used; empty when it can. The Sentinels must be Valkey 9.0.5 or later,
// but not 9.1.0, and their user needs rights that it did not need before.
std::string why_no_coordination(const InstanceState& state, std::string_view target,
                                const std::vector<std::string>& overrides = {});

// What the Sentinels' users are not known to be permitted at the master, as ACL rules: "+failover +client|pause".
std::string missing_sentinel_rights(const InstanceState& state);

bool has_reconfig_script(const InstanceState& state);  // on any Sentinel that answers

// Returns "sentinel-ahead" (FAILOVER, with the Sentinels notified) if possible, otherwise "sentinel". During a
// Sentinel's promotion, the other Sentinels keep publishing to the old master's stream. The old instance then needs a
// full resync, which an older server may be unable to load, and `migrate back` becomes impossible.
std::string choose_migration_engine(const InstanceState& state, const std::string& target,
                                    const SwitchOptions& options);

}  // namespace redisctl::failover
