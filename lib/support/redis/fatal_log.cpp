#include "redis/fatal_log.h"

#include "base/text.h"
#include "redis/log_text.h"

#include <algorithm>
#include <array>
#include <string_view>

namespace redisctl::redis {

namespace {

struct FatalPhrase {
    std::string_view text;
    DamagedFile damage;
};

constexpr std::array<FatalPhrase, 17> fatal_phrases{{
    {"Can't handle RDB format version", DamagedFile::none},
    {"Permission denied", DamagedFile::none},
    {"module data I can't load", DamagedFile::none},
    {"Data file was created with a Redis server configured to handle more than", DamagedFile::none},
    {"Bad file format reading the append only file", DamagedFile::aof},
    {"Unexpected end of file reading the append only file", DamagedFile::aof},
    {"Unrecoverable error reading the append only file", DamagedFile::aof},
    {"' reading the append only file", DamagedFile::aof},
    {"FATAL AOF MANIFEST FILE ERROR", DamagedFile::aof},
    {"Unable to obtain the AOF file", DamagedFile::aof},
    {"Wrong signature trying to load DB", DamagedFile::rdb},
    {"Wrong RDB checksum", DamagedFile::rdb},
    {"Short read or OOM loading DB", DamagedFile::rdb},
    {"Internal error in RDB reading", DamagedFile::rdb},
    {"Terminating server after rdb file reading failure", DamagedFile::rdb},
    {"Error reading the RDB preamble", DamagedFile::rdb},
    {"Error reading the RDB base file", DamagedFile::rdb},
}};

constexpr std::string_view log_warning_mark = " # ";

// "1:M 28 Dec 2026 18:00:00.000 # text"
std::string shown_log_text(std::string_view line) {
    constexpr size_t longest_prefix = 45, longest_text = 300;
    if (const size_t mark = line.find(log_warning_mark); mark < longest_prefix)
        line.remove_prefix(mark + log_warning_mark.size());
    return without_logged_secrets(trim(line).substr(0, longest_text));
}

}  // namespace

FatalLine find_fatal_line(std::span<const std::string> lines) {
    // A server that has finished loading did not die of its files.
    const auto is_ready = [](const std::string& line) { return line.find("Ready to accept") != std::string::npos; };
    if (std::ranges::none_of(lines, is_ready))
        for (const std::string& line : lines)
            for (const FatalPhrase& phrase : fatal_phrases)
                if (line.find(phrase.text) != std::string::npos) return {shown_log_text(line), phrase.damage};

    // ">>> 'LINE'" repeats a line of the configuration, which may hold a password.
    for (size_t i = lines.size(); i-- > 0;)
        if (!trim(lines[i]).empty() && !lines[i].starts_with(">>>")) return {shown_log_text(lines[i])};
    return {};
}

}  // namespace redisctl::redis
