#include "base/text.h"
#include "changes/plan/engines.h"
#include "commands/flags.h"
#include "failover/switching.h"
#include "report/console.h"
#include "session/command.h"

#include <fmt/core.h>

#include <memory>
#include <string>
#include <vector>

namespace redisctl {

namespace {

struct SwitchFlags {
    failover::SwitchOptions options;
    std::string handover_timeout, settle;
    bool no_probe = false, keep_services = false;
};

// The flags of a switch but --promote, which is a positional of some.
std::vector<Option> switch_options(SwitchFlags& flags) {
    return {
        {"--avoid",
         "NODE",
         "Never choose this node, or any pod on Kubernetes node k8s-node/NAME (repeatable)",
         &flags.options.avoid,
         {},
         "node"},
        {"--from",
         "NODE",
         "Refuse unless this node is the current master (for scripts)",
         &flags.options.from,
         {},
         "node"},
        {"--engine",
         "ENGINE",
         "How to switch (default: FAILOVER where the servers have it)",
         &flags.options.engine,
         {changes::engines::failover_command, changes::engines::fenced, changes::engines::sentinel,
          changes::engines::sentinel_coordinated, changes::engines::sentinel_ahead}},
        {"--hold", "",
         "With engine sentinel: writes wait (CLIENT PAUSE, at most --handover-timeout) instead of being refused",
         &flags.options.hold},
        override_option(flags.options.overrides),
        {"--handover-timeout", "DURATION",
         "Longest time that writes wait for the target to catch up (default 3s); a silent target can block them longer",
         &flags.handover_timeout},
        {"--settle", "DURATION",
         "Extra wait after the endpoints changed, so that kube-proxy can catch up (default 1200ms)", &flags.settle},
        {"--keep-services", "", "Do not change Services and labels", &flags.keep_services},
        {"--no-probe", "", "Do not write test keys; the time without writes is then not measured", &flags.no_probe}};
}

Option promote_option(SwitchFlags& flags) {
    return {"--promote", "NODE", "Replica to promote (default: the best one)", &flags.options.promote, {}, "node"};
}

// Those of a command that may promote when the master is dead.
std::vector<Option> emergency_options(SwitchFlags& flags) {
    return {{"--accept-data-loss", "", "The master is down: promote a replica, although recent writes can be lost",
             &flags.options.accept_data_loss},
            {"--delete-old-pod", "",
             "With --accept-data-loss: delete the old master's pod first, in case its process only hangs",
             &flags.options.delete_old_pod}};
}

Result<ExitCode> run(Context& context, const SwitchFlags& flags, const std::string& command) {
    failover::SwitchOptions options = flags.options;
    for (const std::string& node : context.globals().nodes) {
        if (!options.promote.empty() && options.promote != node)
            return fail(ErrorCode::usage, "more than one node is to be promoted",
                        fmt::format("{} and {} are named", options.promote, node), Hint::again("--promote", "NODE"));
        options.promote = node;
    }
    options.probe = !flags.no_probe;
    options.move_services = !flags.keep_services;
    TRY(read_duration(flags.handover_timeout, options.timeout));
    TRY(read_duration(flags.settle, options.settle));
    Console console(context);
    return console.ended(switch_master(context, command, std::move(options), console));
}

void bind_failover(Spec& spec) {
    auto flags = std::make_shared<SwitchFlags>();
    spec.options = switch_options(*flags);
    spec.options.insert(spec.options.begin(), promote_option(*flags));
    for (Option& option : emergency_options(*flags)) spec.options.push_back(std::move(option));
    spec.examples = {"redisctl failover --dry-run", "redisctl failover --promote redis-1",
                     "redisctl failover --from redis-0 --avoid k8s-node/worker-3 --yes --json",
                     "redisctl failover --host db1:6379 --accept-data-loss --confirm db1:6379"};
    spec.obeys_node = true;
    spec.run = [flags](Context& context) { return run(context, *flags, "failover"); };
}

void bind_switchover(Spec& spec) {
    auto flags = std::make_shared<SwitchFlags>();
    spec.options = switch_options(*flags);
    spec.options.insert(spec.options.begin(), promote_option(*flags));
    spec.examples = {"redisctl switchover --dry-run", "redisctl switchover --promote redis-1 --yes"};
    flags->options.planned_only = true;
    spec.obeys_node = true;
    spec.run = [flags](Context& context) { return run(context, *flags, "switchover"); };
}

void bind_promote(Spec& spec) {
    auto flags = std::make_shared<SwitchFlags>();
    auto nodes = std::make_shared<std::vector<std::string>>();
    spec.options = switch_options(*flags);
    for (Option& option : emergency_options(*flags)) spec.options.push_back(std::move(option));
    spec.positionals = {{"NODE", "Replica to promote", nodes.get(), true, false, "node"}};
    spec.examples = {"redisctl promote-replica redis-1 --dry-run", "redisctl promote-replica redis-1 --yes"};
    spec.obeys_node = true;
    spec.run = [flags, nodes](Context& context) {
        flags->options.promote = nodes->front();
        return run(context, *flags, "promote-replica");
    };
}

void bind_return_home(Spec& spec) {
    auto flags = std::make_shared<SwitchFlags>();
    spec.options = switch_options(*flags);
    spec.examples = {"redisctl return-home --dry-run", "redisctl return-home --yes"};
    flags->options.planned_only = flags->options.to_home = true;
    spec.run = [flags](Context& context) { return run(context, *flags, "return-home"); };
}

}  // namespace

extern const Command failover_command{
    "failover",
    Group::change,
    "Promote a replica to master; loses acknowledged writes only with --accept-data-loss",
    Uses::target,
    {"force-failover"},
    bind_failover,
    "OperationResult"};
extern const Command switchover_command{
    "switchover",
    Group::change,
    "Planned switch to another master; refuses if the master is down (use failover)",
    Uses::target,
    {},
    bind_switchover,
    "OperationResult"};
extern const Command promote_replica_command{
    "promote-replica", Group::change, "Promote this replica; loses acknowledged writes only with --accept-data-loss",
    Uses::target,      {"promote"},   bind_promote,
    "OperationResult"};
extern const Command return_home_command{
    "return-home",    Group::change,    "Switch the master back to the chart's default pod", Uses::target, {"failback"},
    bind_return_home, "OperationResult"};

}  // namespace redisctl
