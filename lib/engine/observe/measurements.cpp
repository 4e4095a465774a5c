#include "observe/measurements.h"

#include "base/reasons.h"
#include "model/addresses.h"
#include "model/join.h"
#include "model/replication.h"
#include "model/replication_login.h"
#include "net/own_address.h"
#include "observe/command_entries.h"
#include "observe/details.h"
#include "observe/node_requests.h"
#include "redis/client_list.h"
#include "redis/reply_error.h"

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <utility>
#include <vector>

namespace redisctl::observe {

namespace {

using model::Connections;
using model::Latency;
using model::OffsetSample;

// Each login opens a new connection, so its timeout includes the time to set up a port-forward.
constexpr Millis login_limit{6'000};
// Through a port-forward, a server sees a connection close up to a second late (containerd), so a run that has just
// ended is still in CLIENT LIST. An active run stays there longer.
constexpr Millis ended_runs_leave_in{3'000}, ask_who_left_every{200};
// The time between the two offset samples, over which the PINGs are spread. It dominates the measurements' duration.
constexpr Millis sample_spacing{300};
constexpr int64_t survey_pings = 20;

class Survey {
  public:
    Survey(fleet::Fleet& fleet, InstanceState& state, Deadline deadline)
        : fleet_(fleet), state_(state), deadline_(deadline) {}

    Result<void> run(net::Loop& loop, Timings timings) {
        for (NodeState& node : state_.nodes)
            if (node.view) node.earlier = sample(*node.view, now());
        TRY(logins());
        TRY(let_ended_runs_leave(loop));
        if (timings == Timings::measured) TRY(measure_latency(loop));
        TRY(loop.pause(Deadline(started_ + sample_spacing)));
        TRY(look_again());
        measure_health_checks();
        model::rejoin(state_);
        return find_external_addresses();
    }

    using Replies = Result<std::vector<redis::Value>>;
    using Take = std::function<void(const Replies&)>;  // what an outcome is about

    Result<void> logins() {
        std::vector<fleet::Call> calls;
        std::vector<Take> take;
        add_logins(calls, take);
        TRY_ASSIGN(const std::vector<fleet::Outcome> outcomes, ask(calls, login_limit));
        for (size_t i = 0; i < outcomes.size(); i++) take[i](outcomes[i].replies);
        return {};
    }

  private:
    // One outcome per call. An unresponsive node does not delay the others.
    Result<std::vector<fleet::Outcome>> ask(const std::vector<fleet::Call>& calls, Millis limit = round_timeout) {
        return fleet_.exec_unless_interrupted(calls, Deadline::after(limit).earlier(deadline_));
    }

    Micros now() const { return std::chrono::duration_cast<Micros>(SteadyClock::now() - started_); }

    static std::optional<OffsetSample> sample(const redis::NodeView& view, Micros at) {
        const auto& offset = view.role == redis::Role::master ? view.master_offset : view.applied_offset;
        return offset ? std::optional(OffsetSample{at, *offset}) : std::nullopt;
    }

    // Indices of the nodes that answered so far.
    std::vector<size_t> present() const {
        std::vector<size_t> result;
        for (size_t i = 0; i < state_.nodes.size(); i++)
            if (state_.nodes[i].view) result.push_back(i);
        return result;
    }

    // Sends the requests to each node that has answered so far. The outcomes are keyed by the node's index.
    Result<std::map<size_t, fleet::Outcome>> ask_present(const std::vector<redis::Request>& requests) {
        const std::vector<size_t> nodes = present();
        std::vector<fleet::Call> calls;
        calls.reserve(nodes.size());
        for (const size_t i : nodes) calls.push_back({&state_.nodes[i], requests});
        TRY_ASSIGN(std::vector<fleet::Outcome> outcomes, ask(calls));
        std::map<size_t, fleet::Outcome> by_node;
        for (size_t i = 0; i < nodes.size(); i++) by_node.emplace(nodes[i], std::move(outcomes[i]));
        return by_node;
    }

    Secret password_of(const NodeState& node) {
        return fleet_.login(node, deadline_).value_or(std::nullopt).value_or(redis::Login{}).password;
    }

    bool has_several_passwords() {
        const auto differ = [this](size_t one, size_t other) {
            return password_of(state_.nodes[one]) != password_of(state_.nodes[other]);
        };
        const std::vector<size_t> nodes = present();
        return std::ranges::adjacent_find(nodes, differ) != nodes.end();
    }

    // Why `login` must not be tried at `to`. Where passwords differ, as in a migration, a node is sent only one that it
    // is known to have.
    std::optional<Error> reason_to_withhold(const redis::Login& login, const NodeState& from, const NodeState& to) {
        if (!has_several_passwords_ || login.password == password_of(to)) return std::nullopt;
        if (from.is_connected_replica() && from.master_node == to.name) return std::nullopt;
        if (!to.users && login.password.empty()) return std::nullopt;
        if (!to.users)
            return Error{ErrorCode::refused, "the login was not tried", "the node has another password", "", {}};
        const redis::AclUser* user = to.user(login.user.empty() ? "default" : login.user);
        if (user != nullptr && user->accepts(login.password)) return std::nullopt;
        return Error{ErrorCode::unauthenticated, "the node would reject the password", "its ACL user does not have it",
                     "", reasons::wrongpass};
    }

    // Tries the login that `from` would send as a replica of `to`. An empty password is tried too: a server that
    // requires none reports that.
    void add_login(std::vector<fleet::Call>& calls, std::vector<Take>& take, const NodeState& from, size_t to,
                   Take record) {
        redis::Login login;
        if (const std::string* user = from.find_setting("masteruser")) login.user = *user;
        login.password = from.link_password;
        login.found = login.password.empty();
        if (std::optional<Error> withheld = reason_to_withhold(login, from, state_.nodes[to]))
            return record(fail(std::move(*withheld)));
        calls.push_back({&state_.nodes[to], {{"PING"}, {"REPLCONF", "capa", "psync2"}}, std::move(login)});
        take.push_back(std::move(record));
    }

    void add_instance_logins(std::vector<fleet::Call>& calls, std::vector<Take>& take) {
        const NodeState* source = model::replication_login_source(state_);
        if (source == nullptr || std::ranges::none_of(state_.nodes, model::lacks_replication_login)) return;
        for (const size_t i : present()) {
            NodeState& node = state_.nodes[i];
            add_login(calls, take, *source, i,
                      [&node](const Replies& replies) { node.admits_instance_login = admitted(replies).has_value(); });
        }
    }

    // Both directions are tested: the master logs in to the node, and the node to the master.
    void add_logins(std::vector<fleet::Call>& calls, std::vector<Take>& take) {
        has_several_passwords_ = has_several_passwords();
        add_instance_logins(calls, take);
        const auto master = state_.index_of(state_.masters.current);
        if (!master || !state_.nodes[*master].view) return;
        for (const size_t i : present()) {
            NodeState& node = state_.nodes[i];
            if (i == *master) continue;
            if (state_.nodes[*master].settings)
                add_login(calls, take, state_.nodes[*master], i,
                          [&node](const Replies& replies) { node.admits_master = admitted(replies); });
            if (node.settings)
                add_login(calls, take, node, *master,
                          [&node](const Replies& replies) { node.admitted_by_master = admitted(replies); });
        }
    }

    // A server that cannot save, or that serves no stale data, refuses even PING, which still proves the login. A
    // replica needs no permission for PING (redis src/replication.c syncWithMaster).
    static Result<void> admitted(const Replies& replies) {
        TRY(replies);
        for (const redis::Value& reply : *replies) {
            if (!reply.is_error()) continue;
            const bool is_ping = &reply == &replies->front();
            const bool is_about_state = reply.error_word() == "MISCONF" || reply.error_word() == "MASTERDOWN";
            if (is_about_state || (is_ping && reply.error_word() == "NOPERM")) continue;
            return fail(redis::reply_error(reply, is_ping ? "PING" : "REPLCONF"));
        }
        return {};
    }

    Result<void> measure_latency(net::Loop& loop) {
        const TimePoint until = SteadyClock::now() + sample_spacing;
        std::vector<std::vector<Micros>> took(state_.nodes.size());
        Micros fastest = Micros::max();
        for (int64_t i = 0; i < survey_pings; i++) {
            // From far away, the PINGs do not fit into their time.
            const bool is_distant = i > 0 && fastest > sample_spacing / survey_pings;
            if (is_distant && std::chrono::ceil<Micros>(until - SteadyClock::now()) <= fastest) break;
            std::vector<redis::Request> requests{{"PING"}};
            // A change follows, whose first command would otherwise have to wait for the connection's ID.
            if (i == 0) requests = {{"CLIENT", "ID"}, {"PING"}, {"INFO", "commandstats"}};
            TRY_ASSIGN(const auto outcomes, ask_present(requests));
            if (i == 0) count_quits(outcomes);
            for (const auto& [node, outcome] : outcomes) {
                if (outcome.replies) fastest = std::min(fastest, outcome.took);
                if (outcome.replies)
                    took[node].push_back(outcome.took);
                else  // it answered a moment ago
                    update_view(state_.nodes[node], fail(outcome.replies.error()));
            }
            const Millis each = std::chrono::duration_cast<Millis>(until - SteadyClock::now()) / (survey_pings - i);
            if (each > Millis(0)) TRY(loop.pause(Deadline::after(each)));
        }
        // The count of health checks needs the whole time.
        TRY(loop.pause(Deadline(until)));
        for (size_t n = 0; n < took.size(); n++) {
            std::vector<Micros>& times = took[n];
            if (times.empty()) continue;
            std::sort(times.begin(), times.end());
            const size_t nearest_rank = (times.size() * 95 + 99) / 100 - 1;
            state_.nodes[n].latency = Latency{times.size(), times.front(), times[nearest_rank]};
        }
        return {};
    }

    static int64_t quits_in(const redis::InfoFields& info) {
        return redis::statistic_of(info, "cmdstat_quit", "calls");
    }

    void count_quits(const std::map<size_t, fleet::Outcome>& outcomes) {
        quits_counted_at_ = now();
        for (const auto& [node, outcome] : outcomes)
            if (outcome.replies) quits_[node] = quits_in(redis::parse_info(outcome.replies->back().text));
    }

    // HAProxy's usual health check for Redis ends with QUIT, which Redis counts from 7.0 on. One QUIT may be our own.
    void measure_health_checks() {
        for (const auto& [index, before] : quits_) {
            NodeState& node = state_.nodes[index];
            const int64_t checks = quits_in(node.info) - before;
            if (checks >= 2) node.health_check_interval = std::chrono::ceil<Millis>(now() - quits_counted_at_) / checks;
        }
    }

    // A loopback address leads to this machine, or into a tunnel. If no client shows another address of the node, this
    // machine's own is tried: it counts if the same process answers there.
    Result<void> find_external_addresses() {
        if (!spans_machines(state_)) return {};
        for (const size_t i : present()) {
            NodeState& node = state_.nodes[i];
            if (!node.pod.empty() || !model::is_loopback(node.address.host)) continue;
            if (node.connections) node.external_address = node.connections->local_address;
            const auto remote = std::ranges::find_if(
                state_.nodes, [](const fleet::Node& one) { return !model::is_loopback(one.address.host); });
            if (node.external_address || remote == state_.nodes.end()) continue;
            const Result<net::Route> route = net::route_to(remote->address);
            if (!route || node.view->tcp_port != node.address.port) continue;
            fleet::Node candidate = node;
            candidate.address.host = route->own;
            TRY_ASSIGN(const std::vector<fleet::Outcome> outcomes,
                       ask({{.node = &candidate, .requests = redis::node_view_requests(), .alone = true}}));
            const auto view =
                outcomes[0].replies ? redis::parse_node_view(*outcomes[0].replies) : fail(outcomes[0].replies.error());
            if (view && view->run_id == node.view->run_id) node.external_address = candidate.address;
        }
        return {};
    }

    Result<void> let_ended_runs_leave(net::Loop& loop) {
        const Deadline end = Deadline::after(ended_runs_leave_in).earlier(deadline_);
        while (!end.passed()) {
            std::vector<fleet::Call> calls;
            std::vector<Connections*> all_connections;
            for (const size_t i : present()) {
                Result<Connections>& connections = state_.nodes[i].connections;
                if (!connections || connections->operations.empty()) continue;
                calls.push_back({&state_.nodes[i], {{"CLIENT", "LIST"}}});
                all_connections.push_back(&*connections);
            }
            if (calls.empty()) break;
            TRY(loop.pause(Deadline::after(ask_who_left_every)));
            TRY_ASSIGN(const std::vector<fleet::Outcome> outcomes, ask(calls));
            bool may_leave = false;
            for (size_t i = 0; i < outcomes.size(); i++) {
                if (!outcomes[i].replies || outcomes[i].replies->front().is_error()) continue;
                TRY_ASSIGN(const auto connected, redis::read_client_list(outcomes[i].replies->front()));
                std::erase_if(all_connections[i]->operations, [&](const std::string& name) {
                    return std::ranges::find(connected, name, &redis::ConnectedClient::name) == connected.end();
                });
                may_leave = may_leave || std::ranges::any_of(connected, [&](const redis::ConnectedClient& one) {
                                return std::ranges::count(all_connections[i]->operations, one.name) > 0 &&
                                       std::chrono::seconds(one.idle_seconds.value_or(0)) <= ended_runs_leave_in;
                            });
            }
            if (!may_leave) break;
        }
        return {};
    }

    Result<void> look_again() {
        // This spares inspect() a round trip, unless it needs one for the Sentinels anyway.
        const bool reads_commands = state_.sentinels.empty() && state_.view_of(state_.masters.current) != nullptr;
        const std::set<std::string> commands = commands_to_describe(state_);
        std::vector<redis::Request> requests = last_questions();
        if (reads_commands) requests.push_back(command_entries_request(commands));
        TRY_ASSIGN(auto outcomes, ask_present(requests));
        for (auto& [i, outcome] : outcomes) {
            NodeState& node = state_.nodes[i];
            if (reads_commands && outcome.replies) {
                read_command_entries(outcome.replies->back(), commands, node);
                outcome.replies->pop_back();
            }
            update_view(node, outcome.replies ? read_last(*outcome.replies, node) : fail(outcome.replies.error()));
            if (node.view) node.later = sample(*node.view, now());
        }
        return {};
    }

    fleet::Fleet& fleet_;
    InstanceState& state_;
    Deadline deadline_;
    TimePoint started_ = SteadyClock::now();
    std::map<size_t, int64_t> quits_;  // by node
    Micros quits_counted_at_{};
    bool has_several_passwords_ = false;
};

}  // namespace

Result<void> measure(net::Loop& loop, fleet::Fleet& fleet, InstanceState& state, Timings timings, Deadline deadline) {
    return Survey(fleet, state, deadline).run(loop, timings);
}

Result<void> try_logins(fleet::Fleet& fleet, InstanceState& state, Deadline deadline) {
    return Survey(fleet, state, deadline).logins();
}

}  // namespace redisctl::observe
