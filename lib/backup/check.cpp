#include "backup/check.h"

#include "backup/chunk_reader.h"
#include "base/reasons.h"
#include "base/sha256.h"
#include "base/shell_words.h"
#include "redis/command_stream.h"
#include "redis/rdb_reader.h"

#include <fmt/core.h>

#include <algorithm>

namespace redisctl::backup {

namespace {

std::string sentence(const Error& error) {
    return error.cause.empty() ? error.message : fmt::format("{}: {}", error.message, error.cause);
}

std::string counted(const std::map<uint64_t, redis::RdbDatabase>& databases) {
    std::string text;
    for (const auto& [number, database] : databases)
        text += fmt::format("{}db{} {}", text.empty() ? "" : ", ", number, database.keys);
    return text.empty() ? "no keys" : text;
}

Check keys_check(const redis::RdbFacts& facts, const std::optional<Manifest>& manifest) {
    if (!facts.not_counted.empty()) return {"keys", changes::Verdict::unknown, "", "not counted: " + facts.not_counted};
    const std::string now = counted(facts.databases);
    if (!manifest) return {"keys", changes::Verdict::unknown, "", now + "; there is no manifest to compare with"};
    if (!manifest->keys) return {"keys", changes::Verdict::unknown, "", now + "; the manifest has no count"};
    const bool same = *manifest->keys == facts.databases;
    return {"keys", changes::verdict_if(same), "",
            same ? now : fmt::format("{}, but the manifest says {}", now, counted(*manifest->keys))};
}

// Whole commands, as many as the manifest says, and every transaction to its end.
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
        return {"commands", changes::verdict_if(commands_ == wanted), "",
                commands_ == wanted ? fmt::format("{}, all complete", commands_)
                                    : fmt::format("{}, but the manifest says {}", commands_, wanted)};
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

Result<Check> part_check(const std::string& path, const Part& part, Counted* counted) {
    const std::string what = fmt::format("{} {}", part.kind, part.name);
    Sha256 sha256;
    uint64_t bytes = 0;
    const auto consume = [&](std::string_view chunk) -> Result<void> {
        bytes += chunk.size();
        sha256.add(chunk);
        if (counted) counted->add(chunk);
        return {};
    };
    Result<ChunkReader> file = ChunkReader::open(path);
    if (const Result<void> read = file ? file->for_each(consume) : fail(file.error()); !read) {
        if (read.error().code == ErrorCode::interrupted) return fail(read.error());
        return Check{"part", changes::Verdict::block, "", fmt::format("{}: {}", what, sentence(read.error()))};
    }
    const std::string sum = sha256.hex();
    if (sum != part.sha256)
        return Check{"part", changes::Verdict::block, "",
                     fmt::format("{}: {} bytes with sha256 {}, but the manifest says {} bytes, {}", what, bytes, sum,
                                 part.bytes, part.sha256)};
    return Check{"part", changes::Verdict::ok, "",
                 fmt::format("{}: {} bytes{}", what, bytes, part.encrypted ? ", encrypted" : "")};
}

}  // namespace

std::string why_not_restorable(const redis::RdbFacts& facts) {
    if (facts.has_restore_record)
        return "it has only a part of the data, because a restore of the instance was running or had been interrupted";
    if (facts.not_counted.empty()) return {};
    return fmt::format("redisctl cannot parse it ({}), so a restore needs a local server that can", facts.not_counted);
}

bool Checked::whole() const {
    return std::none_of(checks.begin(), checks.end(), [](const Check& check) { return check.has_failed(); });
}

Result<Checked> check_rdb(const std::string& path, const std::optional<Manifest>& manifest,
                          redis::RdbVisitor* visitor) {
    TRY_ASSIGN(ChunkReader file, ChunkReader::open(path));
    Checked checked;
    Sha256 sha256;
    redis::RdbReader reader(visitor);
    Result<void> fed;
    // A broken RDB is still read to its end, because the SHA-256 covers the whole file.
    TRY(file.for_each([&](std::string_view chunk) -> Result<void> {
        checked.bytes += chunk.size();
        sha256.add(chunk);
        if (fed) fed = reader.feed(chunk);
        return {};
    }));
    checked.sha256 = sha256.hex();
    std::vector<Check>& checks = checked.checks;
    if (manifest) {
        const bool same_size = checked.bytes == manifest->bytes;
        checks.push_back({"size", changes::verdict_if(same_size), "",
                          same_size
                              ? fmt::format("{} bytes", checked.bytes)
                              : fmt::format("{} bytes, but the manifest says {}", checked.bytes, manifest->bytes)});
        const bool same_sum = checked.sha256 == manifest->sha256;
        checks.push_back({"sha256", changes::verdict_if(same_sum), "",
                          same_sum ? checked.sha256
                                   : fmt::format("{}, but the manifest says {}", checked.sha256, manifest->sha256)});
    } else {
        checks.push_back(
            {"sha256", changes::Verdict::unknown, "", checked.sha256 + "; there is no manifest to compare with"});
    }
    Result<redis::RdbFacts> parsed = fed ? reader.finish() : fail(fed.error());
    if (!parsed) {
        const Error& error = parsed.error();
        checks.push_back({error.reason == reasons::rdb_checksum ? "checksum" : "rdb", changes::Verdict::block, "",
                          sentence(error), "",
                          error.reason == reasons::rdb_compressed ? "gunzip --keep " + shell_word(path) : ""});
        return checked;
    }
    const redis::RdbFacts& facts = checked.facts.emplace(std::move(*parsed));
    checks.push_back({"rdb", changes::Verdict::ok, "", fmt::format("format {}, complete", facts.version)});
    if (facts.checksum == redis::RdbChecksum::good)
        checks.push_back({"checksum", changes::Verdict::ok, "", "its own checksum matches"});
    else
        checks.push_back({"checksum", changes::Verdict::unknown, "", "it has none (rdbchecksum no)"});
    checks.push_back(keys_check(facts, manifest));
    if (const std::string why = why_not_restorable(facts); !why.empty())
        checks.push_back({restorable_check, changes::Verdict::block, "", why});
    return checked;
}

Result<std::vector<Check>> check_parts(const std::string& folder, const Manifest& manifest) {
    std::vector<Check> checks;
    for (const Part& part : manifest.parts) {
        std::optional<Counted> counted;
        if (part.kind == aof_kind && part.name == aof_incr) counted.emplace();
        TRY_ASSIGN(Check check, part_check(folder + "/" + part.file, part, counted ? &*counted : nullptr));
        checks.push_back(std::move(check));
        if (counted) checks.push_back(counted->check(manifest));
    }
    for (const Missing& missing : manifest.missing)
        checks.push_back({complete_check, changes::Verdict::block, "",
                          fmt::format("{} {} is missing: {}", missing.kind, missing.name, missing.why)});
    return checks;
}

}  // namespace redisctl::backup
