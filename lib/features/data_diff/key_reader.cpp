#include "data_diff/key_reader.h"

#include "base/text.h"
#include "data_diff/digest.h"
#include "redis/dump_payload.h"
#include "redis/rdb_version.h"
#include "redis/reply_error.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <limits>
#include <utility>

namespace redisctl::data_diff {

namespace {

using redis::Value;

constexpr int64_t short_string_bytes = 1024, piece_bytes = int64_t{128} * 1024;
// Element sizes are only estimated, so a piece is also limited in elements: at first to few, then to as many as were
// read before.
constexpr int64_t first_piece_elements = 32, max_piece_elements = 256, max_distant_piece_elements = 2048;
// A DUMP blocks the server, and cannot be read in pieces.
constexpr int64_t max_dumped_bytes = 1 << 20, max_dumped_elements = 10'000;
// The last RDB types of Redis 8.12 and Valkey 9.2, all of whose contents are compared, or whose keys are opaque.
constexpr uint8_t last_redis_type = 35, last_valkey_type = 23;

struct TypeCommands {
    std::string_view name, length, piece;
};
// In the order of KeyReader::Type.
constexpr std::array<TypeCommands, 6> type_commands{{{"string", "STRLEN", "GETRANGE"},
                                                     {"list", "LLEN", "LRANGE"},
                                                     {"set", "SCARD", "SSCAN"},
                                                     {"zset", "ZCARD", "ZRANGE"},
                                                     {"hash", "HLEN", "HSCAN"},
                                                     {"stream", "XLEN", "XRANGE"}}};

int64_t data_bytes(const Value& reply) {
    int64_t bytes = std::ssize(reply.text);
    for (const Value& element : reply.elements) bytes += data_bytes(element);
    return bytes;
}

uint64_t chain_reply(uint64_t digest, const Value& reply) {
    if (reply.type == Value::Type::integer) return chain(digest, static_cast<uint64_t>(reply.integer));
    if (reply.type != Value::Type::array) return chain(digest, reply.text);
    for (const Value& element : reply.elements) digest = chain_reply(digest, element);
    return chain(digest, reply.elements.size());
}

// Adds the named members of a flat list of names and values.
uint64_t chain_members(uint64_t digest, const Value& pairs, std::initializer_list<std::string_view> names) {
    for (const std::string_view name : names)
        for (size_t i = 0; i + 1 < pairs.elements.size(); i += 2)
            if (pairs.elements[i].text == name) digest = chain_reply(digest, pairs.elements[i + 1]);
    return digest;
}

// Redis 6.0 has no exclusive ranges.
std::string next_stream_id(const std::string& id) {
    uint64_t time = 0, sequence = 0;
    const char* end = id.data() + id.size();
    const char* dash = std::from_chars(id.data(), end, time).ptr;
    if (dash != end) std::from_chars(dash + 1, end, sequence);
    if (++sequence == 0) time++;
    return std::to_string(time) + "-" + std::to_string(sequence);
}

}  // namespace

Features features_of(std::string_view server, std::string_view version) {
    const std::vector<std::string_view> parts = split(version, '.');
    const auto part = [&](size_t i) { return i < parts.size() ? parse_int(parts[i]).value_or(0) : 0; };
    const auto since = [&](int64_t major, int64_t minor) {
        return std::pair(part(0), part(1)) >= std::pair(major, minor);
    };
    const bool is_valkey = server == "valkey";
    Features features{.absolute_expiry = since(7, 0),
                      .field_expiry = is_valkey ? since(9, 0) : since(7, 4),
                      .no_touch = since(7, 2),
                      .member_expiry = !is_valkey && since(8, 12)};
    if (!redis::rdb_version_of({server, version}))
        features.last_known_type = is_valkey ? last_valkey_type : last_redis_type;
    return features;
}

// The name of a request of the current step.
std::string_view KeyReader::command(size_t index) const {
    const TypeCommands& commands = type_commands.at(static_cast<size_t>(type_));
    if (step_ == Step::size) return index == 0 ? commands.length : "MEMORY";
    if (step_ == Step::field_expiry) return type_ == Type::set ? "SPEXPIRETIME" : "HPEXPIRETIME";
    if (step_ == Step::stream_info) return "XINFO";
    if (index == 1) return features_.absolute_expiry ? "PEXPIRETIME" : "PTTL";
    return step_ == Step::header ? "TYPE" : commands.piece;
}

int64_t KeyReader::piece_length() const {
    const int64_t most = features_.is_distant ? max_distant_piece_elements : max_piece_elements;
    const int64_t limit = type_ == Type::string ? piece_bytes : std::clamp(read_, first_piece_elements, most);
    return std::max<int64_t>(1, std::min({limit, piece_bytes / element_bytes_, state_.length - read_}));
}

bool KeyReader::needs_dump() const {
    const bool is_small = data_bytes_ <= max_dumped_bytes && (type_ == Type::string || read_ <= max_dumped_elements);
    return features_.last_known_type && !state_.opaque && is_small;
}

int64_t KeyReader::expected_bytes() const {
    constexpr int64_t overhead = 2 * sizeof(Value);
    if (step_ == Step::attributes) return overhead + (needs_dump() ? data_bytes_ : 0);
    if (step_ == Step::short_string || step_ == Step::assumed_string) return short_string_bytes;
    if (step_ == Step::stream_info) return 2 * element_bytes_ + 32 * overhead;  // it holds the first and last entry
    if (step_ == Step::field_expiry) return std::ssize(fields_) * overhead;
    if (step_ != Step::piece) return overhead;
    if (type_ == Type::string) return piece_length();
    // A scan returns a compact collection whole, whatever COUNT says.
    const bool scans = type_ == Type::set || type_ == Type::hash;
    return (scans ? std::max(piece_length(), std::min<int64_t>(state_.length, 512)) : piece_length()) *
           (element_bytes_ + overhead);
}

size_t KeyReader::ask(std::string& out) const {
    if (step_ == Step::attributes) {
        if (features_.key_flags) append_request(out, {"BLESS", "GET", key_});
        if (needs_dump()) append_request(out, {"DUMP", key_});
        return features_.key_flags && needs_dump() ? 2 : 1;
    }
    const std::string_view name = command(0);
    if (step_ == Step::header || step_ == Step::size) {
        append_request(out, {name, key_});
        if (step_ == Step::header)
            append_request(out, {command(1), key_});
        else if (type_ == Type::string)
            return 1;
        else
            append_request(out, {"MEMORY", "USAGE", key_});
        return 2;
    }
    if (step_ == Step::stream_info) {
        append_request(out, {name, "STREAM", key_});
        append_request(out, {name, "GROUPS", key_});
        return 2;
    }
    if (step_ == Step::short_string || step_ == Step::assumed_string) {
        append_request(out, {name, key_, "0", std::to_string(short_string_bytes - 1)});
        if (step_ == Step::short_string) return 1;
        append_request(out, {command(1), key_});
        return 2;
    }
    if (step_ == Step::field_expiry)
        append_request(out, {name, key_, type_ == Type::set ? "MEMBERS" : "FIELDS", std::to_string(fields_.size())},
                       fields_);
    else if (type_ == Type::set || type_ == Type::hash)
        append_request(out, {name, key_, cursor_, "COUNT", std::to_string(piece_length())});
    else if (type_ == Type::stream)
        append_request(out, {name, key_, cursor_, "+", "COUNT", std::to_string(piece_length())});
    else if (const std::string first = std::to_string(read_), last = std::to_string(read_ + piece_length() - 1);
             type_ == Type::zset)
        append_request(out, {name, key_, first, last, "WITHSCORES"});
    else
        append_request(out, {name, key_, first, last});
    return 1;
}

Result<int64_t> KeyReader::take(std::span<const Value> replies, int64_t now) {
    if (step_ == Step::attributes) {
        take_attributes(replies);
        return std::ssize(replies.back().text);
    }
    TRY_ASSIGN(const int64_t bytes, take_value(replies, now));
    data_bytes_ += bytes;
    const bool has_value = done() && state_.exists() && !state_.torn;
    if (has_value && (features_.key_flags || needs_dump())) step_ = Step::attributes;
    return bytes;
}

void KeyReader::take_attributes(std::span<const Value> replies) {
    step_ = Step::done;
    const auto is_gone = [](const Value& reply) {
        return reply.is_nil() || (reply.is_error() && reply.text == "ERR no such key");
    };
    if (std::ranges::any_of(replies, is_gone)) return mark_torn();
    state_.has_unread_part = std::ranges::any_of(replies, &Value::is_error);
    if (state_.has_unread_part) return;
    for (const Value& flag : replies.front().elements) state_.flags += (state_.flags.empty() ? "" : " ") + flag.text;
    const std::string_view dump = replies.back().text;
    constexpr size_t footer_size = redis::DumpPayload::footer_size;
    if (dump.size() > footer_size && static_cast<uint8_t>(dump.front()) > features_.last_known_type)
        state_.unknown_encoding = chain(0, dump.substr(0, dump.size() - footer_size));
}

Result<int64_t> KeyReader::take_value(std::span<const Value> replies, int64_t now) {
    for (size_t i = 0; i < replies.size(); i++) {
        if (!replies[i].is_error() || command(i) == "MEMORY") continue;  // MEMORY USAGE is optional
        if (replies[i].error_word() != "WRONGTYPE" && replies[i].text != "ERR no such key")
            return fail(redis::reply_error(replies[i], command(i)));
        mark_torn();
        return 0;
    }
    const Value& reply = replies.front();
    const int64_t bytes = data_bytes(reply), read_before = read_;
    if (step_ == Step::assumed_string) take_header("string", replies[1], now);
    if (done()) return bytes;
    if (step_ == Step::header) {
        take_header(reply.text, replies[1], now);
    } else if (step_ == Step::short_string) {
        // GETRANGE does not tell an empty string from an absent key.
        if (!state_.exists() && bytes == 0) {
            step_ = Step::header;
            return 0;
        }
        state_.type = "string";
        // Most strings are short, and are complete without a request for their length.
        state_.length = bytes;
        if (bytes < short_string_bytes)
            take_string(reply.text);
        else
            step_ = Step::size;
    } else if (step_ == Step::size) {
        state_.length = std::max<int64_t>(0, reply.integer);
        if (type_ != Type::string)
            element_bytes_ =
                replies[1].integer > 0 ? 1 + replies[1].integer / std::max<int64_t>(1, state_.length) : piece_bytes / 4;
        step_ = Step::piece;
    } else if (step_ == Step::field_expiry) {
        take_field_expiry(reply.elements);
    } else if (step_ == Step::stream_info) {
        take_stream_info(reply, replies[1]);
    } else if (type_ == Type::string) {
        take_string(reply.text);
    } else {
        if (type_ == Type::set || type_ == Type::hash)
            take_scanned(reply);
        else
            take_ordered(reply.elements);
        if (read_ > read_before) element_bytes_ = 1 + bytes / (read_ - read_before);
    }
    return bytes;
}

void KeyReader::mark_torn() {
    state_.torn = true;
    step_ = Step::done;
}

void KeyReader::take_header(std::string_view type, const Value& expiry, int64_t now) {
    state_.type = type;
    step_ = Step::done;
    if (!state_.exists()) return;
    if (expiry.integer == -2) return mark_torn();
    if (expiry.integer >= 0)
        state_.expires_at = features_.absolute_expiry
                                ? expiry.integer
                                : now + std::min(expiry.integer, std::numeric_limits<int64_t>::max() - now);
    const auto* known = std::ranges::find(type_commands, type, &TypeCommands::name);
    state_.opaque = known == type_commands.end();
    if (state_.opaque) return;
    type_ = static_cast<Type>(known - type_commands.begin());
    step_ = type_ == Type::string ? Step::short_string : Step::size;
}

// Pieces of a string have the same boundaries on every node, so they can be chained like elements.
void KeyReader::take_string(std::string_view bytes) {
    const bool whole = read_ == 0 && std::ssize(bytes) == state_.length;
    const std::optional<uint64_t> registers = whole ? hyperloglog_digest(bytes) : std::nullopt;
    state_.value = registers ? *registers : chain(state_.value, bytes);
    read_ += std::ssize(bytes);
    if (read_ == state_.length)
        step_ = Step::done;
    else if (bytes.empty() || read_ > state_.length)
        mark_torn();
}

void KeyReader::take_ordered(const std::vector<Value>& items) {
    const bool scored = type_ == Type::zset;
    for (size_t i = 0; i < items.size(); i++)
        state_.value =
            scored && i % 2 == 1 ? chain(state_.value, score_bits(items[i].text)) : chain_reply(state_.value, items[i]);
    read_ += std::ssize(items) / (scored ? 2 : 1);
    if (type_ == Type::stream && !items.empty() && !items.back().elements.empty())
        cursor_ = next_stream_id(items.back().elements.front().text);
    if (read_ == state_.length)
        step_ = type_ == Type::stream ? Step::stream_info : Step::done;
    else if (items.empty() || read_ > state_.length)
        mark_torn();
}

void KeyReader::take_scanned(const Value& reply) {
    if (reply.elements.size() != 2) return mark_torn();
    cursor_ = reply.elements[0].text;
    const std::vector<Value>& items = reply.elements[1].elements;
    const size_t width = type_ == Type::hash ? 2 : 1;
    const bool can_expire = type_ == Type::hash ? features_.field_expiry : features_.member_expiry;
    for (size_t i = 0; i + width <= items.size(); i += width) {
        const uint64_t member = chain(0, items[i].text);
        state_.value += width == 2 ? chain(member, items[i + 1].text) : member;
        if (can_expire) fields_.push_back(items[i].text);
        read_++;
    }
    // Too many: it grew, or the scan repeated elements. Too few is normal, because HLEN counts expired fields.
    if (read_ > state_.length) return mark_torn();
    step_ = !fields_.empty() ? Step::field_expiry : cursor_ == "0" ? Step::done : Step::piece;
}

void KeyReader::take_field_expiry(const std::vector<Value>& times) {
    const std::vector<std::string> fields = std::exchange(fields_, {});
    if (times.size() != fields.size()) return mark_torn();
    for (size_t i = 0; i < times.size(); i++) {
        const int64_t time = times[i].integer;
        if (time == -2) return mark_torn();
        if (time < 0) continue;
        state_.field_expiry += chain(chain(0, fields[i]), static_cast<uint64_t>(time));
        if (!state_.first_field_expiry) state_.field_times.emplace();
        if (state_.field_times) (*state_.field_times)[chain(0, fields[i])] = time;
        if (state_.field_times && state_.field_times->size() > most_field_times) state_.field_times.reset();
        state_.first_field_expiry = std::min(time, state_.first_field_expiry.value_or(time));
    }
    step_ = cursor_ == "0" ? Step::done : Step::piece;
}

// Consumers, idle times and read counters are left out: replication does not keep them equal in every version.
void KeyReader::take_stream_info(const Value& stream, const Value& groups) {
    state_.value = chain_members(state_.value, stream, {"last-generated-id"});
    for (const Value& group : groups.elements)
        state_.value += chain_members(0, group, {"name", "last-delivered-id", "pending"});
    step_ = Step::done;
}

}  // namespace redisctl::data_diff
