#include "report/fields.h"
#include "report/node_rows.h"

#include <doctest/doctest.h>

using namespace redisctl;

namespace {

struct Key {
    std::string name;
    std::optional<int64_t> bytes;
};

void key_fields(Fields& out, const Key& key) {
    out.add("bytes", key.bytes, "estimated").column("SIZE", bytes_cell).wide();
    out.add("name", key.name).column("KEY");
    out.move_to_end({"SIZE"});
}

void database_fields(Fields& out, const std::optional<std::vector<Key>>& keys) {
    out.list("keys", key_fields, or_empty(keys)).null_unless(keys.has_value());
}

}  // namespace

TEST_CASE("A field description gives the JSON and its schema") {
    CHECK(fields_of(database_fields, std::nullopt).json.dump() == R"({"keys":null})");
    CHECK(fields_of(database_fields, std::vector<Key>{}).json.dump() == R"({"keys":[]})");
    CHECK(fields_of(key_fields, Key{"a", {}}).json.dump() == R"({"bytes":null,"name":"a"})");
    const Json key = is::object({{"bytes", is::integer_or_null("estimated")}, {"name", is::text()}});
    CHECK(schema_of<database_fields>() == is::object({{"keys", is::or_null(is::array(key))}}));
}

TEST_CASE("A field description gives the table") {
    const output::Table table = tabulate("", key_fields, std::vector<Key>{{"a", 1024}, {"b", {}}});
    REQUIRE(table.columns.size() == 2);
    CHECK(table.columns[0].title == "KEY");
    CHECK(table.columns[0].align == output::Align::left);
    CHECK(table.columns[1].align == output::Align::right);
    CHECK(table.columns[1].show == output::Show::wide_only);
    CHECK(table.rows.at(0).at(1).text == "1KiB");
    CHECK(table.rows.at(1).at(1).text.empty());
}
