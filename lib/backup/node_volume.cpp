#include "backup/node_volume.h"

#include "session/node_container.h"

#include <fmt/core.h>

#include <algorithm>
#include <string_view>

namespace redisctl {

namespace {

constexpr const char* usual_directory = "/data";

std::string without_a_volume() {
    return "a backup without a volume: " + Hint("backup rdb");
}

std::string_view without_slash(std::string_view path) {
    while (path.size() > 1 && path.ends_with('/')) path.remove_suffix(1);
    return path;
}

}  // namespace

Result<NodeVolume> volume_of(const fleet::Instance& instance, const fleet::Node& node, const std::string& directory,
                             const kube::PodCondition& condition) {
    NodeVolume out;
    out.pod = pod_of(instance, node);
    if (out.pod == nullptr)
        return fail(Error{ErrorCode::refused, fmt::format("{} is not a pod", node.name),
                          "VolumeSnapshots exist only for volumes of Kubernetes", without_a_volume(), "NO_POD"});
    out.container = container_of(*out.pod, node);
    const auto container = std::ranges::find(out.pod->containers, out.container, &kube::Container::name);
    if (container == out.pod->containers.end())
        return fail(ErrorCode::internal, fmt::format("pod {} has no container for {}", out.pod->meta.name, node.name));
    out.image = container->image;
    out.directory = without_slash(directory.empty() ? usual_directory : directory);
    out.why = directory.empty()
                  ? "the default folder, because the node does not report it (CONFIG is renamed or denied)"
                  : "as reported by CONFIG GET dir";
    const kube::VolumeMount* mount = mount_of(*container, out.directory);
    if (mount == nullptr)
        return fail(
            Error{ErrorCode::refused, fmt::format("the data of {} is not on a volume", node.name),
                  fmt::format("no volume is mounted at {} in container {} ({}), so the data is lost when it ends",
                              out.directory, out.container, out.why),
                  without_a_volume(), "NO_VOLUME"});
    out.mount_path = mount->path;
    out.sub_path = mount->sub_path;
    const auto volume = std::ranges::find(out.pod->volumes, mount->volume, &kube::Volume::name);
    if (volume != out.pod->volumes.end()) out.claim = volume->pvc;
    const auto kind = condition.volumes.find(mount->volume);
    const std::string type = kind == condition.volumes.end() ? "unknown" : kind->second;
    // The claim of such a volume is made with the pod: pkg/controller/volume/ephemeral.
    if (type == "ephemeral") out.claim = out.pod->meta.name + "-" + mount->volume;
    if (!out.claim.empty()) return out;
    return fail(Error{ErrorCode::refused, fmt::format("the volume of {} has no PersistentVolumeClaim", node.name),
                      fmt::format("the volume at {} is of type {}{}", out.mount_path, type,
                                  type == "emptyDir" ? ", which is deleted with the pod" : ""),
                      without_a_volume(), "NO_CLAIM"});
}

}  // namespace redisctl
