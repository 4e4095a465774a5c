#include "topology/council.h"

#include "redis/sentinel_view.h"
#include "topology/addresses.h"
#include "topology/candidacy.h"
#include "topology/findings.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <map>

namespace redisctl::topology {

namespace {

std::string after_colon(const std::vector<std::string>& names) {
    return names.empty() ? std::string() : ": " + some_of(names);
}

using redis::has_flag;
using redis::Remembered;

constexpr int64_t fresh_ms = 5'000;  // a Sentinel sends PING every second

class Comparison {
  public:
    Comparison(const fleet::Instance& instance, const Picture& picture,
               const std::vector<Result<redis::SentinelMemory>>& memories, const Whose& whose, const Refusals& refusals)
        : instance_(instance),
          picture_(picture),
          memories_(memories),
          whose_(whose),
          refusals_(refusals),
          nodes_(instance, picture),
          sentinels_(AddressBook::of_sentinels(instance, reported_views(picture))) {}

    Council run() {
        council_.master = instance_master();
        for (size_t i = 0; i < picture_.sentinels.size(); i++) council_.members.push_back(member(i));
        for (size_t i = 0; i < picture_.sentinels.size(); i++) count_votes(i);
        judge();
        return std::move(council_);
    }

  private:
    std::string instance_master() const {
        if (!picture_.master.empty()) return picture_.master;
        const std::string named = named_by_majority();
        if (const NodePicture* node = picture_.node(named); node != nullptr && node->is_master()) return named;
        std::map<std::string, std::string> masters;  // by run id: a process may have two names
        for (const auto& node : picture_.nodes)
            if (node.is_master()) masters.try_emplace(node.view->run_id, node.name);
        // The Sentinels replace the master that they monitor (redis src/sentinel.c sentinelStartFailoverIfNeeded).
        return masters.empty() ? named : masters.size() == 1 ? masters.begin()->second : std::string();
    }

    std::string named_by_majority() const {
        std::map<std::string, size_t> watched;
        size_t watching = 0;
        for (const auto& sentinel : picture_.sentinels) {
            watching += sentinel.master.has_value();
            if (sentinel.master) watched[sentinel.named_master()]++;
        }
        for (const auto& [name, count] : watched)
            if (2 * count > watching) return name;
        return {};
    }

    CouncilMember member(size_t i) const {
        const auto& sentinel = picture_.sentinels[i];
        CouncilMember out;
        if (sentinel.master) out.watches = sentinel.named_master();
        out.on_master = !out.watches.empty() && out.watches == council_.master;
        if (!memories_[i]) {
            out.error = memories_[i].error();
            return out;
        }
        const auto& memory = *memories_[i];
        out.my_id = memory.my_id;
        out.quorum_ok = memory.quorum_ok;
        out.quorum_words = memory.quorum_words;
        for (const auto& told : memory.replicas) out.replicas.push_back(recall(told, i, Kind::replica));
        for (const auto& told : memory.sentinels) out.sentinels.push_back(recall(told, i, Kind::sentinel));
        return out;
    }

    enum class Kind { replica, sentinel };

    Recalled recall(const Remembered& told, size_t speaker, Kind kind) const {
        Recalled out;
        out.told = told;
        out.address = reported_address(told.host, told.port);
        const bool down =
            has_flag(told.flags, "s_down") || has_flag(told.flags, "o_down") || has_flag(told.flags, "disconnected");
        out.heard = !down && told.silent_ms.value_or(fresh_ms + 1) <= fresh_ms;
        const auto ours = kind == Kind::replica
                              ? nodes_.find(told.host, told.port.value_or(0), instance_.sentinels[speaker])
                              : find_sentinel(told, speaker);
        if (ours) {
            const auto& node = kind == Kind::replica ? instance_.nodes[*ours] : instance_.sentinels[*ours];
            const auto& error = kind == Kind::replica ? picture_.nodes[*ours].error : picture_.sentinels[*ours].error;
            out.node = node.name;
            // A pod that is there may come back; of a plain host nothing else tells that anybody belongs there.
            out.standing = error ? Standing::silent : Standing::here;
            if (error && is_gone(*error) && down && node.pod.empty() && !may_come_back(told, speaker, kind))
                out.standing = Standing::ghost;
            return out;
        }
        out.node = whose_(told.host, told.port.value_or(0));
        out.standing = !out.node.empty()                    ? Standing::crossed
                       : out.heard                          ? Standing::elsewhere
                       : may_come_back(told, speaker, kind) ? Standing::silent
                                                            : Standing::ghost;
        return out;
    }

    // The old master after a failover for one: forgotten, it comes back as a second master. A Sentinel says hello when
    // it is back, and the IP of a pod that is gone does not come back with it.
    bool may_come_back(const Remembered& told, size_t speaker, Kind kind) const {
        const auto& master = picture_.sentinels[speaker].master;
        if (kind == Kind::sentinel || !master || (!is_host_name(told.host) && !instance_.ns.empty())) return false;
        return told.silent_ms.value_or(0) < gone_after_ms(*master);
    }

    // What a Sentinel calls itself stays with it where its address does not.
    std::optional<size_t> find_sentinel(const Remembered& told, size_t speaker) const {
        for (size_t i = 0; i < memories_.size(); i++)
            if (!told.id.empty() && memories_[i] && memories_[i]->my_id == told.id) return i;
        const auto at = sentinels_.find(told.host, told.port.value_or(0), instance_.sentinels[speaker]);
        // Somebody else lives there now.
        if (at && !told.id.empty() && memories_[*at] && !memories_[*at]->my_id.empty()) return std::nullopt;
        return at;
    }

    void count_votes(size_t i) {
        auto& member = council_.members[i];
        const auto& sentinel = picture_.sentinels[i];
        if (member.error || !sentinel.master) return;
        member.voters = static_cast<int64_t>(member.sentinels.size()) + 1;
        member.quorum = sentinel.master->quorum.value_or(0);
        member.needed = std::max(member.quorum, member.voters / 2 + 1);
        member.votes = 1;
        const auto count = [&](bool tilt, const std::string& name) {
            member.agreeing += !tilt;
            if (tilt) member.tilted.push_back(name + " is in TILT mode");
        };
        count(sentinel.view->tilt == true, sentinel.name);
        for (const auto& other : member.sentinels) {
            const auto why = why_no_vote(member, other);
            if (!why.empty()) {
                member.no_vote.push_back(why);
                continue;
            }
            member.votes++;
            count(in_tilt(other), other.node);
        }
        member.has_candidate = has_hidden_replicas(*sentinel.master, memories_[i]->replicas);
        for (const auto& replica : member.replicas) {
            const auto why = why_no_candidate(replica, *sentinel.master);
            member.has_candidate = member.has_candidate || why.empty();
            if (!why.empty()) member.no_candidate.push_back(why);
        }
    }

    std::string why_no_vote(const CouncilMember& leader, const Recalled& other) const {
        const std::string& name = other.node.empty() ? other.address : other.node;
        if (other.standing == Standing::crossed) return name + " belongs to another instance";
        if (!other.heard)
            return other.told.silent_ms
                       ? fmt::format("{} has not responded for {}", name, rough_time(*other.told.silent_ms))
                       : name + " does not respond";
        if (other.standing != Standing::here) return {};
        for (size_t i = 0; i < picture_.sentinels.size(); i++) {
            if (picture_.sentinels[i].name != other.node) continue;
            if (council_.members[i].watches.empty()) return name + " is not monitoring this instance's master";
            if (council_.members[i].watches != leader.watches)
                return fmt::format("{} monitors {}", name, council_.members[i].watches);
        }
        return {};
    }

    bool in_tilt(const Recalled& other) const {
        return std::ranges::any_of(picture_.sentinels, [&](const auto& sentinel) {
            return sentinel.name == other.node && sentinel.view && sentinel.view->tilt == true;
        });
    }

    std::string why_no_candidate(const Recalled& replica, const redis::SentinelMaster& master) const {
        const std::string& name = replica.node.empty() ? replica.address : replica.node;
        if (replica.standing == Standing::crossed) return name + " belongs to another instance";
        std::string why = why_not_promoted(master, replica.told);
        if (const auto refusal = refusals_.find(name); why.empty() && refusal != refusals_.end()) why = refusal->second;
        return why.empty() ? why : fmt::format("{}: {}", name, why);
    }

    void judge() {
        const CouncilMember* nearest = nullptr;  // of those that could lead it
        bool asked = false, watched = false;
        const auto lacks = [](const CouncilMember& member) {
            return std::max<int64_t>(0, member.needed - member.votes) +
                   std::max<int64_t>(0, member.quorum - member.agreeing) + !member.has_candidate;
        };
        for (size_t i = 0; i < council_.members.size(); i++) {
            const auto& member = council_.members[i];
            asked = asked || !member.error;
            if (member.error || !member.on_master) continue;
            watched = true;
            if (picture_.sentinels[i].view->tilt == true) continue;
            if (lacks(member) == 0) council_.can_fail_over = true;
            if (nearest == nullptr || lacks(member) < lacks(*nearest)) nearest = &member;
        }
        if (council_.can_fail_over) return;
        if (!asked) {
            council_.obstacles.emplace_back("no Sentinel responds");
            return;
        }
        council_.can_fail_over = false;
        if (council_.master.empty()) {
            council_.obstacles.emplace_back("the master cannot be determined");
        } else if (!watched) {
            council_.obstacles.push_back(fmt::format("no reachable Sentinel monitors the master {}", council_.master));
        } else if (nearest == nullptr) {
            council_.obstacles.push_back(
                fmt::format("every Sentinel that monitors {} is in TILT mode", council_.master));
        } else {
            if (nearest->votes < nearest->needed)
                council_.obstacles.push_back(fmt::format("only {} of {} Sentinels can vote, but a failover needs {}{}",
                                                         nearest->votes, nearest->voters, nearest->needed,
                                                         after_colon(nearest->no_vote)));
            else if (nearest->agreeing < nearest->quorum)
                council_.obstacles.push_back(
                    fmt::format("only {} of {} Sentinels can report the master down, but the quorum is {}{}",
                                nearest->agreeing, nearest->voters, nearest->quorum, after_colon(nearest->tilted)));
            if (!nearest->has_candidate)
                council_.obstacles.push_back(nearest->no_candidate.empty()
                                                 ? "the Sentinels list no replica that can be promoted"
                                                 : "no replica can be promoted: " + some_of(nearest->no_candidate));
        }
    }

    const fleet::Instance& instance_;
    const Picture& picture_;
    const std::vector<Result<redis::SentinelMemory>>& memories_;
    const Whose& whose_;
    const Refusals& refusals_;
    AddressBook nodes_, sentinels_;
    Council council_;
};

}  // namespace

std::string_view standing_name(Standing standing) {
    constexpr std::array<std::string_view, 5> names{"here", "silent", "ghost", "elsewhere", "crossed"};
    return names.at(static_cast<size_t>(standing));
}

Council compare(const fleet::Instance& instance, const Picture& picture,
                const std::vector<Result<redis::SentinelMemory>>& memories, const Whose& whose,
                const Refusals& refusals) {
    return Comparison(instance, picture, memories, whose, refusals).run();
}

std::string rough_time(int64_t ms) {
    constexpr int64_t second = 1'000, minute = 60 * second, hour = 60 * minute, day = 24 * hour;
    if (ms < 2 * minute) return fmt::format("{} s", ms / second);
    if (ms < 2 * hour) return fmt::format("{} min", ms / minute);
    if (ms < 2 * day) return fmt::format("{} h", ms / hour);
    return fmt::format("{} days", ms / day);
}

}  // namespace redisctl::topology
