#include "commands/backup/restore_config.h"

#include "backup/backup_part.h"
#include "backup_store/find.h"
#include "base/text.h"
#include "commands/command.h"
#include "commands/flags.h"
#include "config/change.h"
#include "config/lasting.h"
#include "config/parameters.h"
#include "observe/observe.h"
#include "redis/directives.h"
#include "redis/sensitive.h"
#include "report/console.h"
#include "report/fields.h"
#include "report/plan_view.h"
#include "restore/restore.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <map>
#include <memory>
#include <set>

namespace redisctl {

namespace {

// Where a server listens and keeps its files, whom it follows and what it is called: that is of the node as it is now.
constexpr std::array<std::string_view, 25> kOfTheNode{"aclfile",
                                                      "appenddirname",
                                                      "appendfilename",
                                                      "bind",
                                                      "bind-source-addr",
                                                      "cluster-announce-bus-port",
                                                      "cluster-announce-hostname",
                                                      "cluster-announce-ip",
                                                      "cluster-announce-port",
                                                      "cluster-announce-tls-port",
                                                      "dbfilename",
                                                      "dir",
                                                      "logfile",
                                                      "pidfile",
                                                      "port",
                                                      "replica-announce-ip",
                                                      "replica-announce-port",
                                                      "replicaof",
                                                      "slaveof",
                                                      "tls-ca-cert-dir",
                                                      "tls-ca-cert-file",
                                                      "tls-cert-file",
                                                      "tls-key-file",
                                                      "tls-port",
                                                      "user"};

// To watch another address a Sentinel has to forget what it does not tell: auth-pass, renamed commands.
std::string sentinels_not_restored() {
    return fmt::format(
        "the Sentinel settings in the backup are not restored; to give all Sentinels the same settings: {}; to print "
        "the saved settings: {}",
        Hint("sentinel sync"), Hint("backup show", "BACKUP", "PART"));
}

void restored_setting_fields(Fields& out, const SettingChange& change) {
    const std::string& name = change.parameter;
    std::optional<std::string> after;
    if (change.after) after = shown_value(name, *change.after);
    out.add("node", or_empty(change.node).name).column("NODE");
    out.custom("role", redis::role_name(change.role), is::role());
    out.add("parameter", name).column("PARAMETER");
    out.add("before", shown_value(name, change.before), "passwords are shown as \"(hidden)\"").column("BEFORE");
    out.add("saved", shown_value(name, change.value), "value in the backup");
    out.add("after", after, "value reported by the node; null if the parameter was not set").column("NOW");
}

void config_restore_fields(Fields& out, const InstanceState& instance, std::string_view backup,
                           std::string_view outcome, const std::vector<std::string>& notes,
                           const std::set<std::string>& left_alone, const std::vector<SettingChange>& changes) {
    out.instance(instance.name, instance.ns);
    out.add("backup", backup);
    out.one_of("outcome", outcome, {"noop", "planned", "done", "rolled-back", "incomplete"});
    out.texts("notes", notes, "a note on the persistence of the changes");
    out.texts("leftAlone", left_alone, "a parameter that differs but is left unchanged because it is node-specific");
    out.list("settings", restored_setting_fields, changes);
}

class RestoreConfig {
  public:
    RestoreConfig(Context& context, const RestoreConfigOptions& options) : context_(context), options_(options) {}

    Result<SettingsRestored> run() {
        for (const std::string& name : options_.parameters) wanted_.insert(lower(name));
        DocumentConsole console(
            context_, [this] { return plan_text(); }, "Apply these settings?");
        console.flags = options_.flags;
        console.shows_plan = !options_.shown;
        changes::Change change(context_, "restore config", console);
        TRY_ASSIGN(seen_, observe::observe(context_, {observe::Depth::members, observe::Scope::one}));
        TRY(read_backup());
        TRY(compare());
        if (of_sentinels_) notes_.push_back(sentinels_not_restored());
        if (changes_.empty()) {
            TRY(print("noop"));
            if (!json() && !options_.shown) {
                context_.output().note("no setting differs from the backup");
                for (const std::string& note : notes_) context_.output().note(note);
            }
            return SettingsRestored{};
        }
        TRY_ASSIGN(const std::vector<std::string> lasting,
                   notes_on_lasting(context_, seen_, changes_, options_.rewrite));
        notes_.insert(notes_.end(), lasting.begin(), lasting.end());
        for (const std::string& note : notes_) context_.messages().record_plan_note(note);
        TRY_ASSIGN(const auto set,
                   set_everywhere(context_, change, seen_, changes_, AtStart::passes, options_.rewrite));
        if (!set) return print("planned").transform([] { return SettingsRestored{}; });
        set_ = *set;
        using enum SettingsSet::Outcome;
        TRY(print(set_.outcome == done ? "done" : set_.outcome == rolled_back ? "rolled-back" : "incomplete"));
        if (set_.outcome == done) return SettingsRestored{};
        if (set_.outcome == incomplete) return SettingsRestored{ExitCode::incomplete, only_at_start()};
        if (!json()) context_.output().note("rolled back: every node has its previous values again");
        return SettingsRestored{ExitCode::rolled_back};
    }

  private:
    bool json() const { return output::is_document(context_.output().settings().format); }
    const InstanceState& state() const { return seen_.state(); }

    Result<backup::Named> find_backup() {
        if (options_.chosen) return *options_.chosen;
        TRY_ASSIGN(const std::vector<backup::Named> named,
                   backup::find_backups(context_, options_.backup.front(),
                                        {options_.dir, options_.passphrase_file, "config"}));
        return backup_of(context_, seen_.state(), named);
    }

    Result<void> read_backup() {
        TRY_ASSIGN(const backup::Named named, find_backup());
        if (!named.manifest_error.empty())
            return fail(Error{ErrorCode::refused, "the backup is damaged", named.manifest_error, {}, "NOT_WHOLE"});
        for (const backup::Part& part : named.manifest ? named.manifest->parts : std::vector<backup::Part>{}) {
            of_sentinels_ = of_sentinels_ || part.kind == "sentinel";
            if (part.kind != "config") continue;
            TRY_ASSIGN(const std::string text, backup::text_of_part(named, part));
            saved_[part.name] = redis::directives_of_file(text);
            time_ = named.manifest->time;
        }
        if (!saved_.empty()) return {};
        return fail(ErrorCode::not_found,
                    fmt::format("the backup {} has no settings for {}", printable(options_.backup.front()),
                                printable(state().full_name())),
                    {}, Hint("backup list"));
    }

    Result<void> compare() {
        std::string without;
        const auto is_saved = [&](const std::string& name) {
            if (saved_.contains(name)) return true;
            without += (without.empty() ? "" : ", ") + name;
            return false;
        };
        TRY_ASSIGN(const auto nodes, nodes_to_set(context_, seen_, is_saved));
        if (nodes.empty()) {
            std::string has;
            for (const auto& [name, directives] : saved_) has += (has.empty() ? "" : ", ") + name;
            return fail(ErrorCode::not_found, "the backup has no settings for these nodes",
                        "it has settings for " + has);
        }
        if (!without.empty()) context_.output().note(fmt::format("not in the backup: {}", printable(without)));
        std::vector<fleet::Call> calls;
        for (const auto& [node, role] : nodes) calls.push_back({node, {{"CONFIG", "GET", "*"}}});
        const std::vector<fleet::Outcome> outcomes = context_.ask(calls);
        for (size_t i = 0; i < nodes.size(); i++) {
            TRY(outcomes[i].replies);
            TRY_ASSIGN(const Parameters now, redis::read_pairs(outcomes[i].replies->front(), "CONFIG"));
            add_differences(*nodes[i].node, nodes[i].role, now);
        }
        for (const std::string& name : wanted_)
            if (!seen_names_.contains(name))
                return fail(ErrorCode::not_found, fmt::format("the backup has no parameter {}", printable(name)),
                            redis::is_secret_parameter(name) ? "passwords are saved only with --with-secrets" : "",
                            Hint("backup show", "ID", "NODE"));
        return {};
    }

    void add_differences(const fleet::Node& node, redis::Role role, const Parameters& now) {
        for (const auto& [name, value] : saved_[node.name]) {
            seen_names_.insert(name);
            if (!wanted_.empty() && !wanted_.contains(name)) continue;
            const auto running = now.find(name);
            if (running == now.end() || redis::runs_with(name, running->second, value) == true) continue;
            // Named, it is meant.
            const bool left =
                std::ranges::find(kOfTheNode, name) != kOfTheNode.end() || redis::is_secret_parameter(name);
            if (left && wanted_.empty())
                left_alone_.insert(name);
            else
                changes_.push_back({&node, role, name, value, running->second});
        }
    }

    std::string plan_text() const {
        std::string text = fmt::format("{}: restore settings from backup {} taken at {}\n",
                                       place_text(state().full_name(), context_.kube_context()),
                                       printable(options_.backup.front()), printable(time_));
        for (const SettingChange& change : changes_)
            text +=
                fmt::format("  {} ({})  {}  {} -> {}\n", printable(change.node->name), redis::role_name(change.role),
                            printable(change.parameter), shown(change, change.before), shown(change, change.value));
        if (!left_alone_.empty())
            text += fmt::format("  settings that differ but are restored only if you name them: {}\n",
                                fmt::join(left_alone_, ", "));
        for (const std::string& note : notes_) text += "  " + printable(note) + '\n';
        return text;
    }

    static std::string shown(const SettingChange& change, const std::string& value) {
        return value.empty() ? "(empty)" : printable(shown_value(change.parameter, value));
    }

    // All else was set, and is kept.
    bool only_at_start() const {
        return set_.not_rewritten.empty() && set_.others.empty() &&
               std::ranges::all_of(changes_,
                                   [](const SettingChange& change) { return !change.error || change.only_at_start; });
    }

    Result<void> print(std::string_view outcome) {
        output::Document document("ConfigRestore", context_.kube_context());
        for (const SettingChange& change : changes_)
            if (change.error) document.add_error({state().full_name(), change.node->name, error_of(change)});
        for (const auto& [node, error] : set_.not_rewritten) document.add_error({state().full_name(), node, error});
        for (const Error& error : set_.others) document.add_error({state().full_name(), "", error});
        document.add_item(
            fields_of(config_restore_fields, state(), options_.backup.front(), outcome, notes_, left_alone_, changes_)
                .json);
        if (outcome != "planned" && outcome != "noop")
            document.add_table(tabulate(state().full_name(), restored_setting_fields, changes_));
        document.add_name(state().full_name());
        return context_.output().print(document);
    }

    static Error error_of(const SettingChange& change) {
        if (!change.only_at_start) return *change.error;
        return {ErrorCode::refused, fmt::format("{} accepts {} only at startup", change.node->name, change.parameter),
                change.error->message,
                "set it in the chart's values, the ConfigMap or redis.conf, and restart the server", "ONLY_AT_START"};
    }

    Context& context_;
    const RestoreConfigOptions& options_;
    std::set<std::string> wanted_, seen_names_, left_alone_;
    Observation seen_;
    std::map<std::string, redis::Directives> saved_;  // by node
    std::string time_;
    bool of_sentinels_ = false;  // the backup has settings of Sentinels
    std::vector<SettingChange> changes_;
    SettingsSet set_;
    std::vector<std::string> notes_;
};

}  // namespace

Result<SettingsRestored> restore_settings(Context& context, const RestoreConfigOptions& options) {
    return RestoreConfig(context, options).run();
}

void bind_restore_config(Spec& spec) {
    auto options = std::make_shared<RestoreConfigOptions>();
    spec.options = {backup_folder_option(options->dir),
                    decrypt_option(options->passphrase_file),
                    {"--rewrite", "",
                     "Also write the settings to the configuration files (CONFIG REWRITE); the default when they turn "
                     "persistence on",
                     &options->rewrite}};
    spec.positionals = {
        {"BACKUP", "Backup ID or manifest, or 'latest'", &options->backup, true},
        {"PARAMETER", "Parameters to restore (default: all that differ)", &options->parameters, false, true}};
    spec.examples = {"redisctl restore config 20261122T033000Z-1a2b3c4d --dir /var/backups/redis --dry-run",
                     "redisctl restore config 20261122T033000Z-1a2b3c4d maxmemory maxmemory-policy --node redis-0",
                     "redisctl restore config 20261122T033000Z-1a2b3c4d --rewrite --yes --json"};
    spec.obeys_node = true;
    spec.documents = {{"ConfigRestore", {schema_of<config_restore_fields>}}};
    spec.run = [options](Context& context) -> Result<ExitCode> {
        options->flags = context.globals().change;
        TRY_ASSIGN(const SettingsRestored restored, restore_settings(context, *options));
        return restored.exit;
    };
}

}  // namespace redisctl
