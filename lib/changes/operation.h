// One change of one instance, from its plan to its result: shown, checked, agreed to, locked, written down, carried out
// and proven. What goes wrong is in the result.
#pragma once

#include "base/result.h"
#include "changes/documents.h"
#include "changes/observer.h"
#include "locks/lock.h"
#include "operations/journal.h"
#include "operations/plan.h"
#include "operations/switch_record.h"
#include "session/context.h"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl {

// How a change ended; nullopt: to see its plan was all that was wanted.
using Ended = std::optional<OperationResult>;

// What a change needs a yes to.
struct Proposal {
    std::string_view what;              // "the switch", as a refusal calls it
    bool only_plan = false;             // a dry run
    bool shown = false;                 // as a part of a larger plan: it is not shown once more
    std::string warning = {};           // what can be lost: then the instance's name has to be typed
    std::optional<Error> refusal = {};  // besides that of its checks
    // Unfinished ones that cannot be resumed any more because this one clears up behind them; ended with it.
    std::vector<failover::Recorded> supersedes = {};
};

struct Agreement {
    bool given = false;
    std::optional<Error> refused = {};  // nullopt where it was not asked for
};

// Shows the plan, and asks, where neither a check nor an unfinished change refuses it. Errors: output's own.
Result<Agreement> agree_on(Context& context, const ShownPlan& plan, const Proposal& proposal, ChangeObserver& observer);

// "WHAT is refused by: …": the checks that refuse, each named once; the cause tells of every node, the hint is the
// first's.
Error refused_by(const Context& context, std::string_view what, const std::vector<failover::Check>& checks);

// What a change does with an operation that a killed run left.
enum class Continue { fresh, forward, backward };

struct Operation {
    std::string id;
    const fleet::Instance* instance = nullptr;
    failover::Plan plan;
    Proposal proposal = {};
    Continue how = Continue::fresh;
    std::optional<failover::Recorded> recorded = {};  // with forward and backward: its plan is not shown again
    // Of a larger change that this is a part of: it has the instance's lock and keeps it. nullptr: this takes its own.
    failover::Lock* lock = nullptr;
    // A switch whose run has vanished, and which this change cleans up after: its connections are killed, and its lock
    // is taken over.
    std::optional<failover::SwitchRecord> abandoned = {};
};

// Errors: output's own.
Result<Ended> carry_out(Context& context, Operation operation, ChangeObserver& observer);

// It was wanted to be finished, or undone, and another redisctl has done that: its guardian, or a colleague's. Errors:
// it ended the other way.
Result<Ended> ended_by_another(const failover::Recorded& recorded, Continue how);

// What is known of it before it begins.
OperationResult result_for(const Operation& operation);

// A change that ends before it begins: refused, or nothing to do.
OperationResult end_early(OperationResult result, const std::optional<Error>& why);

}  // namespace redisctl
