// What is to be restored, read once from its begin to its end before anything is changed.
#pragma once

#include "backup_store/check.h"
#include "backup_store/find.h"
#include "backup_store/private_folder.h"
#include "base/result.h"
#include "redis/rdb_facts.h"
#include "redis/rdb_visitor.h"
#include "restore/dumped_keys.h"
#include "restore/selection.h"
#include "restore/type_survey.h"
#include "restore/value_cost.h"
#include "session/context.h"

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

namespace redisctl {

struct RestoreFile {
    struct Database {
        uint64_t live = 0, expired = 0;  // selected keys, by this machine's clock when the file was read
        uint64_t unselected = 0;

        uint64_t keys() const { return live + expired + unselected; }
    };
    struct LargeValue {
        std::string key;  // key_text()
        uint8_t type = 0;
        ValueCost cost;
        uint64_t memory = 0;  // estimated
    };

    std::string path;  // as the user named it
    // The plain bytes that were checked. Only they are restored, whatever happens to the source meanwhile.
    std::string checked_path;
    std::shared_ptr<backup::ScratchFile> copy;  // owns checked_path, unless the source was private
    bool is_of_namesake = false;                // of another instance with the name of the target
    bool is_of_alias = false;                   // of the target, under another name
    std::optional<backup::Manifest> manifest;
    std::optional<backup::KeyScan> scan;  // also known without a manifest
    redis::RdbFacts facts;
    uint64_t bytes = 0;                        // plain
    std::string sha256;                        // as it is stored
    std::shared_ptr<const DumpedKeys> dumped;  // read instead of `checked_path` if redisctl cannot parse that
    std::map<uint64_t, Database> databases;
    KeySelection selection;
    bool has_module_data = false;  // outside of keys
    uint64_t all_bytes = 0;        // the estimated memory of all keys
    // The rest describes the live keys only.
    uint64_t live_bytes = 0;
    std::string first_key;        // a name to ask for a permission with; empty: there is no key, or it has none
    std::string largest_key;      // printable, with its database
    uint64_t largest = 0;         // its value, as RESTORE takes it; `large` is not included
    std::string first_of_module;  // printable: a key whose value a module made; empty: none
    uint64_t of_modules = 0;
    FileTypes types;
    // The values that are too large to be held, or that stall the server, by the key's place in the file from 0 on.
    std::map<uint64_t, LargeValue> large;

    Database total() const;
    uint64_t highest_database() const;
    uint64_t selected_functions() const { return selection.is_partial() ? 0 : facts.functions; }
};

// A value up to this size is held while it is sent, a larger one is sent as it is read.
inline constexpr uint64_t held_at_most = 1u << 20;

// `server`: the program for contents that redisctl cannot parse, as for find_server_program().
// Errors: not_found, io; interrupted; refused (NOT_WHOLE), with the check that failed, or because no server can read
// it.
Result<RestoreFile> read_restore_file(Context& context, const backup::Named& named, const std::string& server,
                                      const KeySelection& selection = {});

// If `checked` has failed only because redisctl cannot parse the file, a local server decides. Errors: io; interrupted.
Result<void> check_by_server(Context& context, const backup::Named& named, const std::string& server,
                             backup::Checked& checked);

// Reads it again. `progress` gets the bytes so far. Errors: those of the file and of the visitor.
Result<redis::RdbFacts> visit_keys(const RestoreFile& file, redis::RdbVisitor& visitor,
                                   const std::function<void(uint64_t)>& progress);

// `clock_ahead_ms`: that of the master, compared with this machine's.
bool has_expired(const redis::RdbKey& key, int64_t clock_ahead_ms = 0);

// "NAME in db0", printable and of limited length.
std::string key_text(std::string_view name, uint64_t database);

// Milliseconds since the epoch, by this machine's clock.
int64_t clock_ms();

}  // namespace redisctl
