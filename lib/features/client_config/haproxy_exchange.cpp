#include "client_config/haproxy_exchange.h"

#include "base/text.h"
#include "client_config/haproxy_match.h"
#include "redis/codec.h"
#include "redis/directives.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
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

bool has_variable(std::string_view word) {
    return word.find_first_of("$%") != std::string_view::npos;
}

// No real command is this close to the usual commands of a check.
bool is_misspelt_command(std::string_view name) {
    const auto is_near = [&](std::string_view real) {
        return name != real &&
               (name.starts_with(real) || name == real.substr(0, 3) || std::ranges::is_permutation(name, real));
    };
    return std::ranges::any_of(std::array{"auth", "info", "ping", "quit", "role"}, is_near);
}

// One connection of the check.
class ModelServer {
  public:
    // `credential`: nullptr if logins are not checked.
    ModelServer(redis::Role role, const ServerRules& rules, const Credential* credential)
        : is_master_(role == redis::Role::master),
          rules_(&rules),
          credential_(credential),
          logged_in_(!needs_login()) {}

    const std::set<std::string>& commands() const { return commands_; }

    void receive(const std::string& bytes) {
        // HAProxy discards what it has read when it sends again.
        if (std::exchange(was_read_, false)) replies_ = {};
        input_ += bytes;
        while (!closed_ && take_command()) {
        }
    }

    std::optional<CheckFailure> expect(const HaproxyStep& step) {
        was_read_ = true;
        if (!closed_ && !replies_.text.empty() && !replies_.has_unknown && !replies_.has_long_info &&
            std::cmp_greater(step.min_recv, replies_.text.size() + replies_.unmodelled_bytes))
            return CheckFailure{step.line,
                                fmt::format("min-recv {} waits for more bytes than Redis sends", step.min_recv), true};
        // With min-recv, HAProxy decides on the data that it has.
        const bool waits = !closed_ && (step.min_recv < 0 || replies_.text.empty());
        const std::optional<bool> found = finds(step);
        if (step.negated && found != true) {
            if (!waits) return std::nullopt;
            return CheckFailure{
                step.line,
                "a negated expect rule waits until the server closes the connection; send QUIT before the rule", true};
        }
        if (!step.negated && found != false) return std::nullopt;
        return CheckFailure{step.line, failure_cause(step), waits && !step.negated};
    }

  private:
    struct Replies {
        std::string text;
        bool has_info = false, has_long_info = false, has_unknown = false;
        size_t unmodelled_bytes = 0;  // the real replies are longer by at most this much
    };

    // nullptr if there is no such user, or the users are unknown.
    const redis::AclUser* user_named(const std::string& name) const {
        const auto found = rules_->users.find(name);
        return credential_ == nullptr || found == rules_->users.end() ? nullptr : &found->second;
    }

    bool needs_login() const {
        if (const redis::AclUser* user = user_named("default")) return !user->enabled || !user->no_password;
        return credential_ != nullptr && credential_->login;
    }

    // Only for commands without subcommands, which have ACL categories of their own.
    bool is_denied(const std::string& name, const redis::Request& words) const {
        const redis::AclUser* user = user_named(user_);
        const auto command = rules_->commands.find(name);
        if (user == nullptr || command == rules_->commands.end() || !command->second) return false;
        return (name == "ping" || name == "role" || name == "set" || name == "info") &&
               !user->lacks(words.size() > 1 ? name + "|" + lower(words[1]) : name, *command->second).empty();
    }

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
            return R"(a command has no line ending, so Redis never answers it; \r\n must be unquoted or in double quotes)";
        if (replies_.text.empty())
            return closed_ ? "the connection was closed by QUIT" : "no command was sent before this expect rule";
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
        // A misspelt AUTH may contain the password, so it is neither sent to a server nor shown.
        const bool is_login = name.starts_with("auth");
        if (!is_login && !has_variable(name)) commands_.insert(name);
        const auto command = rules_->commands.find(name);
        if (name == "quit") {
            close("+OK");
        } else if (name == "auth") {
            reply(log_in(words));
        } else if (command != rules_->commands.end() ? !command->second : is_misspelt_command(name)) {
            reply(is_login ? "-ERR unknown command" : fmt::format("-ERR unknown command '{}'", printable(words[0])));
        } else if (name == "hello") {
            logged_in_ = replies_.has_unknown = true;
            user_.clear();
        } else if (!logged_in_) {
            reply("-NOAUTH Authentication required.");
        } else if (is_denied(name, words)) {
            reply(fmt::format("-NOPERM User {} has no permissions to run the '{}' command", printable(user_), name));
        } else if (name == "ping" && words.size() == 1) {
            reply("+PONG");
        } else if (name == "role") {
            reply(is_master_ ? "*3\r\n$6\r\nmaster" : "*5\r\n$5\r\nslave\r\n$9\r\nconnected");
            replies_.unmodelled_bytes += replication_info_bytes();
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
        const std::string name = words.size() == 3 ? words[1] : "default";
        const std::optional<Secret> password =
            has_variable(words.back()) ? std::nullopt : std::optional(Secret(words.back()));
        if (credential_ != nullptr && !rules_->users.empty() && !has_variable(name)) {
            const redis::AclUser* user = user_named(name);
            if (user == nullptr || !user->enabled || (password && !user->accepts(*password)))
                return "-WRONGPASS invalid username-password pair or user is disabled.";
        } else if (password && needs_login() && credential_->login && credential_->read) {
            // Without the ACL, only the password of redisctl's own user can be compared.
            const redis::Login& own = *credential_->login;
            if (name == (own.user.empty() ? "default" : own.user) && *password != own.password)
                return "-WRONGPASS: redisctl logs in with a different password";
        }
        user_ = name;
        logged_in_ = true;
        return "+OK";
    }

    // An upper bound for INFO replication and for ROLE.
    size_t replication_info_bytes() const {
        return rules_->replication_info_bytes > 0 ? rules_->replication_info_bytes : 4096;
    }

    void info(const redis::Request& words) {
        replies_.has_info = true;
        replies_.has_long_info |= words.size() != 2 || lower(words[1]) != "replication";
        replies_.unmodelled_bytes += replication_info_bytes();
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
    const ServerRules* rules_;
    const Credential* credential_;
    bool logged_in_, closed_ = false, was_read_ = false;
    std::string input_, user_ = "default";
    std::set<std::string> commands_;
    Replies replies_;
};

}  // namespace

std::optional<CheckFailure> play_check(const HaproxyBackend& backend, redis::Role role,
                                       const std::optional<Upstream>& upstream, bool with_login) {
    const ServerRules unknown;
    const ModelServer fresh(role, upstream ? upstream->rules : unknown,
                            upstream && with_login ? &upstream->redis : nullptr);
    ModelServer server = fresh;
    if (backend.redis_check != 0) {
        server.receive("PING\r\n");
        return server.expect({.kind = HaproxyStep::Kind::expect, .line = backend.redis_check, .text = "+PONG"});
    }
    if (backend.tcp_check == 0) return std::nullopt;
    for (const HaproxyStep& step : backend.steps) {
        if (!step.stray_word.empty())
            return CheckFailure{
                step.line, "the text contains a space that is neither quoted nor escaped, so HAProxy does not start"};
        if (step.kind == HaproxyStep::Kind::connect) server = fresh;
        if (step.kind == HaproxyStep::Kind::send) server.receive(step.text);
        if (step.kind != HaproxyStep::Kind::expect) continue;
        if (std::optional<CheckFailure> failure = server.expect(step)) return failure;
    }
    return std::nullopt;
}

std::set<std::string> commands_of_checks(const std::vector<HaproxyBackend>& backends,
                                         const std::optional<Upstream>& upstream) {
    const ServerRules unknown;
    std::set<std::string> names{"ping"};  // of option redis-check
    for (const HaproxyBackend& backend : backends) {
        if (!leads_to_redis(backend, upstream)) continue;
        ModelServer server(redis::Role::master, unknown, nullptr);
        for (const HaproxyStep& step : backend.steps)
            if (step.kind == HaproxyStep::Kind::send) server.receive(step.text);
        names.insert(server.commands().begin(), server.commands().end());
    }
    return names;
}

}  // namespace redisctl::clients
