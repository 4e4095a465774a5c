#include "rebuild/rebuild.h"

#include "commands/command.h"
#include "commands/flags.h"
#include "report/console.h"

#include <memory>
#include <string>
#include <vector>

namespace redisctl {

void bind_rebuild(Spec& spec) {
    auto options = std::make_shared<rebuild::RebuildOptions>();
    auto pods = std::make_shared<std::vector<std::string>>();
    spec.positionals = {{"NODE", "Pod that cannot start", pods.get(), true}};
    spec.options = {
        {"--repair", "", "Repair a copy of the AOF instead of syncing from the master", &options->repair},
        {"--discard-files", "", "Delete the damaged files instead of keeping them on the volume",
         &options->discard_files},
        {"--image", "IMAGE", "Image with sh that handles the files (default: that of the pod)", &options->image},
        {"--data-dir", "DIR", "Data directory in the container (default: detect it)", &options->data_directory},
        {"--wait", "DURATION", "Timeout for the pod to restart and catch up (default: 10m without progress)",
         &options->timeout},
        override_option(options->overrides)};
    spec.examples = {"redisctl rebuild redis-2 --dry-run", "redisctl rebuild redis-2 --yes",
                     "redisctl rebuild redis-0 --repair --confirm redis"};
    spec.run = [options, pods](Context& context) -> Result<ExitCode> {
        options->node = pods->front();
        TRY(require_kubernetes(context, "rebuild",
                               "on a plain host, move the damaged files away, start the server, and run: " +
                                   Hint("resync-replica", options->node)));
        Console console(context);
        return console.ended(rebuild::rebuild_pod(context, *options, console));
    };
}

}  // namespace redisctl
