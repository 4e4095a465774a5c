#include "rules/hook_client.h"

#include "base/text.h"
#include "model/hardening.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <optional>

namespace redisctl::rules {

std::vector<std::string> pods_with_name_dependent_hooks(const InstanceState& state) {
    constexpr int64_t first_independent_version = 5;
    std::vector<std::string> names;
    for (const kube::Pod* pod : state.pods) {
        const std::optional<model::PodHook> hook = model::start_hook_of(*pod);
        if (!hook || hook->version >= first_independent_version) continue;
        const auto is_its_tls_node = [&](const NodeState& node) {
            return node.pod == pod->meta.name && node.tls.enabled;
        };
        const bool uses_tls =
            hook->setting("cli_options").contains("--tls") || std::ranges::any_of(state.nodes, is_its_tls_node);
        if (uses_tls) names.push_back(pod->meta.name);
    }
    return names;
}

void find_name_dependent_hooks(Findings& out, const InstanceState& state) {
    const auto is_valkey = [](const NodeState& node) { return node.view && node.view->server == "valkey"; };
    const std::vector<std::string> pods = pods_with_name_dependent_hooks(state);
    if (pods.empty() || std::ranges::any_of(state.nodes, is_valkey)) return;
    out.add(Severity::warning, "HOOKS_OUTDATED", "",
            fmt::format("{}: with an image of Redis {} or later, the hooks may reject the TLS certificate, and then "
                        "no pod becomes the master",
                        some_of(pods), first_to_verify_names.version),
            "before you change the image, print and deploy the values again: " + out.command("harden"));
}

}  // namespace redisctl::rules
