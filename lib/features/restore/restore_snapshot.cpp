#include "restore/restore_snapshot.h"

#include "backup_store/node_disk.h"
#include "backup_store/node_volume.h"
#include "backup_store/private_folder.h"
#include "backup_store/snapshot_note.h"
#include "base/text.h"
#include "changes/plan/plan.h"
#include "kube/pod_condition.h"
#include "kube/reads.h"
#include "kube/volume_claim.h"
#include "kube/volume_snapshot.h"
#include "restore/pod_server.h"
#include "restore/target.h"
#include "session/node_container.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <iterator>
#include <memory>
#include <optional>

namespace redisctl {

namespace {

constexpr Millis loaded_round{10'000};

RestoreOptions completed(const SnapshotRestoreOptions& options) {
    RestoreOptions restore = options.restore;
    restore.command = "snapshot restore";
    restore.words = {options.snapshot};
    if (!options.storage_class.empty())
        restore.words.insert(restore.words.end(), {"--storage-class", options.storage_class});
    if (options.load_wait)
        restore.words.insert(restore.words.end(), {"--load-wait", fmt::format("{}ms", options.load_wait->count())});
    if (restore.dir.empty()) restore.dir = ".";
    return restore;
}

class SnapshotRestore {
  public:
    SnapshotRestore(Context& context, const SnapshotRestoreOptions& options, changes::ChangeObserver& observer)
        : context_(context),
          options_(options),
          restore_options_(completed(options)),
          restore_(context, restore_options_, observer) {}

    // Runs all possible checks before it creates any object.
    Result<changes::Ended> run() {
        TRY(check_restore_options(restore_options_));
        TRY_ASSIGN(seen_, observe::roles_of_one(context_));
        if (!context_.in_kubernetes())
            return fail({ErrorCode::refused, "VolumeSnapshots exist only in Kubernetes",
                         "the target runs on plain hosts", Hint("restore rdb", "BACKUP"), "NO_POD"});
        TRY(find_snapshot());
        TRY(look_at_master());
        TRY(find_model());
        TRY(find_size());
        changes::Proposal proposal = restore_.proposal();
        proposal.about = fmt::format("{} -> {}", snapshot_.meta.name, master_->name);
        proposal.baseline = {{"snapshot", snapshot_.meta.name}, {"keysNow", keys_now_}};
        if (const auto keys = count_keys(note_)) proposal.baseline["keysInSnapshot"] = *keys;
        TRY_ASSIGN(changes::Ended ended, restore_.change().run(plan(), proposal, tasks()));
        // A copy that could not be fetched has the exit code of its cause.
        if (ended && server_ && !restore_.is_loaded() && ended->report.errors.front().code != ErrorCode::refused)
            return fail(ended->report.errors.front());
        return ended;
    }

  private:
    const InstanceState& state() const { return seen_.state(); }

    Result<void> find_snapshot() {
        const std::string& name = options_.snapshot;
        const Deadline until = Deadline::after(loaded_round);
        auto read = kube::read_now(*context_.client(), until, kube::read_volume_snapshot, state().ns, name);
        if (!read) {
            Error error = kube::snapshot_api_error(std::move(read).error());
            if (error.code == ErrorCode::not_found) {
                error.message = fmt::format("there is no VolumeSnapshot {} in namespace {}", name, state().ns);
                error.hint = Hint("snapshot list");
            }
            return fail(std::move(error));
        }
        snapshot_ = std::move(*read);
        wanted_.ns = state().ns;
        wanted_.snapshot = name;
        note_ = note_of(snapshot_);
        if (snapshot_.ready) return {};
        return fail({ErrorCode::refused, fmt::format("VolumeSnapshot {} is not ready", name),
                     snapshot_.error.empty() ? "the driver is still creating it" : printable(snapshot_.error),
                     Hint("snapshot list"), "NOT_READY"});
    }

    Result<void> look_at_master() {
        TRY_ASSIGN(const RestorePlace place, restore_.find_master(seen_));
        master_ = &place.master;
        TRY_ASSIGN(const Holding holding, ask_holdings(context_, {master_}).front());
        keys_now_ = sum_of(holding.keys);
        if (keys_now_ == 0 || restore_options_.mode() != RestoreMode::into_empty) return {};
        return fail({ErrorCode::refused, fmt::format("{} is not empty", master_->name),
                     fmt::format("it has {} keys", keys_now_), restore_modes_hint(restore_options_.selection),
                     "NOT_EMPTY"});
    }

    // The model is the snapshot's source node, or else the node that now uses its PVC, or else the master.
    Result<void> find_model() {
        const fleet::Node* model = master_;
        for (const fleet::Node& node : state().nodes) {
            const kube::Pod* pod = pod_of(state(), node);
            const bool has_claim = pod != nullptr && !snapshot_.claim.empty() &&
                                   std::ranges::count(pod->volumes, snapshot_.claim, &kube::Volume::pvc) > 0;
            if (note_.node.empty() ? has_claim : node.name == note_.node) model = &node;
        }
        const kube::Pod* pod = pod_of(state(), *model);
        if (pod == nullptr)
            return fail({ErrorCode::refused, fmt::format("{} is not a pod", model->name),
                         "the temporary server needs an existing pod as its template", Hint("pods"), "NO_POD"});
        model_pod_ = pod->meta.name;
        wanted_.container = container_of(*pod, *model);
        if (note_.mount_path.empty() || note_.directory.empty() || !note_.aof) TRY(ask_model(*model));
        if (note_.server.empty()) {
            const auto known = std::ranges::find(state().nodes, model->name, &NodeState::name);
            if (known != state().nodes.end() && known->view) note_.server = known->view->server;
        }
        return {};
    }

    // For a snapshot from another tool, assume that the server's current configuration applied when it was taken.
    Result<void> ask_model(const fleet::Node& model) {
        TRY_ASSIGN(const NodeDisk disk, ask_disk(context_, model));
        TRY_ASSIGN(const NodeVolume volume, read_node_volume(*context_.client(), state(), model, disk.directory));
        note_.mount_path = volume.mount_path;
        note_.sub_path = volume.sub_path;
        note_.directory = volume.directory;
        note_.aof = disk.aof;
        note_.rdb_name = disk.rdb_name;
        note_.aof_name = disk.aof_name;
        note_.aof_folder = disk.aof_folder;
        note_.databases = disk.databases;
        guessed_ = true;
        return {};
    }

    // Sizes the temporary volume from the snapshot's restoreSize and the source PVC, whose storage class is the
    // default.
    Result<void> find_size() {
        kube::Client& client = *context_.client();
        wanted_.size = snapshot_.restore_size;
        wanted_.storage_class = options_.storage_class;
        if (!snapshot_.claim.empty()) {
            const Deadline until = Deadline::after(loaded_round);
            const auto claim = kube::read_now(client, until, kube::read_volume_claim, state().ns, snapshot_.claim);
            if (!claim && claim.error().code != ErrorCode::not_found) return fail(claim.error());
            if (claim) {
                const std::string& size = claim->capacity.empty() ? claim->requested : claim->capacity;
                if (kube::parse_quantity(size).value_or(0) > kube::parse_quantity(wanted_.size).value_or(0))
                    wanted_.size = size;
                if (wanted_.storage_class.empty()) wanted_.storage_class = claim->storage_class;
            }
        }
        if (kube::parse_quantity(wanted_.size).value_or(0) > 0) return {};
        return fail({ErrorCode::refused, fmt::format("cannot determine the volume size of {}", snapshot_.meta.name),
                     "the snapshot does not report it, and its PersistentVolumeClaim no longer exists",
                     Hint::kubectl("get volumesnapshot", snapshot_.meta.name, "-n", state().ns, "-o", "yaml"),
                     "NO_SIZE"});
    }

    std::vector<changes::Task> tasks() {
        const std::string name = "redisctl-restore-" + restore_.change().id();
        std::vector<changes::Task> all{
            {.id = "temporary-server",
             .why = fmt::format("start a temporary {} that only redisctl can reach, and load the {} from the snapshot",
                                program_of(note_), note_.aof.value_or(false) ? "AOF" : "RDB"),
             .lines = {fmt::format("Pod {}, based on {}{}", name, model_pod_,
                                   note_.image.empty() ? "" : ", image " + note_.image),
                       fmt::format("PersistentVolumeClaim {}, {} of {}, from VolumeSnapshot {}", name, wanted_.size,
                                   wanted_.storage_class.empty() ? "the default storage class" : wanted_.storage_class,
                                   snapshot_.meta.name),
                       fmt::format("Secret {}, with its configuration", name)},
             .run =
                 [this](changes::TaskRun& run) {
                     wanted_.operation = run.operation();
                     server_ = std::make_unique<TemporaryServer>(context_, wanted_, model_pod_, note_);
                     return server_->start(options_.load_wait);
                 }},
            {.id = "fetch",
             .why = "copy its data to this machine as an RDB, and check it",
             .lines = {"PSYNC ? -1"},
             .kind = changes::Task::Kind::reads,
             .run = [this](changes::TaskRun&) { return fetch(); }},
            {.id = "remove",
             .why = "delete the temporary Pod, PersistentVolumeClaim and Secret",
             .lines = {"delete Pod, PersistentVolumeClaim and Secret " + name},
             .kind = changes::Task::Kind::finishes,
             .run = [this](changes::TaskRun&) {
                 if (server_) server_->remove();
                 return Result<void>{};
             }}};
        std::ranges::move(restore_.tasks(keys_now_ > 0, restore_options_.dir), std::back_inserter(all));
        return all;
    }

    changes::Plan plan() const {
        changes::Plan plan = restore_.plan();
        const auto keys = count_keys(note_);
        plan.notes = {fmt::format("the snapshot contains {} from {} and was taken at {}",
                                  keys ? counted(*keys, "key") : std::string("data"),
                                  printable(note_.node.empty() ? snapshot_.claim : note_.node),
                                  snapshot_.taken.empty() ? snapshot_.created : snapshot_.taken),
                      fmt::format("{} currently has {}", plan.to, counted(keys_now_, "key"))};
        if (!note_.instance.empty() && note_.instance != plan.instance)
            plan.notes.push_back(
                fmt::format("the snapshot was taken from {}, not from {}", note_.instance, plan.instance));
        if (guessed_)
            plan.notes.push_back(
                fmt::format("the snapshot was not created by redisctl: the current settings of {} are used to load it",
                            model_pod_));
        plan.notes.emplace_back("the data is checked after it is copied and before the master is changed");
        plan.notes.emplace_back("the volumes of the instance are not changed");
        return plan;
    }

    Result<void> fetch() {
        const std::string above = backup::work_directory(context_.environment());
        TRY_ASSIGN(backup::PrivateFolder folder, backup::PrivateFolder::create(above, "redisctl-restore"));
        folder_.emplace(std::move(folder));
        TRY_ASSIGN(const backup::Named file, server_->fetch(state(), folder_->path()));
        if (file.manifest->keys) TRY(check_key_count(file.manifest->total_keys()));
        TRY(restore_.load(file));
        TRY_ASSIGN(const std::vector<changes::Check> checks, restore_.checks());
        if (std::ranges::any_of(checks, changes::refuses)) return fail(changes::refused_by("the restore", checks));
        for (const changes::Check& check : checks)
            if (check.verdict == changes::Verdict::warn)
                context_.messages().warn({ErrorCode::conflict, fmt::format("{}: {}", check.name, check.value), "",
                                          check.hint, "CHECK_WARNING"});
        return {};
    }

    // A server that does not find its data files starts empty, without an error.
    Result<void> check_key_count(uint64_t loaded) {
        const auto expected = count_keys(note_);
        if (loaded == 0 && expected.value_or(1) > 0)
            return fail(Error{ErrorCode::refused, fmt::format("the copy of {} is empty", wanted_.snapshot),
                              expected ? fmt::format("there were {} keys when the snapshot was taken", *expected)
                                       : fmt::format("{} has no data", printable(note_.directory)),
                              Hint("snapshot list"), "EMPTY_COPY"});
        if (expected && static_cast<int64_t>(loaded) < *expected)
            context_.messages().note(fmt::format(
                "the copy has {} keys; there were {} when the snapshot was taken, and some may have expired", loaded,
                *expected));
        return {};
    }

    Context& context_;
    const SnapshotRestoreOptions& options_;
    const RestoreOptions restore_options_;
    Restore restore_;
    std::unique_ptr<TemporaryServer> server_;
    Observation seen_;
    kube::VolumeSnapshot snapshot_;
    const fleet::Node* master_ = nullptr;
    int64_t keys_now_ = 0;
    bool guessed_ = false;
    SnapshotNote note_;
    kube::TemporaryServer wanted_;
    std::string model_pod_;                        // the temporary pod copies its spec
    std::optional<backup::PrivateFolder> folder_;  // of the fetched file, until the end
};

}  // namespace

Result<changes::Ended> restore_snapshot(Context& context, const SnapshotRestoreOptions& options,
                                        changes::ChangeObserver& observer) {
    return SnapshotRestore(context, options, observer).run();
}

}  // namespace redisctl
