#include "fleet/command_trace.h"

#include "base/text.h"
#include "redis/connection.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <optional>
#include <vector>

namespace redisctl::fleet {

namespace {

// `exec "SET key value"` sends the arguments inside the name.
std::string traced_word(std::string_view text) {
    const std::string word = upper(text.substr(0, 32));
    return word.substr(0, word.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ._-"));
}

// The command, and its subcommand if it has one.
redis::Request traced_name(const redis::Value& request) {
    constexpr auto with_subcommands = std::to_array<std::string_view>(
        {"ACL", "CLIENT", "CLUSTER", "COMMAND", "CONFIG", "FUNCTION", "INFO", "LATENCY", "MEMORY", "MODULE", "OBJECT",
         "PUBSUB", "REPLCONF", "SCRIPT", "SENTINEL", "SLOWLOG", "XGROUP", "XINFO"});
    const std::vector<redis::Value>& words = request.elements;
    if (words.empty()) return {""};
    redis::Request name{traced_word(words[0].text)};
    if (words.size() > 1 && std::ranges::count(with_subcommands, name[0]) > 0)
        name.push_back(traced_word(words[1].text));
    return name;
}

// A script can return any text as its error.
std::string traced_error(const redis::Value& reply) {
    constexpr auto known =
        std::to_array<std::string_view>({"BUSY", "LOADING", "MASTERDOWN", "MISCONF", "NOAUTH", "NOPERM", "NOQUORUM",
                                         "NOREPLICAS", "OOM", "READONLY", "WRONGPASS", "WRONGTYPE"});
    return std::ranges::count(known, reply.error_word()) > 0 ? std::string(reply.error_word()) : "ERR";
}

// "SELECT, RESTORE x512"
std::string counted_commands(std::vector<redis::Request> names) {
    std::string text;
    while (!names.empty()) {
        const redis::Request name = names.front();
        const size_t count = std::erase(names, name);
        if (!text.empty()) text += ", ";
        text += name.front();
        if (name.size() > 1) text += " " + name.back();
        if (count > 1) text += fmt::format(" x{}", count);
    }
    return text;
}

bool starts_stream(const redis::Request& name) {
    return name[0] == "PSYNC" || name[0] == "MONITOR" || name[0] == "PSUBSCRIBE";
}

}  // namespace

void CommandTrace::sending(std::string_view bytes) {
    bytes.remove_prefix(std::min(unsent_, bytes.size()));
    if (has_stopped_ || bytes.empty()) return;
    requests_.feed(bytes);
    std::vector<redis::Request> names;
    for (;;) {
        const Result<std::optional<redis::Value>> request = requests_.next();
        if (!request) return stop();
        if (!*request) break;
        names.push_back(traced_name(**request));
    }
    if (names.empty()) return;

    Batch& batch = pending_.emplace_back();
    batch.span.begin(fmt::format("redis {} {}", node_, counted_commands(names)));
    batch.missing_replies = static_cast<size_t>(std::ranges::count_if(names, redis::is_answered));
    if (is_streaming_ || batch.missing_replies == 0 || names.back()[0] == "QUIT") {
        batch.span.end("sent");
        pending_.pop_back();
    }
    is_streaming_ = is_streaming_ || std::ranges::any_of(names, starts_stream);
}

void CommandTrace::received(std::string_view bytes) {
    if (pending_.empty() || bytes.empty()) return;
    if (is_streaming_) {
        for (Batch& batch : pending_) batch.span.end("first byte");
        pending_.clear();
        return;
    }
    replies_.feed(bytes);
    while (!pending_.empty()) {
        const Result<std::optional<redis::Value>> reply = replies_.next();
        if (!reply) return stop();
        if (!*reply) return;
        Batch& batch = pending_.front();
        if ((*reply)->is_error() && batch.result == "ok") batch.result = traced_error(**reply);
        if (--batch.missing_replies > 0) continue;
        batch.span.end(batch.result);
        pending_.pop_front();
    }
}

void CommandTrace::stop() {
    if (pending_.empty()) pending_.emplace_back().span.begin("redis " + node_);
    for (Batch& batch : pending_)
        batch.span.end("invalid or too large to trace; the rest of this connection is omitted");
    pending_.clear();
    has_stopped_ = true;
}

}  // namespace redisctl::fleet
