// What an upgrade has to remember: on each StatefulSet, for as long as it is not over, and in a file beside the
// journals, for `upgrade verify` and `upgrade rollback`.
#pragma once

#include "base/environment.h"
#include "base/result.h"
#include "changes/plan/same_system.h"
#include "kube/rollout_note.h"
#include "upgrade/gates.h"

#include <optional>
#include <string>
#include <vector>

namespace redisctl {

struct UpgradeRecord {
    std::string operation, context, instance, ns, system;
    UpgradeState before;
    std::vector<kube::PreviousSet> sets;
    std::string path;                        // of the file
    std::vector<std::string> identity = {};  // as Plan::identity; empty in older records
};

// Gives its path, JOURNALS/upgrade-OPERATION.json: what `upgrade check --json` prints, and the images. Errors: io.
Result<std::string> save_record(const Environment& environment, const UpgradeRecord& record);

// The newest one of this instance, or of this operation when one is named; nullopt: there is none that can be read.
std::optional<UpgradeRecord> find_record(const Environment& environment, const changes::SystemId& system,
                                         const std::string& operation = {});

}  // namespace redisctl
