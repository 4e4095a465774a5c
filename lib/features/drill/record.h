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

struct ClientImpact {
    std::string client;
    std::optional<int64_t> writes_away_ms = {}, reads_away_ms = {};  // nullopt: not measured
    int64_t acknowledged = 0;
    std::optional<int64_t> lost = {};
    bool follows = true;    // the client rediscovers the master
    bool came_back = true;  // it was answered at the end
    std::map<std::string, int> refusals = {};
};

struct Happened {
    int64_t after_ms = 0;  // since the start of the fault
    std::string what;
};

struct Expected {
    std::string text;
    bool holds = false;
};

// Commands that prevent a finding from recurring. They include the target flags, because `drill show` has none to add.
struct Remedies {
    std::string fence, save, follow;  // against two masters, an empty restart, and a fixed address
    std::string pause = {};           // against a failover that was forced on a running master; empty: there was none
};

struct Report {
    std::string id, fault, instance, ns, context, at;  // at: RFC 3339
    int64_t nodes = 0, sentinels = 0;
    std::vector<ClientImpact> clients;
    std::vector<Happened> happened;
    std::optional<int64_t> late_ms = {};  // the clients' longest scheduling delay on this machine
    int64_t two_masters_ms = 0;
    bool emptied = false;       // the data from before the fault was lost
    std::string ended_early;    // why; empty: it ran to its end
    std::string master;         // at the end; empty: there is none
    std::vector<Error> errors;  // what has not recovered, with the fix
    std::vector<Expected> expected;
    std::string compared_with;               // ID of the previous comparable drill
    std::vector<std::string> worse, better;  // differences from that drill, as sentences
    std::vector<std::string> hosts;          // plain hosts, because many instances are named mymaster
    Remedies remedies;                       // like `hosts`, empty in version 1 of the file
};

nlohmann::ordered_json to_json(const Report& report);

// Errors: io.
Result<void> save(const Environment& environment, const Report& report);

// The newest first; what cannot be read is left out.
std::vector<Report> read_all(const Environment& environment);

// The clients that expectations apply to: the measured ones that follow the master, or else the one that does not.
std::vector<const ClientImpact*> judged_clients(const Report& report);

// Records in `now` the differences from the last drill with the same fault and instance. Only complete drills after
// which the instance recovered count.
void compare(Report& now, const std::vector<Report>& before);

}  // namespace redisctl::drill
