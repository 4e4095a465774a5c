#include "checks/check_table.h"
#include "checks/drain_checks.h"
#include "rebuild/rebuild_checks.h"
#include "rules/codes/finding_codes.h"
#include "rules/codes/named_checks.h"
#include "upgrade/checks.h"

#include <doctest/doctest.h>

#include <algorithm>

using namespace redisctl;

TEST_CASE("every check that a command can override is explained and completed for it") {
    const auto expect_named = [](std::string_view command, const std::vector<std::string_view>& names) {
        for (const std::string_view name : names) {
            CAPTURE(name);
            const rules::NamedCheck* check = rules::find_named_check(name);
            REQUIRE(check != nullptr);
            CHECK(check->can_be_overridden_in(command));
        }
    };
    expect_named("failover", failover::overridable_checks());
    expect_named("upgrade run", failover::overridable_checks());
    expect_named("upgrade run", overridable_upgrade_checks());
    expect_named("evacuate", drain::drain_check_names());
    expect_named("rebuild", rebuild::overridable_rebuild_checks());
}

TEST_CASE("the warning about a chart's fixed roles has the name of its finding") {
    CHECK(rules::problem_name("drift") == "HOME_DRIFT");
    CHECK(rules::finding_code_for("drift") == "HOME_DRIFT");
}

TEST_CASE("a check and its finding stand for each other") {
    for (const rules::NamedCheck& check : rules::named_checks()) {
        CAPTURE(check.name);
        CHECK(rules::find_named_check(check.name) == &check);
        CHECK(rules::find_named_check(rules::problem_name(check.name)) == &check);
        if (check.code.empty()) continue;
        CHECK(rules::find_code(check.code) != nullptr);
        CHECK(rules::find_named_check(check.code) == &check);
        CHECK(rules::finding_code_for(check.name) == check.code);
        CHECK(std::ranges::count(failover::related_findings({.name = std::string(check.name)}), check.code) == 1);
    }
}
