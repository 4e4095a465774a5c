#include "kube/temporary/ephemeral_container.h"

#include "base/text.h"
#include "kube/json_fields.h"
#include "kube/list_reader.h"
#include "kube/request.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <utility>

namespace redisctl::kube {

namespace {

Result<nlohmann::json> read_hosting_pod(Client& client, const EphemeralContainer& container, Deadline deadline) {
    TRY_ASSIGN(const std::string text,
               ask(client, get_question(resource::pods, container.ns, container.pod), deadline));
    TRY_ASSIGN(nlohmann::json pod, read_object(text, "Pod", true));
    if (meta_of(pod).uid != container.pod_uid)
        return fail(ErrorCode::conflict, fmt::format("pod {} was replaced", container.pod));
    return pod;
}

EphemeralState ephemeral_state_of(const std::string& name, const nlohmann::json& state) {
    const bool has_ended = member(state, "terminated").is_object();
    const nlohmann::json& details = member(state, has_ended ? "terminated" : "waiting");
    const std::string reason = text_at(details, "reason");
    EphemeralState result;
    bool cannot_start = false;
    if (has_ended) {
        result.exit_code = integer_at(details, "exitCode");
        cannot_start = reason == "StartError" || reason == "ContainerCannotRun";
    } else {
        result.pending = fmt::format("container {}: {}", name, reason.empty() ? "running" : reason);
        cannot_start = reason.ends_with("Error") || cannot_pull_image({name, reason});
    }
    if (cannot_start) result.start_error = printable(reason + ": " + text_at(details, "message"));
    return result;
}

}  // namespace

Access ephemeral_container_access(const std::string& ns, const std::string& pod) {
    return {"patch", "", "pods/ephemeralcontainers", ns, pod};
}

Result<void> add_ephemeral_container(Client& client, const EphemeralContainer& container, Deadline deadline) {
    using nlohmann::json;
    TRY_ASSIGN(const json pod, read_hosting_pod(client, container, deadline));
    const json mount{{"name", container.volume}, {"mountPath", container.mount_path}};
    json added{{"name", container.name}, {"command", container.command}, {"volumeMounts", json::array({mount})}};
    for (const json& model : list_at(member(pod, "spec"), "containers")) {
        if (text_at(model, "name") != container.model) continue;
        for (const char* field : {"image", "imagePullPolicy", "securityContext"})
            if (model.contains(field)) added[field] = model[field];
    }
    if (!container.image.empty()) added["image"] = container.image;
    const json patch{{"metadata", {{"uid", container.pod_uid}}},
                     {"spec", {{"ephemeralContainers", json::array({added})}}}};
    Question question{ephemeral_container_access(container.ns, container.pod),
                      path_of(resource::pods, container.ns, container.pod) + "/ephemeralcontainers",
                      "PATCH",
                      dumped(patch),
                      "application/strategic-merge-patch+json",
                      false};
    TRY(ask(client, std::move(question), deadline));
    return {};
}

Result<EphemeralState> read_ephemeral_state(Client& client, const EphemeralContainer& container, Deadline deadline) {
    TRY_ASSIGN(const nlohmann::json pod, read_hosting_pod(client, container, deadline));
    for (const nlohmann::json& status : list_at(member(pod, "status"), "ephemeralContainerStatuses")) {
        if (text_at(status, "name") != container.name) continue;
        return ephemeral_state_of(container.name, member(status, "state"));
    }
    return EphemeralState{{}, fmt::format("the kubelet has not started container {}", container.name)};
}

Result<std::string> read_ephemeral_log(Client& client, const EphemeralContainer& container, Deadline deadline) {
    const std::string path =
        fmt::format("{}/log?tailLines=20&container={}", path_of(resource::pods, container.ns, container.pod),
                    url_escaped(container.name));
    return ask(client, {{"get", "", "pods/log", container.ns, container.pod}, path}, deadline);
}

}  // namespace redisctl::kube
