#include "harden/extra_flags.h"

#include "base/text.h"
#include "kube/config_map.h"
#include "rules/pod_scripts.h"

#include <fmt/core.h>

#include <optional>

namespace redisctl::harden {

std::vector<std::string> extra_flags_in(std::string_view script) {
    constexpr std::string_view opening = "ARGS+=(\"";
    constexpr std::string_view closing = "\")";
    // The chart's own arguments end with its configuration files, two words a line. Each extra flag has a line.
    std::vector<std::string> flags;
    bool follows_include = false;
    for (const std::string_view untrimmed : split(script, '\n')) {
        const std::string_view line = trim(untrimmed);
        if (line.starts_with(R"(ARGS+=("--include" "/opt/bitnami/)")) {
            follows_include = true;
            flags.clear();
            continue;
        }
        if (line.empty() || !follows_include) continue;
        follows_include = line.starts_with(opening) && line.ends_with(closing) && line.size() > opening.size() + 1;
        if (follows_include)
            flags.emplace_back(line.substr(opening.size(), line.size() - opening.size() - closing.size()));
    }
    return flags;
}

Result<std::vector<std::string>> read_extra_flags(kube::Client& client, const kube::Pod& pod) {
    if (const std::optional<rules::ScriptFile> file = rules::start_script_file(pod)) {
        TRY_ASSIGN(const kube::ConfigMapTexts files,
                   kube::read_now(client, Deadline::after(Millis(15'000)), kube::read_config_map, pod.meta.ns,
                                  file->config_map));
        if (const auto script = files.find(file->name); script != files.end()) return extra_flags_in(script->second);
    }
    return fail(Error{ErrorCode::refused, fmt::format("pod {} does not run the chart's start script", pod.meta.name),
                      "the Helm value extraFlags would have no effect",
                      "remove `command` and `args` from the Helm values", "NOT_SUITABLE"});
}

}  // namespace redisctl::harden
