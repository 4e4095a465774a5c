#include "output/json_path.h"

#include "base/json_parse.h"
#include "base/json_values.h"
#include "base/text.h"
#include "base/unicode.h"

#include <fmt/core.h>

#include <algorithm>
#include <cctype>
#include <charconv>
#include <optional>
#include <utility>

namespace redisctl::output {

namespace {

using Found = std::vector<const Json*>;

struct Step;
using Path = std::vector<Step>;

struct Step {
    enum class What { field, all, descend, slice, one_of, where } what = What::field;
    std::string name = {};                      // field
    std::optional<int64_t> from = {}, to = {};  // slice; negative: from the end
    int64_t every = 1;
    std::vector<Path> choices = {};  // one_of
    Path left = {}, right = {};      // where; right empty: the literal
    std::string compare = {};        // where; empty: left exists
    Json literal = {};
};

constexpr int deepest = 20;  // ranges and filters inside one another
constexpr int64_t most_items = 1'000'000'000;

}  // namespace

struct JsonPath::Part {
    enum class What { text, path, range, open_range } what = What::text;
    std::string text = {};
    Path path = {};
    std::vector<Part> inner = {};  // range
};

namespace {

using Part = JsonPath::Part;
using Parts = std::vector<Part>;

class Parser {
  public:
    explicit Parser(std::string_view text) : text_(text) {}

    // Up to the end of the text, or to the {end} of the enclosing range.
    Result<Parts> parts(int depth = 0) {
        Parts parts;
        while (at_ < text_.size()) {
            if (!take("{")) {
                const size_t end = std::min(text_.find('{', at_), text_.size());
                parts.push_back({Part::What::text, std::string(text_.substr(at_, end - at_)), {}, {}});
                at_ = end;
                continue;
            }
            blanks();
            if (take("end")) {
                blanks();
                TRY(close('}'));
                if (depth == 0) return wrong("{end} has no matching {range}");
                saw_end_ = true;
                return parts;
            }
            if (take("range ")) {
                if (depth == deepest) return wrong("ranges are nested too deeply");
                blanks();
                TRY_ASSIGN(Path path, this->path(depth));
                blanks();
                TRY(close('}'));
                TRY_ASSIGN(Parts inner, this->parts(depth + 1));
                parts.push_back({std::exchange(saw_end_, false) ? Part::What::range : Part::What::open_range,
                                 {},
                                 std::move(path),
                                 std::move(inner)});
                continue;
            }
            TRY(in_braces(parts, depth));
        }
        return parts;
    }

    // Without braces, and nothing else.
    Result<Parts> path_alone() {
        TRY_ASSIGN(Path path, this->path(0));
        if (at_ < text_.size()) return wrong("unexpected text");
        return Parts{{Part::What::path, {}, std::move(path), {}}};
    }

  private:
    Result<void> in_braces(Parts& parts, int depth) {
        do {
            if (peek('"') || peek('\'')) {
                TRY_ASSIGN(std::string text, quoted());
                parts.push_back({Part::What::text, std::move(text), {}, {}});
            } else {
                TRY_ASSIGN(Path path, this->path(depth));
                parts.push_back({Part::What::path, {}, std::move(path), {}});
            }
            blanks();
        } while (at_ < text_.size() && !peek('}'));
        return close('}');
    }

    Result<Path> path(int depth) {
        if (depth >= deepest) return wrong("filters are nested too deeply");
        Path path;
        const size_t begin = at_;
        if (!take("$")) take("@");  // in kubectl both are the current value, also inside a range
        while (at_ < text_.size()) {
            if (take("..")) {
                path.push_back({Step::What::descend});
                if (!peek('[')) TRY(field(path));
            } else if (take(".")) {
                if (at_ < text_.size() && !ends_name(text_[at_])) TRY(field(path));
            } else if (take("[")) {
                TRY_ASSIGN(Step step, bracket(depth));
                path.push_back(std::move(step));
            } else if (at_ == begin && !ends_name(text_[at_])) {
                TRY(field(path));  // kubectl takes {items} for {.items}
            } else {
                break;
            }
        }
        if (at_ == begin) return wrong("a path is missing");
        return path;
    }

    static bool ends_name(char c) { return std::string_view(" .[]{}(),=!<>'\"?:|").find(c) != std::string_view::npos; }

    Result<void> field(Path& path) {
        if (take("*")) {
            path.push_back({Step::What::all});
            return {};
        }
        Step step{Step::What::field};
        while (at_ < text_.size() && !ends_name(text_[at_])) {
            if (peek('\\') && at_ + 1 < text_.size()) at_++;  // a dot of the name
            step.name += text_[at_++];
        }
        if (step.name.empty()) return wrong("a name is missing");
        path.push_back(std::move(step));
        return {};
    }

    Result<Step> bracket(int depth) {
        blanks();
        if (take("?(")) return filter(depth);
        std::vector<Path> choices;
        do {
            blanks();
            TRY_ASSIGN(Step choice, inside_bracket());
            choices.push_back({std::move(choice)});
            blanks();
        } while (take(","));
        TRY(close(']'));
        if (choices.size() == 1) return std::move(choices.front().front());
        Step step{Step::What::one_of};
        step.choices = std::move(choices);
        return step;
    }

    // *, 'name', 0, -1, 1:3, ::2
    Result<Step> inside_bracket() {
        if (take("*")) return Step{Step::What::all};
        if (peek('\'') || peek('"')) {
            Step step{Step::What::field};
            TRY_ASSIGN(step.name, quoted());
            return step;
        }
        Step step{Step::What::slice};
        TRY_ASSIGN(step.from, number());
        if (!take(":")) {
            if (!step.from && !peek(']')) return wrong("expected a number, a quoted name or *");
            step.from = step.from.value_or(0);
            if (*step.from != -1) step.to = *step.from + 1;
            return step;
        }
        TRY_ASSIGN(step.to, number());
        if (!take(":")) return step;
        TRY_ASSIGN(const std::optional<int64_t> every, number());
        step.every = every.value_or(1);
        if (step.every < 1) return wrong("the step must be at least 1");
        return step;
    }

    Result<std::optional<int64_t>> number() {
        const size_t begin = at_;
        take("-");
        while (at_ < text_.size() && std::isdigit(static_cast<unsigned char>(text_[at_]))) at_++;
        if (at_ == begin) return std::optional<int64_t>();
        const std::optional<int64_t> value = parse_int(text_.substr(begin, at_ - begin));
        if (!value || std::abs(*value) > most_items) return wrong("the index is invalid");
        return value;
    }

    Result<Step> filter(int depth) {
        Step step{Step::What::where};
        blanks();
        TRY_ASSIGN(step.left, path(depth + 1));
        blanks();
        for (const std::string_view sign : {"==", "!=", "<=", ">=", "<", ">"})
            if (step.compare.empty() && take(sign)) step.compare = sign;
        blanks();
        if (!step.compare.empty()) {
            if (peek('@') || peek('$')) {
                TRY_ASSIGN(step.right, path(depth + 1));
            } else if (peek('"') || peek('\'')) {
                TRY_ASSIGN(step.literal, quoted());
            } else {
                const size_t end = std::min(text_.find_first_of(" )", at_), text_.size());
                step.literal = parse_json(text_.substr(at_, end - at_));
                if (!step.literal.is_number() && !step.literal.is_boolean())
                    return wrong("strings must be quoted, for example 'master'");
                at_ = end;
            }
            blanks();
        }
        TRY(close(')'));
        TRY(close(']'));
        return step;
    }

    Result<std::string> quoted() {
        const char quote = text_[at_++];
        std::string out;
        while (at_ < text_.size() && !peek(quote)) {
            const char c = text_[at_++];
            if (c != '\\' || at_ == text_.size()) {
                out += c;
                continue;
            }
            TRY_ASSIGN(const std::string unescaped, escape());
            out += unescaped;
        }
        TRY(close(quote));
        return out;
    }

    // What follows a backslash, as in a Go string.
    Result<std::string> escape() {
        constexpr std::string_view letters = "abfnrtv", controls = "\a\b\f\n\r\t\v";
        const char kind = text_[at_++];
        if (const size_t at = letters.find(kind); at != letters.npos) return std::string(1, controls[at]);
        const bool is_octal = kind >= '0' && kind <= '3';
        const size_t digits = is_octal ? 3 : kind == 'x' ? 2 : kind == 'u' ? 4 : kind == 'U' ? 8 : 0;
        if (digits == 0) return std::string(1, kind);
        const std::string_view number = text_.substr(at_ - (is_octal ? 1 : 0), digits);
        uint32_t value = 0;
        const char* end = std::from_chars(number.data(), number.data() + number.size(), value, is_octal ? 8 : 16).ptr;
        if (end != number.data() + digits || value > 0x10ffff) return wrong("the escape sequence is invalid");
        at_ += digits - (is_octal ? 1 : 0);
        if (digits < 4) return std::string(1, static_cast<char>(value));
        std::string utf8;
        append_utf8(utf8, value);
        return utf8;
    }

    bool peek(char c) const { return at_ < text_.size() && text_[at_] == c; }
    bool take(std::string_view what) {
        if (!text_.substr(at_).starts_with(what)) return false;
        at_ += what.size();
        return true;
    }
    void blanks() {
        while (take(" ")) continue;
    }
    Result<void> close(char c) {
        if (take({&c, 1})) return {};
        return wrong(fmt::format("{} is missing", c));
    }

    std::unexpected<Error> wrong(std::string_view why) const {
        const std::string_view rest = text_.substr(std::min(at_, text_.size()));
        return fail(ErrorCode::usage, fmt::format("invalid jsonpath '{}'", printable(text_)),
                    fmt::format("{} {}", why, rest.empty() ? "at the end" : "before '" + printable(rest) + "'"),
                    "-o jsonpath='{.items[*].master}'");
    }

    std::string_view text_;
    size_t at_ = 0;
    bool saw_end_ = false;  // of the range that was just parsed
};

Result<Found> follow(const Path& path, Found found);

bool holds(const std::string& compare, const Json& left, const Json& right) {
    const bool same_kind = left.type() == right.type() || (left.is_number() && right.is_number());
    if (compare == "==") return same_kind && left == right;
    if (compare == "!=") return !same_kind || left != right;
    if (!same_kind) return false;
    if (compare == "<") return left < right;
    if (compare == ">") return left > right;
    return compare == "<=" ? left <= right : left >= right;
}

bool passes(const Step& step, const Json& item) {
    const Found left = follow(step.left, {&item}).value_or(Found{});
    if (step.compare.empty()) return !left.empty();
    const Found right = step.right.empty() ? Found{&step.literal} : follow(step.right, {&item}).value_or(Found{});
    return left.size() == 1 && right.size() == 1 && holds(step.compare, *left.front(), *right.front());
}

// Collects the value and its nested containers, in pre-order.
void descend(const Json& value, Found& out) {
    if (!value.is_structured()) return;
    out.push_back(&value);
    for (const Json& inner : value) descend(inner, out);
}

Result<void> slice(const Step& step, const Json& array, Found& out) {
    const auto size = static_cast<int64_t>(array.size());
    const auto index = [&](int64_t at) { return at < 0 ? at + size : at; };
    const int64_t begin = index(step.from.value_or(0)), end = index(step.to.value_or(size));
    if (begin != end && (begin < 0 || begin > end || end > size))
        return fail(ErrorCode::io, "cannot evaluate the jsonpath template",
                    fmt::format("array index out of bounds: index {}, length {}",
                                begin < 0 || begin >= size ? begin : end - 1, size),
                    "use -o json to see the document");
    for (int64_t at = begin; at < end; at += step.every) out.push_back(&array[static_cast<size_t>(at)]);
    return {};
}

Result<Found> follow(const Path& path, Found found) {
    for (const Step& step : path) {
        Found next;
        for (const Path& choice : step.choices) {
            TRY_ASSIGN(const Found some, follow(choice, found));
            next.insert(next.end(), some.begin(), some.end());
        }
        for (const Json* value : found) {
            if (step.what == Step::What::field && value->is_object() && value->contains(step.name))
                next.push_back(&(*value)[step.name]);
            else if (step.what == Step::What::all && value->is_structured())
                for (const Json& inner : *value) next.push_back(&inner);
            else if (step.what == Step::What::descend)
                descend(*value, next);
            else if (step.what == Step::What::slice && value->is_array())
                TRY(slice(step, *value, next));
            else if (step.what == Step::What::where && value->is_array())
                for (const Json& item : *value)
                    if (passes(step, item)) next.push_back(&item);
        }
        found = std::move(next);
    }
    return found;
}

Result<void> write(const Parts& parts, const Json& here, std::string& out) {
    for (const Part& part : parts) {
        out += part.text;
        if (part.what == Part::What::text) continue;
        TRY_ASSIGN(const Found found, follow(part.path, {&here}));
        for (size_t i = 0; i < found.size(); i++) {
            if (part.what != Part::What::path)
                TRY(write(part.inner, *found[i], out));
            else
                out += (i > 0 ? " " : "") + value_text(*found[i]);
        }
        // As in kubectl, what follows a range without {end} also counts as text after that range.
        if (part.what == Part::What::open_range) TRY(write(part.inner, here, out));
    }
    return {};
}

}  // namespace

std::string value_text(const Json& value) {
    return value.is_string() ? value.get<std::string>()
                             : nlohmann::json(value).dump(-1, ' ', false, Json::error_handler_t::replace);
}

Result<JsonPath> JsonPath::parse(std::string_view text) {
    Parser parser(text);
    TRY_ASSIGN(Parts parts, text.find('{') == text.npos ? parser.path_alone() : parser.parts());
    return JsonPath(std::make_shared<const Parts>(std::move(parts)));
}

Result<std::string> JsonPath::text(const Json& document) const {
    std::string out;
    TRY(write(*parts_, document, out));
    return out;
}

Found JsonPath::find(const Json& document) const {
    Found found;
    for (const Part& part : *parts_)
        for (const Json* value : follow(part.path, {&document}).value_or(Found{})) found.push_back(value);
    return found;
}

}  // namespace redisctl::output
