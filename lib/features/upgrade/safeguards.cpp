#include "upgrade/safeguards.h"

#include "backup_store/catalog.h"
#include "backup_store/identity.h"
#include "base/text.h"
#include "upgrade/gates.h"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <ctime>
#include <utility>

namespace redisctl {

namespace {

constexpr std::chrono::hours rollback_backup_age{24};

redis::Release running_release(const NodeState& node) {
    return {node.view->server, node.view->version};
}

}  // namespace

std::optional<redis::Release> release_in_tag(std::string_view image) {
    image = image.substr(0, image.find('@'));
    image.remove_prefix(image.rfind('/') + 1);
    const size_t colon = image.find(':');
    if (colon == std::string_view::npos) return std::nullopt;
    std::string_view version = image.substr(colon + 1);
    if (version.starts_with('v')) version.remove_prefix(1);
    version = version.substr(0, version.find_first_not_of("0123456789."));

    const std::string_view name = image.substr(0, colon);
    if (name != "redis" && name != "valkey") return std::nullopt;
    if (version.empty()) return std::nullopt;
    return redis::Release{name, version};
}

RollbackSafeguard::RollbackSafeguard(Context& context, std::string directory, bool is_waived)
    : context_(context), directory_(std::move(directory)), is_waived_(is_waived) {}

changes::Check RollbackSafeguard::check(const InstanceState& state, const redis::Release& from,
                                        const redis::Release& to) const {
    const Result<backup::Catalog> catalog = backup::read_catalog(context_, directory_);
    const backup::CatalogEntry* newest =
        catalog ? backup::newest_with_data(*catalog, backup::manifest_for(context_, state)) : nullptr;
    changes::Check result = backup_gate(state, directory_.empty() ? "." : directory_, newest,
                                        static_cast<int64_t>(std::time(nullptr)), rollback_backup_age);
    if (!catalog) result.value = catalog.error().message;
    const char* verb = redis::can_load(from, to).has_value() ? "cannot load" : "is not known to load";
    const std::string why = fmt::format(", because the upgrade cannot be rolled back: {} {} {} the data of {} {}",
                                        from.server, from.version, verb, to.server, to.version);
    result.limit += why;
    result.overridable = true;
    // The plan shows warnings, so the user also learns of it when there is a backup.
    if (result.is_ok()) {
        result.verdict = changes::Verdict::warn;
        result.value += "; restoring it is the only way back" + why;
        result.limit.clear();
    }
    if (result.verdict == changes::Verdict::warn) result.hint.clear();
    return result;
}

std::optional<changes::Check> RollbackSafeguard::check_tag(const InstanceState& state, const std::string& image) const {
    const NodeState* master = state.node(state.masters.agreed);
    const std::optional<redis::Release> release = release_in_tag(image);
    if (master == nullptr || !master->view || !release) return std::nullopt;
    // A tag such as "7" may be the running version. The first replaced pod will show it.
    const bool is_same_major =
        release->server == master->view->server && release->version == split(master->view->version, '.').front();
    if (is_same_major || redis::can_load(running_release(*master), *release) == true) return std::nullopt;
    return check(state, running_release(*master), *release);
}

Result<void> RollbackSafeguard::check_replaced_pods(const RollJob& job) const {
    if (!job.seen) return {};
    const InstanceState& state = job.seen->state();
    const NodeState* master = state.node(state.masters.agreed);
    if (master == nullptr || !master->view) return {};
    const auto is_newer = [&](const NodeState& node) {
        return node.view && redis::can_load(running_release(*master), running_release(node)) != true;
    };
    const auto newer = std::ranges::find_if(state.nodes, is_newer);
    if (newer == state.nodes.end()) return {};

    const changes::Check backup = check(state, running_release(*master), running_release(*newer));
    if (!changes::refuses(backup)) return {};
    return fail(Error{ErrorCode::refused, "the upgrade needs a backup before the master moves",
                      fmt::format("{}, required: {}", backup.value, backup.limit),
                      fmt::format("make a backup: {}\nthen continue: {}\nor continue without one: {}", backup.hint,
                                  Hint::again(), Hint::again("--override", backup_check)),
                      "IRREVERSIBLE"});
}

void RollbackSafeguard::protect(std::vector<changes::Task>& tasks, const RollJob& job) const {
    if (is_waived_) return;
    for (changes::Task& task : tasks) {
        if (task.id != "switch" && !task.id.starts_with("replace-")) continue;
        task.run = [this, &job, run_task = std::move(task.run)](changes::TaskRun& run) -> Result<void> {
            TRY(check_replaced_pods(job));
            return run_task(run);
        };
    }
}

std::optional<Error> image_pull_failure(const RollJob& job, const std::vector<std::string>& ignored) {
    for (const kube::Pod* pod : job.seen->state().pods) {
        if (std::ranges::count(ignored, pod->meta.uid) > 0) continue;
        const auto set = std::ranges::find_if(
            job.sets, [&](const UpgradedSet& one) { return one.rollout.set.meta.name == set_of(*pod); });
        if (set == job.sets.end() || !is_upgraded(job.sets, *pod)) continue;
        for (const kube::ContainerStatus& status : pod->statuses) {
            if (status.name != set->container) continue;
            if (!kube::cannot_pull_image(status)) continue;
            return Error{ErrorCode::conflict,
                         fmt::format("pod {} cannot pull the image {}", pod->meta.name, printable(set->image)),
                         fmt::format("container {} is in {}", status.name, status.waiting_reason),
                         {},
                         "IMAGE_PULL"};
        }
    }
    return std::nullopt;
}

}  // namespace redisctl
