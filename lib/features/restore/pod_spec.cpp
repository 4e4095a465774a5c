#include "restore/pod_spec.h"

#include "kube/json_fields.h"
#include "kube/list_reader.h"
#include "kube/own_objects.h"
#include "kube/temporary/helper_job.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <utility>

namespace redisctl::kube {

namespace {

using nlohmann::json;

json metadata_of(const TemporaryServer& server, const std::string& owner_uid) {
    json metadata{{"name", server.name},
                  {"namespace", server.ns},
                  {"labels",
                   {{"app.kubernetes.io/managed-by", "redisctl"},
                    {temporary_label, "restore"},
                    {helper_label, server.operation}}},
                  {"annotations", {{"redisctl.io/snapshot", server.snapshot}}}};
    if (!owner_uid.empty())
        metadata["ownerReferences"] =
            json::array({{{"apiVersion", "v1"}, {"kind", "Pod"}, {"name", server.name}, {"uid", owner_uid}}});
    return metadata;
}

}  // namespace

Result<std::string> temporary_pod(const TemporaryServer& server, std::string_view pod) {
    json container{{"name", "redis"}, {"command", server.command}};
    if (!server.image.empty()) container["image"] = server.image;
    json data{{"name", "data"}, {"mountPath", server.mount_path}};
    if (!server.sub_path.empty()) data["subPath"] = server.sub_path;
    const std::string folder = std::string(settings_path).substr(0, std::string_view(settings_path).rfind('/'));
    container["volumeMounts"] = {std::move(data), {{"name", "settings"}, {"mountPath", folder}, {"readOnly", true}}};
    json made = helper_pod({std::string(pod), server.container}, "restore", server.operation, std::move(container));
    if (!made["spec"]["containers"][0].contains("image"))
        return fail(ErrorCode::not_found,
                    fmt::format("the snapshot's source pod has no container {}", server.container));
    made.merge_patch({{"apiVersion", "v1"}, {"kind", "Pod"}, {"metadata", metadata_of(server, {})}});
    made["spec"]["activeDeadlineSeconds"] = server.ends_after_seconds;
    made["spec"]["terminationGracePeriodSeconds"] = 5;
    made["spec"]["volumes"] = {{{"name", "data"}, {"persistentVolumeClaim", {{"claimName", server.name}}}},
                               {{"name", "settings"}, {"secret", {{"secretName", server.name}}}}};
    return dumped(made);
}

std::string temporary_claim(const TemporaryServer& server, const std::string& owner_uid) {
    json spec{{"accessModes", {"ReadWriteOnce"}},
              {"resources", {{"requests", {{"storage", server.size}}}}},
              {"dataSource",
               {{"apiGroup", "snapshot.storage.k8s.io"}, {"kind", "VolumeSnapshot"}, {"name", server.snapshot}}}};
    if (!server.storage_class.empty()) spec["storageClassName"] = server.storage_class;
    return dumped({{"apiVersion", "v1"},
                   {"kind", "PersistentVolumeClaim"},
                   {"metadata", metadata_of(server, owner_uid)},
                   {"spec", std::move(spec)}});
}

Secret temporary_settings(const TemporaryServer& server, const std::string& owner_uid) {
    const std::string key = std::string(settings_path).substr(std::string_view(settings_path).rfind('/') + 1);
    return Secret(dumped({{"apiVersion", "v1"},
                          {"kind", "Secret"},
                          {"metadata", metadata_of(server, owner_uid)},
                          {"stringData", {{key, server.settings.reveal()}}}}));
}

Result<TemporaryState> parse_temporary_state(std::string_view text) {
    TRY_ASSIGN(const json pod, read_object(text, "Pod", true));
    const json& status = member(pod, "status");
    TemporaryState out;
    out.uid = text_at(member(pod, "metadata"), "uid");
    out.ip = text_at(status, "podIP");
    out.phase = text_at(status, "phase");
    out.why = text_at(status, "message");
    for (const json& condition : list_at(status, "conditions"))
        if (text_at(condition, "type") == "PodScheduled" && text_at(condition, "status") == "False")
            out.why = text_at(condition, "message");
    for (const json& one : list_at(status, "containerStatuses")) {
        const json& state = member(one, "state");
        out.running = member(state, "running").is_object();
        const json& waiting = member(state, "waiting");
        if (const std::string reason = text_at(waiting, "reason"); !reason.empty()) {
            const std::string message = text_at(waiting, "message");
            out.why = message.empty() ? reason : reason + ": " + message;
        }
        const json& ended = member(state, "terminated");
        if (!ended.is_object()) continue;
        out.exit_code = integer_at(ended, "exitCode");
        out.why = fmt::format("it exited with code {} ({})", *out.exit_code, text_at(ended, "reason"));
    }
    return out;
}

}  // namespace redisctl::kube
