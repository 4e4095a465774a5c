#include "report/fields.h"

#include "report/answer.h"

#include <algorithm>

namespace redisctl {

Fields& Fields::custom(const char* name, Json value, Json schema) {
    json[name] = std::move(value);
    if (mode_ == Mode::schema) members.emplace_back(name, std::move(schema));
    align_ = output::Align::left;
    return *this;
}

Fields& Fields::scalar(const char* name, Json value, std::string_view type, bool nullable, std::string_view doc) {
    Json schema;
    if (mode_ == Mode::schema) schema = is::typed(nullable ? Json{type, "null"} : Json(type), doc);
    custom(name, std::move(value), std::move(schema));
    if (type == "integer" || type == "number") align_ = output::Align::right;
    return *this;
}

Fields& Fields::text_or_null(const char* name, std::string_view text, std::string_view doc) {
    return add(name, known_if(!text.empty(), text), doc);
}

Fields& Fields::texts(const char* name, Json list, std::string_view item_doc) {
    return custom(name, std::move(list), is::array(is::text(item_doc)));
}

Fields& Fields::one_of(const char* name, std::string_view word, std::initializer_list<std::string_view> words) {
    return custom(name, word, mode_ == Mode::schema ? is::one_of(words) : Json());
}

Fields& Fields::nest(const char* name, Fields nested) {
    columns.insert(columns.end(), nested.columns.begin(), nested.columns.end());
    cells.insert(cells.end(), nested.cells.begin(), nested.cells.end());
    return custom(name, std::move(nested.json), is::object(nested.members));
}

Fields& Fields::instance(std::string_view name, std::string_view ns) {
    add("instance", name, "the instance's name");
    return text_or_null("namespace", ns, "null without Kubernetes");
}

Fields& Fields::role(redis::Role value) {
    return custom("role", redis::role_name(value), is::role()).column("ROLE", role_word(value));
}

Fields& Fields::link_status(std::optional<bool> is_up) {
    Json status;
    if (is_up) status = *is_up ? "up" : "down";
    return custom("linkStatus", std::move(status), is::link_status());
}

Fields& Fields::error(const std::optional<Error>& failure, const std::string& node) {
    return custom("error", error_or_null(failure, node), is::ref("Error")).null_unless(failure.has_value());
}

Fields& Fields::null_unless(bool is_known) {
    if (!is_known) json.back() = nullptr;
    if (mode_ == Mode::schema) members.back().second = is::or_null(members.back().second);
    return *this;
}

Fields& Fields::items_defined_as(std::string_view name) {
    if (mode_ == Mode::schema) members.back().second = is::array(is::ref(name));
    return *this;
}

Fields& Fields::column(std::string title) {
    const Json& value = json.back();
    std::string text;
    if (value.is_string()) text = value.get<std::string>();
    if (value.is_boolean()) text = value.get<bool>() ? "yes" : "no";
    if (value.is_number()) text = value.dump();
    return column(std::move(title), std::move(text));
}

Fields& Fields::column(std::string title, output::Cell cell) {
    return extra_column({std::move(title), output::Show::always, align_}, std::move(cell));
}

Fields& Fields::column(std::string title, output::Cell (*format)(std::optional<int64_t>)) {
    return column(std::move(title), json.back().is_null() ? output::Cell() : format(json.back().get<int64_t>()));
}

Fields& Fields::column(std::string title, output::Cell (*format)(double)) {
    return column(std::move(title), json.back().is_null() ? output::Cell() : format(json.back().get<double>()));
}

Fields& Fields::extra_column(output::Column header, output::Cell cell) {
    columns.push_back(std::move(header));
    cells.push_back(std::move(cell));
    return *this;
}

void Fields::move_to_end(std::initializer_list<std::string_view> titles) {
    for (const std::string_view title : titles) {
        const auto index = std::ranges::find(columns, title, &output::Column::title) - columns.begin();
        extra_column(columns.at(index), cells.at(index));
        columns.erase(columns.begin() + index);
        cells.erase(cells.begin() + index);
    }
}

Json line_json(std::string_view kind, const Fields& fields) {
    Json line{{"apiVersion", "redisctl/v1"}, {"kind", kind}};
    line.update(fields.json);
    return line;
}

output::Cell role_word(redis::Role role) {
    return {redis::role_name(role), role == redis::Role::master ? output::Tone::strong : output::Tone::plain};
}

}  // namespace redisctl
