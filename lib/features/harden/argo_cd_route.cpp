#include "harden/argo_cd_route.h"

#include "base/text.h"
#include "checks/gitops_check.h"
#include "checks/verdicts.h"
#include "kube/gitops_policy.h"
#include "kube/managed_by.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <optional>
#include <vector>

namespace redisctl::harden {

namespace {

constexpr Millis application_read_timeout{5'000};

}  // namespace

changes::Check check_ignored_selectors(kube::Client& client, const InstanceState& state, const Release& release) {
    failover::Checks checks;
    const failover::Verdicts verdict(checks, failover::gitops_check_name, {},
                                     "an Argo CD Application that ignores the master's selectors",
                                     application_setting(release));
    // A Service that Argo CD skips, or that is missing, has no mark of its own.
    kube::Meta meta = release.meta;
    meta.ns = state.ns;
    const std::optional<kube::GitOpsOwner> owner = kube::gitops_owner(meta);
    if (!owner || owner->tool != kube::GitOpsTool::argo_cd) {
        verdict.hint("leave out --deployed-by").block("Argo CD has not marked StatefulSet " + meta.name);
        return checks.front();
    }
    const auto policy = kube::read_gitops_policy(client, *owner, Deadline::after(application_read_timeout));
    std::vector<std::string> reset, unknown;
    for (const std::string& service : release.master_services) {
        const kube::Reset when = kube::when_reset(meta, failover::selector_field(service), policy ? &*policy : nullptr);
        if (when != kube::Reset::never) (when == kube::Reset::unknown ? unknown : reset).push_back(service);
    }
    const std::string application = printable(kube::managed_by(meta));
    if (!reset.empty())
        verdict.block(fmt::format("{} resets the selector of Service {}", application, reset.front()));
    else if (!policy)
        verdict.hint("unless you have done so, " + application_setting(release))
            .unknown(fmt::format("{} cannot be read: {}", application, policy.error().message));
    else if (!unknown.empty())
        verdict.unknown(fmt::format("{} has rules that redisctl cannot evaluate", application));
    else
        verdict.good_if(true, application + " ignores them");
    return checks.front();
}

std::string application_setting(const Release& release) {
    std::vector<std::string> rules;
    rules.reserve(release.master_services.size());
    for (const std::string& service : release.master_services)
        rules.push_back(fmt::format("{{kind: Service, name: {}, jsonPointers: [/spec/selector]}}", service));
    return fmt::format(
        "give the Application the sync option RespectIgnoreDifferences=true, and in spec.ignoreDifferences: [{}]",
        fmt::join(rules, ", "));
}

}  // namespace redisctl::harden
