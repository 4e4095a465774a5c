#include "observe/mounted_files.h"

#include "kube/config_map.h"
#include "rules/pod_scripts.h"

#include <utility>

namespace redisctl::observe {

void read_mounted_files(Context& context, const std::vector<fleet::InstanceResources*>& instances) {
    const Deadline deadline = Deadline::after(Millis(2'000));
    std::vector<std::pair<fleet::InstanceResources*, kube::Reading<kube::ConfigMapTexts>>> reads;
    for (fleet::InstanceResources* instance : instances)
        for (const kube::Volume& volume : instance->pods.front()->volumes)
            // Every pod mounts the cluster's CA.
            if (!volume.config_map.empty() && volume.config_map != "kube-root-ca.crt")
                reads.emplace_back(instance,
                                   kube::read_config_map(*context.client(), instance->ns, volume.config_map, deadline));
    for (auto& [instance, read] : reads)
        if (const auto files = kube::await(*context.client(), std::move(read), deadline))
            for (const auto& [name, text] : *files) instance->mounted_files.push_back(text);
}

void read_pod_scripts(Context& context, InstanceState& instance) {
    if (context.client() == nullptr || !instance.scripts.empty()) return;
    const Deadline deadline = Deadline::after(Millis(5'000));
    std::vector<std::pair<std::string, kube::Reading<kube::ConfigMapTexts>>> reads;
    for (const std::string& name : rules::script_config_maps(instance))
        reads.emplace_back(name, kube::read_config_map(*context.client(), instance.ns, name, deadline));
    for (auto& [name, read] : reads)
        instance.scripts.emplace(name, kube::await(*context.client(), std::move(read), deadline));
}

}  // namespace redisctl::observe
