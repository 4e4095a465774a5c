#include "redis/request_text.h"

#include <array>
#include <charconv>

namespace redisctl::redis {

void append_header(std::string& out, char type, uint64_t size) {
    std::array<char, 24> line{type};
    char* end = std::to_chars(&line[1], &line[22], size).ptr;
    *end++ = '\r';
    *end++ = '\n';
    out.append(line.data(), static_cast<size_t>(end - line.data()));
}

void append_word(std::string& out, std::string_view word) {
    append_header(out, '$', word.size());
    out.append(word).append("\r\n");
}

void append_request(std::string& out, std::initializer_list<std::string_view> words,
                    std::span<const std::string> more) {
    append_header(out, '*', words.size() + more.size());
    for (const std::string_view word : words) append_word(out, word);
    for (const std::string& word : more) append_word(out, word);
}

}  // namespace redisctl::redis
