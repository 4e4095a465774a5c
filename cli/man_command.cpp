#include "base/text.h"
#include "cli/manual.h"
#include "commands/command.h"
#include "session/context.h"

#include <fmt/format.h>

#include <memory>

namespace redisctl {

namespace {

struct ManOptions {
    std::vector<std::string> page;
};

Result<ExitCode> run(Context& context, const ManOptions& options) {
    std::string text;
    if (options.page.empty()) {
        for (const std::string& name : cli::page_names(cli::all_commands())) text += name + '\n';
    } else {
        text = cli::page(cli::all_commands(), options.page.front());
        if (text.empty()) text = cli::page(cli::all_commands(), fmt::format("redisctl-{}.1", options.page.front()));
    }
    if (text.empty())
        return fail(ErrorCode::usage, fmt::format("unknown manual page '{}'", printable(options.page.front())), {},
                    Hint("man"));
    TRY(context.output().write(text));
    return ExitCode::ok;
}

}  // namespace

void bind_man(Spec& spec) {
    auto options = std::make_shared<ManOptions>();
    spec.positionals = {{"PAGE", "Page or command (default: list the pages)", &options->page}};
    spec.examples = {"redisctl man", "redisctl man status"};
    spec.run = [options](Context& context) { return run(context, *options); };
}

}  // namespace redisctl
