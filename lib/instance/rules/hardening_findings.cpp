#include "rules/hardening_findings.h"

#include "base/text.h"
#include "fleet/process.h"
#include "model/data_ranking.h"
#include "model/hardening.h"
#include "model/services.h"
#include "rules/pod_scripts.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

namespace redisctl::rules {

namespace {

void add_incomplete_hardening(Findings& out, Severity severity, std::string message, std::string hint) {
    out.add(severity, "HARDENING_INCOMPLETE", "", std::move(message), std::move(hint));
}

std::string deploy_values_hint(const Findings& out) {
    return "deploy the values of: " + out.command("harden");
}

// nullopt if its start script cannot be read.
std::optional<bool> starts_with_flag(const InstanceState& state, const kube::Pod& pod, const std::string& word) {
    for (const kube::Container& container : pod.containers)
        if (std::ranges::count(fleet::words(container), word) > 0) return true;
    const std::optional<ScriptFile> file = start_script_file(pod);
    if (!file) return false;
    const auto files = state.scripts.find(file->config_map);
    if (files == state.scripts.end() || !files->second || !files->second->contains(file->name)) return std::nullopt;
    const std::string& script = files->second->at(file->name);
    const auto contains = [&](const std::string& text) { return script.find(text) != std::string::npos; };
    return contains('"' + word + '"') || contains(' ' + word + ' ');
}

void find_about_hooked_pods(Findings& out, const InstanceState& state, const std::string& service) {
    std::vector<std::string> without_hook, without_flags, outdated;
    for (const kube::Pod* pod : state.pods) {
        const std::optional<model::PodHook> hook = model::start_hook_of(*pod);
        if (!hook)
            without_hook.push_back(pod->meta.name);
        else if (starts_with_flag(state, *pod, service) == false)
            without_flags.push_back(pod->meta.name);
        else if (hook->version < model::start_hook_version)
            outdated.push_back(pod->meta.name);
    }
    const auto add = [&](Severity severity, const std::vector<std::string>& pods, std::string_view problem) {
        if (pods.empty()) return;
        add_incomplete_hardening(out, severity, fmt::format("{}: {}", some_of(pods), problem), deploy_values_hint(out));
    };
    add(Severity::warning, without_hook, "no start hook, so a restart can undo a failover or leave no master");
    add(Severity::critical, without_flags,
        fmt::format("the server does not start as a replica of Service {}, so a restart can undo a failover", service));
    add(Severity::info, outdated, "the start hook is from an older redisctl");
}

void find_about_master_service(Findings& out, const InstanceState& state, const model::PodHook& hook) {
    const std::string name = hook.setting("service");
    const kube::Service* service = model::service_named(state, name);
    if (service == nullptr || service->selector.empty()) return;
    if (!service->publish_not_ready)
        add_incomplete_hardening(
            out, Severity::warning,
            fmt::format("Service {} is not prepared, so a replaced master refuses writes until its pod is ready", name),
            out.command("harden", "--apply"));
    // Helm 4 stays an owner of the selector after it has stopped applying the Service.
    const bool is_left_by_helm = hook.setting("deployed_by") == "helm" && !model::is_applied_as_manifest(service->meta);
    if (is_left_by_helm || !service->has_applied_selector) return;
    add_incomplete_hardening(
        out, Severity::warning,
        fmt::format("the manifest of Service {} still has a selector, so the next sync undoes a failover", name),
        "follow the steps of: " + out.command("harden", "--kustomize"));
}

void find_about_headless_service(Findings& out, const InstanceState& state, const model::PodHook& hook) {
    const kube::Service* service = model::service_named(state, hook.setting("headless"));
    if (service == nullptr || service->publish_not_ready) return;
    add_incomplete_hardening(
        out, Severity::info,
        fmt::format("Service {} hides pods that are not ready, so a restarted pod has no name for the others",
                    service->meta.name),
        out.command("harden", "--apply"));
}

// Empty if there is a master, or if the best data is unknown.
std::string node_to_keep(const InstanceState& state) {
    const auto is_comparable = [](const NodeState& node) { return node.view && node.view->loading != true; };
    if (state.has_master() || !std::ranges::all_of(state.nodes, is_comparable)) return {};
    const model::DataRanking ranking = model::rank_data(state, model::data_holders(state));
    return ranking.best.empty() ? std::string() : ranking.best.front();
}

void replace_role_hints(InstanceState& state, const std::string& hint, const std::string& command) {
    for (Finding& finding : state.findings) {
        if (finding.hint_command != "heal") continue;
        finding.hint = hint;
        finding.hint_command = command;
    }
}

}  // namespace

void find_missing_master_service(Findings& out, const InstanceState& state) {
    const std::optional<model::PodHook> hook = model::first_start_hook(state);
    if (!hook || !state.services_known) return;
    const std::string name = hook->setting("service");
    const kube::Service* service = model::service_named(state, name);
    if (service != nullptr && !service->selector.empty()) return;
    const bool was_deleted = service == nullptr && hook->setting("deployed_by") == "helm";
    out.add(Severity::critical, "MASTER_SERVICE_MISSING", "",
            fmt::format("Service {} is missing or has no selector, so clients and restarted pods find no master", name),
            was_deleted ? recreate_services_hint(state) : out.command("harden", "--apply").text());
}

void advise_about_start_hook(InstanceState& state) {
    const NodeState* selected = model::node_awaiting_promotion(state);
    if (selected == nullptr) return;
    const Findings out(state);
    if (model::is_start_hook_working(state)) {
        const char* activity = state.has_master() ? "is copying newer data" : "is about to promote it";
        const std::string hint =
            fmt::format("the start hook of {} {}; wait: {}\nif it does not finish: {}", selected->name, activity,
                        out.command("wait", "--for", "healthy"), out.command("heal"));
        return replace_role_hints(state, hint, {});
    }
    if (const std::string best = node_to_keep(state); !best.empty())
        replace_role_hints(state, out.command("heal", "--keep", best, "--apply"), "heal");
}

void find_about_hardening(Findings& out, const InstanceState& state) {
    if (const std::optional<model::PodHook> hook = model::first_start_hook(state)) {
        find_about_hooked_pods(out, state, hook->setting("service"));
        find_about_master_service(out, state, *hook);
        return find_about_headless_service(out, state, *hook);
    }
    for (const kube::Service& service : state.services)
        if (service.meta.annotations.contains(model::prepared_annotation))
            return add_incomplete_hardening(
                out, Severity::warning,
                fmt::format("Service {} is prepared, but no pod has the start hook, so a restart undoes a failover",
                            service.meta.name),
                deploy_values_hint(out));
}

std::string recreate_services_hint(const InstanceState& state) {
    const std::string release = kube::label(state.pods.front()->meta, "app.kubernetes.io/instance");
    // The label leaves out the chart's test pod, which is a hook too.
    return fmt::format(
        "save the output of this command as services.yaml: {}; create them: {}; then run: {}",
        Hint::helm("get hooks", release, "-n", state.ns),
        Hint::kubectl("create", "-f", "services.yaml", "-l", "app.kubernetes.io/component", "-n", state.ns),
        Findings(state).command("harden", "--apply"));
}

}  // namespace redisctl::rules
