#include "redis/translated_copy.h"

#include "base/text.h"
#include "redis/node_view.h"
#include "redis/rdb_version.h"

#include <fmt/core.h>

#include <algorithm>
#include <span>
#include <utility>

namespace redisctl::redis {

namespace {

constexpr std::string_view known_header = "REDIS0011";  // the last RDB version that Redis and Valkey share
constexpr size_t zeros_size = 8;                        // an all-zero checksum means that there is none
constexpr size_t longest_reply = 65'536;
constexpr size_t max_module_data = 64 << 20;
constexpr uint8_t of_module = 7;
constexpr uint8_t expiring_hash = 24, small_expiring_hash = 25;

std::string what_it_is(uint8_t type) {
    if (type == expiring_hash || type == small_expiring_hash) return "a hash whose fields have a time to live";
    return type == of_module ? "a module value" : fmt::format("of type {}", type);
}

Error unknown(std::string what) {
    return {ErrorCode::refused, std::move(what), "Valkey does not support such values and would exit when loading one",
            "delete these keys or store them in a different form, then start again", "UNKNOWN_VALUE"};
}

}  // namespace

Result<void> TranslatedCopy::key(const RdbKey& key) {
    if (key.type <= last_common_type && key.type != of_module) return {};
    return fail(
        unknown(fmt::format("key {} in database {} is {}", printable(key.name), key.database, what_it_is(key.type))));
}

// A server without that module would exit. The data becomes an auxiliary field, which servers ignore, of the same
// size, because the master may have announced the size of the file.
void TranslatedCopy::module_data(uint64_t begin, uint64_t end) {
    const std::span<char> data(held_.data() + (begin - passed_), end - begin);
    std::string field = "\xfa\x01%\x80";  // the opcode, the name "%", and the mark of a 32-bit length
    // A real module's ID alone is longer than this header.
    if (data.size() < field.size() + 4) {
        facts_.not_counted = "module data without a valid ID";
        return;
    }
    const uint64_t size = data.size() - field.size() - 4;
    for (int shift = 24; shift >= 0; shift -= 8) field += static_cast<char>(size >> shift);
    std::ranges::fill(data, '-');
    std::ranges::copy(field, data.begin());
}

// Consumes one line: a reply, the header of the RDB transfer, or a keepalive newline.
bool TranslatedCopy::take_line(std::string& to_replica) {
    const size_t end = held_.find('\n');
    if (end == held_.npos) return false;
    const std::string_view line = std::string_view(held_).substr(0, end + 1);
    if (in_ == In::length && line != "\n")
        in_ = In::copy;
    else if (line.starts_with("+FULLRESYNC"))
        in_ = In::length;
    else if (line.starts_with("+CONTINUE"))
        in_ = In::rest;
    to_replica += line;
    held_.erase(0, end + 1);
    return true;
}

Result<void> TranslatedCopy::take_copy(std::string& to_replica) {
    TRY(walk_.feed(std::string_view(held_).substr(with_walk_)));
    if (!facts_.not_counted.empty())
        return fail(unknown("the RDB has a value that cannot be converted: " + facts_.not_counted));
    const size_t done = walk_.module_data_begin().value_or(walk_.walked()) - passed_;
    if (walk_.module_data_begin() && held_.size() - done > max_module_data)
        return fail(Error{ErrorCode::refused, "a module has saved more than 64 MiB of auxiliary data",
                          "Valkey cannot load this data, and it is too large for redisctl to skip",
                          "unload the module, then start again", "UNKNOWN_VALUE"});
    std::string_view known = std::string_view(held_).substr(0, done);
    if (passed_ == 0 && done > 0) {
        to_replica += known_header;
        known.remove_prefix(known_header.size());
    }
    to_replica += known;
    passed_ += done;
    held_.erase(0, done);
    with_walk_ = walk_.ended() ? 0 : held_.size();
    if (walk_.ended()) in_ = In::checksum;
    return {};
}

Result<void> TranslatedCopy::feed(std::string_view bytes, std::string& to_replica) {
    if (in_ == In::rest) {
        to_replica += bytes;
        return {};
    }
    held_ += bytes;
    while (in_ == In::replies || in_ == In::length)
        if (!take_line(to_replica)) {
            if (held_.size() > longest_reply)
                return fail(ErrorCode::protocol, "the master sent data that is not a valid reply",
                            printable(held_.substr(0, 40)));
            return {};
        }
    if (in_ == In::copy) TRY(take_copy(to_replica));
    if (in_ == In::checksum && held_.size() >= zeros_size) {
        to_replica.append(zeros_size, '\0');
        held_.erase(0, zeros_size);
        in_ = In::rest;
    }
    if (in_ == In::rest) to_replica += std::exchange(held_, {});
    return {};
}

Result<void> NamelessReplica::feed(std::string_view bytes, std::string& to_master) {
    // The second connection of Valkey's dual-channel replication ends its handshake with an inline SYNC.
    if (undecoded_ == 0 && bytes.starts_with('S')) copies_ = true;
    if (copies_) {
        to_master += bytes;
        return {};
    }
    decoder_.feed(bytes);
    undecoded_ += bytes.size();
    for (;;) {
        TRY_ASSIGN(const std::optional<Value> command, decoder_.next());
        if (!command) return {};
        Request words;
        for (const Value& word : command->elements) words.push_back(word.text);
        if (words.empty()) return fail(ErrorCode::protocol, "the replica sent data that is not a valid command");
        undecoded_ -= std::min(undecoded_, encode(words).size());
        for (size_t i = 1; lower(words[0]) == "replconf" && i + 1 < words.size(); i += 2)
            if (lower(words[i]) == "listening-port") words[i + 1] = no_listening_port;
        to_master += encode(words);
        copies_ = copies_ || lower(words[0]) == "psync";
    }
}

}  // namespace redisctl::redis
