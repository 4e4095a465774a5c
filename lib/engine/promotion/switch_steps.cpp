#include "promotion/switch_steps.h"

#include "changes/plan/engines.h"
#include "changes/plan/steps.h"
#include "fleet/grouping.h"
#include "model/instance_state.h"
#include "model/replication.h"
#include "model/system_traits.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>
#include <span>
#include <utility>

namespace redisctl::failover {

namespace {

constexpr int64_t last_gap = 64 << 10;  // bytes behind, right before the switch
constexpr int64_t far_away_ms = 10;     // a shorter round trip does not show in the outage
constexpr int64_t round_trips_in_timeout = 12;
constexpr int64_t drain_ms = 50;
// Three health checks of the slowest proxy that the measurements can detect.
constexpr int64_t proxy_notices_ms = 450;
// A client may have got the old master's address just before the switch, and connect just after it.
constexpr int64_t late_clients_ms = 500;
// A pass of an operator that began before the switch has ended by then.
constexpr int64_t operator_pass_ms = 3'000;
// Each Sentinel publishes its hello every two seconds (redis src/sentinel.c SENTINEL_PUBLISH_PERIOD).
constexpr int64_t three_hellos_ms = 6'000;

}  // namespace

NotifySentinels sentinel_notice(const SentinelWatch& watch, const SwitchNode& master) {
    NotifySentinels notice{watch.words, watch.master, master.name, watch.epoch + 1};
    notice.addresses = master.addresses;
    for (NotifySentinels::Hello& word : notice.words)
        if (word.host.empty()) word.host = master.host, word.port = master.port;
    return notice;
}

bool drops_expiring_keys(std::string_view replica_version, std::string_view master_version) {
    return model::at_least(replica_version, "6.2") == false && model::at_least(master_version, "7.0") == true;
}

SwitchSteps::SwitchSteps(const SwitchInput& input, const SwitchOptions& options) : input_(input), options_(options) {
    plan_.command = input.command;
    plan_.instance = input.instance;
    plan_.ns = input.ns;
    plan_.system = input.system;
    plan_.from = input.old.name;
    plan_.to = input.target.name;
    plan_.notes = input.notes;
    plan_.baseline = input.baseline;
    for (const SwitchNode* participant : {&input.old, &input.target})
        plan_.addresses[participant->name] = participant->addresses;
    for (const SwitchNode& other : input.others) {
        plan_.others.push_back(other.name);
        plan_.addresses[other.name] = other.addresses;
    }
    for (const BrokenReplica& broken : input.broken) {
        plan_.others.push_back(broken.node.name);
        plan_.addresses[broken.node.name] = broken.node.addresses;
    }
    if (options.probe) plan_.probe_key = fmt::format("redisctl:probe:{}", input.operation);
    if (input.watch) plan_.sentinels = input.watch->sentinels;
    if (options.timeout != SwitchOptions::default_timeout) return;
    if (input.round_trip_ms >= far_away_ms) options_.timeout += round_trips_in_timeout * Millis(input.round_trip_ms);
    if (options.hold) options_.timeout = longest_pause();
}

void SwitchSteps::expect_outage(std::string_view verb, std::string_view nearby, int64_t round_trips,
                                std::string_view rest) {
    plan_.loss_bound = 0;
    plan_.expected_outage = fmt::format("{} for {}{}", verb, nearby, rest);
    if (input_.round_trip_ms < far_away_ms) return;
    plan_.expected_outage =
        fmt::format("{} for {} plus about {} ms, because a round trip from this machine takes {} ms{}", verb, nearby,
                    round_trips * input_.round_trip_ms, input_.round_trip_ms, rest);
}

Millis SwitchSteps::longest_pause() const {
    const Millis down_after(input_.watch ? input_.watch->down_after_ms : 0);
    if (down_after <= Millis(0)) return options_.timeout;
    return std::min(options_.timeout, std::max(down_after - Millis(500), down_after / 2));
}

std::vector<Words> SwitchSteps::with_rewrite(const SwitchNode& node, std::vector<Words> commands) const {
    if (input_.watch && node.has_config_file) commands.push_back({"CONFIG", "REWRITE"});
    return commands;
}

Condition SwitchSteps::sentinels_name(const std::string& node, bool all) const {
    const SentinelWatch& watch = *input_.watch;
    const int64_t count = std::ssize(watch.sentinels);
    return SentinelsName{watch.sentinels, watch.master, node, all ? count : count / 2 + 1};
}

std::string SwitchSteps::second_probe() const {
    // Our own key must not make a replica differ from its master.
    const auto drops = [&](const SwitchNode& node) { return drops_expiring_keys(node.version, input_.target.version); };
    if (!options_.probe || drops(input_.old) || std::ranges::any_of(input_.others, drops)) return {};
    return plan_.probe_key + ":after";
}

void SwitchSteps::probe_before() {
    if (!options_.probe) return;
    Step& step = add_step(plan_, "probe", "Write a test key, to check later that it arrives on the new master.",
                          input_.old.name, WriteProbe{input_.old.name, plan_.probe_key, 1, 2'000});
    // Left fenced by a run that was killed: then no write gets through, and none is needed.
    step.already = {WritesRefused{input_.old.name}};
}

void SwitchSteps::ready_to_follow() {
    add_probe_suspension(plan_, input_.scripts);
    const std::string& old = input_.old.name;
    if (input_.old.lacks_tls_to_follow)
        add_enable_setting(plan_, "replicate-over-tls",
                           fmt::format("Enable TLS replication on {}, as on its replicas.", old), old,
                           replicate_over_tls);
    if (!input_.old.exits_as_replica) return;
    Step& step = add_enable_setting(plan_, "outlive-disk",
                                    fmt::format("Keep {} running after it becomes a replica: its disk is not writable, "
                                                "and by default a replica exits on a disk write error.",
                                                old),
                                    old, ignore_disk_errors);
    step.achieved = fmt::format("when the disk of {} is writable again, run: {}", old,
                                Hint("config set", ignore_disk_errors, "no", "--node", old));
    plan_.notes.push_back(fmt::format("{} on {} is set to yes: revert the setting when the disk is writable again",
                                      ignore_disk_errors, old));
}

void SwitchSteps::route_selectors(bool before_promotion) {
    for (const MovedService& service : input_.services) {
        Step& step = add_route(plan_, service, input_.target.name);
        // The user may have taken a while to confirm the plan.
        if (plan_.mode != Mode::planned || !before_promotion) continue;
        for (Condition& condition : as_planned()) step.before.push_back(std::move(condition));
        step.before.push_back(nearly_caught_up());
    }
}

void SwitchSteps::route_services() {
    route_selectors(true);
    for (const MovedLabel& label : input_.labels)
        if (!label.services.empty()) move_label(label);
}

bool SwitchSteps::routes_after_promotion() const {
    // With Sentinels, a Service that selects one pod needs a controller that follows them, as in CloudPirates' chart.
    // That controller would revert a selector that is moved before the Sentinels report the new master.
    const bool selector_is_reconciled = input_.watch && !input_.services.empty();
    const bool label_is_reconciled = std::ranges::any_of(input_.labels, &MovedLabel::is_reconciled);
    return sentinel_failover_of(plan_) != nullptr || selector_is_reconciled || label_is_reconciled;
}

void SwitchSteps::route_ahead() {
    if (routes_after_promotion()) return;
    const size_t first = plan_.steps.size();
    // Moving a label changes the endpoints twice, and kube-proxy holds the second change back for its minSyncPeriod.
    // A pin hides both, so that the endpoints change once, when it is removed.
    for (const MovedService& service : input_.pins) add_pin(plan_, service);
    route_services();
    for (const MovedService& service : input_.pins) add_unpin(plan_, service);
    await_endpoints(options_.settle.count());
    mark_rerouting(first);
}

void SwitchSteps::mark_rerouting(size_t first) {
    bool is_marked = false;
    for (Step& step : std::span(plan_.steps).subspan(first)) {
        if (auto* wait = std::get_if<AwaitEndpoints>(&step.action))
            wait->timeout_ms = (options_.timeout + options_.settle).count();
        const auto* label = std::get_if<PatchLabel>(&step.action);
        step.reroutes = std::holds_alternative<PatchSelector>(step.action) ||
                        (label != nullptr && label->key != kube::pod_name_label);
        const bool is_pin = !unpin_step_of(step).empty();
        if (!step.reroutes || is_pin || std::exchange(is_marked, true)) continue;
        // This undo runs when the routes are back. A pool would otherwise keep its connections to the replica.
        step.undo.emplace_back(
            CloseClients{input_.target.name, options_.settle.count() + late_clients_ms, slowest_proxy_ms});
    }
    if (!is_marked) return;
    plan_.expected_outage +=
        fmt::format("; new connections through Services get READONLY from their arrival at {} until its promotion, {}",
                    input_.target.name,
                    model::at_least(input_.target.version, "6.2") == false
                        ? fmt::format("up to {} ms later", options_.settle.count())
                        : "which the first of them triggers");
}

void SwitchSteps::await_endpoints(int64_t settle_ms) {
    const std::vector<std::string> led = services_that_lead();
    for (const std::string& name : led)
        add_endpoints(plan_, name, input_.target.pod, name == led.back() ? settle_ms : 0);
}

std::vector<Condition> SwitchSteps::as_planned() const {
    return {SameProcess{input_.old.name, input_.old.run_id}, RoleIs{input_.old.name, "master"},
            SameProcess{input_.target.name, input_.target.run_id}, Follows{input_.target.name, input_.old.name}};
}

Condition SwitchSteps::nearly_caught_up() const {
    return OffsetGapAtMost{input_.old.name, input_.target.name, last_gap};
}

// A Sentinel demotes a replica that has reported itself as a master for eight seconds (redis src/sentinel.c
// sentinelRefreshInstanceInfo). If it missed that the target was a replica in between, it demotes it right after the
// promotion.
void SwitchSteps::known_as_replica() {
    if (!input_.watch || input_.watch->mistaken.empty()) return;
    const std::string& target = input_.target.name;
    Step& known = add_step(plan_, "known-as-replica",
                           fmt::format("Wait until all Sentinels list {} as a replica: it was recently a master, so "
                                       "they could otherwise demote it again.",
                                       target),
                           "", Wait{});
    known.after = {SentinelsSeeReplica{input_.watch->mistaken, input_.watch->master, target}};
    known.already = {RoleIs{target, "master"}};
    known.timeout_ms = seen_within_ms;
    if (plan_.mode != Mode::planned) make_best_effort(known);  // the final observation sees a demotion
}

Step& SwitchSteps::last_look() {
    Step& step = add_step(plan_, "verify",
                          input_.watch ? "Check that roles, processes, links and Sentinels still match the plan."
                                       : "Check that roles, processes and links still match the plan.",
                          input_.old.name, Wait{});
    step.before = as_planned();
    if (input_.watch) step.before.push_back(sentinels_name(input_.old.name, true));
    step.after = {nearly_caught_up()};
    return step;
}

// Labels that no Service selects by are informational, so they move after the roles have changed.
void SwitchSteps::move_labels() {
    for (const MovedLabel& label : input_.labels)
        if (label.services.empty()) move_label(label);
}

void SwitchSteps::move_label(const MovedLabel& label, const std::string& id_suffix) {
    const auto set = [&](const std::string& id, std::string why, const std::string& pod, const std::string& from,
                         const std::string& to) {
        add_label_step(plan_, id + id_suffix, std::move(why), {pod, label.key, from, to}, !label.services.empty());
    };
    for (const std::string& pod : label.wrongly)
        set(fmt::format("unlabel-{}-{}", label.key, pod), "Remove the master label from a pod that is not the master.",
            pod, label.master, label.replica);
    const bool old_has_label = label.old_value == label.master;
    if (old_has_label)
        set("unlabel-" + label.key, "Remove the master label from the old master's pod.", input_.old.pod,
            label.old_value, label.replica);
    set("label-" + label.key, "Set the master label on the new master's pod.", input_.target.pod, label.new_value,
        label.master);
    // In a planned failover only one of the two accepts writes, so a Service had better select both than neither.
    const bool labels_target_first = plan_.mode == Mode::planned && !label.services.empty();
    if (labels_target_first && old_has_label) std::iter_swap(plan_.steps.end() - 2, plan_.steps.end() - 1);
}

void SwitchSteps::begin_emergency() {
    plan_.mode = Mode::emergency;
    plan_.expected_outage =
        "writes are failing now because there is no master; they resume when clients reach the new master";
    plan_.loss_reason =
        input_.old_lost_role
            ? "the old master was restarted, so it is unknown which of its last writes never reached a replica"
            : "the old master is unreachable, so it is unknown which of its last writes never reached a replica";
    add_probe_suspension(plan_, input_.scripts);
}

void SwitchSteps::delete_old_pod() {
    const SwitchNode& old = input_.old;
    if (input_.old_lost_role) return;
    if (!options_.delete_old_pod || old.pod.empty()) {
        plan_.notes.push_back(fmt::format(
            "the old master{} may only be frozen or partitioned: connected clients could still write to it, and those "
            "writes would be lost{}",
            old.name.empty() ? "" : " " + old.name,
            old.pod.empty() || input_.old_worker_has_failed ? "" : "; to prevent that, use --delete-old-pod"));
        return;
    }
    detach_replicas();
    add_step(plan_, "delete-old-pod",
             "Delete the old master's pod to stop its process; its controller creates a new pod.", old.name,
             DeletePod{old.pod, old.uid})
        .already = {PodGone{old.pod, old.uid}};
    Step& gone = add_step(plan_, "old-pod-gone", "Wait until the old master's pod is gone.", old.name, Wait{});
    gone.after = {PodGone{old.pod, old.uid}};
    // The grace period is one second. The lock is held meanwhile, and the outage goes on.
    gone.timeout_ms = 20'000;
}

void SwitchSteps::detach_replicas() {
    if (input_.watch) return;  // Sentinels lead them back
    if (std::ranges::count(plan_.steps, "detach", &Step::id) > 0) return;
    Send send, back;
    Step step;
    std::vector<const SwitchNode*> replicas{&input_.target};
    for (const SwitchNode& other : input_.others) replicas.push_back(&other);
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
    step.why = fmt::format(
        "Detach the replicas from {}: the pod that replaces it may be empty, and a resync from it would erase their "
        "data.",
        input_.old.name);
    step.action = std::move(send);
    step.undo = {std::move(back)};
    step.already = step.after;
    plan_.steps.push_back(std::move(step));
}

void SwitchSteps::lower_minimum() {
    const size_t left = input_.others.size() - input_.locked_out.size();
    if (input_.target.min_replicas.empty() || std::stoul(input_.target.min_replicas) <= left) return;
    Step& step = add_step(
        plan_, "lower-min-replicas",
        fmt::format("Lower min-replicas-to-write on {}: the setting requires {} replicas, and only {} are left.",
                    input_.target.name, input_.target.min_replicas, left),
        input_.target.name, send_to(input_.target.name, {config_set("min-replicas-to-write", std::to_string(left))}));
    step.after = {SettingIs{input_.target.name, "min-replicas-to-write", std::to_string(left)}};
    const Hint restore("config set", "min-replicas-to-write", input_.target.min_replicas, "--node", input_.target.name);
    step.achieved = options_.emergency_only ? "the guard restores min-replicas-to-write when the replicas are back"
                                            : "when the replicas are back, run: " + restore;
    plan_.notes.push_back(
        fmt::format("min-replicas-to-write on {} is lowered from {} to {}: revert it when the replicas are back",
                    input_.target.name, input_.target.min_replicas, left));
}

void SwitchSteps::notify_sentinels(const std::string& suffix) {
    if (!input_.watch) return;
    NotifySentinels notice = sentinel_notice(*input_.watch, input_.target);
    // Where they refuse the hello, the Sentinel that promoted has to finish its failover first.
    if (sentinel_failover_of(plan_) != nullptr) notice.timeout_ms *= 3;
    add_step(plan_, "tell-sentinels" + suffix,
             fmt::format("Notify each Sentinel with a hello message that {} is the master; their settings are kept.",
                         input_.target.name),
             "", std::move(notice))
        .already = {sentinels_name(input_.target.name, true)};
}

// A replica that is reconnecting to the old master counts as a normal client there. Before 7.0.1 it discards its
// replication history if it is closed while it waits for the reply to PSYNC (redis src/replication.c
// slaveTryPartialResynchronization).
Send SwitchSteps::repoint_before_close() const {
    Send send;
    for (const SwitchNode& other : input_.others)
        if (model::at_least(other.version, "7.0.1") == false)
            send.to.push_back({other.name, {replicaof(input_.target.host, input_.target.port)}});
    return send;
}

void SwitchSteps::redirect_clients() {
    notify_sentinels();
    const bool routed = !routes_after_promotion();
    if (!routed) route_selectors(false);
    for (const MovedLabel& label : input_.labels) {
        if (label.services.empty() || !routed)
            move_label(label);
        else if (input_.has_operator)
            move_label(label, "-check");
    }
    if (!routed) await_endpoints(options_.settle.count());
    if (Send early = repoint_before_close(); !early.to.empty()) {
        Step& step =
            add_step(plan_, "repoint-early",
                     "Point replicas older than Redis 7.0.1 at the new master now, to avoid a full resync.", "", early);
        for (const Send::To& to : early.to)
            step.already.push_back(FollowsAddress{to.node, input_.target.host, input_.target.port});
        make_best_effort(step);  // a later step repeats it
    }
    // An operator may have pointed the Sentinels back meanwhile. A precondition would only see that, and skip the step.
    if (input_.has_operator) notify_sentinels("-check");
    const bool paused = plan_.engine == engines::fenced
                            ? fenced_engine_pauses()
                            : input_.old.can_pause || options_.hold || plan_.engine != engines::sentinel;
    const Subscribers subscribers = input_.is_migration ? Subscribers::closed : Subscribers::kept;
    Step& step = add_step(
        plan_, "move-clients", "Disconnect clients from the old master, so that they reconnect to the new one.",
        input_.old.name, send_to(input_.old.name, paused ? release_clients(subscribers) : close_clients(subscribers)));
    if (input_.watch && !input_.has_operator) step.before = {sentinels_name(input_.target.name, false)};
    step.essential = false;
}

void SwitchSteps::confirm_redirection() {
    const bool planned = plan_.mode == Mode::planned;
    if (input_.watch) {
        NotifySentinels notice = sentinel_notice(*input_.watch, input_.target);
        notice.stable_ms = input_.has_operator ? operator_pass_ms : late_clients_ms;
        Step& agree = add_step(plan_, "sentinels-agree",
                               "Check that all Sentinels still report the new master, and correct those that do not.",
                               "", std::move(notice));
        if (planned) agree.after = {sentinels_name(input_.target.name, true)};
        agree.timeout_ms = three_hellos_ms;
        make_best_effort(agree);  // the final observation requires a majority, which informs the rest
    }
    if (!planned) return;
    // If the Sentinels promote the target while redisctl is interrupted, `resume` skips the earlier steps.
    for (const MovedService& service : input_.pins) {
        if (!input_.watch || routes_after_promotion()) break;
        Step& unpin = add_unpin(plan_, service);
        unpin.id += "-again";
        unpin.undo.clear();
        unpin.essential = false;
    }
    for (const MovedLabel& label : input_.labels)
        if (input_.has_operator || label.is_reconciled) move_label(label, "-again");
    if (!input_.watch && input_.proxy_interval_ms == 0 && services_that_lead().empty()) return;
    const auto first_close = std::ranges::find(plan_.steps, "move-clients", &Step::id);
    if (first_close != plan_.steps.end()) make_best_effort(*first_close);
    CloseClients close{input_.old.name, input_.watch ? 0 : late_clients_ms};
    if (!services_that_lead().empty()) close.repeat_ms = slowest_proxy_ms;
    Step& late = add_step(plan_, "move-late-clients",
                          "Disconnect applications that connected to the old master during the failover.",
                          input_.old.name, std::move(close));
    if (input_.watch) late.before = {sentinels_name(input_.target.name, false)};
    late.essential = false;
}

void SwitchSteps::repoint_others() {
    Send send;
    std::vector<Condition> follow;
    const auto repoint = [&](const SwitchNode& replica) {
        send.to.push_back({replica.name, {replicaof(input_.target.host, input_.target.port)}});
        follow.push_back(FollowsAddress{replica.name, input_.target.host, input_.target.port});
    };
    // FAILOVER left the old master at the new one's IP.
    if (plan_.engine == engines::failover_command && input_.target.host != input_.target.listed_host)
        repoint(input_.old);
    if (input_.old_lost_role) repoint(input_.old);
    for (const SwitchNode& other : input_.others) repoint(other);
    if (send.to.empty()) return;
    Step& step = add_step(plan_, "repoint", "Point the other replicas at the new master.", "", std::move(send));
    step.already = step.after = std::move(follow);
}

void SwitchSteps::await_others() {
    if (input_.others.size() == input_.locked_out.size()) return;
    Step& step = add_step(plan_, "replicas-linked", "Wait until the other replicas are in sync.", "", Wait{});
    for (const SwitchNode& other : input_.others)
        if (!input_.locked_out.contains(other.name)) step.after.push_back(Follows{other.name, input_.target.name});
    // The new master's name is in DNS only once its pod is ready again.
    step.timeout_ms = input_.scripts.suspend.empty() ? 30'000 : 90'000;
}

// Runs after the steps for the other replicas, so that an old master that does not return cannot block them.
void SwitchSteps::await_old() {
    if (plan_.mode == Mode::emergency && !input_.old_lost_role) return;
    Step& step =
        add_step(plan_, "old-follows", fmt::format("Wait until {} replicates from the new master.", input_.old.name),
                 input_.old.name, Wait{});
    step.after = {Follows{input_.old.name, input_.target.name}};
    step.timeout_ms = 10'000;
    if (plan_.mode == Mode::planned) return;
    step.essential = false;  // a full resync can take arbitrarily long
    step.timeout_ms = 30'000;
}

void SwitchSteps::probe_after() {
    if (second_probe().empty()) return;
    add_step(plan_, "write", "Check that the new master accepts a write.", input_.target.name,
             WriteProbe{input_.target.name, second_probe()});
    if (!options_.through_services) return;
    for (const std::string& name : services_that_lead()) {
        const auto address = input_.service_addresses.find(name);
        if (address == input_.service_addresses.end()) continue;
        ServiceProbe probe{name, address->second, input_.target.name, second_probe() + ":" + name};
        // An emergency has not waited for kube-proxy.
        if (plan_.mode == Mode::emergency) probe.timeout_ms = 5'000;
        // The Service may be closed to this machine. The final observation checks its endpoints.
        make_best_effort(add_step(plan_, "write-through-" + name,
                                  "Check that clients of the Service reach the new master.", "", std::move(probe)));
    }
}

void SwitchSteps::annotate() {
    for (const std::string& service : input_.restored)
        make_best_effort(add_step(plan_, "forget-" + service,
                                  "Remove the record of the Service's selector, which is restored.", "",
                                  Annotate{service, {{fleet::original_selector_annotation, ""}}}));
    const bool at_home = input_.home.empty() || input_.home == input_.target.pod;
    const size_t first = plan_.steps.size();
    for (const std::string& service : at_home ? input_.annotated : names_of_services())
        add_drift(plan_, service, at_home ? "" : drift_text(input_.target.pod, input_.home, input_.operation));
    if (!at_home && plan_.steps.size() > first && input_.command == "evacuate")
        plan_.steps[first].achieved = "after the drain, run: " + Hint("return-home");
}

// Without CONFIG REWRITE, a restarted node returns to the role in its configuration file.
void SwitchSteps::add_rewrite(std::string id, std::string why, const std::vector<SwitchNode>& replicas) {
    if (!input_.config_stays) return;
    Send send;
    const auto rewrite = [&](const SwitchNode& node) {
        if (node.has_config_file) send.to.push_back({node.name, {{"CONFIG", "REWRITE"}}});
    };
    rewrite(input_.target);
    if (plan_.mode == Mode::planned) rewrite(input_.old);
    for (const SwitchNode& replica : replicas) rewrite(replica);
    if (send.to.empty()) return;
    add_step(plan_, std::move(id), std::move(why), "", std::move(send)).essential = false;
}

// Before any wait: a new master that restarts with its old file would replicate from its own replica.
void SwitchSteps::persist_promotion() {
    add_rewrite("persist-promotion", "Save the promotion in the configuration files.", {});
    // persist() repeats it.
    if (plan_.steps.back().id == "persist-promotion") make_best_effort(plan_.steps.back());
}

void SwitchSteps::persist() {
    add_rewrite("persist", "Save the roles in the configuration files, so that a restart keeps them.", input_.others);
}

void SwitchSteps::finish() {
    repoint_others();
    add_script_updates(plan_, input_.scripts);
    await_others();
    await_old();
    probe_after();
    confirm_redirection();
    annotate();
    persist();
    repoint_broken();
}

// Last, because a replica refuses REPLICAOF while it loads its data, and the executor waits for that.
void SwitchSteps::repoint_broken() {
    const SwitchNode& master = input_.target;
    for (const BrokenReplica& broken : input_.broken) {
        const std::string& name = broken.node.name;
        std::vector<Words> commands{replicaof(master.host, master.port)};
        if (input_.config_stays && broken.node.has_config_file) commands.push_back({"CONFIG", "REWRITE"});
        Step& step = add_step(plan_, "repoint-" + name,
                              fmt::format("Try to point {} at the new master, without waiting for its sync.", name),
                              name, send_to(name, std::move(commands)));
        step.already = step.after = {FollowsAddress{name, master.host, master.port}};
        make_best_effort(step);  // it was broken before, and the result says so
    }
}

void SwitchSteps::fence(bool pause) {
    const std::string& old = input_.old.name;
    Step& step =
        add_step(plan_, "fence", fmt::format("Block all writes on {}; they stay blocked if redisctl is killed.", old),
                 old, send_to(old, refuse_writes(pause)));
    step.before = {SameProcess{old, input_.old.run_id}};
    step.after = {WritesRefused{old}};
    open_window(step, pause);
}

void SwitchSteps::open_window(Step& step, bool paused) const {
    std::vector<Words> release = unfence(input_.old);
    if (paused) release.push_back({"CLIENT", "UNPAUSE"});
    step.undo = {send_to(input_.old.name, with_rewrite(input_.old, std::move(release)))};
    step.undone = {SettingIs{input_.old.name, "min-replicas-to-write", input_.old.min_replicas}};
    step.opens_window = true;
}

void SwitchSteps::hold() {
    const std::string& old = input_.old.name;
    // If the pause runs out after the promotion, the missing replica keeps the old master from accepting writes.
    std::vector<Words> commands = require_all_replicas(input_.old);
    commands.push_back(pause_writes(options_.timeout));
    Step& step = add_step(plan_, "hold",
                          fmt::format("Pause all writes on {} for at most {} ms; if the promotion takes more than half "
                                      "of that time, writes are refused instead.",
                                      old, options_.timeout.count()),
                          old, send_to(old, std::move(commands)));
    step.before = {SameProcess{old, input_.old.run_id}, RoleIs{old, "master"}};
    // A resumed run has already replaced the pause with a fence.
    step.already = {WritesRefused{old}};
    open_window(step, true);
}

std::vector<Words> SwitchSteps::refuse_writes(bool pause) const {
    std::vector<Words> commands = changes::fence(input_.old);
    if (pause) commands.push_back(pause_writes(longest_pause()));
    return commands;
}

bool SwitchSteps::fenced_engine_pauses() const {
    return input_.old.can_pause && model::at_least(input_.old.version, "7.0") == false;
}

void SwitchSteps::detach_old_master() {
    const std::string &old = input_.old.name, &target = input_.target.name;
    const Condition detached = FollowsAddress{old, redis::parking_host, redis::parking_port};
    add_step(plan_, "catch-up", fmt::format("Wait until {} has received everything from {}.", target, old), target,
             CatchUp{old, target, options_.timeout.count(), true})
        .already = {detached};
    // Before 7.0 a demotion closes the replicas' connections, and drops what a PUBLISH or a script has just queued for
    // them. From 6.2 on the fence's pause prevents that. Before, the clients are closed, and WAIT lets the server send
    // what is queued: a replica acknowledges it sooner than a client can reconnect and write.
    std::vector<Words> commands;
    if (model::at_least(input_.old.version, "6.2") == false) commands = {close_normal_clients(), {"WAIT", "1", "100"}};
    commands.push_back(replicaof(redis::parking_host, redis::parking_port));
    Step& detach = add_step(
        plan_, "park", fmt::format("Demote {}: point it at an unused address until the new master is promoted.", old),
        old, send_to(old, std::move(commands)));
    detach.before = {SameProcess{old, input_.old.run_id}};
    detach.already = detach.after = {detached};
    detach.undo = {send_to(old, {{"REPLICAOF", "NO", "ONE"}})};
    detach.undone = {RoleIs{old, "master"}};
    add_step(
        plan_, "drain",
        fmt::format("Wait until {} has applied all writes up to the final offset; no new writes can arrive.", target),
        target, CatchUp{old, target, options_.timeout.count()});
}

void SwitchSteps::demote() {
    const std::string& old = input_.old.name;
    std::vector<Words> commands = follow_and_unfence(input_.old, replicaof(input_.target.host, input_.target.port));
    Step& step =
        add_step(plan_, "demote", fmt::format("Make {} a replica of the new master, and restore its settings.", old),
                 old, send_to(old, with_rewrite(input_.old, std::move(commands))));
    step.already = step.after = {Follows{old, input_.target.name, false},
                                 SettingIs{old, "min-replicas-to-write", input_.old.min_replicas}};
}

void SwitchSteps::hand_over() {
    const SwitchNode &old = input_.old, &target = input_.target;
    const bool by_default =
        options_.timeout <= SwitchOptions::default_timeout + round_trips_in_timeout * Millis(input_.round_trip_ms);
    HandOver over{old.name,
                  target.name,
                  target.listed_host,
                  target.listed_port,
                  (by_default ? longest_pause() : options_.timeout).count(),
                  second_probe()};
    over.pause_ms = longest_pause().count();
    over.is_within_instance = !input_.is_migration;
    // Most libraries reconnect silently if an idle connection is closed, but report a command that was in flight. A
    // client of the Sentinels or of a proxy would only return to the old master.
    const bool service_leads = !services_that_lead().empty() && !routes_after_promotion();
    over.closes_first = service_leads && input_.proxy_interval_ms == 0 && !input_.is_migration;
    if (!over.closes_first && (input_.watch || input_.proxy_interval_ms > 0)) over.drain_ms = drain_ms;
    if (input_.proxy_interval_ms > 0) over.proxy_ms = std::min(proxy_notices_ms, over.pause_ms / 2);
    over.after_promotion = repoint_before_close();
    if (input_.watch) {
        const NotifySentinels notice = sentinel_notice(*input_.watch, target);
        // The channel on the new master also reaches Sentinels that redisctl cannot. Each ignores its own hellos, so
        // two senders are needed.
        Send::To channel{target.name, {}};
        std::set<std::string> senders{""};
        for (const NotifySentinels::Hello& word : notice.words) {
            over.after_promotion.to.push_back({word.sentinel, hello_commands(notice, word)});
            if (channel.commands.size() < 2 && senders.insert(word.by_id).second)
                channel.commands.push_back(over.after_promotion.to.back().commands.front());
        }
        if (!channel.commands.empty()) over.after_promotion.to.push_back(std::move(channel));
    }
    const std::string why = fmt::format(
        "Pause writes on {} until {} has caught up, switch their roles, {}and disconnect the clients; the server "
        "aborts after {} ms. If the target stops responding, writes stay blocked until its role is known.",
        old.name, target.name, input_.watch ? "notify the Sentinels, " : "", over.timeout_ms);
    Step& step = add_step(plan_, "hand-over", why, old.name, std::move(over));
    step.before = {SameProcess{old.name, old.run_id}, SameProcess{target.name, target.run_id}};
    step.already = step.after = {RoleIs{target.name, "master"}};
    step.undo = {TakeBack{old.name, target.name, target.listed_host, target.listed_port},
                 send_to(old.name, {{"CLIENT", "UNPAUSE"}})};
    step.undone = {RoleIs{old.name, "master"}, HandsOver{old.name, false}};
    step.opens_window = step.commits = true;
    step.timeout_ms = options_.timeout.count() + 2'000;
}

std::vector<std::string> SwitchSteps::services_that_lead() const {
    std::vector<std::string> led = names_of_services();
    for (const MovedLabel& label : input_.labels) led.insert(led.end(), label.services.begin(), label.services.end());
    return led;
}

std::vector<std::string> SwitchSteps::names_of_services() const {
    std::vector<std::string> names;
    names.reserve(input_.services.size());
    for (const MovedService& service : input_.services) names.push_back(service.name);
    return names;
}

}  // namespace redisctl::failover
