#include "cli/registry.h"

#include <algorithm>

namespace redisctl {

#define COMMAND(name) extern const Command name##_command;
#include "commands/commands.def"
#undef COMMAND

namespace cli {

const Commands& all_commands() {
    static const Commands commands{
#define COMMAND(name) &name##_command,
#include "commands/commands.def"
#undef COMMAND
    };
    return commands;
}

std::string one_word(std::string_view name) {
    std::string word(name);
    std::replace(word.begin(), word.end(), ' ', '-');
    return word;
}

std::string_view Family::member_name(const Command& command) {
    return command.name.substr(command.name.find(' ') + 1);
}

std::vector<Family> families(const Commands& commands) {
    std::vector<Family> result;
    for (const Command* command : commands) {
        const size_t blank = command->name.find(' ');
        if (blank == std::string_view::npos) continue;
        const std::string_view name = command->name.substr(0, blank);
        if (result.empty() || result.back().name != name) result.push_back({std::string(name), {}});
        result.back().members.push_back(command);
    }
    return result;
}

std::optional<Family> find_family(const Commands& commands, std::string_view name) {
    for (Family& family : families(commands))
        if (family.name == name) return std::move(family);
    return std::nullopt;
}

const Command* find_command(const Commands& commands, std::string_view word) {
    auto named = [&](std::string_view name) -> const Command* {
        auto found = std::find_if(commands.begin(), commands.end(), [&](const Command* command) {
            return command->name == name || one_word(command->name) == name ||
                   std::find(command->aliases.begin(), command->aliases.end(), name) != command->aliases.end();
        });
        return found == commands.end() ? nullptr : *found;
    };
    const Command* command = named(word);
    constexpr std::string_view make_target = "redis-";
    return !command && word.starts_with(make_target) ? named(word.substr(make_target.size())) : command;
}

bool takes_instance(const Command& command, const Spec& spec, const Commands& commands) {
    return command.uses == Uses::target && spec.positionals.empty() && !spec.rest_is_argv &&
           !find_family(commands, command.name);
}

void bind_command(const Command& command, Spec& spec, ChangeFlags& change) {
    command.bind(spec);
    if (command.group != Group::change) return;
    spec.options.insert(
        spec.options.end(),
        {{"--dry-run", "", "Show the plan, and change nothing", &change.dry_run},
         {"-y,--yes", "", "Do not ask for confirmation, unless the change can lose data", &change.yes},
         {"--confirm", "NAME", "Instance name; confirms a change that can lose data", &change.confirm, {}, "instance"},
         {"--step", "", "Ask before every step", &change.step}});
}

void bind_command(const Command& command, Spec& spec) {
    static ChangeFlags unused;
    bind_command(command, spec, unused);
}

Spec shown_spec(const Command& command, const Commands& commands) {
    Spec spec;
    bind_command(command, spec);
    if (takes_instance(command, spec, commands))
        spec.positionals.push_back(
            {"INSTANCE", "Name of an instance, or of a system in config.yaml", nullptr, false, false, "instance"});
    return spec;
}

}  // namespace cli
}  // namespace redisctl
