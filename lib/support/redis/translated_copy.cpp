#include "redis/translated_copy.h"

#include "base/hint.h"
#include "base/text.h"
#include "redis/node_view.h"
#include "redis/rdb_append.h"
#include "redis/rdb_types.h"
#include "redis/rdb_version.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

namespace redisctl::redis {

namespace {

constexpr std::string_view known_header = "REDIS0011";  // the last RDB version that Redis and Valkey share
constexpr size_t zeros_size = 8;                        // an all-zero checksum means that there is none
constexpr size_t longest_reply = 65'536;
constexpr size_t max_module_data = 64 << 20;

// An auxiliary field, which servers ignore, takes the place of what is left out, because the master may have announced
// the size of the file. `size` is at least 4.
std::string ignored_field(size_t size) {
    constexpr size_t longest_short_text = 63;
    std::string field = "\xfa\x01-";  // the opcode and the name
    if (size - field.size() - 1 <= longest_short_text)
        rdb::append_length(field, size - field.size() - 1);
    else
        rdb::append_long_length(field, size - field.size() - 9);
    field.resize(size, '-');
    return field;
}

Error unknown_value(std::string what, std::string cause, std::string hint) {
    return {ErrorCode::refused, std::move(what), std::move(cause), std::move(hint), "UNKNOWN_VALUE"};
}

Error only_in_redis(std::string what) {
    return unknown_value(std::move(what), "Valkey cannot load such a value",
                         "delete these keys or store them in a different form, then start again\n"
                         "or stop the clients that write, and copy the other keys with restore rdb --pattern, from: " +
                             Hint("backup rdb"));
}

Error only_by_restore(std::string what, std::string cause) {
    return unknown_value(std::move(what), std::move(cause),
                         "restore rdb converts such keys: stop the clients that write, and restore this backup on the "
                         "new instance: " +
                             Hint("backup rdb"));
}

std::string key_is(const RdbKey& key, std::string_view what) {
    return fmt::format("key {} in database {} is {}", printable(key.name), key.database, what);
}

}  // namespace

Result<void> TranslatedCopy::key(const RdbKey& key) {
    if (key.is_blessed)
        return fail(
            unknown_value(key_is(key, "protected from eviction"), "Valkey has no such protection",
                          "run BLESS CLEAR KEY NO-EVICT for each key of BLESS SCAN 0 NO-EVICT, then start again"));
    if (is_newer_stream(key.type)) {
        stream_.emplace(key);
        held_[walk_.walked() - 1 - passed_] = static_cast<char>(rdb_type::stream);
        return {};
    }
    if (key.type <= last_common_type && key.type != rdb_type::module) return {};
    std::string what = key_is(key, describe_type(key.type));
    if (!is_expiring_hash(key.type)) return fail(only_in_redis(std::move(what)));
    return fail(only_by_restore(std::move(what),
                                "Valkey has expiring fields from version 9 on, but in an encoding that does not fit "
                                "into the old master's replication stream"));
}

Result<void> TranslatedCopy::value(std::string_view bytes) {
    if (!stream_) return {};
    if (!stream_->begin) stream_->begin = walk_.walked();
    stream_->converter.feed(bytes);
    return {};
}

// A stream that uses the new features is refused, because the master would go on to replicate their commands.
Result<void> TranslatedCopy::value_ends() {
    if (!stream_) return {};
    TRY_ASSIGN(StreamTail tail, stream_->converter.finish(0));
    if (tail.released_entries > 0)
        return fail(only_by_restore(key_is(stream_->key, "a stream with entries that XNACK has released"),
                                    "Valkey has no pending entries without a consumer"));
    if (tail.idempotent_ids > 0)
        return fail(only_by_restore(key_is(stream_->key, "a stream with idempotent producers (XADD IDMP)"),
                                    "Valkey does not detect duplicate entries"));
    // The five numbers about producers are always left out, so there is room for the field.
    const uint64_t begin = first_open_byte();
    tail.bytes += ignored_field(walk_.walked() - begin - tail.bytes.size());
    std::ranges::copy(tail.bytes, held_.data() + (begin - passed_));
    stream_.reset();
    return {};
}

// A server without that module would exit.
void TranslatedCopy::module_data(uint64_t begin, uint64_t end) {
    constexpr uint64_t shortest = 8;  // a real module's ID alone is longer
    if (end - begin < shortest) {
        facts_.not_counted = "module data without a valid ID";
        return;
    }
    std::ranges::copy(ignored_field(end - begin), held_.data() + (begin - passed_));
}

uint64_t TranslatedCopy::first_open_byte() const {
    if (walk_.awaits_key_name()) return walk_.walked() - 1;
    if (stream_ && stream_->begin) return *stream_->begin + stream_->converter.unchanged_bytes();
    return walk_.module_data_begin().value_or(walk_.walked());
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
        return fail(only_in_redis("the RDB has a value that cannot be converted: " + facts_.not_counted));
    const size_t done = first_open_byte() - passed_;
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
