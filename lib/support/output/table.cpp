#include "output/table.h"

#include "base/text.h"
#include "base/unicode.h"
#include "output/wrapping.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <limits>
#include <set>
#include <span>
#include <utility>

namespace redisctl::output {

namespace {

constexpr size_t column_gap = 3, min_sentence_width = 24;
constexpr std::string_view hint_label = "  hint: ";

struct Field {
    const Column* column;
    std::vector<Cell> cells;  // printable; the title is the first
    size_t width = 0;
    size_t min_width = 0;  // with its sentences wrapped
    bool has_commands = false;
};
using Fields = std::vector<Field>;

// A wrapped command could not be pasted.
bool is_command(std::string_view text) {
    return text.starts_with("redisctl ") || text.starts_with("kubectl ") || text.starts_with("helm ");
}

// The branches of a tree do not count as words.
bool is_sentence(std::string_view text) {
    const size_t begin = text.find_first_of("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/");
    return begin != std::string_view::npos && text.find(' ', begin) != std::string_view::npos && !is_command(text);
}

// Only hints keep their line breaks. In other cells they are data.
std::string printable_cell(const Column& column, const std::string& text) {
    if (text.empty()) return "-";
    if (column.title != "HINT") return printable(text);
    std::vector<std::string> lines;
    for (const std::string_view line : split(text, '\n')) lines.push_back(printable(line));
    return fmt::to_string(fmt::join(lines, "\n"));
}

Field measure(const Table& table, size_t index, Headers headers) {
    Field field{&table.columns[index], {}};
    field.cells.emplace_back(headers == Headers::shown ? printable(field.column->title) : "", Tone::strong);
    for (const std::vector<Cell>& row : table.rows)
        field.cells.emplace_back(printable_cell(*field.column, row.at(index).text), row.at(index).tone);
    for (const Cell& cell : field.cells)
        for (const std::string_view line : split(cell.text, '\n')) {
            size_t width = display_width(line);
            field.width = std::max(field.width, width);
            field.has_commands = field.has_commands || is_command(line);
            if (width > min_sentence_width && is_sentence(line)) {
                width = min_sentence_width;
                for (const std::string_view word : split(line, ' ')) width = std::max(width, display_width(word));
            }
            field.min_width = std::max(field.min_width, width);
        }
    return field;
}

size_t total(const Fields& fields, size_t Field::*width) {
    size_t sum = column_gap * (fields.size() - 1);
    for (const Field& field : fields) sum += field.*width;
    return sum;
}

// Wraps at blanks, and breaks a word only if it is wider than the column.
std::vector<std::string> wrap_cell_line(std::string_view text, size_t width) {
    if (display_width(text) <= width) return {std::string(text)};
    std::vector<std::string> lines;
    for (const std::string& line : wrap_words(text, width)) {
        lines.emplace_back();
        for (size_t at = 0, used = 0; at < line.size();) {
            const CodePoint point = decode_utf8(line, at);
            used += column_width(point.value);
            if (used > width) {
                lines.emplace_back();
                used = column_width(point.value);
            }
            lines.back().append(line, at, point.length);
            at += point.length;
        }
    }
    return lines;
}

std::vector<std::string> lines_of_cell(const std::string& text, size_t width) {
    std::vector<std::string> lines;
    for (const std::string_view whole : split(text, '\n'))
        for (std::string& line : wrap_cell_line(whole, width)) lines.push_back(std::move(line));
    return lines;
}

// Narrows the widest columns that can wrap until the table is within `limit`, and draws it.
std::string draw(Fields fields, size_t limit, Headers headers, const Terminal& terminal) {
    const auto width_if_wrappable = [](const Field& field) { return field.width > field.min_width ? field.width : 0; };
    for (Field& field : fields) field.width = std::min(field.width, std::max(limit, field.min_width));
    while (total(fields, &Field::width) > limit) std::ranges::max_element(fields, {}, width_if_wrappable)->width--;
    std::string out;
    std::vector<std::vector<std::string>> lines(fields.size());
    for (size_t row = headers == Headers::shown ? 0 : 1; row < fields.front().cells.size(); row++) {
        size_t height = 0;
        for (size_t i = 0; i < fields.size(); i++) {
            lines[i] = lines_of_cell(fields[i].cells[row].text, fields[i].width);
            height = std::max(height, lines[i].size());
        }
        for (size_t line = 0; line < height; line++) {
            size_t blanks = 0;
            for (size_t i = 0; i < fields.size(); i++) {
                const std::string_view text = line < lines[i].size() ? lines[i][line] : std::string_view();
                const size_t padding = fields[i].width - display_width(text);
                const bool is_right = fields[i].column->align == Align::right;
                blanks += is_right ? padding : 0;
                if (!text.empty())
                    out.append(std::exchange(blanks, 0), ' ').append(paint(text, fields[i].cells[row].tone, terminal));
                blanks += column_gap + (is_right ? 0 : padding);
            }
            out += '\n';
        }
    }
    return out;
}

// A line for each cell, and a blank line between rows. The terminal itself wraps long commands and paths.
std::string draw_as_list(const Fields& fields, const Terminal& terminal) {
    size_t indent = 0;
    for (const Field& field : fields) indent = std::max(indent, display_width(field.cells.front().text) + 2);
    const size_t width = std::max(min_sentence_width, terminal.columns - std::min(indent, terminal.columns));
    std::string out;
    for (size_t row = 1; row < fields.front().cells.size(); row++) {
        out += row > 1 ? "\n" : "";
        for (const Field& field : fields) {
            const Cell &title = field.cells.front(), &cell = field.cells[row];
            std::vector<std::string> lines;
            for (const std::string_view whole : split(cell.text, '\n')) {
                const auto wrapped = is_command(whole) ? std::vector{std::string(whole)} : wrap_words(whole, width);
                lines.insert(lines.end(), wrapped.begin(), wrapped.end());
            }
            out += paint(title.text, title.tone, terminal) + std::string(indent - display_width(title.text), ' ');
            out += paint(fmt::to_string(fmt::join(lines, '\n' + std::string(indent, ' '))), cell.tone, terminal) + '\n';
        }
    }
    return out;
}

// Several tables that each repeat the first column.
std::string draw_in_parts(const Fields& fields, const Terminal& terminal) {
    const size_t limit = terminal.columns;
    std::string out;
    Fields part{fields.front()};
    for (Field field : std::span(fields).subspan(1)) {
        field.min_width = std::min(field.min_width, limit - column_gap - fields.front().min_width);
        if (total(part, &Field::min_width) + column_gap + field.min_width > limit)
            out += draw(std::exchange(part, {fields.front()}), limit, Headers::shown, terminal) + '\n';
        part.push_back(std::move(field));
    }
    return out + draw(part, limit, Headers::shown, terminal);
}

std::string draw_fitted(const Fields& fields, const Terminal& terminal) {
    const size_t limit = terminal.columns;
    // Parts are matched by their first column. If that repeats, long words are broken instead.
    std::set<std::string_view> labels;
    for (const Cell& cell : fields.front().cells) labels.insert(cell.text);
    const bool labels_repeat = labels.size() < fields.front().cells.size();
    Fields kept = fields;
    for (Field& field : kept)
        if (labels_repeat && !field.has_commands) field.min_width = std::min(field.min_width, min_sentence_width);
    std::vector<std::string> hidden;
    for (size_t i = kept.size(); i-- > 1 && total(kept, &Field::min_width) > limit;) {
        if (kept[i].column->show != Show::if_room) continue;
        hidden.insert(hidden.begin(), kept[i].column->title);
        kept.erase(kept.begin() + static_cast<std::ptrdiff_t>(i));
    }
    if (total(kept, &Field::min_width) <= limit) {
        const std::string note = fmt::format("hidden: {} (use -o wide)", fmt::join(hidden, ", "));
        return draw(kept, limit, Headers::shown, terminal) +
               (hidden.empty() ? "" : paragraph(note, Tone::dim, terminal));
    }
    const size_t first = fields.front().min_width;
    const bool would_break_command = std::ranges::any_of(
        fields, [&](const Field& field) { return field.has_commands && first + column_gap + field.min_width > limit; });
    if (fields.size() == 1)
        return draw(fields, std::max(limit, total(fields, &Field::min_width)), Headers::shown, terminal);
    const bool is_list =
        fields.front().cells.size() == 2 || labels_repeat || would_break_command || first + min_sentence_width > limit;
    return is_list ? draw_as_list(fields, terminal) : draw_in_parts(fields, terminal);
}

}  // namespace

std::string paragraph(std::string_view text, Tone tone, const Terminal& terminal, size_t indent) {
    const bool wraps = terminal.tty && terminal.columns >= indent + min_sentence_width;
    if (!wraps || is_command(text)) return paint(text, tone, terminal) + '\n';
    const std::vector<std::string> lines = wrap_words(text, terminal.columns - indent);
    return paint(fmt::to_string(fmt::join(lines, '\n' + std::string(indent, ' '))), tone, terminal) + '\n';
}

std::string render_table(const Table& table, Detail detail, Headers headers, const Terminal& terminal) {
    Fields fields;
    for (size_t i = 0; i < table.columns.size(); i++)
        if (detail == Detail::wide || table.columns[i].show != Show::wide_only)
            fields.push_back(measure(table, i, headers));
    if (fields.empty()) return {};
    std::string out;
    Tone tone = table.tone;
    if (headers == Headers::shown && !table.heading.empty())
        for (const std::string_view line : split(table.heading, '\n'))
            out += line.starts_with(hint_label)
                       ? labelled_lines(hint_label, line.substr(hint_label.size()), Tone::plain, terminal)
                       : paragraph(printable(line), std::exchange(tone, Tone::plain), terminal);
    if (terminal.tty && terminal.columns > 0 && detail == Detail::normal && headers == Headers::shown)
        return out + draw_fitted(fields, terminal);
    return out + draw(std::move(fields), std::numeric_limits<size_t>::max(), headers, terminal);
}

}  // namespace redisctl::output
