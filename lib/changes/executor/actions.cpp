#include "changes/executor/actions.h"

#include "base/interrupt.h"
#include "base/reasons.h"
#include "changes/executor/clients.h"
#include "changes/executor/conditions.h"
#include "changes/executor/divergent_writes.h"
#include "changes/executor/passwords.h"
#include "changes/executor/sentinel_login.h"
#include "changes/executor/switch_record.h"
#include "net/endpoint.h"
#include "redis/reply_error.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <utility>

namespace redisctl::changes {

namespace {

constexpr Millis action_answered_in{3'000}, one_look{100};
constexpr Millis promoted_at_once{250}, busy_at_most{60'000};

Error unsure(Error error) {
    error.reason = uncertain;
    if (error.hint.empty()) error.hint = "redisctl resume";
    return error;
}

std::string pointer_part(std::string text) {
    std::string escaped;
    for (const char c : text) escaped += c == '~' ? "~0" : c == '/' ? "~1" : std::string(1, c);
    return escaped;
}

std::string json_text(const std::map<std::string, std::string>& values) {
    return nlohmann::json(values).dump();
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

class Performer {
  public:
    Performer(InstanceClient& world, Readings& readings) : world_(world), readings_(readings) {}

    // The conditions behind it are awaited by who runs the step.
    Result<void> operator()(const Wait&) { return {}; }

    Result<void> operator()(const Send& send) {
        std::vector<Ask> asks;
        for (const Send::To& to : send.to) asks.push_back({to.node, to.commands});
        const std::vector<Answer> answers = world_.ask(asks, Deadline::after(action_answered_in));
        std::optional<Error> worst;
        for (size_t i = 0; i < answers.size(); i++) {
            if (!answers[i]) {
                worst = may_have_arrived(answers[i].error()) ? unsure(answers[i].error()) : answers[i].error();
                worst->message = fmt::format("{}: {}", send.to[i].node, worst->message);
                continue;
            }
            for (size_t c = 0; c < answers[i]->size(); c++) {
                const redis::Value* reply = &(*answers[i])[c];
                // EXEC carries the errors of its commands inside.
                const auto inner = std::find_if(reply->elements.begin(), reply->elements.end(),
                                                [](const redis::Value& one) { return one.is_error(); });
                if (inner != reply->elements.end()) reply = &*inner;
                if (!reply->is_error() || worst || may_be_refused(send.to[i].commands, c)) continue;
                worst = redis::reply_error(*reply, send.to[i].commands[c].front());
                worst->message = fmt::format("{}: {}", send.to[i].node, worst->message);
            }
        }
        if (worst) return fail(std::move(*worst));
        return {};
    }

    Result<void> operator()(const HandOver& over) { return hand_over(world_, over, readings_); }

    Result<void> operator()(const SentinelFailover& failover) { return sentinel_failover(world_, failover, readings_); }

    Result<void> operator()(const SentinelsAgree& agree) {
        TellSentinels tell{
            {}, agree.master, agree.node, 0, false, SentinelsAgree::tries * agree.patience_ms, agree.addresses};
        for (const std::string& sentinel : agree.sentinels) tell.words.emplace_back().sentinel = sentinel;
        return tell_sentinels(world_, std::move(tell));
    }

    Result<void> operator()(const CloseClients& close) {
        TRY(world_.pause(Millis(close.after_ms)));
        return close_connections(world_, close.node, &redis::ConnectedClient::is_application);
    }

    Result<void> operator()(const TellSentinels& tell) { return tell_sentinels(world_, tell); }

    Result<void> operator()(const TakeBack& back) { return take_back(world_, back); }

    Result<void> operator()(const Promote& promote) {
        // Writers are refused: one that hangs at this moment must not hear of its promotion when they write to the old
        // master again.
        if (readings_.window_opened) {
            const Ask question{promote.node, {{"ROLE"}}};
            const std::vector<Answer> there = world_.ask(std::span(&question, 1), Deadline::after(promoted_at_once));
            if (!there[0])
                return fail(ErrorCode::timeout, fmt::format("{} does not answer, and was not promoted", promote.node),
                            there[0].error().message, "redisctl status");
        }
        readings_.last_blocked = SteadyClock::now();
        Ask ask{promote.node, {{"REPLICAOF", "NO", "ONE"}}};
        if (!promote.probe_key.empty()) ask.requests.push_back(probe_words(promote.probe_key));
        const std::vector<Answer> answers = world_.ask(std::span(&ask, 1), Deadline::after(action_answered_in));
        if (!answers[0])
            return fail(may_have_arrived(answers[0].error()) ? unsure(answers[0].error()) : answers[0].error());
        const redis::Value& reply = answers[0]->front();
        if (reply.is_error()) return fail(redis::reply_error(reply, "REPLICAOF"));
        const bool written = answers[0]->size() > 1 && !(*answers[0])[1].is_error();
        if (written && !readings_.first_write) readings_.first_write = SteadyClock::now();
        return {};
    }

    // Where writers are refused meanwhile the time runs since then, whatever else it was needed for.
    Deadline limit_of(Millis timeout) const {
        if (!readings_.window_opened) return Deadline::after(timeout);
        return Deadline(std::max(*readings_.window_opened + timeout, SteadyClock::now() + one_look));
    }

    Result<void> operator()(const CatchUp& catch_up) {
        const Deadline deadline = limit_of(Millis(catch_up.timeout_ms));
        const std::vector<std::string> nodes{catch_up.master, catch_up.replica};
        std::optional<int64_t> before, gap;
        for (bool extended = false;;) {
            const auto views = look_at(world_, nodes, deadline);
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
                // Parked, it writes nothing that a pause could bring to light; and writers wait.
                if (before && redis::is_parked(*master) && !deadline.passed()) continue;
            } else {
                before.reset();
            }
            // Equal offsets get their second reading, however late it is.
            if (deadline.passed() && (!before || std::exchange(extended, true))) break;
            (void)world_.pause(Millis(1));
        }
        return fail(ErrorCode::timeout,
                    fmt::format("{} did not catch up within {} ms", catch_up.replica, catch_up.timeout_ms),
                    gap ? fmt::format("{} bytes are missing", *gap) : "one of the two nodes does not answer",
                    "redisctl replica-lag");
    }

    Result<void> operator()(const LeadOperator& lead) { return world_.lead_operator(lead); }

    Result<void> operator()(const AwaitCopy& copy) {
        const std::vector<std::string> nodes{copy.node};
        Deadline silent_until = Deadline::after(Millis(copy.silent_ms)), busy_until = Deadline::after(busy_at_most);
        for (;;) {
            const auto views = look_at(world_, nodes, Deadline::after(action_answered_in));
            const Result<redis::NodeView>& replica = views.at(copy.node);
            if (replica && replica->link_up == true) return {};
            if (replica) busy_until = Deadline::after(busy_at_most);
            // One that loads what it has got may be too busy to answer.
            const bool at_it = replica ? replica->sync_in_progress == true || replica->loading == true
                                       : replica.error().code == ErrorCode::timeout && !busy_until.passed();
            if (at_it) silent_until = Deadline::after(Millis(copy.silent_ms));
            if (silent_until.passed() && !replica) return fail(replica.error());
            if (silent_until.passed())
                return fail(ErrorCode::unreachable, fmt::format("nobody sends {} the data any more", copy.node), {},
                            "redisctl status");
            // It can take hours: the first Ctrl-C ends it, and all is undone.
            if (interrupt::count() > 0)
                return fail(ErrorCode::interrupted, fmt::format("stopped before {} had all data", copy.node));
            TRY(world_.pause(one_look));
        }
    }

    Result<void> operator()(const PatchSelector& patch) {
        return world_.patch(
            ObjectKind::service, patch.service,
            {{"test", "/spec/selector", json_text(patch.from)}, {"replace", "/spec/selector", json_text(patch.to)}});
    }

    Result<void> operator()(const AwaitEndpoints& wait) {
        const auto leads_there = [&](const std::vector<kube::EndpointSlice>& slices) {
            bool there = false;
            for (const kube::EndpointSlice& slice : slices)
                for (const kube::Endpoint& endpoint : slice.endpoints) {
                    if (!endpoint.ready) continue;
                    if (endpoint.pod != wait.pod) return false;
                    there = true;
                }
            return there;
        };
        TRY(world_.await_endpoints(wait.service, leads_there, Deadline::after(endpoints_in)));
        return wait.settle_ms > 0 ? world_.pause(Millis(wait.settle_ms)) : Result<void>{};
    }

    Result<void> operator()(const PatchLabel& patch) {
        const std::string path = "/metadata/labels/" + pointer_part(patch.key);
        std::vector<PatchOp> ops;
        if (!patch.from.empty()) ops.push_back({"test", path, nlohmann::json(patch.from).dump()});
        if (patch.to.empty())
            ops.push_back({"remove", path, ""});
        else
            ops.push_back({"add", path, nlohmann::json(patch.to).dump()});
        return world_.patch(ObjectKind::pod, patch.pod, ops);
    }

    Result<void> operator()(const Annotate& annotate) { return world_.annotate(annotate.service, annotate.values); }

    Result<void> operator()(const WriteProbe& probe) {
        const Deadline deadline = Deadline::after(Millis(probe.timeout_ms));
        Ask ask{probe.node, {probe_words(probe.key)}};
        if (probe.replicas > 0)
            ask.requests.push_back({"WAIT", std::to_string(probe.replicas), std::to_string(probe.timeout_ms / 2)});
        for (;;) {
            const std::vector<Answer> answers = world_.ask(std::span(&ask, 1), deadline);
            Error error = answers[0] ? Error{} : answers[0].error();
            if (answers[0] && !answers[0]->front().is_error()) {
                if (readings_.window_opened && !readings_.first_write) readings_.first_write = SteadyClock::now();
                if (probe.replicas == 0 || (*answers[0])[1].integer >= probe.replicas) return {};
                error = {
                    ErrorCode::timeout,
                    fmt::format("a write on {} did not reach a replica", probe.node),
                    fmt::format("only {} of {} replicas acknowledged it", (*answers[0])[1].integer, probe.replicas),
                    "redisctl replica-lag",
                    {}};
            } else if (answers[0]) {
                error = redis::reply_error(answers[0]->front(), "SET");
                // Before a switch: a master that takes nobody's writes has none to lose, and is what many want to
                // leave.
                if (probe.replicas > 0 && (error.reason == reasons::misconf || error.reason == reasons::oom)) return {};
            }
            if (deadline.passed()) return fail(std::move(error));
            TRY(world_.pause(Millis(5)));
        }
    }

    Result<void> operator()(const ServiceProbe& probe) {
        TRY_ASSIGN(const net::HostPort address, net::parse_host_port(probe.address, 0));
        const Deadline deadline = Deadline::after(Millis(probe.timeout_ms));
        const Ask write{probe.node, {probe_words(probe.key)}}, look{probe.node, {{"EXISTS", probe.key}}};
        for (;;) {
            const Answer written = world_.ask_through(address, write, deadline);
            const std::vector<Answer> found = world_.ask(std::span(&look, 1), deadline);
            if (written && found[0] && found[0]->front().integer == 1) return {};
            Error error{ErrorCode::conflict,
                        fmt::format("a write through Service {} did not reach {}", probe.service, probe.node),
                        !written                      ? written.error().message
                        : written->front().is_error() ? written->front().text
                                                      : "another node accepted it",
                        "redisctl status",
                        {}};
            if (deadline.passed()) return fail(std::move(error));
            TRY(world_.pause(Millis(50)));
        }
    }

    Result<void> operator()(const DeletePod& pod) { return world_.delete_pod(pod.pod, pod.uid); }

    Result<void> operator()(const SaveUnshared& save) {
        Result<DivergentWrites> unshared = save_unshared(world_, save);
        if (unshared) {
            readings_.saved.push_back(std::move(*unshared));
            return {};
        }
        Error& error = unshared.error();
        if (save.must || error.code == ErrorCode::interrupted) {
            error.message = fmt::format("the writes that only {} has cannot be saved: {}", save.node, error.message);
            if (error.hint.empty()) error.hint = fmt::format("to discard them: --give-up {}", save.node);
            return fail(std::move(error));
        }
        DivergentWrites& lost = readings_.saved.emplace_back();
        lost.node = save.node;
        lost.versus = save.versus;
        lost.reason = error.cause.empty() ? error.message : fmt::format("{}: {}", error.message, error.cause);
        return {};
    }

    // One round trip: between REMOVE and MONITOR the Sentinel watches nothing.
    Result<void> operator()(const Monitor& monitor) {
        Ask ask{monitor.node, monitor_words(monitor)};
        if (!monitor.auth_of.empty()) {
            TRY_ASSIGN(const std::optional<redis::Login> login, login_for_sentinels(world_, monitor.auth_of));
            if (login && !login->user.empty())
                ask.requests.push_back({"SENTINEL", "SET", monitor.master, "auth-user", login->user});
            if (login && !login->password.empty())
                ask.requests.push_back(
                    {"SENTINEL", "SET", monitor.master, "auth-pass", std::string(login->password.reveal())});
        }
        const std::vector<Answer> answers = world_.ask(std::span(&ask, 1), Deadline::after(action_answered_in));
        if (!answers[0])
            return fail(may_have_arrived(answers[0].error()) ? unsure(answers[0].error()) : answers[0].error());
        for (size_t i = 0; i < answers[0]->size(); i++) {
            const redis::Value& reply = (*answers[0])[i];
            // One that it did not watch any more is forgotten all the same.
            if (!reply.is_error() || i < monitor.forget.size()) continue;
            Error error = redis::reply_error(reply, "SENTINEL " + ask.requests[i][1]);
            error.message = fmt::format("{}: {}", monitor.node, error.message);
            return fail(std::move(error));
        }
        return {};
    }

    Result<void> operator()(const LogInAs& login) {
        std::optional<redis::Login> as;
        if (!login.of.empty()) {
            TRY_ASSIGN(as, world_.login(login.of));
        }
        const std::string user = as ? as->user : "", password = as ? std::string(as->password.reveal()) : "";
        const Ask ask{login.node, {{"CONFIG", "SET", "masterauth", password}, {"CONFIG", "SET", "masteruser", user}}};
        const std::vector<Answer> answers = world_.ask(std::span(&ask, 1), Deadline::after(action_answered_in));
        if (!answers[0])
            return fail(may_have_arrived(answers[0].error()) ? unsure(answers[0].error()) : answers[0].error());
        for (size_t i = 0; i < answers[0]->size(); i++) {
            const redis::Value& reply = (*answers[0])[i];
            // Before 6.0 there are no users.
            if (!reply.is_error() || (i == 1 && user.empty())) continue;
            Error error = redis::reply_error(reply, "CONFIG SET");
            error.message = fmt::format("{}: {}", login.node, error.message);
            return fail(std::move(error));
        }
        return {};
    }

    Result<void> operator()(const KeepPassword& keep) { return world_.keep_password(keep); }

    Result<void> operator()(const SendPassword& send) {
        TRY_ASSIGN(const Send filled, with_password(world_, send));
        return (*this)(filled);
    }

    Result<void> operator()(const CopyUsers& copy) {
        TRY_ASSIGN(const Send filled, with_rules(world_, copy, Deadline::after(action_answered_in)));
        return (*this)(filled);
    }

    Result<void> operator()(const CopyKeys& copy) { return world_.copy_keys(copy); }

  private:
    static constexpr Millis endpoints_in{30'000};

    InstanceClient& world_;
    Readings& readings_;
};

}  // namespace

bool may_have_arrived(const Error& error) {
    const bool refused = error.code == ErrorCode::unreachable && error.reason.empty();
    return !refused && error.reason != reasons::connect_timeout && error.reason != reasons::not_running;
}

Result<void> perform(InstanceClient& world, const Action& action, Readings& readings) {
    Performer performer(world, readings);
    return std::visit(performer, action);
}

}  // namespace redisctl::changes
