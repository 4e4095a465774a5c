#include "rules/sentinel_start.h"

#include "base/text.h"
#include "fleet/process.h"
#include "rules/pod_scripts.h"

#include <algorithm>
#include <initializer_list>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl::rules {

namespace {

struct StartWords {
    std::vector<std::string> all;  // in lower case
    std::string config_path;       // the last one that the last container names
    bool has_unread_script = false;
    bool has_script_with_client = false;  // a script file can ask in more ways than the words below
};

bool is_start_script(std::string_view word) {
    // That of the official images only changes the user.
    return word.ends_with(".sh") && !word.ends_with("docker-entrypoint.sh");
}

bool chooses_role_inline(const kube::Container& container) {
    bool sets_role = false;
    bool has_condition = false;
    for (const std::string_view word : fleet::words(container)) {
        const std::string text = lower(word);
        sets_role |= text.find("replicaof") != std::string::npos || text.find("slaveof") != std::string::npos;
        for (const std::string_view keyword : {"if", "case", "test", "[", "[["}) has_condition |= word == keyword;
    }
    return sets_role && has_condition;
}

std::string file_name_of(std::string_view path) {
    return std::string(path.substr(path.rfind('/') + 1));
}

void add_start_words(const InstanceState& state, const kube::Pod& pod, const kube::Container& container,
                     StartWords& words) {
    const std::map<std::string, std::string> scripts = start_script_texts(state, pod, container);
    const auto add = [&](const kube::Container& source, bool is_file) {
        for (const std::string_view word : fleet::words(source)) {
            words.all.push_back(lower(word));
            if (word.ends_with(".conf")) words.config_path = word;
            if (is_start_script(word) && !scripts.contains(file_name_of(word))) words.has_unread_script = true;
            if (is_file && word.ends_with("-cli")) words.has_script_with_client = true;
        }
    };
    words.config_path.clear();
    add(container, false);
    for (const auto& [name, text] : scripts) {
        kube::Container script;
        script.args = {text};
        if (is_start_script(name)) add(script, true);
    }
}

bool does_config_outlive_pod(const kube::Pod& pod, const kube::Container& sentinel, std::string_view path) {
    const kube::VolumeMount* mount = fleet::mount_of(sentinel, path);
    // A relative path, or one with a variable, may be anywhere.
    const bool is_path_known = path.starts_with('/');
    return std::ranges::any_of(pod.volumes, [&](const kube::Volume& volume) {
        const bool is_persistent = !volume.pvc.empty() || volume.type == "hostPath";
        return is_persistent && (!is_path_known || (mount != nullptr && mount->volume == volume.name));
    });
}

bool starts_with_fixed_master(const InstanceState& state, const kube::Pod& pod) {
    const std::vector<fleet::Process> processes = fleet::processes(pod);
    const auto sentinel = std::ranges::find(processes, fleet::NodeKind::sentinel, &fleet::Process::kind);
    if (sentinel == processes.end()) return false;
    StartWords words;
    for (const kube::Container& init : pod.init_containers) add_start_words(state, pod, init, words);
    add_start_words(state, pod, *sentinel->container, words);
    const auto has_any = [&](std::initializer_list<std::string_view> wanted) {
        return std::ranges::find_first_of(words.all, wanted) != words.all.end();
    };
    const bool asks = has_any({"get-master-addr-by-name", "get-primary-addr-by-name", "info", "role", "kubectl"});
    if (words.has_unread_script || words.has_script_with_client || asks || !has_any({"monitor", "cp"})) return false;
    const bool may_keep_file = has_any({"if", "test", "[", "[[", "-n"});
    return !may_keep_file || !does_config_outlive_pod(pod, *sentinel->container, words.config_path);
}

}  // namespace

bool sentinels_start_with_fixed_master(const InstanceState& state) {
    const auto has_owner = [](const kube::StatefulSet& set) { return !set.meta.owners.empty(); };
    if (state.kubernetes && state.kubernetes->workloads && std::ranges::any_of(*state.kubernetes->workloads, has_owner))
        return false;
    return !state.sentinels.empty() && std::ranges::all_of(state.sentinels, [&](const SentinelState& sentinel) {
        const kube::Pod* pod = kube::pod_named(state.pods, sentinel.pod);
        return pod != nullptr && starts_with_fixed_master(state, *pod);
    });
}

std::set<std::string> unknown_start_scripts(const InstanceState& state) {
    if (!state.traits().is_unknown_chart || state.nodes.size() < 2 || sentinels_start_with_fixed_master(state))
        return {};
    std::set<std::string> names;
    for (const kube::Pod* pod : state.pods)
        for (const kube::Container* container : starting_containers(*pod)) {
            for (const std::string_view word : fleet::words(*container))
                if (is_start_script(word)) names.insert(printable(file_name_of(word)));
            if (state.sentinels.empty() && chooses_role_inline(*container))
                names.insert("the command of container " + container->name);
        }
    return names;
}

}  // namespace redisctl::rules
