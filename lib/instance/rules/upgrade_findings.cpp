#include "rules/upgrade_findings.h"

#include "kube/objects.h"
#include "rules/findings.h"

#include <fmt/core.h>

#include <algorithm>
#include <string>

namespace redisctl::rules {

namespace {

void about_upgrade(Findings& out, const InstanceState& state, const model::UnfinishedUpgrade& upgrade) {
    const std::string& set = upgrade.stateful_set;
    const std::string from = upgrade.from.empty() ? "an unknown image" : upgrade.from;
    const std::string to = upgrade.to.empty() ? "another image" : upgrade.to;
    const Hint go_on = upgrade.to.empty() ? out.command("upgrade check") : out.command("upgrade run", "--image", to);
    const Hint roll_back = out.command("upgrade rollback");
    const auto lacks_image = [](const kube::Pod* pod) {
        return std::ranges::any_of(pod->statuses, kube::cannot_pull_image);
    };
    const std::string hint = std::ranges::any_of(state.pods, lacks_image)
                                 ? fmt::format("{}\nor, once the image can be pulled: {}", roll_back, go_on)
                                 : fmt::format("{}, or to roll back: {}", go_on, roll_back);
    // The template has the recorded image during a restart, and again once a rollback has begun.
    const std::string change = from == to ? fmt::format("the restart or rollback of StatefulSet {} with {}", set, to)
                                          : fmt::format("the upgrade of StatefulSet {} from {} to {}", set, from, to);
    out.add(Severity::warning, "UPGRADE_UNFINISHED", "",
            fmt::format("{} is running or was interrupted: until it finishes, Kubernetes does not roll out new "
                        "revisions automatically",
                        change),
            hint);
}

}  // namespace

void add_upgrade_findings(InstanceState& state) {
    if (!state.operations || state.operations->upgrades.empty()) return;
    Findings out(state);
    for (const model::UnfinishedUpgrade& upgrade : state.operations->upgrades) {
        if (!upgrade.unreadable || std::ranges::count(state.sets_in_upgrade, upgrade.stateful_set) > 0)
            about_upgrade(out, state, upgrade);
        else
            out.add(Severity::info, "CONDITION_UNKNOWN", "",
                    fmt::format(
                        "StatefulSet {} could not be read ({}), so it is unknown whether an upgrade was interrupted",
                        upgrade.stateful_set, upgrade.unreadable->message),
                    upgrade.unreadable->hint);
    }
    add_findings(state, out);
}

}  // namespace redisctl::rules
