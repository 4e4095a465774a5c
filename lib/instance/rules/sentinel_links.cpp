#include "rules/sentinel_links.h"

#include "base/text.h"
#include "model/addresses.h"
#include "model/candidacy.h"
#include "rules/sync_hint.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <optional>

namespace redisctl::rules {

namespace {

// A Sentinel sends PING every second, and promotes no replica that has been silent for five (redis src/sentinel.c).
constexpr int64_t longest_ping_silence_ms = 5'000, recent_reply_ms = 2'500;
// The time that a Sentinel needs to reconnect to a process that has just started.
constexpr int64_t reconnect_seconds = 3;

// The flag "disconnected" alone does not count: every new entry has it for a moment.
LinkState state_of(const redis::Remembered& entry) {
    if (!redis::has_flag(entry.flags, "s_down") && entry.silent_ms.value_or(0) <= longest_ping_silence_ms)
        return LinkState::up;
    const bool replies =
        entry.reply_age_ms && entry.reply_age_ms < entry.silent_ms && *entry.reply_age_ms <= recent_reply_ms;
    return replies ? LinkState::refused : LinkState::down;
}

// A process can be listed under an old address too; the entry that works counts.
void keep_best(std::map<size_t, const redis::Remembered*>& entries, std::optional<size_t> target,
               const redis::Remembered& entry) {
    if (!target) return;
    const auto [known, is_new] = entries.try_emplace(*target, &entry);
    if (!is_new && state_of(entry) == LinkState::up) known->second = &entry;
}

std::optional<size_t> sentinel_with_id(const InstanceState& state, const std::string& id) {
    for (size_t i = 0; i < state.sentinels.size(); i++)
        if (const auto& master = state.sentinels[i].master;
            master && master->memory && !id.empty() && master->memory->my_id == id)
            return i;
    return std::nullopt;
}

bool can_promote_a_replica(const redis::SentinelMaster& master) {
    if (!master.memory) return master.known_replicas != 0;
    return model::has_hidden_replicas(master, master.memory->replicas) ||
           std::ranges::any_of(master.memory->replicas,
                               [](const redis::Remembered& replica) { return state_of(replica) == LinkState::up; });
}

bool can_collect_votes(const redis::SentinelMaster& master) {
    if (!master.memory) return true;
    const auto& others = master.memory->sentinels;
    const int64_t votes = 1 + std::ranges::count(others, LinkState::up, state_of);
    return votes >= std::max(master.quorum.value_or(0), (std::ssize(others) + 1) / 2 + 1);
}

void about_broken_links(Findings& out, const InstanceState& state) {
    std::map<size_t, std::vector<std::string>> broken;
    for (const SentinelLink& link : sentinel_links(state))
        if (link.state == LinkState::down || link.state == LinkState::refused)
            broken[link.sentinel].push_back(link.to_sentinel ? state.sentinels[link.target].name
                                                             : state.nodes[link.target].name);
    for (const auto& [sentinel, targets] : broken)
        out.add_undiagnosed(Severity::warning, "SENTINEL_LINK_DOWN", state.sentinels[sentinel].name,
                            fmt::format("Sentinel {} marks {} as down, although redisctl can connect",
                                        state.sentinels[sentinel].name, some_of(targets)));
}

}  // namespace

std::vector<SentinelLink> sentinel_links(const InstanceState& state) {
    std::vector<SentinelLink> links;
    if (state.sentinels.empty()) return links;
    const model::AddressBook book(state);
    std::map<std::string, size_t> by_run_id;
    for (size_t i = 0; i < state.nodes.size(); i++)
        if (state.nodes[i].view) by_run_id.try_emplace(state.nodes[i].view->run_id, i);

    for (size_t i = 0; i < state.sentinels.size(); i++) {
        const SentinelState& sentinel = state.sentinels[i];
        if (sentinel.master_node.empty() || !sentinel.master->memory) continue;
        const redis::SentinelMaster& master = *sentinel.master;
        std::map<size_t, const redis::Remembered*> nodes, peers;
        keep_best(nodes, book.find(master.host, master.port.value_or(0), state.sentinels[i]), master.link);
        for (const redis::Remembered& replica : master.memory->replicas) {
            const auto known = by_run_id.find(replica.id);
            keep_best(nodes,
                      known != by_run_id.end() && state_of(replica) == LinkState::up
                          ? known->second
                          : book.find(replica.host, replica.port.value_or(0), state.sentinels[i]),
                      replica);
        }
        for (const redis::Remembered& peer : master.memory->sentinels)
            keep_best(peers, sentinel_with_id(state, peer.id), peer);

        const auto add = [&](bool to_sentinel, size_t target) {
            const auto& entries = to_sentinel ? peers : nodes;
            const auto entry = entries.find(target);
            if (entry == entries.end())
                links.push_back({i, to_sentinel, target, LinkState::unknown_to, {}, 0});
            else
                links.push_back({i, to_sentinel, target, state_of(*entry->second), entry->second->host,
                                 entry->second->port.value_or(0)});
        };
        for (size_t n = 0; n < state.nodes.size(); n++) {
            const auto& view = state.nodes[n].view;
            if (!view || book.first_of(n) != n) continue;
            add(false, n);
            if (links.back().state == LinkState::down && view->uptime_seconds < reconnect_seconds)
                links.back().state = LinkState::unknown_to;
        }
        for (size_t n = 0; n < state.sentinels.size(); n++)
            if (const SentinelState& peer = state.sentinels[n];
                peer.master_node == sentinel.master_node && peer.view->run_id != sentinel.view->run_id)
                add(true, n);
    }
    return links;
}

bool names_loopback(const SentinelState& sentinel) {
    return sentinel.master && model::is_loopback(sentinel.master->host) && !model::is_loopback(sentinel.address.host);
}

void find_about_sentinel_links(Findings& out, const InstanceState& state) {
    about_broken_links(out, state);
    std::vector<const redis::SentinelMaster*> watched;
    for (const SentinelState& sentinel : state.sentinels) {
        if (names_loopback(sentinel))
            out.add(Severity::critical, "SENTINEL_LOOPBACK", sentinel.name,
                    fmt::format("Sentinel {} reports {}:{} as the master, so every client and every other Sentinel "
                                "connects to its own host",
                                sentinel.name, sentinel.master->host, sentinel.master->port.value_or(0)),
                    sync_hint(out, state));
        if (sentinel.master && sentinel.master_node == state.masters.agreed) watched.push_back(&*sentinel.master);
    }
    if (state.masters.agreed.empty() || watched.empty()) return;
    if (!out.has("SENTINEL_NO_QUORUM") &&
        std::ranges::none_of(watched, [](const auto* master) { return can_collect_votes(*master); }))
        out.add_undiagnosed(Severity::critical, "SENTINEL_NO_QUORUM", "",
                            "no Sentinel can reach enough other Sentinels to form both a quorum and a majority");
    if (!out.has("SENTINEL_CANNOT_FAIL_OVER") &&
        std::ranges::none_of(watched, [](const auto* master) { return can_promote_a_replica(*master); }))
        out.add_undiagnosed(state.nodes.size() > 1 ? Severity::critical : Severity::warning,
                            "SENTINEL_CANNOT_FAIL_OVER", "",
                            "no replica can take over if the master fails: the Sentinels cannot reach any replica");
}

}  // namespace redisctl::rules
