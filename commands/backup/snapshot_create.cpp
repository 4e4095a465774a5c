#include "backup/make_snapshot.h"
#include "base/reasons.h"
#include "base/text.h"
#include "base/time.h"
#include "commands/command.h"
#include "report/console.h"
#include "report/node_rows.h"
#include "report/plan_view.h"

#include <fmt/core.h>

#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl {

namespace {

struct SnapshotCreateOptions {
    std::vector<std::string> node;
    std::string snapshot_class;
    Millis wait{300'000};
};

std::string plan_text(const Context& context, const SnapshotPlan& plan) {
    std::string text = fmt::format("snapshot of {}, {} of {}: {}\n", printable(plan.source.node->name),
                                   redis::role_name(plan.disk.view.role),
                                   place_text(plan.state().full_name(), context.kube_context()), plan.source.why);
    text += fmt::format("  volume    {} at {}, {}; {}\n", plan.volume.claim, plan.volume.mount_path,
                        plan.claim.capacity.empty() ? "unknown size" : plan.claim.capacity,
                        plan.driver.empty() ? "unknown driver" : plan.driver);
    text += fmt::format("  data in   {}, {}\n", printable(plan.volume.directory), plan.volume.why);
    text += fmt::format("  class     {}, {}\n", plan.chosen.name, plan.chosen.why);
    text += fmt::format("  before    wait for a BGSAVE{}\n",
                        !plan.disk.aof ? ""
                        : plan.disk.appendfsync == "everysec"
                            ? "; then for an fsync of the AOF"
                            : fmt::format("; the AOF is copied as is (appendfsync {})",
                                          plan.disk.appendfsync.empty() ? "unknown" : plan.disk.appendfsync));
    text += fmt::format("  creates   VolumeSnapshot {}\n", plan.name());
    return text + fmt::format("  undo      {}\n", plan.removal());
}

void snapshot_fields(Fields& out, const SnapshotPlan& plan, const SnapshotMade& made, const SnapshotNote& note,
                     std::string_view outcome, std::string_view ns, std::string_view removal) {
    const bool planned = outcome == "planned";
    const auto bytes = kube::parse_quantity(made.snapshot.restore_size);
    const auto ready =
        made.snapshot.ready ? output::Cell("yes", output::Tone::good) : output::Cell("no", output::Tone::bad);

    out.instance(note.instance, ns);
    out.add("snapshot", plan.name(), "name of the VolumeSnapshot").column("SNAPSHOT");
    out.one_of("outcome", outcome, {"planned", "ready", "incomplete"});
    out.add("node", note.node, "the node whose volume is copied").column("NODE");
    out.one_of("role", note.role, {"master", "replica"});
    out.add("why", plan.source.why, "reason this node was chosen");
    out.add("claim", plan.volume.claim, "the PersistentVolumeClaim");
    out.add("volume", plan.claim.volume, "the PersistentVolume");
    out.add("mountPath", plan.volume.mount_path);
    out.add("directory", plan.volume.directory, "path of the data in the container");
    out.text_or_null("driver", plan.driver, "null if the driver was unknown and the snapshot class was specified");
    out.add("class", plan.chosen.name, "the VolumeSnapshotClass");
    out.add("classWhy", plan.chosen.why);
    out.text_or_null("deletionPolicy", plan.chosen.deletion_policy,
                     "determines whether the copy is kept when the VolumeSnapshot is deleted");
    out.add("server", note.server, "redis or valkey");
    out.text_or_null("serverVersion", note.version);
    out.add("image", note.image);
    out.text_or_null("replid", note.replid, "replication ID");
    out.add("offset", note.offset, "replication offset right before the snapshot");
    out.custom("keys", plan.disk.keys, is::map_of(is::integer(), "key counts per database (such as db0)"));
    out.add("aof", plan.disk.aof, "whether the server writes an AOF and loads it at startup");
    out.text_or_null("saved", made.on_disk.saved, "RFC 3339; time the RDB in the snapshot was saved; null in a plan");
    out.add("synced", known_if(!planned, made.on_disk.synced),
            "whether all earlier writes are on the disk; null in a plan");
    out.text_or_null("holds", made.on_disk.says,
                     "a sentence describing the data that the snapshot is known to contain");
    out.text_or_null("taken", made.snapshot.taken, "RFC 3339; time the driver took the snapshot");
    out.text_or_null("restoreSize", made.snapshot.restore_size,
                     "minimum size of a volume created from the snapshot, as a Kubernetes quantity");
    out.add("restoreBytes", bytes);
    out.add("tookMs", known_if(!planned, made.took_ms),
            "time from the creation of the snapshot until it was ready, or until the timeout");
    out.add("remove", removal, "the command that deletes the snapshot");
    out.extra_column({"READY"}, ready);
    out.extra_column({"SIZE"}, bytes_cell(bytes));
    out.extra_column({"KEYS"}, count_keys(note).value_or(0));
    out.extra_column({"TOOK"}, fmt::format("{:.1f}s", static_cast<double>(made.took_ms) / 1000));
}

Result<void> print(Context& context, const SnapshotPlan& plan, const SnapshotMade& made, std::string_view outcome) {
    output::Document document("Snapshot", context.kube_context());
    const bool planned = outcome == "planned";
    const Fields row = fields_of(snapshot_fields, plan, made, note_for(plan, made.on_disk), outcome, plan.state().ns,
                                 plan.removal().text());
    document.add_item(row.json);
    document.add_name(plan.name());
    if (made.error) document.add_error({plan.state().full_name(), plan.source.node->name, *made.error});
    if (!planned && !made.on_disk.synced)
        document.add_finding({"SNAPSHOT_AS_AFTER_A_CRASH", Severity::warning, plan.state().full_name(),
                              plan.source.node->name, "the snapshot contains " + made.on_disk.says,
                              Hint("config set", "appendfsync", "everysec") + ", or " + Hint("backup rdb")});
    if (!planned) document.add_table({"", row.columns, {row.cells}});
    TRY(context.output().print(document));
    if (made.snapshot.ready && !output::is_document(context.output().settings().format))
        context.output().note("the snapshot contains " + made.on_disk.says);
    return {};
}

Result<ExitCode> run(Context& context, const SnapshotCreateOptions& options) {
    SnapshotPlan plan;
    DocumentConsole console(context, [&] { return plan_text(context, plan); });
    changes::Change change(context, "snapshot create", console);
    TRY_ASSIGN(plan, plan_snapshot(context, options.node, options.snapshot_class));
    change.examined(plan.state());
    SnapshotMade made;
    const changes::Task task{.id = "snapshot",
                             .why = fmt::format("Save the data to disk, and create VolumeSnapshot {}.", plan.name()),
                             .node = plan.source.node->name,
                             .run = [&](changes::TaskRun& run) -> Result<void> {
                                 TRY_ASSIGN(made, make_snapshot(context, plan, options.wait));
                                 run.mark_changed();
                                 return made.error ? fail(*made.error) : Result<void>{};
                             }};
    const changes::Proposal proposal{.consent = {.is_implied = true}, .lock_is_optional = true};
    TRY_ASSIGN(const changes::Ended ended, console.unless_refused(change.run(change.empty_plan(), proposal, {task})));
    if (!ended) return print(context, plan, {}, "planned").transform([] { return ExitCode::ok; });
    if (!ended->new_findings.empty()) made.error = ended->new_findings.front();
    const bool json = output::is_document(context.output().settings().format);
    TRY(print(context, plan, made, made.error ? "incomplete" : "ready"));
    if (!made.error) return ExitCode::ok;
    if (!json && !made.snapshot.ready && made.error->reason != reasons::gone)
        context.output().note("the snapshot was kept and may still become ready; to remove it: " + plan.removal());
    return ExitCode::incomplete;
}

}  // namespace

void bind_snapshot_create(Spec& spec) {
    auto options = std::make_shared<SnapshotCreateOptions>();
    spec.options = {
        {"--class", "NAME", "VolumeSnapshotClass (default: the volume driver's default class, or its only class)",
         &options->snapshot_class},
        {"--wait", "DURATION", "Timeout for each phase: the save, then snapshot readiness (default: 5m)",
         &options->wait}};
    spec.positionals = {
        {"NODE", "Node whose volume is copied (default: the freshest replica, or the master if no replica is usable)",
         &options->node}};
    spec.examples = {"redisctl snapshot create --dry-run", "redisctl snapshot create redis-1 --class csi-snapclass",
                     "redisctl snapshot create --instance redis --wait 15m --json"};
    spec.obeys_node = true;
    spec.documents = {{"Snapshot", {schema_of<snapshot_fields>}}};
    spec.run = [options](Context& context) { return run(context, *options); };
}

}  // namespace redisctl
