// One description per output field gives its JSON, its schema and its table column. A description is a function:
//
//     void key_fields(Fields& out, const Key& key) {
//         out.add("name", key.name).column("KEY");
//         out.add("bytes", key.bytes, "estimated size").column("SIZE", bytes_cell).wide();
//     }
//
// The schema and the columns come from a call with value-initialized arguments. A description must therefore accept
// those, and always add the same fields.
#pragma once

#include "base/error.h"
#include "output/table.h"
#include "redis/node_view.h"
#include "report/schema_pieces.h"

#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

namespace redisctl {

namespace is = schema::pieces;

class Fields {
  public:
    enum class Mode { values, schema };
    explicit Fields(Mode mode = Mode::values) : mode_(mode) {}

    template <class... Subjects>
    static Fields blank(void (*describe)(Fields&, Subjects...)) {
        Fields fields(Mode::schema);
        describe(fields, std::remove_cvref_t<Subjects>{}...);
        return fields;
    }

    // A string, number or boolean. The C++ type gives the schema, and an optional is nullable.
    template <class T>
    Fields& add(const char* name, const T& value, std::string_view doc = {}) {
        return scalar(name, value, type_name<T>(), false, doc);
    }
    template <class T>
    Fields& add(const char* name, const std::optional<T>& value, std::string_view doc = {}) {
        return scalar(name, value_or_null(value), type_name<T>(), true, doc);
    }
    Fields& text_or_null(const char* name, std::string_view text, std::string_view doc = {});  // null if empty
    Fields& texts(const char* name, Json list, std::string_view item_doc = {});
    Fields& one_of(const char* name, std::string_view word, std::initializer_list<std::string_view> words);
    Fields& custom(const char* name, Json value, Json schema);

    // A nested object. Its columns belong to the same table row.
    template <class Describe, class... Subjects>
    Fields& object(const char* name, Describe describe, const Subjects&... subjects) {
        Fields nested(mode_);
        describe(nested, subjects...);
        return nest(name, std::move(nested));
    }
    // An array of objects, which adds no columns. `shared` is passed after each element.
    template <class Describe, class Range, class... Shared>
    Fields& list(const char* name, Describe describe, const Range& range, const Shared&... shared) {
        if (mode_ == Mode::schema) return custom(name, {}, is::array(is::object(blank(describe).members)));
        Json array = Json::array();
        for (const auto& element : range) {
            Fields fields;
            describe(fields, element, shared...);
            array.push_back(std::move(fields.json));
        }
        return custom(name, std::move(array), {});
    }

    // Fields that many documents have.
    Fields& instance(std::string_view name, std::string_view ns);
    Fields& role(redis::Role value);  // with its column
    Fields& link_status(std::optional<bool> is_up);
    Fields& error(const std::optional<Error>& failure, const std::string& node);

    // These apply to the last field. A number's column is right-aligned, and null is an empty cell.
    Fields& null_unless(bool is_known);               // for an object or a list
    Fields& items_defined_as(std::string_view name);  // the schema refers to this entry of $defs
    Fields& column(std::string title);
    Fields& column(std::string title, output::Cell cell);
    Fields& column(std::string title, output::Cell (*format)(std::optional<int64_t>));
    Fields& column(std::string title, output::Cell (*format)(double));

    // A column that shows no single field.
    Fields& extra_column(output::Column header, output::Cell cell);
    // These apply to the last column.
    void wide() { columns.back().show = output::Show::wide_only; }
    void if_room() { columns.back().show = output::Show::if_room; }
    // Columns follow the order of the fields, except for these.
    void move_to_end(std::initializer_list<std::string_view> titles);

    Json json = Json::object();
    is::Members members;  // the schemas; only in Mode::schema
    std::vector<output::Column> columns;
    std::vector<output::Cell> cells;

  private:
    template <class T>
    static constexpr std::string_view type_name() {
        static_assert(std::is_arithmetic_v<T> || std::is_convertible_v<T, std::string_view>);
        if (std::is_same_v<T, bool>) return "boolean";
        if (std::is_integral_v<T>) return "integer";
        return std::is_floating_point_v<T> ? "number" : "string";
    }

    Fields& scalar(const char* name, Json value, std::string_view type, bool nullable, std::string_view doc);
    Fields& nest(const char* name, Fields nested);

    Mode mode_;
    output::Align align_ = output::Align::left;  // of the last field
};

template <class Describe, class... Subjects>
Fields fields_of(Describe describe, const Subjects&... subjects) {
    Fields fields;
    describe(fields, subjects...);
    return fields;
}

template <class Describe>
output::Table empty_table(std::string heading, Describe describe) {
    return {std::move(heading), Fields::blank(describe).columns, {}};
}

template <class Describe, class Range>
output::Table tabulate(std::string heading, Describe describe, const Range& range) {
    output::Table table = empty_table(std::move(heading), describe);
    for (const auto& element : range) table.rows.push_back(fields_of(describe, element).cells);
    return table;
}

template <auto describe>
is::Members members_of() {
    return Fields::blank(describe).members;
}

template <auto describe>
Json schema_of() {
    return is::object(members_of<describe>());
}

// One line of a stream: "apiVersion", "kind" and the fields.
Json line_json(std::string_view kind, const Fields& fields);

// The value of a pointer, optional or Result, or else an empty one.
template <class Maybe>
const auto& or_empty(const Maybe& maybe) {
    static const std::remove_cvref_t<decltype(*maybe)> empty{};
    return maybe ? *maybe : empty;
}

template <class T>
std::optional<T> known_if(bool is_known, T value) {
    return is_known ? std::optional(std::move(value)) : std::nullopt;
}

output::Cell role_word(redis::Role role);  // "master" stands out

}  // namespace redisctl
