#include "promotion/checks/reversal_checks.h"

#include "base/hint.h"
#include "base/text.h"
#include "checks/check_table.h"
#include "fleet/grouping.h"
#include "kube/managed_by.h"
#include "model/hardening.h"
#include "model/home.h"
#include "model/routes.h"
#include "model/sentinel_start.h"
#include "model/services.h"
#include "promotion/checks/pre_checks_parts.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>

namespace redisctl::failover {

namespace {

constexpr const char* gitops_check = "gitops";
constexpr const char* headless_service_check = "headless-service";

// Flux accepts its marks as annotations or labels, in any case.
bool has_flux_mark(const kube::Meta& meta, std::string_view key, std::string_view value) {
    const auto annotation = meta.annotations.find(key);
    const bool is_annotated = annotation != meta.annotations.end() && lower(annotation->second) == value;
    return is_annotated || lower(kube::label(meta, key)) == value;
}

// A switch takes the selector from its server-side applier, which hides that the source has one.
bool may_source_have_selector(const InstanceState& state, const kube::Service& service) {
    const kube::Meta& meta = service.meta;
    if (service.has_applied_selector || meta.field_managers.empty()) return true;
    if (std::ranges::count(meta.field_managers, "redisctl") == 0 || model::is_hardened(state)) return false;
    return !fleet::original_selector(service).empty() || !model::home_pod(state, state.system).empty();
}

// From argo-cd user-guide/sync-options, and the API specifications of Flux's kustomize-controller and helm-controller.
bool resets_selector(const InstanceState& state, const kube::Service& service, kube::GitOpsTool tool) {
    const kube::Meta& meta = service.meta;
    if (tool == kube::GitOpsTool::flux_helm) {
        // Helm does not update a Service that has become a hook, so that one lacks the annotation.
        const bool has_become_hook = model::is_hardened(state) && meta.annotations.contains("helm.sh/resource-policy");
        const bool is_hook = has_become_hook || meta.annotations.contains("helm.sh/hook");
        return !is_hook && !has_flux_mark(meta, "helm.toolkit.fluxcd.io/driftDetection", "disabled");
    }
    if (tool == kube::GitOpsTool::flux_kustomize) {
        const bool is_skipped = has_flux_mark(meta, "kustomize.toolkit.fluxcd.io/reconcile", "disabled") ||
                                has_flux_mark(meta, "kustomize.toolkit.fluxcd.io/ssa", "ifnotpresent") ||
                                has_flux_mark(meta, "kustomize.toolkit.fluxcd.io/ssa", "ignore");
        return !is_skipped && may_source_have_selector(state, service);
    }
    const auto options = meta.annotations.find("argocd.argoproj.io/sync-options");
    const bool is_replaced =
        options != meta.annotations.end() && options->second.find("Replace=true") != std::string::npos;
    return is_replaced || may_source_have_selector(state, service);
}

std::string_view when_it_resets(kube::GitOpsTool tool) {
    if (tool == kube::GitOpsTool::flux_kustomize) return "at its next reconciliation";
    if (tool == kube::GitOpsTool::flux_helm) return "at the next upgrade, or sooner with drift detection";
    return "at the next sync, unless the Application ignores that field";
}

std::string setting_that_keeps_selector(const kube::Meta& service, kube::GitOpsTool tool) {
    if (tool == kube::GitOpsTool::flux_kustomize)
        return Hint::kubectl("annotate service", service.name, "-n", service.ns, "--overwrite",
                             "kustomize.toolkit.fluxcd.io/reconcile=disabled");
    if (tool == kube::GitOpsTool::flux_helm)
        return fmt::format(
            "add to the HelmRelease's spec.driftDetection.ignore, which does not cover upgrades:\n"
            "{{paths: [/spec/selector], target: {{kind: Service, name: {}}}}}",
            service.name);
    return fmt::format(
        "add to the Application's spec.ignoreDifferences:\n"
        "{{kind: Service, name: {}, jsonPointers: [/spec/selector]}}\n"
        "and to its spec.syncPolicy.syncOptions: RespectIgnoreDifferences=true",
        service.name);
}

// Whether the selector would then be neither the present one, which labels can serve, nor the source's.
bool departs_from_source(const InstanceState& state, const kube::Service& service, const std::string& target) {
    const std::string home = model::home_pod(state, state.system);
    const kube::Labels original = fleet::original_selector(service);
    return std::ranges::any_of(state.nodes, [&](const NodeState& node) {
        if (!target.empty() && node.name != target) return false;
        if (node.pod == home) return false;
        const kube::Labels selector = model::selector_for(state, service, node);
        const bool is_away = !home.empty() || !original.empty();
        const bool is_pinned_away = is_away && !model::pinned_pod(service).empty();
        return selector != original && (selector != service.selector || is_pinned_away);
    });
}

// nullptr if the Service selects several nodes, or none.
const NodeState* only_selected_node(const InstanceState& state, const kube::Service& service) {
    const auto is_selected = [&](const NodeState& node) { return fleet::selects(service.selector, node.labels); };
    if (std::ranges::count_if(state.nodes, is_selected) != 1) return nullptr;
    return &*std::ranges::find_if(state.nodes, is_selected);
}

// Where each node has a Service of its own, only a name says that clients take one for the master's.
bool looks_like_master_service(const InstanceState& state, const kube::Service& service, const NodeState& selected) {
    for (const std::string_view role : {"master", "primary", "leader"})
        if (service.meta.name.ends_with(role)) return true;
    const auto has_own_service = [&](const NodeState& node) {
        return std::ranges::any_of(state.services,
                                   [&](const kube::Service& one) { return only_selected_node(state, one) == &node; });
    };
    return selected.name == state.masters.current && !std::ranges::all_of(state.nodes, has_own_service);
}

void check_headless_services(const InstanceState& state, const std::string& target, Checks& out) {
    for (const kube::Service& service : state.services) {
        const auto route = std::ranges::find(state.routes, service.meta.name, &ServiceState::name);
        if (route == state.routes.end() || route->type != "headless" || !route->reaches_redis) continue;
        const NodeState* selected = only_selected_node(state, service);
        if (selected == nullptr || selected->name == target) continue;
        if (!looks_like_master_service(state, service, *selected)) continue;
        // In a plan, a command here would come before the one that ends an outage.
        std::string hint = "clients must ask the Sentinels for the master";
        if (target.empty()) hint += ": " + Hint("uri", "-n", state.ns, "--instance", state.name);
        Verdicts(out, headless_service_check, {}, "no client that writes through it", hint)
            .warn(fmt::format("Service {0} is the address of {1} and cannot move: writes through it fail with "
                              "READONLY while {1} is a replica",
                              service.meta.name, selected->name));
    }
}

void check_sentinels_remember(const InstanceState& state, Checks& out) {
    if (!model::sentinels_start_with_fixed_master(state)) return;
    Verdicts(out, "sentinels-forget", {}, "Sentinels that keep or look up the master",
             "keep sentinel.conf on a persistent volume, and write it only if it is missing")
        .warn(
            "every new Sentinel pod starts with the master in its manifest, so a failover is forgotten if all "
            "restart together");
}

}  // namespace

std::vector<changes::Check> gitops_checks(const InstanceState& state, const std::string& target) {
    Checks checks;
    for (const kube::Service* service : model::master_services(state)) {
        const std::optional<kube::GitOpsOwner> owner = kube::gitops_owner(service->meta);
        if (!owner || !resets_selector(state, *service, owner->tool)) continue;
        if (!departs_from_source(state, *service, target)) continue;
        std::string hint = setting_that_keeps_selector(service->meta, owner->tool);
        if (model::can_be_hardened(state) && !model::is_hardened(state))
            hint += "\nor make a failover permanent: " + Hint("harden", "-n", state.ns, "--instance", state.name);
        Verdicts(checks, gitops_check, {}, "a selector that stays on the new master", hint)
            .warn(fmt::format("{} resets the selector of Service {} {}", printable(kube::managed_by(service->meta)),
                              service->meta.name, when_it_resets(owner->tool)));
    }
    return checks;
}

std::vector<changes::Check> sentinel_manifest_checks(const InstanceState& state, const std::string& target) {
    Checks checks;
    if (state.sentinels.empty() || state.nodes.size() < 2 || !state.traits().is_unknown_chart) return checks;
    check_headless_services(state, target, checks);
    check_sentinels_remember(state, checks);
    return checks;
}

void add_reversal_warnings(const std::vector<changes::Check>& checks, std::vector<Error>& warnings) {
    for (const Check& check : checks) {
        if (check.name != gitops_check && check.name != headless_service_check) continue;
        warnings.push_back(
            {ErrorCode::conflict, check.value, "", check.hint, std::string(related_findings(check).front())});
    }
}

void check_reversals(const Pair& pair, Checks& out) {
    if (pair.options.move_services)
        for (Check& check : gitops_checks(pair.state, pair.target_name)) out.push_back(std::move(check));
    for (Check& check : sentinel_manifest_checks(pair.state, pair.target_name)) out.push_back(std::move(check));
}

}  // namespace redisctl::failover
