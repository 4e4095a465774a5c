#include "harden/removal_refusals.h"

#include "base/hint.h"
#include "base/json_parse.h"
#include "changes/lock/lease_lock.h"
#include "fleet/grouping.h"
#include "fleet/process.h"
#include "kube/json_fields.h"
#include "kube/managed_by.h"
#include "kube/request.h"
#include "model/hardening.h"
#include "model/home.h"
#include "observe/guard_presence.h"
#include "rules/findings.h"
#include "rules/lost_writes.h"
#include "rules/saved_writes.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace redisctl::harden {

namespace {

constexpr Millis removal_read_timeout{15'000};

Error not_removable(const InstanceState& state, std::string code, std::string cause, std::string hint) {
    return {ErrorCode::refused, fmt::format("the protection of {} cannot be removed yet", state.full_name()),
            std::move(cause), std::move(hint), std::move(code)};
}

Hint wait_for_rollout() {
    return Hint("wait", "--for", "healthy", "--timeout", "5m");
}

// The annotations are the only record of these reports. The rules run again, because the user may ignore a finding.
Result<void> require_no_reports(const InstanceState& state) {
    rules::Findings annotated(state);
    rules::find_lost_writes(annotated, state);
    rules::find_saved_writes(annotated, state);
    std::vector<Finding> findings = annotated.take();
    findings.append_range(state.findings);
    for (const char* code : {"WRITES_SAVED", "WRITES_LOST", "LAST_WRITES_UNKNOWN"})
        if (const auto found = std::ranges::find(findings, code, &Finding::code); found != findings.end())
            return fail(not_removable(state, code, found->message, found->hint));
    return {};
}

Result<void> require_no_writer(kube::Client& client, const InstanceState& state) {
    TRY_ASSIGN(const model::GuardLease guard, observe::read_guard_lease(client, state));
    if (guard.is_held)
        return fail(not_removable(
            state, "GUARD_RUNNING", "its guard is running, and needs its Lease and the annotations",
            "remove the guard, with Helm: " + Hint::helm("uninstall", "redisctl", "-n", state.ns, "--wait")));
    TRY_ASSIGN(const changes::LockHolder lock,
               changes::LeaseLock::peek(client, state.ns, state.name, Deadline::after(removal_read_timeout)));
    if (!lock.holder.empty() || lock.note.empty()) return {};  // the lock itself refuses a running change
    return fail(not_removable(state, "UNFINISHED", "its Lease has the plan of an unfinished change",
                              "to see how to end that change: " + Hint("status")));
}

// The stock chart starts its initial master as the master, whatever the Services say.
Result<void> require_initial_master(const InstanceState& state) {
    if (!model::has_initial_master(state)) return {};
    const NodeState* master = state.only_master();
    if (master == nullptr) return fail(not_removable(state, "NO_MASTER", "it has no single master", Hint("heal")));
    if (master->pod == model::initial_master_pod(state, state.system)) return {};
    return fail(not_removable(state, "HOME_DRIFT",
                              fmt::format("{} is the master, but not the chart's initial master pod", master->name),
                              Hint("return-home")));
}

std::string stock_deployment_hint(const kube::Meta& stateful_set, const InstanceState& state) {
    if (kube::gitops_owner(stateful_set) || model::is_applied_as_manifest(stateful_set))
        return "deploy the release without harden.yaml, then run: " + Hint::again();
    const std::string release = kube::label(state.pods.front()->meta, "app.kubernetes.io/instance");
    return "deploy your own values, with the installed CHART and VERSION: " +
           Hint::helm("upgrade", release, "CHART", "--version", "VERSION", "-n", state.ns, "-f", "values.yaml",
                      "--take-ownership", "--wait");
}

// The pods show only the past: a StatefulSet may be about to create one with the hooks.
Result<void> require_stock_templates(kube::Client& client, const InstanceState& state) {
    std::set<std::string> names;
    for (const kube::Pod* pod : state.pods)
        if (const kube::OwnerReference* owner = fleet::controller_of(*pod); owner && owner->kind == "StatefulSet")
            names.insert(owner->name);
    for (const std::string& name : names) {
        const kube::Question question = kube::get_question(kube::resource::stateful_sets, state.ns, name);
        TRY_ASSIGN(const std::string body, kube::ask(client, question, Deadline::after(removal_read_timeout)));
        TRY_ASSIGN(const kube::StatefulSet set, kube::parse_stateful_set(body));
        const auto object = parse_json<nlohmann::json>(body);
        if (model::start_hook_of(kube::pod_from_json(kube::member(kube::member(object, "spec"), "template"))))
            return fail(not_removable(state, "STILL_HARDENED", fmt::format("StatefulSet {} has the start hook", name),
                                      stock_deployment_hint(set.meta, state)));
    }
    return {};
}

Result<void> require_stock_pods(const InstanceState& state) {
    for (const kube::Pod* pod : state.pods)
        if (model::start_hook_of(*pod))
            return fail(not_removable(state, "STILL_HARDENED",
                                      fmt::format("pod {} still has the start hook", pod->meta.name),
                                      "wait until the rollout has replaced it: " + wait_for_rollout()));
    if (state.missing_pods == 0) return {};
    return fail(not_removable(state, "NOT_SETTLED", "a pod is missing", wait_for_rollout()));
}

}  // namespace

Result<void> require_removable(kube::Client& client, const InstanceState& state) {
    if (!state.services_known)
        return fail(
            not_removable(state, "NOT_OBSERVED", "its Services cannot be read", "to see why: " + Hint("services")));
    TRY(require_no_reports(state));
    TRY(require_no_writer(client, state));
    TRY(require_initial_master(state));
    if (!model::can_be_hardened(state)) return {};
    TRY(require_stock_templates(client, state));
    return require_stock_pods(state);
}

}  // namespace redisctl::harden
