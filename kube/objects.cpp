#include "kube/objects.h"

#include "base/json_parse.h"
#include "base/text.h"
#include "kube/json_fields.h"
#include "kube/list_reader.h"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <utility>

namespace redisctl::kube {

namespace {

using nlohmann::json;

// Larger ones are no Status: a proxy's page, a log.
constexpr size_t kMaxStatusBytes = 1 << 20;

// A client-side apply keeps its manifest in an annotation. A server-side apply shows as the owner of the field, until
// somebody else changes that field.
bool was_applied(const json& service, const std::string& field) {
    const json& metadata = member(service, "metadata");
    for (const json& entry : list_at(metadata, "managedFields")) {
        const bool is_foreign_apply = text_at(entry, "operation") == "Apply" && text_at(entry, "manager") != "redisctl";
        if (is_foreign_apply && member(member(entry, "fieldsV1"), "f:spec").contains("f:" + field)) return true;
    }
    const std::string manifest =
        text_at(member(metadata, "annotations"), "kubectl.kubernetes.io/last-applied-configuration");
    if (manifest.empty()) return false;
    const Result<json> applied = read_object(manifest, "");
    return applied && !member(member(*applied, "spec"), field.c_str()).empty();
}

Service service(const json& in) {
    const json& spec = member(in, "spec");
    Service out;
    out.meta = meta_of(in);
    out.cluster_ip = text_at(spec, "clusterIP");
    out.selector = texts_by_name_at(spec, "selector");
    for (const json& port : list_at(spec, "ports")) {
        auto number = port_at(port, "port");
        if (!number) continue;
        auto target = port_at(port, "targetPort");
        out.ports.push_back({text_at(port, "name"), *number,
                             target ? std::to_string(*target) : text_at(port, "targetPort"),
                             port_at(port, "nodePort").value_or(0)});
    }
    out.has_applied_selector = was_applied(in, "selector");
    out.has_applied_publishing = was_applied(in, "publishNotReadyAddresses");
    out.publish_not_ready = flag_at(spec, "publishNotReadyAddresses");
    for (const json& ingress : list_at(member(member(in, "status"), "loadBalancer"), "ingress"))
        for (const char* field : {"hostname", "ip"})
            if (std::string address = text_at(ingress, field); !address.empty()) {
                out.outside.push_back(std::move(address));
                break;
            }
    for (std::string& address : texts_at(spec, "externalIPs")) out.outside.push_back(std::move(address));
    return out;
}

EndpointSlice endpoint_slice(const json& in) {
    EndpointSlice out;
    out.meta = meta_of(in);
    out.service = label(out.meta, "kubernetes.io/service-name");
    for (const json& endpoint : list_at(in, "endpoints")) {
        // All addresses of one endpoint are the same pod, and clients take the first (discovery/v1 types.go).
        auto addresses = texts_at(endpoint, "addresses");
        const json& target = member(endpoint, "targetRef");
        out.endpoints.push_back({addresses.empty() ? "" : std::move(addresses.front()),
                                 text_at(target, "kind") == "Pod" ? text_at(target, "name") : "",
                                 flag_at(member(endpoint, "conditions"), "ready", true)});
    }
    return out;
}

}  // namespace

Result<Page<Service>> parse_services(std::string_view text) {
    return read_page(text, "ServiceList", service);
}

Result<Service> parse_service(std::string_view text) {
    return read_object(text, "Service").transform(service);
}

Result<Page<EndpointSlice>> parse_endpoint_slices(std::string_view text) {
    return read_page(text, "EndpointSliceList", endpoint_slice);
}

Result<SliceEvent> parse_slice_event(std::string_view text) {
    TRY_ASSIGN(json event, read_object(text, ""));
    return SliceEvent{text_at(event, "type"), endpoint_slice(member(event, "object"))};
}

Result<Meta> parse_meta(std::string_view text) {
    return read_object(text, "").transform(meta_of);
}

Result<SecretObject> parse_secret(std::string_view text) {
    TRY_ASSIGN(json object, read_object(text, "Secret"));
    SecretObject out;
    out.meta = meta_of(object);
    auto data = object.find("data");
    if (data == object.end() || !data->is_object()) return out;
    for (auto& [key, value] : data->items()) {
        if (!value.is_string()) continue;
        Secret encoded(std::move(value.get_ref<std::string&>()));
        auto decoded = base64_decode(encoded.reveal());
        if (!decoded)
            return fail(ErrorCode::protocol, fmt::format("secret {} cannot be read", printable(out.meta.name)),
                        fmt::format("data.{} is not valid base64", printable(key)));
        out.data.emplace(key, Secret(std::move(*decoded)));
    }
    return out;
}

std::optional<Status> parse_status(std::string_view text) {
    if (text.size() > kMaxStatusBytes) return std::nullopt;
    json object = parse_json<json>(text);
    if (text_at(object, "kind") != "Status") return std::nullopt;
    return Status{static_cast<int>(integer_at(object, "code")), text_at(object, "reason"), text_at(object, "message")};
}

bool is_in_crash_loop(const Pod& pod) {
    return std::ranges::count(pod.statuses, "CrashLoopBackOff", &ContainerStatus::waiting_reason) > 0;
}

const Pod* pod_named(const std::vector<const Pod*>& pods, std::string_view name) {
    for (const Pod* pod : pods)
        if (pod->meta.name == name) return pod;
    return nullptr;
}

// The reasons are those of kubernetes pkg/kubelet/images/types.go.
bool cannot_pull_image(const ContainerStatus& status) {
    const std::string& reason = status.waiting_reason;
    return reason == "ErrImagePull" || reason == "ImagePullBackOff" || reason == "InvalidImageName" ||
           reason == "ErrImageNeverPull";
}

}  // namespace redisctl::kube
