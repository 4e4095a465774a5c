#include "redis/codec.h"

#include "base/text.h"

#include <fmt/format.h>

#include <array>
#include <cstddef>
#include <utility>

#include <hiredis.h>

namespace redisctl::redis {

namespace {

// Status and error replies of real servers stay far below; without a limit every piece of an endless line is searched
// again.
constexpr size_t max_line_bytes = 64u << 10;

// hiredis moves its unread bytes after every scalar, so it gets them in small pieces.
constexpr size_t feed_bytes = 4096;

// hiredis' callbacks store the scalar in the Value that privdata points to.
Value* store(const redisReadTask* task, Value value) {
    return &(*static_cast<Value*>(task->privdata) = std::move(value));
}

// Set by name: the struct grew in the middle between 0.14 and 1.0.
redisReplyObjectFunctions scalar_functions() {
    redisReplyObjectFunctions functions{};
    functions.createString = [](const redisReadTask* task, char* text, size_t size) -> void* {
        const Value::Type type = task->type == REDIS_REPLY_STATUS  ? Value::Type::status
                                 : task->type == REDIS_REPLY_ERROR ? Value::Type::error
                                                                   : Value::Type::string;
        return store(task, {type, {text, size}, 0, {}});
    };
    functions.createInteger = [](const redisReadTask* task, long long number) -> void* {
        return store(task, {Value::Type::integer, {}, number, {}});
    };
    functions.createNil = [](const redisReadTask* task) -> void* { return store(task, {}); };
    functions.freeObject = [](void*) {};
    return functions;
}

// The first bytes of other protocols.
struct OtherProtocol {
    std::string_view begins, speaks, hint;
};

using namespace std::string_view_literals;
constexpr std::array other_protocols{
    OtherProtocol{"HTTP/"sv, "HTTP", "check the port: this is a web server"},
    OtherProtocol{"<"sv, "HTML", "check the port: this is a web server"},
    OtherProtocol{"\x15\x03"sv, "TLS", "add --tls"},
    OtherProtocol{"SSH-"sv, "SSH", "check the port: this is an SSH server"},
    OtherProtocol{"ERROR\r\n"sv, "the memcached protocol", "check the port: this is memcached"},
};

std::optional<Error> name_other_protocol(std::string_view said) {
    for (const auto& other : other_protocols) {
        if (!said.starts_with(other.begins)) continue;
        return Error{
            ErrorCode::protocol, fmt::format("the server speaks {}, not Redis", other.speaks),
            fmt::format("it sent \"{}\"", printable(said.substr(0, std::min<size_t>(said.find_first_of("\r\n"), 60)))),
            std::string(other.hint), "NOT_REDIS"};
    }
    return std::nullopt;
}

// Whether the bytes are an incomplete prefix of one of those protocols.
bool may_be_other_protocol(std::string_view said) {
    for (const auto& other : other_protocols)
        if (said.size() < other.begins.size() && other.begins.starts_with(said)) return true;
    return false;
}

}  // namespace

std::string encode(const Request& request) {
    std::string bytes = fmt::format("*{}\r\n", request.size());
    for (const auto& argument : request) bytes += fmt::format("${}\r\n{}\r\n", argument.size(), argument);
    return bytes;
}

struct Decoder::Impl {
    struct OpenArray {
        Value value;
        size_t size;
    };

    Impl() {
        static auto functions = scalar_functions();
        reader.reset(redisReaderCreateWithFunctions(&functions));
        if (reader) reader->privdata = &scalar;  // the setter is a macro with a cast that no longer compiles
    }

    std::string_view unread() const { return {reader->buf + reader->pos, reader->len - reader->pos}; }

    std::unexpected<Error> too_large(std::string message, size_t limit, std::string_view unit) const {
        return fail(Error{ErrorCode::protocol, std::move(message), fmt::format("the limit is {} {}", limit, unit),
                          has_answered ? "request less data at a time, for example with SCAN, HSCAN, LRANGE or GETRANGE"
                                       : "check that the address points to a Redis server or Sentinel",
                          "REPLY_TOO_LARGE"});
    }

    static std::unexpected<Error> violation(std::string cause) {
        return fail(ErrorCode::protocol, "the reply violates the Redis protocol", std::move(cause));
    }

    // The next bytes are not RESP2. No error yet while more bytes could tell which protocol they are.
    Result<void> check_other_protocol() const {
        const std::string_view bytes = unread();
        const std::string cause = fmt::format("it sent \"{}\"", printable(bytes.substr(0, 60)));
        if (!open.empty()) return violation(cause);
        if (!has_answered && may_be_other_protocol(bytes)) return {};
        if (const std::optional<Error> known = name_other_protocol(bytes); known && !has_answered) return fail(*known);
        return fail(Error{ErrorCode::protocol, "the server does not speak the Redis protocol", cause, {}, "NOT_REDIS"});
    }

    // The unread bytes up to the line's end; nullopt if that has not arrived.
    Result<std::optional<std::string_view>> line() const {
        const std::string_view bytes = unread().substr(0, max_line_bytes);
        if (const size_t end = bytes.find("\r\n"); end != std::string_view::npos) return bytes.substr(0, end);
        if (bytes.size() < max_line_bytes) return std::nullopt;
        return too_large("the reply has a line that is too long", max_line_bytes, "bytes");
    }

    // Adds a complete value to its array, and closes the arrays that it fills.
    Result<bool> complete(Value value) {
        for (; !open.empty(); open.pop_back()) {
            if (++elements > max_elements)
                return too_large("the reply has too many elements", max_elements, "elements");
            open.back().value.elements.push_back(std::move(value));
            if (open.back().value.elements.size() < open.back().size) return true;
            value = std::move(open.back().value);
        }
        reply = std::move(value);
        return true;
    }

    Result<bool> read_array_header() {
        TRY_ASSIGN(const std::optional<std::string_view> header, line());
        if (!header) return false;
        const std::optional<int64_t> size = parse_int(header->substr(1));
        if (!size || *size < -1) return violation("an array has an invalid length");
        if (std::cmp_greater(*size, max_elements))
            return too_large(fmt::format("the reply is too large: it declares an array of {} elements", *size),
                             max_elements, "elements");
        if (open.size() == max_depth) return too_large("the reply is nested too deeply", max_depth, "levels");
        reader->pos += header->size() + 2;
        Value array{*size < 0 ? Value::Type::nil : Value::Type::array, {}, 0, {}};
        if (*size <= 0) return complete(std::move(array));
        open.push_back({std::move(array), static_cast<size_t>(*size)});
        return true;
    }

    Result<bool> read_scalar() {
        void* read = nullptr;
        if (redisReaderGetReply(reader.get(), &read) != REDIS_OK) return violation(printable(reader->errstr));
        in_scalar = read == nullptr;
        if (!in_scalar) return complete(std::move(scalar));
        // Only a string can be incomplete after a whole line, which then has its length.
        TRY_ASSIGN(const std::optional<std::string_view> length, line());
        if (!length || std::cmp_less_equal(parse_int(*length).value_or(INT64_MAX), max_reply_bytes)) return false;
        return too_large(
            fmt::format("the reply is too large: it declares a string of {} bytes", printable(length->substr(0, 30))),
            max_reply_bytes, "bytes");
    }

    // False if hiredis needs more bytes.
    Result<bool> read_item() {
        if (in_scalar) return read_scalar();
        if (unread().empty()) return false;
        const char type = unread().front();
        if (type == '*') return read_array_header();
        if (type == '$' || type == '+' || type == '-' || type == ':') return read_scalar();
        return check_other_protocol().transform([] { return false; });
    }

    Result<std::optional<Value>> next() {
        if (!reader) return fail(ErrorCode::internal, "out of memory for a reply");
        while (!reply) {
            TRY_ASSIGN(const bool has_read, read_item());
            if (has_read) continue;
            if (reply_bytes > max_reply_bytes) return too_large("the reply is too large", max_reply_bytes, "bytes");
            const std::string_view piece = std::string_view(input).substr(fed, feed_bytes);
            if (piece.empty()) return std::nullopt;
            if (redisReaderFeed(reader.get(), piece.data(), piece.size()) != REDIS_OK)
                return fail(ErrorCode::internal, "out of memory for a reply");
            fed += piece.size();
            reply_bytes += piece.size();
        }
        elements = 0;
        has_answered = true;
        reply_bytes = unread().size();
        return std::exchange(reply, std::nullopt);
    }

    std::unique_ptr<redisReader, void (*)(redisReader*)> reader{nullptr, redisReaderFree};
    std::string input;
    size_t fed = 0;  // bytes of `input` that hiredis has
    Value scalar;
    std::vector<OpenArray> open;  // the outermost first
    std::optional<Value> reply;
    std::optional<Error> error;
    size_t elements = 0, reply_bytes = 0;  // of the current reply
    bool in_scalar = false, has_answered = false;
};

Decoder::Decoder() : impl_(std::make_unique<Impl>()) {}
Decoder::~Decoder() = default;
Decoder::Decoder(Decoder&&) noexcept = default;
Decoder& Decoder::operator=(Decoder&&) noexcept = default;

void Decoder::feed(std::string_view bytes) {
    if (impl_->error) return;
    if (impl_->fed >= impl_->input.size() / 2) impl_->input.erase(0, std::exchange(impl_->fed, 0));
    impl_->input += bytes;
}

Result<std::optional<Value>> Decoder::next() {
    if (impl_->error) return fail(*impl_->error);
    Result<std::optional<Value>> reply = impl_->next();
    if (!reply) impl_->error = reply.error();
    return reply;
}

}  // namespace redisctl::redis
