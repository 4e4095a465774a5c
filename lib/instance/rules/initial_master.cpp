#include "rules/initial_master.h"

#include "base/file_patch.h"
#include "base/shell_words.h"
#include "base/text.h"
#include "fleet/grouping.h"
#include "fleet/process.h"
#include "model/hardening.h"
#include "model/home.h"
#include "model/isolation.h"
#include "rules/guard_findings.h"

#include <fmt/core.h>

#include <algorithm>
#include <string_view>
#include <vector>

namespace redisctl::rules {

namespace {

using StartKind = InitialMasterStart::Kind;

constexpr std::string_view start_mark = "redisctl-redirected";

// Empty if the path is in no ConfigMap, or in one that the kubelet does not update.
std::string config_map_at(const kube::Pod& pod, const kube::Container& container, std::string_view path) {
    const kube::VolumeMount* mount = fleet::mount_of(container, path);
    if (mount == nullptr || !mount->sub_path.empty()) return {};
    const auto volume = std::ranges::find(pod.volumes, mount->volume, &kube::Volume::name);
    return volume == pod.volumes.end() ? std::string() : volume->config_map;
}

// The first word of the container's command with this ending; empty if there is none.
std::string path_ending_in(const kube::Container& container, std::string_view ending) {
    for (const std::string_view word : fleet::words(container))
        if (word.ends_with(ending)) return std::string(word);
    return {};
}

// The files by which the known charts start their initial master, as far as this pod shows them.
std::vector<InitialMasterStart> possible_starts(const InstanceState& state, const kube::Pod& pod) {
    const std::vector<fleet::Process> processes = fleet::processes(pod);
    if (processes.empty()) return {};
    const kube::Container& server = *processes.front().container;
    std::vector<InitialMasterStart> starts;
    // The replicas mount the master's script too, so it is also found while the master's pod is gone.
    if (state.traits().home == model::Home::master_component) {
        const std::string config_map = config_map_at(pod, server, path_ending_in(server, ".sh"));
        for (const char* name : {"start-master.sh", "start-primary.sh"})
            starts.push_back({StartKind::server_script, {config_map, name}});
    }
    for (const kube::Container& init : pod.init_containers) {
        if (init.name == "setup-replication")
            starts.push_back({StartKind::copied_config,
                              {config_map_at(pod, init, path_ending_in(init, "/redis.conf")), "redis.conf"}});
        const std::string config_path = path_ending_in(server, "/valkey.conf");
        if (config_path.empty()) continue;
        const std::string config_map = config_map_at(pod, init, path_ending_in(init, "/init.sh"));
        starts.push_back({StartKind::init_script, {config_map, "init.sh"}, config_path});
    }
    std::erase_if(starts, [](const InitialMasterStart& start) { return start.file.config_map.empty(); });
    return starts;
}

std::vector<InitialMasterStart> possible_starts(const InstanceState& state) {
    std::vector<InitialMasterStart> starts;
    if (!model::has_initial_master(state)) return starts;
    for (const kube::Pod* pod : state.pods) starts.append_range(possible_starts(state, *pod));
    return starts;
}

// nullptr if the file was not read.
const std::string* text_of_file(const InstanceState& state, const ScriptFile& file) {
    const auto files = state.scripts.find(file.config_map);
    if (files == state.scripts.end() || !files->second) return nullptr;
    const auto text = files->second->find(file.name);
    return text == files->second->end() ? nullptr : &text->second;
}

// Whether the file is written as the patch expects.
bool accepts_redirect(StartKind kind, const std::string& text) {
    if (kind == StartKind::copied_config) return true;
    if (!is_shell_script(text)) return false;
    const std::string code = script_code(text);
    if (kind == StartKind::init_script) return code.contains("POD_INDEX") && !code.contains("trap ");
    // The patch adds flags to every `exec`, so the server's must be the only one.
    const std::vector<std::string_view> words = fleet::script_words(code);
    const auto exec = std::ranges::find(words, "exec");
    return std::ranges::count(words, "exec") == 1 && exec + 1 != words.end() && exec[1].ends_with("-server");
}

// The script ends with `exec redis-server ARGUMENTS`. Only an alias can replace `exec`, which Bash expands on request.
std::string server_script_redirect(const net::HostPort& master, bool uses_tls) {
    return fmt::format(
        R"(as_replica() {{ exec "$@" --replicaof {} {}{}; }}; [ -z "${{BASH:-}}" ] || shopt -s expand_aliases; )"
        "alias exec=as_replica",
        shell_word(master.host), master.port, uses_tls ? " --tls-replication yes" : "");
}

// Only a pod with another index gets the replicas' login and TLS settings. The last directives then correct its master,
// and the name that it announces.
std::string init_script_redirect(const InstanceState& state, const InitialMasterStart& start,
                                 const net::HostPort& master) {
    const std::string pod = model::initial_master_pod(state, state.system);
    const NodeState& sibling = state.nodes.front();
    const std::string name = pod + sibling.dns_name.substr(std::min(sibling.pod.size(), sibling.dns_name.size()));
    const std::string append =
        fmt::format(R"(printf "\nreplicaof %s %s\nreplica-announce-ip %s\n" {} {} {} >>{})", shell_word(master.host),
                    master.port, shell_word(name), shell_word(start.config_path));
    return fmt::format(R"([ "$HOSTNAME" != {} ] || {{ POD_INDEX=1; trap {} EXIT; }})", shell_word(pod),
                       shell_word(append));
}

}  // namespace

std::set<std::string> start_config_maps(const InstanceState& state) {
    std::set<std::string> names;
    for (const InitialMasterStart& start : possible_starts(state)) names.insert(start.file.config_map);
    return names;
}

std::optional<InitialMasterStart> initial_master_start(const InstanceState& state) {
    for (const InitialMasterStart& start : possible_starts(state)) {
        const std::string* text = text_of_file(state, start.file);
        if (text != nullptr && accepts_redirect(start.kind, *text)) return start;
    }
    return std::nullopt;
}

std::string redirect_line(const InstanceState& state, const InitialMasterStart& start, const net::HostPort& master,
                          bool uses_tls) {
    if (start.kind == StartKind::server_script) return server_script_redirect(master, uses_tls);
    if (start.kind == StartKind::init_script) return init_script_redirect(state, start, master);
    return fmt::format("replicaof {} {}\n{} {}", master.host, master.port, start_mark_setting, start_mark);
}

std::string present_redirect(const InstanceState& state, const InitialMasterStart& start) {
    return added_line(*text_of_file(state, start.file));
}

std::optional<bool> has_patched_copy(const NodeState& node) {
    const std::string* setting = node.find_setting(start_mark_setting);
    if (setting != nullptr) return *setting == start_mark;
    return node.start_mark.transform([](const std::string& value) { return value == start_mark; });
}

const kube::StatefulSet* own_stateful_set(const InstanceState& state) {
    const kube::Pod* pod = kube::pod_named(state.pods, model::initial_master_pod(state, state.system));
    if (pod == nullptr) return nullptr;
    for (const kube::StatefulSet& set : state.stateful_sets)
        if (set.meta.name == fleet::workload(*pod) && set.replicas == 1 && set.update_strategy == "RollingUpdate")
            return &set;
    return nullptr;
}

bool is_held_back(const kube::StatefulSet& set) {
    return set.partition > 0 && set.meta.annotations.contains(held_back_annotation);
}

bool has_prepared_mark(const kube::Service& service) {
    return service.meta.annotations.contains(model::prepared_annotation);
}

bool is_prepared_for_hardening(const InstanceState& state) {
    return std::ranges::any_of(state.services, has_prepared_mark);
}

bool is_guarded(const InstanceState& state) {
    return state.guard && has_working_guard(*state.guard);
}

bool is_failover_protected(const InstanceState& state) {
    const std::optional<InitialMasterStart> start = initial_master_start(state);
    if (!start || present_redirect(state, *start).empty()) return false;
    if (is_guarded(state)) return true;
    if (const kube::StatefulSet* set = own_stateful_set(state); set != nullptr && set->partition == 0) return false;

    const std::string home = model::home_pod(state, state.system);
    if (model::is_isolated(state, kube::pod_named(state.pods, home))) return true;
    const NodeState* node = state.node(home);
    if (node == nullptr || start->kind != StartKind::copied_config) return true;
    return !node->view || has_patched_copy(*node) == true;
}

}  // namespace redisctl::rules
