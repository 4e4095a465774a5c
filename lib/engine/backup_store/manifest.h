// What stands beside a backup, as JSON: of what it is, and how it can be told to be whole.
#pragma once

#include "base/result.h"
#include "redis/rdb_facts.h"

#include <nlohmann/json_fwd.hpp>

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl::backup {

// One file of settings, of Kubernetes objects or of an AOF, in the same folder as the manifest, or in the backup's own
// below it.
struct Part {
    std::string kind;  // config | sentinel | k8s | aof
    std::string name;  // the node, or the objects' plural: redis-0, statefulsets; of an AOF incr, manifest
    std::string file;
    uint64_t bytes = 0;
    std::string sha256;  // of the file as it stands there
    bool encrypted = false;
    std::vector<std::string> not_told = {};  // settings that may be set and cannot be read: auth-pass of a Sentinel
};

// What should be in it and is not, and why.
struct Missing {
    std::string kind, name, why;
};

// A period whose writes arrived only at its end, and so have that timestamp. RFC 3339.
struct Delay {
    std::string from, to;
};

// A command that removes or replaces all keys of a database.
struct Flush {
    int64_t number = 0;  // among those of its AOF, from 1
    std::string command;
    std::string time;      // RFC 3339
    int64_t database = 0;  // the selected one
};
bool is_flush(std::string_view command);       // FLUSHALL, FLUSHDB or SWAPDB
inline constexpr size_t most_flushes = 1'000;  // in a manifest

// What a restarted recorder needs to continue a recording.
struct Continuation {
    std::string writer;    // the ID of the run that wrote it last; IDs sort by time
    std::string replid;    // the history of Aof::offset
    int64_t database = 0;  // the selected one at that offset
};

// The commands behind the RDB, which is then the base of an AOF.
struct Aof {
    int64_t offset = 0;     // up to there, in the same history
    std::string time;       // RFC 3339, when the last of them were there
    uint64_t commands = 0;  // in all its files
    std::string ended;      // caught-up | duration | interrupted | broken | new-base | open (running or killed)
    // 1: one file of commands. 2: a recording, with any number of files; its manifest is replaced as it grows.
    int version = 1;
    std::string from = {};  // RFC 3339, the time of the base; empty in version 1
    std::vector<Delay> delays = {};
    std::vector<Flush> flushes = {};
    std::optional<Continuation> continuation = {};  // only of --follow

    bool is_open() const { return ended == "open"; }
};
inline constexpr int recording_version = 2;

// An RDB that was read key by key from a node in use, and so is not from one instant. It has no place in a replication
// history, so no commands can be replayed on it.
struct KeyScan {
    std::string until;               // RFC 3339; the keys were read between Manifest::time and then
    std::string functions_not_read;  // why; empty: they were read
};

// The members from node to took_ms are of the RDB, where there is one.
struct Manifest {
    std::string id;    // of the run: several instances may share it
    std::string time;  // RFC 3339, when it was asked for: all that was acknowledged before is in it, up to the lag
    std::string context, ns, instance, node;
    // What tells the instance from others of its name: the UIDs of its Services and pods, or the addresses of its
    // hosts. A Sentinel also has the entry "sentinel:ADDRESS".
    std::set<std::string> identity;
    bool safety = false;  // made before a change discards data; retention and "latest" ignore it
    std::string role;     // master | replica, of the node then
    std::string server, server_version, run_id;
    std::string replid;  // the history, and the place in it
    int64_t offset = 0;
    std::optional<int64_t> lag_bytes;  // of a replica, when it was chosen
    int rdb_version = 0;
    // nullopt: not counted, and why.
    std::optional<std::map<uint64_t, redis::RdbDatabase>> keys;
    std::optional<int64_t> dataset_bytes;  // used_memory_dataset of the node
    std::string not_counted;
    std::string not_restorable;  // why_not_restorable(), when it was made; empty: it can be restored
    uint64_t functions = 0;
    std::string checksum;  // good | absent, of the RDB's own
    std::string file;      // its name, as of Part
    uint64_t bytes = 0;
    std::string sha256;
    bool compressed = false, encrypted = false;
    int64_t took_ms = 0;
    std::optional<KeyScan> scan;
    std::optional<Aof> aof;
    std::vector<Part> parts;
    std::vector<Missing> missing;

    bool has_rdb() const { return !file.empty(); }
    std::vector<Part> files() const;  // the RDB, as a part of the kind and name "rdb", then all parts
    uint64_t total_bytes() const;     // of the RDB and all parts
    uint64_t total_keys() const;      // 0 if they were not counted
    std::string contents() const;     // "rdb", "config", "rdb+config+k8s", "rdb+aof"
    const std::string& end_time() const { return aof ? aof->time : time; }  // of its newest data
    std::string full_name() const { return ns.empty() ? instance : ns + "/" + instance; }
};

// The members are the contract; the version of redisctl that wrote it stands beside them.
nlohmann::ordered_json to_json(const Manifest& manifest);
std::string manifest_text(const Manifest& manifest);

// Errors: io: it is no manifest of ours, and why; with the reason NEWER_FORMAT if a later version wrote it.
Result<Manifest> parse_manifest(std::string_view text);

// 20261122T033000Z-1a2b3c4d: sorts by time, and no two runs share it.
std::string new_id();
// The ID in the name of one of a backup's files; empty if it has none.
std::string id_in(std::string_view file_name);
// The name without its ending: the instance made safe for a file system, and the id.
std::string file_stem(const Manifest& manifest);
std::string manifest_name(const Manifest& manifest);  // <stem>.json
// <stem>.<name><ending>, the name made safe for a file system.
std::string file_of_part(const Manifest& manifest, std::string_view name, std::string_view ending);

// The backup's own folder, for what Redis wants in one and under names of its own: <stem>.aof
std::string aof_folder_name(const Manifest& manifest);

// The files of an AOF, named as a server with the default appendfilename names them. Segments count from 1.
inline constexpr const char *aof_base_name = "appendonly.aof.1.base.rdb", *aof_list_name = "appendonly.aof.manifest";
// `mark` tells apart the segments of a run that continues a recording.
std::string aof_segment_name(size_t number, std::string_view mark = {});
// Always stored plain, and with the plain names: a server then refuses an encoded backup instead of starting empty.
std::string aof_list_text(const std::vector<std::string>& segments);

inline constexpr std::string_view aof_kind = "aof", aof_incr = "incr";

// How a part of Kubernetes objects ends: JSON too, and no manifest.
inline constexpr std::string_view objects_ending = ".k8s.json";

}  // namespace redisctl::backup
