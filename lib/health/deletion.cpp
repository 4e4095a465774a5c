#include "health/deletion.h"

#include "base/text.h"
#include "kube/deletion.h"
#include "redis/client_list.h"
#include "session/operators.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>

namespace redisctl {

namespace {

using kube::Belongings;

constexpr Millis objects_read_in{10'000};
constexpr std::string_view of_crd = "redisfailovers.databases.spotahome.com";

std::set<std::pair<std::string, std::string>> workloads_of(const fleet::Instance& instance) {
    std::set<std::pair<std::string, std::string>> found;
    for (const kube::Pod* pod : instance.pods)
        for (const kube::OwnerReference& owner : pod->meta.owners)
            // The name of a ReplicaSet is its Deployment's, and a hash.
            found.emplace(owner.kind == "ReplicaSet" ? "deployment" : lower(owner.kind),
                          owner.kind == "ReplicaSet" ? owner.name.substr(0, owner.name.rfind('-')) : owner.name);
    return found;
}

// Marks what made the instance, and says how one would delete that.
std::string mark_instance(const fleet::Instance& instance, Belongings& all) {
    const std::string failover = failover_name(instance);
    const auto workloads = workloads_of(instance);
    std::string release;
    for (Belongings::Owner& owner : all.owners) {
        owner.goes = failover.empty() ? workloads.contains({lower(owner.kind), owner.meta.name})
                                      : owner.kind == "RedisFailover" && owner.meta.name == failover;
        if (owner.goes && release.empty()) release = kube::release_that_deletes(owner.meta);
    }
    if (!failover.empty()) return Hint::kubectl("delete redisfailover", failover, "-n", instance.ns);
    if (!release.empty()) {
        for (Belongings::Owner& owner : all.owners)
            owner.goes = owner.goes || kube::release_that_deletes(owner.meta) == release;
        return Hint::helm("uninstall", release, "-n", instance.ns);
    }
    std::vector<std::string> names;
    names.reserve(workloads.size());
    for (const auto& [kind, name] : workloads) names.push_back(fmt::format("{}/{}", kind, name));
    return Hint::kubectl("delete", names, "-n", instance.ns);
}

// The volumes of these pods, and any others that go.
std::vector<DoomedVolume> volumes_of(const Look& seen, const Belongings& all, const std::string& release,
                                     bool whole_namespace) {
    std::vector<DoomedVolume> volumes;
    std::map<std::pair<std::string, std::string>, std::string> pods;  // by namespace and claim
    for (const fleet::Instance& instance : seen.found.inventory.instances)
        for (const kube::Pod* pod : instance.pods) {
            bool has_volume = false;
            for (const kube::Volume& volume : pod->volumes) {
                if (volume.pvc.empty()) continue;
                pods[{pod->meta.ns, volume.pvc}] = pod->meta.name;
                has_volume = true;
            }
            const bool is_redis = std::ranges::any_of(
                instance.nodes, [&](const fleet::Node& node) { return node.pod == pod->meta.name; });
            if (is_redis && !has_volume)
                volumes.push_back({pod->meta.ns, "", pod->meta.name, "", "", "", true, "the pod has no volume"});
        }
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
        volume.why = whole_namespace  ? "the namespace goes"
                     : of_release     ? "the release made the claim"
                     : !owner.empty() ? owner + " owns the claim"
                                      : "nothing that goes owns the claim";
        if (volume.goes || pod != pods.end()) volumes.push_back(std::move(volume));
    }
    return volumes;
}

// Volumes stand in no namespace: where they may not be read, their policy is unknown.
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
            read.done() ? read.take() : fail(ErrorCode::timeout, "the API server did not answer in time");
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
    if (claim.empty() || policy == "Delete") return "lost";
    return policy.empty() ? "unknown" : "kept";
}

Result<Deletion> foresee_deletion(Context& context, const Look& seen, Deleted what) {
    const Deadline deadline = Deadline::after(objects_read_in);
    const std::vector<fleet::Instance>& instances = seen.found.inventory.instances;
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
        for (const fleet::Instance& instance : instances) deletion.systems.push_back(instance.full_name());
        deletion.command = what == Deleted::name_space ? Hint::kubectl("delete namespace", ns).text()
                                                       : mark_instance(instances.front(), all);
        if (deletion.command.starts_with("helm "))
            for (const Belongings::Owner& owner : all.owners)
                if (owner.goes && release.empty()) release = kube::release_that_deletes(owner.meta);
    }
    all.collect();
    deletion.volumes = volumes_of(seen, all, release, what == Deleted::name_space);
    // Beside the CRD's own systems those of the look stay.
    if (what == Deleted::crd)
        std::erase_if(deletion.volumes,
                      [](const DoomedVolume& volume) { return volume.claim.empty() || !volume.goes; });
    TRY(read_policies(context, deletion.volumes, deadline));
    return deletion;
}

int64_t count_applications(Context& context, const Look& seen) {
    std::vector<fleet::Call> calls;
    for (const fleet::Instance& instance : seen.found.inventory.instances)
        for (const fleet::Node& node : instance.nodes)
            if (!node.not_running) calls.push_back({&node, {{"CLIENT", "LIST"}, {"CLIENT", "ID"}}});
    int64_t count = 0;
    for (const fleet::Outcome& outcome : context.ask(calls)) {
        const auto clients = outcome.replies ? redis::read_client_list(outcome.replies->at(0))
                                             : Result<std::vector<redis::ConnectedClient>>();
        if (!clients) continue;
        const auto own = outcome.replies->at(1).as_integer();
        count += std::ranges::count_if(*clients, [&](const redis::ConnectedClient& client) {
            return client.id != own && client.is_application();
        });
    }
    return count;
}

}  // namespace redisctl
