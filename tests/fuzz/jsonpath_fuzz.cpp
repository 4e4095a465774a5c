// Whatever is typed behind -o jsonpath= and -o custom-columns= is taken or refused.
#include "output/custom_columns.h"
#include "output/json_path.h"

#include <nlohmann/json.hpp>

#include <cstdint>
#include <cstdlib>

using namespace redisctl;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
    static const auto document = nlohmann::ordered_json::parse(
        R"({"items": [{"name": "a", "nodes": [{"lag": 1}, {"lag": null}]}, {"name": "b", "nodes": []}], "errors": {}})");
    const std::string_view text(reinterpret_cast<const char*>(data), size);
    if (const auto path = output::JsonPath::parse(text)) {
        if (path->text(document).value_or("").size() > (size + 1) * 1'000'000) std::abort();
    } else if (path.error().code != ErrorCode::usage) {
        std::abort();
    }
    if (const auto columns = output::parse_custom_columns(text))
        if (output::custom_table(*columns, document).rows.size() != 2) std::abort();
    return 0;
}
