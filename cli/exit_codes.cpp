#include "cli/exit_codes.h"

#include "base/interrupt.h"

#include <array>

#include <signal.h>

namespace redisctl::cli {

ExitCode exit_code(const Error& error, int signal) {
    switch (error.code) {
        case ErrorCode::usage:
            return ExitCode::usage;
        case ErrorCode::not_found:
            return ExitCode::not_found;
        case ErrorCode::unauthenticated:
        case ErrorCode::forbidden:
            return ExitCode::not_permitted;
        case ErrorCode::unreachable:
        case ErrorCode::timeout:
        case ErrorCode::protocol:
        case ErrorCode::server:
            return ExitCode::unreachable;
        case ErrorCode::refused:
        case ErrorCode::conflict:
            return ExitCode::refused;
        case ErrorCode::interrupted:
            return interrupt::exit_code(signal);
        case ErrorCode::io:
            return ExitCode::output;
        case ErrorCode::internal:
            return ExitCode::internal;
    }
    return ExitCode::internal;
}

std::span<const ExitMeaning> exit_meanings() {
    static constexpr std::array<ExitMeaning, 15> meanings{{
        {ExitCode::ok, "success (also: nothing to do)", "as requested"},
        {ExitCode::bad_answer, "check failed: unhealthy, split brain, or lag over the limit or unknown", "no"},
        {ExitCode::usage, "invalid usage or configuration (also: no kubeconfig, no host)", "no"},
        {ExitCode::not_found, "target not found or ambiguous (also: nothing in the namespace)", "no"},
        {ExitCode::unreachable, "no node or API server is reachable, or the timeout expired", "no"},
        {ExitCode::not_permitted, "permission denied everywhere (RBAC, NOAUTH, WRONGPASS, NOPERM)", "no"},
        {ExitCode::refused, "refused, nothing changed (failed check, locked, not confirmed, no journal)", "no"},
        {ExitCode::partial, "partial: some nodes did not answer; results from the others are printed", "no"},
        {ExitCode::rolled_back, "failed or interrupted after a change, rolled back and verified", "restored"},
        {ExitCode::incomplete, "partly done, or the outcome is unknown: run `redisctl resume`", "yes"},
        {ExitCode::internal, "internal error in redisctl", ""},
        {ExitCode::output, "output could not be written to stdout or to the given file", ""},
        {ExitCode::hung_up, "the terminal hung up (SIGHUP), nothing changed", "no"},
        {ExitCode::interrupted, "interrupted by Ctrl-C (SIGINT), nothing changed", "no"},
        {ExitCode::terminated, "terminated (SIGTERM), nothing changed", "no"},
    }};
    return meanings;
}

}  // namespace redisctl::cli
