#include "report/warnings.h"

#include <doctest/doctest.h>
#include <nlohmann/json.hpp>

#include <string>
#include <vector>

using namespace redisctl;

namespace {

output::ErrorItem warning_item(const std::string& code, const std::string& message) {
    return {"", "", {ErrorCode::conflict, message, "", "", code}};
}

}  // namespace

TEST_CASE("A result has each warning once, and first that a failover is not permanent") {
    auto own = nlohmann::ordered_json::array();
    own.push_back(output::to_json(warning_item("NOT_SAVED", "the file is read-only")));
    own.push_back(output::to_json(warning_item("GITOPS_UNDOES_FAILOVER", "Argo CD resets the selector")));
    const std::vector others{warning_item("CHECK_WARNING", "gitops: Argo CD resets the selector"),
                             warning_item("CHECK_WARNING", "persistence: none"),
                             warning_item("NOT_SAVED", "the file is read-only"),
                             warning_item("HOME_DRIFT", "the failover is not permanent")};
    std::vector<std::string> codes;
    for (const auto& warning : all_warnings(own, others)) codes.push_back(warning.at("code"));
    CHECK(codes == std::vector<std::string>{"HOME_DRIFT", "GITOPS_UNDOES_FAILOVER", "NOT_SAVED", "CHECK_WARNING"});
}
