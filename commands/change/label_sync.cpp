#include "commands/command.h"
#include "commands/flags.h"
#include "heal/sync_labels.h"
#include "report/console.h"

#include <memory>
#include <string>
#include <vector>

namespace redisctl {

void bind_label_sync(Spec& spec) {
    auto overrides = std::make_shared<std::vector<std::string>>();
    spec.options = {override_option(*overrides)};
    spec.examples = {"redisctl label sync --dry-run", "redisctl label sync --instance redis --yes"};
    spec.run = [overrides](Context& context) {
        Console console(context);
        return console.ended(heal::sync_labels(context, *overrides, console));
    };
}

}  // namespace redisctl
