#include "changes/executor/clients/clients.h"

#include "changes/plan/steps.h"
#include "redis/info_fields.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <tuple>
#include <utility>

namespace redisctl::changes {

namespace {

using redis::ConnectedClient;
using Clients = std::vector<ConnectedClient>;

constexpr Millis client_command_timeout{1'000};
constexpr Millis hello_timeout{250};  // clients are held meanwhile; a later step repeats the hello
constexpr Millis proxy_poll_interval{10};
// A line of CLIENT LIST has about 250 bytes, and each CLIENT KILL ID scans all clients.
constexpr size_t most_listed_clients = 128, sampled_clients_per_kind = 32;

Words kill_command(const ConnectedClient& one) {
    return {"CLIENT", "KILL", "ID", std::to_string(one.id)};
}

Words list_command(const ClientSample& sample) {
    Words command{"CLIENT", "LIST"};
    if (!sample.empty()) command.emplace_back("ID");
    for (const int64_t id : sample.active) command.push_back(std::to_string(id));
    for (const int64_t id : sample.blocked) command.push_back(std::to_string(id));
    return command;
}

// CLIENT LIST, after `commands` in the same round trip.
Result<Clients> list_after(InstanceClient& client, const std::string& node, std::vector<Words> commands,
                           const ClientSample& sample = {}) {
    commands.push_back(list_command(sample));
    TRY_ASSIGN(const std::vector<redis::Value> replies,
               client.ask_one({node, std::move(commands)}, client_command_timeout));
    return redis::read_client_list(replies.back());
}

int64_t client_counter(const redis::Value& info, std::string_view name) {
    return redis::count_of(redis::parse_info(info.text), name).value_or(0);
}

struct PausedClients {
    Clients listed;
    bool has_unlisted_blocked = false;
};

Result<PausedClients> pause_and_list(InstanceClient& client, const HandOver& over, const ClientSample& sample) {
    Ask ask{over.from, {pause_writes(Millis(over.pause_ms)), list_command(sample)}};
    // Before the pause, because the writers that it holds count as blocked too.
    if (!sample.empty()) ask.requests.insert(ask.requests.begin(), Words{"INFO", "clients"});
    TRY_ASSIGN(const std::vector<redis::Value> replies, client.ask_one(ask, client_command_timeout));
    PausedClients paused;
    TRY_ASSIGN(paused.listed, redis::read_client_list(replies.back()));
    const int64_t listed_blocked = std::ranges::count_if(paused.listed, &ConnectedClient::blocked);
    paused.has_unlisted_blocked =
        !sample.empty() && client_counter(replies.front(), "blocked_clients") > listed_blocked;
    return paused;
}

bool has_too_many_to_list(InstanceClient& client, const std::string& node) {
    const Answer info = client.ask_one({node, {{"INFO", "clients"}}}, client_command_timeout);
    return !info || std::cmp_greater(client_counter(info->front(), "connected_clients"), most_listed_clients);
}

bool waits_to_read(const ConnectedClient& one) {
    return one.blocked && one.command == "xread";
}

// The demotion would answer it with UNBLOCKED (redis src/blocked.c disconnectAllBlockedClients).
bool waits_to_pop(const ConnectedClient& one) {
    static constexpr std::array<std::string_view, 9> commands{
        "blmove", "blmpop", "blpop", "brpop", "brpoplpush", "bzmpop", "bzpopmax", "bzpopmin", "xreadgroup"};
    return one.blocked && std::ranges::find(commands, one.command) != commands.end();
}

// A write that arrives between the demotion and the close is refused before the pause is considered (redis src/server.c
// processCommand). A connection that is already held stays held.
bool may_write_soon(const ConnectedClient& one) {
    return one.is_application() && one.type == "normal" && !one.blocked && one.idle_seconds.value_or(0) <= 1;
}

// False if most Sentinels have not accepted the hello.
bool announce_promotion(InstanceClient& client, const HandOver& over) {
    std::vector<Ask> asks;
    asks.reserve(over.after_promotion.to.size());
    for (const Send::To& to : over.after_promotion.to) asks.push_back({to.node, to.commands});
    if (asks.empty()) return true;
    const std::vector<Answer> answers = client.ask(asks, Deadline::after(hello_timeout));
    size_t sentinels = 0, accepted = 0;
    for (size_t i = 0; i < asks.size(); i++) {
        if (asks[i].node == over.to || asks[i].requests.front().front() != "PUBLISH") continue;
        if (answers[i] && answers[i]->front().is_error()) return false;
        sentinels++;
        accepted += answers[i] ? 1 : 0;
    }
    return sentinels == 0 || 2 * accepted > sentinels;
}

// A proxy would send a client that is closed now back to the old master, until its next health check.
void wait_for_proxy(InstanceClient& client, const HandOver& over, const ClientSample& sample) {
    for (const Deadline end = Deadline::after(Millis(over.proxy_ms)); !end.passed();) {
        if (!sample.empty() && has_too_many_to_list(client, over.from)) {
            if (!client.pause(proxy_poll_interval)) return;
            continue;
        }
        const Result<Clients> clients = list_after(client, over.from, {});
        if (!clients) return;
        // A health check's own connection has not run a command yet, or it is gone.
        const auto is_session = [](const ConnectedClient& one) {
            return one.is_application() && one.command != "NULL";
        };
        if (std::ranges::none_of(*clients, is_session) || !client.pause(proxy_poll_interval)) return;
    }
}

}  // namespace

Result<void> close_connections(InstanceClient& client, const std::string& node,
                               const std::function<bool(const ConnectedClient&)>& select) {
    TRY_ASSIGN(Clients clients, list_after(client, node, {}));
    std::erase_if(clients, std::not_fn(select));
    return close_listed(client, node, clients);
}

Result<void> close_listed(InstanceClient& client, const std::string& node, const Clients& connections) {
    Ask kills{node, {}};
    for (const ConnectedClient& one : connections) kills.requests.push_back(kill_command(one));
    if (!kills.requests.empty()) TRY(client.ask_one(kills, client_command_timeout));
    return {};
}

void close_connections_named(InstanceClient& client, const std::vector<std::string>& nodes, const std::string& name) {
    const std::vector<Answer> answers =
        client.ask_all(nodes, {{"CLIENT", "LIST"}}, Deadline::after(client_command_timeout));
    std::vector<Ask> kills;
    for (size_t i = 0; i < answers.size(); i++) {
        if (!answers[i]) continue;
        Ask ask{nodes[i], {}};
        for (const ConnectedClient& one : redis::read_client_list(answers[i]->front()).value_or(Clients()))
            if (one.name == name) ask.requests.push_back(kill_command(one));  // CLIENT KILL skips its own connection
        if (!ask.requests.empty()) kills.push_back(std::move(ask));
    }
    if (!kills.empty()) (void)client.ask(kills, Deadline::after(client_command_timeout));
}

ClientSample sample_clients(const Clients& clients) {
    if (clients.size() <= most_listed_clients) return {};
    std::vector<const ConnectedClient*> applications;
    for (const ConnectedClient& one : clients)
        if (one.is_application()) applications.push_back(&one);
    // A kill by type reaches the newest connections last.
    std::ranges::sort(applications, {}, [](const ConnectedClient* one) {
        return std::tuple(one->type != "normal", one->idle_seconds.value_or(0), -one->id);
    });
    ClientSample sample;
    for (const ConnectedClient* one : applications) {
        std::vector<int64_t>& ids = one->blocked ? sample.blocked : sample.active;
        if (ids.size() < sampled_clients_per_kind) ids.push_back(one->id);
    }
    return sample;
}

Result<std::vector<Words>> hold_clients(InstanceClient& client, const HandOver& over, const ClientSample& sample) {
    const Deadline drained = Deadline::after(Millis(over.drain_ms));
    TRY_ASSIGN(PausedClients paused, pause_and_list(client, over, sample));
    Clients& clients = paused.listed;
    std::vector<Words> kills;
    if (paused.has_unlisted_blocked) {
        // Redis has no filter for blocked clients. All clients would be closed a moment later anyway.
        kills.push_back(close_clients().front());
        if (std::ranges::any_of(clients, waits_to_read)) return kills;
    } else {
        for (const ConnectedClient& one : clients)
            if (waits_to_pop(one)) kills.push_back(kill_command(one));
    }
    // After closing clients, wait for the whole drain time, so that they can reconnect and be paused. A sample does not
    // show whether all writers are held.
    const bool drains_fully = !kills.empty() || !sample.empty();
    for (Millis wait(2); !drained.passed() && (drains_fully || std::ranges::any_of(clients, may_write_soon));
         wait *= 2) {
        if (kills.empty() && !client.pause(std::min(wait, drained.left()))) break;
        TRY_ASSIGN(clients, list_after(client, over.from, std::exchange(kills, {}), sample));
    }
    // The pause does not hold a reader: closed earlier, it would block again.
    for (const ConnectedClient& one : clients)
        if (waits_to_read(one)) kills.push_back(kill_command(one));
    return kills;
}

bool redirect_clients(InstanceClient& client, const HandOver& over, const ClientSample& sample) {
    if (!announce_promotion(client, over) || over.pause_ms == 0) return false;
    wait_for_proxy(client, over, sample);
    // Closing thousands of sockets takes the server a while, so the active clients go first.
    Ask release{over.from, {}};
    for (const int64_t id : sample.active) release.requests.push_back({"CLIENT", "KILL", "ID", std::to_string(id)});
    for (Words& command : release_clients()) release.requests.push_back(std::move(command));
    return client.ask_one(release, client_command_timeout).has_value();
}

}  // namespace redisctl::changes
