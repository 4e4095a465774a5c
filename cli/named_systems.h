// config.yaml: names that stand for the flags of a target.
#pragma once

#include "base/environment.h"
#include "base/result.h"
#include "cli/words.h"

#include <string>
#include <string_view>
#include <vector>

namespace redisctl::cli {

inline constexpr std::string_view named_systems_example = R"(    default: orders
    systems:
      orders: {host: [db1:6379, db2:6379], password-file: ~/.orders, dir: ~/bak}
      payments: {context: production, namespace: shop, instance: payments}
)";

struct NamedSystem {
    std::string name;
    std::vector<Word> flags;  // plain hosts get the system's name as --instance
    std::string dir;          // the default of --dir
};

struct NamedSystems {
    std::string path, default_name;
    std::vector<NamedSystem> systems;
    std::vector<Error> warnings = {};  // about top-level keys that have no effect

    const NamedSystem* find(std::string_view name) const;
    std::vector<std::string> names() const;
};

// Reads and validates the whole file: `path` (--config), else $REDISCTL_CONFIG, else redisctl/config.yaml in
// $XDG_CONFIG_HOME or ~/.config. Only the last may be missing. Errors: usage, with the line.
Result<NamedSystems> read_named_systems(const std::string& path, const Environment& environment);

// Whether the flag chooses servers or a cluster. No named system applies to a command line that has one.
bool selects_target(std::string_view flag);

}  // namespace redisctl::cli
