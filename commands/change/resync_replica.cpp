#include "base/text.h"
#include "commands/command.h"
#include "commands/flags.h"
#include "heal/resync.h"
#include "report/console.h"

#include <memory>
#include <string>
#include <vector>

namespace redisctl {

namespace {

struct ResyncReplicaFlags {
    std::vector<std::string> node;
    bool full = false;
    std::string wait;
};

Result<ExitCode> run(Context& context, const ResyncReplicaFlags& flags) {
    heal::ResyncOptions options;
    options.node = flags.node.front();
    options.full = flags.full;
    TRY(read_duration(flags.wait, options.timeout));
    Console console(context);
    return console.ended(heal::resync_replica(context, std::move(options), console));
}

}  // namespace

void bind_resync_replica(Spec& spec) {
    auto flags = std::make_shared<ResyncReplicaFlags>();
    spec.options = {{"--full", "", "Force a full resync", &flags->full},
                    {"--wait", "DURATION", "Timeout for the replication link to come up (default: 10m)", &flags->wait}};
    spec.positionals = {{"NODE", "Replica to attach", &flags->node, true}};
    spec.examples = {"redisctl resync-replica redis-2", "redisctl resync-replica redis-2 --full --yes",
                     "redisctl resync-replica db2:6379 --host db1:6379 --dry-run"};
    spec.run = [flags](Context& context) { return run(context, *flags); };
}

}  // namespace redisctl
