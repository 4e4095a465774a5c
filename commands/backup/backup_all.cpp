#include "backup/backup_objects.h"
#include "backup/backup_save.h"
#include "backup/backup_settings.h"
#include "backup/backup_source.h"
#include "backup/backup_writer.h"
#include "backup/encryption.h"
#include "base/input_text.h"
#include "base/text.h"
#include "commands/flags.h"
#include "session/command.h"
#include "session/look.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <memory>
#include <optional>

namespace redisctl {

namespace {

using backup::Manifest;
using redis::Passwords;

struct Contents {
    bool rdb, settings, objects;
    bool all() const { return rdb; }
};

struct BackupPartsOptions {
    std::string dir, retain, passphrase_file, from;
    bool with_secrets = false;
};

class BackupParts {
  public:
    BackupParts(Context& context, const BackupPartsOptions& options, Contents contents)
        : context_(context), options_(options), contents_(contents) {}

    Result<ExitCode> run() {
        TRY(read_options());
        TRY_ASSIGN(const Look seen, look_at_one(context_, "this backup works on one at a time"));
        TRY_ASSIGN(const NodeNames wanted, NodeNames::among(seen.found, {}, context_.globals().nodes));
        const fleet::Instance& instance = seen.found.inventory.instances.front();
        TRY_ASSIGN(backup::BackupWriter backup,
                   backup::BackupWriter::begin(options_.dir.empty() ? "." : options_.dir,
                                               begin_manifest(context_, instance, backup::new_id()), std::move(seal_)));
        TRY(add_parts(seen, wanted, backup));
        const bool whole = backup.manifest().missing.empty();
        // What is not whole takes the place of nothing.
        TRY_ASSIGN(Saved done, finish_backup(backup, whole ? static_cast<size_t>(retain_) : 0));
        done.why = why_;
        return print(done, instance);
    }

  private:
    Result<void> read_options() {
        TRY_ASSIGN(retain_, number_flag("--retain", options_.retain, 1, 0));
        if (contents_.objects && !contents_.all() && context_.globals().without_kubernetes())
            return fail(ErrorCode::not_found, "plain hosts have no Kubernetes objects",
                        "--host and --sentinel do not use Kubernetes", Hint("backup k8s", "-n", "NAMESPACE"));
        from_ = backup_from(options_.from);
        if (!options_.with_secrets) {
            if (options_.passphrase_file.empty()) return {};
            return fail(ErrorCode::usage, "--passphrase-file works only with --with-secrets",
                        "without it passwords are left out and nothing is encrypted", Hint::again("--with-secrets"));
        }
        if (options_.passphrase_file.empty())
            return fail(ErrorCode::usage, "--with-secrets needs a passphrase", "passwords are only written encrypted",
                        Hint::again("--passphrase-file", "FILE"));
        passwords_ = Passwords::kept;
        TRY_ASSIGN(std::string text, text_of_file(options_.passphrase_file));
        TRY_ASSIGN(seal_, backup::Encryptor::with(Secret(without_line_end(std::move(text)))));
        return {};
    }

    // With an RDB, what else fails is missing: the data are worth more than all the rest.
    Result<void> add_parts(const Look& seen, const NodeNames& wanted, backup::BackupWriter& backup) {
        if (contents_.rdb) {
            TRY_ASSIGN(const BackupSource source,
                       choose_source(seen.found.inventory.instances.front(), seen.pictures.front(), wanted,
                                     !context_.globals().nodes.empty(), from_));
            fleet::Waiting waiting = SaveSettings{}.waiting;
            if (context_.globals().timeout) waiting.end = Deadline::after(*context_.globals().timeout);
            TRY(add_rdb(context_, seen.found.inventory.instances.front(), source, waiting, backup));
            why_ = source.why;
        }
        if (contents_.settings) TRY(or_missing(add_settings(context_, seen, wanted, passwords_, backup)));
        if (contents_.objects && context_.in_kubernetes())
            TRY(or_missing(add_objects(context_, seen, passwords_, backup)));
        return {};
    }

    // Parts have noted what they could not read.
    Result<void> or_missing(Result<void> added) const {
        const bool fatal = !added && (!contents_.all() || added.error().code == ErrorCode::interrupted ||
                                      added.error().code == ErrorCode::io);
        return fatal ? added : Result<void>{};
    }

    Result<ExitCode> print(const Saved& done, const fleet::Instance& instance) {
        const Manifest& manifest = done.manifest;
        output::Document document("Backup", context_.kube_context());
        document.add_item(item_of(done));
        output::Table table{instance.full_name(), {{"PART"}, {"OF"}, {"SIZE"}, {"ENCRYPTED"}, {"FILE"}}, {}};
        const std::string folder = options_.dir.empty() ? "./" : options_.dir + "/";
        if (manifest.has_rdb()) {
            table.rows.push_back({"rdb", manifest.node, human_bytes(manifest.bytes), "no", done.path});
            document.add_name(done.path);
        }
        for (const backup::Part& part : manifest.parts) {
            table.rows.push_back(
                {part.kind, part.name, human_bytes(part.bytes), part.encrypted ? "yes" : "no", folder + part.file});
            document.add_name(folder + part.file);
        }
        document.add_table(std::move(table));
        for (const backup::Missing& missing : manifest.missing)
            document.add_error({instance.full_name(), "",
                                {ErrorCode::not_found, fmt::format("{} {} is not in the backup", missing.kind, missing.name),
                                 missing.why, {}, "PART_MISSING"}});
        if (done.not_deleted) document.add_error({instance.full_name(), "", *done.not_deleted});
        TRY(context_.output().print(document));
        return manifest.missing.empty() && !done.not_deleted ? ExitCode::ok : ExitCode::partial;
    }

    Context& context_;
    const BackupPartsOptions& options_;
    const Contents contents_;
    BackupFrom from_ = BackupFrom::best;
    int64_t retain_ = 0;
    std::string why_;  // the RDB is from that node
    Passwords passwords_ = Passwords::left_out;
    std::optional<backup::Encryptor> seal_;
};

void bind_backup_parts(Spec& spec, Contents contents) {
    auto options = std::make_shared<BackupPartsOptions>();
    spec.options = {
        backup_folder_option(options->dir),
        {"--with-secrets", "", "Include passwords, and encrypt all parts except the RDB; needs --passphrase-file",
         &options->with_secrets},
        {"--passphrase-file",
         "FILE",
         "File with the passphrase to encrypt with; it is needed again to decrypt",
         &options->passphrase_file,
         {},
         "file"},
        {"--retain", "N", "Then keep the newest N of this kind and instance in the folder, and delete older ones",
         &options->retain}};
    if (contents.rdb)
        spec.options.push_back({"--from",
                                "ROLE",
                                "Source of the RDB: a replica or the master (default: the freshest replica)",
                                &options->from,
                                {"replica", "master"}});
    spec.run = [options, contents](Context& context) { return BackupParts(context, *options, contents).run(); };
}

void bind_config(Spec& spec) {
    bind_backup_parts(spec, {false, true, false});
    spec.examples = {"redisctl backup config --dir /var/backups/redis --retain 7",
                     "redisctl backup config --instance redis --with-secrets --passphrase-file passphrase",
                     "redisctl backup config --host db1:6379"};
}

void bind_k8s(Spec& spec) {
    bind_backup_parts(spec, {false, false, true});
    spec.examples = {"redisctl backup k8s --dir /var/backups/redis",
                     "redisctl backup k8s --instance redis --with-secrets --passphrase-file passphrase"};
}

void bind_all(Spec& spec) {
    bind_backup_parts(spec, {true, true, true});
    spec.examples = {"redisctl backup all --dir /var/backups/redis --retain 7",
                     "redisctl backup all --instance redis --with-secrets --passphrase-file passphrase",
                     "redisctl backup all --host db1:6379"};
}

}  // namespace

extern const Command backup_config_command{
    "backup config", Group::look, "Back up the settings of every node and Sentinel as files, without passwords",
    Uses::target,    {},          bind_config,
    "Backup"};

extern const Command backup_k8s_command{"backup k8s",
                                        Group::look,
                                        "Export the instance's Kubernetes objects as manifests, without passwords",
                                        Uses::target,
                                        {"backup-k8s-resources"},
                                        bind_k8s,
                                        "Backup"};

extern const Command backup_all_command{
    "backup all", Group::look,     "Back up data, settings and Kubernetes objects under one ID",
    Uses::target, {"full-backup"}, bind_all,
    "Backup"};

}  // namespace redisctl
