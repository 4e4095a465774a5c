#include "upgrade/scale.h"

#include "commands/command.h"
#include "commands/flags.h"
#include "report/console.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace redisctl {

namespace {

struct ScaleFlags {
    ScaleOptions options;
    std::vector<std::string> count;
};

Result<ExitCode> run_scale(Context& context, const ScaleFlags& flags) {
    ScaleOptions options = flags.options;
    // An unset shell variable must not remove pods.
    if (flags.count.front().empty())
        return fail(ErrorCode::usage, "N is empty", "it must be the number of pods", Hint("help", "scale"));
    TRY(read_value("N", flags.count.front(), AtLeast{1, &options.count}));
    Console console(context);
    return console.ended(scale(context, std::move(options), console));
}

void bind_scale(Spec& spec, Scaled what) {
    auto flags = std::make_shared<ScaleFlags>();
    flags->options.what = what;
    spec.options = {{"--wait", "DURATION", "Timeout for all pods to be in sync (default: 5m without progress)",
                     &flags->options.timeout},
                    {"--override", "CHECK", "Ignore this failed check (repeatable)", &flags->options.overrides}};
    const bool servers = what == Scaled::replicas;
    spec.positionals = {{"N",
                         servers ? "Number of Redis pods; includes the master, unless it has its own StatefulSet"
                                 : "Number of Sentinel pods",
                         &flags->count, true}};
    const std::string command = servers ? "redisctl scale replicas" : "redisctl scale sentinels";
    spec.examples = {command + " 5 --dry-run", command + " 3 --instance redis --yes"};
    spec.run = [flags](Context& context) { return run_scale(context, *flags); };
}

}  // namespace

void bind_scale_replicas(Spec& spec) {
    bind_scale(spec, Scaled::replicas);
}

void bind_scale_sentinels(Spec& spec) {
    bind_scale(spec, Scaled::sentinels);
}

}  // namespace redisctl
