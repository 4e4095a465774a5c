#include "redis/history.h"

#include "base/text.h"
#include "redis/keyspace.h"

#include <algorithm>
#include <limits>
#include <ranges>
#include <vector>

namespace redisctl::redis {

namespace {

using PositionSource = Position::Source;

constexpr int64_t no_offset_bound = std::numeric_limits<int64_t>::max();

std::string common_history(const Position& first, const Position& second) {
    if (first.source == PositionSource::none || second.source == PositionSource::none) return {};
    for (const std::string* replid : {&first.replid, &first.previous_replid})
        if (!replid->empty() && (*replid == second.replid || *replid == second.previous_replid)) return *replid;
    return {};
}

// What `own` has beyond `other`.
struct Surplus {
    int64_t shared = 0, at_least = 0;
    std::optional<int64_t> at_most;
    Writes writes = Writes::possible;
};

bool may_differ_only_by_pings(const Position& own, const Position& other, int64_t bytes) {
    const bool have_other_keys = own.replid == other.replid && own.keys && other.keys && own.keys != other.keys;
    return !have_other_keys && writes_in(bytes) != Writes::certain;
}

Writes writes_of_surplus(const Position& own, const Position& other, const Surplus& surplus) {
    if (own.replid == other.replid) {
        // The two are not read at the same moment.
        if (other.source == PositionSource::master) return Writes::none;
        if (own.source == PositionSource::master && writes_in(surplus.at_least) == Writes::none)
            return Writes::possible;
        const int64_t ahead = own.at_least - other.at_least;
        const bool is_within =
            ahead <= 0 || (own.at_least <= other.at_most && may_differ_only_by_pings(own, other, ahead));
        if (other.source == PositionSource::complete_files && is_within) return Writes::none;
    }
    if (surplus.at_most && writes_in(*surplus.at_most) == Writes::none) return Writes::none;
    if (writes_in(surplus.at_least) == Writes::none) return Writes::possible;
    // An upper bound above the lower one has allowed for pings already.
    const bool is_exact = own.replid != other.replid || other.at_most == other.at_least;
    return is_exact && may_differ_only_by_pings(own, other, surplus.at_least) ? Writes::possible : Writes::certain;
}

Surplus surplus_of(const Position& own, const Position& other, const std::string& history) {
    const int64_t own_end = own.replid == history ? no_offset_bound : own.branch_offset;
    const bool is_other_on_it = other.replid == history;
    const int64_t other_least = is_other_on_it ? other.at_least : other.branch_offset;
    const int64_t other_most = is_other_on_it ? other.at_most.value_or(no_offset_bound) : other.branch_offset;

    Surplus surplus;
    surplus.shared = std::min({own.at_least, own_end, other_least});
    surplus.at_least = std::max<int64_t>(own.at_least - std::min(own_end, other_most), 0);
    if (own.at_most) surplus.at_most = std::max<int64_t>(*own.at_most - std::min(own_end, other_least), 0);
    surplus.writes = writes_of_surplus(own, other, surplus);
    return surplus;
}

Relation relation_of(Writes only_first, Writes only_second) {
    if (only_second == Writes::none) return Relation::contains;
    if (only_first == Writes::none) return Relation::is_contained;
    return only_first == Writes::certain && only_second == Writes::certain ? Relation::diverged : Relation::unknown;
}

}  // namespace

Position position_of(const NodeView& view) {
    Position position{.is_empty = is_known_empty(view) && view.loading != true};
    const std::optional<int64_t> offset = offset_of(view);
    if (!offset) return position;
    position.source = view.role == Role::master ? PositionSource::master : PositionSource::replica;
    position.replid = view.replid;
    position.at_least = *offset;
    // A master that has never had a replica counts nothing, whatever it writes.
    if (view.role != Role::master || view.backlog_active == true) position.at_most = offset;
    if (view.second_offset) position.previous_replid = view.replid2;
    position.branch_offset = view.second_offset.value_or(1) - 1;
    if (view.data) position.keys = keys_without_expiry(view);
    return position;
}

Position parse_position(std::string_view text) {
    constexpr int64_t largest_offset = int64_t{1} << 60;
    const std::vector<std::string_view> fields = split(text, ',');
    if (fields.size() != 7 || (fields[5] != "files" && fields[5] != "complete-files")) return {};
    const std::optional<int64_t> at_least = parse_int(fields[1]), at_most = parse_int(fields[2]);
    const std::optional<int64_t> branch = parse_int(fields[4]);
    const bool is_in_range = at_least >= 0 && at_most >= at_least && branch >= 0;
    if (!is_in_range || std::max(at_most, branch) > largest_offset) return {};
    return {.source = fields[5] == "files" ? PositionSource::files : PositionSource::complete_files,
            .replid = std::string(fields[0]),
            .at_least = *at_least,
            .at_most = at_most,
            .previous_replid = std::string(fields[3] == "-" ? "" : fields[3]),
            .branch_offset = *branch,
            .known_replids = std::ranges::to<std::vector<std::string>>(split(fields[6], '+'))};
}

// redis src/replication.c replicationCron, and src/server.c sendGetackToReplicas.
Writes writes_in(int64_t bytes) {
    constexpr int64_t ping = 14, getack = 37;
    if (bytes <= ping) return Writes::none;
    const bool may_be_pings = bytes % ping == 0 || (bytes >= getack && (bytes - getack) % ping == 0);
    return may_be_pings ? Writes::possible : Writes::certain;
}

Divergence compare(const Position& first, const Position& second) {
    const bool are_masters = first.source == PositionSource::master && second.source == PositionSource::master;
    if (are_masters && first.replid == second.replid)
        return {.why = "both are masters with the same replication ID, so their offsets cannot be compared"};
    const std::string history = common_history(first, second);
    if (history.empty()) {
        const auto writes_of = [](const Position& one) { return one.is_empty ? Writes::none : Writes::possible; };
        return {.relation = relation_of(writes_of(first), writes_of(second)),
                .why = "they have no common replication history"};
    }
    const Surplus of_first = surplus_of(first, second, history), of_second = surplus_of(second, first, history);
    return {.relation = relation_of(of_first.writes, of_second.writes),
            .replid = history,
            .shared = std::min(of_first.shared, of_second.shared),
            .only_first = of_first.at_most,
            .only_second = of_second.at_most,
            .missing_bytes = of_second.writes == Writes::certain ? of_second.at_least : 0};
}

Divergence compare(const NodeView& first, const NodeView& second) {
    return compare(position_of(first), position_of(second));
}

bool contains(const Position& first, const Position& second) {
    return compare(first, second).relation == Relation::contains;
}

bool is_further(const Position& challenger, const Position& incumbent) {
    const Divergence difference = compare(incumbent, challenger);
    if (difference.relation == Relation::contains) return false;
    if (difference.relation == Relation::is_contained) return true;
    if (difference.replid.empty() || difference.replid != incumbent.replid) return false;
    constexpr int64_t hour_of_pings = 50'400;  // one per second, as with a self-fence
    const int64_t ahead = challenger.at_least - difference.shared;
    return ahead > hour_of_pings || (ahead > 0 && !may_differ_only_by_pings(challenger, incumbent, ahead));
}

std::optional<int64_t> offset_of(const NodeView& view) {
    if (view.role != Role::replica) return view.master_offset;
    // Before Redis 7.0, slave_repl_offset is reset as soon as a full resync is agreed, while the old data remains.
    const bool was_reset = view.applied_offset == 1 && view.master_offset > 1;
    return was_reset ? view.master_offset : view.applied_offset;
}

std::optional<int64_t> extent(const NodeView& view, const std::string& replid) {
    if (replid.empty()) return std::nullopt;
    if (view.replid == replid) return offset_of(view);
    if (view.replid2 == replid && view.second_offset) return *view.second_offset - 1;
    return std::nullopt;
}

}  // namespace redisctl::redis
