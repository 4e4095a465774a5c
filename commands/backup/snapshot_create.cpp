#include "backup/make_snapshot.h"
#include "base/json_values.h"
#include "base/reasons.h"
#include "base/text.h"
#include "base/time.h"
#include "commands/command.h"
#include "report/console.h"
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
                                   place_text(plan.picture().full_name(), context.kube_context()), plan.source.why);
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

Result<void> print(Context& context, const SnapshotPlan& plan, const SnapshotMade& made, std::string_view outcome) {
    output::Document document("Snapshot", context.kube_context());
    const bool planned = outcome == "planned";
    const SnapshotNote made_of = note_for(plan, made.on_disk);
    const auto bytes = kube::parse_quantity(made.snapshot.restore_size);
    Json item{{"instance", plan.picture().name}, {"namespace", text_or_null(plan.picture().ns)}};
    item["snapshot"] = plan.name();
    item["outcome"] = outcome;
    item["node"] = made_of.node;
    item["role"] = made_of.role;
    item["why"] = plan.source.why;
    item["claim"] = plan.volume.claim;
    item["volume"] = plan.claim.volume;
    item["mountPath"] = plan.volume.mount_path;
    item["directory"] = plan.volume.directory;
    item["driver"] = text_or_null(plan.driver);
    item["class"] = plan.chosen.name;
    item["classWhy"] = plan.chosen.why;
    item["deletionPolicy"] = text_or_null(plan.chosen.deletion_policy);
    item["server"] = made_of.server;
    item["serverVersion"] = text_or_null(made_of.version);
    item["image"] = made_of.image;
    item["replid"] = text_or_null(made_of.replid);
    item["offset"] = value_or_null(made_of.offset);
    item["keys"] = plan.disk.keys;
    item["aof"] = plan.disk.aof;
    item["saved"] = text_or_null(made.on_disk.saved);
    item["synced"] = planned ? Json(nullptr) : Json(made.on_disk.synced);
    item["holds"] = text_or_null(made.on_disk.says);
    item["taken"] = text_or_null(made.snapshot.taken);
    item["restoreSize"] = text_or_null(made.snapshot.restore_size);
    item["restoreBytes"] = value_or_null(bytes);
    item["tookMs"] = planned ? Json(nullptr) : Json(made.took_ms);
    item["remove"] = plan.removal().text();
    document.add_item(std::move(item));
    document.add_name(plan.name());
    if (made.error) document.add_error({plan.picture().full_name(), plan.source.node->name, *made.error});
    if (!planned && !made.on_disk.synced)
        document.add_finding({"SNAPSHOT_AS_AFTER_A_CRASH", Severity::warning, plan.picture().full_name(),
                              plan.source.node->name, "the snapshot contains " + made.on_disk.says,
                              Hint("config set", "appendfsync", "everysec") + ", or " + Hint("backup rdb")});
    if (!planned) {
        output::Table table{"", {{"SNAPSHOT"}, {"NODE"}, {"READY"}, {"SIZE"}, {"KEYS"}, {"TOOK"}}, {}};
        table.rows.push_back(
            {plan.name(), made_of.node,
             made.snapshot.ready ? output::Cell("yes", output::Tone::good) : output::Cell("no", output::Tone::bad),
             bytes ? human_bytes(static_cast<uint64_t>(*bytes)) : std::string(),
             std::to_string(count_keys(made_of).value_or(0)),
             fmt::format("{:.1f}s", static_cast<double>(made.took_ms) / 1000)});
        document.add_table(std::move(table));
    }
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
    change.examined(plan.instance(), plan.picture());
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
    if (!ended) return print(context, plan, {}, "planned").map([] { return ExitCode::ok; });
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
    spec.run = [options](Context& context) { return run(context, *options); };
}

}  // namespace redisctl
