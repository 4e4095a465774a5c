#include "redis/password_places.h"

#include "base/text.h"
#include "redis/argument_reader.h"
#include "redis/sensitive.h"

#include <algorithm>
#include <cctype>
#include <initializer_list>
#include <string>
#include <utility>

namespace redisctl {

namespace {

using PlaceKind = PasswordPlace::Kind;
using Spellings = std::initializer_list<std::string_view>;

// Tokens ignore all quoting, so a keyword is the same in a file, a script, a string in a script, and JSON.
constexpr std::string_view scanner_token_ends = " \t\r\n\"'`\\,()[]{};|&=";

bool is_spelled_as(std::string_view word, Spellings spellings) {
    return std::ranges::find(spellings, word) != spellings.end();
}

bool ends_with_any(std::string_view word, Spellings endings) {
    return std::ranges::any_of(endings, [&](std::string_view ending) { return word.ends_with(ending); });
}

// The second word of a message such as "AUTH failed".
bool is_message_word(std::string_view word) {
    if (word.ends_with(':') || word.ends_with('.')) word.remove_suffix(1);
    return is_spelled_as(
        lower(word), {"failed", "failure", "error", "ok", "required", "is", "was", "not", "to", "set", "unset",
                      "missing", "changed", "updated", "configured", "succeeded", "successful", "command", "password"});
}

// The examples in the comments of the stock redis.conf and sentinel.conf, which many ConfigMaps copy.
bool is_stock_example(std::string_view word) {
    return is_spelled_as(word,
                         {"foobared", "secret", "somepassword", "ffa9203c493aa99", "MySUPER--secret-0123passw0rd"});
}

// The servers' own secret settings. Scripts pass them on in many ways, and rarely use such a word for anything else.
bool is_server_directive(std::string_view name) {
    const bool is_one_word = is_spelled_as(name, {"requirepass", "masterauth", "primaryauth"});
    return (is_one_word || name.ends_with("-pass")) && redis::is_secret_parameter(name);
}

class PasswordScanner {
  public:
    explicit PasswordScanner(std::string_view text) : text_(text), reader_(text) {}

    std::vector<PasswordPlace> scan() && {
        for (size_t at = 0; at < text_.size();)
            at = is_any_of_characters(text_[at], scanner_token_ends) ? pass_punctuation(at) : scan_token(at);
        return std::move(found_);
    }

  private:
    using Argument = ArgumentReader::Argument;

    // What a token begins. Text that begins in a string or a comment may be a directive, or a message about one.
    enum class Start : uint8_t { nothing, line, text };
    struct Token {
        std::string name = {};  // in lower case
        size_t begin = 0, end = 0;
        size_t after = 0;  // after its own closing quote
        Start start = Start::nothing;
    };
    // What the earlier tokens of a command say about the later ones.
    struct Command {
        Token previous = {};
        bool is_cli = false, is_check = false, is_hello = false;
        bool sets_parameters = false;  // CONFIG SET, SENTINEL SET
        bool is_config_set = false;
        size_t acl_end = 0;             // ACL rules go up to here
        bool is_acl_line = false;       // of a file, so no character is special
        bool quotes_passwords = false;  // so a bare > is a redirection
    };

    size_t pass_punctuation(size_t at) {
        if (text_[at] == '\n') {
            if (!continues_on_next_line(text_.substr(line_begin_, at - line_begin_)) || is_comment_) command_ = {};
            line_begin_ = at + 1;
            is_comment_ = false;
            start_ = Start::line;
        } else if (reader_.has(at, "\\n") && !command_.is_acl_line) {
            command_ = {};
            start_ = Start::text;
            return at + 2;
        } else if (is_any_of_characters(text_[at], ";|&") && reader_.at(at + 1) == ' ' && !command_.is_acl_line) {
            command_ = {};
        }
        return at + 1;
    }

    Token read_token(size_t begin) {
        const size_t end = reader_.end_of(begin, scanner_token_ends);
        Token token{lower(text_.substr(begin, end - begin)), begin, end, end, std::exchange(start_, Start::nothing)};
        if (!reader_.follows_opening_quote(begin)) return token;
        token.after += reader_.quote_size(end);
        const bool begins_string = token.after == end;
        if (begins_string) token.start = Start::text;
        return token;
    }

    // Returns where the scan goes on.
    size_t scan_token(size_t begin) {
        if (begins_comment(begin)) return enter_comment(begin);
        Token token = read_token(begin);
        scan_urls(token);
        const size_t end = std::max(token.end, scan_acl_rule(token));
        scan_variable(token);
        scan_keyword(token);
        note_context(token);
        command_.previous = std::move(token);
        return end;
    }

    bool begins_comment(size_t at) const {
        return text_[at] == '#' && at >= command_.acl_end && is_any_of_characters(reader_.at(at - 1), config_word_ends);
    }

    size_t enter_comment(size_t at) {
        // In "1:M 31 Jan 2026 10:00:00.000 # text" the mark is the log level.
        const bool is_log_level = reader_.at(at - 5) == '.' && reader_.at(at - 8) == ':';
        is_comment_ = is_comment_ || !is_log_level;
        command_ = {};
        start_ = Start::text;
        return at + 1;
    }

    void note_context(const Token& token) {
        const std::string &name = token.name, &previous = command_.previous.name;
        if (ends_with_any(name, {"redis-cli", "valkey-cli"})) command_.is_cli = true;
        if (name == "hello") command_.is_hello = true;
        if (previous == "tcp-check" && name.starts_with("send")) command_.is_check = true;
        if (name == "set" && is_spelled_as(previous, {"config", "sentinel"})) command_.sets_parameters = true;
        if (name == "set" && previous == "config") command_.is_config_set = true;
        if (name == "setuser" || (name == "--user" && !command_.is_cli)) command_.acl_end = text_.size();
        if (name == "user" && token.start != Start::nothing && token.begin >= command_.acl_end) enter_acl_line(token);
        if (name == "echo") start_ = Start::text;
        if (name == "sentinel") start_ = token.start;
    }

    void enter_acl_line(const Token& user) {
        const bool is_shell_word = command_.previous.name == "echo" && !reader_.follows_opening_quote(user.begin);
        if (is_shell_word || !is_any_of_characters(reader_.at(user.after), " \t")) return;
        const bool is_in_string = user.start == Start::text && !is_comment_;
        command_.is_acl_line = !is_in_string;
        command_.acl_end = is_in_string ? end_of_string(user.begin) : text_.size();
    }

    // The end of the string, or of its line, that starts at `begin`.
    size_t end_of_string(size_t begin) {
        if (begin < string_end_) return string_end_;
        const bool is_escaped = reader_.has(begin - 2, "\\\"");
        std::string_view quote = is_escaped ? "\\\"" : "\"";
        if (reader_.at(begin - 1) == '\'') quote = "'";
        size_t at = begin;
        while (reader_.at(at) != '\n' && !reader_.has(at, quote) && !reader_.has(at, "\\n"))
            at += text_[at] == '\\' ? 2 : 1;
        string_end_ = at;
        return at;
    }

    void add(size_t begin, size_t end, PlaceKind kind) {
        if (end > begin) found_.push_back({begin, end - begin, kind});
    }

    // Comments mention options and variables in prose.
    void add_value(const Argument& value, PlaceKind kind) {
        add_directive(value, is_comment_ ? PlaceKind::possible : kind);
    }

    // A directive that is commented out still shows its password.
    void add_directive(const Argument& value, PlaceKind kind) {
        const std::string_view word = reader_.text_of(value);
        const bool is_example = is_comment_ && (is_stock_example(word) || lower(word).ends_with("-here"));
        add(value.begin, value.end, is_example ? PlaceKind::possible : kind);
        if (reader_.has(value.begin, "${")) add_default(value.begin + 2, kind);
    }

    // ${NAME:-PASSWORD}, from NAME on. The default may be another such expansion.
    void add_default(size_t at, PlaceKind kind) {
        if (at < default_end_) return;
        while (true) {
            while (std::isalnum(static_cast<unsigned char>(reader_.at(at))) != 0 || reader_.at(at) == '_') at++;
            if (reader_.at(at) == ':') at++;
            default_end_ = at;
            if (!is_any_of_characters(reader_.at(at++), "-=")) return;
            if (!reader_.has(at, "${")) break;
            at += 2;
        }
        const Argument value = reader_.argument_at(at, "}\n");
        default_end_ = value.end;
        add(value.begin, value.end, kind);
    }

    // NAME=PASSWORD, ${NAME:-PASSWORD}
    void scan_variable(const Token& token) {
        const std::string_view name = std::string_view(token.name).substr(0, token.name.find(':'));
        if (reader_.has(token.begin - 2, "${")) {
            if (!is_comment_ && redis::is_secret_parameter(name)) add_default(token.begin, PlaceKind::certain);
            return;
        }
        if (reader_.at(token.end) != '=' || token.begin < assignment_end_ || !redis::is_secret_parameter(token.name))
            return;
        const Argument value = reader_.argument_at(token.end + 1, shell_word_ends);
        if (value.after == value.end) assignment_end_ = value.end;
        add_value(value, PlaceKind::certain);
    }

    // scheme://user:PASSWORD@host
    void scan_urls(const Token& token) {
        for (size_t from = 0; (from = token.name.find("://", from)) != std::string::npos;) {
            from += 3;
            const size_t begin = token.begin + from;
            const std::string_view authority = text_.substr(begin, reader_.end_of(begin, "/\"' \t\r\n") - begin);
            const size_t colon = authority.find(':'), host = authority.rfind('@');
            if (host == std::string_view::npos) continue;
            const bool has_user = colon < host;
            const size_t password = has_user ? begin + colon + 1 : begin;
            add_value({password, begin + host}, has_user ? PlaceKind::certain : PlaceKind::possible);
        }
    }

    // >PASSWORD, <PASSWORD and #HASH. Returns the end of a rule, whose characters are no punctuation.
    size_t scan_acl_rule(const Token& token) {
        const char mark = token.name[0];
        const bool is_rule = token.begin < command_.acl_end;
        if (mark == '#' && is_rule && is_hash(token.name)) add_value({token.begin + 1, token.end}, PlaceKind::certain);
        if (mark != '>' && mark != '<') return 0;
        const Argument password = acl_password(token.begin);
        // Only the servers' hashes tell whether a blank in quotes is part of the password, so both ends are offered.
        const size_t blank = reader_.text_of(password).find(' ');
        if (blank != std::string_view::npos) add(password.begin, password.begin + blank, PlaceKind::possible);
        const bool is_usage = mark == '<' && reader_.text_of(password).find('>') != std::string_view::npos;
        if (!is_rule || is_usage || is_redirection(token.begin)) {
            add_directive(password, PlaceKind::possible);
            return password.after == password.end ? password.end : 0;
        }
        add_directive(password, PlaceKind::directive);
        if (reader_.follows_opening_quote(token.begin)) command_.quotes_passwords = true;
        return password.end;
    }

    static bool is_hash(std::string_view rule) {
        return rule.size() > 4 && rule.find_first_not_of("0123456789abcdef", 1) == std::string_view::npos;
    }

    Argument acl_password(size_t mark) const {
        if (reader_.follows_opening_quote(mark)) {
            const size_t quote = mark - (reader_.at(mark - 2) == '\\' ? 2 : 1);
            const Argument rule = reader_.argument_at(quote, shell_word_ends);
            if (!rule.empty()) return {mark + 1, rule.end, rule.after};
        }
        return reader_.argument_at(mark + 1, command_.is_acl_line ? config_word_ends : " \t\r\n\"'");
    }

    bool is_redirection(size_t mark) const {
        if (command_.is_acl_line || reader_.follows_opening_quote(mark) || reader_.at(mark - 1) == '\\') return false;
        const bool is_own_word = is_any_of_characters(reader_.at(mark - 1), " \t\n,");
        return !is_own_word || command_.quotes_passwords || is_any_of_characters(reader_.at(mark + 1), "&<>(");
    }

    void scan_keyword(const Token& token) {
        const std::string& name = token.name;
        const bool is_option = name.starts_with("--");
        const bool is_json_key = token.after > token.end && reader_.at(token.after) == ':';
        const bool is_yaml_key = name.ends_with(':') && token.start == Start::line;
        const std::string_view bare = std::string_view(name).substr(is_option ? 2 : 0);
        if (is_json_key || is_yaml_key) {
            if (redis::is_secret_parameter(bare.substr(0, bare.find(':'))))
                add_value(reader_.next(token.after), PlaceKind::certain);
        } else if (is_server_directive(bare)) {
            scan_parameter(token, is_option);
        } else if (name == "auth") {
            scan_auth(token);
        } else if (name == "-a") {
            add_value(reader_.next(token.after), command_.is_cli ? PlaceKind::certain : PlaceKind::possible);
        } else if (is_option && redis::is_secret_parameter(name)) {
            add_value(reader_.next(token.after), PlaceKind::certain);
        } else if (name.find_first_of("-.") != std::string::npos && redis::is_secret_parameter(name)) {
            scan_module_setting(token);
        }
    }

    // Secrets and their keys have such names too, as in: kubectl get secret redis-password -o json
    void scan_module_setting(const Token& token) {
        const bool begins_line = token.start == Start::line;
        const Argument value = reader_.next(token.after, begins_line ? config_word_ends : shell_word_ends);
        if (command_.is_config_set) return add_value(value, PlaceKind::certain);
        const bool continues_command = begins_line && !command_.previous.name.empty();
        const bool is_argument = continues_command || reader_.at(token.after) == ',';
        const bool is_directive = !is_argument && is_whole_directive(token, value);
        add_directive(value, is_directive ? PlaceKind::certain : PlaceKind::possible);
    }

    void scan_parameter(const Token& token, bool is_option) {
        const bool is_file_line = token.start == Start::line && !is_option;
        const std::string_view ends = is_file_line ? config_word_ends : shell_word_ends;
        Argument value = reader_.next(token.after, ends);
        // The master's name stands between auth-pass and the password, except in SENTINEL SET.
        if (is_spelled_as(token.name, {"auth-pass", "--auth-pass"}) && !command_.sets_parameters)
            value = reader_.next(value.after, ends);
        const PlaceKind kind = token.name.ends_with("-pass") ? PlaceKind::certain : PlaceKind::directive;
        const bool is_sentinel_option = command_.previous.name == "--sentinel";
        if (is_file_line || is_option || is_sentinel_option || command_.sets_parameters) return add_value(value, kind);
        add_directive(value, is_whole_directive(token, value) ? kind : PlaceKind::possible);
    }

    // AUTH [USER] PASSWORD
    void scan_auth(const Token& token) {
        const Argument first = reader_.next(token.after);
        if (first.empty() || is_command_substitution(reader_.text_of(first))) return;
        const Argument second = reader_.next(first.after);
        const bool is_descriptor = reader_.text_of(second) == "2" && reader_.at(second.after) == '>';
        const Argument& password = second.empty() || is_descriptor ? first : second;
        const bool is_host_or_user = is_spelled_as(command_.previous.name, {"-h", "--user"});
        const bool is_sent = command_.is_check || command_.is_hello || (command_.is_cli && !is_host_or_user);
        const bool is_command = reader_.has(token.begin, "AUTH") || reader_.has(password.after, "\\r");
        const bool is_message = is_message_word(reader_.text_of(first));
        const bool stands_alone = is_command && !is_message && is_whole_directive(token, password);
        add_value(password, is_sent || stands_alone ? PlaceKind::certain : PlaceKind::possible);
    }

    static bool is_command_substitution(std::string_view word) {
        return word.starts_with("$(") || word.starts_with('`') || word.starts_with("{{");
    }

    // Whether the keyword and its value fill a line, string or comment, unlike in "requirepass is not set".
    bool is_whole_directive(const Token& keyword, const Argument& value) const {
        const std::string_view word = reader_.text_of(value);
        // In: grep "requirepass " | cut -d " "
        const bool is_between_strings = word.starts_with(' ');
        return keyword.start != Start::nothing && reader_.ends_statement(value.after) && !is_between_strings &&
               !is_message_word(word);
    }

    std::string_view text_;
    ArgumentReader reader_;
    std::vector<PasswordPlace> found_;
    Command command_;
    Start start_ = Start::line;  // of the next token
    size_t line_begin_ = 0;
    // Nothing before these ends is read twice, which keeps the time linear.
    size_t assignment_end_ = 0, default_end_ = 0, string_end_ = 0;
    bool is_comment_ = false;
};

// The delimiter before the pattern of a substitution: s/, sub(/, ${name/ or ${name//.
bool opens_substitution(std::string_view script, size_t at) {
    if (!is_any_of_characters(script[at], "/|#@,!~:%\"")) return false;
    std::string_view before = script.substr(0, at);
    if (before.ends_with("sub(")) return true;
    const bool is_in_word = at > 1 && std::isalpha(static_cast<unsigned char>(script[at - 2])) != 0;
    if (before.ends_with('s') && !is_in_word) return script[at] != '"';
    if (script[at] != '/') return false;
    if (before.ends_with('/')) before.remove_suffix(1);
    while (!before.empty() && (std::isalnum(static_cast<unsigned char>(before.back())) != 0 || before.back() == '_'))
        before.remove_suffix(1);
    return before.ends_with("${");
}

}  // namespace

std::vector<PasswordPlace> password_places(std::string_view text) {
    return PasswordScanner(text).scan();
}

bool holds_password(std::string_view text, const PasswordPlace& place) {
    return place.kind != PlaceKind::possible && is_literal(text.substr(place.begin, place.size));
}

bool continues_on_next_line(std::string_view line) {
    if (line.ends_with('\r')) line.remove_suffix(1);
    return ends_with_any(line, {"\\", "\",", "',"});
}

std::optional<size_t> first_password(std::string_view text) {
    std::optional<size_t> first;
    for (const PasswordPlace& place : password_places(text)) {
        if (!holds_password(text, place)) continue;
        first = std::min(first.value_or(place.begin), place.begin);
    }
    return first;
}

bool is_literal(std::string_view value) {
    const auto has = [&](std::string_view part) { return value.find(part) != std::string_view::npos; };
    const std::string_view rest = value.substr(std::min(value.find_first_not_of("\"'\\"), value.size()));
    if (rest.empty() || rest[0] == '$' || rest[0] == '`' || rest.starts_with("--")) return false;
    if (has("${") || has("$(") || has(" $") || has("{{") || has("%[") || has("\n")) return false;
    const bool is_usage = rest[0] == '<' && rest.ends_with('>') && lower(rest) == rest;
    if (is_usage || is_spelled_as(rest, {"]", "]]", "=", "null", "..."})) return false;
    const bool is_path = rest[0] == '/' && lower(rest) == rest;
    return !is_path &&
           !is_spelled_as(lower(rest.substr(0, rest.find('\\'))), {"%s", "|", ">", "0", "1", "true", "false", "yes",
                                                                   "no", "on", "off", "none", "enabled", "disabled"});
}

bool looks_like_placeholder(std::string_view value) {
    // A digit or a symbol suggests a generated password.
    const std::string word = lower(value);
    const size_t begin = word.find_first_not_of("@%<{_"), last = word.find_last_not_of("@%>}_");
    if (begin == std::string::npos || last == std::string::npos || last < begin) return false;
    const std::string name = word.substr(begin, last + 1 - begin);
    if (name.find_first_not_of("abcdefghijklmnopqrstuvwxyz-_") != std::string::npos) return false;
    const bool is_enclosed = begin > 0 && last + 1 < word.size();
    return is_enclosed || name.starts_with("replace") || ends_with_any(name, {"placeholder", "-here", "_here"});
}

std::set<std::string> substituted_words(std::string_view script) {
    std::set<std::string> words;
    for (size_t at = 0; at < script.size(); at++) {
        if (!opens_substitution(script, at)) continue;
        const size_t end = script.find_first_of(std::string{script[at], '\n'}, at + 1);
        if (end == std::string_view::npos || script[end] == '\n') continue;
        const std::string_view pattern = script.substr(at + 1, end - at - 1);
        words.emplace(pattern);
        words.emplace(pattern.substr(pattern.rfind(' ') + 1));  // s/requirepass WORD/…/
    }
    return words;
}

}  // namespace redisctl
