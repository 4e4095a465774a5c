#include "restore/checks.h"

#include "base/text.h"
#include "redis/dump_payload.h"
#include "redis/rdb_types.h"
#include "redis/rdb_version.h"
#include "restore/server_program.h"
#include "restore/stall_limits.h"

#include <fmt/core.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

namespace redisctl {

namespace {

using changes::Check;
using changes::Verdict;

class RestoreJudge {
  public:
    RestoreJudge(const RestoreFile& file, const RestoreTarget& target, const InstanceState& state, RestoreMode mode,
                 std::optional<uint64_t> resumed_at)
        : file_(file), target_(target), state_(state), mode_(mode), resumed_at_(resumed_at) {}

    std::vector<Check> all() {
        file();
        origin();
        commands();
        keys();
        command();
        unknown_types();
        stream_features();
        key_attributes();
        databases();
        selection();
        largest();
        stall();
        memory();
        functions();
        modules();
        module_data();
        flush();
        replicas();
        durability();
        record();
        return std::move(checks_);
    }

  private:
    void add(const char* name, Verdict verdict, std::string value, std::string limit, std::string hint = {},
             bool overridable = false) {
        checks_.push_back(
            {name, verdict, state_.masters.agreed, std::move(value), std::move(limit), std::move(hint), overridable});
    }

    void file() {
        std::string value =
            fmt::format("{} keys, {}, format {}", file_.facts.keys(), human_bytes(file_.bytes), file_.facts.version);
        const bool vouched = file_.facts.checksum == redis::RdbChecksum::good || file_.manifest.has_value();
        if (!vouched) value += "; it has no checksum, and there is no manifest";
        checks_.push_back(
            {"file", vouched ? Verdict::ok : Verdict::warn, "", value, "verified by its checksum or its manifest"});
    }

    void origin() {
        if (!file_.manifest) return;
        const backup::Manifest& manifest = *file_.manifest;
        const std::string name = printable(manifest.full_name());
        const bool same_name = manifest.instance == state_.name && manifest.ns == state_.ns;
        const bool same = same_name ? !file_.is_of_namesake : file_.is_of_alias;
        add("origin", same ? Verdict::ok : Verdict::warn,
            file_.is_of_namesake ? fmt::format("a backup of another instance named {}, from {}", name, manifest.time)
                                 : fmt::format("a backup of {}, from {}", name, manifest.time),
            fmt::format("a backup of {}", state_.full_name()), same ? "" : "check that it is the right file");
    }

    void commands() {
        if (!file_.manifest || !file_.manifest->aof) return;
        const backup::Aof& aof = *file_.manifest->aof;
        add("commands", Verdict::warn,
            fmt::format("{} logged after the RDB was saved (up to {}) will not be restored",
                        counted(static_cast<int64_t>(aof.commands), "command"), aof.time),
            "the RDB only", Hint("restore aof", printable(file_.manifest->id)));
    }

    void keys() {
        const int64_t there = sum_of(target_.keys);
        const bool refused = !resumed_at_ && mode_ == RestoreMode::into_empty && there != 0;
        const char* limit = "0 keys";
        if (mode_ == RestoreMode::merge) limit = "any: --merge";
        if (mode_ == RestoreMode::only_missing) limit = "any number (--only-missing keeps them)";
        if (mode_ == RestoreMode::prefixed) limit = "any number (--prefix keeps them)";
        if (mode_ == RestoreMode::replace_all) limit = "any number (--replace-all deletes them)";
        if (resumed_at_) limit = "any number (resuming an interrupted restore)";
        add("target-keys", refused ? Verdict::block : Verdict::ok, fmt::format("{} keys", there), limit,
            refused ? restore_modes_hint(file_.selection) : "");
    }

    void selection() {
        if (!file_.selection.is_partial()) return;
        const RestoreFile::Database total = file_.total();
        const uint64_t selected = total.live + total.expired;
        add("selection", selected > 0 ? Verdict::ok : Verdict::warn,
            fmt::format("{} of {} keys are selected", selected, total.keys()), "at least one key",
            selected > 0 ? "" : "check --pattern and --db");
    }

    // The most expensive command for each key that is large in the file or on the master.
    std::map<uint64_t, std::pair<std::string, CommandCost>> large_commands() const {
        std::map<uint64_t, std::pair<std::string, CommandCost>> commands;
        for (const auto& [place, value] : file_.large) {
            if (target_.overlap.existing_large.contains(place) && !copies_conflicts()) continue;
            const bool is_split = target_.stages && value.cost.piece;
            commands[place] = {value.key, is_split ? *value.cost.piece : value.cost.whole};
        }
        if (target_.stages) return commands;
        for (const auto& [place, replaced] : target_.overlap.replaced) {
            auto& [key, cost] = commands[place];
            key = replaced.key;
            cost.stall += replaced.stall;
        }
        return commands;
    }

    void stall() {
        Millis longest = harmless_stall;
        std::string value;
        for (const auto& [place, command] : large_commands()) {
            const auto& [key, cost] = command;
            if (cost.stall <= longest) continue;
            longest = cost.stall;
            value = fmt::format("{} may block the master for {} ms", key, longest.count());
        }
        const std::string& unknown = target_.overlap.why_unknown;
        if (!unknown.empty())
            add("replaced-keys", Verdict::warn, "their sizes are unknown: " + unknown,
                "no large key is overwritten, which would block the master", "allow MEMORY USAGE");
        if (value.empty()) return add("stall", Verdict::ok, "no long command", "no failover", "", true);
        if (!target_.why_no_staging.empty()) value += "; keys cannot be written in pieces: " + target_.why_no_staging;
        judge_stall(longest, value);
    }

    void judge_stall(Millis longest, const std::string& value) {
        const std::optional<Millis> down_after = sentinel_stall_limit(state_);
        const std::optional<Millis>& liveness = target_.liveness_limit;
        if (down_after && longest >= *down_after)
            return add("stall", Verdict::block, value, fmt::format("less than {} ms (down-after)", down_after->count()),
                       Hint("sentinel set", "down-after-milliseconds", 2 * longest.count()), true);
        if (liveness && longest >= *liveness)
            return add("stall", Verdict::block, value,
                       fmt::format("less than {} ms (liveness probe)", liveness->count()),
                       "raise failureThreshold of the master's liveness probe", true);
        const bool is_long = longest >= Millis(1'000);
        if (is_long && !down_after && !state_.sentinels.empty())
            return add("stall", Verdict::unknown, value, "less than down-after, which no Sentinel reports",
                       Hint("status"), true);
        add("stall", is_long ? Verdict::warn : Verdict::ok, value, "no failover", "", true);
    }

    // One trial RESTORE shows whether the command is permitted, the node is a writable master, and the format is
    // supported.
    void command() {
        constexpr const char* wanted = "RESTORE is allowed, and the RDB format is supported";
        const std::optional<Error>& said = target_.restore_said;
        if (!said) return add("restore", Verdict::ok, "RESTORE works", wanted);
        if (said->cause.find("payload version") == std::string::npos)
            return add("restore", Verdict::block, with_cause(*said), wanted, said->hint);
        const PayloadTypes& payloads = target_.payloads;
        std::string value = fmt::format("{} does not support RDB format {}", target_.version, payloads.format);
        if (!payloads.key_of_newest.empty())
            value += fmt::format(", which key {} needs: it is {}", payloads.key_of_newest,
                                 redis::describe_type(payloads.newest));
        add("restore", Verdict::block, value, "a server that supports the format", hint_for_newest_type());
    }

    std::string hint_for_newest_type() const {
        const std::string server = redis::is_expiring_hash(target_.payloads.newest)
                                       ? "a server that is not older than Redis 7.4 or Valkey 9"
                                       : "a server that is not older than the one that saved the file" + saved_by();
        return fmt::format("restore to {}, or select other keys with --pattern", server);
    }

    // A release can add a type without a new format number, so the trial RESTORE proves nothing about it.
    bool may_lack_newest_type() const {
        if (!file_.dumped || target_.payloads.newest <= redis::last_common_type) return false;
        const redis::NodeView* master = state_.view_of(state_.masters.agreed);
        const std::optional<redis::Release> writer = writer_of(file_.facts.notes);
        return master != nullptr && writer && !redis::is_same_or_later({master->server, master->version}, *writer);
    }

    void unknown_types() {
        const PayloadTypes& payloads = target_.payloads;
        const bool lacks = payloads.lacks_newest && !target_.restore_said;
        if (!lacks && !may_lack_newest_type()) return;
        add("data-types", Verdict::block,
            fmt::format("{} {} not support key {}: it is {}", target_.version, lacks ? "does" : "may",
                        payloads.key_of_newest, redis::describe_type(payloads.newest)),
            "a server that supports the type", hint_for_newest_type());
    }

    void stream_features() {
        const auto is_stream = [](const auto& conversion) { return conversion.second == redis::rdb_type::stream; };
        if (std::ranges::none_of(target_.payloads.converted, is_stream)) return;
        const auto warn = [&](const SurveyedKeys& streams, const std::string& what, const char* hint) {
            if (streams.count == 0) return;
            add("stream-features", Verdict::warn,
                fmt::format("{} (first: {}): {}", counted(streams.count, "stream"), streams.first, what),
                "streams are restored unchanged", hint);
        };
        warn(file_.types.with_released_entries,
             fmt::format("the entries that XNACK has released become pending for the consumer {}",
                         redis::released_entries_consumer),
             "workers get them with XAUTOCLAIM");
        warn(file_.types.with_producers, "the IDs by which XADD IDMP detects duplicates are left out",
             "do not let producers repeat their last entries");
    }

    // DUMP has only the value. Whatever else a key has, redisctl must know to copy it.
    void key_attributes() {
        constexpr const char* wanted = "keys keep their attributes";
        const SurveyedKeys& blessed = file_.types.blessed;
        if (!target_.why_no_blessing.empty())
            add("key-attributes", Verdict::warn,
                fmt::format("BLESS is left out, so {} (first: {}) can be evicted: {}", counted(blessed.count, "key"),
                            blessed.first, target_.why_no_blessing),
                wanted, "restore to Redis 8.12 or later, as a user who may run BLESS SET and EVAL");
        const std::optional<redis::Release> writer = writer_of(file_.facts.notes);
        if (file_.dumped && writer && !redis::rdb_version_of(*writer))
            add("key-attributes", Verdict::warn,
                fmt::format("redisctl does not know the file's release{}: it copies values, expiry times and BLESS "
                            "flags, and leaves out any other attribute of a key",
                            saved_by()),
                wanted, "to keep everything, use a newer redisctl, or start a server from the file");
    }

    static std::string with_cause(const Error& error) {
        return error.message + (error.cause.empty() ? "" : ": " + error.cause);
    }

    std::string saved_by() const {
        const auto& notes = file_.facts.notes;
        if (notes.contains("valkey-ver")) return fmt::format(" (valkey {})", printable(notes.at("valkey-ver")));
        return notes.contains("redis-ver") ? fmt::format(" ({})", printable(notes.at("redis-ver"))) : "";
    }

    void databases() {
        const uint64_t highest = file_.highest_database();
        const std::string limit =
            target_.databases ? fmt::format("{} databases, SELECT allowed", *target_.databases) : "SELECT allowed";
        const std::optional<Error>& said = target_.select_said;
        if (!said) return add("databases", Verdict::ok, fmt::format("up to db{}", highest), limit);
        add("databases", Verdict::block, fmt::format("SELECT {}: {}", highest, with_cause(*said)), limit, said->hint);
    }

    // Above either limit the server hangs up (redis src/networking.c processMultibulkBuffer, readQueryFromClient).
    void largest() {
        uint64_t bytes = file_.largest;
        std::string largest_key = file_.largest_key;
        for (const auto& [place, command] : large_commands()) {
            const auto& [key, cost] = command;
            const uint64_t payload = 1 + cost.bytes + redis::DumpPayload::footer_size;
            if (payload <= bytes) continue;
            bytes = payload;
            largest_key = key;
        }
        if (bytes == 0) return;
        // Fall back to the defaults, because CONFIG may be denied. The rest of the command counts against the query
        // buffer too.
        constexpr int64_t usual_bulk = 512 << 20, usual_query = 1 << 30, around = 64 << 10;
        const int64_t bulk = target_.max_bulk_bytes.value_or(usual_bulk),
                      query = target_.max_query_bytes.value_or(usual_query) - around;
        const auto limit = static_cast<uint64_t>(std::max<int64_t>(0, std::min(bulk, query)));
        const char* name = query < bulk ? "client-query-buffer-limit" : "proto-max-bulk-len";
        const bool fits = bytes <= limit;
        add("largest-value", fits ? Verdict::ok : Verdict::block,
            fmt::format("{}: {}", human_bytes(bytes), largest_key),
            fmt::format("at most {} ({})", human_bytes(limit), name),
            fits ? "" : Hint("config set", name, bytes + bytes / 4 + 2 * around).text());
    }

    // The RDB records the memory usage of the server that saved it. That includes buffers, which the target's own usage
    // already has. The estimate cannot look into the values of modules or of unknown types.
    int64_t memory_of_all_keys() const {
        const auto estimate = static_cast<int64_t>(file_.all_bytes);
        const auto note = file_.facts.notes.find("used-mem");
        int64_t memory = note == file_.facts.notes.end() ? estimate : parse_int(note->second).value_or(estimate);
        const bool is_estimate_reliable = estimate > 0 && file_.of_modules == 0 && !file_.dumped;
        if (is_estimate_reliable && !empties()) memory = std::min(memory, estimate + estimate / 4);
        return std::max(memory, static_cast<int64_t>(file_.bytes));
    }

    void memory() {
        const double share = std::min(share_to_write(), still_to_come());
        changes::MemoryNeed need{static_cast<int64_t>(static_cast<double>(memory_of_all_keys()) * share)};
        for (const auto& [place, command] : large_commands())
            need.payload = std::max(need.payload, static_cast<int64_t>(command.second.bytes));
        need.deletes_first = empties();
        checks_.push_back(target_.memory.check("memory", need));
    }

    bool empties() const { return mode_ == RestoreMode::replace_all && !resumed_at_; }

    bool copies_conflicts() const { return mode_ == RestoreMode::only_missing && !file_.selection.prefix.empty(); }

    double share_to_write() const {
        if (file_.all_bytes == 0) return 1;
        uint64_t bytes = file_.live_bytes - target_.overlap.existing_bytes;
        if (copies_conflicts() && target_.conflicts) bytes += target_.conflicts->memory;
        return static_cast<double>(bytes) / static_cast<double>(file_.all_bytes);
    }

    // The fraction of the file that remains to be restored, by the resume position. Unless merging, the target's key
    // count is used too, because a new master has most of the keys sent to its predecessor.
    double still_to_come() const {
        const auto all = static_cast<double>(file_.facts.keys());
        if (!resumed_at_ || all == 0 || keeps_live_keys(mode_)) return 1;
        auto there = static_cast<double>(*resumed_at_);
        if (mode_ != RestoreMode::merge) there = std::max(there, static_cast<double>(sum_of(target_.keys)));
        return std::clamp(1 - there / all, 0.0, 1.0);
    }

    void functions() {
        if (file_.selected_functions() == 0 || mode_ == RestoreMode::prefixed) return;
        const std::string value = fmt::format("{} function libraries in the file", file_.facts.functions);
        if (!target_.has_functions)
            return add("functions", Verdict::block, value + ", but the server does not support FUNCTION", "FUNCTION",
                       "restore to Redis 7.0 or later");
        if (mode_ == RestoreMode::only_missing)
            return add("functions", Verdict::ok, value, "libraries with the same name are kept");
        const bool some = target_.functions && !target_.functions->empty();
        add("functions", some && !empties() && !resumed_at_ ? Verdict::warn : Verdict::ok,
            some ? fmt::format("{}; on the server: {}", value, fmt::join(*target_.functions, ", ")) : value,
            "libraries with the same name are replaced");
    }

    void modules() {
        if (file_.of_modules == 0) return;
        const std::string value = fmt::format("{} module values (first: {})", file_.of_modules, file_.first_of_module);
        const bool none = target_.modules == size_t{0};
        add("modules", none ? Verdict::block : Verdict::warn, value + (none ? "; no module is loaded" : ""),
            "the same modules are loaded", Hint("cli", "--", "MODULE", "LIST"));
    }

    void module_data() {
        if (!file_.has_module_data) return;
        add("module-data", Verdict::warn, "module data outside of keys, such as search indexes, is not restored",
            "all data is in keys", "create it again afterwards, or start a server from the RDB file");
    }

    void flush() {
        if (!empties()) return;
        if (target_.has_flush) return add("flush", Verdict::ok, "FLUSHALL is available", "available");
        if (target_.has_scan_and_unlink)
            return add("flush", Verdict::ok, "FLUSHALL is disabled, so SCAN and UNLINK are used", "available");
        add("flush", Verdict::block, "FLUSHALL is renamed or disabled, and so is SCAN or UNLINK", "available",
            "use --merge, which deletes nothing");
    }

    void replicas() {
        std::vector<std::string> bad;
        size_t good = 0;
        for (const NodeState& node : state_.nodes) {
            if (node.name == state_.masters.agreed) continue;
            if (node.is_replica() && node.view->link_up == true && node.master_node == state_.masters.agreed)
                good++;
            else
                bad.push_back(node.name);
        }
        add("replicas", bad.empty() ? Verdict::ok : Verdict::warn,
            bad.empty() ? fmt::format("{} connected", good)
                        : fmt::format("{} connected; not connected: {}", good, fmt::join(bad, ", ")),
            "all replicas connected (to receive the restored data)", bad.empty() ? "" : Hint("status").text());
    }

    void durability() {
        if (!target_.aof) return;
        const bool kept = *target_.aof || target_.saves;
        add("on-disk", kept ? Verdict::ok : Verdict::warn,
            *target_.aof    ? "AOF is on: restored data is appended to it"
            : target_.saves ? "no AOF, but the server saves RDB snapshots automatically"
                            : "AOF and RDB snapshots are both off: nothing is written to disk",
            "AOF or RDB snapshots enabled", kept ? "" : "afterwards: " + Hint("cli", "--", "BGSAVE"));
    }

    void record() {
        if (file_.facts.has_restore_record)
            checks_.push_back({"complete", Verdict::warn, "", "the file was saved during an unfinished restore",
                               "a complete backup", Hint("backup list")});
        if (!target_.spare_database)
            add("record", Verdict::warn,
                "no empty database for the key that marks a running restore: only this machine could detect an "
                "interruption",
                "an unused database between 1 and 15");
    }

    const RestoreFile& file_;
    const RestoreTarget& target_;
    const InstanceState& state_;
    RestoreMode mode_;
    std::optional<uint64_t> resumed_at_;
    std::vector<Check> checks_;
};

}  // namespace

std::string restore_modes_hint(const KeySelection& selection) {
    std::string hint = "--only-missing keeps all current keys; --merge overwrites those that are in the backup";
    if (!selection.is_partial()) hint += "; --replace-all deletes all current keys first";
    return hint;
}

Result<std::vector<Check>> restore_checks(const RestoreFile& file, const RestoreTarget& target,
                                          const InstanceState& state, RestoreMode mode,
                                          std::optional<uint64_t> resumed_at,
                                          const std::vector<std::string>& overrides) {
    std::vector<Check> checks = RestoreJudge(file, target, state, mode, resumed_at).all();
    for (const std::string& name : overrides) {
        const auto check = std::ranges::find(checks, name, &Check::name);
        if (check == checks.end() || !check->overridable)
            return fail(ErrorCode::usage, fmt::format("--override: '{}' cannot be overridden", printable(name)),
                        "only the checks memory and stall can be overridden", Hint::again("--override", "memory"));
        if (!changes::refuses(*check)) continue;
        check->verdict = Verdict::warn;
        check->overridden = true;
    }
    return checks;
}

}  // namespace redisctl
