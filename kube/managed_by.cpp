#include "kube/managed_by.h"

#include <fmt/core.h>

namespace redisctl::kube {

std::string managed_by(const Meta& meta) {
    // "APP:group/kind:namespace/name" (argo-cd user-guide/resource_tracking); older versions use the label.
    if (const auto mark = meta.annotations.find("argocd.argoproj.io/tracking-id"); mark != meta.annotations.end())
        return "Argo CD application " + mark->second.substr(0, mark->second.find(':'));
    if (const std::string app = label(meta, "argocd.argoproj.io/instance"); !app.empty())
        return "Argo CD application " + app;
    for (const auto& [kind, word] : {std::pair{"kustomize", "Kustomization"}, {"helm", "HelmRelease"}}) {
        const std::string prefix = fmt::format("{}.toolkit.fluxcd.io/", kind);
        if (const std::string name = label(meta, prefix + "name"); !name.empty())
            return fmt::format("Flux {} {}/{}", word, label(meta, prefix + "namespace"), name);
    }
    return {};
}

std::string put_back_note(const std::string& object, const std::string& manager, const std::string& what) {
    return fmt::format(
        "{} is managed by {}, which will soon revert {}; either {} first, or make the same change in the source "
        "manifest",
        object, manager, what,
        manager.starts_with("Argo") ? "disable its automatic sync" : "suspend it (flux suspend)");
}

}  // namespace redisctl::kube
