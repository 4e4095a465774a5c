#include "base/text.h"
#include "commands/command.h"
#include "commands/flags.h"
#include "report/console.h"
#include "sentinels/change.h"
#include "sentinels/set.h"

#include <memory>
#include <string>
#include <vector>

namespace redisctl {

namespace {

std::vector<Option> options_of(sentinels::SentinelChangeOptions& options) {
    return {{"--wait", "DURATION", "Timeout for a Sentinel to rediscover all nodes (default: 60s)", &options.timeout},
            override_option(options.overrides)};
}

template <class Change>
Result<ExitCode> run(Context& context, const sentinels::SentinelChangeOptions& options, const Change& change) {
    Console console(context);
    return console.ended(change(context, options, console));
}

}  // namespace

void bind_sentinel_set(Spec& spec) {
    auto name = std::make_shared<std::vector<std::string>>(), value = std::make_shared<std::vector<std::string>>();
    spec.positionals = {
        {"NAME", "Name of the setting", name.get(), true, false, sentinels::sentinel_setting_names()},
        {"VALUE", "New value; give times in milliseconds or as a duration such as 5s", value.get(), true}};
    spec.examples = {"redisctl sentinel set down-after-milliseconds 5s --dry-run",
                     "redisctl sentinel set quorum 2 --instance redis --yes"};
    spec.run = [name, value](Context& context) {
        Console console(context);
        return console.ended(sentinels::set_on_sentinels(context, {}, name->front(), value->front(), console));
    };
}

void bind_sentinel_reset(Spec& spec) {
    auto options = std::make_shared<sentinels::SentinelChangeOptions>();
    spec.options = options_of(*options);
    spec.positionals = {
        {"SENTINEL", "Sentinels to reset (default: all that have stale entries)", &options->sentinels, false, true}};
    spec.examples = {"redisctl sentinel reset --dry-run", "redisctl sentinel reset --instance redis --yes",
                     "redisctl sentinel reset --sentinel db1:26379 --master-name mymaster"};
    spec.run = [options](Context& context) { return run(context, *options, sentinels::reset_sentinels); };
}

void bind_sentinel_sync(Spec& spec) {
    auto options = std::make_shared<sentinels::SentinelChangeOptions>();
    spec.options = options_of(*options);
    auto like = std::make_shared<std::string>();
    spec.options.insert(spec.options.begin(),
                        {"--like", "NODE", "Use this Sentinel's settings if there is no majority", like.get()});
    spec.examples = {"redisctl sentinel sync --dry-run", "redisctl sentinel sync --instance redis --yes",
                     "redisctl sentinel sync --sentinel db1:26379 --sentinel db2:26379 --sentinel db3:26379"};
    spec.run = [options, like](Context& context) {
        if (!like->empty()) options->sentinels = {*like};
        return run(context, *options, sentinels::sync_sentinels);
    };
}

}  // namespace redisctl
