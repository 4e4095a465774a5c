#include "cli/aim.h"

#include "base/shell_words.h"
#include "base/text.h"
#include "cli/flags.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <optional>
#include <utility>

namespace redisctl::cli {

namespace {

using Where = AimFlag::Where;

bool in_word(char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' || c == '_';
}

std::string_view word_at(std::string_view text) {
    size_t end = 0;
    while (end < text.size() && in_word(text[end])) end++;
    return text.substr(0, end);
}

// The command that the text begins with, and how long its name is there: one of two words before one of one.
struct NamedCommand {
    const Command* command;
    size_t length;
};
std::optional<NamedCommand> command_at(std::string_view text, const Commands& commands) {
    const std::string_view first = word_at(text);
    if (first.empty()) return std::nullopt;
    if (text.size() > first.size() && text[first.size()] == ' ') {
        const std::string_view second = word_at(text.substr(first.size() + 1));
        const std::string_view both = text.substr(0, first.size() + 1 + second.size());
        if (!second.empty())
            if (const Command* command = find_command(commands, both)) return NamedCommand{command, both.size()};
    }
    const Command* command = find_command(commands, first);
    return command == nullptr ? std::nullopt : std::optional(NamedCommand{command, first.size()});
}

// "--host=db1" and "--host" are both --host; -n is --namespace, and -A is instead of it.
std::vector<std::string> flags_in(std::string_view line) {
    std::vector<std::string> flags;
    std::string_view before;
    for (std::string_view word : split(line, ' ')) {
        // The new system of a migration is a part of the target, and named already.
        if (std::exchange(before, word) == "--to-host") flags.push_back("--host " + std::string(word));
        while (!word.empty() && (word.front() == '(' || word.front() == '[')) word.remove_prefix(1);
        if (word == "--") break;
        if (word.empty() || word.front() != '-') continue;
        word = word.substr(0, word.find('='));
        while (!word.empty() && !in_word(word.back())) word.remove_suffix(1);
        flags.emplace_back(word == "-n" || word == "-A" || word == "--all-namespaces" ? "--namespace"
                           : word == "-l"                                             ? "--selector"
                                                                                      : word);
    }
    return flags;
}

// A line that names hosts or a namespace by itself is about those.
bool leaves_out(const std::vector<std::string>& present, const AimFlag& flag) {
    const auto has = [&](std::string_view name) { return std::ranges::find(present, name) != present.end(); };
    if (has(flag.name) || has(flag.name + " " + flag.value)) return true;
    const bool hosts = has("--host") || has("--sentinel");
    if (flag.where == Where::kubernetes) return hosts || (flag.name == "--all-namespaces" && has("--namespace"));
    return flag.where == Where::hosts && (hosts || has("--namespace"));
}

std::string words_of(const std::vector<AimFlag>& flags, const std::vector<std::string>& present) {
    std::string text;
    for (const AimFlag& flag : flags)
        if (!leaves_out(present, flag))
            text += ' ' + (flag.value.empty() ? flag.name : flag.name + ' ' + shell_word(flag.value));
    return text;
}

// The first of these characters that is not quoted, as shell_word quotes; an apostrophe in a sentence quotes nothing.
size_t find_unquoted(std::string_view text, std::string_view wanted) {
    bool quoted = false;
    for (size_t i = 0; i < text.size(); i++) {
        const char before = i == 0 ? ' ' : text[i - 1];
        if (text[i] == '\'' && (quoted || before == ' ' || before == '=' || before == '\''))
            quoted = !quoted;
        else if (text[i] == '\\' && !quoted)
            i++;
        else if (!quoted && wanted.find(text[i]) != wanted.npos)
            return i;
    }
    return text.size();
}

// The next word of a command line, quotes and all; it ends before punctuation that belongs to the sentence. Dots alone
// are a folder.
std::string_view argument_at(std::string_view text) {
    size_t end = find_unquoted(text, " \n");
    if (text.substr(0, end).find_first_not_of('.') == text.npos) return text.substr(0, end);
    while (end > 0 && std::string_view(",;:.)").find(text[end - 1]) != std::string_view::npos) end--;
    return text.substr(0, end);
}

std::vector<Option> options_of(const Command& command) {
    Spec spec;
    bind_command(command, spec);
    TypedFlags typed;
    std::vector<Option> options = spec.options;
    for (FlagGroup& group : shared_flags(typed, command.uses, command.group))
        std::ranges::move(group.options, std::back_inserter(options));
    return options;
}

const Option* find_option(const std::vector<Option>& options, std::string_view word) {
    const auto found = std::ranges::find_if(options, [&](const Option& option) {
        const auto names = split(option.names, ',');
        return std::ranges::find(names, word) != names.end();
    });
    return found == options.end() ? nullptr : &*found;
}

bool is_repeatable(const Option& option) {
    return std::holds_alternative<std::vector<std::string>*>(option.target);
}

// How much of the text behind a command's name is its arguments. A sentence may go on behind it: a plain word counts
// only where the line ends or an option follows.
size_t arguments_length(std::string_view text, const Command& command) {
    Spec spec;
    bind_command(command, spec);
    const std::vector<Option> options = options_of(command);
    const auto takes_value = [&](std::string_view word) {
        const Option* option = find_option(options, word);
        return option != nullptr && !option->value.empty();
    };
    const auto is_plain = [](std::string_view word) {
        return std::ranges::all_of(word, [](char c) { return c >= 'a' && c <= 'z'; });
    };
    size_t length = 0;
    while (length + 1 < text.size() && text[length] == ' ') {
        const std::string_view word = argument_at(text.substr(length + 1));
        const size_t end = length + 1 + word.size();
        const bool last = end == text.size() || text[end] != ' ';
        if (word.empty() || word == "--") break;
        if (word.front() == '-') {
            length = end;
            if (last || !takes_value(word)) continue;
            length += 1 + argument_at(text.substr(length + 1)).size();
            continue;
        }
        if (spec.positionals.empty() || (is_plain(word) && !last && text.substr(end, 2) != " -")) break;
        length = end;
    }
    return length;
}

// Where the next command of this name begins: a word of its own, with one behind it.
size_t find_program(std::string_view text, std::string_view program, size_t from) {
    for (size_t at = from; (at = text.find(program, at)) != text.npos; at += program.size())
        if (at == 0 || !(in_word(text[at - 1]) || text[at - 1] == '/' || text[at - 1] == '.')) return at;
    return text.npos;
}

std::string aim_kubectl(std::string_view text, const std::vector<AimFlag>& flags) {
    constexpr std::string_view kubectl = "kubectl ";
    constexpr std::array verbs{"annotate", "apply",    "auth",  "config", "cordon", "create",  "debug",
                               "delete",   "describe", "edit",  "exec",   "get",    "label",   "logs",
                               "patch",    "rollout",  "scale", "set",    "top",    "uncordon"};
    std::vector<AimFlag> own;
    for (const AimFlag& flag : flags)
        for (const char* name : {"--context", "--kubeconfig", "--as", "--as-group"})
            if (flag.name == name) own.push_back(flag);
    if (own.empty()) return std::string(text);
    std::string out;
    size_t done = 0;
    for (size_t at = 0; (at = find_program(text, kubectl, at)) != text.npos;) {
        const size_t verb = at + kubectl.size();
        at = verb;
        if (std::ranges::find(verbs, word_at(text.substr(verb))) == verbs.end()) continue;
        const std::string_view rest = text.substr(verb, text.find_first_of(";\n", verb) - verb);
        out.append(text.substr(done, verb - 1 - done));
        out += words_of(own, flags_in(rest)) + ' ';
        done = verb;
    }
    return out.append(text.substr(done));
}

}  // namespace

std::vector<AimFlag> aim_flags(const Globals& globals) {
    std::vector<AimFlag> flags;
    const auto add = [&](Where where, const char* name, const std::string& value) {
        if (!value.empty()) flags.push_back({name, value, where});
    };
    const auto add_if = [&](bool set, Where where, const char* name) {
        if (set) flags.push_back({name, {}, where});
    };
    add(Where::kubernetes, "--context", globals.context);
    add(Where::kubernetes, "--kubeconfig", globals.kubeconfig);
    add(Where::kubernetes, "--as", globals.as);
    for (const std::string& group : globals.as_groups) add(Where::kubernetes, "--as-group", group);
    add(Where::kubernetes, "--tls-server-name", globals.tls_server_name);
    add_if(globals.insecure_skip_tls_verify, Where::kubernetes, "--insecure-skip-tls-verify");
    add(Where::kubernetes, "--via",
        globals.via == fleet::Via::direct         ? "direct"
        : globals.via == fleet::Via::port_forward ? "port-forward"
                                                  : "");
    add_if(globals.all_namespaces, Where::kubernetes, "--all-namespaces");
    add(Where::kubernetes, "--namespace", globals.ns);
    add(Where::kubernetes, "--selector", globals.selector);
    for (const net::HostPort& host : globals.hosts) add(Where::hosts, "--host", net::to_string(host));
    for (const net::HostPort& host : globals.sentinels) add(Where::hosts, "--sentinel", net::to_string(host));
    add(Where::both, "--instance", globals.instance);
    add(Where::both, "--master-name", globals.master_name);
    add(Where::both, "--system", globals.system);
    add(Where::both, "--user", globals.redis.user);
    add(Where::both, "--password-file", globals.redis.file);
    add(Where::both, "--to-password-file", globals.to_password_file);
    add(Where::both, "--password-secret", globals.redis.secret);
    add(Where::both, "--sentinel-user", globals.sentinel.user);
    add(Where::both, "--sentinel-password-file", globals.sentinel.file);
    add(Where::both, "--sentinel-password-secret", globals.sentinel.secret);
    add_if(globals.tls, Where::both, "--tls");
    add(Where::both, "--cacert", globals.cacert);
    add(Where::both, "--cert", globals.cert);
    add(Where::both, "--key", globals.key);
    add(Where::both, "--sni", globals.sni);
    add_if(globals.insecure, Where::both, "--insecure");
    return flags;
}

std::string whole_line(std::string_view hint, const Command& command, const std::vector<std::string>& typed) {
    if (const size_t end = hint.find('\n'); end != hint.npos)
        return whole_line(hint.substr(0, end), command, typed) + '\n' +
               whole_line(hint.substr(end + 1), command, typed);
    const std::vector<Option> options = options_of(command);
    const std::string_view flag = hint.substr(0, hint.find(' '));
    const Option* option = flag.starts_with("--") ? find_option(options, flag) : nullptr;
    const std::string_view value = hint.substr(std::min(flag.size() + 1, hint.size()));
    // Anything else behind it is a sentence about it.
    if (option == nullptr || option->value.empty() != value.empty() || value.find(' ') != value.npos)
        return std::string(hint);
    if (typed.size() == 1 && typed.front() == not_repeatable) return "run it again with " + std::string(hint);
    std::vector<std::string> words{"redisctl"};
    for (const std::string_view word : split(command.name, ' ')) words.emplace_back(word);
    words.emplace_back(flag);
    if (!value.empty()) words.emplace_back(value);
    for (size_t i = 0; i < typed.size(); i++) {
        const bool replaced = find_option(options, typed[i]) == option && !is_repeatable(*option);
        if (!replaced)
            words.push_back(typed[i]);
        else if (!option->value.empty())
            i++;
    }
    return shell_line(words);
}

std::string aimed(std::string_view text, const std::vector<AimFlag>& flags, const Commands& commands,
                  std::string_view program) {
    constexpr std::string_view ours = "redisctl ";
    const std::string with_kubectl = aim_kubectl(text, flags);
    text = with_kubectl;
    std::string out;
    size_t done = 0;
    for (size_t at = 0; (at = find_program(text, ours, at)) != text.npos;) {
        const size_t name = at + ours.size();
        const std::optional<NamedCommand> named = command_at(text.substr(name), commands);
        if (!named) {
            at = name;
            continue;
        }
        out.append(text.substr(done, at - done)).append(program).append(1, ' ');
        size_t end = name + named->length;
        const size_t next = std::min(end + find_unquoted(text.substr(end), ";\n"), find_program(text, ours, end));
        const std::string_view rest = text.substr(end, next - end);
        if (named->command->uses == Uses::target) end += arguments_length(rest, *named->command);
        out.append(text.substr(name, end - name));
        if (named->command->uses == Uses::target) out += words_of(flags, flags_in(rest));
        at = done = end;
    }
    return out.append(text.substr(done));
}

}  // namespace redisctl::cli
