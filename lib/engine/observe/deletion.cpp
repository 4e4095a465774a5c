#include "observe/deletion.h"

#include "base/text.h"
#include "kube/deletion.h"
#include "kube/ownership.h"
#include "observe/operators.h"
#include "redis/client_list.h"
#include "session/node_container.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

namespace redisctl::observe {

namespace {

using kube::Belongings;

constexpr Millis objects_read_in{10'000};
constexpr std::string_view of_crd = "redisfailovers.databases.spotahome.com";

std::set<std::pair<std::string, std::string>> workloads_of(const InstanceState& state) {
    std::set<std::pair<std::string, std::string>> found;
    for (const kube::Pod* pod : state.pods)
        if (const kube::OwnerReference workload = kube::workload_of(*pod); !workload.kind.empty())
            found.emplace(lower(workload.kind), workload.name);
    return found;
}

// Marks the object that created the instance, and returns the command that deletes it.
std::string mark_instance(const InstanceState& state, Belongings& all) {
    const std::string failover = failover_name(state);
    const auto workloads = workloads_of(state);
    std::string release;
    for (Belongings::Owner& owner : all.owners) {
        owner.goes = failover.empty() ? workloads.contains({lower(owner.kind), owner.meta.name})
                                      : owner.kind == "RedisFailover" && owner.meta.name == failover;
        if (owner.goes && release.empty()) release = kube::release_that_deletes(owner.meta);
    }
    if (!failover.empty()) return Hint::kubectl("delete redisfailover", failover, "-n", state.ns);
    if (!release.empty()) {
        for (Belongings::Owner& owner : all.owners)
            owner.goes = owner.goes || kube::release_that_deletes(owner.meta) == release;
        return Hint::helm("uninstall", release, "-n", state.ns);
    }
    std::vector<std::string> names;
    names.reserve(workloads.size());
    for (const auto& [kind, name] : workloads) names.push_back(fmt::format("{}/{}", kind, name));
    return Hint::kubectl("delete", names, "-n", state.ns);
}

// Where a server keeps its data. `directory`: as it reports it; empty if it does not.
DoomedVolume data_volume(const kube::Pod& pod, const fleet::Node& node, const std::string& directory) {
    DoomedVolume found{pod.meta.ns, "", pod.meta.name, "", "", "", true, "the pod has no volume"};
    const auto container = std::ranges::find(pod.containers, container_of(pod, node), &kube::Container::name);
    const std::string where = directory.empty() ? "/data" : printable(directory);
    const kube::VolumeMount* mount = container == pod.containers.end() ? nullptr : mount_of(*container, where);
    const auto volume = std::ranges::find(pod.volumes, mount ? mount->volume : "", &kube::Volume::name);
    if (volume != pod.volumes.end()) {
        found.claim = volume->pvc;
        found.goes = volume->type == "emptyDir" || volume->type == "ephemeral";
        found.why = fmt::format("{} is on a volume of type {}", where, volume->type);
    } else if (std::ranges::any_of(pod.volumes, [](const kube::Volume& one) { return !one.pvc.empty(); })) {
        found.located = !directory.empty();
        found.why = found.located ? "no volume is mounted at " + where : "the server does not report its directory";
    }
    return found;
}

std::vector<DoomedVolume> data_volumes(Context& context, const Observation& seen) {
    std::vector<fleet::Call> calls;
    std::vector<const kube::Pod*> pods;
    for (const InstanceState& state : seen.instances)
        for (const NodeState& node : state.nodes)
            if (const kube::Pod* pod = pod_of(state, node)) {
                calls.push_back({&node, {{"CONFIG", "GET", "dir"}}});
                pods.push_back(pod);
            }
    std::vector<DoomedVolume> volumes;
    for (const fleet::Outcome& outcome : context.ask(calls)) {
        const bool reported = outcome.replies && outcome.replies->front().elements.size() == 2;
        const size_t i = volumes.size();
        volumes.push_back(
            data_volume(*pods[i], *calls[i].node, reported ? outcome.replies->front().elements[1].text : ""));
    }
    return volumes;
}

// The volumes that hold the data, and any other PVCs that would be deleted.
std::vector<DoomedVolume> volumes_of(std::vector<DoomedVolume> volumes, const Belongings& all,
                                     const std::string& release, bool whole_namespace) {
    std::map<std::pair<std::string, std::string>, std::string> pods;  // by namespace and claim
    for (const DoomedVolume& volume : volumes) pods[{volume.ns, volume.claim}] = volume.pod;
    std::erase_if(volumes, [](const DoomedVolume& volume) { return !volume.claim.empty(); });
    for (const kube::VolumeClaim& claim : all.claims) {
        const auto pod = pods.find({claim.meta.ns, claim.meta.name});
        DoomedVolume volume{claim.meta.ns,
                            claim.meta.name,
                            pod == pods.end() ? "" : pod->second,
                            claim.capacity,
                            claim.volume,
                            "",
                            false,
                            ""};
        const std::string owner = all.taken_by(claim.meta);
        const bool of_release = !release.empty() && kube::release_that_deletes(claim.meta) == release;
        volume.goes = whole_namespace || of_release || !owner.empty();
        volume.why = whole_namespace  ? "the namespace is deleted"
                     : of_release     ? "the Helm release created the PVC"
                     : !owner.empty() ? owner + " owns the PVC"
                                      : "the PVC is not owned by a deleted object";
        if (volume.goes || pod != pods.end()) volumes.push_back(std::move(volume));
    }
    return volumes;
}

// PersistentVolumes are cluster-scoped. Without the permission to read them, their policy is unknown.
Result<void> read_policies(Context& context, std::vector<DoomedVolume>& volumes, Deadline deadline) {
    std::vector<std::pair<DoomedVolume*, kube::Reading<kube::PersistentVolume>>> reads;
    for (DoomedVolume& volume : volumes)
        if (volume.goes && !volume.name.empty())
            reads.emplace_back(&volume, kube::read_persistent_volume(*context.client(), volume.name, deadline));
    const auto done = [](const auto& read) { return read.second.done(); };
    Result<void> waited = context.loop().run([&] { return std::ranges::all_of(reads, done); }, deadline);
    if (!waited && waited.error().code == ErrorCode::interrupted) return waited;
    for (auto& [volume, read] : reads) {
        const auto found =
            read.done() ? read.take() : fail(ErrorCode::timeout, "the API server did not respond in time");
        if (found)
            volume->policy = found->reclaim_policy;
        else
            volume->why += "; " + found.error().message;
    }
    return {};
}

}  // namespace

std::string_view DoomedVolume::data() const {
    if (!goes) return "kept";
    if (!located) return "unknown";
    if (claim.empty() || policy == "Delete" || policy == "Recycle") return "lost";
    return policy.empty() ? "unknown" : "kept";
}

Result<Deletion> foresee_deletion(Context& context, const Observation& seen, Deleted what) {
    const Deadline deadline = Deadline::after(objects_read_in);
    const std::vector<InstanceState>& instances = seen.instances;
    const std::string& ns = instances.front().ns;
    TRY_ASSIGN(Belongings all, kube::read_belongings(*context.client(), what == Deleted::crd ? "" : ns, deadline));
    Deletion deletion;
    std::string release;
    if (what == Deleted::crd) {
        deletion.command = Hint::kubectl("delete crd", of_crd);
        for (Belongings::Owner& owner : all.owners) {
            owner.goes = owner.kind == "RedisFailover";
            if (owner.goes) deletion.systems.push_back(owner.meta.ns + "/" + owner.meta.name);
        }
    } else {
        for (const InstanceState& state : instances) deletion.systems.push_back(state.full_name());
        deletion.command = what == Deleted::name_space ? Hint::kubectl("delete namespace", ns).text()
                                                       : mark_instance(instances.front(), all);
        if (deletion.command.starts_with("helm "))
            for (const Belongings::Owner& owner : all.owners)
                if (owner.goes && release.empty()) release = kube::release_that_deletes(owner.meta);
    }
    all.collect();
    deletion.volumes = volumes_of(data_volumes(context, seen), all, release, what == Deleted::name_space);
    // Observed instances that do not belong to the CRD are not deleted.
    if (what == Deleted::crd)
        std::erase_if(deletion.volumes,
                      [](const DoomedVolume& volume) { return volume.claim.empty() || !volume.goes; });
    TRY(read_policies(context, deletion.volumes, deadline));
    return deletion;
}

int64_t count_applications(Context& context, const Observation& seen) {
    std::vector<fleet::Call> calls;
    for (const InstanceState& state : seen.instances)
        for (const NodeState& node : state.nodes)
            if (!node.not_running) calls.push_back({&node, {{"CLIENT", "LIST"}, {"CLIENT", "ID"}}});
    int64_t count = 0;
    for (const fleet::Outcome& outcome : context.ask(calls)) {
        if (!outcome.replies) continue;
        const auto clients = redis::read_client_list(outcome.replies->at(0));
        if (!clients) continue;
        const auto own = outcome.replies->at(1).as_integer();
        count += std::ranges::count_if(*clients, [&](const redis::ConnectedClient& client) {
            return client.id != own && client.is_application();
        });
    }
    return count;
}

}  // namespace redisctl::observe
