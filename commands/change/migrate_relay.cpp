#include "commands/command.h"
#include "commands/flags.h"
#include "migrate/progress.h"
#include "migrate/relay_ports.h"
#include "report/console.h"
#include "report/forward_event.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <memory>

namespace redisctl {

namespace {

constexpr Millis look_every{250};

class Relaying {
  public:
    Relaying(Context& context, const fleet::OtherSystem& target) : context_(context), target_(target) {}

    Result<ExitCode> run() {
        context_.begin_operation("relay");
        TRY_ASSIGN(const migrate::ProgressLook first, migrate::look_at_progress(context_, target_));
        sides_ = first.progress.sides;
        const InstanceState state = first.observation.state();
        Console console(context_);
        const changes::Task task{"relay",
                                 fmt::format("Relay replication traffic between {} and {} until redisctl is stopped.",
                                             sides_.source, sides_.target)};
        if (console.is_dry_run()) {
            changes::Change change(context_, "migrate relay", console);
            change.examined(state);
            return console.ended(change.run(change.empty_plan(), {}, {task}));
        }
        // The relay takes no lock, because the migration's steps run concurrently with it.
        TRY(console.agree(state.name, {.is_implied = true, .ns = state.ns}));
        TRY(console.may_continue(task.why));
        TRY_ASSIGN(const auto relay_ports, migrate::RelayPorts::open(context_, state, sides_));
        std::vector<bool> reported(relay_ports->states().size());
        while (!context_.output().closed()) {
            // With only one direction, the copy and the switch would work, but there would be no way back.
            if (sides_.stage == migrate::Stage::apart) TRY(relay_ports->check_listeners());
            for (const Error& error : relay_ports->take_errors()) {
                if (error.code == ErrorCode::forbidden) return fail(error);
                TRY(report_error(error));
            }
            const std::vector<migrate::RelayPorts::State> states = relay_ports->states();
            for (size_t i = 0; i < states.size(); i++)
                if (states[i].open && !reported[i]) {
                    reported[i] = true;
                    TRY(report(states[i]));
                    if (std::ranges::count(reported, false) == 0) report_next_command();
                }
            // The event loop relays traffic during this pause.
            if (!context_.loop().pause(Deadline::after(look_every))) break;
        }
        return ExitCode::ok;
    }

  private:
    bool json() const { return output::is_document(context_.output().settings().format); }

    Result<void> report(const migrate::RelayPorts::State& relay) {
        if (json())
            return context_.output().print_line(
                to_json(ForwardEvent{"forwarding", relay.address.port, relay.leads_to}));
        return context_.output().write(
            fmt::format("{} reaches {} at {}\n", relay.node, relay.leads_to, net::to_string(relay.address)));
    }

    // Suppresses repeats, because the same error may recur every second.
    Result<void> report_error(const Error& error) {
        if (error.message == last_error_) return {};
        last_error_ = error.message;
        if (json())
            return context_.output().print_line(to_json(ForwardEvent{"error", 0, "", redis::Role::unknown, 0, error}));
        context_.output().error(error);
        return {};
    }

    void report_next_command() {
        const bool apart = sides_.stage == migrate::Stage::apart;
        context_.messages().note(
            fmt::format("leave this running until you have run `migrate finish`; in another terminal, run: {}",
                        apart ? sides_.line("start") + " --link relay" : sides_.line("status")));
    }

    Context& context_;
    const fleet::OtherSystem& target_;
    migrate::Sides sides_;
    std::string last_error_;
};

}  // namespace

void bind_migrate_relay(Spec& spec) {
    auto target = std::make_shared<fleet::OtherSystem>();
    spec.options = other_system_options(*target);
    spec.examples = {"redisctl migrate relay -n old --to-namespace new"};
    spec.run = [target](Context& context) { return Relaying(context, *target).run(); };
}

}  // namespace redisctl
