#include "backup_store/catalog.h"
#include "backup_store/identity.h"
#include "backup_store/manifest.h"
#include "backup_store/retention.h"
#include "base/sha256.h"
#include "tests/support/temp_dir.h"

#include <doctest/doctest.h>
#include <nlohmann/json.hpp>

#include <filesystem>
#include <fstream>
#include <string>

using namespace redisctl;
using namespace redisctl::backup;
using test::TempDir;

namespace {

Manifest example(const std::string& instance, const std::string& second) {
    Manifest manifest;
    manifest.id = "20261122T0330" + second + "Z-00000001";
    manifest.time = "2026-11-22T03:30:" + second + "Z";
    manifest.ns = "default";
    manifest.instance = instance;
    manifest.node = instance + "-1";
    manifest.identity = {"service"};
    manifest.role = "replica";
    manifest.keys = {{0, {12, 3}}, {15, {1, 0}}};
    manifest.checksum = "good";
    manifest.file = file_stem(manifest) + ".rdb";
    manifest.bytes = 3;
    manifest.sha256 = "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad";  // of "abc"
    return manifest;
}

void put(const std::string& path, const std::string& text) {
    std::ofstream(path, std::ios::binary) << text;
}

}  // namespace

TEST_CASE("a manifest is read as it was written") {
    const Manifest manifest = example("redis", "00");
    const auto again = parse_manifest(manifest_text(manifest));
    REQUIRE(again);
    CHECK(to_json(*again) == to_json(manifest));
    CHECK(again->keys == manifest.keys);
    CHECK(again->full_name() == "default/redis");
}

TEST_CASE("what is no manifest of ours, or names a file elsewhere, is none") {
    for (const char* text : {"", "[]", "{}", "{\"kind\":\"BackupManifest\"}", "{\"kind\":3}"}) {
        CAPTURE(text);
        CHECK(!parse_manifest(text));
    }
    for (const char* file : {"../dump.rdb", "/etc/passwd", ".hidden", ""}) {
        CAPTURE(file);
        Manifest manifest = example("redis", "00");
        manifest.file = file;
        CHECK(!parse_manifest(manifest_text(manifest)));
    }
}

TEST_CASE("a file's name holds nothing that a file system or a shell would take otherwise") {
    Manifest manifest = example("db1:6379", "00");
    CHECK(file_stem(manifest) == "default-db1_6379-20261122T033000Z-00000001");
    manifest.ns.clear();
    manifest.instance = "../a b";
    CHECK(file_stem(manifest) == "_.._a_b-20261122T033000Z-00000001");
}

TEST_CASE("the sum is that of sha256sum") {
    Sha256 sum;
    sum.add("a");
    sum.add("bc");
    CHECK(sum.hex() == "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
}

TEST_CASE("instances are told apart by more than their names") {
    Manifest a = example("redis", "00"), b = a;
    b.identity = {"pod-2", "service-2"};
    CHECK(compare_origin(a, b) == Origin::other);
    b.identity = {"pod-2", "service"};
    CHECK(compare_origin(a, b) == Origin::same);
    a.identity.clear();  // as older versions wrote it
    CHECK(compare_origin(a, b) == Origin::unknown);
    a.context = "another";
    CHECK(compare_origin(a, b) == Origin::other);
    a.run_id = b.run_id = "process";
    CHECK(compare_origin(a, b) == Origin::same);
}

TEST_CASE("only a whole backup of data counts as the newest") {
    const auto entry = [](const char* time, const char* file, std::string_view state) {
        CatalogEntry one;
        one.manifest.ns = "shop";
        one.manifest.instance = "redis";
        one.manifest.time = time;
        one.manifest.file = file;
        one.state = state;
        return one;
    };
    Catalog shelf;
    shelf.backups = {entry("1970-01-01T00:01:00Z", "a.rdb", "ok"), entry("1970-01-01T00:02:00Z", "b.rdb", "missing"),
                     entry("1970-01-01T00:03:00Z", "", "ok")};
    const Manifest instance = shelf.backups.back().manifest;
    CHECK(time_of_last_good(shelf, instance) == 60);
    shelf.backups.erase(shelf.backups.begin());
    CHECK(!time_of_last_good(shelf, instance));
}

TEST_CASE("only the same instance's older backups are more than are to be kept") {
    const TempDir dir;
    const std::string& folder = dir.path();
    for (const Manifest& manifest :
         {example("redis", "01"), example("redis", "03"), example("redis", "02"), example("other", "00")}) {
        put(folder + "/" + manifest.file, "abc");
        put(folder + "/" + manifest_name(manifest), manifest_text(manifest));
    }
    put(folder + "/foreign.json", "{\"kind\":\"Pod\"}");
    put(folder + "/broken.json", "{\"kind\":\"BackupManifest\"");
    const auto shelf = read_catalog(storage::local_storage(), folder);
    REQUIRE(shelf);
    CHECK(shelf->backups.size() == 4);
    CHECK(shelf->unreadable.size() == 1);
    const auto surplus = [&](const Manifest& newest, size_t count) {
        return plan_pruning(*shelf, newest, {count})->expired;
    };
    const auto old = surplus(example("redis", "03"), 2);
    REQUIRE(old.size() == 1);
    CHECK(old[0].manifest.time == "2026-11-22T03:30:01Z");
    CHECK(surplus(example("redis", "03"), 3).empty());
    CHECK(surplus(example("new", "03"), 1).empty());
    // Later backups belong to other runs.
    CHECK(surplus(example("redis", "01"), 1).empty());
    REQUIRE(remove(*shelf, old[0]));
    CHECK(!std::filesystem::exists(old[0].path));
    CHECK(!std::filesystem::exists(old[0].manifest_path));
    CHECK(read_catalog(storage::local_storage(), folder)->backups.size() == 3);
    CHECK(read_catalog(storage::local_storage(), folder + "/none").error().code == ErrorCode::not_found);
}
