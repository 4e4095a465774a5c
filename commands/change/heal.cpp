#include "heal/heal.h"

#include "base/text.h"
#include "commands/change/encryption_flags.h"
#include "commands/change/heal_choice.h"
#include "commands/command.h"
#include "report/console.h"
#include "report/plan_summary.h"
#include "report/sentences.h"

#include <fmt/core.h>

#include <functional>
#include <memory>
#include <string>

namespace redisctl {

namespace {

struct HealFlags {
    heal::HealRequest request;
    bool apply = false, no_probe = false;
    EncryptionFlags encryption;
};

// Shows a choice between masters as a table, instead of a failed check.
class HealConsole final : public Console {
  public:
    using Console::Console;

    void diagnosed(const InstanceState& state, const heal::Diagnosis& diagnosis) {
        choice_ = master_choice_text(output_, state, diagnosis);
    }

    Result<void> print_next_command(const std::string& command) {
        const bool has_consented = flags.yes || !flags.confirm.empty();
        if (!prints_text()) {
            if (has_consented) output_.note("nothing was changed: add --apply to repair the instance");
            return {};
        }
        const char* verdict = has_consented ? "Nothing was changed: without --apply, heal only shows its plan.\n"
                                            : "Nothing was changed.\n";
        return output_.write(verdict + screen_lines(output_, "  hint: ", command));
    }

  protected:
    Result<void> print_plan(const changes::ShownPlan& plan) override {
        if (choice_.empty() || !prints_text() || is_verbose(output_)) return Console::print_plan(plan);
        return output_.write(plan_heading(output_, plan) + choice_);
    }

  private:
    std::string choice_;
};

Result<ExitCode> run(Context& context, const HealFlags& flags) {
    if (flags.apply && context.globals().change.dry_run)
        return fail(ErrorCode::usage, "--apply and --dry-run cannot be used together");
    heal::HealRequest request = flags.request;
    request.options.probe = !flags.no_probe;
    TRY_ASSIGN(request.options.passphrase_file, checked_passphrase_file(flags.encryption));
    HealConsole console(context);
    request.on_diagnosis = std::bind_front(&HealConsole::diagnosed, &console);
    TRY_ASSIGN(const heal::Healed healed, heal::heal(context, request, console));
    if (healed.change) {
        TRY_ASSIGN(const ExitCode code, console.ended(healed.change));
        return healed.has_faults ? ExitCode::bad_answer : code;
    }
    TRY(console.print_next_command(healed.next_command));
    return ExitCode::bad_answer;
}

}  // namespace

void bind_heal(Spec& spec) {
    auto flags = std::make_shared<HealFlags>();
    spec.options = {
        {"--apply", "", "Apply the repair (default: show the plan and change nothing)", &flags->apply},
        {"--keep", "NODE", "Node whose data is kept; it becomes the master", &flags->request.keep},
        {"--discard,--give-up", "NODE", "Continue if this node's divergent writes cannot be saved (repeatable)",
         &flags->request.options.give_up},
        {"--max-saved", "SIZE", "Save divergent writes as an RDB if they exceed this size (default: 64MiB)",
         ByteSize{&flags->request.options.limits.bytes}},
        {"--read-timeout", "DURATION", "Timeout for reading divergent writes (default: 60s)",
         &flags->request.options.limits.time},
        {"--wait", "DURATION", "Timeout for the replicas to sync (default: 60s without progress)",
         &flags->request.options.timeout},
        {"--no-probe", "", "Do not write a probe key at the end", &flags->no_probe}};
    add_encryption_options(spec.options, flags->encryption, "Encrypt the saved writes; needs --passphrase-file");
    spec.description =
        "Brings the instance back to one master that all replicas follow. It only shows the plan unless you add "
        "--apply.\n"
        "With several masters, it chooses the node whose data is kept, or asks for --keep. Before a node is demoted, "
        "the writes that only it has are saved to a file, and the result says how to restore them.";
    spec.examples = {"redisctl heal", "redisctl heal --apply", "redisctl heal --apply --keep redis-1 --confirm redis",
                     "redisctl heal --host db1:6379 --host db2:6379 --json"};
    spec.run = [flags](Context& context) { return run(context, *flags); };
}

}  // namespace redisctl
