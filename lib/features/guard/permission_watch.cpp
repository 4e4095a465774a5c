#include "guard/permission_watch.h"

#include "checks/instance_checks.h"
#include "kube/access_review.h"
#include "kube/resource.h"
#include "kube/rules_review.h"
#include "promotion/access_needed.h"
#include "promotion/switch_options.h"
#include "rules/guard_alarms.h"

#include <fmt/core.h>

#include <utility>
#include <vector>

namespace redisctl::guard {

namespace {

// The review delays the next poll, so it gets little time.
constexpr Millis permission_check_interval{5'000}, permission_review_timeout{1'000};
// A Role can also lose a name. Each permission costs a request.
constexpr Millis granted_permission_lifetime{60'000};

std::string key_of_access(const kube::Access& access) {
    return fmt::format("{} {} {}", access.verb, access.resource, access.name);
}

}  // namespace

std::optional<Alarm> PermissionWatch::on_poll(Context& context, const InstanceState& state) {
    if (!next_check_.passed()) return alarm_;
    next_check_ = Deadline::after(permission_check_interval);
    if (granted_until_.passed()) {
        granted_.clear();
        granted_until_ = Deadline::after(granted_permission_lifetime);
    }

    std::vector<kube::Access> needed = failover::access_needed(state, {});
    // Any pod can be the master at the next failure.
    for (const NodeState& node : state.nodes)
        needed.push_back(kube::access_to("delete", kube::resource::pods, state.ns, node.pod));
    std::erase_if(needed, [&](const kube::Access& access) { return granted_.contains(key_of_access(access)); });
    const Result<std::vector<kube::Review>> reviews =
        kube::review_access(*context.client(), needed, Deadline::after(permission_review_timeout));
    if (!reviews) return alarm_;
    for (const kube::Review& review : *reviews)
        if (review.permission == kube::Permission::allowed) granted_.insert(key_of_access(review.access));

    std::vector<changes::Check> checks;
    failover::check_permissions(*reviews, checks);
    const changes::Check& check = checks.front();
    if (check.is_ok()) alarm_.reset();
    if (check.has_failed())
        alarm_ = {"permissions",
                  {ErrorCode::forbidden,
                   fmt::format("the guard would not be permitted to replace the master of {}", state.name), check.value,
                   fmt::format("{}\nwithout the chart, {}", rules::renew_guard_values_hint(state), check.hint),
                   rules::failover_not_permitted}};
    return alarm_;
}

const std::vector<std::string>& PermissionWatch::permitted_pods(Context& context, const std::string& ns) {
    if (!pods_known_until_.passed()) return permitted_pods_;
    pods_known_until_ = Deadline::after(granted_permission_lifetime);
    const kube::Access patch_pods = kube::access_to("patch", kube::resource::pods, ns, "");
    if (auto names = kube::permitted_names(*context.client(), patch_pods, Deadline::after(permission_review_timeout)))
        permitted_pods_ = std::move(*names);
    return permitted_pods_;
}

}  // namespace redisctl::guard
