#include "output/custom_columns.h"

#include "base/text.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <utility>

namespace redisctl::output {

Result<std::vector<CustomColumn>> parse_custom_columns(std::string_view text) {
    std::vector<CustomColumn> columns;
    for (const std::string_view one : split(text, ',')) {
        const size_t colon = one.find(':');
        if (colon == 0 || colon >= one.size() - 1 || one.empty())
            return fail(ErrorCode::usage, fmt::format("invalid column '{}' in custom-columns", printable(one)),
                        "expected HEADER:PATH", "-o custom-columns=NAME:.name,MASTER:.master");
        TRY_ASSIGN(JsonPath path, JsonPath::parse(one.substr(colon + 1)));
        columns.push_back({std::string(one.substr(0, colon)), std::move(path)});
    }
    return columns;
}

Table custom_table(const std::vector<CustomColumn>& columns, const nlohmann::ordered_json& document) {
    Table table;
    for (const CustomColumn& column : columns) table.columns.push_back({column.title});
    const auto add = [&](const nlohmann::ordered_json& item) {
        std::vector<Cell>& row = table.rows.emplace_back();
        for (const CustomColumn& column : columns) {
            std::string text;
            for (const nlohmann::ordered_json* value : column.path.find(item))
                if (!value->is_null()) text += (text.empty() ? "" : ",") + value_text(*value);
            row.emplace_back(text.empty() ? std::string("<none>") : std::move(text));
        }
    };
    const auto items = document.find("items");
    if (items == document.end() || !items->is_array())
        add(document);
    else
        for (const nlohmann::ordered_json& item : *items) add(item);
    return table;
}

}  // namespace redisctl::output
