#include "base/text.h"
#include "commands/command.h"
#include "commands/flags.h"
#include "report/console.h"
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
    return {{"-c,--container", "NAME", "Container name (default: the Redis container)", &flags.options.container},
            {"--wait", "DURATION", "Timeout for each pod to restart and catch up (default: 5m)", &flags.wait},
            {"--max-bytes", "SIZE", "Maximum replica lag (default: 1MiB)", &flags.max_bytes},
            {"--override", "CHECK", "Ignore this failed check (repeatable)", &flags.options.overrides}};
}

Result<ExitCode> run(Context& context, const UpgradeFlags& flags) {
    RollOptions options = flags.options;
    TRY(read_duration(flags.wait, options.patience));
    TRY(read_size(flags.max_bytes, options.max_lag));
    Console console(context);
    return console.ended(change_image(context, std::move(options), console));
}

}  // namespace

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
    spec.positionals = {{"NODE", "Nodes to restart (default: all)", &flags->options.nodes, false, true}};
    spec.examples = {"redisctl restart --dry-run", "redisctl restart --instance redis --yes",
                     "redisctl restart redis-2 --wait 10m"};
    flags->options.way = UpgradeWay::restart;
    spec.obeys_node = true;
    spec.run = [flags](Context& context) { return run(context, *flags); };
}

}  // namespace redisctl
