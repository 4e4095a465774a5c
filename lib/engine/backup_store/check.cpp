#include "backup_store/check.h"

#include "base/reasons.h"
#include "redis/command_stream.h"
#include "redis/rdb_reader.h"
#include "storage/file.h"

#include <fmt/core.h>

#include <algorithm>

namespace redisctl::backup {

namespace {

std::string sentence(const Error& error) {
    return error.cause.empty() ? error.message : fmt::format("{}: {}", error.message, error.cause);
}

std::string key_counts_text(const std::map<uint64_t, redis::RdbDatabase>& databases) {
    std::string text;
    for (const auto& [number, database] : databases)
        text += fmt::format("{}db{} {}", text.empty() ? "" : ", ", number, database.keys);
    return text.empty() ? "no keys" : text;
}

// Compares a value of the file with that of its manifest.
Check manifest_check(const char* name, bool same, const std::string& found, const std::string& expected) {
    return {name, changes::verdict_if(same), "",
            same ? found : fmt::format("{}, but the manifest has {}", found, expected)};
}

Check broken_rdb_check(const Error& error) {
    const char* name = error.reason == reasons::rdb_checksum ? "checksum" : "rdb";
    return {name, changes::Verdict::block, "", sentence(error), "", error.hint};
}

Check keys_check(const redis::RdbFacts& facts, const std::optional<Manifest>& manifest) {
    if (!facts.not_counted.empty()) return {"keys", changes::Verdict::unknown, "", "not counted: " + facts.not_counted};
    const std::string now = key_counts_text(facts.databases);
    if (!manifest) return {"keys", changes::Verdict::unknown, "", now + "; there is no manifest to compare with"};
    if (!manifest->keys) return {"keys", changes::Verdict::unknown, "", now + "; the manifest has no key count"};
    return manifest_check("keys", *manifest->keys == facts.databases, now, key_counts_text(*manifest->keys));
}

// Checks that all commands and transactions are complete, and that the command count matches the manifest.
class Counted final : private redis::CommandVisitor {
  public:
    void add(std::string_view bytes) {
        if (read_) read_ = stream_.feed(bytes);
    }

    Check check(const Manifest& manifest) const {
        if (!read_) return {"commands", changes::Verdict::block, "", sentence(read_.error())};
        if (!stream_.between_commands())
            return {"commands", changes::Verdict::block, "", "it ends in the middle of a command"};
        if (in_transaction_) return {"commands", changes::Verdict::block, "", "it ends in the middle of a transaction"};
        const uint64_t wanted = manifest.aof ? manifest.aof->commands : commands_;
        if (commands_ == wanted) return {"commands", changes::Verdict::ok, "", fmt::format("{}, all complete", wanted)};
        return manifest_check("commands", false, std::to_string(commands_), std::to_string(wanted));
    }

  private:
    Result<void> command(std::string_view name) override {
        commands_++;
        if (name == "MULTI") in_transaction_ = true;
        if (name == "EXEC" || name == "DISCARD") in_transaction_ = false;
        return {};
    }
    Result<void> bytes(std::string_view) override { return {}; }
    Result<void> ends() override { return {}; }

    redis::CommandStream stream_{*this};
    Result<void> read_;
    uint64_t commands_ = 0;
    bool in_transaction_ = false;
};

// A wrong passphrase says nothing about the file, unless the manifest shows that the file is damaged.
Result<void> passphrase_error(const storage::FileRead& file, bool is_damaged) {
    const bool is_one = file.undecoded && !is_damaged && file.undecoded->reason != reasons::damaged &&
                        file.undecoded->reason != storage::no_passphrase;
    return is_one ? fail(*file.undecoded) : Result<void>{};
}

// `commands` continues through all segments, and is reset if one cannot be decoded.
Result<void> check_part(const Named& backup, const Part& part, std::optional<Counted>& commands,
                        std::vector<Check>& checks) {
    const std::string what = fmt::format("{} {}", part.kind, part.name);
    const bool has_commands = commands && part.kind == aof_kind && part.name == aof_incr;
    const auto consume = [&](std::string_view chunk) -> Result<void> {
        if (has_commands) commands->add(chunk);
        return {};
    };
    const Result<storage::FileRead> file =
        storage::read_file(*backup.store, storage::join(backup.folder(), part.file), *backup.passphrase, consume);
    if (!file) {
        if (file.error().code != ErrorCode::not_found) return fail(file.error());
        if (has_commands) commands.reset();
        checks.push_back({"part", changes::Verdict::block, "", fmt::format("{}: {}", what, sentence(file.error()))});
        return {};
    }
    const storage::Digest& stored = file->stored;
    const bool is_same = stored.sha256 == part.sha256;
    TRY(passphrase_error(*file, !is_same));
    checks.push_back({"part", changes::verdict_if(is_same), "",
                      is_same ? fmt::format("{}: {} bytes{}", what, stored.bytes, part.encrypted ? ", encrypted" : "")
                              : fmt::format("{}: {} bytes with sha256 {}, but the manifest has {} bytes, {}", what,
                                            stored.bytes, stored.sha256, part.bytes, part.sha256)});
    if (has_commands && file->undecoded) commands.reset();
    return {};
}

}  // namespace

std::string why_not_restorable(const redis::RdbFacts& facts) {
    if (facts.has_restore_record)
        return "it contains only part of the data, because it was taken during an unfinished restore of the instance";
    if (facts.not_counted.empty()) return {};
    return fmt::format("redisctl cannot parse it ({}), so a restore needs a local server that can load it",
                       facts.not_counted);
}

bool Checked::whole() const {
    return std::ranges::none_of(checks, &Check::has_failed);
}

Result<Checked> check_rdb(const Named& backup, redis::RdbVisitor* visitor, const storage::Consumer& copy) {
    Checked checked;
    TRY(backup.readable());
    if (!backup.manifest_error.empty()) {
        checked.checks.push_back({"manifest", changes::Verdict::block, "", backup.manifest_error, "",
                                  "to use the backup's RDB anyway, copy the RDB file to another directory"});
        return checked;
    }
    const std::optional<Manifest>& manifest = backup.manifest;
    redis::RdbReader reader(visitor);
    Result<void> fed;
    // With a manifest, a broken RDB is still read to its end, because the SHA-256 covers the whole file.
    const auto consume = [&](std::string_view chunk) {
        if (fed) fed = reader.feed(chunk);
        if (!fed) return manifest ? Result<void>{} : fed;
        return copy ? copy(chunk) : Result<void>{};
    };
    const Result<storage::FileRead> read = storage::read_file(*backup.store, backup.path, *backup.passphrase, consume);
    if (!fed && !manifest) {
        checked.checks.push_back(broken_rdb_check(fed.error()));
        return checked;
    }
    TRY(read);
    const storage::FileRead& file = *read;
    TRY(passphrase_error(file, manifest && file.stored.sha256 != manifest->sha256));
    checked.bytes = file.stored.bytes;
    checked.sha256 = file.stored.sha256;
    std::vector<Check>& checks = checked.checks;
    if (manifest) {
        checks.push_back(manifest_check("size", checked.bytes == manifest->bytes,
                                        fmt::format("{} bytes", checked.bytes), std::to_string(manifest->bytes)));
        checks.push_back(
            manifest_check("sha256", checked.sha256 == manifest->sha256, checked.sha256, manifest->sha256));
    } else {
        checks.push_back(
            {"sha256", changes::Verdict::unknown, "", checked.sha256 + "; there is no manifest to compare with"});
    }
    if (file.undecoded && file.undecoded->reason == storage::no_passphrase) {
        if (!manifest) return fail(*file.undecoded);
        checks.push_back(
            {"rdb", changes::Verdict::unknown, "", "it is encrypted; use --passphrase-file to check its content"});
        if (!manifest->not_restorable.empty())
            checks.push_back({restorable_check, changes::Verdict::block, "", manifest->not_restorable});
        return checked;
    }
    if (file.undecoded) fed = fail(*file.undecoded);
    Result<redis::RdbFacts> parsed = fed ? reader.finish() : fail(fed.error());
    if (!parsed) {
        checks.push_back(broken_rdb_check(parsed.error()));
        return checked;
    }
    const redis::RdbFacts& facts = checked.facts.emplace(std::move(*parsed));
    checks.push_back({"rdb", changes::Verdict::ok, "", fmt::format("format {}, complete", facts.version)});
    if (facts.checksum == redis::RdbChecksum::good)
        checks.push_back({"checksum", changes::Verdict::ok, "", "the RDB checksum matches"});
    else
        checks.push_back({"checksum", changes::Verdict::unknown, "", "the RDB has no checksum (rdbchecksum no)"});
    checks.push_back(keys_check(facts, manifest));
    if (const std::string why = why_not_restorable(facts); !why.empty())
        checks.push_back({restorable_check, changes::Verdict::block, "", why});
    return checked;
}

Result<std::vector<Check>> check_parts(const Named& backup) {
    std::vector<Check> checks;
    std::optional<Counted> commands;
    if (backup.manifest->aof) commands.emplace();
    for (const Part& part : backup.manifest->parts) TRY(check_part(backup, part, commands, checks));
    if (commands) checks.push_back(commands->check(*backup.manifest));
    for (const Missing& missing : backup.manifest->missing)
        checks.push_back({complete_check, changes::Verdict::block, "",
                          fmt::format("{} {} is missing: {}", missing.kind, missing.name, missing.why)});
    return checks;
}

}  // namespace redisctl::backup
