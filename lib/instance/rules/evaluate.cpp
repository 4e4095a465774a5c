#include "rules/evaluate.h"

#include "model/join.h"
#include "rules/address_findings.h"
#include "rules/findings.h"
#include "rules/hand_over.h"
#include "rules/hardening_findings.h"
#include "rules/listed_replicas.h"
#include "rules/lost_writes.h"
#include "rules/pod_causes.h"
#include "rules/saved_writes.h"
#include "rules/worker_findings.h"

#include <algorithm>
#include <array>
#include <set>

namespace redisctl::rules {

namespace {

// Whether all nodes replicate from one external master, as during a migration.
bool follows_another_system(const InstanceState& state, const model::Graph& graph) {
    std::set<std::string> masters;
    for (size_t i = 0; i < state.nodes.size(); i++) {
        if (!state.nodes[i].view) continue;
        const auto& top = state.nodes[graph.end[i].last].view;
        if (graph.end[i].kind != model::ChainEnd::outside || top->link_up != true) return false;
        masters.insert(model::reported_address(top->master_host, top->master_port));
    }
    return masters.size() == 1;
}

// Consequences of a master that was not asked, which ORPHAN or MASTER_NOT_SELECTED reports.
bool follows_from_external_master(const Finding& finding) {
    constexpr std::array<std::string_view, 4> codes{"NO_MASTER", "MASTER_DISAGREEMENT", "REPLICA_OF_REPLICA",
                                                    "SERVICE_ROUTES_TO_REPLICA"};
    return std::ranges::find(codes, finding.code) != codes.end();
}

}  // namespace

InstanceState evaluate(InstanceState state, const std::vector<model::ProxyAnswer>& proxies,
                       const std::string& system_override) {
    const model::Graph graph = model::join(state, proxies, system_override);
    Findings findings(state);
    find_missing_master_service(findings, state);
    // The master comes next, because findings about single nodes are often its consequences.
    find_about_master(findings, state, graph);
    find_oom_kills(findings, state);
    find_about_nodes(findings, state, graph);
    find_about_listed_replicas(findings, state, graph);
    find_duplicate_addresses(findings, state);
    find_translated_address(findings, state);
    find_about_surroundings(findings, state);
    find_lost_writes(findings, state);
    find_saved_writes(findings, state);
    state.findings = findings.take();
    if (!state.masters.unselected.empty() || follows_another_system(state, graph))
        std::erase_if(state.findings, follows_from_external_master);
    explain_hand_over(state);
    add_worker_findings(state);
    advise_about_start_hook(state);
    judge(state);
    return state;
}

}  // namespace redisctl::rules
