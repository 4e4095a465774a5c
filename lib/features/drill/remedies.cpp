#include "drill/remedies.h"

#include "base/text.h"
#include "config/change.h"
#include "observe/config_owner.h"
#include "observe/config_sources.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <optional>
#include <string>
#include <vector>

namespace redisctl::drill {

namespace {

constexpr int64_t fence_lag = 3;
// min-replicas-to-write does not help here: another replica stays connected to the old master for one more second.
constexpr const char* pause_writes =
    "the master's preStop script forces a failover while clients are writing: make the script send CLIENT PAUSE 30000 "
    "WRITE first, or switch over before the master's pod is deleted:\n";

// Names the instance even if the user did not: remedies are pasted on another day, or from the log of a Job.
Hint with_target(const Subject& subject, const Hint& hint) {
    const InstanceState& state = subject.state;
    return state.ns.empty() ? hint : hint.with("--namespace", state.ns, "--instance", state.name);
}

std::string setting(Context& context, const fleet::Node& node, const std::string& name) {
    const Result<redis::Value> reply = ask_node(context, node, {"CONFIG", "GET", name});
    return reply ? setting_of(*reply, name).value_or("") : "";
}

std::string set_lines(const Subject& subject, const SettingValues& settings, const Hint::Words& flags) {
    std::vector<std::string> lines;
    for (const auto& [name, value] : settings)
        lines.push_back(with_target(subject, Hint("config set", name, value, flags)));
    return fmt::format("{}", fmt::join(lines, "\n"));
}

// Where to configure the fence for new pods; empty if their configuration already has one.
std::string lines_for_new_pods(Context& context, const Subject& subject, const SettingValues& settings) {
    const std::vector<ConfigSource> sources =
        read_config_sources(context, subject.state).value_or(ConfigSources{}).by_node[subject.master.name];
    for (const ConfigSource& source : sources)
        if (const auto set = source.directives.find("min-replicas-to-write");
            set != source.directives.end() && set->second != "0")
            return {};
    if (std::string patch = operator_patch(context, subject.state, settings); !patch.empty()) return patch;
    std::vector<std::string> lines;
    for (const auto& [name, value] : settings) lines.push_back(fmt::format("'{} {}'", name, value));
    const std::string add =
        fmt::format("`config set` does not survive a pod restart: add {}", fmt::join(lines, " and "));
    for (const ConfigSource& source : sources)
        if (source.kind == ConfigSource::Kind::file && !source.directives.empty())
            return fmt::format("{} to {}, and to the values of its chart\n{}", add, source.where,
                               Hint::kubectl("edit configmap", source.config_map, "-n", subject.state.ns));
    return add + " to the chart's values or the ConfigMap";
}

// Lets an old master refuse the writes that no replica gets. Defaults and the meaning of 0: redis.conf.
std::string fence(Context& context, const Subject& subject, const Options& options) {
    const bool pod_goes = context.in_kubernetes() && ends_master(options.fault) && options.fault_command.empty();
    SettingValues settings{{"min-replicas-to-write", "1"}};
    // An isolated master sees its replicas as lagging, not disconnected, and the default lag limit is 10 s.
    if (pod_goes || options.fault == Fault::isolate) settings["min-replicas-max-lag"] = std::to_string(fence_lag);
    SettingValues missing = settings;
    if (parse_int(setting(context, subject.master, "min-replicas-to-write")).value_or(0) > 0)
        missing.erase("min-replicas-to-write");
    // 0 turns the fence off.
    const std::optional<int64_t> lag = parse_int(setting(context, subject.master, "min-replicas-max-lag"));
    if (lag == 0) missing["min-replicas-max-lag"] = std::to_string(fence_lag);
    if (lag > 0 && lag <= fence_lag) missing.erase("min-replicas-max-lag");

    std::string lines = set_lines(subject, missing, context.in_kubernetes() ? Hint::Words{} : Hint::Words{"--rewrite"});
    if (missing.empty())
        lines = "min-replicas-to-write is already set: a write is safe only after WAIT 1 has confirmed it";
    else if (subject.state.nodes.size() < 3)
        lines += "\nwith only one replica, writes will be refused while either node is down";
    const std::string lasting = pod_goes ? lines_for_new_pods(context, subject, settings) : std::string();
    return lasting.empty() ? lines : lines + '\n' + lasting;
}

std::string save_data(Context& context, const Subject& subject) {
    if (context.in_kubernetes())
        return "keep the data on a volume, with appendonly yes in the chart's values; to see what is missing:\n" +
               with_target(subject, Hint("doctor"));
    if (setting(context, subject.master, "appendonly") == "yes")
        return "appendonly is already set: start the server with the same configuration file and directory as before";
    return set_lines(subject, {{"appendonly", "yes"}}, {});
}

}  // namespace

Remedies remedies_for(Context& context, const Subject& subject, const Options& options) {
    return {fence(context, subject, options), save_data(context, subject), with_target(subject, Hint("uri")),
            pause_writes + with_target(subject, Hint("failover"))};
}

}  // namespace redisctl::drill
