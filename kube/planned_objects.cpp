#include "kube/planned_objects.h"

#include "base/json_parse.h"
#include "kube/json_fields.h"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>

namespace redisctl::kube {

namespace {

using nlohmann::json;

constexpr int64_t most_pods = 50;

json object_or_empty(const json& value) {
    return value.is_object() ? value : json::object();
}

void add_pods(const json& set, const std::string& ns, std::vector<Pod>& into) {
    const json& spec = member(set, "spec");
    const json& replicas = member(spec, "replicas");
    const std::string name = text_at(member(set, "metadata"), "name");
    const int64_t count = replicas.is_number_integer() ? replicas.get<int64_t>() : 1;
    for (int64_t i = 0; i < std::min(count, most_pods); i++) {
        const std::string pod_name = fmt::format("{}-{}", name, i);
        json pod{{"kind", "Pod"},
                 {"metadata", object_or_empty(member(member(spec, "template"), "metadata"))},
                 {"spec", object_or_empty(member(member(spec, "template"), "spec"))}};
        json& meta = pod["metadata"];
        meta["name"] = pod_name;
        meta["namespace"] = ns;
        meta["labels"] = object_or_empty(member(meta, "labels"));
        meta["labels"][std::string(pod_name_label)] = pod_name;
        meta["ownerReferences"] = json::array({{{"kind", "StatefulSet"}, {"name", name}, {"controller", true}}});
        pod["spec"]["subdomain"] = text_at(spec, "serviceName");
        pod["status"] = {{"phase", "Running"},
                         {"podIP", fmt::format("192.0.2.{}", into.size() + 1)},
                         {"conditions", json::array({{{"type", "Ready"}, {"status", "True"}}})}};
        if (auto parsed = parse_pod(pod.dump())) into.push_back(std::move(*parsed));
    }
}

}  // namespace

PlannedObjects planned_objects(const std::vector<Manifest>& manifests, const std::string& ns) {
    PlannedObjects out;
    json policies = json::array();
    for (const Manifest& one : manifests) {
        json object = parse_json<json>(one.json);
        const std::string where = one.ns.empty() ? ns : one.ns;
        object["metadata"]["namespace"] = where;
        if (one.kind == "StatefulSet") add_pods(object, where, out.pods);
        if (one.kind == "Service")
            if (auto service = parse_service(object.dump())) out.services.push_back(std::move(*service));
        if (one.kind == "NetworkPolicy") policies.push_back(object);
        if (one.kind == "HorizontalPodAutoscaler")
            out.scalers.push_back({one.name, where, text_at(member(member(object, "spec"), "scaleTargetRef"), "name")});
    }
    for (const Service& service : out.services) {
        const LabelSelector selector{!service.selector.empty(), service.selector, {}};
        EndpointSlice& slice = out.slices.emplace_back();
        slice.meta.ns = service.meta.ns;
        slice.meta.name = slice.service = service.meta.name;
        for (const Pod& pod : out.pods)
            if (pod.meta.ns == service.meta.ns && selector.selects(pod.meta.labels))
                slice.endpoints.push_back({pod.ip, pod.meta.name, true});
    }
    if (auto page = parse_network_policies(json{{"kind", "NetworkPolicyList"}, {"items", policies}}.dump()))
        out.policies = std::move(page->items);
    return out;
}

}  // namespace redisctl::kube
