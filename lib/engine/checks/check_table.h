// The properties of a switch's checks, for `failover`, `doctor`, `upgrade` and every other command that runs them.
#pragma once

#include "changes/plan/check.h"

#include <string_view>
#include <vector>

namespace redisctl::failover {

enum class CheckTrait {
    overridable,     // --override accepts its name
    transient,       // the condition usually ends by itself
    needs_settings,  // it is unknown without CONFIG GET
    needs_clients,   // it is unknown without CLIENT LIST
};
bool has_trait(const changes::Check& check, CheckTrait trait);

// The codes, or their prefixes, of the findings that report the same cause.
std::vector<std::string_view> related_findings(const changes::Check& check);

const std::vector<std::string_view>& overridable_checks();

}  // namespace redisctl::failover
