#include "kube/volume_snapshot.h"

#include "base/reasons.h"
#include "kube/json_fields.h"
#include "kube/list_reader.h"
#include "kube/own_objects.h"

#include <nlohmann/json.hpp>

namespace redisctl::kube {

namespace {

using nlohmann::json;

constexpr const char* default_annotation = "snapshot.storage.kubernetes.io/is-default-class";

VolumeSnapshot volume_snapshot(const json& in) {
    const json& spec = member(in, "spec");
    const json& status = member(in, "status");
    return {.meta = meta_of(in),
            .created = text_at(member(in, "metadata"), "creationTimestamp"),
            .claim = text_at(member(spec, "source"), "persistentVolumeClaimName"),
            .snapshot_class = text_at(spec, "volumeSnapshotClassName"),
            .ready = flag_at(status, "readyToUse"),
            .restore_size = text_at(status, "restoreSize"),
            .taken = text_at(status, "creationTime"),
            .error = text_at(member(status, "error"), "message")};
}

SnapshotClass snapshot_class(const json& in) {
    return {meta_of(in), text_at(in, "driver"), text_at(in, "deletionPolicy"),
            text_at(member(member(in, "metadata"), "annotations"), default_annotation) == "true"};
}

Result<VolumeSnapshot> parse_volume_snapshot(std::string_view text) {
    return read_object(text, "VolumeSnapshot").transform(volume_snapshot);
}

}  // namespace

Reading<VolumeSnapshot> read_volume_snapshot(Client& client, const std::string& ns, const std::string& name,
                                             Deadline deadline) {
    return read_one(client, resource::volume_snapshots, ns, name, deadline, parse_volume_snapshot);
}

std::unique_ptr<Listing<VolumeSnapshot>> list_volume_snapshots(Client& client, const std::string& ns) {
    return list_objects<VolumeSnapshot>(client, resource::volume_snapshots, ns, [](std::string_view text) {
        return read_page(text, "VolumeSnapshotList", volume_snapshot);
    });
}

std::unique_ptr<Listing<SnapshotClass>> list_snapshot_classes(Client& client) {
    return list_objects<SnapshotClass>(client, resource::snapshot_classes, "", [](std::string_view text) {
        return read_page(text, "VolumeSnapshotClassList", snapshot_class);
    });
}

Error snapshot_api_error(Error error) {
    // The second are a proxy's words for the first.
    if (error.reason != reasons::not_kubernetes && error.cause != "the server could not find the requested resource")
        return error;
    return {ErrorCode::refused, "this cluster does not support VolumeSnapshots",
            "the API group snapshot.storage.k8s.io is missing: the CRDs and the snapshot controller from "
            "kubernetes-csi/external-snapshotter are not installed",
            "to back up without a snapshot: " + Hint("backup rdb"), "NO_SNAPSHOT_API"};
}

Result<VolumeSnapshot> create_volume_snapshot(Client& client, const NewSnapshot& wanted, Deadline deadline) {
    json metadata{{"name", wanted.name}, {"namespace", wanted.ns}};
    for (const auto& [key, value] : wanted.labels) metadata["labels"][key] = value;
    for (const auto& [key, value] : wanted.annotations) metadata["annotations"][key] = value;
    const json body{{"apiVersion", "snapshot.storage.k8s.io/v1"},
                    {"kind", "VolumeSnapshot"},
                    {"metadata", std::move(metadata)},
                    {"spec",
                     {{"source", {{"persistentVolumeClaimName", wanted.claim}}},
                      {"volumeSnapshotClassName", wanted.snapshot_class}}}};
    Result<std::string> made =
        create_object(client, resource::volume_snapshots, wanted.ns, wanted.name, dumped(body), deadline);
    if (!made) return fail(snapshot_api_error(std::move(made).error()));
    return parse_volume_snapshot(*made);
}

}  // namespace redisctl::kube
