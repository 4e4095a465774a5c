#include "backup_store/node_volume.h"

#include "kube/pod_condition.h"
#include "kube/reads.h"
#include "session/node_container.h"

#include <fmt/core.h>

#include <algorithm>

namespace redisctl {

Result<NodeVolume> read_node_volume(kube::Client& client, const fleet::InstanceResources& instance,
                                    const fleet::Node& node, const std::string& directory) {
    TRY_ASSIGN(const kube::PodCondition condition, kube::read_now(client, Deadline::after(Millis(10'000)),
                                                                  kube::read_pod_condition, instance.ns, node.pod));
    const std::string alternative = "to back up without a snapshot: " + Hint("backup rdb");
    NodeVolume out;
    out.pod = pod_of(instance, node);
    if (out.pod == nullptr)
        return fail(Error{ErrorCode::refused, fmt::format("{} is not a pod", node.name),
                          "VolumeSnapshots exist only for Kubernetes volumes", alternative, "NO_POD"});
    out.container = container_of(*out.pod, node);
    const auto container = std::ranges::find(out.pod->containers, out.container, &kube::Container::name);
    if (container == out.pod->containers.end())
        return fail(ErrorCode::internal, fmt::format("pod {} has no container for {}", out.pod->meta.name, node.name));
    out.image = container->image;
    out.directory = directory.empty() ? "/data" : directory;
    while (out.directory.size() > 1 && out.directory.ends_with('/')) out.directory.pop_back();
    out.why = directory.empty() ? "assuming the default directory, because the node does not report its data directory "
                                  "(CONFIG is renamed or denied)"
                                : "as reported by CONFIG GET dir";
    const kube::VolumeMount* mount = mount_of(*container, out.directory);
    if (mount == nullptr)
        return fail(Error{
            ErrorCode::refused, fmt::format("the data of {} is not on a volume", node.name),
            fmt::format("no volume is mounted at {} in container {} ({}), so the data is lost when the container stops",
                        out.directory, out.container, out.why),
            alternative, "NO_VOLUME"});
    out.mount_path = mount->path;
    out.sub_path = mount->sub_path;
    const auto volume = std::ranges::find(out.pod->volumes, mount->volume, &kube::Volume::name);
    if (volume != out.pod->volumes.end()) out.claim = volume->pvc;
    const auto kind = condition.volumes.find(mount->volume);
    const std::string type = kind == condition.volumes.end() ? "unknown" : kind->second;
    // The PVC of a generic ephemeral volume is created with the pod: pkg/controller/volume/ephemeral.
    if (type == "ephemeral") out.claim = out.pod->meta.name + "-" + mount->volume;
    if (!out.claim.empty()) return out;
    return fail(Error{ErrorCode::refused, fmt::format("the volume of {} has no PersistentVolumeClaim", node.name),
                      fmt::format("the volume at {} is of type {}{}", out.mount_path, type,
                                  type == "emptyDir" ? ", which is deleted with the pod" : ""),
                      alternative, "NO_CLAIM"});
}

}  // namespace redisctl
