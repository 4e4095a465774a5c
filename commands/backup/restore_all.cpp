#include "backup/backup_part.h"
#include "backup/redact_objects.h"
#include "backup_store/check.h"
#include "base/reasons.h"
#include "base/text.h"
#include "changes/executor/live_instance_client.h"
#include "commands/backup/restore_config.h"
#include "commands/backup/restore_flags.h"
#include "commands/command.h"
#include "commands/flags.h"
#include "observe/observe.h"
#include "runner/recheck.h"

#include <fmt/core.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <memory>

namespace redisctl {

namespace {

using backup::Named;
using backup::Part;

struct RestoreAllOptions {
    RestoreOptions restore;
    std::vector<std::string> what;
    bool rewrite = false;
};

// Each of what it needs before itself; the rest behind them.
constexpr std::array<std::string_view, 7> kAppliedFirst{
    "serviceaccounts", "roles", "rolebindings", "secrets", "configmaps", "persistentvolumeclaims", "services"};

std::vector<const Part*> parts_of(const backup::Manifest& manifest, std::string_view kind) {
    std::vector<const Part*> parts;
    for (const Part& part : manifest.parts)
        if (part.kind == kind) parts.push_back(&part);
    std::ranges::stable_sort(parts, {}, [](const Part* part) {
        return std::ranges::find(kAppliedFirst, part->name) - kAppliedFirst.begin();
    });
    return parts;
}

class RestoreAll {
  public:
    RestoreAll(Context& context, const RestoreAllOptions& options)
        : context_(context), options_(options), restore_(options.restore) {}

    // Both are planned and checked before anything is changed.
    Result<ExitCode> run() {
        TRY(check_restore_options(restore_));
        TRY_ASSIGN(named_, backup::find_backups(context_, options_.what.front(),
                                                {restore_.dir, restore_.passphrase_file, "rdb"}));
        context_.begin_operation("restore-all");
        TRY(find_instance());
        TRY(see_that_it_is_whole());
        no_settings_ = parts_of(manifest(), "config").empty();
        if (!json()) TRY(context_.output().write(plan_text()));
        TRY_ASSIGN(const ExitCode planned, do_both(true));
        if (planned != ExitCode::ok || context_.globals().change.dry_run) return planned;
        TRY(Console(context_).agree(
            instance_,
            {.warning = "The settings and keys in the backup will be written to this instance. ", .ns = ns_}));
        // Each part plans again, and would take a changed instance for the one that was confirmed.
        changes::LiveInstanceClient client(context_.loop(), context_.fleet(), seen_.state(), context_.client());
        changes::Plan plan;
        plan.command = "restore all";
        TRY(changes::recheck_state(client, seen_.state(), plan, true));
        return do_both(false);
    }

  private:
    bool json() const { return output::is_document(context_.output().settings().format); }
    const backup::Manifest& manifest() const { return *chosen_.manifest; }

    // Where there is none its objects come first, and those are for the user to apply.
    Result<void> find_instance() {
        Result<Observation> seen = observe::observe(context_, {observe::Depth::members, observe::Scope::one});
        if (!seen) {
            Error error = seen.error();
            const std::vector<std::string> lines = lines_to_apply(named_.front());
            // Several instances are not_found too, but discovery finds those.
            const bool is_absent = error.code == ErrorCode::not_found && !context_.find();
            if (is_absent && named_.size() == 1 && !lines.empty()) {
                error.cause += fmt::format(
                    "{}the backup contains the instance's Kubernetes objects: apply the missing ones in this order, "
                    "then run this command again",
                    error.cause.empty() ? "" : "; ");
                error.hint = fmt::format("{}", fmt::join(lines, "\n"));
            }
            return fail(std::move(error));
        }
        instance_ = seen->state().name;
        ns_ = seen->state().ns;
        full_name_ = seen->state().full_name();
        TRY_ASSIGN(chosen_, backup_of(context_, seen->state(), named_));
        seen_ = std::move(*seen);
        if (!chosen_.manifest_error.empty()) return fail(not_whole(chosen_.manifest_error));
        if (chosen_.manifest && chosen_.manifest->has_rdb()) return {};
        return fail(
            ErrorCode::not_found, fmt::format("{} has no data", printable(options_.what.front())),
            chosen_.manifest ? "it contains " + chosen_.manifest->contents() : "it was not created by `backup all`",
            Hint("restore config", options_.what.front()) + ", or " + Hint("backup list"));
    }

    // The RDB is read to its end by its own restore.
    Result<void> see_that_it_is_whole() {
        TRY_ASSIGN(const std::vector<backup::Check> checks, backup::check_parts(chosen_));
        for (const backup::Check& check : checks)
            if (check.has_failed() && check.name != backup::complete_check) return fail(not_whole(check.value));
        return {};
    }

    Error not_whole(const std::string& cause) const {
        return {ErrorCode::refused, "the backup does not match its manifest", cause,
                Hint("backup verify", options_.what.front()), "NOT_WHOLE"};
    }

    std::vector<std::string> lines_to_apply(const Named& named) const {
        std::vector<std::string> lines;
        if (!named.manifest) return lines;
        // Into the place that was named, and no other: the backup's own may be alive.
        const kube::Client* client = context_.client();
        const std::string ns = client && !client->config().ns.empty() ? client->config().ns : named.manifest->ns;
        for (const Part* part : parts_of(*named.manifest, "k8s")) {
            Hint show("backup show", named.manifest->id, part->name);
            if (ns != named.manifest->ns) show = show.with("--into", ns);
            if (part->encrypted)
                show = show.with("--passphrase-file",
                                 restore_.passphrase_file.empty() ? "FILE" : restore_.passphrase_file);
            // Applied as it is, a redacted object would make (hidden) the password.
            const std::vector<std::string> redacted = redacted_objects(backup::text_of_part(named, *part).value_or(""));
            if (redacted.empty())
                lines.push_back(show + " | " + Hint::kubectl("apply", "-f", "-"));
            else
                lines.push_back(fmt::format("{} > {}.json  # incomplete: fill in the passwords of {}, then apply it",
                                            show, printable(part->name), fmt::join(redacted, ", ")));
        }
        return lines;
    }

    std::string plan_text() const {
        std::string text = fmt::format("full restore of {} from backup {} taken at {}\n", printable(full_name_),
                                       manifest().id, manifest().time);
        const std::vector<std::string> lines = lines_to_apply(chosen_);
        if (!lines.empty()) text += "  objects   apply these yourself if they are missing or differ:\n";
        for (const std::string& line : lines) text += "            " + line + '\n';
        for (const backup::Missing& missing : manifest().missing)
            text +=
                fmt::format("  missing   {} {}: {}\n", missing.kind, printable(missing.name), printable(missing.why));
        return text;
    }

    // Both parts are shown as a dry run first, and then confirmed together.
    ChangeFlags flags_for(bool dry) const {
        return {.dry_run = dry, .step = context_.globals().change.step, .confirm = instance_};
    }

    // Where its nodes have other names, as in a system that was made anew, there is nothing to compare them with.
    Result<SettingsRestored> do_settings(bool dry) {
        if (no_settings_) return SettingsRestored{};
        RestoreConfigOptions config;
        config.backup = options_.what;
        config.chosen = chosen_;
        config.rewrite = options_.rewrite;
        config.flags = flags_for(dry);
        config.shown = !dry;
        if (context_.output().settings().format == output::Format::yaml) TRY(context_.output().write("---\n"));
        Result<SettingsRestored> restored = restore_settings(context_, config);
        if (restored) return restored;
        Error error = std::move(restored).error();
        if (error.code == ErrorCode::not_found && error.reason.empty()) {
            no_settings_ = true;
            context_.output().note("settings are not restored: " + printable(error.message));
            return SettingsRestored{};
        }
        if (error.reason == reasons::node_silent)
            error.hint =
                fmt::format("to restore only the data: {}; to restore the settings of the nodes that answer: {}",
                            Hint("restore rdb", options_.what.front()),
                            Hint("restore config", options_.what.front(), "--node", "NODE"));
        return fail(std::move(error));
    }

    Result<ExitCode> do_both(bool dry) {
        TRY_ASSIGN(const SettingsRestored settings, do_settings(dry));
        if (settings.exit != ExitCode::ok && !settings.only_at_start) {
            context_.output().note(
                "no keys were written, because restoring the settings failed; to restore only the data: " +
                Hint("restore rdb", options_.what.front()));
            return settings.exit;
        }
        Console console(context_);
        console.flags = flags_for(dry);
        console.shows_plan = dry;
        const auto fetch = [this](const RestorePlace&) { return Result<Named>(chosen_); };
        TRY_ASSIGN(const ExitCode exit, console.ended(restore_backup(context_, restore_, console, fetch)));
        return exit == ExitCode::ok && settings.only_at_start ? ExitCode::incomplete : exit;
    }

    Context& context_;
    const RestoreAllOptions& options_;
    RestoreOptions restore_;
    std::vector<Named> named_;
    Named chosen_;
    Observation seen_;
    std::string instance_, ns_, full_name_;
    bool no_settings_ = false;
};

}  // namespace

void bind_restore_all(Spec& spec) {
    auto options = std::make_shared<RestoreAllOptions>();
    options->restore.command = "restore all";
    spec.options = restore_options(options->restore);
    spec.options.push_back(resume_option(options->restore));
    spec.options.push_back({"--rewrite", "",
                            "Also write the settings to the servers' configuration files (CONFIG REWRITE); the default "
                            "when they turn persistence on",
                            &options->rewrite});
    spec.positionals = {
        {"BACKUP", "ID or manifest of a backup created by `backup all`, or 'latest'", &options->what, true}};
    spec.description =
        "Verifies the backup, shows the plan, and writes the keys to the running master.\n"
        "It refuses a master that already has keys, unless a flag says what should happen to them.";
    spec.examples = {"redisctl restore all 20261122T033000Z-1a2b3c4d --dir /var/backups/redis --dry-run",
                     "redisctl restore all 20261122T033000Z-1a2b3c4d --dir /var/backups/redis --replace-all",
                     "redisctl restore all 20261122T033000Z-1a2b3c4d --instance redis --confirm redis --json"};
    spec.run = [options](Context& context) { return RestoreAll(context, *options).run(); };
}

}  // namespace redisctl
