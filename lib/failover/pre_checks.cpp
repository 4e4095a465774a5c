#include "failover/pre_checks.h"

#include "base/text.h"
#include "failover/check_names.h"
#include "failover/engine_choice.h"
#include "failover/pre_checks_parts.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace redisctl::failover {

const std::vector<std::string_view>& overridable_checks() {
    static const std::vector<std::string_view> names = {
        "background-save",
        "last-save",
        "latency",
        "modules",
        check_names::maxmemory_policy,
        check_names::persistence,
        check_names::backlog_size,
        "other-nodes",
        "drift",
        "k8s-node",
        "sentinels-silent",
        "sentinel-rights",
        check_names::data,
        check_names::replication_errors,
        check_names::features,
        check_names::users,
        check_names::services,
    };
    return names;
}

Result<void> apply_overrides(std::vector<Check>& checks, const std::vector<std::string>& overrides,
                             const std::vector<std::string_view>& names) {
    for (const std::string& name : overrides) {
        if (std::ranges::count(names, name) == 0) {
            const bool known = std::ranges::count(checks, name, &Check::name) > 0;
            const auto near = nearest(name, {names.begin(), names.end()});
            return fail(ErrorCode::usage,
                        known ? fmt::format("check {} cannot be overridden", name)
                              : fmt::format("there is no check '{}'", printable(name)),
                        fmt::format("--override accepts {}", fmt::join(names, ", ")),
                        near && !known ? fmt::format("use --override {} instead", *near) : std::string());
        }
        for (Check& check : checks) {
            if (check.name != name || !refuses(check)) continue;
            check.verdict = Verdict::warn;
            check.overridden = true;
        }
    }
    return {};
}

Result<std::vector<Check>> pre_checks(const Facts& facts, const SwitchOptions& options, const std::string& target) {
    const NodeFacts nobody = absent_node();
    const NodeFacts *master = facts.find(facts.master), *replica = facts.find(target);
    const Pair pair{facts, options, target, master != nullptr ? *master : nobody,
                    replica != nullptr ? *replica : nobody, choose_engine(facts, options, target).engine};
    std::vector<Check> checks;
    check_master(pair, checks);
    check_target(pair, checks);
    check_pair(pair, checks);
    check_differences(pair, checks);
    check_surroundings(pair, checks);
    if (facts.kubernetes) check_kubernetes(pair, checks);
    if (options.skips_check != nullptr) std::erase_if(checks, options.skips_check);
    TRY(apply_overrides(checks, options.overrides));
    return checks;
}

}  // namespace redisctl::failover
