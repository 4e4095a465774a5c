#include "harden/instructions.h"

#include "base/hint.h"
#include "base/text.h"
#include "harden/argo_cd_route.h"
#include "kube/managed_by.h"
#include "redis/password_places.h"
#include "rules/hardening_findings.h"
#include "rules/pod_scripts.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace redisctl::harden {

namespace {

std::string_view why_services_are_prepared(DeployedBy deployed_by) {
    if (deployed_by == DeployedBy::kubectl) return ", or the next apply removes their selectors";
    return name_of(deployed_by) == "helm" ? ", or Helm deletes them" : "";
}

bool lacks_argo_cd_route(const Release& release) {
    return release.deployed_by == DeployedBy::argo_cd && !release.ignores_selectors;
}

output::Instruction deployment_step(const InstanceState& state, const Release& release) {
    const std::string owner = printable(kube::managed_by(release.meta));
    switch (release.deployed_by) {
        case DeployedBy::argo_cd:
            return {fmt::format(
                "Add harden.yaml as the last values file of {}, and sync it, which replaces every pod once.", owner)};
        case DeployedBy::flux_helm:
            return {fmt::format(
                "Merge harden.yaml into spec.values of {}, and commit it, which replaces every pod once.", owner)};
        case DeployedBy::flux_kustomize:
            return {fmt::format(
                "Render the chart with your values and harden.yaml, and commit it for {}, which replaces every pod "
                "once.",
                owner)};
        case DeployedBy::kubectl:
            return {
                "Render the chart with your values and harden.yaml into rendered.yaml, and apply it, which "
                "replaces every pod once",
                Hint::kubectl("apply", "-k", ".", "-n", state.ns)};
        case DeployedBy::helm:
            break;
    }
    return {"Upgrade with the installed CHART and VERSION, which replaces every pod once, and keeps the master",
            rules::hardening_upgrade(state).with("--wait")};
}

// Helm replaces lists, so the values must repeat the user's flags, and cannot leave a password out.
bool repeats_password(const Release& release) {
    return std::ranges::any_of(release.workloads, [](const Workload& workload) {
        return first_password(fmt::to_string(fmt::join(workload.flags, " "))).has_value();
    });
}

}  // namespace

std::vector<output::Instruction> adoption_steps(const InstanceState& state, const Release& release,
                                                const std::vector<std::string>& flags) {
    Hint harden("harden", flags);
    std::vector<output::Instruction> steps;
    if (lacks_argo_cd_route(release) && !model::first_start_hook(state)) {
        steps.push_back({"Let Argo CD ignore the master's selector: " + application_setting(release)});
        harden = harden.with("--deployed-by", model::argo_cd_route);
    }
    steps.push_back({"Save the values, and keep them with your own", harden + std::string(" > harden.yaml")});
    if (release.deployed_by == DeployedBy::kubectl)
        steps.push_back({"Save the patch that removes the master's selector from the manifests",
                         harden.with("--kustomize") + std::string(" > kustomization.yaml")});
    steps.push_back({fmt::format("Prepare the live Services{}", why_services_are_prepared(release.deployed_by)),
                     harden.with("--apply")});
    steps.push_back(deployment_step(state, release));
    return steps;
}

std::vector<output::Instruction> deployment_notes(const InstanceState& state, const Release& release) {
    std::vector<output::Instruction> notes;
    notes.push_back(
        {"If the chart is a subchart, indent the values under the name or alias of that dependency, such as "
         "`redis:`."});
    if (repeats_password(release))
        notes.push_back(
            {"The values repeat a password from the server's flags. Do not commit them unencrypted, or "
             "first move the password to a Secret."});
    if (release.deployed_by == DeployedBy::flux_helm || release.deployed_by == DeployedBy::flux_kustomize)
        notes.push_back(
            {"Flux's postBuild substitution breaks the hooks. Annotate each object that contains them with "
             "`kustomize.toolkit.fluxcd.io/substitute: disabled`."});
    if (lacks_argo_cd_route(release))
        notes.push_back(
            {"Without --deployed-by, the values make Argo CD skip the master's Service: it neither updates "
             "it, nor creates it for a new Application. To avoid that",
             Hint("harden", "--deployed-by", model::argo_cd_route)});
    if (model::is_hardened(state)) return notes;
    if (release.deployed_by == DeployedBy::helm)
        notes.push_back(
            {"`helm rollback` to a revision before the hardening fails halfway (Helm 3), or undoes a "
             "failover and interrupts writes (Helm 4), so upgrade without --atomic and "
             "--rollback-on-failure. harden.yaml describes the way back."});
    if (release.deployed_by == DeployedBy::flux_helm)
        notes.push_back(
            {"A rollback to a revision before the hardening can fail halfway or undo a failover, so set "
             "spec.upgrade.remediation.retries to 0 for this upgrade. harden.yaml describes the way back."});
    return notes;
}

}  // namespace redisctl::harden
