// Checks that the target has the master's data, modules, commands and users.
#include "checks/check_names.h"
#include "promotion/checks/pre_checks_parts.h"
#include "rules/comparison.h"
#include "rules/links/links.h"

#include <algorithm>

namespace redisctl::failover {

namespace {

using rules::Difference;

// `unreadable`: why the two could not be compared, or nullptr. That does not block, because a user with the
// documented permissions for a switch may not list users.
void check_kind(const Pair& pair, const std::vector<Difference>& all, Difference::Kind kind, const char* name,
                const Error* unreadable, Checks& out) {
    std::vector<std::string> texts, fixes;
    bool blocks = false;
    for (const Difference& difference : all) {
        if (difference.kind != kind) continue;
        texts.push_back(difference.what);
        if (std::ranges::count(fixes, difference.fix) == 0) fixes.push_back(difference.fix);
        blocks = blocks || difference.harm != Difference::Harm::possible;
    }
    const Verdicts same(out, name, pair.target_name, "same as on the master",
                        fmt::format("{}", fmt::join(fixes, "\n")));
    if (texts.empty() && unreadable != nullptr) return same.warn_unknown(shown(*unreadable));
    if (texts.empty() || blocks) return same.block_if_any(texts, "no difference");
    same.warn(fmt::format("{}", fmt::join(texts, "; ")));
}

// Why a fact about the master or the target is unknown; nullptr if it is known for both.
template <typename Part>
const Error* missing_part(const Pair& pair, model::Fact<Part> ProcessState::*part) {
    static const Error silent{ErrorCode::timeout, "the master or the target did not respond", {}, {}, {}};
    for (const std::string& name : {pair.master_name(), pair.target_name}) {
        const ProcessState* inspection = pair.state.inspected(name);
        if (inspection == nullptr) return &silent;
        if (!(inspection->*part)) return &(inspection->*part).error();
    }
    return nullptr;
}

// The checks of logins and of the Sentinels' rights decide whether the switch itself can work.
void check_links(const Pair& pair, Checks& out) {
    for (const rules::Link& link : rules::links_of(pair.state)) {
        const auto is_target = [&](const rules::LinkEnd& end) {
            return end.node != nullptr && end.name() == pair.target_name;
        };
        if (!is_target(link.from) && !is_target(link.to)) continue;
        const std::optional<rules::LinkFault> fault = rules::diagnose(pair.state, link);
        if (!fault) continue;
        return Verdicts(out, check_names::links, fault->node, "all of the target's links work", fault->fix)
            .warn(fault->why);
    }
}

}  // namespace

void check_differences(const Pair& pair, Checks& out) {
    using enum Difference::Kind;
    const std::vector<Difference> all = rules::compare_with_master(pair.state, pair.master_name(), pair.target_name);
    check_kind(pair, all, data, check_names::data, nullptr, out);
    check_kind(pair, all, replication_errors, check_names::replication_errors, nullptr, out);
    check_kind(pair, all, features, check_names::features, missing_part(pair, &ProcessState::modules), out);
    check_kind(pair, all, users, check_names::users, missing_part(pair, &ProcessState::users), out);
    check_links(pair, out);
}

}  // namespace redisctl::failover
