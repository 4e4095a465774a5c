#include "changes/plan/steps.h"

#include "base/text.h"
#include "fleet/grouping.h"

#include <fmt/core.h>

#include <algorithm>

namespace redisctl::changes {

namespace {

constexpr int64_t api_step_timeout_ms = 10'000;

}  // namespace

Words config_set(std::string name, std::string value) {
    return {"CONFIG", "SET", std::move(name), std::move(value)};
}

Words replicaof(const std::string& host, int64_t port) {
    return {"REPLICAOF", host, std::to_string(port)};
}

Words pause_writes(Millis longest) {
    return {"CLIENT", "PAUSE", std::to_string(longest.count()), "WRITE"};
}

Words close_normal_clients() {
    return {"CLIENT", "KILL", "TYPE", "normal", "SKIPME", "yes"};
}

Words close_subscribers() {
    return {"CLIENT", "KILL", "TYPE", "pubsub"};
}

std::vector<Words> close_clients(Subscribers subscribers) {
    if (subscribers == Subscribers::kept) return {close_normal_clients()};
    return {close_normal_clients(), close_subscribers()};
}

std::vector<Words> release_clients(Subscribers subscribers) {
    std::vector<Words> commands = close_clients(subscribers);
    commands.push_back({"CLIENT", "UNPAUSE"});
    return commands;
}

std::vector<Words> fence(const SwitchNode& master) {
    std::vector<Words> commands;
    if (master.min_replicas_lag == "0") commands.push_back(config_set("min-replicas-max-lag", "10"));
    commands.push_back(config_set("min-replicas-to-write", fence_value));
    return commands;
}

std::vector<Words> require_all_replicas(const SwitchNode& master) {
    std::vector<Words> commands = fence(master);
    commands.back().back() =
        std::to_string(std::max(master.online_replicas, parse_int(master.min_replicas).value_or(0)));
    return commands;
}

std::vector<Words> unfence(const SwitchNode& master) {
    std::vector<Words> commands{config_set("min-replicas-to-write", master.min_replicas)};
    if (master.min_replicas_lag == "0") commands.push_back(config_set("min-replicas-max-lag", "0"));
    return commands;
}

std::vector<Words> follow_and_unfence(const SwitchNode& master, const Words& follow) {
    std::vector<Words> commands{{"MULTI"}, follow};
    for (Words& words : unfence(master)) commands.push_back(std::move(words));
    commands.push_back({"EXEC"});
    return commands;
}

Send send_to(const std::string& node, std::vector<Words> commands) {
    return Send{{{node, std::move(commands)}}};
}

NotifySentinels::Hello hello_for(const std::string& sentinel, const redis::SentinelMaster& master,
                                 const std::vector<redis::Remembered>& peers) {
    NotifySentinels::Hello hello;
    hello.sentinel = sentinel;
    hello.from_host = master.host;
    hello.from_port = master.port.value_or(0);
    if (peers.empty()) return hello;
    const auto connected =
        std::ranges::find_if(peers, [](const redis::Remembered& peer) { return !redis::is_unreachable(peer); });
    const redis::Remembered& sender = connected == peers.end() ? peers.front() : *connected;
    hello.by_host = sender.host;
    hello.by_port = sender.port.value_or(0);
    hello.by_id = sender.id;
    return hello;
}

Plan plan_about(const InstanceState& state, std::string command) {
    Plan plan;
    plan.command = std::move(command);
    plan.instance = state.name;
    plan.ns = state.ns;
    plan.system = state.system;
    return plan;
}

bool is_protection_step(const Step& step) {
    return step.id.contains("-initial-master");
}

Step& add_step(Plan& plan, std::string id, std::string why, std::string node, Action action) {
    Step step;
    step.id = std::move(id);
    step.why = std::move(why);
    step.node = std::move(node);
    step.action = std::move(action);
    return plan.steps.emplace_back(std::move(step));
}

void make_best_effort(Step& step) {
    step.essential = false;
    step.best_effort = true;
}

Step& add_enable_setting(Plan& plan, std::string id, std::string why, const std::string& node, const char* setting) {
    Step& step = add_step(plan, std::move(id), std::move(why), node, send_to(node, {config_set(setting, "yes")}));
    step.already = step.after = {SettingIs{node, setting, "yes"}};
    step.undo = {send_to(node, {config_set(setting, "no")})};
    step.undone = {SettingIs{node, setting, "no"}};
    return step;
}

Step& add_label_step(Plan& plan, std::string id, std::string why, const PatchLabel& label, bool undoable) {
    Step& step = add_step(plan, std::move(id), std::move(why), "", label);
    step.already = step.after = {LabelIs{label.pod, label.key, label.to}};
    if (!undoable) return step;
    step.undo = {PatchLabel{label.pod, label.key, label.to, label.from}};
    step.undone = {LabelIs{label.pod, label.key, label.from}};
    return step;
}

Step& add_promotion(Plan& plan, const SwitchNode& node, std::string probe_key) {
    Step& step = add_step(plan, "promote", fmt::format("Promote {} to master.", node.name), node.name,
                          Promote{node.name, std::move(probe_key)});
    step.before = {SameProcess{node.name, node.run_id}, RoleIs{node.name, "replica"}};
    step.already = step.after = {RoleIs{node.name, "master"}};
    step.commits = true;
    return step;
}

Step& add_save_step(Plan& plan, const SaveDivergentWrites& save) {
    return add_step(plan, "save-" + save.node,
                    fmt::format("Save the writes that exist on {} but not on {} to a file.", save.node, save.versus),
                    save.node, save);
}

Step& add_route(Plan& plan, const MovedService& service, const std::string& target) {
    if (const std::string& pod = service.pod_to_label;
        !pod.empty() && std::ranges::count(plan.steps, "name-" + pod, &Step::id) == 0)
        add_label_step(plan, "name-" + pod,
                       fmt::format("Label pod {} with its name, so that a Service can select it.", pod),
                       {pod, std::string(kube::pod_name_label), "", pod}, true);
    if (!service.original.empty()) {
        const std::string key = fleet::original_selector_annotation;
        Step& record = add_step(plan, "record-" + service.name, "Record the Service's selector, to restore it later.",
                                "", Annotate{service.name, {{key, service.original}}});
        record.already = record.after = {AnnotationIs{service.name, key, service.original}};
        record.undo = {Annotate{service.name, {{key, ""}}}};
        record.undone = {AnnotationIs{service.name, key, ""}};
    }
    Step& step = add_step(plan, "route-" + service.name,
                          fmt::format("Route new connections through Service {} to {}.", service.name, target), "",
                          PatchSelector{service.name, service.from, service.to, service.target_port});
    step.already = step.after = {SelectorIs{service.name, service.to}};
    step.before = step.undone = {SelectorIs{service.name, service.from}};
    step.undo = {PatchSelector{service.name, service.to, service.from, service.target_port.reversed()}};
    step.timeout_ms = api_step_timeout_ms;
    return step;
}

bool is_route_patch(const Action& action) {
    return std::holds_alternative<PatchSelector>(action) || std::holds_alternative<PatchLabel>(action);
}

void add_pin(Plan& plan, const MovedService& service) {
    Step& step = add_step(plan, "pin-" + service.name,
                          fmt::format("Keep Service {} on the old master while the labels move.", service.name), "",
                          PatchSelector{service.name, service.from, service.to});
    // There is no postcondition, because an operator may restore the selector at any time.
    step.already = {SelectorIs{service.name, service.to}};
    step.undo = {PatchSelector{service.name, service.to, service.from}};
    step.undone = {SelectorIs{service.name, service.from}};
}

Step& add_unpin(Plan& plan, const MovedService& service) {
    Step& step =
        add_step(plan, "unpin-" + service.name,
                 fmt::format("Restore the selector of Service {}, which now selects {}.", service.name, plan.to), "",
                 PatchSelector{service.name, service.to, service.from});
    step.already = step.after = {SelectorIs{service.name, service.from}};
    step.undo = {PatchSelector{service.name, service.from, service.to}};
    step.timeout_ms = api_step_timeout_ms;
    return step;
}

std::string unpin_step_of(const Step& step) {
    const auto* patch = std::get_if<PatchSelector>(&step.action);
    const bool is_pin = patch != nullptr && step.id == "pin-" + patch->service;
    return is_pin ? "unpin-" + patch->service : std::string();
}

std::string drift_text(const std::string& pod, const std::string& home, const std::string& operation) {
    return fmt::format("{} instead of {}, since operation {}", pod, home, operation);
}

void add_drift(Plan& plan, const std::string& service, const std::string& text) {
    Step& step = add_step(plan, "annotate-" + service,
                          fmt::format("{} Service {} that the master differs from the chart's initial master.",
                                      text.empty() ? "Remove the record on" : "Record on", service),
                          "", Annotate{service, {{drift_annotation, text}}});
    step.already = step.after = {AnnotationIs{service, drift_annotation, text}};
    make_best_effort(step);
}

void add_endpoints(Plan& plan, const std::string& service, const std::string& pod, int64_t settle_ms) {
    Step& step =
        add_step(plan, "endpoints-" + service, fmt::format("Wait until Service {} routes to the new master.", service),
                 "", AwaitEndpoints{service, pod, settle_ms});
    step.after = {EndpointsAre{service, pod}};
    step.timeout_ms = api_step_timeout_ms;
}

void add_misrouted_clients(Plan& plan, std::set<std::string> replicas, const std::vector<std::string>& demoted) {
    constexpr int64_t proxy_delay_ms = 1'200;  // kube-proxy's default minSyncPeriod is 1 s
    if (std::ranges::none_of(plan.steps, is_route_patch, &Step::action)) replicas.clear();
    replicas.insert(demoted.begin(), demoted.end());
    for (const std::string& replica : replicas) {
        if (replica == plan.to) continue;
        add_step(plan, "move-clients-" + replica, "Disconnect applications that a Service had routed to this replica.",
                 replica, CloseClients{replica, proxy_delay_ms, slowest_proxy_ms})
            .essential = false;
    }
}

}  // namespace redisctl::changes
