// Finds out whether a restart would turn a node's AOF or save points off. A server reports neither its command line nor
// the contents of its file, so the evidence is the pod's objects, and the journals of this machine.
#pragma once

#include "base/result.h"
#include "changes/plan/journal.h"
#include "model/instance_state.h"
#include "rules/condition/lasting_persistence.h"
#include "session/context.h"

#include <map>
#include <string>

namespace redisctl::observe {

// Records the value that `appendonly` or `save` had before a command changed it. The record is valid until the process
// with this run ID ends.
void record_persistence_change(changes::Journal& journal, const std::string& run_id, const std::string& parameter,
                               const std::string& before);

// By node. Errors: interrupted.
Result<std::map<std::string, rules::PersistenceAtStart>> read_persistence_at_start(Context& context,
                                                                                   const InstanceState& state);

}  // namespace redisctl::observe
