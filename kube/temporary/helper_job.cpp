#include "kube/temporary/helper_job.h"

#include "base/json_parse.h"
#include "kube/json_fields.h"
#include "kube/own_objects.h"
#include "kube/request.h"

#include <nlohmann/json.hpp>

#include <initializer_list>
#include <utility>

namespace redisctl::kube {

using nlohmann::json;

namespace {

constexpr Millis model_pod_timeout{5'000};
constexpr int nobody_uid = 65534;

void copy_fields(const json& from, json& to, std::initializer_list<const char*> names) {
    for (const char* name : names)
        if (const json& value = member(from, name); !value.is_null() && !to.contains(name)) to[name] = value;
}

// A Job needs none of the server's privileges, and its namespace may forbid them.
void restrict_privileges(json& spec, bool keeps_user) {
    json& container = spec["containers"][0];
    json of_pod{{"runAsNonRoot", true}}, of_container{{"allowPrivilegeEscalation", false}};
    of_container["capabilities"]["drop"] = {"ALL"};
    for (const json* model : {&member(container, "securityContext"), &member(spec, "securityContext")}) {
        if (keeps_user) copy_fields(*model, of_pod, {"runAsUser", "runAsGroup", "fsGroup", "seLinuxOptions"});
        copy_fields(*model, of_pod, {"seccompProfile"});
        copy_fields(*model, of_container, {"readOnlyRootFilesystem"});
    }
    if (keeps_user && integer_at(of_pod, "runAsUser") == 0) of_pod["runAsUser"] = nobody_uid;
    if (text_at(member(of_pod, "seccompProfile"), "type") != "Localhost")
        of_pod["seccompProfile"] = {{"type", "RuntimeDefault"}};
    spec["securityContext"] = std::move(of_pod);
    container["securityContext"] = std::move(of_container);
    // The root file system may be read-only.
    container["volumeMounts"].push_back({{"name", "tmp"}, {"mountPath", "/tmp"}});
    spec["volumes"].push_back({{"name", "tmp"}, {"emptyDir", json::object()}});
}

}  // namespace

ModelPod read_model_pod(Client& client, const Pod& pod, std::string container) {
    const Question question = get_question(resource::pods, pod.meta.ns, pod.meta.name);
    return {ask(client, question, Deadline::after(model_pod_timeout)).value_or(""), std::move(container)};
}

json helper_pod(const ModelPod& model, const std::string& purpose, const std::string& operation, json container) {
    const json model_pod = parse_json<json>(model.object);
    const json& model_spec = member(model_pod, "spec");
    for (const json& one : list_at(model_spec, "containers"))
        if (text_at(one, "name") == model.container)
            copy_fields(one, container, {"image", "imagePullPolicy", "resources", "securityContext"});
    json spec{{"restartPolicy", "Never"},
              {"automountServiceAccountToken", false},
              {"terminationGracePeriodSeconds", 1},
              {"enableServiceLinks", false},
              {"containers", json::array({std::move(container)})}};
    copy_fields(model_spec, spec,
                {"securityContext", "imagePullSecrets", "tolerations", "nodeSelector", "runtimeClassName",
                 "serviceAccountName", "priorityClassName"});
    // Without the anti-affinity to the instance's pods: it is not one of them.
    if (const json& machines = member(member(model_spec, "affinity"), "nodeAffinity"); !machines.is_null())
        spec["affinity"]["nodeAffinity"] = machines;
    // A mesh's proxy would keep the pod from ending.
    const json labels{{"app.kubernetes.io/managed-by", "redisctl"},
                      {temporary_label, purpose},
                      {helper_label, operation},
                      {"sidecar.istio.io/inject", "false"}};
    return {{"metadata", {{"labels", labels}, {"annotations", {{"linkerd.io/inject", "disabled"}}}}},
            {"spec", std::move(spec)}};
}

json helper_job(const HelperJob& job, json container) {
    json pod = helper_pod(job.model, job.purpose, job.operation, std::move(container));
    json metadata{{"name", job.name}, {"labels", pod["metadata"]["labels"]}};
    for (const auto& [key, value] : job.labels) pod["metadata"]["labels"][key] = value;
    json& spec = pod["spec"];
    // Services may select these labels. Nothing sets this condition, so the pod is never Ready.
    if (!job.labels.empty()) spec["readinessGates"].push_back({{"conditionType", "redisctl.io/never-ready"}});
    // OpenShift assigns each namespace its own users.
    const bool is_openshift = job.model.object.find("\"openshift.io/scc\"") != std::string::npos;
    restrict_privileges(spec, !(is_openshift && job.in_other_namespace));
    spec.erase("priorityClassName");  // a test must not evict other pods
    if (job.in_other_namespace) spec.erase("serviceAccountName");
    if (!job.k8s_node.empty()) spec["nodeName"] = job.k8s_node;
    return {{"apiVersion", "batch/v1"},
            {"kind", "Job"},
            {"metadata", std::move(metadata)},
            {"spec",
             {{"backoffLimit", 0},
              {"activeDeadlineSeconds", job.seconds},
              {"ttlSecondsAfterFinished", job.gone_after_seconds},
              {"template", std::move(pod)}}}};
}

json owned_by_job(const std::string& name, const std::string& uid) {
    return {{"apiVersion", "batch/v1"}, {"kind", "Job"}, {"name", name}, {"uid", uid}};
}

}  // namespace redisctl::kube
