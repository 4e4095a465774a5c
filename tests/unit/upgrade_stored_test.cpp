// What redisctl of 97d5470 stored, and what later ones make of it: each member is read, and stands in what they write.
#include "backup_store/manifest.h"
#include "backup_store/snapshot_note.h"
#include "changes/plan/journal.h"
#include "upgrade/record.h"

#include <doctest/doctest.h>
#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>

using namespace redisctl;
using Json = nlohmann::ordered_json;

namespace {

const std::filesystem::path stored = std::filesystem::path(REDISCTL_SOURCES) / "tests" / "stored" / "97d5470";

std::string text_of(const std::filesystem::path& path) {
    std::ifstream file(path);
    REQUIRE(file);
    return {std::istreambuf_iterator<char>(file), {}};
}

// Later versions may add members. An empty text: all of `old` is in `now`.
std::string lost(const Json& old, const Json& now) {
    if (old.is_object() && now.is_object()) {
        for (const auto& [name, value] : old.items())
            if (std::string in = now.contains(name) ? lost(value, now[name]) : "."; !in.empty())
                return fmt::format("/{}{}", name, in);
        return {};
    }
    if (old.is_array() && now.is_array() && old.size() == now.size()) {
        for (size_t i = 0; i < old.size(); i++)
            if (std::string in = lost(old[i], now[i]); !in.empty()) return fmt::format("/{}{}", i, in);
        return {};
    }
    return old == now ? "" : ".";
}

}  // namespace

TEST_CASE("A journal of 97d5470 is read whole") {
    const std::string path = stored / "091ad0ae687d.jsonl";
    const Result<changes::Recorded> recorded = changes::read_journal(path);
    REQUIRE(recorded);
    CHECK(changes::is_left(*recorded));
    CHECK(recorded->last_step == "park");
    const auto records = changes::read_records(path);
    REQUIRE(records);
    Json plan = records->front()["plan"];
    // Displayed text, which is not read back but made from the step.
    for (const size_t step : {size_t{3}, size_t{5}})
        plan["steps"][step]["action"]["commands"][0] =
            "wait at most 3000 ms until 127.0.0.1:27312 has applied all writes from 127.0.0.1:27311";
    CHECK(lost(plan, to_json(recorded->plan)) == "");
}

TEST_CASE("A manifest of 97d5470 is read whole") {
    const std::string text = text_of(stored / "manifest.json");
    const Result<backup::Manifest> manifest = backup::parse_manifest(text);
    REQUIRE(manifest);
    Json old = Json::parse(text);
    old.erase("redisctl");  // the version that writes it
    CHECK(lost(old, Json::parse(manifest_text(*manifest))) == "");
}

TEST_CASE("The record of an upgrade by 97d5470 is found and read") {
    // Journals lie in redisctl/ops of the state's folder.
    const std::filesystem::path state = std::filesystem::temp_directory_path() / "redisctl-stored-test";
    std::filesystem::create_directories(state / "redisctl" / "ops");
    std::filesystem::copy_file(stored / "upgrade-0123456789ab.json",
                               state / "redisctl" / "ops" / "upgrade-0123456789ab.json",
                               std::filesystem::copy_options::overwrite_existing);
    const Environment environment = [&](const char* name) {
        return std::string(name) == "XDG_STATE_HOME" ? std::optional(state.string()) : std::nullopt;
    };
    changes::SystemId system{"staging", "shop", "orders", {}};
    system.identity = {"uid"};
    const auto record = find_record(environment, system);
    system.context = "production";
    CHECK(!find_record(environment, system));
    std::filesystem::remove_all(state);
    REQUIRE(record);
    REQUIRE(record->sets.size() == 1);
    CHECK(record->sets[0].image == "docker.io/library/redis:7.0.15");
    CHECK(record->before.keys.size() == 3);
}

TEST_CASE("The annotation of an upgrade that 97d5470 began is read, and written alike") {
    const std::string note =
        R"({"operation":"0123456789ab","container":"redis","image":"redis:7.0.15","strategy":{"type":"OnDelete"},)"
        R"("server":"redis","version":"7.0.15"})";
    const Result<kube::PreviousSet> previous = kube::read_note("orders", note);
    REQUIRE(previous);
    CHECK(previous->set == "orders");
    CHECK(note_of(*previous) == note);
}

TEST_CASE("The annotations of a VolumeSnapshot by 97d5470 are read, and written alike") {
    kube::VolumeSnapshot snapshot;
    snapshot.meta.annotations = {{"redisctl.io/operation", "0123456789ab"},
                                 {"redisctl.io/instance", "orders"},
                                 {"redisctl.io/node", "orders-1"},
                                 {"redisctl.io/role", "replica"},
                                 {"redisctl.io/server", "redis"},
                                 {"redisctl.io/server-version", "7.0.15"},
                                 {"redisctl.io/replid", "954454ab"},
                                 {"redisctl.io/offset", "316061"},
                                 {"redisctl.io/keys", "db0=471,db3=1"},
                                 {"redisctl.io/saved", "2026-12-18T16:25:55Z"},
                                 {"redisctl.io/appendonly", "yes"},
                                 {"redisctl.io/image", "redis:7.0.15"},
                                 {"redisctl.io/mount-path", "/data"},
                                 {"redisctl.io/sub-path", "orders"},
                                 {"redisctl.io/dir", "/data"},
                                 {"redisctl.io/dbfilename", "dump.rdb"},
                                 {"redisctl.io/databases", "16"},
                                 {"redisctl.io/appendfilename", "appendonly.aof"},
                                 {"redisctl.io/appenddirname", "appendonlydir"}};
    const SnapshotNote note = note_of(snapshot);
    CHECK(count_keys(note) == 472);
    CHECK(annotations_of(note) == snapshot.meta.annotations);
}
