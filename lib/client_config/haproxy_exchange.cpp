#include "client_config/haproxy_exchange.h"

#include "base/text.h"
#include "redis/codec.h"
#include "redis/directives.h"

#include <fmt/core.h>

#include <algorithm>
#include <string_view>
#include <utility>
#include <vector>

#include <regex.h>

namespace redisctl::clients {

namespace {

// nullopt if only HAProxy's own regex library can tell.
std::optional<bool> regex_finds(const std::string& pattern, const std::string& text) {
    constexpr size_t max_pattern_size = 100;
    if (pattern.size() > max_pattern_size || pattern.find('{') != std::string::npos) return std::nullopt;
    for (size_t at = pattern.find('\\'); at != std::string::npos; at = pattern.find('\\', at + 2))
        if (std::string_view("+.*$s").find(pattern[at + 1]) == std::string_view::npos) return std::nullopt;
    regex_t compiled;
    if (regcomp(&compiled, pattern.c_str(), REG_EXTENDED | REG_NOSUB) != 0) return std::nullopt;
    const bool found = regexec(&compiled, text.c_str(), 0, nullptr, 0) == 0;
    regfree(&compiled);
    return found;
}

// One connection of the check.
class ModelServer {
  public:
    ModelServer(redis::Role role, const Credential* credential)
        : is_master_(role == redis::Role::master), credential_(credential), logged_in_(!needs_login()) {}

    void receive(const std::string& bytes) {
        // HAProxy discards what it has read when it sends again.
        if (std::exchange(was_read_, false)) replies_ = {};
        input_ += bytes;
        while (!closed_ && take_command()) {
        }
    }

    std::optional<CheckFailure> expect(const HaproxyStep& step) {
        was_read_ = true;
        const std::optional<bool> found = finds(step);
        if (step.negated && found != true) {
            if (closed_) return std::nullopt;
            return CheckFailure{step.line, "a negated expect waits until the server closes the connection: send QUIT",
                                true};
        }
        if (!step.negated && found != false) return std::nullopt;
        return CheckFailure{step.line, failure_cause(step), !closed_ && !step.negated};
    }

  private:
    struct Replies {
        std::string text;
        bool has_info = false, has_unknown = false;
    };

    bool needs_login() const { return credential_ != nullptr && credential_->login; }

    std::optional<bool> finds(const HaproxyStep& step) const {
        if (step.text.find("${") != std::string::npos || step.text.find("%[") != std::string::npos) return std::nullopt;
        const std::optional<bool> found =
            step.is_regex ? regex_finds(step.text, replies_.text) : replies_.text.find(step.text) != std::string::npos;
        if (found != false) return found;
        // The model has only those fields of INFO that depend on the role.
        const std::string text = lower(step.text);
        const bool is_modelled = text.starts_with('+') || text.starts_with("\\+") ||
                                 text.find("role") != std::string::npos || text.starts_with("master_");
        return replies_.has_unknown || (replies_.has_info && !is_modelled) ? std::nullopt : found;
    }

    std::string failure_cause(const HaproxyStep& step) const {
        if (!input_.empty())
            return R"(a command has no line end, so Redis never answers it; \r\n needs double quotes or none)";
        if (replies_.text.empty()) return closed_ ? "the connection was closed by QUIT" : "nothing was sent before it";
        const size_t error = replies_.text.starts_with('-') ? 0 : replies_.text.find("\n-");
        if (error != std::string::npos)
            return "Redis answers " +
                   std::string(trim(split(trim(std::string_view(replies_.text).substr(error)), '\n').front()));
        return fmt::format("no reply contains '{}'", printable(step.text));
    }

    bool take_command() {
        redis::Request words;
        if (input_.starts_with('*')) {
            redis::Decoder decoder;
            decoder.feed(input_);
            const Result<std::optional<redis::Value>> command = decoder.next();
            if (!command) return close("-ERR Protocol error");
            if (!*command) return false;
            for (const redis::Value& word : (*command)->elements) words.push_back(word.text);
            input_.erase(0, std::max<size_t>(redis::encode(words).size(), 1));
        } else {
            const size_t end = input_.find('\n');
            if (end == std::string::npos) return false;
            const std::string_view line = std::string_view(input_).substr(0, end);
            if (std::ranges::count(line, '"') % 2 != 0 && line.find("\\\"") == std::string_view::npos)
                return close("-ERR Protocol error: unbalanced quotes in request");
            words = redis::unquoted_words(line);
            input_.erase(0, end + 1);
        }
        if (!words.empty()) run(words);
        return true;
    }

    void run(const redis::Request& words) {
        const std::string name = lower(words.front());
        if (name == "quit") {
            close("+OK");
        } else if (name == "auth") {
            reply(log_in(words));
        } else if (name == "hello") {
            logged_in_ = replies_.has_unknown = true;
        } else if (!logged_in_) {
            reply("-NOAUTH Authentication required.");
        } else if (name == "ping" && words.size() == 1) {
            reply("+PONG");
        } else if (name == "role") {
            reply(is_master_ ? "*3\r\n$6\r\nmaster" : "*5\r\n$5\r\nslave\r\n$9\r\nconnected");
        } else if (name == "set") {
            reply(is_master_ ? "+OK" : "-READONLY You can't write against a read only replica.");
        } else if (name == "info") {
            info(words);
        } else {
            replies_.has_unknown = true;
        }
    }

    std::string log_in(const redis::Request& words) {
        if (words.size() != 2 && words.size() != 3) return "-ERR wrong number of arguments for AUTH";
        if (credential_ != nullptr && !needs_login() && words.size() == 2)
            return "-ERR AUTH called without any password configured";
        const std::string user = words.size() == 3 && words[1] != "default" ? words[1] : "";
        // Only a password that is written out, of the user that redisctl logs in as, can be compared.
        const bool is_known = needs_login() && credential_->read && user == credential_->login->user &&
                              words.back().find_first_of("$%") == std::string::npos;
        if (is_known && Secret(words.back()) != credential_->login->password)
            return "-WRONGPASS: redisctl logs in with another password";
        logged_in_ = true;
        return "+OK";
    }

    void info(const redis::Request& words) {
        replies_.has_info = true;
        const auto has_role = [](const std::string& section) {
            const std::string name = lower(section);
            return name == "replication" || name == "all" || name == "default" || name == "everything";
        };
        if (words.size() > 1 && std::none_of(words.begin() + 1, words.end(), has_role)) return reply("$0");
        reply(
            is_master_
                ? "# Replication\r\nrole:master\r\nconnected_slaves:"
                : "# Replication\r\nrole:slave\r\nmaster_host:\r\nmaster_link_status:up\r\nmaster_sync_in_progress:0");
        reply("slave_\r\nmaster_failover_state:no-failover\r\nmaster_repl_offset:");
    }

    void reply(std::string_view line) { replies_.text.append(line).append("\r\n"); }

    bool close(std::string_view last_reply) {
        reply(last_reply);
        input_.clear();
        closed_ = true;
        return false;
    }

    bool is_master_;
    const Credential* credential_;
    bool logged_in_, closed_ = false, was_read_ = false;
    std::string input_;
    Replies replies_;
};

}  // namespace

std::optional<CheckFailure> play_check(const HaproxyBackend& backend, redis::Role role, const Credential* credential) {
    ModelServer server(role, credential);
    if (backend.redis_check != 0) {
        server.receive("PING\r\n");
        return server.expect({.kind = HaproxyStep::Kind::expect, .line = backend.redis_check, .text = "+PONG"});
    }
    if (backend.tcp_check == 0) return std::nullopt;
    for (const HaproxyStep& step : backend.steps) {
        if (!step.stray_word.empty())
            return CheckFailure{step.line,
                                "the text has a blank without quotes or a backslash, so HAProxy does not start"};
        if (step.kind == HaproxyStep::Kind::connect) server = ModelServer(role, credential);
        if (step.kind == HaproxyStep::Kind::send) server.receive(step.text);
        if (step.kind != HaproxyStep::Kind::expect) continue;
        if (std::optional<CheckFailure> failure = server.expect(step)) return failure;
    }
    return std::nullopt;
}

}  // namespace redisctl::clients
