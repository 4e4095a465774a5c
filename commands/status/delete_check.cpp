#include "backup_store/catalog.h"
#include "backup_store/identity.h"
#include "base/text.h"
#include "commands/command.h"
#include "commands/flags.h"
#include "observe/deletion.h"
#include "observe/roles.h"
#include "report/answer.h"
#include "report/fields.h"
#include "rules/findings.h"
#include "upgrade/gates.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <ctime>
#include <memory>

namespace redisctl {

namespace {

constexpr Millis newest_backup_within = std::chrono::hours(24);

struct DeleteOptions {
    std::vector<std::string> what;
    std::string dir;
};

// The CRD's other instances were not probed, and are known only by name.
backup::Manifest identity_of_system(const Context& context, const Observation& seen, const InstanceState& named) {
    InstanceState state;
    state.ns = named.ns;
    state.name = named.name;
    const auto& known = seen.instances;
    const auto found = std::ranges::find(known, state.full_name(), &InstanceState::full_name);
    return backup::manifest_for(context, found == known.end() ? state : *found);
}

void add_findings(output::Document& document, const observe::Deletion& deletion,
                  const std::vector<changes::Check>& backups, int64_t clients, const std::string& what) {
    const std::string& first = deletion.systems.front();
    std::vector<std::string> lost;
    for (const observe::DoomedVolume& one : deletion.volumes)
        if (one.data() == "lost") lost.push_back(one.claim.empty() ? one.pod : one.claim);
    if (what != "instance" && deletion.systems.size() > 1)
        document.add_finding({"DELETE_TAKES_OTHERS", Severity::critical, "", "",
                              fmt::format("{} instances would be deleted: {}", deletion.systems.size(),
                                          fmt::join(deletion.systems, ", ")),
                              ""});
    for (size_t i = 0; i < backups.size(); i++)
        if (!backups[i].is_ok())
            document.add_finding({"DELETE_WITHOUT_BACKUP", Severity::critical, deletion.systems[i], "",
                                  fmt::format("{} has no backup that is {}: {}", deletion.systems[i], backups[i].limit,
                                              backups[i].value),
                                  backups[i].hint});
    if (!lost.empty()) {
        constexpr const char* retain = R"({"spec":{"persistentVolumeReclaimPolicy":"Retain"}})";
        const auto volume = std::ranges::find_if(deletion.volumes, [](const observe::DoomedVolume& one) {
            return one.data() == "lost" && !one.name.empty();
        });
        document.add_finding({"DELETE_LOSES_DATA", Severity::warning, first, "",
                              fmt::format("data would be lost: {}", some_of(lost)),
                              volume == deletion.volumes.end()
                                  ? ""
                                  : "to keep a volume: " + Hint::kubectl("patch pv", volume->name, "-p", retain)});
    }
    if (clients > 0)
        document.add_finding(
            {"DELETE_HAS_CLIENTS", Severity::warning, first, "",
             fmt::format("{} connected", clients == 1 ? "1 client is" : fmt::format("{} clients are", clients)),
             Hint("clients")});
}

using InstanceBackup = std::pair<std::string, changes::Check>;

void instance_backup_fields(Fields& out, const InstanceBackup& backup) {
    const auto& [instance, check] = backup;
    out.add("instance", instance, "namespace/name");
    out.add("ok", check.is_ok(), "true if the backup is complete and at most a day old");
    out.add("value", check.value);
}

void volume_fields(Fields& out, const observe::DoomedVolume& one) {
    output::Cell data(one.data(), output::Tone::warn);
    if (data.text == "lost") data.tone = output::Tone::bad;
    if (data.text == "kept") data.tone = output::Tone::good;
    out.add("namespace", one.ns);
    out.text_or_null("claim", one.claim, "null if the pod has no volume").column("PVC");
    out.text_or_null("pod", one.pod, "null if no pod uses the volume").column("POD");
    out.text_or_null("size", one.size).column("SIZE");
    out.text_or_null("volume", one.name, "name of the PersistentVolume").column("VOLUME").wide();
    out.text_or_null("policy", one.policy, "reclaim policy; null if it was not read").column("POLICY");
    out.one_of("data", one.data(), {"lost", "kept", "unknown"}).column("DATA", data);
    out.add("why", one.why).column("WHY");
}

void deletion_fields(Fields& out, const std::string& what, const observe::Deletion& deletion, int64_t clients,
                     const std::vector<changes::Check>& checks) {
    std::vector<InstanceBackup> backups(checks.size());
    for (size_t i = 0; i < checks.size(); i++) backups[i] = {deletion.systems[i], checks[i]};
    out.one_of("what", what, {"instance", "crd", "namespace"});
    out.add("command", deletion.command, "the command that would perform the deletion");
    out.texts("systems", deletion.systems, "namespace/name of an instance that would be deleted");
    out.add("clients", clients, "connected applications");
    out.list("backups", instance_backup_fields, backups);
    out.list("volumes", volume_fields, deletion.volumes);
}

Result<ExitCode> run(Context& context, const DeleteOptions& options) {
    const std::string what = options.what.empty() ? "instance" : options.what.front();
    TRY(require_kubernetes(context, "delete-check", Hint("delete-check", "-n", "NAMESPACE", "--instance", "NAME")));
    const std::string dir = options.dir.empty() ? "." : options.dir;
    TRY_ASSIGN(const backup::Catalog catalog, backup::read_catalog(context, dir));
    context.begin_operation("delete-check");
    TRY_ASSIGN(const Observation seen, what == "instance" ? observe::roles_of_one(context) : observe::roles(context));
    const std::vector<InstanceState>& instances = seen.instances;
    if (instances.empty()) return fail(ErrorCode::not_found, "no Redis instance was found", {}, Hint("status", "-A"));
    const std::string& ns = instances.front().ns;
    if (what == "namespace" && std::ranges::any_of(instances, [&](const auto& one) { return one.ns != ns; }))
        return fail(ErrorCode::usage, "delete-check namespace works on one namespace at a time",
                    "instances were found in several namespaces", Hint("delete-check", "namespace", "-n", ns));
    TRY_ASSIGN(const observe::Deletion deletion,
               observe::foresee_deletion(context, seen,
                                         what == "crd"         ? observe::Deleted::crd
                                         : what == "namespace" ? observe::Deleted::name_space
                                                               : observe::Deleted::instance));
    output::Document document("DeleteCheck", context.kube_context());
    if (deletion.systems.empty()) {
        document.set_if_empty("no RedisFailover exists, so deleting the CRD deletes no instance");
        TRY(context.output().print(document));
        return ExitCode::ok;
    }
    std::vector<changes::Check> backups;
    for (const std::string& system : deletion.systems) {
        InstanceState named;
        named.ns = system.substr(0, system.find('/'));
        named.name = system.substr(system.find('/') + 1);
        const backup::CatalogEntry* newest =
            backup::newest_with_data(catalog, identity_of_system(context, seen, named));
        backups.push_back(
            backup_gate(named, dir, newest, static_cast<int64_t>(std::time(nullptr)), newest_backup_within));
    }
    const int64_t clients = observe::count_applications(context, seen);
    for (const observe::DoomedVolume& one : deletion.volumes)
        if (one.goes) document.add_name(one.claim.empty() ? "pod/" + one.pod : "pvc/" + one.claim);
    document.add_item(fields_of(deletion_fields, what, deletion, clients, backups).json);
    add_findings(document, deletion, backups, clients, what);
    document.add_table(tabulate("nothing was deleted; this is what would happen after:\n" + deletion.command,
                                volume_fields, deletion.volumes));
    return print_judged(context, document, seen);
}

}  // namespace

void bind_delete_check(Spec& spec) {
    auto options = std::make_shared<DeleteOptions>();
    spec.options = {{"--dir", "DIR", "Directory with the backups (default: current directory)", &options->dir}};
    spec.positionals = {{"WHAT", "Scope of the deletion: instance (default), crd or namespace", &options->what}};
    spec.positionals.front().choices = {"instance", "crd", "namespace"};
    spec.examples = {"redisctl delete-check --instance redis --dir /var/backups/redis", "redisctl delete-check crd",
                     "redisctl delete-check namespace -n staging"};
    spec.documents = {{"DeleteCheck", {schema_of<deletion_fields>}}};
    spec.run = [options](Context& context) { return run(context, *options); };
}

}  // namespace redisctl
