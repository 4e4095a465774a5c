// Parameters that are set on all nodes, or on none: CONFIG SET, what the node says of it then, and the way back.
#pragma once

#include "base/result.h"
#include "fleet/node.h"
#include "observe/roles.h"
#include "redis/node_view.h"
#include "redis/value.h"
#include "runner/change.h"
#include "session/context.h"

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl {

struct NodeToSet {
    const fleet::Node* node;
    redis::Role role;
};

// Of the instance that was looked at, those that --node names and that are `wanted`; replicas first: what does not work
// is better known before the master has it. Errors: not_found for a name; refused NODE_SILENT for one that does not
// answer.
Result<std::vector<NodeToSet>> nodes_to_set(const Context& context, const Observation& seen,
                                            const std::function<bool(const std::string& name)>& wanted);

struct SettingChange {
    const fleet::Node* node;
    redis::Role role;
    std::string parameter, value, before;
    std::optional<std::string> after = {};  // as the node says it: 100mb is 104857600; nullopt: not known
    bool set = false, undone = false;       // set: it may have been heard
    // The server reads it at its start only: nothing was changed. Redis 7.0 and newer say so, 6.0 calls it unsupported.
    bool only_at_start = false;
    std::optional<Error> error = {};
};

// What CONFIG GET of the one parameter says. Errors: refused NO_PARAMETER; protocol, and the server's.
Result<std::string> setting_of(const redis::Value& reply, const std::string& parameter);

// Is this another way to write the value that was said? "100mb" and "104857600", "Yes" and "yes".
bool same_setting(std::string_view written, std::string_view said);

struct SettingsSet {
    enum class Outcome { done, rolled_back, incomplete } outcome = Outcome::done;
    std::set<std::string> rewritten = {};  // the nodes that have saved their configuration file
    // By node: the value is in use, and not in its configuration file.
    std::map<std::string, Error> not_rewritten = {};
    std::vector<Error> others = {};  // of no single node: a new critical finding, a signal, a declined step
};

// One node after the other, and not beyond the first that fails: then all are rolled back. A parameter that a server
// reads only at its start is skipped with AtStart::passes, and its change says so. What goes wrong is in the changes.
// Then the files of nodes_to_rewrite() are saved. nullopt: it was a dry run. Errors: why nothing was set.
enum class AtStart { fails, passes };
Result<std::optional<SettingsSet>> set_everywhere(Context& context, changes::Change& change, const Observation& seen,
                                                  std::vector<SettingChange>& changes, AtStart at_start, bool rewrite);

}  // namespace redisctl
