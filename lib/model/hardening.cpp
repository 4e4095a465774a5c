#include "model/hardening.h"

#include "base/text.h"
#include "fleet/process.h"
#include "kube/managed_by.h"
#include "model/dns_label.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

namespace redisctl::model {

namespace {

// The script's $0.
constexpr std::string_view start_hook_name = "redisctl-start-hook";
constexpr size_t start_hook_name_index = 3;

bool is_start_hook(const std::vector<std::string>& command) {
    return command.size() > start_hook_name_index && command[start_hook_name_index] == start_hook_name;
}

const kube::Container* container_with_start_hook(const kube::Pod& pod) {
    const auto found = std::ranges::find_if(pod.containers, is_start_hook, &kube::Container::post_start);
    return found == pod.containers.end() ? nullptr : &*found;
}

std::optional<net::HostPort> start_address(std::string_view host, std::string_view port) {
    const std::optional<uint16_t> number = parse_port(port);
    if (host.empty() || !number) return std::nullopt;
    return net::HostPort{std::string(host), *number};
}

// Bitnami's charts keep the server's arguments in a ConfigMap, so there only the hook shows the address.
std::optional<net::HostPort> start_master_of(const kube::Pod& pod) {
    if (const std::optional<StartHook> hook = start_hook_of(pod))
        return start_address(hook->setting("service"), hook->setting("service_port"));
    std::optional<net::HostPort> last;
    for (const kube::Container& container : pod.containers) {
        const std::vector<std::string_view> words = fleet::words(container);
        for (size_t i = 0; i + 2 < words.size(); i++)
            if (words[i] == "--replicaof" || words[i] == "--slaveof") last = start_address(words[i + 1], words[i + 2]);
    }
    return last;
}

}  // namespace

std::string StartHook::setting(std::string_view name) const {
    const auto found = settings.find(name);
    return found == settings.end() ? std::string() : found->second;
}

std::vector<std::string> StartHook::command(std::string_view script) const {
    std::vector<std::string> words{"sh", "-c", std::string(script), std::string(start_hook_name)};
    words.push_back(fmt::format("version={}", version));
    for (const auto& [name, value] : settings) words.push_back(fmt::format("{}={}", name, value));
    if (user_command.empty()) return words;
    words.emplace_back("--");
    words.insert(words.end(), user_command.begin(), user_command.end());
    return words;
}

std::optional<StartHook> parse_start_hook(const std::vector<std::string>& command) {
    if (!is_start_hook(command)) return std::nullopt;
    StartHook hook;
    auto word = command.begin() + start_hook_name_index + 1;
    for (; word != command.end() && *word != "--"; ++word)
        if (const size_t equals = word->find('='); equals != std::string::npos)
            hook.settings[word->substr(0, equals)] = word->substr(equals + 1);
    if (word != command.end()) hook.user_command.assign(word + 1, command.end());
    hook.version = parse_int(hook.setting("version")).value_or(0);
    hook.settings.erase("version");
    return hook;
}

std::optional<StartHook> start_hook_of(const kube::Pod& pod) {
    const kube::Container* container = container_with_start_hook(pod);
    return container == nullptr ? std::nullopt : parse_start_hook(container->post_start);
}

bool can_be_hardened(const InstanceState& state) {
    const SystemTraits& traits = state.traits();
    const bool has_known_values = !traits.replicas_value.empty();
    return has_known_values && traits.home != Home::none && state.sentinels.empty() && !state.pods.empty();
}

bool is_applied_as_manifest(const kube::Meta& meta) {
    if (const std::optional<kube::GitOpsOwner> owner = kube::gitops_owner(meta))
        return owner->tool != kube::GitOpsTool::flux_helm;
    const auto is_kubectl_apply = [](const std::string& manager) {
        return manager == "kubectl" || manager == "kubectl-client-side-apply";
    };
    const bool is_helm_release = meta.annotations.contains("meta.helm.sh/release-name");
    return !is_helm_release && std::ranges::any_of(meta.field_managers, is_kubectl_apply);
}

bool is_hardened(const InstanceState& state) {
    const auto has_hook = [](const kube::Pod* pod) { return container_with_start_hook(*pod) != nullptr; };
    return state.sentinels.empty() && !state.pods.empty() && std::ranges::all_of(state.pods, has_hook);
}

std::optional<net::HostPort> start_master(const InstanceState& state) {
    if (state.pods.empty() || !state.sentinels.empty()) return std::nullopt;
    std::optional<net::HostPort> address = start_master_of(*state.pods.front());
    if (!address) return std::nullopt;
    const std::string name = first_dns_label(address->host);
    const auto is_named = [&](const kube::Service& service) { return service.meta.name == name; };
    const auto follows_it = [&](const kube::Pod* pod) { return start_master_of(*pod) == address; };
    if (std::ranges::none_of(state.services, is_named)) return std::nullopt;
    return std::ranges::all_of(state.pods, follows_it) ? std::move(address) : std::nullopt;
}

}  // namespace redisctl::model
