#include "session/journal_directory.h"
#include "tests/support/temp_dir.h"

#include <doctest/doctest.h>
#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <chrono>
#include <filesystem>
#include <optional>
#include <string>
#include <string_view>

using namespace redisctl;
using namespace redisctl::changes;

namespace {

using Json = nlohmann::ordered_json;

struct Journals {
    // `result`: null leaves it open.
    void add(const std::string& operation, const std::string& command, const Json& result, int days_old,
             const std::string& continue_with = "") const {
        Plan plan;
        plan.command = command;
        Result<Journal> journal = Journal::create(environment, operation, plan, continue_with);
        REQUIRE(journal);
        if (!result.is_null()) REQUIRE(journal->end(result));
        std::filesystem::last_write_time(journal->path(),
                                         std::filesystem::file_time_type::clock::now() - std::chrono::days(days_old));
    }
    bool has(const std::string& operation) const {
        return std::filesystem::exists(journal_path(environment, operation));
    }

    test::TempDir directory;
    Environment environment = [this](std::string_view name) {
        return name == "XDG_STATE_HOME" ? std::optional(directory.path()) : std::nullopt;
    };
};

Json done() {
    return {{"outcome", "done"}};
}

}  // namespace

TEST_CASE("An old journal is pruned unless it is unfinished, names saved data or is read again") {
    const Journals journals;
    journals.add("old", "failover", done(), 91);
    journals.add("recent", "failover", done(), 89);
    journals.add("open", "failover", nullptr, 400);
    journals.add("stopped", "restore rdb", {{"outcome", "incomplete"}}, 400, "redisctl restore rdb --resume");
    journals.add("saved", "heal", {{"outcome", "done"}, {"unshared", Json::array({{{"file", "/lost.resp"}}})}}, 400);
    journals.add("migration", "migrate start", done(), 400);
    prune_journals(journals.environment);
    CHECK(journals.has("old"));

    for (size_t i = 0; i < journals_always_kept; i++) journals.add(fmt::format("new{}", i), "bgsave", done(), 0);
    prune_journals(journals.environment);
    CHECK_FALSE(journals.has("old"));
    for (const char* kept : {"recent", "open", "stopped", "saved", "migration"}) CHECK(journals.has(kept));
    CHECK(read_unfinished_journals(journals.environment).size() == 2);
    CHECK(read_open_journals(journals.environment).size() == 1);
    const auto is_heal = [](const JournalSummary& one) { return one.command == "heal"; };
    CHECK(read_journals(journals.environment, 1, is_heal).front().operation == "saved");
}

TEST_CASE("A damaged or outdated index hides no unfinished journal") {
    const Journals journals;
    journals.add("open", "failover", nullptr, 0);
    const auto size = std::filesystem::file_size(journal_path(journals.environment, "open"));
    for (const std::string& index : {fmt::format("redisctl journal index 1\nopen\t{}\t0\t0\tfailover\n", size + 1),
                                     fmt::format("redisctl journal index 1\nopen\t{}\t0\t0\tfail", size),
                                     fmt::format("redisctl journal index 2\nopen\t{}\t0\t0\tfailover\n", size)}) {
        journals.directory.write("redisctl/journal-index", index);
        CHECK(read_open_journals(journals.environment).size() == 1);
    }
}
