#include "rules/unread_sentinels.h"

#include "base/text.h"
#include "rules/findings.h"

#include <fmt/core.h>

#include <algorithm>
#include <string>
#include <vector>

namespace redisctl::rules {

void report_unread_sentinels(InstanceState& state, const Error& error) {
    state.has_unread_sentinels = true;
    Findings out(state);
    out.add(Severity::info, "CONDITION_UNKNOWN", "", fmt::format("{}: {}", error.message, error.cause),
            out.command("status", "--sentinel", "HOST:26379"));
    add_findings(state, out);
}

void report_unread_lists(InstanceState& state) {
    std::vector<std::string> names;
    for (const SentinelState& sentinel : state.sentinels)
        if (sentinel.master && !sentinel.master->memory) names.push_back(sentinel.name);
    if (names.empty()) return;
    const auto refuses = [](const SentinelState& sentinel) {
        return sentinel.master && sentinel.master->refuses_lists;
    };
    Findings out(state);
    out.add(Severity::info, "CONDITION_UNKNOWN", "",
            fmt::format("the replicas and peers of {} could not be read, so they were not checked", some_of(names)),
            std::ranges::any_of(state.sentinels, refuses)
                ? "allow the Sentinels' user to run SENTINEL REPLICAS and SENTINEL SENTINELS"
                : "they did not answer in time: raise --timeout");
    add_findings(state, out);
}

}  // namespace redisctl::rules
