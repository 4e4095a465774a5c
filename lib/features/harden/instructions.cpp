#include "harden/instructions.h"

#include "base/hint.h"
#include "rules/pod_scripts.h"

#include <fmt/format.h>

#include <algorithm>

namespace redisctl::harden {

namespace {

// Helm 4 applies server-side. It then fails on the scripts that a failover has patched, but still replaces the pods.
bool needs_forced_conflicts(const InstanceState& state) {
    const auto is_applied_by_helm = [](const kube::Service& service) {
        return service.has_applied_selector && std::ranges::count(service.meta.field_managers, "helm") > 0;
    };
    return !rules::patched_scripts(state).empty() && std::ranges::any_of(state.services, is_applied_by_helm);
}

}  // namespace

std::vector<std::string> adoption_steps(const InstanceState& state, const Release& release,
                                        const std::vector<std::string>& flags) {
    const bool uses_helm = release.deployed_by == DeployedBy::helm;
    const Hint harden("harden", flags);
    std::vector<std::string> steps{"Save the values as harden.yaml, and keep them with your own: " + harden};
    if (!uses_helm)
        steps.push_back("Save the patch that removes the master's selector from the manifests as kustomization.yaml: " +
                        harden.with("--kustomize"));
    steps.push_back(fmt::format("Prepare the live Services, or {}: {}",
                                uses_helm ? "Helm deletes them" : "the next sync removes their selectors",
                                harden.with("--apply")));
    steps.push_back(deployment_step(state, release));
    steps.push_back("When all pods are ready, check the result: " + Hint("doctor"));
    return steps;
}

std::string deployment_step(const InstanceState& state, const Release& release) {
    if (release.deployed_by == DeployedBy::manifests)
        return fmt::format(
            "Render the chart with your values and harden.yaml into rendered.yaml. Commit it with kustomization.yaml, "
            "or apply it, which replaces every pod once: {}",
            Hint::kubectl("apply", "-k", ".", "-n", state.ns));
    Hint upgrade = Hint::helm("upgrade", release.name, "CHART", "--version", "VERSION", "-n", state.ns,
                              "--reuse-values", "-f", "harden.yaml");
    if (needs_forced_conflicts(state)) upgrade = upgrade.with("--force-conflicts");
    return "Upgrade with the installed CHART and VERSION, which replaces every pod once: " + upgrade;
}

}  // namespace redisctl::harden
