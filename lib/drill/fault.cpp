#include "drill/fault.h"

#include "base/interrupt.h"
#include "failover/switching.h"
#include "kube/changes.h"
#include "redis/reply_error.h"
#include "session/node_container.h"

#include <fmt/core.h>

#include <utility>

namespace redisctl::drill {

namespace {

constexpr Millis answer_in{5'000}, pod_deleted_in{10'000}, undone_in{10'000}, cut_again_in{500};

// The switch is the fault, and what clients feel of it the answer: it tells of itself where it fails.
class Unheard final : public ChangeObserver {
    Result<void> planned(const ShownPlan&, bool) override { return {}; }
    Result<void> agree(const std::string&, const std::string&) override { return {}; }
    Result<void> may_go_on(const std::string&) override { return {}; }
    void step(const std::string&, int, const failover::StepReport&, const std::string&) override {}
    Result<void> part_ended(const OperationResult&) override { return {}; }
};

}  // namespace

Result<redis::Value> ask_node(Context& context, const fleet::Node& node, redis::Request request) {
    const fleet::Call call{&node, {std::move(request)}};
    const fleet::Outcome outcome = std::move(context.fleet().exec({&call, 1}, Deadline::after(answer_in)).front());
    TRY(outcome.replies);
    if (outcome.replies->front().is_error())
        return fail(redis::reply_error(outcome.replies->front(), call.requests.front().front()));
    return outcome.replies->front();
}

FaultMaker::FaultMaker(Context& context, const Options& options, const fleet::Instance& instance,
                       const fleet::Node& master, Millis hold, std::string operation, failover::Lock* lock)
    : context_(context),
      options_(options),
      instance_(instance),
      master_(master),
      hold_(hold),
      operation_(std::move(operation)),
      lock_(lock) {}

Result<void> FaultMaker::prepare() {
    if (options_.fault != Fault::isolate || !options_.fault_command.empty()) return {};
    isolation_.emplace(context_, instance_, master_, operation_);
    return isolation_->prepare();
}

Result<void> FaultMaker::begin() {
    if (!options_.undo_command.empty()) {
        TRY_ASSIGN(ShellFault shell, ShellFault::begin(options_.fault_command, options_.undo_command));
        shell_.emplace(std::move(shell));
    }
    if (!options_.fault_command.empty()) return {};
    if (options_.fault == Fault::switchover) return switch_over();
    if (isolation_) return isolation_->begin(hold_);
    if (options_.fault == Fault::hang) {
        TRY(ask_node(context_, master_, {"CLIENT", "PAUSE", std::to_string(hold_.count())}));
        return {};
    }
    if (const kube::Pod* pod = pod_of(instance_, master_))
        return kube::delete_pod(*context_.client(), instance_.ns, pod->meta.name, pod->meta.uid,
                                Deadline::after(pod_deleted_in),
                                options_.fault == Fault::kill ? kube::Grace::shortest : kube::Grace::own);
    const Result<redis::Value> ended = ask_node(context_, master_, {"SHUTDOWN"});
    const bool refused = !ended && ended.error().code == ErrorCode::server;
    return refused ? Result<void>(fail(ended.error())) : Result<void>{};
}

Result<void> FaultMaker::switch_over() {
    failover::SwitchOptions options;
    options.planned_only = true;
    options.probe = false;
    Unheard observer;
    TRY_ASSIGN(const Ended ended, switch_master(context_, "switchover", options, observer, {operation_, lock_}));
    if (!ended || ended->report.errors.empty()) return {};
    return fail(ended->report.errors.front());
}

Result<void> FaultMaker::last() {
    const Deadline end = Deadline::after(hold_);
    // The network takes its time to hear of the policy.
    if (isolation_)
        for (int i = 0; i < 5 && !end.passed(); i++) {
            isolation_->cut();
            TRY(context_.loop().pause(Deadline::after(cut_again_in).earlier(end)));
        }
    if (!shell_) return context_.loop().pause(end);
    const auto failed = [&] { return shell_->fault_code().value_or(0) != 0; };
    Result<void> waited = context_.loop().run(failed, end);
    if (!waited && waited.error().code == ErrorCode::interrupted) return waited;
    // A command that cuts off its own ssh fails too.
    if (waited && ask_node(context_, master_, {"PING"}))
        return fail(ErrorCode::refused,
                    fmt::format("the --fault-command failed with exit code {}, and the master still answers",
                                *shell_->fault_code()),
                    shell_->last_words(), options_.fault_command);
    return context_.loop().pause(end);
}

void FaultMaker::end() {
    if (shell_) shell_->end();
    isolation_.reset();
    ended_by_ = Deadline::after(undone_in);
}

void FaultMaker::await_end() {
    if (!shell_) return;
    const interrupt::Patience patience(2);
    (void)context_.loop().run([&] { return shell_->undo_code().has_value(); }, ended_by_);
    const std::optional<int> code = shell_->undo_code();
    if (!code)
        context_.messages().note(
            fmt::format("the --undo-command still runs, as process {}, and is left alone. If it is a server in the "
                        "foreground: --undo-command 'COMMAND &'",
                        shell_->process()));
    else if (*code != 0)
        context_.messages().error({ErrorCode::conflict,
                                   fmt::format("the --undo-command failed with exit code {}", *code),
                                   shell_->last_words(),
                                   options_.undo_command,
                                   {}});
}

}  // namespace redisctl::drill
