#include "rules/upgrade_findings.h"

#include "base/text.h"
#include "kube/rollout_note.h"
#include "rules/findings.h"

#include <fmt/core.h>

#include <algorithm>

namespace redisctl::rules {

namespace {

void about_rollout(Findings& out, const InstanceState& state, const kube::Rollout& rollout) {
    const std::string& set = rollout.set.meta.name;
    const Result<kube::PreviousSet> before = kube::read_note(set, rollout.note);
    const kube::Container* container = before ? rollout.find(before->container) : nullptr;
    const std::string from = before ? printable(before->image) : std::string("an unknown image");
    const std::string to = container != nullptr ? printable(container->image) : std::string("another image");
    const Hint go_on = container != nullptr ? out.command("upgrade run", "--image", to) : out.command("upgrade check");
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

std::vector<Finding> find_unfinished_upgrades(const InstanceState& state, const Rollouts& rollouts) {
    Findings out(state);
    for (const auto& [name, rollout] : rollouts) {
        if (rollout && !rollout->note.empty())
            about_rollout(out, state, *rollout);
        else if (!rollout && rollout.error().code != ErrorCode::not_found)
            out.add(Severity::info, "CONDITION_UNKNOWN", "",
                    fmt::format(
                        "StatefulSet {} could not be read ({}), so it is unknown whether an upgrade was interrupted",
                        name, rollout.error().message),
                    rollout.error().hint);
    }
    return out.take();
}

}  // namespace redisctl::rules
