#include "kube/json_fields.h"
#include "kube/list_reader.h"
#include "kube/objects.h"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <utility>

namespace redisctl::kube {

namespace {

using nlohmann::json;

EnvVar env_var(const json& in) {
    const json& from = member(in, "valueFrom");
    const json& secret = member(from, "secretKeyRef");
    return {text_at(in, "name"),
            text_at(in, "value"),
            text_at(secret, "name"),
            text_at(secret, "key"),
            text_at(member(from, "fieldRef"), "fieldPath"),
            flag_at(secret, "optional")};
}

Probe container_probe(const std::string& kind, const json& in) {
    Probe out{kind, fmt::format("{}", fmt::join(texts_at(member(in, "exec"), "command"), " "))};
    out.host = text_at(member(in, "tcpSocket"), "host");
    if (out.host.empty()) out.host = text_at(member(in, "httpGet"), "host");
    out.timeout_seconds = std::max<int64_t>(1, integer_at(in, "timeoutSeconds"));
    return out;
}

Container container(const json& in) {
    Container out;
    out.name = text_at(in, "name");
    out.image = text_at(in, "image");
    out.command = texts_at(in, "command");
    out.args = texts_at(in, "args");
    for (const json& port : list_at(in, "ports"))
        if (auto number = port_at(port, "containerPort")) out.ports.push_back({text_at(port, "name"), *number});
    for (const json& env : list_at(in, "env")) {
        EnvVar variable = env_var(env);
        const auto same = std::ranges::find(out.env, variable.name, &EnvVar::name);
        if (same == out.env.end())
            out.env.push_back(std::move(variable));
        else
            *same = std::move(variable);
    }
    for (const json& source : list_at(in, "envFrom"))
        if (std::string secret = text_at(member(source, "secretRef"), "name"); !secret.empty())
            out.env_sources.push_back({std::move(secret), text_at(source, "prefix")});
    for (const json& mount : list_at(in, "volumeMounts"))
        out.mounts.push_back({text_at(mount, "name"), text_at(mount, "mountPath"), text_at(mount, "subPath")});
    for (const std::string kind : {"liveness", "readiness", "startup"})
        if (const json& probe = member(in, (kind + "Probe").c_str()); probe.is_object())
            out.probes.push_back(container_probe(kind, probe));
    out.post_start = texts_at(member(member(member(in, "lifecycle"), "postStart"), "exec"), "command");
    out.pre_stop = texts_at(member(member(member(in, "lifecycle"), "preStop"), "exec"), "command");
    return out;
}

std::map<std::string, std::string> items_of(const json& secret) {
    std::map<std::string, std::string> out;
    for (const json& item : list_at(secret, "items")) out.emplace(text_at(item, "key"), text_at(item, "path"));
    return out;
}

Volume volume(const json& in) {
    Volume out;
    out.name = text_at(in, "name");
    for (const auto& source : in.items())
        if (source.value().is_object()) out.type = source.key();
    const json& secret = member(in, "secret");
    out.secret_name = text_at(secret, "secretName");
    out.secret_items = items_of(secret);
    out.config_map = text_at(member(in, "configMap"), "name");
    out.pvc = text_at(member(in, "persistentVolumeClaim"), "claimName");
    for (const json& source : list_at(member(in, "projected"), "sources")) {
        const json& projected = member(source, "secret");
        if (!out.secret_name.empty() || !projected.is_object()) continue;
        out.secret_name = text_at(projected, "name");
        out.secret_items = items_of(projected);
    }
    return out;
}

ContainerStatus container_status(const json& in) {
    const json& state = member(in, "state");
    ContainerStatus status{text_at(in, "name"), text_at(member(state, "waiting"), "reason"), flag_at(in, "ready"),
                           member(state, "running").is_object(), integer_at(in, "restartCount")};
    status.ended_by = text_at(member(state, "terminated"), "reason");
    if (status.ended_by.empty()) status.ended_by = text_at(member(member(in, "lastState"), "terminated"), "reason");
    return status;
}

// The node controller changes only the condition Ready (kubernetes pkg/controller/util/node MarkPodsNotReady). The
// kubelet also changes ContainersReady, or gives a reason.
std::string readiness_withdrawn_at(const json& status) {
    std::string since;
    bool are_containers_ready = false;
    for (const json& condition : list_at(status, "conditions")) {
        const std::string type = text_at(condition, "type");
        const bool holds = text_at(condition, "status") == "True";
        if (type == "ContainersReady") are_containers_ready = holds;
        if (type == "Ready" && !holds && text_at(condition, "reason").empty())
            since = text_at(condition, "lastTransitionTime");
    }
    return are_containers_ready ? since : std::string();
}

PodStart::Init init_status(const json& in) {
    PodStart::Init out{text_at(in, "name"), text_at(member(member(in, "state"), "waiting"), "reason"), {}};
    // The last end first: one that is started again has ended before.
    for (const char* when : {"state", "lastState"})
        if (const json& ended = member(member(in, when), "terminated"); ended.is_object() && !out.exit_code)
            out.exit_code = integer_at(ended, "exitCode");
    return out;
}

}  // namespace

Pod pod_from_json(const json& in) {
    const json& spec = member(in, "spec");
    const json& status = member(in, "status");
    Pod out;
    out.meta = meta_of(in);
    out.created = text_at(member(in, "metadata"), "creationTimestamp");
    out.phase = text_at(status, "phase");
    out.ip = text_at(status, "podIP");
    for (const json& address : list_at(status, "podIPs"))
        if (std::string ip = text_at(address, "ip"); ip != out.ip) out.other_ips.push_back(std::move(ip));
    out.machine_ip = text_at(status, "hostIP");
    out.node = text_at(spec, "nodeName");
    out.subdomain = text_at(spec, "subdomain");
    out.readiness_withdrawn = readiness_withdrawn_at(status);
    for (const json& condition : list_at(status, "conditions")) {
        const std::string type = text_at(condition, "type"), is = text_at(condition, "status");
        if (type == "Ready") out.ready = is == "True";
        if (type == "Ready" && text_at(condition, "reason") == "ReadinessGatesNotReady")
            out.start.unmet_gates = text_at(condition, "message");
        if (type == "PodScheduled" && is == "False") out.start.unscheduled = text_at(condition, "message");
    }
    for (const json& one : list_at(spec, "containers")) out.containers.push_back(container(one));
    // An init container that is always restarted is a sidecar: it runs beside the others.
    for (const json& one : list_at(spec, "initContainers"))
        (text_at(one, "restartPolicy") == "Always" ? out.containers : out.init_containers).push_back(container(one));
    for (const json& one : list_at(spec, "volumes")) out.volumes.push_back(volume(one));
    for (const json& one : list_at(status, "containerStatuses")) out.statuses.push_back(container_status(one));
    for (const json& one : list_at(status, "initContainerStatuses"))
        if (std::ranges::find(out.containers, text_at(one, "name"), &Container::name) != out.containers.end())
            out.statuses.push_back(container_status(one));
        else
            out.start.init.push_back(init_status(one));
    return out;
}

Result<Page<Pod>> parse_pods(std::string_view text) {
    return read_page(text, "PodList", pod_from_json);
}

Result<Pod> parse_pod(std::string_view text) {
    return read_object(text, "Pod").transform(pod_from_json);
}

}  // namespace redisctl::kube
