#include "guard/repairs.h"

#include "attachment/attach.h"
#include "attachment/attach_task.h"
#include "attachment/loss_accounting.h"
#include "base/interrupt.h"
#include "base/reasons.h"
#include "base/text.h"
#include "changes/executor/clients/clients.h"
#include "changes/executor/clients/late_clients.h"
#include "changes/executor/clients/rerouting.h"
#include "changes/plan/steps.h"
#include "checks/check_names.h"
#include "guard/drain_response.h"
#include "guard/outage.h"
#include "guard/unattended.h"
#include "model/self_fence.h"
#include "observe/guard_record_format.h"
#include "redis/info_fields.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <string>
#include <utility>

namespace redisctl::guard {

namespace {

using changes::StepStatus;

constexpr const char* min_replicas_setting = "min-replicas-to-write";
// The guard names the node to keep, so `heal` reads the backlogs only to describe its plan.
constexpr changes::ReadLimits comparison_limits{.bytes = 1 << 20, .time = timing::request_timeout};

// The guard knows more about a loss than a change does. Writes count as discarded only with the save that has them.
void describe_discarded_writes(changes::OperationResult& result) {
    std::vector<std::string> losses;
    std::optional<int64_t> bytes = 0;
    for (const changes::DivergentWrites& one : result.report.readings.saved) {
        if (one.writes == 0) continue;
        losses.push_back(changes::describe_saved_writes(one));
        bytes = bytes && one.bytes ? std::optional(*bytes + *one.bytes) : std::nullopt;
    }
    result.lost_reason = fmt::to_string(fmt::join(losses, "; "));
    if (result.engine.empty()) result.lost_bytes = bytes;
}

// The target fell silent at that step. It may be a master, so it must be stopped before another node is promoted.
bool is_promotion_unconfirmed(const changes::Report& report) {
    return report.outcome == changes::Outcome::unknown && !report.steps.empty() && report.steps.back().id == "promote";
}

// For a master that cannot stay: if only a replica that saves nothing can take over, it does, with a warning. The first
// attempt is made without that override, which would also end the preference for replicas that persist.
Result<changes::Ended> move_despite_persistence(GuardIo& io, const NodeState& master, Unattended& observer,
                                                std::vector<std::string> overrides, const auto& move) {
    const char* const persistence = failover::check_names::persistence;
    Result<changes::Ended> ended = move(overrides);
    if (!observer.was_refused_by(persistence)) return ended;
    overrides.emplace_back(persistence);
    ended = move(overrides);
    if (!ended || !*ended || !(*ended)->report.committed) return ended;
    const std::string warning =
        fmt::format("the new master {} saves nothing to disk, so its restart would erase the data", (*ended)->to);
    io.messages().warn({ErrorCode::conflict, warning, fmt::format("{} could not remain the master", master.name),
                        Hint("doctor"), "MASTER_NOT_PERSISTENT"});
    io.publish_warning(master, "RedisctlMasterNotPersistent", warning);
    return ended;
}

}  // namespace

bool is_outdated_decision(const Error& error) {
    return error.reason == reasons::locked || error.reason == heal::outdated_choice_reason ||
           error.code == ErrorCode::interrupted;
}

Result<void> Repairs::perform(const Situation& situation, const Action& next) {
    return std::visit([&](const auto& one) { return run(situation, one); }, next);
}

void Repairs::report_done(const char* step, const std::string& node, const std::string& sentence) {
    log_.status.changes++;
    log_.notify({step, node, StepStatus::done, {}, {}}, sentence);
}

Result<void> Repairs::take_result(const InstanceState& state, const Result<changes::Ended>& ended,
                                  changes::ChangeObserver& observer) {
    TRY(ended);
    if (!*ended) return fail(ErrorCode::internal, "the change was not made");
    changes::OperationResult result = **ended;
    changes::Report& report = result.report;
    // The guard itself attaches the old master when it returns.
    std::erase_if(report.warnings, [](const Error& error) { return error.reason == reasons::old_master_away; });
    const NodeState* kept = state.node(result.to);
    if (report.changed) {
        if (kept != nullptr) saves_.note_older_copies(state, *kept);
        detachment_.forget();
        log_.status.changes++;
        describe_discarded_writes(result);
        (void)observer.part_ended(result);
    }
    const bool may_be_promoted = report.committed || (record_.outage_since && is_promotion_unconfirmed(report));
    if (kept != nullptr && may_be_promoted) record_promotion(record_, *kept);
    for (const changes::DivergentWrites& writes : report.readings.saved)
        account_for_divergent_writes(record_, writes, model::wall_clock_now());
    if (report.errors.empty()) return {};

    may_be_unfinished_ = true;
    // The hint of a refusal adds a flag to the guard's command, but no flag overrides the checks of its repairs.
    Error& error = report.errors.front();
    if (error.reason == "CHECK_FAILED" && result.command != "evacuate")
        error.hint = Hint(result.command == own_command ? "status" : "heal");
    return fail(std::move(error));
}

Result<void> Repairs::run(const Situation& situation, const action::Attach& attach) {
    const Attachment& target = attach.target;
    std::vector<changes::Words> unfence;
    if (model::is_fenced_master(*situation.state.node(target.node)))
        unfence = {
            changes::config_set(min_replicas_setting, std::to_string(record_.nodes[target.node].required_replicas))};
    const interrupt::Patience until_second_signal(2);
    const TimePoint began = SteadyClock::now();
    log_.notify({"attach", target.node, StepStatus::started, {}, {}}, "");
    const Result<changes::LinkState> link = guard::attach(io_.client(), situation.state, record_, target, unfence);

    std::optional<Error> error;
    if (!link)
        error = link.error();
    else if (*link != changes::LinkState::in_sync && *link != changes::LinkState::syncing)
        error = {ErrorCode::conflict, fmt::format("{} does not replicate from {}", target.node, record_.master),
                 "it was attached, but its link to the master is down", Hint("doctor"), changes::not_linked_reason};
    const char* before = target.was_master ? "came back as a second master" : "did not follow the master";
    const auto took = std::chrono::duration_cast<Micros>(SteadyClock::now() - began);
    log_.notify({"attach", target.node, error ? StepStatus::failed : StepStatus::done, took, error},
                fmt::format("{} {} and now replicates from {}", target.node, before, record_.master));
    if (link) {
        if (target.was_master) replaced_replids_[target.node] = situation.state.view_of(target.node)->replid;
        log_.status.changes++;
        io_.publish_change("guard attach", record_.master, target.node);
    }
    if (error) return fail(std::move(*error));
    return {};
}

Result<void> Repairs::run(const Situation& situation, const action::Detach& detach) {
    TRY_ASSIGN(const bool is_detached, detachment_.detach(io_.client(), situation.state, detach.replicas));
    if (is_detached)
        report_done(
            "detach", record_.master,
            fmt::format("detached {} until there is a master with the newest data", fmt::join(detach.replicas, ", ")));
    return {};
}

Result<void> Repairs::run(const Situation& situation, const action::Reattach&) {
    const std::vector<std::string> replicas = detachment_.undo(io_.client(), situation.state, record_);
    if (!replicas.empty())
        report_done("reattach", record_.master,
                    fmt::format("the API server does not respond, so no replica can be promoted; attached {} again",
                                fmt::join(replicas, ", ")));
    return {};
}

Result<void> Repairs::run(const Situation& situation, const action::Fence& fence) {
    changes::InstanceClient& client = io_.client();
    const changes::Ask read{fence.node,
                            {{"CONFIG", "GET", min_replicas_setting}, {"CONFIG", "GET", "min-replicas-max-lag"}}};
    TRY_ASSIGN(const auto settings, client.ask_one(read, timing::request_timeout));
    const std::optional<int64_t> minimum = parse_int(redis::config_get_value(settings.front()));
    if (minimum && minimum != redis::fencing_minimum) record_.nodes[fence.node].required_replicas = *minimum;
    record_.nodes[fence.node].is_lowered = true;

    // With a lag of 0, the minimum has no effect.
    if (redis::config_get_value(settings.back()) == "0")
        TRY(client.ask_one({fence.node, {changes::config_set("min-replicas-max-lag", "10")}}, timing::request_timeout));
    TRY(set_min_replicas(situation.state, fence.node, redis::fencing_minimum));
    (void)changes::close_connections(client, fence.node, &redis::ConnectedClient::is_application);
    report_done("fence", fence.node,
                fmt::format("{} came back as a second master; blocked its writes until its data is saved", fence.node));
    return {};
}

Result<void> Repairs::run(const Situation& situation, const action::Save& save) {
    return saves_.start(situation.state, save);
}

Result<void> Repairs::run(const Situation& situation, const action::FailOver& fail_over) {
    Unattended observer(io_, log_, situation, fail_over.fenced_in);
    failover::SwitchOptions options = failover_options(situation, fail_over, SteadyClock::now());
    return take_result(situation.state, io_.fail_over(own_command, std::move(options), observer), observer);
}

Result<void> Repairs::run(const Situation& situation, const action::DeletePod& deletion) {
    const NodeState& node = *situation.state.node(deletion.node);
    if (io_.client().ask_one({node.name, {{"PING"}}}, timing::ping_timeout))
        return fail(master_responds_error(node.name));
    TRY(io_.client().delete_pod(node.pod, node.uid, kube::Grace::shortest));
    detachment_.forget();
    report_done("delete-old-pod", node.name, fmt::format("deleted the pod {} to stop its process", node.pod));
    return {};
}

Result<void> Repairs::run(const Situation& situation, const action::Heal& request) {
    Unattended observer(io_, log_, situation, request.fenced_in);
    heal::HealRequest repair;
    repair.keep = request.keep;
    repair.decided_on = &situation.state;
    // On a worker that has just returned, that step waits for kube-proxy. FollowService does it later.
    repair.options.follows_service = false;
    repair.options.limits = comparison_limits;
    repair.options.postpones_saves = true;
    repair.options.saved = {request.saved.begin(), request.saved.end()};
    Result<changes::Ended> ended = io_.heal(repair, observer);
    for (const std::string& node : request.saved) {
        if (!ended || !*ended || !(*ended)->report.committed) break;
        replaced_replids_[node] = situation.state.view_of(node)->replid;
        if (const std::optional<changes::DivergentWrites> writes = saves_.writes_of(node))
            (*ended)->report.readings.saved.push_back(*writes);
    }
    TRY(take_result(situation.state, ended, observer));
    record_.has_abandoned_change = false;
    if (const NodeState* kept = situation.state.node(request.keep)) record_promotion(record_, *kept);
    return {};
}

Result<void> Repairs::run(const Situation& situation, const action::EndUnfinishedChange&) {
    Unattended observer(io_, log_, situation);
    TRY_ASSIGN(const Unfinished ended, io_.end_unfinished_change(observer));
    may_be_unfinished_ = ended != Unfinished::none;
    if (ended == Unfinished::abandoned) record_.has_abandoned_change = true;
    if (ended == Unfinished::resumed) log_.status.changes++;
    return {};
}

Result<void> Repairs::run(const Situation& situation, const action::RepairRoutes& repair) {
    const int64_t changes_before = log_.status.changes;
    Unattended observer(io_, log_, situation);
    Result<void> done = repair.by_labels ? take_result(situation.state, io_.sync_labels(observer), observer)
                                         : run(situation, action::Heal{record_.master, situation.state.name});
    if (log_.status.changes > changes_before) {
        count_route_repair(record_, model::wall_clock_now());
        return done;
    }
    TRY(done);
    return fail(Error{ErrorCode::conflict,
                      fmt::format("a Service or role label does not lead to the master {}", record_.master),
                      "redisctl cannot move it", Hint("services"), "MASTER_DISAGREEMENT"});
}

Result<void> Repairs::run(const Situation& situation, const action::FollowService& follow) {
    failover::follow_service(io_.client(), io_.messages(), situation.state, follow.replica, record_.master);
    return {};
}

Result<void> Repairs::set_min_replicas(const InstanceState& state, const std::string& node, int64_t value) {
    changes::Ask ask{node, {changes::config_set(min_replicas_setting, std::to_string(value))}};
    // A failover may have saved its lower value.
    const bool is_lasting = value > 0 && value != redis::fencing_minimum;
    if (is_lasting && state.config_stays() && !state.view_of(node)->config_file.empty())
        ask.requests.push_back({"CONFIG", "REWRITE"});
    TRY_ASSIGN(const auto replies, io_.client().ask_one(ask, timing::request_timeout));
    if (!replies.front().is_error()) return {};
    return fail(ErrorCode::server, fmt::format("min-replicas-to-write could not be set to {} on {}", value, node),
                replies.front().text, Hint("config set", min_replicas_setting, value, "--node", node));
}

// The Lease must say so first: a successor must neither rely on that fence nor forget to restore it.
Result<void> Repairs::run(const Situation& situation, const action::SuspendFence& suspend) {
    model::RecordedNode& entry = record_.nodes[suspend.node];
    entry.fence = {};
    entry.is_lowered = true;
    const std::string text = observe::guard_record_text(record_);
    io_.lease().store_now(text);
    TRY_ASSIGN(const std::string stored, io_.lease().read_record());
    if (stored != text)
        return fail(ErrorCode::conflict, fmt::format("the self-fence of {} was not suspended", suspend.node),
                    "the guard could not record that on its Lease", Hint("status"));
    TRY(set_min_replicas(situation.state, suspend.node, 0));
    report_done("lower-min-replicas", suspend.node,
                fmt::format("set min-replicas-to-write 0 on {} until a replica is in sync with it", suspend.node));
    return {};
}

Result<void> Repairs::run(const Situation& situation, const action::RestoreMinimum& restore) {
    TRY(set_min_replicas(situation.state, restore.node, restore.value));
    report_done("restore-min-replicas", restore.node,
                fmt::format("restored min-replicas-to-write {} on {}", restore.value, restore.node));
    return {};
}

Result<changes::Ended> Repairs::switch_master(const Situation& situation, failover::SwitchOptions options,
                                              changes::ChangeObserver& observer) {
    options.planned_only = true;
    options.left_out = second_masters(situation.state, record_);
    for (const auto& [node, replid] : replaced_replids_) options.saved_replids.insert(replid);
    return io_.fail_over("switchover", std::move(options), observer);
}

// A refusal is no alarm of its own: GUARD_CANNOT_FENCE or WRITES_REFUSED reports the problem.
Result<void> Repairs::run(const Situation& situation, const action::MoveMaster& move) {
    const InstanceState& state = situation.state;
    failover::SwitchOptions options;
    options.from = record_.master;
    options.overrides = {"drift"};
    bool has_target = false;
    for (const NodeState& node : state.nodes) {
        if (!node.is_replica()) continue;
        const bool is_target = std::ranges::count(move.targets, node.name) > 0 && io_.drain_sign_of(node) == "";
        if (!is_target) options.avoid.push_back(node.name);
        has_target = has_target || is_target;
    }
    if (!has_target) return {};

    const bool cannot_save = move.cause == action::MoveMaster::Cause::cannot_save;
    const char* cause = cannot_save ? "cannot save its data" : "shares its Kubernetes node with a replica";
    log_.notify({"move-master", record_.master, StepStatus::started, {}, {}},
                fmt::format("{} {}; moving the master", record_.master, cause));
    Unattended observer(io_, log_, situation);
    Result<void> moved = take_result(state, switch_master(situation, std::move(options), observer), observer);
    if (moved || is_outdated_decision(moved.error())) return moved;
    io_.messages().note(fmt::format("the master was not moved: {} ({})", moved.error().message, moved.error().cause));
    return {};
}

Result<void> Repairs::run(const Situation& situation, const action::Evacuate& evacuate) {
    const NodeState& master = *situation.state.node(evacuate.master);
    if (evacuation_failure_.empty())
        log_.notify({"evacuate", master.name, StepStatus::started, {}, {}},
                    printable(fmt::format("{}; moving the master away from {}", evacuate.cause, master.name)));
    // The same drain may be stopping the guard.
    const interrupt::Deferral until_it_has_ended;
    Unattended observer(io_, log_, situation);
    observer.is_quiet = true;
    const auto move = [&](const std::vector<std::string>& overrides) {
        if (!evacuate.is_hand_over) return io_.evacuate(drain::evacuation_options(master, overrides), observer);
        return switch_master(situation, drain::hand_over_options(evacuate, overrides), observer);
    };
    const Result<changes::Ended> ended = move_despite_persistence(io_, master, observer, options_.overrides, move);
    Result<void> moved = take_result(situation.state, ended, observer);
    if (moved) {
        evacuation_failure_.clear();
        log_.notify({"evacuate", (*ended)->to, StepStatus::done, {}, {}},
                    fmt::format("the master has left {} on {}", master.name, master.k8s_node));
    } else if (const Error& why = moved.error(); std::exchange(evacuation_failure_, why.message) != why.message) {
        io_.publish_warning(
            master, "RedisctlEvacuationFailed",
            fmt::format("the guard cannot move the master off {}: {} ({})", master.k8s_node, why.message, why.cause));
    }
    return moved;
}

Result<void> Repairs::run(const Situation&, const action::RefreshEndpoints& refresh) {
    for (const std::string& service : refresh.services) {
        TRY(changes::refresh_endpoints(io_.client(), service));
        log_.notify(
            {"refresh-endpoints", service, StepStatus::done, {}, {}},
            fmt::format("the endpoints of Service {} do not follow its selector; asked Kubernetes to update them",
                        service));
    }
    return {};
}

// A failure is no alarm: WRITES_TO_REPLICA follows if the clients stay.
Result<void> Repairs::run(const Situation& situation, const action::Disconnect& disconnect) {
    const char* role = situation.state.node(disconnect.node)->is_master() ? "fenced master" : "replica";
    if (changes::close_writers(io_.client(), disconnect.node, false))
        log_.notify({"disconnect", disconnect.node, StepStatus::done, {}, {}},
                    fmt::format("disconnected the clients that write to the {} {}", role, disconnect.node));
    return {};
}

}  // namespace redisctl::guard
