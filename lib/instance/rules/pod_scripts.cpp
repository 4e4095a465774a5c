#include "rules/pod_scripts.h"

#include "base/text.h"
#include "fleet/grouping.h"
#include "fleet/process.h"
#include "model/hardening.h"
#include "model/home.h"
#include "rules/initial_master.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cctype>
#include <optional>

namespace redisctl::rules {

namespace {

// The runs of letters, digits and these other characters.
std::set<std::string, std::less<>> script_words(std::string_view text, std::string_view others) {
    std::set<std::string, std::less<>> words;
    std::string word;
    for (const char c : std::string(text) + " ") {
        if (std::isalnum(static_cast<unsigned char>(c)) != 0 || others.find(c) != std::string_view::npos) {
            word += c;
            continue;
        }
        if (!word.empty()) words.insert(word);
        word.clear();
    }
    return words;
}

std::string start_command(const kube::Container& container) {
    return fmt::format("{} {}", fmt::join(container.command, " "), fmt::join(container.args, " "));
}

struct MountedScript {
    ScriptFile file;
    std::string_view text;
    bool is_updated = true;  // the kubelet never updates a subPath mount
};

// The scripts of one container.
class ContainerScripts {
  public:
    ContainerScripts(const InstanceState& state, const kube::Pod& pod, const kube::Container& container)
        : state_(state), pod_(pod), container_(container) {}

    // The ConfigMaps whose mount path occurs in the command.
    std::set<std::string> config_maps_in(std::string_view command) const {
        std::set<std::string> names;
        for (const kube::VolumeMount& mount : container_.mounts)
            if (const std::string name = config_map_of(mount);
                !name.empty() && command.find(mount.path) != std::string_view::npos)
                names.insert(name);
        return names;
    }

    // The files that the command runs, directly or through other files.
    std::vector<MountedScript> run_by(std::string_view command) const {
        std::vector<MountedScript> left = mounted(), reached;
        for (std::vector<std::string> texts{std::string(command)}; !texts.empty();) {
            const auto words = script_words(texts.back(), "._-");
            texts.pop_back();
            std::erase_if(left, [&](const MountedScript& script) {
                if (!words.contains(script.file.name)) return false;
                reached.push_back(script);
                texts.push_back(script_code(script.text));
                return true;
            });
        }
        return reached;
    }

    // A variable in the text whose value names another pod; nullptr if there is none.
    const kube::EnvVar* remote_variable_in(std::string_view text) const {
        const auto words = script_words(text, "_");
        for (const kube::EnvVar& variable : container_.env)
            if (words.contains(variable.name) && names_other_pod(variable.value)) return &variable;
        return nullptr;
    }

    // The name of another pod in the text, literally or in a variable; empty if there is none.
    std::string remote_host_in(std::string_view text) const {
        if (const kube::EnvVar* variable = remote_variable_in(text)) return variable->value;
        for (const std::string& word : script_words(text, "._-"))
            if (names_other_pod(word)) return word;
        return {};
    }

    // The other pod that a variable names as the master; empty if there is none.
    std::string master_in_environment() const {
        if (!state_.sentinels.empty()) return {};
        for (const kube::EnvVar& variable : container_.env)
            if (names_other_pod(variable.value)) return variable.value;
        return {};
    }

  private:
    std::string config_map_of(const kube::VolumeMount& mount) const {
        const auto volume = std::ranges::find(pod_.volumes, mount.volume, &kube::Volume::name);
        return volume == pod_.volumes.end() ? std::string() : volume->config_map;
    }

    std::vector<MountedScript> mounted() const {
        std::vector<MountedScript> scripts;
        for (const kube::VolumeMount& mount : container_.mounts) {
            const auto files = state_.scripts.find(config_map_of(mount));
            if (files == state_.scripts.end() || !files->second) continue;
            for (const auto& [name, text] : *files->second)
                if (mount.sub_path.empty() || mount.sub_path == name)
                    scripts.push_back({{files->first, name}, text, mount.sub_path.empty()});
        }
        return scripts;
    }

    // POD.SERVICE[.NAMESPACE…], or a headless Service of other pods. Other Services move with the master.
    bool names_other_pod(std::string_view host) const {
        const std::vector<std::string_view> parts = split(host, '.');
        if (parts.empty() || parts[0] == pod_.meta.name) return false;
        const auto headless = [&](std::string_view name) {
            return std::ranges::find_if(state_.services, [&](const kube::Service& service) {
                return service.meta.name == name && service.cluster_ip == "None";
            });
        };
        if (const auto service = headless(parts[0]); service != state_.services.end())
            return !fleet::selects(service->selector, pod_.meta.labels);
        const size_t dash = parts[0].rfind('-');
        const bool has_ordinal = dash != std::string_view::npos && parse_int(parts[0].substr(dash + 1));
        if (!has_ordinal || parts.size() < 2 || parts[1].empty()) return false;
        const bool is_qualified = parts.size() > 3 && parts[3] == "svc";
        return is_qualified || parts[1] == pod_.subdomain || headless(parts[1]) != state_.services.end();
    }

    const InstanceState& state_;
    const kube::Pod& pod_;
    const kube::Container& container_;
};

std::string why_not_patchable(const MountedScript& script) {
    if (!script.is_updated) return fmt::format("{} is mounted with subPath", script.file.name);
    return is_shell_script(script.text) ? "" : fmt::format("{} is not a shell script", script.file.name);
}

void add_dependencies(const InstanceState& state, const ContainerScripts& scripts, const kube::Probe& probe,
                      std::vector<DependentProbe>& out) {
    const auto add = [&](const std::string& host, ScriptFile file, std::string obstacle, bool is_suspended) {
        if (host.empty()) return;
        out.push_back({probe.kind, host, probe.timeout_seconds, std::move(file), std::move(obstacle), is_suspended});
    };
    add(scripts.remote_host_in(probe.command + " " + probe.host), {}, "it is part of the pod's spec", false);
    for (const MountedScript& script : scripts.run_by(probe.command))
        add(scripts.remote_host_in(script_code(script.text)), script.file, why_not_patchable(script),
            added_line(script.text) == suspend_line);
    for (const std::string& name : scripts.config_maps_in(probe.command))
        if (const auto files = state.scripts.find(name); files != state.scripts.end() && !files->second)
            add(scripts.master_in_environment(), {name, ""},
                fmt::format("ConfigMap {} cannot be read to confirm this ({})", name, files->second.error().message),
                false);
}

void find_dependent_probes(Findings& out, const InstanceState& state) {
    std::vector<std::string> pods;
    std::optional<DependentProbe> first;
    for (const kube::Pod* pod : state.pods)
        for (const DependentProbe& probe : dependent_probes(state, *pod)) {
            if (probe.is_suspended) continue;
            if (!first) first = probe;
            pods.push_back(pod->meta.name);
            break;
        }
    if (!first) return;
    const std::string outlook = first->obstacle.empty()
                                    ? "a failover has to patch ConfigMap " + first->script.config_map
                                    : "a failover would not last";
    out.add(Severity::warning, "PROBE_DEPENDS_ON_POD", "",
            fmt::format("the {} probe of {} fails while {} is away, even on a promoted pod: {}", first->kind,
                        some_of(pods), printable(first->host), outlook),
            probe_remedy(state));
}

}  // namespace

std::string script_code(std::string_view script) {
    std::string code;
    const std::string original = without_added_line(script);
    for (const std::string_view line : split(original, '\n'))
        if (!trim(line).starts_with('#')) code.append(line).push_back('\n');
    return code;
}

std::vector<DependentProbe> dependent_probes(const InstanceState& state, const kube::Pod& pod) {
    std::vector<DependentProbe> found;
    for (const kube::Container& container : pod.containers)
        for (const kube::Probe& probe : container.probes)
            if (probe.kind != "startup") add_dependencies(state, {state, pod, container}, probe, found);
    return found;
}

std::string replica_only_probe(const InstanceState& state, const kube::Pod& pod) {
    if (pod.meta.name == home_pod(state, state.system)) return {};
    for (const kube::Container& container : pod.containers)
        for (const kube::Probe& probe : container.probes) {
            std::string code = probe.command;
            for (const MountedScript& script : ContainerScripts(state, pod, container).run_by(probe.command))
                code += "\n" + script_code(script.text);
            const auto words = script_words(lower(code), "_-");
            const bool has_exception = words.contains("role") || words.contains(pod.meta.name);
            const bool needs_link = code.find("master_link_status:up") != std::string::npos;
            if (probe.kind != "startup" && needs_link && !has_exception) return probe.kind;
        }
    return {};
}

std::vector<StartScript> start_scripts(const InstanceState& state, const kube::Pod& pod) {
    std::vector<StartScript> found;
    // The hook's arguments override the variable.
    if (model::start_hook_of(pod)) return found;
    for (const kube::Container& container : pod.containers) {
        const ContainerScripts scripts(state, pod, container);
        if (scripts.master_in_environment().empty()) continue;
        for (const MountedScript& script : scripts.run_by(start_command(container))) {
            if (!why_not_patchable(script).empty() || !script.file.name.ends_with(".sh")) continue;
            const std::string code = script_code(script.text);
            for (const std::string_view line : split(code, '\n')) {
                const auto words = script_words(lower(line), "");
                const kube::EnvVar* variable = scripts.remote_variable_in(line);
                if (variable == nullptr || (!words.contains("replicaof") && !words.contains("slaveof"))) continue;
                found.push_back({script.file, variable->name});
                break;
            }
        }
    }
    return found;
}

std::optional<ScriptFile> start_script_file(const kube::Pod& pod) {
    const std::vector<fleet::Process> processes = fleet::processes(pod);
    if (processes.empty()) return std::nullopt;
    const kube::Container& server = *processes.front().container;
    for (const std::string_view word : fleet::words(server)) {
        const kube::VolumeMount* mount = word.ends_with(".sh") ? fleet::mount_of(server, word) : nullptr;
        if (mount == nullptr) continue;
        const auto volume = std::ranges::find(pod.volumes, mount->volume, &kube::Volume::name);
        if (volume == pod.volumes.end() || volume->config_map.empty()) continue;
        return ScriptFile{volume->config_map, std::string(word.substr(word.rfind('/') + 1))};
    }
    return std::nullopt;
}

std::vector<const kube::Container*> starting_containers(const kube::Pod& pod) {
    std::vector<const kube::Container*> containers;
    containers.reserve(pod.init_containers.size() + pod.containers.size());
    for (const kube::Container& init : pod.init_containers) containers.push_back(&init);
    for (const fleet::Process& process : fleet::processes(pod)) containers.push_back(process.container);
    return containers;
}

std::map<std::string, std::string> start_script_texts(const InstanceState& state, const kube::Pod& pod,
                                                      const kube::Container& container) {
    std::map<std::string, std::string> texts;
    for (const MountedScript& script : ContainerScripts(state, pod, container).run_by(start_command(container)))
        texts[script.file.name] = script_code(script.text);
    return texts;
}

std::set<std::string> script_config_maps(const InstanceState& state) {
    std::set<std::string> names = start_config_maps(state);
    const bool has_own_sentinels = state.traits().is_unknown_chart && !state.sentinels.empty();
    for (const kube::Pod* pod : state.pods)
        for (const kube::Container* container : starting_containers(*pod))
            if (const std::string command = start_command(*container);
                has_own_sentinels && command.find(".sh") != std::string::npos)
                names.merge(ContainerScripts(state, *pod, *container).config_maps_in(command));
    for (const kube::Pod* pod : state.pods)
        for (const kube::Container& container : pod->containers) {
            const ContainerScripts scripts(state, *pod, container);
            for (const kube::Probe& probe : container.probes) names.merge(scripts.config_maps_in(probe.command));
            if (!scripts.master_in_environment().empty()) names.merge(scripts.config_maps_in(start_command(container)));
        }
    return names;
}

std::vector<ScriptFile> patched_scripts(const InstanceState& state) {
    std::vector<ScriptFile> patched;
    for (const auto& [config_map, files] : state.scripts) {
        if (!files) continue;
        for (const auto& [name, text] : *files)
            if (!added_line(text).empty()) patched.push_back({config_map, name});
    }
    return patched;
}

std::string probe_remedy(const InstanceState& state) {
    const auto has_local_script = [](const auto& entry) {
        return entry.second && entry.second->contains("ping_liveness_local.sh");
    };
    if (state.traits().home != model::Home::master_component || std::ranges::none_of(state.scripts, has_local_script))
        return "make the liveness and readiness probes in the pod template ping only localhost";
    // A terminal must not wrap these lines, because their indentation counts.
    const auto probe = [](const char* name, const char* script, int seconds) {
        return fmt::format(
            "\n  {}: {{initialDelaySeconds: 20, periodSeconds: 5,"
            "\n    exec: {{command: [/bin/bash, -ec,\n      /health/{} {}]}},"
            "\n    timeoutSeconds: {}, failureThreshold: 5}}",
            name, script, seconds, seconds + 1);
    };
    return "add these Helm values, which restart only the replicas:\nreplica:" +
           probe("customLivenessProbe", "ping_liveness_local.sh", 5) +
           probe("customReadinessProbe", "ping_readiness_local.sh", 1);
}

void find_about_scripts(Findings& out, const InstanceState& state) {
    find_dependent_probes(out, state);
    std::vector<std::string> names;
    for (const ScriptFile& file : patched_scripts(state)) names.push_back(file.config_map + "/" + file.name);
    if (names.empty()) return;
    const bool is_home = !state.masters.agreed.empty() && state.masters.agreed == home_pod(state, state.system);
    const std::string message =
        fmt::format("redisctl has patched {} so that a promotion lasts", fmt::join(names, ", "));
    // HOME_DRIFT names the next step.
    if (!is_home && model::assigns_fixed_roles(state)) return out.add(Severity::info, "SCRIPTS_PATCHED", "", message);
    out.add(is_home ? Severity::warning : Severity::info, "SCRIPTS_PATCHED", "", message, out.command("return-home"));
}

}  // namespace redisctl::rules
