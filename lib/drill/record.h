// The report of a drill, and where it is kept: ${XDG_STATE_HOME:-~/.local/state}/redisctl/drills/ID.json.
#pragma once

#include "base/environment.h"
#include "base/error.h"
#include "base/result.h"

#include <nlohmann/json_fwd.hpp>

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace redisctl::drill {

struct Felt {
    std::string client;
    std::optional<int64_t> writes_away_ms = {}, reads_away_ms = {};  // nullopt: not measured
    int64_t acknowledged = 0;
    std::optional<int64_t> lost = {};
    bool follows = true;    // it looks for the master anew
    bool came_back = true;  // it was answered at the end
    std::map<std::string, int> refusals = {};
};

struct Happened {
    int64_t after_ms = 0;  // the fault
    std::string what;
};

struct Expected {
    std::string text;
    bool holds = false;
};

// Lines that keep a finding from coming again. They name the system: `drill show` has no target to add.
struct Remedies {
    std::string fence, save, follow;  // against two masters, an empty restart, and a fixed address
    std::string pause = {};           // against a failover that was forced on a living master; empty: there was none
};

struct Report {
    std::string id, fault, instance, ns, context, at;  // at: RFC 3339
    int64_t nodes = 0, sentinels = 0;
    std::vector<Felt> clients;
    std::vector<Happened> happened;
    std::optional<int64_t> late_ms = {};  // how late this machine let the clients go on, at most
    int64_t two_masters_ms = 0;
    bool emptied = false;       // what was there before the fault is gone
    std::string ended_early;    // why; empty: it ran to its end
    std::string master;         // at the end; empty: there is none
    std::vector<Error> errors;  // what is not as before, and what mends it
    std::vector<Expected> expected;
    std::string compared_with;               // the ID of the last one like it
    std::vector<std::string> worse, better;  // than that: sentences
    std::vector<std::string> hosts;          // plain ones: many systems are called mymaster
    Remedies remedies;                       // as hosts, empty in the first version of the file
};

nlohmann::ordered_json to_json(const Report& report);

// Errors: io.
Result<void> save(const Environment& environment, const Report& report);

// The newest first; what cannot be read is left out.
std::vector<Report> read_all(const Environment& environment);

// Those whom expectations are about: the measured clients that follow the master, or where there is none the one that
// does not.
std::vector<const Felt*> judged_clients(const Report& report);

// Says in `now` how it differs from the last drill with the same fault of the same instance. Only those count that ran
// to their end and left it as before.
void compare(Report& now, const std::vector<Report>& before);

}  // namespace redisctl::drill
