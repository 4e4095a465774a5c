#include "backup_store/catalog.h"
#include "backup_store/manifest.h"
#include "backup_store/retention.h"
#include "base/sha256.h"
#include "base/text.h"
#include "storage/storage.h"

#include <doctest/doctest.h>
#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <set>
#include <string>
#include <vector>

using namespace redisctl;
using namespace redisctl::backup;

namespace {

// One directory in memory, whose reads fail at random.
class FlakyStorage final : public storage::Storage {
  public:
    explicit FlakyStorage(unsigned seed) : random_(seed) {}

    Result<std::vector<storage::Entry>> list(const std::string& /*directory*/) override {
        std::vector<storage::Entry> entries;
        entries.reserve(files.size());
        for (const auto& [name, content] : files) entries.push_back({name, false, content.size()});
        return entries;
    }
    Result<void> read(const std::string& path, const storage::Consumer& consume) override {
        const auto file = files.find(storage::name_of(path));
        if (file == files.end()) return fail(ErrorCode::not_found, "gone");
        if (random_() % 40 == 0) return fail(ErrorCode::interrupted, "interrupted");
        if (random_() % 5 == 0) return fail(random_() % 2 == 0 ? ErrorCode::io : ErrorCode::forbidden, "injected");
        return consume(file->second);
    }
    Result<std::unique_ptr<storage::Upload>> create(const std::string& /*directory*/,
                                                    const std::string& /*name*/) override {
        return fail(ErrorCode::internal, "retention creates nothing");
    }
    Result<void> remove(const std::string& /*directory*/, const std::string& name) override {
        files.erase(name);
        return {};
    }
    Result<void> check_writable(const std::string& /*directory*/) override { return {}; }

    std::map<std::string, std::string> files;

  private:
    std::mt19937 random_;
};

Manifest stored_backup(FlakyStorage& store, int64_t second, int number, uint64_t keys) {
    Manifest manifest;
    manifest.id = fmt::format("20260101T000000Z-{:08x}", number);
    manifest.time = rfc3339(second);
    manifest.instance = "redis";
    manifest.identity = {"host"};
    manifest.keys = {{0, {keys, 0}}};
    manifest.file = file_stem(manifest) + ".rdb";
    manifest.bytes = 4;
    manifest.sha256 = sha256_of("good");
    store.files[manifest.file] = "good";
    store.files[manifest_name(manifest)] = manifest_text(manifest);
    return manifest;
}

// A run lists, plans, and deletes one backup at a time. Other runs proceed between these steps.
struct PruningRun {
    Manifest own;
    Retention retention;
    std::optional<Catalog> catalog = {};
    std::optional<Pruning> pruning = {};

    // False when it has ended.
    bool step(const std::shared_ptr<FlakyStorage>& store, int& deleted) {
        if (!catalog) {
            if (Result<Catalog> read = read_catalog(store, "d")) catalog = *read;
            return catalog.has_value();
        }
        if (!pruning) {
            if (Result<Pruning> planned = plan_pruning(*catalog, own, retention)) pruning = *planned;
            return pruning.has_value();
        }
        if (pruning->expired.empty()) return false;
        REQUIRE(remove(*catalog, pruning->expired.front()));
        pruning->expired.erase(pruning->expired.begin());
        deleted++;
        return true;
    }
};

}  // namespace

TEST_CASE("the newest good backup and the last full one survive read errors, damage and concurrent runs") {
    int deleted = 0;
    for (unsigned seed = 0; seed < 150; seed++) {
        CAPTURE(seed);
        std::mt19937 random(seed);
        const auto store = std::make_shared<FlakyStorage>(seed);
        std::string newest_good, last_full;
        std::vector<PruningRun> runs;
        int64_t second = 1'000;
        for (int number = 0; number < 10 || !runs.empty();) {
            if (number < 10 && (runs.empty() || random() % 4 == 0)) {
                second += static_cast<int64_t>(random() % 2);
                const bool is_full = number == 0 || random() % 3 == 0;
                const Manifest made = stored_backup(*store, second, number++, is_full ? 1'000 : 0);
                // A run trusts the backup that it has just written, so only those without a run are damaged.
                if (number > 1 && random() % 5 == 0) {
                    store->files[made.file] = "evil";
                    continue;
                }
                newest_good = made.file;
                if (is_full) last_full = made.file;
                Retention retention{random() % 3};
                if (retention.count == 0 || random() % 3 == 0) retention.age = Millis(1'000);
                runs.push_back({made, retention});
                continue;
            }
            const auto run = runs.begin() + static_cast<long>(random() % runs.size());
            if (!run->step(store, deleted)) runs.erase(run);
            REQUIRE(store->files.contains(newest_good));
            REQUIRE(store->files.contains(last_full));
        }
    }
    CHECK(deleted > 150);
}

TEST_CASE("a recording that may be running is kept, and one that was abandoned expires") {
    const auto store = std::make_shared<FlakyStorage>(0);
    Catalog catalog{store, "d", {}, {}, {}};
    for (const int64_t last_commit : {2'000, 99'990}) {
        CatalogEntry& entry = catalog.backups.emplace_back();
        entry.manifest = stored_backup(*store, 1'000, static_cast<int>(last_commit), 1);
        entry.manifest.aof = Aof{.time = rfc3339(last_commit), .ended = "open"};
    }
    Manifest newest = stored_backup(*store, 100'000, 1, 1);
    newest.aof = Aof{.time = newest.time, .ended = "duration"};
    const std::vector<CatalogEntry> expired = plan_pruning(catalog, newest, {1})->expired;
    REQUIRE(expired.size() == 1);
    CHECK(expired[0].manifest.aof->time == rfc3339(2'000));
}

TEST_CASE("a backup that appeared after the run began is kept") {
    const auto store = std::make_shared<FlakyStorage>(0);
    Catalog catalog{store, "d", {}, {}, {}};
    for (const int number : {1, 2}) catalog.backups.emplace_back().manifest = stored_backup(*store, 1'000, number, 1);
    const Manifest& earlier = catalog.backups.front().manifest;
    const Retention retention{.count = 1, .files_before = std::set{manifest_name(earlier)}};
    const Manifest newest = stored_backup(*store, 1'001, 3, 1);
    const std::vector<CatalogEntry> expired = plan_pruning(catalog, newest, retention)->expired;
    REQUIRE(expired.size() == 1);
    CHECK(expired[0].manifest.id == earlier.id);
}
