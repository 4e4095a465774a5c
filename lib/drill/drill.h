// A failover rehearsed on a system that may suffer: a fault, the clients that live through it, and what it did to each.
#pragma once

#include "base/result.h"
#include "base/time.h"
#include "changes/runner/observer.h"
#include "drill/record.h"
#include "drill/verdict.h"
#include "net/endpoint.h"
#include "session/context.h"

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace redisctl::drill {

enum class Fault {
    kill,        // the master's process ends at once
    stop,        // it ends as it always does
    hang,        // it answers nobody
    isolate,     // replicas and Sentinels do not reach it, applications do
    switchover,  // a planned switch
};
std::string_view fault_name(Fault fault);  // as commands have it
inline bool ends_master(Fault fault) {
    return fault == Fault::kill || fault == Fault::stop;
}

struct Options {
    Fault fault = Fault::kill;
    // Plain hosts: what makes the fault and what ends it, for a shell. Both also run, in this order, when redisctl
    // dies.
    std::string fault_command, undo_command;
    Millis baseline{10'000};     // before the fault
    std::optional<Millis> hold;  // until it ends; by default as long as the Sentinels need, and 15 s more
    Millis settle{15'000};       // watched after it: the worst comes then
    std::optional<Millis>
        give_up;  // without a master, then the fault ends; by default a minute more than Sentinels need
    std::vector<std::pair<std::string, net::HostPort>> clients;  // besides those of its own: HAProxy, a Service
    std::string backups = ".";                                   // the folder where a backup is looked for
    std::vector<std::string> overrides;
    std::vector<Expectation> expected;
};

// nullopt: it was a dry run. Errors: those of the look; why there was no fault; output's own.
Result<std::optional<Report>> run(Context& context, const Options& options, changes::ChangeObserver& observer);

}  // namespace redisctl::drill
