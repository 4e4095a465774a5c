#include "backup/snapshot_class.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

namespace redisctl {

namespace {

using kube::SnapshotClass;

std::string names_of(const std::vector<const SnapshotClass*>& classes) {
    std::string names;
    for (const SnapshotClass* one : classes)
        names += fmt::format("{}{} ({})", names.empty() ? "" : ", ", one->meta.name, one->driver);
    return names;
}

ChosenClass chosen_class(const SnapshotClass& one, std::string why) {
    return {one.meta.name, one.deletion_policy, std::move(why)};
}

}  // namespace

Result<ChosenClass> choose_class(const std::vector<SnapshotClass>& classes, const std::string& driver,
                                 const std::string& wanted) {
    std::vector<const SnapshotClass*> all, fit, defaults;
    for (const SnapshotClass& one : classes) {
        all.push_back(&one);
        if (one.driver != driver) continue;
        fit.push_back(&one);
        if (one.is_default) defaults.push_back(&one);
    }
    if (!wanted.empty()) {
        const auto found = std::ranges::find(classes, wanted, [](const SnapshotClass& one) { return one.meta.name; });
        if (found == classes.end())
            return fail(ErrorCode::not_found, fmt::format("VolumeSnapshotClass {} does not exist", wanted),
                        all.empty() ? "the cluster has none" : "available classes: " + names_of(all),
                        Hint::kubectl("get volumesnapshotclass"));
        if (driver.empty() || found->driver == driver) return chosen_class(*found, "as requested");
        return fail({ErrorCode::refused, fmt::format("VolumeSnapshotClass {} is for another driver", wanted),
                     fmt::format("it is for {}, but the volume uses {}", found->driver, driver),
                     Hint::kubectl("get volumesnapshotclass"), "OTHER_DRIVER"});
    }
    if (fit.empty())
        return fail({ErrorCode::refused, fmt::format("there is no VolumeSnapshotClass for driver {}", driver),
                     all.empty() ? "the cluster has no VolumeSnapshotClass" : "available classes: " + names_of(all),
                     "ask an administrator to create one for the driver, or use " + Hint("backup rdb"), "NO_CLASS"});
    if (defaults.size() == 1) return chosen_class(*defaults.front(), fmt::format("the default for {}", driver));
    if (fit.size() == 1) return chosen_class(*fit.front(), fmt::format("the only class for {}", driver));
    return fail({ErrorCode::refused,
                 fmt::format("there are {} VolumeSnapshotClasses for driver {}", fit.size(), driver),
                 fmt::format("{}: {}", defaults.empty() ? "none is the default" : "several are marked as default",
                             names_of(fit)),
                 Hint::again("--class", "NAME"), "WHICH_CLASS"});
}

}  // namespace redisctl
