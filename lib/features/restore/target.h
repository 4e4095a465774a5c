// Where it is to be restored to, as the master itself tells: what it holds, what it would take, and what it permits.
// Nothing is changed by asking.
#pragma once

#include "base/result.h"
#include "checks/memory_budget.h"
#include "fleet/node.h"
#include "model/instance_state.h"
#include "redis/info_fields.h"
#include "restore/backup_file.h"
#include "restore/conflicts.h"
#include "restore/overlap.h"
#include "restore/payload_types.h"
#include "session/context.h"
#include "session/restore_record.h"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace redisctl {

// Keys by number of database, without redisctl's lock and restore record.
using KeyCounts = std::map<uint64_t, int64_t>;
int64_t sum_of(const KeyCounts& keys);

// Keys and hash fields that have expired: a hash that goes with its last field is not counted as an expired key.
std::optional<int64_t> count_expired(const redis::InfoFields& info);

struct RestoreTarget {
    std::string run_id, replid, replid2;  // its history, and the one that it went on with when it became the master
    std::string version;                  // "redis 7.0.15"
    KeyCounts keys;
    std::optional<int64_t> used_memory, expired_keys, databases, max_bulk_bytes, max_query_bytes;
    std::optional<bool> aof;
    bool saves = false;                                 // it writes an RDB by itself
    std::optional<std::vector<std::string>> functions;  // names of libraries; nullopt: it does not tell
    bool has_functions = false;                         // it knows them at all
    bool has_flush = false;
    bool has_scan_and_unlink = false;
    std::optional<size_t> modules;     // nullopt: it does not tell
    std::optional<Error> select_said;  // to SELECT of the highest database of the file
    PayloadTypes payloads;
    // To a RESTORE whose payload has a good footer of that format and no value. Nullopt: it would take it.
    std::optional<Error> restore_said;
    std::optional<RestoreRecord> record;     // of an earlier restore
    std::optional<uint64_t> spare_database;  // for the record of this one; nullopt: all are in use
    int64_t clock_ahead_ms = 0;              // of this machine's

    // Set by Restore::examine_keys().
    changes::MemoryBudget memory;
    KeyOverlap overlap;
    std::optional<KeyConflicts> conflicts;  // only if the plan needs them
    bool stages = false;                    // large and blessed keys are written under a temporary name
    std::string why_no_staging;             // although some keys need it
    std::string why_no_blessing;            // although some keys are blessed
    std::optional<Millis> liveness_limit;
};

// Errors: those of the connection; what it answers to INFO.
Result<RestoreTarget> ask_restore_target(Context& context, const fleet::Node& master, const RestoreFile& file);

// What one node holds now, and its place in the history. Errors: as above.
struct Holding {
    redis::NodeView view;
    KeyCounts keys;
    redis::InfoFields info;
    std::optional<RestoreRecord> record;
};
std::vector<Result<Holding>> ask_holdings(Context& context, const std::vector<const fleet::Node*>& nodes);

}  // namespace redisctl
