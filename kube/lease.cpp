#include "kube/lease.h"

#include "kube/json_fields.h"
#include "kube/list_reader.h"
#include "kube/request.h"
#include "kube/resource.h"

#include <nlohmann/json.hpp>

#include <utility>

namespace redisctl::kube {

namespace {

using nlohmann::json;

Question lease_write(std::string_view verb, const Lease& lease) {
    json metadata{{"name", lease.meta.name}, {"namespace", lease.meta.ns}};
    if (!lease.meta.resource_version.empty()) metadata["resourceVersion"] = lease.meta.resource_version;
    for (const auto& [key, value] : lease.meta.labels) metadata["labels"][key] = value;
    for (const auto& [key, value] : lease.meta.annotations) metadata["annotations"][key] = value;
    json spec{{"holderIdentity", lease.holder},
              {"leaseDurationSeconds", lease.duration_seconds},
              {"leaseTransitions", lease.transitions}};
    if (!lease.acquired.empty()) spec["acquireTime"] = lease.acquired;
    if (!lease.renewed.empty()) spec["renewTime"] = lease.renewed;
    const json body{{"apiVersion", "coordination.k8s.io/v1"},
                    {"kind", "Lease"},
                    {"metadata", std::move(metadata)},
                    {"spec", std::move(spec)}};
    return write_question(verb, resource::leases, lease.meta.ns, lease.meta.name, dumped(body));
}

Lease lease_from_json(const json& object) {
    const json& spec = member(object, "spec");
    return Lease{.meta = meta_of(object),
                 .holder = text_at(spec, "holderIdentity"),
                 .duration_seconds = integer_at(spec, "leaseDurationSeconds"),
                 .acquired = text_at(spec, "acquireTime"),
                 .renewed = text_at(spec, "renewTime"),
                 .transitions = integer_at(spec, "leaseTransitions")};
}

Result<Page<Lease>> parse_leases(std::string_view text) {
    return read_page(text, "LeaseList", lease_from_json);
}

}  // namespace

Result<Lease> parse_lease(std::string_view text) {
    return read_object(text, "Lease").transform(lease_from_json);
}

std::unique_ptr<Listing<Lease>> list_leases(Client& client, const std::string& ns, const std::string& selector) {
    return list_objects(client, resource::leases, ns, parse_leases, selector);
}

Reading<Lease> read_lease(Client& client, const std::string& ns, const std::string& name, Deadline deadline) {
    return read_one(client, resource::leases, ns, name, deadline, parse_lease);
}

Result<Lease> create_lease(Client& client, const Lease& lease, Deadline deadline) {
    return ask(client, lease_write("create", lease), deadline).and_then(parse_lease);
}

Result<Lease> update_lease(Client& client, const Lease& lease, Deadline deadline) {
    return ask(client, lease_write("update", lease), deadline).and_then(parse_lease);
}

std::unique_ptr<Request> start_lease_read(Client& client, const Lease& lease, Deadline deadline, net::Task& owner) {
    return std::make_unique<Request>(client, get_question(resource::leases, lease.meta.ns, lease.meta.name), deadline,
                                     &owner);
}

std::unique_ptr<Request> start_lease_update(Client& client, const Lease& lease, Deadline deadline, net::Task& owner) {
    return std::make_unique<Request>(client, lease_write("update", lease), deadline, &owner);
}

}  // namespace redisctl::kube
