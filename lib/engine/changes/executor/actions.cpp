#include "changes/executor/actions.h"

#include "base/interrupt.h"
#include "base/reasons.h"
#include "changes/executor/clients/disconnection.h"
#include "changes/executor/clients/late_clients.h"
#include "changes/executor/clients/rerouting.h"
#include "changes/executor/conditions.h"
#include "changes/executor/divergent_writes.h"
#include "changes/executor/passwords.h"
#include "changes/executor/protection_actions.h"
#include "changes/executor/replication_login.h"
#include "changes/executor/script_patch.h"
#include "changes/executor/switch_record.h"
#include "changes/plan/selector_patch.h"
#include "kube/changes.h"
#include "net/endpoint.h"
#include "redis/reply_error.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

namespace redisctl::changes {

namespace {

constexpr Millis action_timeout{3'000}, action_poll_interval{100};
constexpr Millis promotion_precheck_timeout{250}, resync_busy_timeout{60'000};

// Marks a connection error as UNCERTAIN if the request may have reached the server.
Error with_uncertainty(Error error) {
    if (!may_have_arrived(error)) return error;
    error.reason = reasons::uncertain;
    if (error.hint.empty()) error.hint = Hint("resume");
    return error;
}

Error at_node(const std::string& node, Error error) {
    error.message = fmt::format("{}: {}", node, error.message);
    return error;
}

// A short pause of all clients only avoids a race. After a temporary setting, CONFIG REWRITE only cleans up, and a
// read-only file has never held that setting.
bool may_be_refused(const std::vector<Words>& commands, size_t index) {
    const Words& command = commands[index];
    if (command.size() == 3 && command[0] == "CLIENT" && command[1] == "PAUSE") return true;
    if (command != Words{"CONFIG", "REWRITE"}) return false;
    return std::ranges::any_of(commands, [](const Words& words) {
        return words.size() == 4 && words[1] == "SET" && std::ranges::count(temporary_setting_names(), words[2]) > 0;
    });
}

// A Sentinel that cannot write its file has made the change all the same (redis src/sentinel.c
// sentinelFlushConfigAndReply). Undoing it would send clients to the wrong node again.
bool is_applied_but_not_saved(const redis::Value& reply) {
    return reply.text.starts_with("ERR Failed to save config file");
}

// A Sentinel does not report whether it has an ACL file, so it is sent ACL SAVE in any case.
bool has_no_acl_file(const redis::Value& reply) {
    return reply.text.find("not configured to use an ACL file") != std::string::npos;
}

class Performer {
  public:
    Performer(InstanceClient& client, Readings& readings, const Reverify& reverify)
        : client_(client), readings_(readings), reverify_(reverify) {}

    // The executor waits for the step's postconditions.
    Result<void> operator()(const Wait&) { return {}; }

    Result<void> operator()(const Send& send) {
        std::vector<Ask> asks;
        asks.reserve(send.to.size());
        for (const Send::To& to : send.to)
            asks.push_back(completed_disconnection({to.node, to.commands}, readings_.disconnection));
        const std::vector<Answer> answers = client_.ask(asks, Deadline::after(action_timeout));
        std::optional<Error> worst;
        std::string not_saved;
        for (size_t i = 0; i < answers.size(); i++) {
            count_closed(asks[i], answers[i], readings_.disconnection);
            if (!answers[i]) {
                worst = at_node(asks[i].node, with_uncertainty(answers[i].error()));
                continue;
            }
            for (size_t c = 0; c < answers[i]->size(); c++) {
                const redis::Value* reply = &(*answers[i])[c];
                // EXEC carries the errors of its commands inside.
                const auto inner = std::ranges::find_if(reply->elements, &redis::Value::is_error);
                if (inner != reply->elements.end()) reply = &*inner;
                if (!reply->is_error() || may_be_refused(asks[i].requests, c) || has_no_acl_file(*reply)) continue;
                if (is_applied_but_not_saved(*reply)) {
                    readings_.unsaved_sentinels.insert(asks[i].node);
                    continue;
                }
                Error error = redis::reply_error(*reply, asks[i].requests[c].front());
                if (asks[i].requests[c] == Words{"CONFIG", "REWRITE"}) {
                    not_saved += (not_saved.empty() ? "" : ", ") + asks[i].node;
                    if (worst && worst->reason != not_saved_reason) continue;
                    worst = Error{error.code,
                                  fmt::format("CONFIG REWRITE failed on {} ({}), so the change will be lost on restart",
                                              not_saved, error.cause),
                                  error.cause,
                                  "make the configuration file and its directory writable, then: " +
                                      Hint("cli", "--all-nodes", "--", "CONFIG", "REWRITE"),
                                  not_saved_reason};
                } else if (!worst) {
                    worst = at_node(asks[i].node, std::move(error));
                }
            }
        }
        if (worst) return fail(std::move(*worst));
        return {};
    }

    Result<void> operator()(const HandOver& over) { return hand_over(client_, over, readings_); }

    Result<void> operator()(const SentinelFailover& failover) {
        return sentinel_failover(client_, failover, readings_);
    }

    Result<void> operator()(const SentinelsAgree& agree) {
        NotifySentinels notification{
            {}, agree.master, agree.node, 0, false, SentinelsAgree::tries * agree.timeout_ms, agree.addresses};
        for (const std::string& sentinel : agree.sentinels) notification.words.emplace_back().sentinel = sentinel;
        return notify_sentinels(client_, std::move(notification));
    }

    Result<void> operator()(const CloseClients& close) {
        const Millis delay = time_until_routes_settle(readings_.routes) + Millis(close.after_ms);
        if (close.repeat_ms > 0) return close_late_clients(client_, close, delay, readings_);
        TRY(client_.pause(delay));
        return close_applications(client_, close.node, readings_.disconnection);
    }

    Result<void> operator()(const NotifySentinels& notification) {
        return notify_sentinels(client_, notification, reverify_);
    }

    Result<void> operator()(const TakeBack& back) { return take_back(client_, back); }

    Result<void> operator()(const Promote& promote) {
        // Writes are refused at this point. A node that hangs now must not receive its promotion later, after clients
        // have returned to the old master.
        if (readings_.window_opened) {
            if (const Answer role = client_.ask_one({promote.node, {{"ROLE"}}}, promotion_precheck_timeout); !role)
                return fail(ErrorCode::timeout,
                            fmt::format("{} was not promoted because it is not responding", promote.node),
                            role.error().message, Hint("status"));
        }
        readings_.last_blocked = SteadyClock::now();
        Ask ask{promote.node, {{"REPLICAOF", "NO", "ONE"}}};
        if (!promote.probe_key.empty()) ask.requests.push_back(probe_words(promote.probe_key));
        TRY_ASSIGN(const auto replies, send_change(ask));
        if (replies.front().is_error()) return fail(redis::reply_error(replies.front(), "REPLICAOF"));
        const bool written = replies.size() > 1 && !replies[1].is_error();
        if (written && !readings_.first_write) readings_.first_write = SteadyClock::now();
        return {};
    }

    Result<void> operator()(const CatchUp& catch_up) {
        const Deadline deadline = window_deadline(Millis(catch_up.timeout_ms));
        const std::vector<std::string> nodes{catch_up.master, catch_up.replica};
        std::optional<int64_t> before, gap;
        for (bool extended = false;;) {
            // The poll that confirms equal offsets needs time for its answer.
            const Millis shortest = before ? promotion_precheck_timeout : Millis(0);
            const auto views = look_at(client_, nodes, Deadline::after(std::max(deadline.left(), shortest)));
            const Result<redis::NodeView>& master = views.at(catch_up.master);
            const Result<redis::NodeView>& replica = views.at(catch_up.replica);
            if (master && replica && master->replid == replica->replid && master->master_offset &&
                replica->applied_offset) {
                gap = *master->master_offset - *replica->applied_offset;
                if (*gap <= 0 && catch_up.once) return {};
                if (*gap == 0 && before == master->master_offset) {
                    readings_.final_offset = before;
                    readings_.fenced_at_reading = readings_.window_opened.has_value();
                    return {};
                }
                before = *gap == 0 ? master->master_offset : std::nullopt;
                // A detached master writes nothing that a delay could reveal, and clients are waiting.
                if (before && redis::is_parked(*master) && !deadline.passed()) continue;
            } else {
                before.reset();
            }
            // Equal offsets get their second poll, even after the deadline.
            if (deadline.passed() && (!before || std::exchange(extended, true))) break;
            (void)client_.pause(Millis(1));
        }
        return fail(ErrorCode::timeout,
                    fmt::format("{} did not catch up within {} ms", catch_up.replica, catch_up.timeout_ms),
                    gap ? fmt::format("it is {} bytes behind", *gap) : "the master or the replica is not responding",
                    Hint("replication-info"));
    }

    // Any action that the plan translates to a merge patch.
    template <class T>
    requires requires(const T& action) { merge_patch_of(action); }
    Result<void> operator()(const T& action) { return client_.merge_patch(merge_patch_of(action)); }

    Result<void> operator()(const AwaitFullSync& copy) {
        Deadline silent_until = Deadline::after(Millis(copy.silent_ms)),
                 busy_until = Deadline::after(resync_busy_timeout);
        for (;;) {
            const auto views = look_at(client_, {&copy.node, 1}, Deadline::after(action_timeout));
            const Result<redis::NodeView>& replica = views.at(copy.node);
            if (replica && replica->link_up == true) return {};
            if (replica) busy_until = Deadline::after(resync_busy_timeout);
            // A replica that is loading the RDB may be too busy to answer.
            const bool syncing = replica ? replica->is_resyncing || replica->awaits_rdb || replica->loading == true
                                         : replica.error().code == ErrorCode::timeout && !busy_until.passed();
            if (syncing) silent_until = Deadline::after(Millis(copy.silent_ms));
            if (silent_until.passed() && !replica) return fail(replica.error());
            if (silent_until.passed())
                return fail(ErrorCode::unreachable, fmt::format("the transfer to {} has stopped", copy.node), {},
                            Hint("status"));
            // A resync can take hours, so the first Ctrl-C stops it and the change is undone.
            if (interrupt::count() > 0)
                return fail(ErrorCode::interrupted,
                            fmt::format("stopped before {} had finished its full resync", copy.node));
            TRY(client_.pause(action_poll_interval));
        }
    }

    Result<void> operator()(const PatchSelector& patch) {
        const auto replace = [&](const auto& expected) {
            const PatchSelector checked{patch.service, expected, patch.to, patch.target_port};
            return client_.patch(ObjectKind::service, patch.service, patch_operations(checked));
        };
        Result<void> done = replace(patch.from);
        // A client-side apply adds its selector to the one that an undo expects, and the result selects no pod.
        auto merged = patch.to;
        merged.insert(patch.from.begin(), patch.from.end());
        const bool may_be_merged = !done && done.error().reason == reasons::patch_test && merged != patch.to;
        return may_be_merged ? replace(merged) : done;
    }

    Result<void> operator()(const AwaitEndpoints& wait) { return await_route(client_, wait, readings_); }

    Result<void> operator()(const PatchScripts& patch) { return patch_scripts(client_, patch); }

    Result<void> operator()(const PatchLabel& patch) {
        const std::string path = kube::json_pointer({"metadata", "labels", patch.key});
        std::vector<kube::PatchOp> ops;
        if (!patch.from.empty()) ops.push_back({"test", path, kube::json_text(patch.from)});
        if (patch.to.empty())
            ops.push_back({"remove", path, ""});
        else
            ops.push_back({"add", path, kube::json_text(patch.to)});
        return client_.patch(ObjectKind::pod, patch.pod, ops);
    }

    Result<void> operator()(const Annotate& annotate) { return client_.annotate(annotate.service, annotate.values); }

    Result<void> operator()(const WriteProbe& probe) {
        const Deadline deadline = Deadline::after(Millis(probe.timeout_ms));
        Ask ask{probe.node, {probe_words(probe.key)}};
        if (probe.replicas > 0)
            ask.requests.push_back({"WAIT", std::to_string(probe.replicas), std::to_string(probe.timeout_ms / 2)});
        for (;;) {
            const Answer answer = client_.ask_one(ask, deadline);
            Error error = answer ? Error{} : answer.error();
            if (answer && !answer->front().is_error()) {
                if (readings_.window_opened && !readings_.first_write) readings_.first_write = SteadyClock::now();
                if (probe.replicas == 0 || (*answer)[1].integer >= probe.replicas) return {};
                error = {
                    ErrorCode::timeout, fmt::format("a write on {} did not reach a replica", probe.node),
                    fmt::format("only {} of {} replicas acknowledged the write", (*answer)[1].integer, probe.replicas),
                    Hint("replication-info"), ""};
            } else if (answer) {
                error = redis::reply_error(answer->front(), "SET");
                // A master that refuses all writes has none to lose, and is a common reason for a switch.
                if (probe.replicas > 0 && (error.reason == reasons::misconf || error.reason == reasons::oom)) return {};
            }
            if (deadline.passed()) return fail(std::move(error));
            TRY(client_.pause(Millis(5)));
        }
    }

    Result<void> operator()(const ServiceProbe& probe) {
        TRY_ASSIGN(const net::HostPort address, net::parse_host_port(probe.address, 0));
        const Deadline deadline = Deadline::after(Millis(probe.timeout_ms));
        for (;;) {
            // A connection that kube-proxy has sent to a dead machine stays there, so only a new one can succeed.
            const Deadline attempt = deadline.earlier(Deadline::after(Millis(1'000)));
            const Answer written = client_.ask_through(address, {probe.node, {probe_words(probe.key)}}, attempt);
            const Answer found = client_.ask_one({probe.node, {{"EXISTS", probe.key}}}, deadline);
            if (written && found && found->front().integer == 1) return {};
            if (!found && is_node_unreachable(found.error())) return fail(found.error());
            if (deadline.passed())
                return fail(ErrorCode::conflict,
                            fmt::format("a write through Service {} did not reach {}", probe.service, probe.node),
                            !written                      ? written.error().message
                            : written->front().is_error() ? written->front().text
                                                          : "another node accepted it",
                            Hint("status"));
            TRY(client_.pause(Millis(50)));
        }
    }

    Result<void> operator()(const DeletePod& pod) {
        return client_.delete_pod(pod.pod, pod.uid, kube::Grace::shortest);
    }

    Result<void> operator()(const ReplacePod& replacement) { return replace_pod(client_, replacement); }

    Result<void> operator()(const SetIsolation& isolation) { return set_isolation(client_, isolation); }

    Result<void> operator()(const RecordPromotion& promotion) { return record_promotion(client_, promotion); }

    Result<void> operator()(const SaveDivergentWrites& save) {
        Result<DivergentWrites> unshared = save_divergent_writes(client_, save);
        if (unshared) {
            readings_.saved.push_back(std::move(*unshared));
            return {};
        }
        Error& error = unshared.error();
        if (save.must || error.code == ErrorCode::interrupted) {
            error.message = fmt::format("cannot save the writes that exist only on {}: {}", save.node, error.message);
            if (error.hint.empty()) error.hint = fmt::format("to discard them: --discard {}", save.node);
            return fail(std::move(error));
        }
        DivergentWrites& lost = readings_.saved.emplace_back(DivergentWrites{save.node, save.versus});
        lost.reason = error.cause.empty() ? error.message : fmt::format("{}: {}", error.message, error.cause);
        return {};
    }

    // One round trip, because the Sentinel monitors nothing between REMOVE and MONITOR.
    Result<void> operator()(const Monitor& monitor) {
        Ask ask{monitor.node, monitor_words(monitor)};
        if (!monitor.auth_of.empty()) {
            TRY_ASSIGN(const std::optional<redis::Login> login, login_for_sentinels(client_, monitor.auth_of));
            if (login && !login->user.empty())
                ask.requests.push_back({"SENTINEL", "SET", monitor.master, "auth-user", login->user});
            if (login && !login->password.empty())
                ask.requests.push_back(
                    {"SENTINEL", "SET", monitor.master, "auth-pass", std::string(login->password.reveal())});
        }
        TRY_ASSIGN(const auto replies, send_change(ask));
        // REMOVE may fail: the Sentinel then did not monitor that name. MONITOR may repeat an attempt that timed out;
        // the step's postcondition checks the address.
        for (size_t i = monitor.forget.size(); i < replies.size(); i++)
            if (is_applied_but_not_saved(replies[i]))
                readings_.unsaved_sentinels.insert(monitor.node);
            else if (replies[i].is_error() && !replies[i].text.starts_with("ERR Duplicate"))
                return fail(at_node(monitor.node, redis::reply_error(replies[i], "SENTINEL " + ask.requests[i][1])));
        return {};
    }

    Result<void> operator()(const LogInAs& login) {
        TRY_ASSIGN(const auto credentials, login.of.empty() ? std::nullopt : client_.login(login.of));
        return set_login(login.node, credentials.value_or(redis::Login()));
    }

    Result<void> operator()(const CopyReplicationLogin& copy) {
        const Result<std::optional<redis::Login>> login = read_replication_login(client_, copy.from);
        if (!login) return fail(at_node(copy.from, login.error()));
        if (!*login)
            return fail(ErrorCode::conflict, fmt::format("{} no longer has a masterauth", copy.from), {},
                        Hint("doctor"));
        return set_login(copy.node, **login);
    }

    Result<void> operator()(const KeepPassword& keep) { return client_.keep_password(keep); }

    Result<void> operator()(const SendPassword& send) {
        TRY_ASSIGN(const Send filled, with_password(client_, send));
        return (*this)(filled);
    }

    Result<void> operator()(const CopyUsers& copy) {
        TRY_ASSIGN(const Send filled, with_rules(client_, copy, Deadline::after(action_timeout)));
        return (*this)(filled);
    }

    Result<void> operator()(const WatchLogins& watch) { return watch_logins(client_, watch); }

    Result<void> operator()(const CopyKeys& copy) { return client_.copy_keys(copy); }

  private:
    Result<void> set_login(const std::string& node, const redis::Login& login) {
        const Result<void> done = set_replication_login(client_, node, login);
        if (done) return {};
        const Error& error = done.error();
        const bool is_unanswered = error.code == ErrorCode::timeout || error.code == ErrorCode::unreachable;
        return fail(at_node(node, is_unanswered ? with_uncertainty(error) : error));
    }

    Answer send_change(const Ask& ask) {
        Answer answer = client_.ask_one(ask, action_timeout);
        if (!answer) return fail(with_uncertainty(answer.error()));
        return answer;
    }

    // While writes are refused, the timeout counts from the start of the outage.
    Deadline window_deadline(Millis timeout) const {
        if (!readings_.window_opened) return Deadline::after(timeout);
        return Deadline(std::max(*readings_.window_opened + timeout, SteadyClock::now() + action_poll_interval));
    }

    InstanceClient& client_;
    Readings& readings_;
    const Reverify& reverify_;
};

}  // namespace

Error uncertain_error(std::string message, std::string cause) {
    return {ErrorCode::timeout, std::move(message), std::move(cause), Hint("resume"), reasons::uncertain};
}

void probe_first_write(InstanceClient& client, const std::string& node, const std::string& key, Readings& readings) {
    if (key.empty() || readings.first_write) return;
    const Answer answer = client.ask_one({node, {probe_words(key)}}, promotion_precheck_timeout);
    if (answer && !answer->front().is_error()) readings.first_write = SteadyClock::now();
}

bool may_have_arrived(const Error& error) {
    const bool refused = error.code == ErrorCode::unreachable && error.reason.empty();
    return !refused && error.reason != reasons::connect_timeout && error.reason != reasons::not_running;
}

bool is_node_unreachable(const Error& error) {
    return !error.in_tunnel && !may_have_arrived(error);
}

Result<void> perform(InstanceClient& client, const Action& action, Readings& readings, const Reverify& reverify) {
    return std::visit(Performer(client, readings, reverify), action);
}

}  // namespace redisctl::changes
