// Builds requests in RESP without allocating, for code that sends millions of them.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <span>
#include <string>
#include <string_view>

namespace redisctl::redis {

// `type`: '*' before the words of a request, '$' before the bytes of a word.
void append_header(std::string& out, char type, uint64_t size);
void append_word(std::string& out, std::string_view word);
// One request, with `more` after `words`.
void append_request(std::string& out, std::initializer_list<std::string_view> words,
                    std::span<const std::string> more = {});

}  // namespace redisctl::redis
