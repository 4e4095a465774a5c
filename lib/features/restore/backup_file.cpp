#include "restore/backup_file.h"

#include "backup_store/check.h"
#include "backup_store/scan_warnings.h"
#include "base/text.h"
#include "redis/rdb_walk.h"
#include "storage/storage.h"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>

namespace redisctl {

namespace {

constexpr uint64_t type_and_footer = 1 + 2 + 8;
constexpr uint8_t module_value = 7;

class Survey final : public redis::RdbVisitor {
  public:
    explicit Survey(RestoreFile& file) : file_(file), types_(file.types) {}

    Result<void> key(const redis::RdbKey& key) override {
        RestoreFile::Database& database = file_.databases[key.database];
        is_live_ = false;
        type_ = key.type;
        file_.all_bytes += key_memory(key);
        if (!file_.selection.has(key)) {
            database.unselected++;
            return {};
        }
        is_live_ = !has_expired(key);
        (is_live_ ? database.live : database.expired)++;
        if (!is_live_) return {};
        file_.live_bytes += key_memory(key);
        if (file_.first_key.empty()) file_.first_key = key.name;
        name_.assign(key.name, 0, 200);
        database_ = key.database;
        if (key.type == module_value && file_.of_modules++ == 0) file_.first_of_module = key_text();
        types_.begin(key);
        meter_.begin(key.type);
        return {};
    }
    Result<void> value(std::string_view bytes) override {
        if (!is_live_) return {};
        meter_.add(bytes);
        types_.add(bytes);
        return {};
    }
    void value_size(const redis::RdbValueSize& size) override {
        memory_ = estimate_memory(type_, size);
        file_.all_bytes += memory_;
        if (is_live_) file_.live_bytes += memory_;
    }
    Result<void> value_ends() override {
        const uint64_t place = place_++;
        if (!is_live_) return {};
        types_.finish();
        const ValueCost cost = meter_.finish();
        if (cost.whole.bytes > held_at_most || cost.whole.stall > harmless_stall) {
            file_.large[place] = {key_text(), type_, cost, memory_};
        } else if (cost.whole.bytes + type_and_footer > file_.largest) {
            file_.largest = cost.whole.bytes + type_and_footer;
            file_.largest_key = key_text();
        }
        return {};
    }
    Result<void> function(std::string_view) override { return {}; }
    void module_data(uint64_t /*begin*/, uint64_t /*end*/) override { file_.has_module_data = true; }

  private:
    std::string key_text() const { return redisctl::key_text(name_, database_); }

    RestoreFile& file_;
    ValueMeter meter_;
    TypeSurvey types_;
    bool is_live_ = false;
    uint8_t type_ = 0;
    std::string name_;
    uint64_t database_ = 0, place_ = 0, memory_ = 0;
};

Error not_whole(const std::string& path, std::string cause, const std::string& way_out = {}) {
    return {ErrorCode::refused, fmt::format("{} cannot be restored", printable(path)), std::move(cause),
            way_out.empty() && path != storage::standard_stream ? Hint("backup verify", path) : way_out, "NOT_WHOLE"};
}

// Completes `facts`, which end at the first unknown type.
Result<RestoreFile> read_by_server(Context& context, const std::string& path, const std::string& checked_path,
                                   const std::string& server, const KeySelection& selection, redis::RdbFacts& facts) {
    Result<DumpedKeys> dumped = dump_keys(context, checked_path, facts, server);
    if (!dumped && dumped.error().code == ErrorCode::refused)
        return fail(not_whole(path,
                              fmt::format("redisctl cannot parse it ({}), and no local server could load it: {}",
                                          facts.not_counted, dumped.error().cause),
                              "specify a server that can read it: " + Hint::again("--server", "PATH")));
    TRY(dumped);
    RestoreFile file;
    file.selection = selection;
    file.dumped = std::make_shared<const DumpedKeys>(std::move(*dumped));
    Survey survey(file);
    TRY_ASSIGN(const redis::RdbFacts found, visit_keys(file, survey, [](uint64_t) {}));
    facts.version = file.dumped->format;
    facts.databases = found.databases;
    facts.functions = found.functions;
    facts.has_restore_record = found.has_restore_record;
    return file;
}

}  // namespace

RestoreFile::Database RestoreFile::total() const {
    Database sum;
    for (const auto& [number, database] : databases) {
        sum.live += database.live;
        sum.expired += database.expired;
        sum.unselected += database.unselected;
    }
    return sum;
}

uint64_t RestoreFile::highest_database() const {
    uint64_t highest = 0;
    for (const auto& [number, database] : databases)
        if (database.live + database.expired > 0) highest = number;
    return highest;
}

Result<RestoreFile> read_restore_file(Context& context, const backup::Named& named, const std::string& server,
                                      const KeySelection& selection) {
    if (named.manifest && !named.manifest->has_rdb())
        return fail(ErrorCode::not_found, fmt::format("backup {} contains no RDB", named.manifest->id),
                    fmt::format("it contains {}", named.manifest->contents()), Hint("backup list"));
    const auto needs_passphrase = [&] {
        return fail(ErrorCode::usage, fmt::format("{} is encrypted", printable(named.path)), {},
                    Hint::again("--passphrase-file", "FILE"));
    };
    if (named.manifest && named.manifest->encrypted && named.passphrase->file().empty()) return needs_passphrase();
    std::shared_ptr<backup::ScratchFile> copy;
    if (!named.is_private) {
        TRY_ASSIGN(auto scratch, backup::ScratchFile::create(backup::work_directory(context.environment())));
        copy = std::make_shared<backup::ScratchFile>(std::move(scratch));
    }
    const std::string checked_path = copy ? copy->path() : named.path;
    RestoreFile file;
    file.selection = selection;
    Survey survey(file);
    uint64_t plain_bytes = 0;
    TRY_ASSIGN(backup::Checked checked, backup::check_rdb(named, &survey, [&](std::string_view bytes) {
                   plain_bytes += bytes.size();
                   return copy ? copy->write(bytes) : Result<void>{};
               }));
    for (const backup::Check& check : checked.checks)
        if (check.has_failed() && check.name != backup::restorable_check)
            return fail(not_whole(named.path, fmt::format("{}: {}", check.name, check.value), check.hint));
    if (!checked.facts && !named.manifest) return needs_passphrase();
    if (!checked.facts) return fail(not_whole(named.path, "it is encrypted, but its manifest marks it as unencrypted"));
    redis::RdbFacts& facts = *checked.facts;
    if (!facts.not_counted.empty()) {
        const bool has_module_data = file.has_module_data;
        TRY_ASSIGN(file, read_by_server(context, named.path, checked_path, server, selection, facts));
        file.has_module_data = has_module_data;
    }
    file.path = named.path;
    file.checked_path = checked_path;
    file.copy = std::move(copy);
    file.manifest = named.manifest;
    file.scan = backup::scan_of(named.manifest, facts);
    file.facts = std::move(facts);
    file.bytes = plain_bytes;
    file.sha256 = std::move(checked.sha256);
    return file;
}

Result<void> check_by_server(Context& context, const backup::Named& named, const std::string& server,
                             backup::Checked& checked) {
    const auto failed = std::ranges::find_if(checked.checks, &backup::Check::has_failed);
    if (failed == checked.checks.end() || failed->name != backup::restorable_check) return {};
    if (!checked.facts || checked.facts->not_counted.empty()) return {};
    const Result<RestoreFile> read = read_restore_file(context, named, server);
    if (!read && read.error().code != ErrorCode::refused) return fail(read.error());
    redis::RdbFacts facts = read ? read->facts : *checked.facts;
    facts.not_counted.clear();
    const std::string why = read ? backup::why_not_restorable(facts) : read.error().cause + "; try --server PATH";
    failed->verdict = changes::verdict_if(why.empty());
    failed->value = why.empty()
                        ? fmt::format("can be restored only through a local server (test load: {} keys)", facts.keys())
                        : why;
    return {};
}

Result<redis::RdbFacts> visit_keys(const RestoreFile& file, redis::RdbVisitor& visitor,
                                   const std::function<void(uint64_t)>& progress) {
    DumpReader dumps(visitor, file.dumped ? file.dumped->format : 0);
    // The checksum of this private copy has already been verified.
    redis::RdbFacts facts;
    redis::rdb::Walk reader(facts, file.dumped ? &dumps : &visitor);
    uint64_t bytes = 0;
    TRY(storage::local_storage()->read(file.dumped ? file.dumped->path : file.checked_path,
                                       [&](std::string_view chunk) {
                                           bytes += chunk.size();
                                           return reader.feed(chunk).transform([&] { progress(bytes); });
                                       }));
    if (!reader.ended()) return fail(ErrorCode::io, fmt::format("the copy of {} is truncated", printable(file.path)));
    return facts;
}

bool has_expired(const redis::RdbKey& key, int64_t clock_ahead_ms) {
    return key.expires_at_ms && *key.expires_at_ms <= clock_ms() + clock_ahead_ms;
}

std::string key_text(std::string_view name, uint64_t database) {
    return fmt::format("{} in db{}", printable(name.substr(0, 200)), database);
}

int64_t clock_ms() {
    using std::chrono::system_clock;
    return std::chrono::duration_cast<Millis>(system_clock::now().time_since_epoch()).count();
}

}  // namespace redisctl
