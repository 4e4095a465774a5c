#include "base/shell_words.h"
#include "base/text.h"
#include "cli/called_as.h"
#include "cli/help.h"
#include "cli/registry.h"
#include "commands/command.h"
#include "session/context.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <memory>

namespace redisctl {

namespace {

using namespace cli;

struct HelpOptions {
    std::vector<std::string> about;
};

Result<ExitCode> run(Context& context, const HelpOptions& options) {
    size_t width = help_width(context.output().settings().out.columns);
    const std::string about = fmt::format("{}", fmt::join(options.about, " "));
    std::string text;
    if (options.about.empty()) {
        text = first_help(all_commands(), width);
    } else if (about == "systems") {
        TRY_ASSIGN(const NamedSystems named, read_named_systems(context.globals().config_file, context.environment()));
        text = systems_help(named, width);
    } else if (const Command* command = find_command(all_commands(), about)) {
        text = command_help(*command, all_commands(), width);
    } else if (const std::optional<Family> family = find_family(all_commands(), about)) {
        text = family_help(*family, width);
    } else if (text = topic_help(about, width); text.empty()) {
        std::vector<std::string> names = topics();
        for (const Command* known : all_commands()) names.emplace_back(known->name);
        auto meant = nearest(about, names);
        return fail(ErrorCode::usage,
                    fmt::format("unknown command or topic '{}'{}", printable(about),
                                meant ? fmt::format("; did you mean '{}'?", *meant) : std::string()),
                    {}, meant ? Hint("help", *words_of_line(*meant)) : Hint("help"));
    }
    TRY(context.output().write(in_name_of(name_in(context.environment()), std::move(text))));
    return ExitCode::ok;
}

}  // namespace

void bind_help(Spec& spec) {
    auto options = std::make_shared<HelpOptions>();
    spec.positionals = {
        {"TOPIC", "A command, or a topic: all, exit-codes, flags, systems", &options->about, false, true}};
    spec.examples = {"redisctl help all", "redisctl help status", "redisctl help exit-codes"};
    spec.run = [options](Context& context) { return run(context, *options); };
}

}  // namespace redisctl
