// What client-go prints for the same template and document, unless said otherwise.
#include "output/custom_columns.h"
#include "output/json_path.h"

#include <doctest/doctest.h>
#include <nlohmann/json.hpp>

using namespace redisctl;
using output::JsonPath;

namespace {

const auto document = nlohmann::ordered_json::parse(R"({
  "kind": "StatusList", "context": null,
  "items": [
    {"name": "orders", "master": "orders-0", "labels": {"app.io/part": "db"},
     "nodes": [{"name": "orders-0", "role": "master", "lag": null, "port": 6379}, {"name": "orders-1", "role": "replica", "lag": 12, "port": 6380}]},
    {"name": "queue", "master": "queue-1", "up": true, "nodes": []}]})");

std::string printed(std::string_view text) {
    const auto path = JsonPath::parse(text);
    REQUIRE_MESSAGE(path, text);
    return path->text(document).value_or("FAILS");
}

}  // namespace

TEST_CASE("jsonpath: what the paths lead to") {
    const std::vector<std::pair<std::string_view, std::string_view>> cases{
        {"{.kind}", "StatusList"},
        {"{.items[*].name}", "orders queue"},
        {"{.items[0].master}:{.items[0].nodes[0].port}", "orders-0:6379"},
        {"{.items[-1].name}", "queue"},
        {"{.items[0:2].name}", "orders queue"},
        {"{.items[::2].name}", "orders"},
        {"{.items[0,1].name}", "orders queue"},
        {"{.items[0]['name','master']}", "orders orders-0"},
        {"{.items[0].labels.app\\.io/part}", "db"},
        {"{.items[0].labels['app.io/part']}", "db"},
        {"{.items[*].nodes[?(@.role==\"replica\")].name}", "orders-1"},
        {"{.items[*].nodes[?(@.port > 6379)].lag}", "12"},
        {"{.items[?(@.up)].name}", "queue"},
        {"{.items[?(@.up==true)].name}", "queue"},
        {"{..port}", "6379 6380"},
        {"{range .items[*]}{.name}{\"\\t\"}{.master}{\"\\n\"}{end}", "orders\torders-0\nqueue\tqueue-1\n"},
        {"{range .items[*]}{range .nodes[*]}{.name},{end};{end}", "orders-0,orders-1,;;"},
        {"{.items[0].labels}", R"({"app.io/part":"db"})"},
        {"{.nothing}", ""},
        {"{.items[7].name}", "FAILS"},
        {"{.items[].name}", "orders"},
        {"{.items[0,0].name}", "orders orders"},
        {"{range .items[*]}{$.name},", "orders,queue,,"},
        {R"({"\x20\u00e9\101"})", " \u00e9A"},
        {"{.items[*].name}{'\\n'}", "orders queue\n"},
        {".items[0].name", "orders"},  // there: the template itself
        {"{.context}{.items[0].nodes[*].lag}", "nullnull 12"},
        {"{.items[0].nodes[?(@.port==6380)].name}", "orders-1"},  // there: "incompatible types"
    };
    for (const auto& one : cases) {
        CAPTURE(one.first);
        CHECK(printed(one.first) == one.second);
    }
}

TEST_CASE("jsonpath: what is wrong is named, and where") {
    const auto cause = [](std::string_view text) {
        const auto path = JsonPath::parse(text);
        REQUIRE_FALSE(path);
        CHECK(path.error().code == ErrorCode::usage);
        return path.error().cause;
    };
    CHECK(cause("{.items[0") == "] is missing at the end");
    CHECK(cause("{.items") == "} is missing at the end");
    CHECK(cause(R"({"\x2"})").starts_with("the escape sequence is invalid"));
    CHECK(cause("{end}") == "{end} has no matching {range} at the end");
    CHECK(cause("{.items[?(@.role==master)]}") == "strings must be quoted, for example 'master' before 'master)]}'");
    CHECK(cause("") == "a path is missing at the end");
    std::string deep;
    for (int i = 0; i < 100'000; i++) deep += "{range .a}";
    CHECK(cause(deep).starts_with("ranges are nested too deeply"));
}

TEST_CASE("custom-columns: a row for each item") {
    const auto columns = output::parse_custom_columns("NAME:.name,ROLES:{.nodes[*].role},UP:.up");
    REQUIRE(columns);
    const output::Table table = output::custom_table(*columns, document);
    REQUIRE(table.rows.size() == 2);
    const auto row = [&](size_t i) {
        return table.rows[i][0].text + '|' + table.rows[i][1].text + '|' + table.rows[i][2].text;
    };
    CHECK(row(0) == "orders|master,replica|<none>");
    CHECK(row(1) == "queue|<none>|true");
    for (const char* wrong : {"", "NAME", "NAME:", ":.name", "NAME:.name,"})
        CHECK_FALSE(output::parse_custom_columns(wrong));
}
