// What the target of a migration lacks: a replica skips an unknown command without telling anybody, and a value of an
// unknown module ends the full resync. Pure.
#pragma once

#include "base/result.h"
#include "rules/comparison.h"

#include <string>
#include <vector>

namespace redisctl::migrate {

struct Lacking {
    std::vector<std::string> commands;  // writes that the source has run since its start: "hexpire"
    std::vector<std::string> modules;   // loaded in the source only
    std::vector<std::string> users;     // of the source's ACL only: their clients could not log in
};

// Errors: why one of the two nodes could not be queried.
inline Result<Lacking> lacking_in(const InstanceState& state, const std::string& source, const std::string& target) {
    const ProcessState *from = state.inspected(source), *to = state.inspected(target);
    if (from == nullptr || to == nullptr) return fail(ErrorCode::timeout, "one of the two masters did not respond");
    TRY(from->modules);
    TRY(to->modules);
    if (from->commands.empty() || to->commands.empty()) return fail(ErrorCode::forbidden, "no reply to COMMAND INFO");
    return Lacking{rules::lacking_commands(*from, *to), rules::lacking_modules(*from, *to),
                   rules::lacking_users(*from, *to)};
}

}  // namespace redisctl::migrate
