#include "changes/runner/resume.h"

#include "report/console.h"
#include "session/command.h"

#include <memory>
#include <string>
#include <vector>

namespace redisctl {

namespace {

struct ResumeFlags {
    std::vector<std::string> operation;
    bool forget = false;
};

Result<ExitCode> run(Context& context, const ResumeFlags& flags, changes::Continue how) {
    const std::string operation = flags.operation.empty() ? "" : flags.operation.front();
    Console console(context);
    if (!flags.forget)
        return console.ended(changes::end_operation(context, operation, how, context.globals().change.yes, console));
    return console.ended(changes::forget_operation(context, operation, console));
}

template <changes::Continue how>
void bind_resume(Spec& spec) {
    auto flags = std::make_shared<ResumeFlags>();
    if (how == changes::Continue::backward)
        spec.options.push_back({"--forget", "",
                                "Close an operation that can neither be finished nor undone; nothing is undone",
                                &flags->forget});
    spec.positionals = {{"OPERATION", "ID from `redisctl history` (default: the only unfinished one)",
                         &flags->operation, false, false, ""}};
    const std::string name = how == changes::Continue::forward ? "resume" : "abort";
    spec.examples = {"redisctl " + name, "redisctl " + name + " 3f9c1a02b7d4 --yes"};
    spec.run = [flags](Context& context) { return run(context, *flags, how); };
}

}  // namespace

extern const Command resume_command{"resume",
                                    Group::change,
                                    "Finish a change that was interrupted or killed",
                                    Uses::target,
                                    {},
                                    bind_resume<changes::Continue::forward>,
                                    "OperationResult"};
extern const Command abort_command{"abort",
                                   Group::change,
                                   "Undo a change that was interrupted or killed",
                                   Uses::target,
                                   {},
                                   bind_resume<changes::Continue::backward>,
                                   "OperationResult"};

}  // namespace redisctl
