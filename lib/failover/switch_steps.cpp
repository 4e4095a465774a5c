#include "failover/switch_steps.h"

#include "health/facts.h"
#include "operations/steps.h"
#include "topology/system_traits.h"

#include <fmt/core.h>

#include <utility>

namespace redisctl::failover {

namespace {

constexpr int64_t last_gap = 64 << 10;  // bytes behind, right before the switch

}  // namespace

SwitchSteps::SwitchSteps(const SwitchInput& input, const SwitchOptions& options) : cast_(input), options_(options) {
    plan_.command = input.command;
    plan_.instance = input.instance;
    plan_.ns = input.ns;
    plan_.system = input.system;
    plan_.from = input.old.name;
    plan_.to = input.target.name;
    plan_.notes = input.notes;
    plan_.baseline = input.baseline;
    for (const SwitchNode* player : {&input.old, &input.target}) plan_.addresses[player->name] = player->addresses;
    for (const SwitchNode& other : input.others) {
        plan_.others.push_back(other.name);
        plan_.addresses[other.name] = other.addresses;
    }
    if (options.probe) plan_.probe_key = fmt::format("redisctl:probe:{}", input.operation);
}

std::string SwitchSteps::second_probe() const {
    return options_.probe ? plan_.probe_key + ":after" : std::string();
}

void SwitchSteps::probe_before() {
    if (!options_.probe) return;
    Step& step = add_step(plan_, "probe", "Write a test key, to check later that it arrives on the new master.",
                          cast_.old.name, WriteProbe{cast_.old.name, plan_.probe_key, 1, 2'000});
    // Left fenced by a run that was killed: then no write gets through, and none is needed.
    step.already = {WritesRefused{cast_.old.name}};
}

void SwitchSteps::ready_to_follow() {
    const std::string& old = cast_.old.name;
    if (cast_.old.lacks_tls_to_follow)
        add_yes(plan_, "replicate-over-tls", fmt::format("Let {} replicate over TLS, as its replicas do.", old), old,
                replicate_over_tls);
    if (!cast_.old.ends_as_replica) return;
    Step& step = add_yes(
        plan_, "outlive-disk",
        fmt::format("Keep {} running as a replica: it cannot write to its disk, and a replica would stop for that.",
                    old),
        old, ignore_disk_errors);
    step.achieved = fmt::format("when the disk of {0} is writable again, run: redisctl config set {1} no --node {0}",
                                old, ignore_disk_errors);
    plan_.notes.push_back(
        fmt::format("{} of {} is set to yes: set it back when its disk is writable again", ignore_disk_errors, old));
}

void SwitchSteps::route_services() {
    for (const MovedService& service : cast_.services) {
        Step& step = add_route(plan_, service, cast_.target.name);
        // Somebody may have thought for a while before saying yes.
        if (plan_.mode != Mode::planned) continue;
        for (Condition& condition : as_planned()) step.before.push_back(std::move(condition));
        step.before.push_back(nearly_caught_up());
    }
    for (const MovedLabel& label : cast_.labels)
        if (!label.services.empty()) move_label(label);
}

void SwitchSteps::await_endpoints(int64_t settle_ms) {
    const std::vector<std::string> led = services_that_lead();
    for (const std::string& name : led)
        add_endpoints(plan_, name, cast_.target.pod, name == led.back() ? settle_ms : 0);
}

std::vector<Condition> SwitchSteps::as_planned() const {
    return {SameProcess{cast_.old.name, cast_.old.run_id}, RoleIs{cast_.old.name, "master"},
            SameProcess{cast_.target.name, cast_.target.run_id}, Follows{cast_.target.name, cast_.old.name}};
}

Condition SwitchSteps::nearly_caught_up() const {
    return OffsetGapAtMost{cast_.old.name, cast_.target.name, last_gap};
}

Step& SwitchSteps::last_look(std::string why) {
    Step& step = add_step(plan_, "verify", std::move(why), cast_.old.name, Wait{});
    step.before = as_planned();
    step.after = {nearly_caught_up()};
    return step;
}

// What only tells people, and leads no connection, is told when it is true.
void SwitchSteps::move_labels() {
    for (const MovedLabel& label : cast_.labels)
        if (label.services.empty()) move_label(label);
}

// Nobody is better than two: a Service with two masters behind it sends writes to the wrong one.
void SwitchSteps::move_label(const MovedLabel& label) {
    const auto set = [&](std::string id, std::string why, const std::string& pod, const std::string& from,
                         const std::string& to) {
        Step& step = add_step(plan_, std::move(id), std::move(why), "", PatchLabel{pod, label.key, from, to});
        step.already = step.after = {LabelIs{pod, label.key, to}};
        if (label.services.empty()) return;
        step.undo = {PatchLabel{pod, label.key, to, from}};
        step.undone = {LabelIs{pod, label.key, from}};
    };
    for (const std::string& pod : label.wrongly)
        set(fmt::format("unlabel-{}-{}", label.key, pod), "Remove the master label from a pod that is not the master.",
            pod, label.master, label.replica);
    set("unlabel-" + label.key, "Remove the master label from the old master's pod.", cast_.old.pod, label.old_value,
        label.replica);
    set("label-" + label.key, "Set the master label on the new master's pod.", cast_.target.pod, label.new_value,
        label.master);
}

void SwitchSteps::begin_emergency() {
    plan_.mode = Mode::emergency;
    plan_.expected_outage =
        "writes are failing now, because there is no master; they work again when clients reach the new master";
    plan_.loss_reason =
        cast_.old_lost_role
            ? "the old master was restarted, so it is unknown which of its last writes no replica had received"
            : "the old master is unreachable, so it is unknown which of its last writes no replica has received";
}

void SwitchSteps::delete_old_pod() {
    const SwitchNode& old = cast_.old;
    if (cast_.old_lost_role) return;
    if (!options_.delete_old_pod || old.pod.empty()) {
        plan_.notes.push_back(
            fmt::format("the old master{} may only be hanging or cut off: connected clients could still write to it, "
                        "and those writes would be lost{}",
                        old.name.empty() ? "" : " " + old.name,
                        old.pod.empty() ? "" : "; to prevent that, use --delete-old-pod"));
        return;
    }
    detach_replicas();
    add_step(plan_, "delete-old-pod",
             "Delete the old master's pod, so that its process ends; its workload creates a new one.", old.name,
             DeletePod{old.pod, old.uid})
        .already = {PodGone{old.pod, old.uid}};
    Step& gone = add_step(plan_, "old-pod-gone", "Wait until the old master's pod is gone.", old.name, Wait{});
    gone.after = {PodGone{old.pod, old.uid}};
    gone.patience_ms = 60'000;
}

void SwitchSteps::detach_replicas() {
    if (cast_.watch) return;  // Sentinels lead them back
    Send send, back;
    Step step;
    std::vector<const SwitchNode*> replicas{&cast_.target};
    for (const SwitchNode& other : cast_.others) replicas.push_back(&other);
    for (const SwitchNode* replica : replicas) {
        if (replica->followed_host.empty()) continue;
        send.to.push_back({replica->name, {replicaof(redis::parking_host, redis::parking_port)}});
        back.to.push_back({replica->name, {replicaof(replica->followed_host, replica->followed_port)}});
        step.before.push_back(RoleIs{replica->name, "replica"});
        step.after.push_back(FollowsAddress{replica->name, redis::parking_host, redis::parking_port});
        step.undone.push_back(FollowsAddress{replica->name, replica->followed_host, replica->followed_port});
    }
    if (send.to.empty()) return;
    step.id = "detach";
    step.why =
        fmt::format("Detach the replicas from {}: the pod that replaces it may be empty, and they would copy that.",
                    cast_.old.name);
    step.action = std::move(send);
    step.undo = {std::move(back)};
    step.already = step.after;
    plan_.steps.push_back(std::move(step));
}

void SwitchSteps::lower_minimum() {
    const size_t left = cast_.others.size();
    if (cast_.target.min_replicas.empty() || std::stoul(cast_.target.min_replicas) <= left) return;
    Step& step = add_step(plan_, "lower-min-replicas",
                          fmt::format("Lower min-replicas-to-write of {}: it needs {} replicas, and only {} are left.",
                                      cast_.target.name, cast_.target.min_replicas, left),
                          cast_.target.name,
                          send_to(cast_.target.name, {config_set("min-replicas-to-write", std::to_string(left))}));
    step.after = {SettingIs{cast_.target.name, "min-replicas-to-write", std::to_string(left)}};
    step.achieved =
        fmt::format("when the replicas are back, run: redisctl config set min-replicas-to-write {} --node {}",
                    cast_.target.min_replicas, cast_.target.name);
    plan_.notes.push_back(
        fmt::format("min-replicas-to-write of {} is lowered from {} to {}: set it back when the replicas are back",
                    cast_.target.name, cast_.target.min_replicas, left));
}

void SwitchSteps::name_to_sentinels() {
    if (!cast_.watch) return;
    const SentinelWatch& watch = *cast_.watch;
    const SwitchNode& target = cast_.target;
    plan_.sentinels = watch.sentinels;
    for (size_t i = 0; i < watch.sentinels.size(); i++) {
        const std::string& name = watch.sentinels[i];
        Step& step = add_step(
            plan_, "name-to-" + name, fmt::format("Tell Sentinel {} to watch {} as the master.", name, target.name),
            name,
            Monitor{name, {watch.master}, watch.master, target.host, target.port, watch.settings[i], target.name});
        step.already = step.after = {SentinelsName{{name}, watch.master, target.name, 1}};
        // Where one of them has promoted it the others hear it from that one.
        step.essential = plan_.engine != "sentinel";
    }
}

void SwitchSteps::kill_clients() {
    Step& step = add_step(plan_, "move-clients",
                          "Disconnect clients from the old master, so that they reconnect to the new one.",
                          cast_.old.name, Send{{{cast_.old.name, close_clients()}}});
    step.essential = false;
}

void SwitchSteps::repoint_others() {
    Send send;
    std::vector<Condition> follow;
    const auto repoint = [&](const SwitchNode& replica) {
        send.to.push_back({replica.name, {replicaof(cast_.target.host, cast_.target.port)}});
        follow.push_back(FollowsAddress{replica.name, cast_.target.host, cast_.target.port});
    };
    // FAILOVER left the old master at the new one's IP.
    if (plan_.engine == "failover-command" && cast_.target.host != cast_.target.listed_host) repoint(cast_.old);
    if (cast_.old_lost_role) repoint(cast_.old);
    for (const SwitchNode& other : cast_.others) repoint(other);
    if (send.to.empty()) return;
    Step& step = add_step(plan_, "repoint", "Make the other replicas follow the new master.", "", std::move(send));
    step.already = step.after = std::move(follow);
}

void SwitchSteps::await_others() {
    if (cast_.others.empty()) return;
    Step& step = add_step(plan_, "replicas-linked", "Wait until the other replicas are in sync.", "", Wait{});
    for (const SwitchNode& other : cast_.others) step.after.push_back(Follows{other.name, cast_.target.name});
    step.patience_ms = 30'000;
}

// Behind all that concerns the others: an old master that does not come back must not keep them from the new one.
void SwitchSteps::await_old() {
    if (plan_.mode == Mode::emergency && !cast_.old_lost_role) return;
    Step& step = add_step(plan_, "old-follows", fmt::format("Wait until {} follows the new master.", cast_.old.name),
                          cast_.old.name, Wait{});
    step.after = {Follows{cast_.old.name, cast_.target.name}};
    step.patience_ms = 10'000;
    if (plan_.mode == Mode::planned) return;
    step.essential = false;  // it copies everything, for as long as that takes
    step.patience_ms = 30'000;
}

void SwitchSteps::probe_after() {
    if (!options_.probe) return;
    add_step(plan_, "write", "Check that the new master accepts a write.", cast_.target.name,
             WriteProbe{cast_.target.name, second_probe()});
    if (!options_.through_services) return;
    for (const std::string& name : services_that_lead()) {
        const auto address = cast_.service_addresses.find(name);
        if (address == cast_.service_addresses.end()) continue;
        ServiceProbe probe{name, address->second, cast_.target.name, second_probe() + ":" + name};
        add_step(plan_, "write-through-" + name, "Check that clients of the Service reach the new master.", "",
                 std::move(probe))
            .essential = false;
    }
}

void SwitchSteps::annotate() {
    const bool at_home = cast_.home.empty() || cast_.home == cast_.target.pod;
    const size_t first = plan_.steps.size();
    for (const std::string& service : at_home ? cast_.annotated : names_of_services())
        add_drift(plan_, service, at_home ? "" : drift_text(cast_.target.pod, cast_.home, cast_.operation));
    if (!at_home && plan_.steps.size() > first)
        plan_.steps[first].achieved = "before any restart, drain or helm upgrade, run: redisctl return-home";
}

// Without it a restarted process goes back to the role that its file gives it.
void SwitchSteps::persist() {
    if (!topology::traits_of(cast_.system).config_stays) return;
    Send send;
    const auto rewrite = [&](const SwitchNode& player) {
        if (player.has_config_file) send.to.push_back({player.name, {{"CONFIG", "REWRITE"}}});
    };
    rewrite(cast_.target);
    if (plan_.mode == Mode::planned) rewrite(cast_.old);
    for (const SwitchNode& other : cast_.others) rewrite(other);
    if (send.to.empty()) return;
    add_step(plan_, "persist", "Save the roles in the configuration files, so that a restart keeps them.", "",
             std::move(send))
        .essential = false;
}

void SwitchSteps::finish() {
    repoint_others();
    await_others();
    await_old();
    probe_after();
    annotate();
    persist();
}

void SwitchSteps::fence() {
    const std::string& old = cast_.old.name;
    Step& step =
        add_step(plan_, "fence", fmt::format("Block all writes on {}; they stay blocked if redisctl is killed.", old),
                 old, send_to(old, refuse_writes()));
    step.before = {SameProcess{old, cast_.old.run_id}};
    step.after = {WritesRefused{old}};
    step.undo = {send_to(old, unfence(cast_.old))};
    step.undone = {SettingIs{old, "min-replicas-to-write", cast_.old.min_replicas}};
    step.opens_window = true;
}

void SwitchSteps::hold() {
    const std::string& old = cast_.old.name;
    Step& step = add_step(plan_, "hold",
                          fmt::format("Pause all writes on {} for at most {} ms; if the promotion takes more than half "
                                      "of that, they are blocked.",
                                      old, options_.timeout.count()),
                          old, send_to(old, {pause_writes(options_.timeout)}));
    step.before = {SameProcess{old, cast_.old.run_id}, RoleIs{old, "master"}};
    // What goes on with a killed run has made it a fence first.
    step.already = {WritesRefused{old}};
    std::vector<Words> release = unfence(cast_.old);
    release.push_back({"CLIENT", "UNPAUSE"});
    step.undo = {send_to(old, std::move(release))};
    step.undone = {SettingIs{old, "min-replicas-to-write", cast_.old.min_replicas}};
    step.opens_window = true;
}

std::vector<Words> SwitchSteps::refuse_writes() const {
    std::vector<Words> commands = failover::fence(cast_.old);
    // The setting alone does not stop scripts everywhere.
    if (options_.hold && writes_pass_fence(cast_.old.version)) commands.push_back(pause_writes(options_.timeout));
    return commands;
}

std::vector<Words> SwitchSteps::unfence_and_follow() const {
    std::vector<Words> commands{{"MULTI"}, replicaof(cast_.target.host, cast_.target.port)};
    for (Words& words : unfence(cast_.old)) commands.push_back(std::move(words));
    // Those that were held hear READONLY, and go to the new master.
    if (options_.hold) commands.push_back({"CLIENT", "UNPAUSE"});
    commands.push_back({"EXEC"});
    return commands;
}

Step& SwitchSteps::hand_over() {
    const SwitchNode &old = cast_.old, &target = cast_.target;
    Step& step = add_step(plan_, "hand-over",
                          fmt::format("Pause writes on {} until {} has every byte, then switch their roles; after {} "
                                      "ms the server gives up by itself.",
                                      old.name, target.name, options_.timeout.count()),
                          old.name,
                          HandOver{old.name,
                                   target.name,
                                   target.listed_host,
                                   target.listed_port,
                                   options_.timeout.count(),
                                   second_probe(),
                                   {}});
    step.before = {SameProcess{old.name, old.run_id}, SameProcess{target.name, target.run_id}};
    step.already = step.after = {RoleIs{target.name, "master"}};
    step.undo = {TakeBack{old.name, target.name, target.listed_host, target.listed_port}};
    step.undone = {RoleIs{old.name, "master"}, HandsOver{old.name, false}};
    step.opens_window = step.commits = true;
    step.patience_ms = options_.timeout.count() + 2'000;
    return step;
}

Step& SwitchSteps::promote() {
    Step& step = add_step(plan_, "promote", fmt::format("Promote {} to master.", cast_.target.name), cast_.target.name,
                          Promote{cast_.target.name, second_probe()});
    step.already = step.after = {RoleIs{cast_.target.name, "master"}};
    step.commits = true;
    return step;
}

std::vector<std::string> SwitchSteps::services_that_lead() const {
    std::vector<std::string> led = names_of_services();
    for (const MovedLabel& label : cast_.labels) led.insert(led.end(), label.services.begin(), label.services.end());
    return led;
}

std::vector<std::string> SwitchSteps::names_of_services() const {
    std::vector<std::string> names;
    for (const MovedService& service : cast_.services) names.push_back(service.name);
    return names;
}

}  // namespace redisctl::failover
