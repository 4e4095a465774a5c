#include "cli/hints.h"

#include "base/shell_words.h"
#include "base/text.h"
#include "cli/ambiguity.h"
#include "cli/flags.h"
#include "cli/hint_consent.h"
#include "cli/named_systems.h"
#include "cli/qualified_names.h"
#include "cli/words.h"
#include "rules/codes/named_checks.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <vector>

namespace redisctl::cli {

namespace {

struct TargetFlag {
    enum class Where : uint8_t { kubernetes, hosts, both };
    std::string name, value;  // an empty value: the flag takes none
    Where where = Where::both;
};

// A password from stdin or a prompt cannot be repeated, and --read-only is not part of the target.
std::vector<TargetFlag> target_flags(const Globals& globals) {
    using Where = TargetFlag::Where;
    std::vector<TargetFlag> flags;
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
    add(Where::both, "--deployment-type", globals.system);
    add(Where::both, "--user", globals.redis.user);
    add(Where::both, "--password-file", globals.redis.file);
    add(Where::both, "--password-env", globals.redis.variable);
    add(Where::both, "--to-password-file", globals.redis.to_file);
    add(Where::both, "--to-user", globals.redis.to_user);
    add(Where::both, "--password-secret", globals.redis.secret);
    add(Where::both, "--sentinel-user", globals.sentinel.user);
    add(Where::both, "--sentinel-password-file", globals.sentinel.file);
    add(Where::both, "--sentinel-password-secret", globals.sentinel.secret);
    add(Where::both, "--to-sentinel-password-file", globals.sentinel.to_file);
    add(Where::both, "--to-sentinel-user", globals.sentinel.to_user);
    add_if(globals.tls, Where::both, "--tls");
    add(Where::both, "--cacert", globals.cacert);
    add(Where::both, "--cert", globals.cert);
    add(Where::both, "--key", globals.key);
    add(Where::both, "--sni", globals.sni);
    add_if(globals.insecure, Where::both, "--insecure");
    return flags;
}

// A hint with its own hosts or namespace keeps that target.
bool is_superseded(const TargetFlag& flag, const Hint::Words& arguments) {
    const auto end = std::ranges::find(arguments, "--");
    const auto has = [&](std::string_view name) { return std::find(arguments.begin(), end, name) != end; };
    const bool hosts = has("--host") || has("--sentinel");
    const auto instance = std::find(arguments.begin(), end, "--instance");
    const bool is_qualified = end - instance > 1 && split_qualified_name(instance[1]).has_value();
    const bool ns = has("--namespace") || has("-n") || has("--all-namespaces") || has("-A");
    if (is_qualified && (flag.name == "--namespace" || flag.name == "--all-namespaces")) return true;
    if (has(flag.name) || (flag.name == "--selector" && has("-l"))) return true;
    // Hosts with an instance name are another instance than the user's, whose master has another name.
    if (flag.name == "--master-name") return hosts && has("--instance");
    if (flag.where == TargetFlag::Where::kubernetes)
        return hosts || (ns && flag.name.find("namespace") != std::string::npos);
    if (flag.where == TargetFlag::Where::both) return false;
    // The new instance of a migration is already among the target flags.
    const Hint::Words new_host{"--to-host", flag.value};
    return hosts || ns || (flag.name == "--host" && !std::ranges::search(arguments, new_host).empty());
}

Hint::Words missing_flags(const std::vector<TargetFlag>& flags, const Hint::Words& arguments) {
    Hint::Words words;
    for (const TargetFlag& flag : flags) {
        if (is_superseded(flag, arguments)) continue;
        words.push_back(flag.name);
        if (!flag.value.empty()) words.push_back(flag.value);
    }
    return words;
}

// The options' targets dangle, so callers must not dereference them.
std::vector<Option> options_of(const Command& command) {
    Spec spec;
    bind_command(command, spec);
    TypedFlags typed;
    return all_options(spec.options, typed, command.uses, command.group);
}

// Replaces the flags that config.yaml supplied by the system's name, unless the hint is for another target.
void use_system_name(const Globals& globals, Hint::Words& words, std::vector<TargetFlag>& flags) {
    Hint::Words rest;
    const auto end = std::ranges::find(words, "--");
    for (auto word = words.begin(); word != end; ++word) {
        if (!selects_target(*word) && *word != "--instance") {
            rest.push_back(*word);
            continue;
        }
        const std::string* same = *word == "--instance"                     ? &globals.instance
                                  : *word == "-n" || *word == "--namespace" ? &globals.ns
                                                                            : nullptr;
        if (same == nullptr || ++word == end || *word != *same) return;
    }
    rest.insert(rest.end(), end, words.end());
    words = std::move(rest);
    std::erase_if(flags, [&](const TargetFlag& flag) {
        // A discovered name would make the hint fail once the Sentinels are down.
        if (flag.name == "--master-name") return !globals.selects_by_master_name;
        return selects_target(flag.name) || flag.name == "--instance" ||
               std::ranges::count(globals.system_flags, flag.name) > 0;
    });
    flags.push_back({"--instance", globals.system_name});
}

std::string render_kubernetes_tool(const Hint& hint, const Globals& globals) {
    std::vector<TargetFlag> flags = target_flags(globals);
    std::erase_if(flags, [](const TargetFlag& flag) {
        return flag.name != "--context" && flag.name != "--kubeconfig" && !flag.name.starts_with("--as");
    });
    const bool helm = hint.kind() == Hint::Kind::helm;
    for (TargetFlag& flag : flags)
        if (helm && flag.name != "--kubeconfig")
            flag.name = flag.name == "--as" ? "--kube-as-user" : "--kube-" + flag.name.substr(2);
    Hint::Words words = missing_flags(flags, hint.arguments());
    for (const std::string_view word : split(hint.command(), ' ')) words.emplace_back(word);
    words.insert(words.end(), hint.arguments().begin(), hint.arguments().end());
    return (helm ? "helm " : "kubectl ") + shell_line(words);
}

bool knows_migrations(std::string_view command) {
    return command.starts_with("migrate ") || command == "resume" || command == "abort";
}

Hint::Words with_problem_names(Hint::Words words) {
    for (size_t i = 1; i < words.size() && words[i - 1] != "--"; ++i)
        if (words[i - 1] == "--override") words[i] = rules::problem_name(words[i]);
    return words;
}

std::string render_redisctl(const Hint& hint, const Globals& globals, std::string_view program) {
    const Command* command = find_command(all_commands(), hint.command());
    std::vector<TargetFlag> flags;
    if (const auto dir = std::ranges::find(globals.own_typed, "--dir");
        command != nullptr && globals.own_typed.end() - dir > 1 && option_named(options_of(*command), "--dir") &&
        std::ranges::count(hint.arguments(), "--stdout") == 0)
        flags.push_back({"--dir", dir[1]});
    if (command != nullptr && command->uses == Uses::target)
        std::ranges::move(target_flags(globals), std::back_inserter(flags));
    // Given both systems of a migration, heal or failover would make one follow the other, and a backup would not know
    // which to save.
    const bool is_for_one_system =
        command != nullptr && (command->group == Group::change || command->name.starts_with("backup "));
    if (is_for_one_system && !knows_migrations(command->name))
        for (const net::HostPort& host : globals.other_system)
            std::erase_if(flags, [&](const TargetFlag& flag) {
                return flag.where == TargetFlag::Where::hosts && flag.value == net::to_string(host);
            });
    Hint::Words words = with_problem_names(hint.arguments());
    if (std::erase(words, not_repeatable) > 0) {
        if (words.empty()) return "run it again";
        const bool passes_words_on = hint.command() == "exec" || hint.command() == "cli";
        return "run it again with " + shell_line(words) + (passes_words_on ? " before the --" : "");
    }
    if (command != nullptr && command->uses == Uses::target) {
        if (!globals.system_name.empty()) use_system_name(globals, words, flags);
        if (!globals.config_file.empty()) flags.push_back({"--config", globals.config_file});
    }
    const Hint::Words added = missing_flags(flags, words);
    words.insert(std::ranges::find(words, "--"), added.begin(), added.end());
    return fmt::format("{} {}{}{}", program, hint.command(), words.empty() ? "" : " ", shell_line(words));
}

// Discovery appends "--node NAME" to a hint without knowing how the running command selects a node, or whether it can.
Hint::Words with_own_node_flag(Hint::Words words, const Command& running, const Hint::Words& typed) {
    const auto flag = std::ranges::find(words, "--node");
    if (flag == words.end() || flag == words.begin()) return words;
    Spec spec;
    bind_command(running, spec);
    *flag = master_choice_flag(spec.options);
    if (flag->empty() && spec.obeys_node) *flag = "--node";
    if (flag->empty() || std::ranges::count(typed, *flag) > 0) words.erase(flag, words.end());
    return words;
}

// Pairs each flag with its value. "--" and the words after it are arguments.
std::vector<Word> paired(const Hint::Words& texts, const std::vector<Option>& options) {
    std::vector<Word> words;
    const auto end_of_flags = std::ranges::find(texts, "--");
    for (auto text = texts.begin(); text != texts.end(); ++text) {
        const Option* option = text < end_of_flags ? option_named(options, *text) : nullptr;
        Word& word = words.emplace_back(Word{option != nullptr ? Word::Kind::flag : Word::Kind::argument, *text, {}});
        if (option != nullptr && !option->value.empty() && text + 1 != texts.end()) word.value = *++text;
    }
    return words;
}

Hint::Words unpaired(const std::vector<Word>& words) {
    Hint::Words texts;
    for (const Word& word : words) {
        texts.push_back(word.name);
        if (word.value) texts.push_back(*word.value);
    }
    return texts;
}

std::vector<Word> all_typed_words(const Globals& globals, const std::vector<Option>& options) {
    Hint::Words texts = globals.typed;
    texts.insert(texts.end(), globals.own_typed.begin(), globals.own_typed.end());
    return paired(texts, options);
}

std::string render_again(const Hint& hint, const Command& running, const Globals& globals, std::string_view program) {
    const std::vector<Option> options = options_of(running);
    const Hint::Words& flags = hint.arguments();
    // The flag belongs to a nested change, not to the running command.
    if (!flags.empty() && option_named(options, flags.front()) == nullptr) return shell_line(flags);

    std::vector<Word> words = paired(with_own_node_flag(flags, running, globals.own_typed), options);
    std::vector<Word> repeated = paired(globals.own_typed, options);
    const std::vector<Word> typed = all_typed_words(globals, options);
    if (selects_another_target(words, typed, options) || replaces_typed_value(words, typed, options))
        drop_consent(repeated);
    for (const Word& added : words) {
        const Option* option = option_named(options, added.name);
        if (option == nullptr || is_repeatable(*option)) continue;
        std::erase_if(repeated, [&](const Word& word) {
            return word.kind == Word::Kind::flag && option_named(options, word.name) == option;
        });
    }
    words.insert(words.end(), repeated.begin(), repeated.end());
    return render_redisctl(Hint(running.name, unpaired(words)), globals, program);
}

// A hint's own --accept-data-loss stays: it states what the command does, and a prompt still follows.
Hint without_foreign_confirmation(const Hint& hint, const Command& running, const Globals& globals) {
    const Command* command = find_command(all_commands(), hint.command());
    if (command == nullptr) return hint;
    const std::vector<Option> options = options_of(*command);
    std::vector<Word> words = paired(hint.arguments(), options);
    if (command->name != running.name || selects_another_target(words, all_typed_words(globals, options), options))
        drop_confirmation(words);
    return Hint(hint.command(), unpaired(words));
}

}  // namespace

std::string render_hint(const Hint& hint, const Command& running, const Globals& globals, std::string_view program) {
    if (hint.kind() == Hint::Kind::redisctl)
        return render_redisctl(without_foreign_confirmation(hint, running, globals), globals, program);
    if (hint.kind() == Hint::Kind::again) return render_again(hint, running, globals, program);
    return render_kubernetes_tool(hint, globals);
}

}  // namespace redisctl::cli
