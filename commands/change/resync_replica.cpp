#include "base/text.h"
#include "commands/command.h"
#include "heal/resync.h"
#include "report/console.h"

#include <memory>
#include <string>
#include <vector>

namespace redisctl {

namespace {

struct ResyncReplicaFlags {
    std::vector<std::string> node;
    heal::ResyncOptions options;
};

Result<ExitCode> run(Context& context, const ResyncReplicaFlags& flags) {
    heal::ResyncOptions options = flags.options;
    options.node = flags.node.front();
    Console console(context);
    return console.ended(heal::resync_replica(context, std::move(options), console));
}

}  // namespace

void bind_resync_replica(Spec& spec) {
    auto flags = std::make_shared<ResyncReplicaFlags>();
    spec.options = {
        {"--full", "", "Force a full resync", &flags->options.full},
        {"--wait", "DURATION", "Timeout for the replication link to come up (default: 60s without progress)",
         &flags->options.timeout}};
    spec.positionals = {{"NODE", "Replica to attach", &flags->node, true}};
    spec.examples = {"redisctl resync-replica redis-2", "redisctl resync-replica redis-2 --full --yes",
                     "redisctl resync-replica db2:6379 --host db1:6379 --dry-run"};
    spec.run = [flags](Context& context) { return run(context, *flags); };
}

}  // namespace redisctl
