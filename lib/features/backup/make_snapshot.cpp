#include "backup/make_snapshot.h"

#include "backup_store/manifest.h"
#include "base/reasons.h"
#include "base/text.h"
#include "kube/reads.h"
#include "kube/request.h"
#include "session/node_names.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <utility>

namespace redisctl {

namespace {

constexpr Millis create_round{10'000};
constexpr Millis snapshot_poll_interval{500}, snapshot_read_timeout{5'000}, api_outage_limit{30'000};

Result<void> look_at_claim(Context& context, const std::string& snapshot_class, SnapshotPlan& plan) {
    kube::Client& client = *context.client();
    const Deadline until = Deadline::after(create_round);
    TRY_ASSIGN(plan.claim, kube::read_now(client, until, kube::read_volume_claim, plan.state().ns, plan.volume.claim));
    if (plan.claim.phase != "Bound" || plan.claim.volume.empty())
        return fail(Error{ErrorCode::refused, fmt::format("PersistentVolumeClaim {} is not bound", plan.volume.claim),
                          fmt::format("its phase is {}", plan.claim.phase.empty() ? "unknown" : plan.claim.phase),
                          Hint::kubectl("describe pvc", plan.volume.claim, "-n", plan.state().ns), "NOT_BOUND"});
    const auto volume = kube::read_now(client, until, kube::read_persistent_volume, plan.claim.volume);
    if (!volume && volume.error().code == ErrorCode::interrupted) return fail(volume.error());
    if (volume && volume->csi_driver.empty())
        return fail(Error{ErrorCode::refused, fmt::format("the volume of {} has no CSI driver", plan.volume.claim),
                          fmt::format("PersistentVolume {} is of type {}, which does not support snapshots",
                                      plan.claim.volume, volume->type.empty() ? "unknown" : volume->type),
                          "to back up without a snapshot: " + Hint("backup rdb"), "NOT_CSI"});
    // Without permission to read PersistentVolumes, use the PVC's provisioner.
    plan.driver = volume ? volume->csi_driver : plan.claim.provisioner;
    if (plan.driver.empty() && snapshot_class.empty()) {
        Error error = volume.error();
        error.message =
            fmt::format("cannot determine the CSI driver for the volume of {}: {}", plan.volume.claim, error.message);
        error.hint += ", or set the class: --class NAME";
        return fail(std::move(error));
    }
    return {};
}

Result<void> choose(Context& context, const std::string& snapshot_class, SnapshotPlan& plan) {
    kube::Client& client = *context.client();
    const auto listing = kube::list_snapshot_classes(client);
    auto classes = kube::await(client, *listing, Deadline::after(create_round));
    if (classes) {
        TRY_ASSIGN(plan.chosen, choose_class(*classes, plan.driver, snapshot_class));
        return {};
    }
    Error error = kube::snapshot_api_error(std::move(classes).error());
    if (error.code != ErrorCode::forbidden) return fail(std::move(error));
    if (snapshot_class.empty()) {
        error.hint += ", or set the class: --class NAME";
        return fail(std::move(error));
    }
    plan.chosen = {snapshot_class, {}, "as requested, not verified: " + error.message};
    return {};
}

// If the outcome of the create request is unknown, looks the snapshot up by its name, which is unique to this run.
Result<kube::VolumeSnapshot> create(Context& context, const SnapshotPlan& plan, const OnDisk& on_disk) {
    kube::Client& client = *context.client();
    const Deadline until = Deadline::after(create_round);
    const SnapshotNote made_of = note_for(plan, on_disk);
    auto made = kube::create_volume_snapshot(client,
                                             {plan.state().ns, plan.name(), plan.volume.claim, plan.chosen.name,
                                              labels_of(made_of), annotations_of(made_of)},
                                             until);
    if (made || made.error().reason != reasons::uncertain) return made;
    auto found =
        kube::read_now(client, Deadline::after(create_round), kube::read_volume_snapshot, plan.state().ns, plan.name());
    return found ? found : fail(std::move(made).error().with_hint(plan.removal()));
}

// Whether the gRPC code marks a permanent failure. The snapshot controller keeps retrying even those
// (external-snapshotter VolumeSnapshotStatus.Error).
bool is_final(const std::string& error) {
    return std::ranges::any_of(
        std::array{"InvalidArgument", "NotFound", "Unimplemented", "PermissionDenied"},
        [&](const char* code) { return error.find(fmt::format("code = {}", code)) != std::string::npos; });
}

Error not_ready(const kube::VolumeSnapshot& snapshot) {
    const std::string hint = Hint::kubectl("describe volumesnapshot", snapshot.meta.name, "-n", snapshot.meta.ns);
    if (!snapshot.error.empty())
        return {ErrorCode::server, fmt::format("the driver could not create VolumeSnapshot {}", snapshot.meta.name),
                printable(snapshot.error), hint, "SNAPSHOT_FAILED"};
    return {ErrorCode::timeout, fmt::format("VolumeSnapshot {} is not ready yet", snapshot.meta.name),
            snapshot.taken.empty()
                ? "no controller has processed it: check that the snapshot controller and the driver's csi-snapshotter "
                  "are running"
                : fmt::format("the driver took the snapshot at {}, and is still processing it", snapshot.taken),
            hint, "NOT_READY"};
}

// Updates `snapshot` with each successful read.
Result<void> wait_until_ready(Context& context, kube::VolumeSnapshot& snapshot, Deadline deadline) {
    const auto interrupted = [](Error error) {
        error.message = "interrupted before the snapshot was ready";
        return fail(std::move(error));
    };
    kube::Client& client = *context.client();
    const kube::Meta& meta = snapshot.meta;
    const TimePoint begin = SteadyClock::now();
    Deadline outage_end = Deadline::never();
    while (!snapshot.ready) {
        const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(SteadyClock::now() - begin).count();
        context.messages().progress(fmt::format("{}: still not ready after {} s{}", meta.name, seconds,
                                                snapshot.error.empty() ? "" : ": " + printable(snapshot.error)));
        const Result<void> paused = context.loop().pause(Deadline::after(snapshot_poll_interval).earlier(deadline));
        if (!paused) return interrupted(paused.error());
        const Deadline until = Deadline::after(snapshot_read_timeout);
        auto now = kube::read_now(client, until, kube::read_volume_snapshot, meta.ns, meta.name);
        if (now ? now->meta.uid != meta.uid : now.error().code == ErrorCode::not_found)
            return fail(Error{ErrorCode::conflict, fmt::format("VolumeSnapshot {} no longer exists", meta.name),
                              "it was deleted", "run the command again", reasons::gone});
        if (now) {
            outage_end = Deadline::never();
            snapshot = std::move(*now);
        } else if (now.error().code == ErrorCode::interrupted) {
            return interrupted(now.error());
        } else if (outage_end.is_never()) {
            outage_end = Deadline::after(api_outage_limit);
        } else if (outage_end.passed() || now.error().code == ErrorCode::forbidden) {
            return fail(now.error());
        }
        if (!snapshot.ready && (deadline.passed() || is_final(snapshot.error))) return fail(not_ready(snapshot));
    }
    return {};
}

}  // namespace

std::string SnapshotPlan::name() const {
    constexpr size_t longest = 253;
    const std::string end = "-" + lower(id);
    return volume.claim.substr(0, longest - end.size()) + end;
}

Hint SnapshotPlan::removal() const {
    return Hint::kubectl("delete volumesnapshot", name(), "-n", state().ns);
}

SnapshotNote note_for(const SnapshotPlan& plan, const OnDisk& on_disk) {
    SnapshotNote note;
    note.operation = plan.id;
    note.instance = plan.state().name;
    note.node = plan.source.node->name;
    note.role = redis::role_name(plan.disk.view.role);
    note.server = plan.disk.view.server;
    note.version = plan.disk.view.version;
    note.replid = plan.disk.view.replid;
    note.offset =
        plan.disk.view.role == redis::Role::replica ? plan.disk.view.applied_offset : plan.disk.view.master_offset;
    note.keys = plan.disk.keys;
    note.saved = on_disk.saved;
    note.aof = plan.disk.aof;
    note.image = plan.volume.image;
    note.mount_path = plan.volume.mount_path;
    note.sub_path = plan.volume.sub_path;
    note.directory = plan.volume.directory;
    note.rdb_name = plan.disk.rdb_name;
    note.aof_name = plan.disk.aof_name;
    note.aof_folder = plan.disk.aof_folder;
    note.databases = plan.disk.databases;
    return note;
}

Result<SnapshotPlan> plan_snapshot(Context& context, const std::vector<std::string>& node,
                                   const std::string& snapshot_class) {
    SnapshotPlan plan;
    plan.id = backup::new_id();
    TRY_ASSIGN(plan.seen, observe::roles_of_one(context));
    if (!context.in_kubernetes())
        return fail(Error{ErrorCode::refused, "VolumeSnapshots exist only in Kubernetes",
                          "the target is not in Kubernetes", Hint("backup rdb"), "NO_POD"});
    const bool named = !node.empty() || !context.globals().nodes.empty();
    TRY_ASSIGN(const NodeNames wanted, NodeNames::among(plan.seen.found, node, context.globals().nodes));
    TRY_ASSIGN(plan.source, choose_source(plan.state(), wanted, named, BackupFrom::best));
    TRY_ASSIGN(plan.disk, ask_disk(context, *plan.source.node));
    TRY_ASSIGN(plan.volume, read_node_volume(*context.client(), plan.state(), *plan.source.node, plan.disk.directory));
    TRY(look_at_claim(context, snapshot_class, plan));
    TRY(choose(context, snapshot_class, plan));
    return plan;
}

Result<SnapshotMade> make_snapshot(Context& context, SnapshotPlan& plan, Millis timeout) {
    SnapshotMade made;
    TRY_ASSIGN(made.on_disk, bring_to_disk(context, *plan.source.node, plan.disk, Deadline::after(timeout)));
    // Read the current replication offset, which is at or after the one on disk.
    TRY_ASSIGN(const NodeDisk now, ask_disk(context, *plan.source.node));
    if (now.view.run_id != plan.disk.view.run_id)
        return fail(Error{ErrorCode::conflict, fmt::format("{} was restarted in the meantime", plan.source.node->name),
                          "its disk may have changed since it was checked", "run the command again", "RESTARTED"});
    plan.disk = now;
    const TimePoint begin = SteadyClock::now();
    TRY_ASSIGN(made.snapshot, create(context, plan, made.on_disk));
    // The snapshot exists now. Ctrl-C only ends the wait, and the remaining snapshot is reported.
    if (const auto ready = wait_until_ready(context, made.snapshot, Deadline::after(timeout)); !ready)
        made.error = ready.error();
    context.messages().progress({});
    made.took_ms = std::chrono::duration_cast<Millis>(SteadyClock::now() - begin).count();
    return made;
}

}  // namespace redisctl
