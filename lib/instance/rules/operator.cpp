#include "rules/operator.h"

#include "base/shell_words.h"
#include "kube/resource.h"
#include "rules/findings.h"

#include <fmt/core.h>

#include <set>
#include <string_view>

namespace redisctl::rules {

namespace {

void about_unread(Findings& out, const Error& error) {
    if (error.code == ErrorCode::not_found)
        out.add(Severity::warning, "OPERATOR_RESOURCE_MISSING", "",
                "the RedisFailover that these pods reference does not exist, or its CRD is missing: no operator "
                "manages these pods",
                out.kubectl("get redisfailovers"));
    else
        out.add(Severity::info, "OPERATOR_RESOURCE_UNKNOWN", "",
                fmt::format(
                    "it is unknown whether the RedisFailover has Sentinels or is in bootstrap mode, because it could "
                    "not be read: {}",
                    error.message),
                error.hint);
}

// Sentinels that run act on the instance, whatever the RedisFailover says.
bool lacks_sentinels_by_design(const InstanceState& state, const kube::FailoverSpec& spec) {
    return !spec.has_sentinels && state.sentinels.empty();
}

void add_electing_operator(Findings& out, InstanceState& state, const kube::FailoverSpec& spec) {
    state.system = "spotahome-no-sentinel";
    state.operator_timeout = spec.failover_timeout;
    state.evidence.push_back(fmt::format("RedisFailover {} does not enable Sentinels", spec.name));
    if (!spec.is_paused) return;
    out.add(Severity::warning, "OPERATOR_PAUSED", "",
            "the annotation skip-reconcile stops the operator, so nothing replaces a dead master",
            out.kubectl("annotate redisfailover", spec.name, fmt::format("{}-", kube::skip_reconcile_annotation)));
}

void about_counts(Findings& out, const InstanceState& state, const kube::FailoverSpec& spec) {
    const bool has_sentinels = !lacks_sentinels_by_design(state, spec);
    const char* consequence = has_sentinels ? ": the operator makes no repairs until the counts match" : "";
    const auto compare = [&](int64_t wanted, size_t there, std::string_view what) {
        if (wanted == static_cast<int64_t>(there)) return;
        out.add(Severity::warning, "OPERATOR_COUNT", "",
                fmt::format("the RedisFailover specifies {} {}, but the actual count is {}{}", wanted, what, there,
                            consequence),
                out.kubectl("get pods", "-o", "wide"));
    };
    const auto staying = std::ranges::count(state.nodes, false, &NodeState::terminating);
    compare(spec.redis, static_cast<size_t>(staying), "Redis pods");
    const bool expects_sentinels = has_sentinels && (!spec.bootstrapping() || spec.bootstrap_sentinels);
    if (expects_sentinels) compare(spec.sentinels, state.sentinels.size(), "Sentinels");
}

// With Sentinels, the operator repairs the instance only while every pod is Running and there is exactly one master.
void about_stalled_operator(Findings& out, const InstanceState& state) {
    for (const ProcessState* node : state.processes())
        if (node->not_running)
            return out.add(
                Severity::info, "OPERATOR_WAITS", node->name,
                fmt::format("the operator repairs nothing and sets no labels until {} is running", node->name));
    std::set<std::string> masters;
    for (const NodeState& node : state.nodes)
        if (node.is_master()) masters.insert(node.view->run_id);
    if (masters.size() > 1)
        out.add(Severity::warning, "OPERATOR_STANDS_STILL", "",
                "while there is more than one master, the operator does not repair, label or update any pod",
                out.command("heal"));
}

}  // namespace

void add_failover_spec(InstanceState& state, const Result<kube::FailoverSpec>& spec) {
    if (!state.traits().has_operator()) return;
    Findings out(state);
    if (!spec) {
        about_unread(out, spec.error());
    } else {
        about_counts(out, state, *spec);
        if (spec->bootstrapping()) {
            state.system = "spotahome-bootstrap";
            // The nodes follow the external master by design.
            std::erase_if(state.findings, [](const Finding& finding) {
                return finding.code == "ORPHAN" && finding.severity == Severity::warning;
            });
            state.evidence.push_back(fmt::format("RedisFailover {} has bootstrapNode {}:{}", spec->name,
                                                 spec->bootstrap_host, spec->bootstrap_port));
        } else if (lacks_sentinels_by_design(state, *spec)) {
            add_electing_operator(out, state, *spec);
        }
    }
    if (!state.traits().master_outside && !state.traits().operator_elects) about_stalled_operator(out, state);
    add_findings(state, out);
}

void leave_repairs_to_operator(InstanceState& state) {
    if (!state.traits().operator_elects) return;
    const Hint log = Findings(state).command("logs", "--operator");
    for (Finding& finding : state.findings) {
        const bool replaces_master = finding.hint_command == "failover" &&
                                     (finding.code == "NO_MASTER" || finding.hint.contains("--accept-data-loss"));
        if (finding.hint_command != "heal" && !replaces_master && finding.code != "PODS_OUTDATED") continue;
        finding.hint = "the operator repairs this itself; to see what it waits for: " + log;
        finding.hint_command.clear();
    }
}

void add_operator(InstanceState& state, const Result<std::vector<kube::Deployment>>& deployments) {
    if (!state.traits().has_operator()) return;
    Findings out(state);
    if (!deployments) {
        out.add(Severity::info, "OPERATOR_UNKNOWN", "",
                fmt::format(
                    "it is unknown whether the operator is running, because its Deployment could not be looked up: {}",
                    deployments.error().message),
                deployments.error().hint);
    } else if (deployments->empty()) {
        out.add(Severity::info, "OPERATOR_UNKNOWN", "",
                "it is unknown whether the operator is running: there is no Deployment named redis-operator, but the "
                "operator may run elsewhere",
                Hint::kubectl("get deployments", "-A"));
    } else if (const kube::Deployment& found = deployments->front(); found.ready_replicas == 0) {
        out.add(Severity::warning, "OPERATOR_NOT_READY", "",
                fmt::format("the operator is down (0 of {} pods of Deployment {}/{} are ready), so it makes no repairs "
                            "and sets no labels",
                            found.replicas, found.meta.ns, found.meta.name),
                Hint::kubectl("describe deployment", found.meta.name, "-n", found.meta.ns));
    }
    add_findings(state, out);
}

std::vector<kube::Access> operator_access(const std::string& ns) {
    namespace on = kube::resource;
    std::vector<kube::Access> wanted;
    for (const std::string_view verb : {"list", "watch"})
        wanted.push_back(kube::access_to(verb, on::redis_failovers, ns, ""));
    // It patches the role labels. The Saremox fork may not update pods.
    for (const std::string_view verb : {"get", "patch"}) wanted.push_back(kube::access_to(verb, on::pods, ns, ""));
    for (const kube::Resource& resource :
         {on::services, on::config_maps, on::stateful_sets, on::deployments, on::disruption_budgets})
        for (const std::string_view verb : {"get", "update"}) wanted.push_back(kube::access_to(verb, resource, ns, ""));
    wanted.push_back(kube::access_to("get", on::secrets, ns, ""));
    return wanted;
}

void add_operator_rights(InstanceState& state, const kube::Deployment& deployment,
                         const std::vector<kube::Review>& reviews) {
    std::vector<std::string> denied;
    for (const kube::Review& review : reviews)
        if (review.permission == kube::Permission::denied)
            denied.push_back(fmt::format("{} {}", review.access.verb, review.access.resource));
    if (denied.empty()) return;
    Findings out(state);
    out.add(Severity::warning, "OPERATOR_FORBIDDEN", "",
            fmt::format("the operator lacks permissions ({}): it cannot repair this instance", some_of(denied)),
            Hint::kubectl("get clusterrolebindings", "-o", "wide") +
                (" | grep " + shell_word(deployment.meta.ns + "/" + deployment.service_account)));
    add_findings(state, out);
}

}  // namespace redisctl::rules
