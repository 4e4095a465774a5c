#include "restore/backup_file.h"

#include "backup/check.h"
#include "base/text.h"
#include "redis/rdb_reader.h"
#include "redis/rdb_version.h"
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
    explicit Survey(RestoreFile& file) : file_(file) {}

    Result<void> key(const redis::RdbKey& key) override {
        RestoreFile::Database& database = file_.databases[key.database];
        (is_over(key, now_) ? database.expired : database.live)++;
        if (key.expires_at_ms && *key.expires_at_ms <= now_) file_.has_expired_keys = true;
        if (file_.first_key.empty()) file_.first_key = key.name;
        name_.assign(key.name, 0, 200);
        database_ = key.database;
        if (key.type == module_value && file_.of_modules++ == 0) file_.first_of_module = key_text();
        if (key.type > file_.newest_type) {
            file_.newest_type = key.type;
            file_.key_of_newest_type = key_text();
        }
        length_ = 0;
        return {};
    }
    Result<void> value(std::string_view bytes) override {
        length_ += bytes.size();
        return {};
    }
    Result<void> value_ends() override {
        if (length_ > held_at_most) file_.large[place_] = length_;
        if (length_ + type_and_footer > file_.largest) {
            file_.largest = length_ + type_and_footer;
            file_.largest_key = key_text();
        }
        place_++;
        return {};
    }
    Result<void> function(std::string_view) override { return {}; }

  private:
    std::string key_text() const { return fmt::format("{} in db{}", printable(name_), database_); }

    RestoreFile& file_;
    const int64_t now_ = clock_ms();
    std::string name_;
    uint64_t database_ = 0, length_ = 0, place_ = 0;
};

Error not_whole(const std::string& path, std::string cause, const std::string& way_out = {}) {
    return {ErrorCode::refused, fmt::format("{} cannot be restored", printable(path)), std::move(cause),
            way_out.empty() && path != storage::standard_stream ? Hint("backup verify", path) : way_out, "NOT_WHOLE"};
}

// Completes `facts`, which end at the first unknown type.
Result<RestoreFile> read_by_server(Context& context, const std::string& path, const std::string& checked_path,
                                   const std::string& server, redis::RdbFacts& facts) {
    Result<DumpedKeys> dumped = dump_keys(context, checked_path, facts, server);
    if (!dumped && dumped.error().code == ErrorCode::refused)
        return fail(not_whole(path,
                              fmt::format("redisctl cannot parse it ({}), and no local server could load it: {}",
                                          facts.not_counted, dumped.error().cause),
                              "specify a server that can read it: " + Hint::again("--server", "PATH")));
    TRY(dumped);
    RestoreFile file;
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

int RestoreFile::payload_format() const {
    return redis::oldest_format_with(newest_type, facts.version);
}

Result<RestoreFile> read_restore_file(Context& context, const backup::Named& named, const std::string& server) {
    if (named.manifest && !named.manifest->has_rdb())
        return fail(ErrorCode::not_found, fmt::format("backup {} contains no RDB", named.manifest->id),
                    fmt::format("it contains {}", named.manifest->contents()), Hint("backup list"));
    if (named.manifest && named.manifest->encrypted && named.passphrase->file().empty())
        return fail(ErrorCode::usage, fmt::format("{} is encrypted", printable(named.path)), {},
                    Hint::again("--passphrase-file", "FILE"));
    std::shared_ptr<backup::ScratchFile> copy;
    if (!named.is_private) {
        TRY_ASSIGN(auto scratch, backup::ScratchFile::create(backup::work_directory(context.environment())));
        copy = std::make_shared<backup::ScratchFile>(std::move(scratch));
    }
    const std::string checked_path = copy ? copy->path() : named.path;
    RestoreFile file;
    Survey survey(file);
    uint64_t plain_bytes = 0;
    TRY_ASSIGN(backup::Checked checked, backup::check_rdb(named, &survey, [&](std::string_view bytes) {
                   plain_bytes += bytes.size();
                   return copy ? copy->write(bytes) : Result<void>{};
               }));
    for (const backup::Check& check : checked.checks)
        if (check.has_failed() && check.name != backup::restorable_check)
            return fail(not_whole(named.path, fmt::format("{}: {}", check.name, check.value), check.hint));
    if (!checked.facts) return fail(not_whole(named.path, "it is encrypted, but its manifest marks it as unencrypted"));
    redis::RdbFacts& facts = *checked.facts;
    if (!facts.not_counted.empty()) {
        TRY_ASSIGN(file, read_by_server(context, named.path, checked_path, server, facts));
    }
    file.path = named.path;
    file.checked_path = checked_path;
    file.copy = std::move(copy);
    file.manifest = named.manifest;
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
    DumpReader dumps(visitor);
    redis::RdbReader reader(file.dumped ? &dumps : &visitor);
    uint64_t bytes = 0;
    TRY(storage::local_storage()->read(file.dumped ? file.dumped->path : file.checked_path,
                                       [&](std::string_view chunk) {
                                           bytes += chunk.size();
                                           return reader.feed(chunk).map([&] { progress(bytes); });
                                       }));
    return reader.finish();
}

bool is_over(const redis::RdbKey& key, int64_t now_ms) {
    return key.name == "redisctl:lock" || key.name == "redisctl:switch" || key.name == redis::restore_record_key ||
           (key.expires_at_ms && *key.expires_at_ms <= now_ms);
}

int64_t clock_ms() {
    using std::chrono::system_clock;
    return std::chrono::duration_cast<Millis>(system_clock::now().time_since_epoch()).count();
}

}  // namespace redisctl
