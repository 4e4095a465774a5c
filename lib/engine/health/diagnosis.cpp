#include "health/diagnosis.h"

#include "model/data_difference.h"
#include "observe/observe.h"
#include "rules/condition/findings.h"
#include "rules/findings.h"
#include "rules/links/link_findings.h"
#include "rules/links/lockout.h"

#include <algorithm>
#include <utility>

namespace redisctl::health {

namespace {

bool has_trouble_to_diagnose(const InstanceState& state) {
    const auto asks_for_diagnosis = [](const Finding& finding) {
        return finding.needs_diagnosis || finding.code == "REPLICA_SYNCING";
    };
    const auto locks_out = [](const auto& one) { return one.error() && rules::may_be_lockout(*one.error()); };
    return std::ranges::any_of(state.findings, asks_for_diagnosis) || std::ranges::any_of(state.nodes, locks_out) ||
           std::ranges::any_of(state.sentinels, locks_out) ||
           std::ranges::any_of(state.nodes,
                               [&](const NodeState& node) { return !model::doubt_about_data(state, node).empty(); });
}

}  // namespace

Result<FirstFindings> diagnose_trouble(Context& context, InstanceState& state) {
    if (!has_trouble_to_diagnose(state)) return FirstFindings::current;
    // The report keeps the first readings, which all nodes gave at the same time.
    InstanceState detailed = state;
    TRY(observe::add_details(context, detailed));
    const std::vector<rules::FaultyLink> faulty = rules::faulty_links(detailed);
    std::vector<Finding> about_data = rules::find_about_candidates(detailed, faulty);
    // What else differs is shown only as the possible cause of different data.
    if (std::ranges::count(about_data, "REPLICA_DATA_DIFFERS", &Finding::code) == 0) about_data.clear();
    replace_data_findings(state.findings, std::move(about_data));
    rules::explain_link_findings(detailed, faulty, state.findings);
    critical_first(state.findings);
    rules::judge(state);
    const std::vector<rules::Link> links = rules::links_of(detailed);
    const auto is_outdated = [&](const Finding& finding) { return rules::has_reconnected(links, finding); };
    return std::ranges::any_of(state.findings, is_outdated) ? FirstFindings::outdated : FirstFindings::current;
}

void add_new(std::vector<Finding>& all, std::vector<Finding> more) {
    const std::vector<Finding> known = all;
    for (Finding& one : more)
        if (std::ranges::none_of(known, [&](const Finding& other) {
                return other.code == one.code && other.instance == one.instance && other.node == one.node;
            }))
            all.push_back(std::move(one));
}

void replace_data_findings(std::vector<Finding>& findings, std::vector<Finding> deep) {
    std::erase_if(findings, [](const Finding& finding) { return finding.code == "REPLICA_DATA_DIFFERS"; });
    add_new(findings, std::move(deep));
}

}  // namespace redisctl::health
