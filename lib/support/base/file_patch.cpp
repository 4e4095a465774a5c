#include "base/file_patch.h"

#include "base/text.h"

#include <algorithm>

namespace redisctl {

namespace {

constexpr std::string_view added_line_mark = " # added by redisctl, removed by return-home\n";
// redis.conf allows no comment after a directive.
constexpr std::string_view added_block_begin = "\n# added by redisctl, removed by return-home\n";
constexpr std::string_view added_block_end = "\n# end of the lines added by redisctl\n";

// The offset after the shebang line, if there is one.
size_t script_top(std::string_view script) {
    const size_t end = script.find('\n');
    return script.starts_with("#!") && end != std::string_view::npos ? end + 1 : 0;
}

struct Addition {
    size_t offset = 0, size = 0;  // with its marks
    std::string_view line = {};
};

Addition find_addition(std::string_view text) {
    const size_t top = script_top(text);
    const std::string_view first_line = text.substr(top, text.substr(top).find('\n') + 1);
    if (first_line.ends_with(added_line_mark))
        return {top, first_line.size(), first_line.substr(0, first_line.size() - added_line_mark.size())};

    const size_t begin = text.rfind(added_block_begin);
    if (begin == std::string_view::npos) return {};
    const size_t content = begin + added_block_begin.size();
    const size_t end = text.find(added_block_end, content);
    if (end == std::string_view::npos) return {};
    return {begin, end + added_block_end.size() - begin, text.substr(content, end - content)};
}

}  // namespace

bool is_shell_script(std::string_view script) {
    if (!script.starts_with("#!")) return true;
    const size_t top = script_top(script);
    return top > 0 && std::ranges::any_of(split(script.substr(0, top - 1), ' '),
                                          [](std::string_view word) { return word.ends_with("sh"); });
}

std::string added_line(std::string_view text) {
    return std::string(find_addition(text).line);
}

std::string without_added_line(std::string_view text) {
    const Addition addition = find_addition(text);
    return std::string(text).erase(addition.offset, addition.size);
}

std::string with_added_line(std::string_view name, std::string_view text, std::string_view line) {
    std::string patched = without_added_line(text);
    if (line.empty()) return patched;
    if (name.ends_with(".conf")) return patched.append(added_block_begin).append(line).append(added_block_end);
    return patched.insert(script_top(patched), std::string(line).append(added_line_mark));
}

}  // namespace redisctl
