#include "doctor/examine.h"

#include "doctor/failover_readiness.h"
#include "health/diagnosis.h"
#include "kube/reads.h"
#include "observe/container_logs.h"
#include "observe/guard_presence.h"
#include "observe/operators.h"
#include "observe/persistence_at_start.h"
#include "rules/condition/findings.h"
#include "rules/drain_findings.h"
#include "rules/findings.h"
#include "rules/guard_findings.h"
#include "rules/hardening_findings.h"
#include "rules/initial_master_findings.h"
#include "rules/links/link_findings.h"
#include "rules/pod_scripts.h"
#include "rules/protection.h"
#include "rules/rotation_findings.h"
#include "session/rotation_start.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <memory>
#include <optional>

namespace redisctl {

namespace {

using health::add_new;
using rules::Surroundings;

constexpr Millis examination_timeout{15'000};

// The Kubernetes objects that only `doctor` needs. They are requested at once, and arrive while the servers are read.
class PendingSurroundings {
  public:
    PendingSurroundings(kube::Client& client, const InstanceState& state)
        : client_(client), policies_(kube::list_network_policies(client, state.ns)) {
        for (const kube::Pod* pod : state.pods)
            pods_.emplace(pod->meta.name, kube::read_pod_condition(client, pod->meta.ns, pod->meta.name, deadline_));
        if (const std::string name = observe::failover_name(state); !name.empty() && state.traits().has_operator())
            spec_ = kube::read_failover_wishes(client, state.ns, name, deadline_);
    }

    Surroundings await() {
        const Deadline deadline = Deadline::after(examination_timeout);
        Surroundings around;
        for (auto& [name, reading] : pods_) around.pods.emplace(name, kube::await(client_, reading, deadline));
        around.policies = kube::await(client_, *policies_, deadline);
        if (spec_)
            if (auto read = kube::await(client_, *spec_, deadline)) around.wishes = std::move(*read);
        return around;
    }

  private:
    kube::Client& client_;
    const Deadline deadline_ = Deadline::after(examination_timeout);
    std::unique_ptr<kube::Listing<kube::NetworkPolicy>> policies_;
    std::map<std::string, kube::Reading<kube::PodCondition>> pods_;
    std::optional<kube::Reading<kube::FailoverWishes>> spec_;
};

// The nodes that responded although redisctl had no credentials for them.
std::vector<std::string> open_nodes(Context& context, const InstanceState& state) {
    std::vector<std::string> open;
    if (!context.globals().cert.empty()) return open;
    for (const NodeState& node : state.nodes) {
        if (!node.view) continue;
        const Result<std::optional<redis::Login>> login = context.login(node);
        if (login && !*login) open.push_back(node.name);
    }
    return open;
}

// A server that restarts accepts only the password of its Secret. The others must then log in with that one.
std::vector<Finding> find_reverted_passwords(Context& context, const InstanceState& state) {
    rules::Findings out(state);
    const NodeState* master = state.only_master();
    const fleet::SecretRef* secret = master != nullptr ? context.password_secret(*master) : nullptr;
    if (secret == nullptr || master->own_user != "default") return {};
    const std::optional<redis::Login> login = context.login(*master).value_or(std::nullopt);
    for (const NodeState& node : state.nodes) {
        const std::string user = node.setting("masteruser").value_or("");
        if (!login || !node.is_connected_replica() || (!user.empty() && user != "default")) continue;
        if (node.link_password.empty() || node.link_password == login->password) continue;
        out.add(Severity::warning, "LINK_MISCONFIGURED", node.name,
                fmt::format("the masterauth of {} is not the password in Secret {}, so it cannot replicate once {} "
                            "restarts; a sync or a Helm upgrade may have reverted a password rotation",
                            node.name, secret->name, master->name),
                out.command("password sync"));
    }
    return out.take();
}

std::vector<Finding> find_open_rotation(Context& context, const InstanceState& state) {
    const NodeState* master = state.only_master();
    if (master == nullptr || !rules::accepts_several_passwords(*master)) return {};
    rules::Findings out(state);
    rules::find_unfinished_rotation(out, *master, observe::age_in_seconds(start_of_rotation(context, state, *master)));
    return out.take();
}

// `sentinel check` says more than `status` about stale entries, and about why no failover is possible.
void add_sentinel_findings(std::vector<Finding>& findings, std::vector<Finding> more) {
    constexpr std::string_view code = "SENTINEL_CANNOT_FAIL_OVER";
    if (std::ranges::count(more, code, &Finding::code) > 0)
        std::erase_if(findings, [&](const Finding& one) { return one.code == code && one.needs_diagnosis; });
    constexpr std::string_view stale = "SENTINEL_GHOSTS";
    if (std::ranges::count(more, stale, &Finding::code) > 0)
        std::erase_if(findings, [&](const Finding& one) { return one.code == stale; });
    add_new(findings, std::move(more));
}

void examine_guard(kube::Client& client, InstanceState& state) {
    // A Lease that exists is read again, because it may have expired since, or only look expired by this clock.
    if (state.guard && state.guard->renewed_at != model::WallTime())
        state.guard = observe::read_guard_lease(client, state);
    const Result<model::GuardLease>& lease = state.guard;
    if (!lease) return;  // the Role that only reads has no access to Leases
    add_new(state.findings, rules::find_about_guard(*lease, state, observe::guard_budget_name(state.name)));
    if (rules::has_working_guard(*lease))
        add_new(state.findings, rules::find_drain_limits(state, observe::guard_budget_name(state.name)));
}

// `pending` is nullptr on plain hosts.
Result<void> examine_instance(Context& context, InstanceState& state, PendingSurroundings* pending) {
    std::vector<Finding>& findings = state.findings;
    add_sentinel_findings(findings, state.sentinel_group.findings);
    Surroundings around = pending != nullptr ? pending->await() : Surroundings();
    around.open_nodes = open_nodes(context, state);
    TRY_ASSIGN(around.persistence_at_start, observe::read_persistence_at_start(context, state));
    const std::vector<rules::FaultyLink> faulty = rules::faulty_links(state);
    add_new(findings, rules::find_about_condition(state, around));
    health::replace_data_findings(findings, rules::find_about_candidates(state, faulty));
    rules::Findings about_scripts(state);
    rules::find_about_scripts(about_scripts, state);
    rules::find_stale_redirect(about_scripts, state);
    rules::find_about_hardening(about_scripts, state);
    add_new(findings, about_scripts.take());
    if (pending != nullptr) examine_guard(*context.client(), state);
    rules::explain_link_findings(state, faulty, findings);
    add_new(findings, rules::find_link_faults(state, faulty, findings));
    add_new(findings, find_reverted_passwords(context, state));
    add_new(findings, find_open_rotation(context, state));
    add_new(findings, doctor::find_failover_obstacles(state, findings));
    rules::Findings about_chart(state);
    rules::find_temporary_failovers(about_chart, state);
    add_new(findings, about_chart.take());
    return {};
}

}  // namespace

Result<Observation> examine(Context& context, health::Depth depth) {
    // Keeps the connections open between the round trips.
    if (!context.wired()) context.begin_operation("doctor");
    std::map<std::string, std::unique_ptr<PendingSurroundings>> pending;
    observe::Options options{observe::Depth::measurements};
    options.on_members = [&](const InstanceState& state) {
        if (context.client() == nullptr || state.ns.empty()) return;
        pending[state.full_name()] = std::make_unique<PendingSurroundings>(*context.client(), state);
    };
    return health::assess(context, depth, options, [&](Observation& seen) -> Result<void> {
        TRY(observe::review_operator_rights(context, seen));
        for (InstanceState& state : seen.instances) {
            if (state.has_no_pods()) continue;
            TRY(examine_instance(context, state, pending[state.full_name()].get()));
            critical_first(state.findings);
            rules::judge(state);
        }
        return {};
    });
}

}  // namespace redisctl
