#include "observe/members/remembered_nodes.h"

#include "changes/plan/addresses.h"
#include "observe/members/reported_nodes.h"
#include "redis/node_view.h"
#include "redis/sentinel_memory.h"
#include "redis/sentinel_view.h"
#include "session/journal_directory.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

namespace redisctl::observe {

namespace {

using redis::Role;

void remember(fleet::Instance& instance, const net::HostPort& address) {
    if (any_known_as(instance.nodes, address)) return;
    instance.nodes.push_back(fleet::host_node(address, fleet::NodeKind::redis));
    instance.nodes.back().remembered = true;
}

// `reply` answers SENTINEL SLAVES or SENTINEL SENTINELS.
std::vector<net::HostPort> addresses_listed_in(const redis::Value& reply, const fleet::Node& speaker) {
    std::vector<net::HostPort> addresses;
    const auto entries = redis::parse_sentinel_replicas(reply);
    if (!entries) return addresses;
    for (const redis::Remembered& entry : *entries)
        if (!entry.host.empty() && entry.port.value_or(0) != 0)
            addresses.push_back(as_we_see(entry.host, entry.port, speaker));
    return addresses;
}

// The master address that most Sentinels monitor; nullopt if there is no such address. A Sentinel that monitors another
// system's master would add that system's nodes.
std::optional<net::HostPort> watched_by_most(const fleet::Instance& instance, const Views& views,
                                             const std::string& name) {
    std::vector<net::HostPort> watching;
    for (size_t i = 0; i < instance.sentinels.size(); i++)
        if (const redis::SentinelMaster* master =
                views.sentinels[i] ? watched_master(*views.sentinels[i], name) : nullptr;
            master && master->port)
            watching.push_back(as_we_see(master->host, master->port, instance.sentinels[i]));
    for (const net::HostPort& one : watching)
        if (2 * std::ranges::count(watching, one) > std::ssize(watching)) return one;
    return std::nullopt;
}

bool has_master(const Views& views) {
    return std::ranges::any_of(views.nodes, [](const auto& view) { return view && view->role == Role::master; });
}

}  // namespace

void RememberedNodes::add_to(fleet::Instance& instance, Views& views) {
    for (const net::HostPort& address : context_.remembered_hosts) remember(instance, address);
    ask_sentinels(instance, views);
    // A live master knows its replicas, and Sentinels know more than an old journal.
    const bool watched = std::ranges::any_of(views.sentinels, [](const auto& view) { return view.has_value(); });
    if (!watched && !has_master(views)) read_journals(instance, views);
    if (!watched && has_master(views)) add_returned_master(instance, views);
}

// After an emergency failover no server knows the old master. It is added if it answers as a master again, and no later
// change has seen it.
void RememberedNodes::add_returned_master(fleet::Instance& instance, const Views& views) {
    constexpr size_t journals_searched = 20;
    if (std::exchange(journals_read_, true)) return;
    std::set<std::string> seen_later;
    for (const changes::Recorded& recorded :
         changes::read_journals(context_.environment(), journals_searched, &changes::JournalSummary::names_master)) {
        const changes::Plan& plan = recorded.plan;
        const auto to = net::parse_host_port(plan.to, 6379), from = net::parse_host_port(plan.from, 6379);
        if (!plan.ns.empty() || plan.to.empty() || !to) continue;
        const bool ours = any_known_as(instance.nodes, *to) || std::ranges::any_of(views.nodes, [&](const auto& view) {
                              return view && plan.baseline.run_ids.contains(plan.to) &&
                                     view->run_id == plan.baseline.run_ids.at(plan.to);
                          });
        if (!ours) continue;
        if (plan.mode == changes::Mode::emergency && !plan.from.empty() && from && !seen_later.contains(plan.from) &&
            !any_known_as(instance.nodes, *from)) {
            const fleet::Node old = fleet::host_node(*from, fleet::NodeKind::redis);
            const fleet::Call call{&old, redis::node_view_requests()};
            const auto replies =
                context_.fleet().exec(std::span(&call, 1), Deadline::after(Millis(1'000))).front().replies;
            if (const auto view = replies ? redis::parse_node_view(*replies) : fail(replies.error());
                view && view->role == Role::master)
                remember(instance, *from);
        }
        for (const auto& [node, run_id] : plan.baseline.run_ids)
            if (node != plan.from || plan.mode == changes::Mode::planned) seen_later.insert(node);
    }
}

void RememberedNodes::ask_sentinels(fleet::Instance& instance, Views& views) {
    std::vector<fleet::Call> calls;
    std::vector<std::string> names;
    const std::optional<net::HostPort> ours = watched_by_most(instance, views, master_name_);
    for (; asked_ < instance.sentinels.size(); asked_++) {
        const Result<redis::SentinelView>& view = views.sentinels[asked_];
        const redis::SentinelMaster* master = view ? watched_master(*view, master_name_) : nullptr;
        if (master == nullptr) continue;
        const net::HostPort its = as_we_see(master->host, master->port, instance.sentinels[asked_]);
        if (ours && its != *ours) continue;
        calls.push_back({&instance.sentinels[asked_],
                         {{"SENTINEL", "SLAVES", master->name}, {"SENTINEL", "SENTINELS", master->name}}});
        names.push_back(master->name);
    }
    if (calls.empty()) return;
    const std::vector<fleet::Outcome> outcomes = ask_with_retry(context_, calls);

    std::vector<fleet::Instance> others(1);
    for (size_t i = 0; i < outcomes.size(); i++) {
        if (!outcomes[i].replies || outcomes[i].replies->size() != 2) continue;
        const fleet::Node& speaker = *calls[i].node;
        for (const net::HostPort& address : addresses_listed_in(outcomes[i].replies->front(), speaker)) {
            context_.known_hosts().add_reported(address, speaker);
            remember(instance, address);
        }
        for (const net::HostPort& address : addresses_listed_in(outcomes[i].replies->back(), speaker)) {
            context_.known_hosts().add_reported(address, speaker);
            if (!any_known_as(instance.sentinels, address) && !any_known_as(others.front().sentinels, address))
                others.front().sentinels.push_back(fleet::host_node(address, fleet::NodeKind::sentinel));
        }
    }

    std::vector<Views> answers(1);
    ask_views(context_, others, answers);
    std::set<std::string> run_ids;
    for (const auto& view : views.sentinels)
        if (view) run_ids.insert(view->run_id);
    for (size_t i = 0; i < answers.front().sentinels.size(); i++) {
        Result<redis::SentinelView>& view = answers.front().sentinels[i];
        fleet::Node& sentinel = others.front().sentinels[i];
        const redis::SentinelMaster* master = view ? watched_master(*view, names.front()) : nullptr;
        // A Sentinel that monitors a different master under this name belongs to another system.
        if (master == nullptr || !master->port ||
            !any_known_as(instance.nodes, as_we_see(master->host, master->port, sentinel)) ||
            !run_ids.insert(view->run_id).second)
            continue;
        instance.sentinels.push_back(std::move(sentinel));
        views.sentinels.push_back(std::move(view));
    }
}

void RememberedNodes::read_journals(fleet::Instance& instance, const Views& views) {
    if (std::exchange(journals_read_, true)) return;
    for (const changes::Recorded& recorded : changes::read_journals(
             context_.environment(), changes::journals_always_kept, &changes::JournalSummary::names_master)) {
        // Only a change of roles has checked that each address is a node of its own, and no tunnel.
        if (recorded.plan.steps.empty() || !recorded.plan.ns.empty()) continue;
        const std::vector<net::HostPort> addresses = changes::hosts_in(recorded.plan);
        // The newest change of a node that answers: an older one may know what has been removed since.
        const bool ours = std::ranges::any_of(addresses, [&](const net::HostPort& address) {
            for (size_t i = 0; i < views.nodes.size(); i++)
                if (views.nodes[i] && known_as(instance.nodes[i], address)) return true;
            return false;
        });
        if (!ours) continue;
        for (const net::HostPort& address : addresses) remember(instance, address);
        return;
    }
}

}  // namespace redisctl::observe
