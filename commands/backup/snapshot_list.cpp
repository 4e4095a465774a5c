#include "backup_store/snapshot_note.h"
#include "base/json_values.h"
#include "base/text.h"
#include "commands/command.h"
#include "kube/pod_condition.h"
#include "kube/request.h"
#include "kube/volume_snapshot.h"
#include "report/node_rows.h"
#include "session/context.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <utility>

namespace redisctl {

namespace {

constexpr Millis list_round{15'000};

// Whose volume it was: of our own the note says it, of others the claim, where a pod has it now.
using Claims = std::map<std::pair<std::string, std::string>, std::pair<const fleet::Instance*, std::string>>;

Claims claims_of(const fleet::Inventory& inventory) {
    Claims claims;
    for (const fleet::Instance& instance : inventory.instances)
        for (const fleet::Node& node : instance.nodes)
            for (const kube::Pod* pod : instance.pods)
                if (pod->meta.name == node.pod)
                    for (const kube::Volume& volume : pod->volumes)
                        if (!volume.pvc.empty()) claims.try_emplace({instance.ns, volume.pvc}, &instance, node.name);
    return claims;
}

struct Listed {
    kube::VolumeSnapshot snapshot;
    SnapshotNote note;
    const fleet::Instance* instance;
    bool ours;  // redisctl made it
};

output::Cell ready_cell(const kube::VolumeSnapshot& snapshot) {
    if (snapshot.ready) return {"yes", output::Tone::good};
    return {snapshot.error.empty() ? "not yet" : "failed", output::Tone::bad};
}

void listed_snapshot_fields(Fields& out, const Listed& listed, int64_t now) {
    const auto& [snapshot, note, owner, ours] = listed;
    const fleet::Instance& instance = or_empty(owner);
    const std::string server = note.server.empty() ? "" : note.server + " " + note.version;
    std::optional<int64_t> age;
    if (const auto created = parse_rfc3339(snapshot.created)) age = std::max<int64_t>(now - *created, 0);

    out.instance(instance.name, instance.ns).column("INSTANCE", instance.full_name());
    out.add("snapshot", snapshot.meta.name, "name of the VolumeSnapshot").column("SNAPSHOT");
    out.text_or_null("node", note.node,
                     "the node whose volume was copied; if redisctl did not create the snapshot, the node "
                     "that now uses the PVC")
        .column("NODE");
    out.text_or_null("role", note.role,
                     "role of the node when the snapshot was taken; this and the following fields are null "
                     "if redisctl did not create the snapshot");
    out.text_or_null(
           "claim", snapshot.claim,
           "the PersistentVolumeClaim; null if the snapshot was created from an existing VolumeSnapshotContent")
        .column("PVC");
    out.text_or_null("class", snapshot.snapshot_class).column("CLASS").wide();
    out.add("ready", snapshot.ready, "true if a volume can be created from the snapshot")
        .column("READY", ready_cell(snapshot));
    out.text_or_null("created", snapshot.created, "RFC 3339");
    out.text_or_null("taken", snapshot.taken, "RFC 3339; time the driver took the snapshot");
    out.add("ageSeconds", age).column("AGE", seconds_cell);
    out.text_or_null("restoreSize", snapshot.restore_size, "a quantity");
    out.add("restoreBytes", kube::parse_quantity(snapshot.restore_size)).column("SIZE", bytes_cell);
    out.text_or_null("server", note.server, "redis or valkey").column("SERVER", server).wide();
    out.text_or_null("serverVersion", note.version);
    out.text_or_null("replid", note.replid);
    out.add("offset", note.offset);
    out.custom("keys", value_or_null(note.keys),
               is::or_null(is::map_of(is::integer(), "key counts per database (such as db0)")));
    out.add("aof", note.aof);
    out.add("byRedisctl", ours).column("CREATED-BY", ours ? "redisctl" : "others").wide();
    out.extra_column(output::numbers("KEYS"), count_keys(note));
    out.move_to_end({"AGE", "CLASS", "SERVER", "CREATED-BY"});
}

Result<std::vector<Listed>> find_snapshots(Context& context, const fleet::Inventory& inventory) {
    kube::Client& client = *context.client();
    const std::string ns = context.selected_namespace();
    const auto listing = kube::list_volume_snapshots(client, ns);
    auto snapshots = kube::await(client, *listing, Deadline::after(list_round));
    if (!snapshots) return fail(kube::snapshot_api_error(std::move(snapshots).error()));
    const Claims claims = claims_of(inventory);
    std::vector<Listed> listed;
    for (kube::VolumeSnapshot& snapshot : *snapshots) {
        SnapshotNote note = note_of(snapshot);
        const bool ours = !note.operation.empty();
        const auto named = std::ranges::find_if(inventory.instances, [&](const fleet::Instance& one) {
            return one.name == note.instance && one.ns == snapshot.meta.ns;
        });
        const auto claim = claims.find({snapshot.meta.ns, snapshot.claim});
        if (named == inventory.instances.end() && (!note.instance.empty() || claim == claims.end())) continue;
        if (note.node.empty() && claim != claims.end()) note.node = claim->second.second;
        const fleet::Instance* instance = named != inventory.instances.end() ? &*named : claim->second.first;
        listed.push_back({std::move(snapshot), std::move(note), instance, ours});
    }
    std::ranges::sort(listed, {}, [](const Listed& one) {
        return std::tuple(one.instance->ns, one.instance->name, one.snapshot.created, one.snapshot.meta.name);
    });
    return listed;
}

Result<ExitCode> run_snapshot_list(Context& context) {
    TRY_ASSIGN(const fleet::Found found, context.find());
    if (!context.in_kubernetes())
        return fail(Error{ErrorCode::refused, "VolumeSnapshots exist only in Kubernetes",
                          "--host and --sentinel connect without Kubernetes", Hint("backup list"), "NO_POD"});
    TRY_ASSIGN(const std::vector<Listed> listed, find_snapshots(context, found.inventory));
    output::Document document("SnapshotList", context.kube_context());
    output::Table table = empty_table("", listed_snapshot_fields);
    const int64_t now = parse_rfc3339(rfc3339_now()).value_or(0);
    bool bad = false;
    for (const Listed& one : listed) {
        const auto& [snapshot, note, instance, ours] = one;
        Fields row = fields_of(listed_snapshot_fields, one, now);
        document.add_item(std::move(row.json));
        table.rows.push_back(std::move(row.cells));
        document.add_name(snapshot.meta.name);
        if (!snapshot.error.empty() && !snapshot.ready) {
            bad = true;
            document.add_error(
                {instance->full_name(), note.node,
                 Error{ErrorCode::server,
                       fmt::format("the driver could not create VolumeSnapshot {}", snapshot.meta.name),
                       printable(snapshot.error),
                       Hint::kubectl("delete volumesnapshot", snapshot.meta.name, "-n", snapshot.meta.ns),
                       "SNAPSHOT_FAILED"}});
        }
    }
    document.add_table(std::move(table));
    document.set_if_empty("no VolumeSnapshots found for these instances");
    TRY(context.output().print(document));
    return bad ? ExitCode::bad_answer : ExitCode::ok;
}

}  // namespace

void bind_snapshot_list(Spec& spec) {
    spec.examples = {"redisctl snapshot list", "redisctl snapshot list -A -o wide",
                     "redisctl snapshot list --instance redis --json"};
    spec.documents = {{"SnapshotList", {schema_of<listed_snapshot_fields>}}};
    spec.run = run_snapshot_list;
}

}  // namespace redisctl
