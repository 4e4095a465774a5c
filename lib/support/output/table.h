// A table for people: columns, rows, and the text that they become.
#pragma once

#include "output/terminal.h"

#include <concepts>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace redisctl::output {

enum class Align { left, right };
// if_room: hidden on a terminal if the table then fits.
enum class Show { always, if_room, wide_only };

struct Column {
    std::string title;  // upper case, like kubectl's
    Show show = Show::always;
    Align align = Align::left;
};

// A column of numbers.
inline Column numbers(std::string title, Show show = Show::always) {
    return {std::move(title), show, Align::right};
}

// Text may come from a server as it is. An empty cell is printed as "-", so that every row has the same number of
// words.
struct Cell {
    Cell() = default;
    Cell(std::string content, Tone t = Tone::plain) : text(std::move(content)), tone(t) {}
    Cell(std::string_view content, Tone t = Tone::plain) : text(content), tone(t) {}
    Cell(const char* content, Tone t = Tone::plain) : text(content), tone(t) {}
    template <std::integral Number>
    requires(!std::same_as<Number, bool>) Cell(Number number, Tone t = Tone::plain)
        : text(std::to_string(number)), tone(t) {}
    // Unknown is "-", never 0.
    Cell(const std::optional<int64_t>& number, Tone t = Tone::plain)
        : text(number ? std::to_string(*number) : std::string()), tone(t) {}

    std::string text;
    Tone tone = Tone::plain;
};

struct Table {
    std::string heading;  // lines above it; may be empty
    std::vector<Column> columns;
    std::vector<std::vector<Cell>> rows;  // as many cells as columns
    Tone tone = Tone::strong;             // of the first line of the heading
};

enum class Detail { normal, wide };
enum class Headers { shown, hidden };

// Printable text as whole lines, wrapped at blanks on a terminal. `indent` is the column in which it starts.
std::string paragraph(std::string_view text, Tone tone, const Terminal& terminal, size_t indent = 0);

// On a narrow terminal sentences wrap, and Show::if_room columns are hidden and named. If that is not enough, the
// remaining columns follow below, or each row becomes a list. No text is cut. Pipes and Detail::wide get whole rows.
std::string render_table(const Table& table, Detail detail, Headers headers, const Terminal& terminal);

}  // namespace redisctl::output
