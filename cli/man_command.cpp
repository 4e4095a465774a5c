#include "backup_store/private_folder.h"
#include "base/child_process.h"
#include "base/text.h"
#include "cli/help.h"
#include "cli/manual.h"
#include "commands/command.h"
#include "session/context.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/wait.h>

#include <array>
#include <csignal>
#include <fstream>
#include <memory>
#include <optional>

#include <spawn.h>
#include <unistd.h>

namespace redisctl {

namespace {

struct ManOptions {
    std::vector<std::string> page;
};

// Returns false if man is missing or has failed. A path works with man-db and with mandoc, unlike standard input.
Result<bool> show_with_man(const Context& context, const std::string& name, const std::string& roff) {
    TRY_ASSIGN(const backup::PrivateFolder directory,
               backup::PrivateFolder::create(backup::work_directory(context.environment()), "redisctl-man"));
    std::string program = "man";
    std::string path = directory.path() + '/' + name;
    if (!(std::ofstream(path) << roff << std::flush)) return false;

    const std::array<char*, 3> argv{program.data(), path.data(), nullptr};
    pid_t process = 0;
    if (::posix_spawnp(&process, program.c_str(), nullptr, nullptr, argv.data(), environ) != 0) return false;
    // In the pager, Ctrl-C ends a search.
    std::signal(SIGINT, SIG_IGN);
    const std::optional<int> status = wait_for_child(process);
    return status && WIFEXITED(*status) && WEXITSTATUS(*status) == 0;
}

std::string list_of_pages() {
    std::string text;
    for (const std::string& name : cli::page_names(cli::all_commands())) text += name + '\n';
    return text;
}

// A command may be given by any of its names, and a page without its section.
std::string page_name_for(const std::string& typed) {
    if (typed.empty() || typed == "redisctl") return "redisctl.1";
    if (typed == "exit-codes") return "redisctl-exit-codes.7";
    const Command* command = cli::find_command(cli::all_commands(), typed);
    return command == nullptr ? typed : fmt::format("redisctl-{}.1", cli::one_word(command->name));
}

std::string help_instead_of_page(const std::string& typed, size_t columns) {
    const cli::Commands& commands = cli::all_commands();
    const size_t width = cli::help_width(columns);
    if (const Command* command = cli::find_command(commands, typed))
        return cli::command_help(*command, commands, width);
    return cli::topic_help(typed.find("exit-codes") == std::string::npos ? "all" : "exit-codes", width);
}

Result<void> show_page(Context& context, const std::string& typed) {
    const output::Terminal& terminal = context.output().settings().out;
    if (typed.empty() && !terminal.tty) return context.output().write(list_of_pages());

    const std::string name = page_name_for(typed);
    const std::string text = cli::page(cli::all_commands(), name);
    if (text.empty())
        return fail(ErrorCode::usage, fmt::format("unknown manual page '{}'", printable(typed)), {},
                    Hint("help", "all"));
    if (!terminal.tty || name.ends_with(".md")) return context.output().write(text);
    if (show_with_man(context, name, text).value_or(false)) return {};
    context.output().note("man could not show the page, so this is the help");
    return context.output().write(help_instead_of_page(typed, terminal.columns));
}

}  // namespace

void bind_man(Spec& spec) {
    auto options = std::make_shared<ManOptions>();
    spec.description =
        "On a terminal, the page opens in the pager. Otherwise its roff source is printed, or without "
        "PAGE the names of all pages.";
    spec.positionals = {{"PAGE", "Command or page (default: the main page)", &options->page, false, true}};
    spec.examples = {"redisctl man failover", "redisctl man backup all"};
    spec.run = [options](Context& context) -> Result<ExitCode> {
        TRY(show_page(context, fmt::format("{}", fmt::join(options->page, " "))));
        return ExitCode::ok;
    };
}

}  // namespace redisctl
