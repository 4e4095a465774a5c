// Error → exit code, and what each code means: one table for help, man page and tests.
#pragma once

#include "base/error.h"
#include "base/exit_code.h"

#include <span>
#include <string_view>

namespace redisctl::cli {

// For an error that ended a command before it changed anything; signal is the one that interrupted (SIGINT, SIGTERM) or
// 0.
ExitCode exit_code(const Error& error, int signal);

struct ExitMeaning {
    ExitCode code;
    std::string_view meaning;
    std::string_view changed;  // "no", "yes", "restored", "as said", ""
};
std::span<const ExitMeaning> exit_meanings();

inline constexpr std::string_view exit_code_rules =
    "If several codes apply, the first in this order is used: 9, 8, 6, 2, 3, 1, 7. Commands that only show data exit "
    "with 0 if every node answered. Commands that run checks exit with 1 on a critical finding, and with --fail-on "
    "warning also on a warning. A command that needs Kubernetes exits with 2 on plain hosts. Some of these commands "
    "keep the exit code of earlier releases: 6 for guard, return-home, shell and snapshot; 3 for backup k8s, config "
    "origin, events, label sync, logs, restart, scale, services, upgrade rollback and upgrade run.";

}  // namespace redisctl::cli
