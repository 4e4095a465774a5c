#include "rules/condition/lasting_persistence.h"

#include "base/text.h"
#include "fleet/process.h"
#include "model/persistence.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace redisctl::rules {

namespace {

// The volume that holds the configuration file; nullptr if it is in the container's own file system.
const kube::Volume* volume_of_config(const kube::Pod& pod, const NodeState& node) {
    const auto container = std::ranges::find(pod.containers, fleet::container_of(pod, node), &kube::Container::name);
    if (container == pod.containers.end()) return nullptr;
    const kube::VolumeMount* mount = fleet::mount_of(*container, node.view->config_file);
    if (mount == nullptr) return nullptr;
    const auto volume = std::ranges::find(pod.volumes, mount->volume, &kube::Volume::name);
    return volume != pod.volumes.end() ? &*volume : nullptr;
}

bool is_mounted_by_init_container(const kube::Pod& pod, const kube::Volume& volume) {
    return std::ranges::any_of(pod.init_containers, [&](const kube::Container& container) {
        return std::ranges::contains(container.mounts, volume.name, &kube::VolumeMount::volume);
    });
}

bool is_run_by_operator(const InstanceState& state, const NodeState& node) {
    return state.traits().has_operator() && !node.pod.empty() && !node.of_other_system;
}

}  // namespace

bool is_persistence_parameter(std::string_view parameter) {
    return parameter == "appendonly" || parameter == "save";
}

bool enables_persistence(std::string_view parameter, std::string_view value) {
    if (parameter == "appendonly") return lower(value) == "yes";
    return parameter == "save" && !trim(value).empty();
}

bool has_lasting_config(const InstanceState& state, const NodeState& node) {
    if (!node.view || node.view->config_file.empty()) return false;
    if (node.pod.empty()) return true;
    const kube::Pod* pod = kube::pod_named(state.pods, node.pod);
    if (pod == nullptr || !state.config_stays() || fleet::loses_rewritten_config(*pod, node.view->config_file))
        return false;
    const kube::Volume* volume = volume_of_config(*pod, node);
    if (volume == nullptr) return false;
    const bool is_persistent = !volume->pvc.empty() || volume->type == "hostPath";
    // Charts generate the file in an init container, whose script is not analyzed.
    return is_persistent && !is_mounted_by_init_container(*pod, *volume);
}

std::string place_of_settings(const InstanceState& state, const NodeState& node) {
    if (has_lasting_config(state, node)) return printable(fmt::format("{} on {}", node.view->config_file, node.name));
    if (is_run_by_operator(state, node)) return "spec.redis.customConfig of the RedisFailover";
    if (!node.pod.empty()) return "the chart's values, or the pod's ConfigMap or command line";
    return "the server's command line, or a configuration file";
}

std::vector<std::string> persistence_lost_at_restart(const NodeState& node, const PersistenceAtStart& at_start) {
    std::vector<std::string> lost;
    const auto add_if_lost = [&](const char* parameter, std::optional<bool> is_on_at_start) {
        const std::string value = node.setting(parameter).value_or("");
        if (is_on_at_start == false && enables_persistence(parameter, value))
            lost.push_back(fmt::format("{} {}", parameter, value));
    };
    add_if_lost("appendonly", at_start.has_aof);
    add_if_lost("save", at_start.has_save_points);
    return lost;
}

std::optional<bool> persists_after_restart(const NodeState& node, const PersistenceAtStart& at_start) {
    if (!node.settings) return model::persists(node);
    NodeState restarted = node;
    if (at_start.has_aof == false) (*restarted.settings)["appendonly"] = "no";
    if (at_start.has_save_points == false) (*restarted.settings)["save"] = "";
    return model::persists(restarted);
}

std::string keep_directives_hint(const InstanceState& state, const NodeState& node,
                                 const std::vector<std::string>& directives) {
    // The operator applies customConfig to the running server, which by then has started without its AOF.
    if (is_run_by_operator(state, node) && std::ranges::contains(directives, "appendonly yes"))
        return "the operator's pods never load an AOF, so add a save rule to " + place_of_settings(state, node);
    return printable(fmt::format(R"(to keep it after a restart, add "{}" to {})", fmt::join(directives, R"(" and ")"),
                                 place_of_settings(state, node)));
}

std::string enable_persistence_hint(const InstanceState& state, const NodeState& node, const std::string& parameter,
                                    const std::string& value, const Hint::Words& flags) {
    std::string hint = Hint("config set", parameter, value, flags);
    // Once save is set, a snapshot that fails makes the master refuse writes.
    if (parameter == "save") hint = fmt::format("{} && {}", Hint("bgsave", "--until-done", flags), hint);
    if (has_lasting_config(state, node)) return hint;
    return fmt::format("{}\n{}", hint, keep_directives_hint(state, node, {parameter + " " + value}));
}

std::string persist_like_master_hint(const InstanceState& state, const NodeState& master, const NodeState& target,
                                     Hint::Words instance_flags) {
    instance_flags.insert(instance_flags.begin(), {"--node", target.name});
    const std::string save_points = master.setting("save").value_or("");
    const bool prefers_aof = master.setting("appendonly") == "yes" && !is_run_by_operator(state, target);
    if (prefers_aof || save_points.empty())
        return enable_persistence_hint(state, target, "appendonly", "yes", instance_flags);
    return enable_persistence_hint(state, target, "save", save_points, instance_flags);
}

}  // namespace redisctl::rules
