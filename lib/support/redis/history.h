// The one comparison of two datasets. harden/data_position.sh repeats it for the start hook, and
// tests/unit/data_positions.txt has the cases of both. Pure.
//
// A history is a replication ID. A node has its own up to its offset, and the one from before its promotion up to
// second_repl_offset - 1 (redis src/replication.c shiftReplicationId, masterTryPartialResynchronization).
#pragma once

#include "redis/node_view.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl::redis {

struct Position {
    enum class Source : uint8_t {
        none,
        master,          // its INFO; it has the end of its history
        replica,         // its INFO, which also shows the offset of an RDB that it has loaded
        files,           // a recorded offset, and the growth of the AOF since
        complete_files,  // the same for a master that has stopped with all its writes in its files
    };

    Source source = Source::none;
    std::string replid = {};
    int64_t at_least = 0;
    std::optional<int64_t> at_most = {};
    std::string previous_replid = {};
    int64_t branch_offset = 0;  // the last byte of the previous history
    // Without an expiry. A count can show that two datasets differ, but never which one is newer.
    std::optional<int64_t> keys = {};
    bool is_empty = false;
    std::vector<std::string> known_replids = {};  // the last histories that a start hook has seen its node on

    bool is_of_files() const { return source == Source::files || source == Source::complete_files; }
};

Position position_of(const NodeView& view);

// "REPLID,AT_LEAST,AT_MOST,PREVIOUS_REPLID,BRANCH_OFFSET,SOURCE,REPLID+REPLID...", as a start hook announces it.
// Invalid text gives the source `none`.
Position parse_position(std::string_view text);

// The one rule for pings. An offset also counts the master's pings, and the request for acknowledgements that it sends
// at a shutdown. A write can be as long as several of those, so only the shortest differences are known to be none.
enum class Writes : uint8_t { none, possible, certain };
Writes writes_in(int64_t bytes);

// What an idle master sends between two records of its offset: ten pings and that request.
inline constexpr int64_t most_idle_bytes = 177;

enum class Relation : uint8_t {
    contains,      // the first has every write of the second; they may be equal
    is_contained,  // the second has every write of the first
    diverged,
    unknown,
};

struct Divergence {
    Relation relation = Relation::unknown;
    // The history that both have, and its last byte that both have. If the ID is empty, `why` says why none is known.
    std::string replid = {};
    int64_t shared = 0;
    std::string why = {};
    // The most bytes that each can have beyond that, including pings; nullopt if there is no bound.
    std::optional<int64_t> only_first = {}, only_second = {};
    int64_t missing_bytes = 0;  // the fewest that the first lacks, if it is certain to lack writes
};

Divergence compare(const Position& first, const Position& second);
Divergence compare(const NodeView& first, const NodeView& second);
bool contains(const Position& first, const Position& second);

// Whether the challenger's data should replace the incumbent's: it has more, or lies beyond the incumbent's lower
// bound, or has writes of a later master.
bool is_further(const Position& challenger, const Position& incumbent);

// The offset up to which the node has applied its own history.
std::optional<int64_t> offset_of(const NodeView& view);

// How much of this history the node has; nullopt: nothing that is known.
std::optional<int64_t> extent(const NodeView& view, const std::string& replid);

}  // namespace redisctl::redis
