// The volume that a node's data lie on.
#pragma once

#include "base/result.h"
#include "fleet/node.h"
#include "kube/client.h"
#include "kube/objects.h"

#include <string>

namespace redisctl {

struct NodeVolume {
    const kube::Pod* pod = nullptr;
    std::string container, image;
    std::string mount_path, sub_path;  // where the container has the volume, and which folder of it
    std::string claim;                 // the PersistentVolumeClaim
    std::string directory;             // of the data, as the container sees it
    std::string why;                   // "as CONFIG GET dir says"
};

// Reads the node's pod. directory: as the node reports it; empty: it does not, and /data is assumed. Errors: refused
// (NO_POD; NO_VOLUME: nothing is mounted there; NO_CLAIM: that is not a PersistentVolumeClaim); those of the API.
Result<NodeVolume> read_node_volume(kube::Client& client, const fleet::InstanceResources& instance,
                                    const fleet::Node& node, const std::string& directory);

}  // namespace redisctl
