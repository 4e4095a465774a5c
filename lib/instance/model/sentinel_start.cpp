#include "model/sentinel_start.h"

#include "base/text.h"
#include "fleet/process.h"

#include <algorithm>
#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl::model {

namespace {

// The words of the init containers and the Sentinel's container, in lower case.
std::vector<std::string> sentinel_start_words(const kube::Pod& pod, const kube::Container& sentinel) {
    std::vector<std::string> all;
    for (const kube::Container& init : pod.init_containers)
        for (const std::string_view word : fleet::words(init)) all.push_back(lower(word));
    for (const std::string_view word : fleet::words(sentinel)) all.push_back(lower(word));
    return all;
}

bool does_config_outlive_pod(const kube::Pod& pod, const kube::Container& sentinel) {
    std::string_view path;
    for (const std::string_view word : fleet::words(sentinel))
        if (word.ends_with(".conf")) path = word;
    const kube::VolumeMount* mount = fleet::mount_of(sentinel, path);
    // A relative path, or one with a variable, may be anywhere.
    const bool is_path_known = path.starts_with('/');
    return std::ranges::any_of(pod.volumes, [&](const kube::Volume& volume) {
        const bool is_persistent = !volume.pvc.empty() || volume.type == "hostPath";
        return is_persistent && (!is_path_known || (mount != nullptr && mount->volume == volume.name));
    });
}

bool starts_with_fixed_master(const kube::Pod& pod) {
    const std::vector<fleet::Process> processes = fleet::processes(pod);
    const auto sentinel = std::ranges::find(processes, fleet::NodeKind::sentinel, &fleet::Process::kind);
    if (sentinel == processes.end()) return false;
    const std::vector<std::string> words = sentinel_start_words(pod, *sentinel->container);
    const auto has_any = [&](std::initializer_list<std::string_view> wanted) {
        return std::ranges::find_first_of(words, wanted) != words.end();
    };
    const bool runs_script = std::ranges::any_of(words, [](const std::string& word) { return word.ends_with(".sh"); });
    const bool asks = has_any({"get-master-addr-by-name", "get-primary-addr-by-name", "info", "role", "kubectl"});
    if (runs_script || asks || !has_any({"monitor", "cp"})) return false;
    const bool may_keep_file = has_any({"if", "test", "[", "[[", "-n"});
    return !may_keep_file || !does_config_outlive_pod(pod, *sentinel->container);
}

}  // namespace

bool sentinels_start_with_fixed_master(const InstanceState& state) {
    const auto has_owner = [](const kube::StatefulSet& set) { return !set.meta.owners.empty(); };
    if (state.kubernetes && state.kubernetes->workloads && std::ranges::any_of(*state.kubernetes->workloads, has_owner))
        return false;
    return !state.sentinels.empty() && std::ranges::all_of(state.sentinels, [&](const SentinelState& sentinel) {
        const kube::Pod* pod = kube::pod_named(state.pods, sentinel.pod);
        return pod != nullptr && starts_with_fixed_master(*pod);
    });
}

}  // namespace redisctl::model
