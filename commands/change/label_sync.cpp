#include "commands/flags.h"
#include "heal/sync_labels.h"
#include "report/console.h"
#include "session/command.h"

#include <memory>
#include <string>
#include <vector>

namespace redisctl {

namespace {

void bind_label_sync(Spec& spec) {
    auto overrides = std::make_shared<std::vector<std::string>>();
    spec.options = {override_option(*overrides)};
    spec.examples = {"redisctl label sync --dry-run", "redisctl label sync --instance redis --yes"};
    spec.run = [overrides](Context& context) {
        Console console(context);
        return console.ended(heal::sync_labels(context, *overrides, console));
    };
}

}  // namespace

extern const Command label_sync_command{"label sync",
                                        Group::change,
                                        "Set the pods' role labels (such as isMaster) to the real roles of the nodes",
                                        Uses::target,
                                        {},
                                        bind_label_sync,
                                        "OperationResult"};

}  // namespace redisctl
