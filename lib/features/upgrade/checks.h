// What must hold before the image of an instance's servers is changed. Pure, given the instance state.
#pragma once

#include "changes/plan/check.h"
#include "kube/access_review.h"
#include "model/instance_state.h"
#include "upgrade/gates.h"
#include "upgrade/named_restart.h"
#include "upgrade/record.h"
#include "upgrade/target.h"

#include <optional>
#include <string>
#include <vector>

namespace redisctl {

// Names of these that --override takes; the others are the switch's.
const std::vector<std::string_view>& overridable_upgrade_checks();

struct UpgradeQuestion {
    const InstanceState& state;
    const std::vector<UpgradedSet>& sets;
    const std::vector<changes::Check>& gates;    // empty where an upgrade that is not over goes on
    const std::optional<UpgradeRecord>& record;  // of the upgrade before
    const std::vector<kube::Review>& reviews;
    bool replaces_all = false;  // whatever their revision is: a restart of every pod
    std::optional<NamedRestart> named = {};
    bool only_outdated = false;
};

std::vector<changes::Check> upgrade_checks(const UpgradeQuestion& question);

}  // namespace redisctl
