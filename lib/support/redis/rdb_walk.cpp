#include "redis/rdb_walk.h"

#include "base/text.h"
#include "redis/rdb_shape.h"
#include "redis/rdb_types.h"

#include <fmt/core.h>

#include <algorithm>
#include <optional>
#include <utility>

namespace redisctl::redis::rdb {

namespace {

constexpr size_t header_size = 9;  // REDIS0011, VALKEY080
constexpr size_t longest_note = 1024, most_notes = 64;

enum Opcode : uint8_t {
    key_metadata = 243,  // Redis 8.6; another thing in Valkey
    function2 = 245,
    module_aux = 247,
    idle = 248,
    frequency = 249,
    aux = 250,
    expire_ms = 252,
    expire = 253,
    select_db = 254,
    eof = 255
};

// Long ones are none of those that we know, and are walked over.
std::optional<std::string> short_string(Front& front) {
    Front head = front;
    const std::optional<uint64_t> size = head.string_head();
    return size && *size <= longest_note ? front.string() : std::nullopt;
}

// Short names are never compressed.
bool is_restore_record(Front name) {
    return name.byte() == restore_record_key.size() && name.take(restore_record_key.size()) == restore_record_key;
}

}  // namespace

Error Walk::broken(std::string_view why) const {
    return {
        ErrorCode::protocol, fmt::format("the RDB is corrupt at byte {}", walked_), std::string(why), {}, "RDB_BROKEN"};
}

Result<void> Walk::feed(std::string_view bytes) {
    std::string joined;
    if (!rest_.empty()) {
        joined = std::exchange(rest_, {}).append(bytes);
        bytes = joined;
    }
    while (going() && !bytes.empty()) {
        size_t taken = 0;
        if (to_skip_ > 0) {
            taken = static_cast<size_t>(std::min<uint64_t>(to_skip_, bytes.size()));
            to_skip_ -= taken;
            TRY(tell(bytes.substr(0, taken)));
        } else {
            Front front(bytes);
            const bool in_value = in_ == In::value || in_ == In::metadata;
            try {
                TRY(step(front));
            } catch (const Short&) {
                rest_ = bytes;
                return {};
            }
            taken = bytes.size() - front.left();
            if (in_value) TRY(tell(bytes.substr(0, taken)));
        }
        walked_ += taken;
        if (module_data_begin_ && frames_.empty())
            visitor_->module_data(*std::exchange(module_data_begin_, {}), walked_);
        bytes.remove_prefix(taken);
        if (in_ == In::value && frames_.empty()) TRY(end_value());
        if (in_ == In::metadata && frames_.empty()) in_ = In::between;
    }
    return {};
}

Result<void> Walk::tell(std::string_view bytes) {
    if (visitor_ && in_ == In::metadata) metadata_ += bytes;
    return visitor_ && in_ == In::value && !bytes.empty() ? visitor_->value(bytes) : Result<void>{};
}

Result<void> Walk::end_value() {
    in_ = In::between;
    key_ = {.database = key_.database, .name = {}, .type = 0, .expires_at_ms = {}, .idle_seconds = {}, .frequency = {}};
    if (visitor_ == nullptr) return {};
    visitor_->value_size(size_);
    return visitor_->value_ends();
}

Result<void> Walk::step(Front& front) {
    if (!begun_) return header(front);
    if (in_ == In::name) return key_name(front);
    return frames_.empty() ? opcode(front) : piece(front);
}

Result<void> Walk::header(Front& front) {
    const std::string_view magic = front.take(header_size);
    if (magic.starts_with(compressed_stream_magic))
        return fail({ErrorCode::protocol, "redisctl cannot read this RDB",
                     "Valkey has compressed it as a whole (rdbcompression lz4 or zstd); this is no sign of damage",
                     "start valkey-server on a copy of the files, and restore a backup of that server: " +
                         Hint("backup rdb", "--host", "HOST:PORT"),
                     "RDB_COMPRESSED"});
    const bool valkey = magic.starts_with("VALKEY");
    const std::optional<int64_t> version = parse_int(magic.substr(valkey ? 6 : 5));
    if ((!valkey && !magic.starts_with("REDIS")) || !version || *version < 1) {
        const bool compressed = magic.starts_with("\x1f\x8b");
        const std::string cause =
            compressed ? "it is compressed" : fmt::format("it begins with '{}'", printable(magic));
        return fail({ErrorCode::protocol, "this is not an RDB", cause, {}, compressed ? "RDB_COMPRESSED" : "NO_RDB"});
    }
    facts_.version = static_cast<int>(*version);
    begun_ = true;
    valkey_ = valkey;
    return {};
}

Result<void> Walk::opcode(Front& front) {
    const uint8_t code = front.byte();
    if (code == module_aux && visitor_ != nullptr) module_data_begin_ = walked_;
    switch (code) {
        case eof:
            ended_ = true;
            return {};
        case select_db: {
            const auto number = front.length();
            if (!number || number->coded) return fail(broken("invalid database number"));
            key_.database = number->value;
            database_ = &facts_.databases[number->value];
            return {};
        }
        case expire:
            key_.expires_at_ms = int64_t{static_cast<int32_t>(little_endian(front.take(4)))} * 1000;
            return {};
        case expire_ms:
            key_.expires_at_ms = static_cast<int64_t>(little_endian(front.take(8)));
            return {};
        case idle: {
            const auto seconds = front.length();
            if (!seconds || seconds->coded) return fail(broken("invalid length"));
            key_.idle_seconds = seconds->value;
            return {};
        }
        case frequency:
            key_.frequency = front.byte();
            return {};
        case aux:
            return note(front);
        case function2:
            return function(front);
        default:
            break;
    }
    if (const std::string_view shape = rdb_opcode_shape(code); !shape.empty()) {
        frames_.push_back({shape});
        return {};
    }
    if (code == blessed_opcode && !valkey_) {
        key_.is_blessed = true;
        return {};
    }
    if (code == key_metadata && !valkey_) {
        frames_.push_back({"*(4m)"});  // for each module: its class, then its data
        in_ = In::metadata;
        return {};
    }
    if (code == 0 && is_restore_record(front)) facts_.has_restore_record = true;
    return begin_value(code);
}

Result<void> Walk::begin_value(uint8_t type) {
    const std::string_view shape = rdb_value_shape(type, valkey_);
    if (shape.empty()) {
        facts_.not_counted = fmt::format("at byte {}: unknown type {}", walked_, type);
        return {};
    }
    if (!database_) database_ = &facts_.databases[0];
    database_->keys++;
    database_->expiring += key_.expires_at_ms.has_value();
    counted_++;
    key_.type = type;
    size_ = {};
    frames_.push_back({shape});
    if (!visitor_) frames_.push_back({"s"});  // the key's name
    in_ = visitor_ ? In::name : In::value;
    return {};
}

Result<void> Walk::key_name(Front& front) {
    std::optional<std::string> name = front.string();
    if (!name) return fail(broken("invalid key name"));
    key_.name = std::move(*name);
    in_ = In::value;
    if (metadata_.empty()) return visitor_->key(key_);
    // A DUMP starts with the metadata, and the real type follows it.
    metadata_ += static_cast<char>(std::exchange(key_.type, key_metadata));
    TRY(visitor_->key(key_));
    return visitor_->value(std::exchange(metadata_, {}));
}

Result<void> Walk::function(Front& front) {
    if (visitor_) {
        const std::optional<std::string> code = front.string();
        if (!code) return fail(broken("invalid function library"));
        TRY(visitor_->function(*code));
    } else {
        frames_.push_back({"s"});
    }
    facts_.functions++;
    return {};
}

// The only strings that are kept of those that stand between the keys.
Result<void> Walk::note(Front& front) {
    const Front begin = front;
    std::optional<std::string> name = short_string(front);
    std::optional<std::string> value = name ? short_string(front) : std::nullopt;
    if (!value) {
        front = begin;
        frames_.push_back({"ss"});
    } else if (facts_.notes.size() < most_notes) {
        facts_.notes.emplace(std::move(*name), std::move(*value));
    }
    return {};
}

Result<void> Walk::piece(Front& front) {
    Frame& frame = frames_.back();
    if (frame.at == frame.shape.size()) {
        frame.at = 0;
        if (--frame.times == 0) frames_.pop_back();
        return {};
    }
    switch (frame.shape[frame.at]) {
        case 's': {
            const auto uncompressed = front.peek_uncompressed_length();
            const auto size = front.string_head();
            if (!size) return fail(broken("invalid string length"));
            to_skip_ = *size;
            size_.bytes += uncompressed.value_or(*size);
            size_.strings++;
            break;
        }
        case 'l': {
            const auto length = front.length();
            if (!length || length->coded) return fail(broken("invalid length"));
            break;
        }
        case '4':
        case '8':
            to_skip_ = static_cast<uint64_t>(frame.shape[frame.at] - '0');
            break;
        case 'x':
            to_skip_ = 16;
            size_.stream_ids++;
            break;
        case 'd': {
            const uint8_t size = front.byte();
            to_skip_ = size < 253 ? size : 0;
            break;
        }
        case 'm':
            return of_module(front);
        case 'a':
            return array(front);
        case 't':
            return array_element(front);
        case '*':
            return group(front);
        default:
            return fail(ErrorCode::internal, "the layout description of an RDB type contains an unknown token");
    }
    frame.at++;
    return {};
}

// Each piece says what it is: src/rdb.h RDB_MODULE_OPCODE_*.
Result<void> Walk::of_module(Front& front) {
    static constexpr std::string_view pieces[] = {"", "l", "l", "4", "8", "s"};
    const auto code = front.length();
    if (!code || code->coded || code->value >= std::size(pieces)) return fail(broken("invalid module data"));
    if (code->value == 0)
        frames_.back().at++;
    else
        frames_.push_back({pieces[code->value]});
    return {};
}

Result<void> Walk::array(Front& front) {
    const auto elements = front.length(), has_position = front.length();
    if (!elements || elements->coded || !has_position || has_position->value > 1) return fail(broken("invalid array"));
    frames_.back().at++;
    if (elements->value > 0) frames_.push_back({"lt", elements->value});
    if (has_position->value == 1) frames_.push_back({"l"});
    return {};
}

Result<void> Walk::array_element(Front& front) {
    static constexpr std::string_view by_tag[] = {"s", "8", "8", "s"};  // string, integer, double, short string
    const uint8_t tag = front.byte();
    frames_.back().at++;
    if (tag < std::size(by_tag))
        frames_.push_back({by_tag[tag]});
    else
        facts_.not_counted = fmt::format("at byte {}: unknown type {} in an array", walked_, tag);
    return {};
}

Result<void> Walk::group(Front& front) {
    const auto times = front.length();
    if (!times || times->coded) return fail(broken("invalid number of elements"));
    Frame& frame = frames_.back();
    const size_t begin = frame.at + 2;  // behind "*("
    size_t end = begin;
    for (int depth = 1; depth > 0; end++) depth += (frame.shape[end] == '(') - (frame.shape[end] == ')');
    const std::string_view inside = frame.shape.substr(begin, end - 1 - begin);
    frame.at = end;
    if (times->value > 0) frames_.push_back({inside, times->value});
    return {};
}

}  // namespace redisctl::redis::rdb
