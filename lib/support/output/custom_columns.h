// kubectl's -o custom-columns=HEADER:PATH,…: a row for each item of a document, or for the document itself.
#pragma once

#include "output/json_path.h"
#include "output/table.h"

#include <string>
#include <string_view>
#include <vector>

namespace redisctl::output {

struct CustomColumn {
    std::string title;
    JsonPath path;
};

// Errors (usage): no header, no path, or an invalid one.
Result<std::vector<CustomColumn>> parse_custom_columns(std::string_view text);

// What is missing is <none>.
Table custom_table(const std::vector<CustomColumn>& columns, const nlohmann::ordered_json& document);

}  // namespace redisctl::output
