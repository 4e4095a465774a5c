#include "base/shell_script.h"

#include "base/text.h"

#include <algorithm>

namespace redisctl {

namespace {

constexpr std::string_view added_line_mark = " # added by redisctl, removed by return-home\n";

// The offset after the shebang line, if there is one.
size_t script_top(std::string_view script) {
    const size_t end = script.find('\n');
    return script.starts_with("#!") && end != std::string_view::npos ? end + 1 : 0;
}

}  // namespace

bool is_shell_script(std::string_view script) {
    if (!script.starts_with("#!")) return true;
    const size_t top = script_top(script);
    return top > 0 && std::ranges::any_of(split(script.substr(0, top - 1), ' '),
                                          [](std::string_view word) { return word.ends_with("sh"); });
}

std::string added_line(std::string_view script) {
    const std::string_view rest = script.substr(script_top(script));
    const std::string_view line = rest.substr(0, rest.find('\n') + 1);
    return line.ends_with(added_line_mark) ? std::string(line.substr(0, line.size() - added_line_mark.size())) : "";
}

std::string with_added_line(std::string_view script, std::string_view line) {
    const std::string earlier = added_line(script);
    std::string patched(script);
    patched.replace(script_top(script), earlier.empty() ? 0 : earlier.size() + added_line_mark.size(),
                    line.empty() ? "" : std::string(line).append(added_line_mark));
    return patched;
}

}  // namespace redisctl
