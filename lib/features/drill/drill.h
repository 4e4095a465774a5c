// A failover drill on an instance that tolerates downtime: injects a fault while test clients run, and reports the
// impact on each.
#pragma once

#include "base/result.h"
#include "base/time.h"
#include "drill/record.h"
#include "drill/verdict.h"
#include "net/endpoint.h"
#include "runner/observer.h"
#include "session/context.h"

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace redisctl::drill {

enum class Fault {
    kill,        // the master's process ends at once
    stop,        // it shuts down gracefully
    hang,        // it stops responding
    isolate,     // replicas and Sentinels do not reach it, applications do
    switchover,  // a planned switch
};
std::string_view fault_name(Fault fault);  // as spelled on the command line
inline bool ends_master(Fault fault) {
    return fault == Fault::kill || fault == Fault::stop;
}

struct Options {
    Fault fault = Fault::kill;
    // Plain hosts: the shell commands that inject and end the fault. Both still run, in this order, if redisctl dies.
    std::string fault_command, undo_command;
    Millis baseline{10'000};     // before the fault
    std::optional<Millis> hold;  // fault duration; default: the Sentinel failover time plus 15 s
    Millis settle{15'000};       // observation after the fault, when the impact is worst
    std::optional<Millis>
        give_up;  // time without a master after which the fault is ended; default: Sentinel failover time plus 1 min
    std::vector<std::pair<std::string, net::HostPort>> clients;  // extra endpoints: HAProxy, a Service
    std::string backups = ".";                                   // the directory that is searched for a backup
    std::vector<std::string> overrides;
    std::vector<Expectation> expected;
};

// Returns nullopt for a dry run. Errors: those of the observation and the output; why no fault was injected.
Result<std::optional<Report>> run(Context& context, const Options& options, changes::ChangeObserver& observer);

}  // namespace redisctl::drill
