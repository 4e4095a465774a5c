#include "base/text.h"
#include "commands/flags.h"
#include "report/console.h"
#include "session/command.h"
#include "upgrade/upgrade.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace redisctl {

namespace {

struct UpgradeFlags {
    RollOptions options;
    std::string wait, max_bytes;
};

// All but --image.
std::vector<Option> upgrade_options(UpgradeFlags& flags) {
    return {{"--container", "NAME", "The container that runs Redis (default: the one that listens on its port)",
             &flags.options.container},
            {"--wait", "DURATION", "Longest time for one pod to come back and catch up (default 5m)", &flags.wait},
            {"--max-bytes", "SIZE", "A replica counts as in sync if it is at most this far behind (default 1MiB)",
             &flags.max_bytes},
            {"--override", "CHECK",
             "Ignore this failed check of the upgrade or the switch (repeatable; not every check can be ignored)",
             &flags.options.overrides}};
}

Result<ExitCode> run(Context& context, const UpgradeFlags& flags) {
    RollOptions options = flags.options;
    TRY(read_duration(flags.wait, options.patience));
    TRY(read_size(flags.max_bytes, options.max_lag));
    Console console(context);
    return console.ended(change_image(context, std::move(options), console));
}

void bind_upgrade_run(Spec& spec) {
    auto flags = std::make_shared<UpgradeFlags>();
    spec.options = upgrade_options(*flags);
    spec.options.insert(spec.options.begin(), {"--image", "IMAGE", "Image to run", &flags->options.image});
    spec.examples = {"redisctl upgrade run --image docker.io/library/redis:7.2.5 --instance redis --dry-run",
                     "redisctl upgrade run --image docker.io/library/redis:7.2.5 --instance redis --wait 10m"};
    spec.run = [flags](Context& context) { return run(context, *flags); };
}

void bind_upgrade_rollback(Spec& spec) {
    auto flags = std::make_shared<UpgradeFlags>();
    spec.options = upgrade_options(*flags);
    spec.examples = {"redisctl upgrade rollback --instance redis --dry-run",
                     "redisctl upgrade rollback --instance redis --yes"};
    flags->options.way = UpgradeWay::back;
    spec.run = [flags](Context& context) { return run(context, *flags); };
}

void bind_restart(Spec& spec) {
    auto flags = std::make_shared<UpgradeFlags>();
    spec.options = upgrade_options(*flags);
    spec.positionals = {{"NODE", "Nodes whose pods are replaced; all of them when none is named", &flags->options.nodes,
                         false, true, "node"}};
    spec.examples = {"redisctl restart --dry-run", "redisctl restart --instance redis --yes",
                     "redisctl restart redis-2 --wait 10m"};
    flags->options.way = UpgradeWay::restart;
    spec.obeys_node = true;
    spec.run = [flags](Context& context) { return run(context, *flags); };
}

}  // namespace

extern const Command upgrade_run_command{
    "upgrade run",    Group::change,    "Roll out another image: replicas first, the master last", Uses::target, {},
    bind_upgrade_run, "OperationResult"};

extern const Command upgrade_rollback_command{
    "upgrade rollback",
    Group::change,
    "Roll the pods back to the previous image (refused if the old version cannot read the data)",
    Uses::target,
    {},
    bind_upgrade_rollback,
    "OperationResult"};

extern const Command restart_command{"restart",
                                     Group::change,
                                     "Replace the pods one by one without losing a write, the master last",
                                     Uses::target,
                                     {},
                                     bind_restart,
                                     "OperationResult"};

}  // namespace redisctl
