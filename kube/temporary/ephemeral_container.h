// A one-off command in a running pod, with access to one of its volumes. Unlike exec it works while the pod's own
// container crashes, and unlike a second pod it reaches an emptyDir or a ReadWriteOncePod claim.
// https://kubernetes.io/docs/concepts/workloads/pods/ephemeral-containers/
#pragma once

#include "base/result.h"
#include "base/time.h"
#include "kube/client.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace redisctl::kube {

struct EphemeralContainer {
    std::string ns, pod, pod_uid;
    std::string name;
    std::string model;  // the container whose image and security context it gets
    std::string volume, mount_path;
    std::vector<std::string> command;
    std::string image = {};  // empty: the model's
};

Access ephemeral_container_access(const std::string& ns, const std::string& pod);

// Errors: conflict, if the pod was replaced; those of the API.
Result<void> add_ephemeral_container(Client& client, const EphemeralContainer& container, Deadline deadline);

struct EphemeralState {
    std::optional<int64_t> exit_code;
    std::string pending;           // why it has no exit code yet
    std::string start_error = {};  // the kubelet's words, if it cannot run the command
};
// Errors: as above.
Result<EphemeralState> read_ephemeral_state(Client& client, const EphemeralContainer& container, Deadline deadline);

// The end of its output. Errors: those of the API.
Result<std::string> read_ephemeral_log(Client& client, const EphemeralContainer& container, Deadline deadline);

}  // namespace redisctl::kube
