#include "migrate/migrate.h"

#include "base/json_values.h"
#include "changes/plan/engines.h"
#include "commands/command.h"
#include "commands/flags.h"
#include "migrate/progress.h"
#include "observe/roles.h"
#include "report/answer.h"
#include "report/console.h"
#include "report/fields.h"

#include <nlohmann/json.hpp>

#include <memory>

namespace redisctl {

namespace {

using migrate::Verb;

struct MigrateFlags {
    migrate::Options options;
    std::string link;
    bool no_probe = false, keep_services = false;
};

void side_fields(Fields& out, const migrate::SideState& side) {
    out.add("name", side.node);
    out.add("server", side.server, "redis or valkey");
    out.add("version", side.version);
    out.add("keys", side.keys);
    out.custom("clients", value_or_null(side.clients),
               is::or_null(is::array(is::text("a connected application: its address, and its name if it has one"))));
}

void migration_fields(Fields& out, const InstanceState& instance, const migrate::Progress& progress) {
    Json hints = Json::array();
    for (const migrate::NextLine& next : progress.next) hints.push_back(next.line);
    out.instance(instance.name, instance.ns);
    out.custom("stage", migrate::stage_name(progress.sides.stage),
               {{"description", "follows: the target is a replica; moved: the source is a replica"},
                {"enum", Json::array({"apart", "follows", "moved"})}});
    out.object("source", side_fields, progress.source);
    out.object("target", side_fields, progress.target);
    out.text_or_null("follower", progress.follower, "the side that replicates from the other");
    out.add("linkUp", progress.link_up);
    out.add("copying", progress.copying, "whether a full resync is running");
    out.add("behindBytes", progress.behind_bytes);
    out.add("refusedCommands", progress.refused_commands,
            "number of commands that the replicating side did not "
            "recognize; null if that server has no such counter");
    out.texts("hints", hints, "a command to run next");
}

output::Table side_table(const migrate::Progress& progress) {
    output::Table table{progress.sentence(),
                        {{"SIDE"},
                         {"NODE"},
                         {"SERVER"},
                         output::numbers("KEYS"),
                         output::numbers("CLIENTS"),
                         output::numbers("REFUSED-COMMANDS")},
                        {}};
    const auto add = [&](const char* name, const migrate::SideState& side) {
        std::optional<int64_t> clients, refused;
        if (side.clients) clients = static_cast<int64_t>(side.clients->size());
        if (side.node == progress.follower) refused = progress.refused_commands;
        table.rows.push_back({name, side.node, side.server + " " + side.version, side.keys, clients, refused});
    };
    add("old", progress.source);
    add("new", progress.target);
    return table;
}

Result<ExitCode> show_progress(Context& context, const MigrateFlags& flags) {
    TRY_ASSIGN(const migrate::ProgressLook seen, migrate::look_at_progress(context, flags.options.target));
    const migrate::Progress& progress = seen.progress;
    output::Document document("MigrationStatus", context.kube_context());
    document.add_item(fields_of(migration_fields, seen.observation.state(), progress).json);
    document.add_name(progress.sides.stage == migrate::Stage::moved ? progress.sides.target : progress.sides.source);
    document.add_table(side_table(progress));
    output::Table next{"", {{"NEXT"}, {"WHY"}}, {}};
    for (const migrate::NextLine& one : progress.next) next.rows.push_back({one.line, one.why});
    if (!next.rows.empty()) document.add_table(std::move(next));
    for (const Finding& finding : progress.findings) document.add_finding(finding);
    return print_judged(context, document, seen.observation);
}

Result<ExitCode> run(Context& context, const MigrateFlags& flags, Verb verb) {
    migrate::Options options = flags.options;
    options.of_switch.probe = !flags.no_probe;
    options.of_switch.move_services = !flags.keep_services;
    options.relayed = flags.link == "relay";
    Console console(context);
    return console.ended(migrate::migrate(context, options, verb, console));
}

template <Verb verb>
void bind_move(Spec& spec) {
    auto flags = std::make_shared<MigrateFlags>();
    spec.options = other_system_options(flags->options.target);
    spec.options.push_back({"--engine",
                            "ENGINE",
                            "Switchover mechanism (default: automatic)",
                            &flags->options.of_switch.engine,
                            {changes::engines::failover_command, changes::engines::fenced}});
    spec.options.push_back(override_option(flags->options.of_switch.overrides));
    spec.options.push_back({"--handover-timeout", "DURATION", "Maximum time to pause writes (default: 3s)",
                            &flags->options.of_switch.timeout});
    spec.options.push_back({"--no-probe", "", "Do not write probe keys or measure downtime", &flags->no_probe});
    spec.options.push_back({"--keep-services", "", "Do not change the old instance's Services", &flags->keep_services});
    const std::string name = verb == Verb::back ? "back" : "switch";
    spec.examples = {"redisctl migrate " + name + " --host old:6379 --to-host new:6379"};
    spec.run = [flags](Context& context) { return run(context, *flags, verb); };
}

template <Verb verb>
void bind_parting(Spec& spec) {
    auto flags = std::make_shared<MigrateFlags>();
    spec.options = other_system_options(flags->options.target);
    if (verb == Verb::finish) spec.options.push_back(override_option(flags->options.of_switch.overrides));
    const std::string name = verb == Verb::cancel ? "cancel" : "finish";
    spec.examples = {"redisctl migrate " + name + " --host old:6379 --to-host new:6379"};
    spec.run = [flags](Context& context) { return run(context, *flags, verb); };
}

}  // namespace

void bind_migrate_start(Spec& spec) {
    auto flags = std::make_shared<MigrateFlags>();
    spec.options = other_system_options(flags->options.target);
    spec.options.push_back({"--to-sentinel", "HOST:PORT",
                            "Sentinel of the new instance, if it is not discovered (repeatable)",
                            &flags->options.target.sentinels});
    spec.options.push_back({"--copy-users", "", "Copy the missing ACL users", &flags->options.copy_users});
    spec.options.push_back({"--copy-settings", "",
                            "Copy client-visible settings, such as maxmemory-policy, and encoding limits",
                            &flags->options.copy_settings});
    spec.options.push_back({"--replace-all", "", "Delete the new instance's keys first", &flags->options.replace_all});
    spec.options.push_back(
        {"--link", "LINK", "Replication route: direct, or through `migrate relay`", &flags->link, {"direct", "relay"}});
    spec.options.push_back(override_option(flags->options.of_switch.overrides));
    spec.options.push_back({"--wait", "DURATION", "Time to wait for the full resync (default: while it advances)",
                            &flags->options.copied_in});
    spec.examples = {"redisctl migrate start --host old:6379 --to-host new:6379 --dry-run",
                     "redisctl migrate start --host old:6379 --to-host new:6379"};
    spec.run = [flags](Context& context) { return run(context, *flags, Verb::start); };
}

void bind_migrate_status(Spec& spec) {
    auto flags = std::make_shared<MigrateFlags>();
    spec.options = other_system_options(flags->options.target);
    spec.examples = {"redisctl migrate status --host old:6379 --to-host new:6379"};
    spec.documents = {{"MigrationStatus", {schema_of<migration_fields>}}};
    spec.run = [flags](Context& context) { return show_progress(context, *flags); };
}

void bind_migrate_switch(Spec& spec) {
    bind_move<Verb::move>(spec);
}

void bind_migrate_back(Spec& spec) {
    bind_move<Verb::back>(spec);
}

void bind_migrate_finish(Spec& spec) {
    bind_parting<Verb::finish>(spec);
}

void bind_migrate_cancel(Spec& spec) {
    bind_parting<Verb::cancel>(spec);
}

}  // namespace redisctl
