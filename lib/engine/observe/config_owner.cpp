#include "observe/config_owner.h"

#include "base/text.h"
#include "kube/failover_wishes.h"
#include "kube/ownership.h"
#include "kube/reads.h"
#include "observe/operators.h"
#include "redis/sensitive.h"
#include "session/node_container.h"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

namespace redisctl {

namespace {

constexpr Millis owner_read_in{5'000};

std::string name_in(const std::string& line) {
    const std::string_view setting = trim(line);
    return lower(setting.substr(0, setting.find(' ')));
}

// A merge patch replaces the whole list, so the patch must repeat the existing entries.
std::string patch_of(const InstanceState& state, const std::string& failover, std::vector<std::string> lines,
                     const SettingValues& settings) {
    std::erase_if(lines, [&](const std::string& line) { return settings.contains(name_in(line)); });
    for (const auto& [parameter, value] : settings) lines.push_back(fmt::format("{} {}", parameter, value));
    const nlohmann::ordered_json patch{{"spec", {{"redis", {{"customConfig", lines}}}}}};
    return Hint::kubectl("patch redisfailover", failover, "-n", state.ns, "--type", "merge", "-p", patch.dump());
}

Result<kube::FailoverWishes> read_operator_spec(kube::Client& client, const std::string& ns,
                                                const std::string& failover) {
    return kube::read_now(client, Deadline::after(owner_read_in), kube::read_failover_wishes, ns, failover);
}

// The Spotahome operator reapplies the settings in customConfig every 30 s, and no others.
Result<std::vector<std::string>> operator_notes(Context& context, const InstanceState& state, SettingValues settings) {
    const std::string name = observe::failover_name(state);
    std::vector<std::string> notes;
    if (name.empty() || context.client() == nullptr || settings.empty()) return notes;
    const Result<kube::FailoverWishes> spec = read_operator_spec(*context.client(), state.ns, name);
    if (!spec && spec.error().code == ErrorCode::interrupted) return fail(spec.error());
    if (!spec)
        return std::vector{fmt::format("cannot check whether the operator will revert the change within 30 s: {}",
                                       spec.error().message)};
    size_t reset = 0;
    for (const std::string& line : spec->redis_config) {
        if (!settings.contains(name_in(line))) continue;
        notes.push_back(fmt::format("the operator resets {} within 30 s", name_in(line)));
        reset++;
    }
    if (reset < settings.size())
        notes.emplace_back(reset > 0 ? "the other settings are lost when a pod restarts"
                                     : "the change is lost when a pod restarts");
    // Passwords belong in a Secret, never in a command line.
    std::erase_if(settings, [](const auto& setting) { return redis::is_secret_parameter(setting.first); });
    if (!settings.empty())
        notes.push_back(fmt::format("to keep the change: {}", patch_of(state, name, spec->redis_config, settings)));
    return notes;
}

}  // namespace

std::string operator_patch(Context& context, const InstanceState& state, const SettingValues& settings) {
    const std::string name = observe::failover_name(state);
    if (name.empty() || context.client() == nullptr) return {};
    const Result<kube::FailoverWishes> spec = read_operator_spec(*context.client(), state.ns, name);
    return spec ? patch_of(state, name, spec->redis_config, settings) : std::string();
}

Result<std::vector<std::string>> lasting_of(Context& context, const Observation& observation,
                                            const SettingValues& settings, bool rewrite) {
    const InstanceState& state = observation.state();
    TRY_ASSIGN(std::vector<std::string> notes, operator_notes(context, state, settings));
    if (!notes.empty()) return notes;
    if (context.client() != nullptr)
        notes = kube::read_ownership(*context.client(), pods_running(state, state.nodes))
                    .notes("restore its own settings, at the latest when a pod restarts");
    if (settings.empty()) return notes;
    if (context.in_kubernetes() && rewrite)
        notes.emplace_back(
            "most charts regenerate the configuration file when a pod starts, so the change can be lost");
    else if (context.in_kubernetes())
        notes.emplace_back(
            "the change is lost when a pod restarts; to keep it, edit the chart's values or the ConfigMap");
    else if (!rewrite)
        notes.emplace_back(
            "the change is lost when the server restarts; add --rewrite to write it to its configuration file");
    return notes;
}

}  // namespace redisctl
