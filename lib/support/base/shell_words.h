// Words as a shell takes them, for lines that are pasted.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl {

std::string shell_word(const std::string& word);
std::string shell_line(const std::vector<std::string>& words);

// The words of such a line, quotes and backslashes resolved, nothing else expanded; nullopt where a quote has no end.
std::optional<std::vector<std::string>> words_of_line(std::string_view line);

}  // namespace redisctl
