#include "backup_store/manifest.h"
#include "base/json_values.h"

#include <doctest/doctest.h>

#include <fstream>
#include <random>
#include <string>

using namespace redisctl;

namespace {

Json example_manifest(const char* name) {
    return Json::parse(std::ifstream(std::string(REDISCTL_SOURCES "/tests/fuzz/corpus/manifest/") + name));
}

}  // namespace

TEST_CASE("A manifest with wrong values is rejected, or names only its own files and can be stored again") {
    std::mt19937 random(1);  // NOLINT(bugprone-random-generator-seed): the test must be repeatable
    const Json wrong =
        Json::array({nullptr, true, -1, 7, UINT64_MAX, "", "../up", "/root", Json::array(), Json::object()});
    int accepted = 0;
    int rejected = 0;
    for (const char* name : {"encrypted", "parts", "recording"}) {
        const Json original = example_manifest(name);
        REQUIRE(backup::parse_manifest(original.dump()));
        const Json fields = original.flatten();
        for (int round = 0; round < 300; round++) {
            const auto field = std::next(fields.begin(), static_cast<std::ptrdiff_t>(random() % fields.size()));
            Json damaged = original;
            damaged[Json::json_pointer(field.key())] = wrong[random() % wrong.size()];
            CAPTURE(damaged.dump());
            const Result<backup::Manifest> manifest = backup::parse_manifest(damaged.dump());
            (manifest ? accepted : rejected)++;
            if (!manifest) continue;
            for (const backup::Part& part : manifest->files())
                CHECK_FALSE((part.file.starts_with('/') || part.file.starts_with("..")));
            const std::string stored = backup::manifest_text(*manifest);
            const Result<backup::Manifest> again = backup::parse_manifest(stored);
            REQUIRE(again);
            CHECK(backup::manifest_text(*again) == stored);
        }
    }
    CHECK(accepted > 0);
    CHECK(rejected > 0);
}

TEST_CASE("A manifest with a deeply nested field is rejected") {
    const std::string nested = std::string(200'000, '[') + std::string(200'000, ']');
    const auto manifest =
        backup::parse_manifest(R"({"a":)" + nested + "," + example_manifest("parts").dump().substr(1));
    REQUIRE_FALSE(manifest);
    CHECK(manifest.error().cause.find("nested") != std::string::npos);
}

TEST_CASE("The ID of a recording cannot lead its files out of the directory") {
    backup::Manifest manifest = backup::parse_manifest(example_manifest("recording").dump()).value();
    manifest.id = "a/../../b";
    manifest.file = backup::aof_folder_name(manifest) + "/base.rdb";
    manifest.parts.clear();
    CHECK_FALSE(backup::parse_manifest(backup::manifest_text(manifest)));
}
