#include "restore/journal.h"

#include "base/json_values.h"
#include "base/reasons.h"
#include "base/text.h"
#include "session/journal_directory.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <utility>

namespace redisctl {

namespace {

using ModeName = std::pair<RestoreMode, std::string_view>;
constexpr std::array<ModeName, 5> mode_names{{{RestoreMode::into_empty, "into-empty"},
                                              {RestoreMode::merge, "merge"},
                                              {RestoreMode::only_missing, "only-missing"},
                                              {RestoreMode::prefixed, "prefixed"},
                                              {RestoreMode::replace_all, "replace-all"}}};

RestoreMode mode_of(const std::string& name) {
    const auto* found = std::ranges::find(mode_names, name, &ModeName::second);
    return found == mode_names.end() ? RestoreMode::into_empty : found->first;
}

std::optional<int64_t> count_at(const Json& record, const char* key) {
    const auto found = record.find(key);
    return found != record.end() && found->is_number() ? std::optional(found->get<int64_t>()) : std::nullopt;
}

// Earlier versions did not record which keys existed, so any key up to the place may have.
KeyPlaces::Tail existing_places_in(const Json& record, const Replayed& replayed) {
    const std::optional<int64_t> offset = count_at(record, "existingOffset");
    const std::optional<std::string> bits = base64_decode(text_at(record, "existingBits"));
    if (offset >= 0 && bits) return {static_cast<size_t>(*offset), *bits};
    return {replayed.existing > 0 ? replayed.place / 8 + 1 : 0, {}};
}

void read_place(const Json& record, Replayed& replayed) {
    replayed.place = record.value("done", uint64_t{0});
    replayed.expired = record.value("expired", uint64_t{0});
    replayed.unselected = record.value("unselected", uint64_t{0});
    replayed.existing = record.value("existing", uint64_t{0});
    replayed.functions = record.value("functions", uint64_t{0});
    replayed.refused = record.value("refused", uint64_t{0});
    replayed.refusals = record.value("refusals", std::vector<std::string>{});
    const Json restored = record.value("restored", Json::object());
    for (const auto& [number, keys] : restored.items())
        if (const auto database = parse_int(number)) replayed.restored[static_cast<uint64_t>(*database)] = keys;
    replayed.evicted = integer_at(record, "evicted");
    replayed.existing_places.apply(existing_places_in(record, replayed));
}

void read(const Json& record, StoppedRestore& stopped) {
    const std::string kind = record.value("record", "");
    if (kind == "restore") {
        stopped.file = record.value("file", "");
        stopped.sha256 = record.value("sha256", "");
        stopped.mode = mode_of(record.value("mode", ""));
        stopped.selection = record.value("selection", "");
        stopped.master = record.value("master", "");
        stopped.run_id = record.value("runId", "");
        stopped.replid = record.value("replid", "");
        stopped.expired_keys = count_at(record, "expiredKeys");
        stopped.replayed = {};
    } else if (kind == "intent" && record.value("step", "") == "replay") {
        stopped.sending = true;
    } else if (kind == "emptied") {
        stopped.emptied = true;
    } else if (kind == "safety-backup") {
        stopped.safety_backup = record.value("path", "");
    } else if (kind == "place") {
        read_place(record, stopped.replayed);
    }
}

bool is_of(const StoppedRestore& stopped, const changes::SystemId& system, const RestoreTarget& target) {
    if (stopped.run_id == target.run_id || stopped.replid == target.replid2) return true;
    return changes::same_system(changes::system_of(stopped.recorded.plan), system);
}

}  // namespace

// A master also takes a new ID when it creates or frees its backlog, as for a backup without replicas. Unlike a
// promotion, that leaves no second ID.
bool StoppedRestore::goes_on_in(const RestoreTarget& target) const {
    const bool has_no_second_id = target.replid2 == std::string(40, '0');
    return run_id == target.run_id && (replid == target.replid || has_no_second_id);
}

Result<StoppedRestore> find_stopped(const Environment& environment, const changes::SystemId& system,
                                    const InstanceState& state, const RestoreFile& file, const RestoreTarget& target) {
    const auto nothing = [&](const std::string& cause, const std::string& hint = {}) {
        return fail({ErrorCode::refused,
                     fmt::format("found no interrupted restore of this file for {}", state.full_name()), cause, hint,
                     "NOTHING_TO_RESUME"});
    };
    std::optional<StoppedRestore> other;
    const auto is_wanted = [](const changes::JournalSummary& one) { return changes::restores_keys(one.command); };
    for (const changes::Recorded& recorded : changes::read_journals(environment, changes::all_journals, is_wanted)) {
        // One that was refused has changed nothing.
        if (recorded.unreadable || recorded.continue_command.empty() ||
            (recorded.ended && recorded.outcome == "refused"))
            continue;
        TRY_ASSIGN(const std::vector<Json> records, changes::read_records(recorded.path));
        StoppedRestore stopped;
        stopped.recorded = recorded;
        for (const Json& record : records) read(record, stopped);
        if (stopped.sha256.empty() || !is_of(stopped, system, target)) continue;
        if (recorded.running)
            return fail(Error{ErrorCode::refused, fmt::format("another restore of {} is running", state.name),
                              fmt::format("operation {} is running", recorded.operation), Hint("history"),
                              reasons::locked});
        if (stopped.sha256 != file.sha256) {
            if (!other) other = std::move(stopped);
            continue;
        }
        if (other)
            return nothing(fmt::format("a later operation, {}, restored a different file: {}",
                                       other->recorded.operation, printable(other->file)));
        if (!changes::is_left(recorded)) {
            const std::string hint = recorded.outcome == "done" ? Hint("history").text() : "";
            return nothing(
                fmt::format("operation {} has already ended (outcome: {})", recorded.operation, recorded.outcome),
                hint);
        }
        return stopped;
    }
    if (!other) return nothing("this machine has no journal for a restore of this file");
    return nothing(fmt::format("the last restore, operation {}, was for another file: {} with SHA-256 {}",
                               other->recorded.operation, printable(other->file), other->sha256));
}

Result<void> note_begin(changes::Journal& journal, const RestoreFile& file, const RestoreTarget& target,
                        RestoreMode mode, const std::string& master) {
    return journal.keep({{"record", "restore"},
                         {"file", file.path},
                         {"bytes", file.bytes},
                         {"sha256", file.sha256},
                         {"mode", std::ranges::find(mode_names, mode, &ModeName::first)->second},
                         {"selection", file.selection.id()},
                         {"master", master},
                         {"runId", target.run_id},
                         {"replid", target.replid},
                         {"expiredKeys", value_or_null(target.expired_keys)}});
}

Result<void> note_emptied(changes::Journal& journal) {
    return journal.keep({{"record", "emptied"}});
}

Result<void> note_safety_backup(changes::Journal& journal, const std::string& path, const std::string& undone_by) {
    return journal.keep({{"record", "safety-backup"}, {"path", path}, {"undoneBy", undone_by}});
}

Result<void> note_place(changes::Journal& journal, const RestoreFile& file, Replayed& replayed) {
    Json record{{"record", "place"}, {"done", replayed.place}, {"of", places_in(file)}};
    record["restored"] = Json::object();
    for (const auto& [number, keys] : replayed.restored) record["restored"][std::to_string(number)] = keys;
    record["expired"] = replayed.expired;
    record["unselected"] = replayed.unselected;
    record["existing"] = replayed.existing;
    if (!replayed.existing_places.empty()) {
        const KeyPlaces::Tail changed = replayed.existing_places.take_changes();
        record["existingOffset"] = changed.offset;
        record["existingBits"] = base64_encode(changed.bytes);
    }
    record["evicted"] = replayed.evicted;
    record["functions"] = replayed.functions;
    if (replayed.refused > 0) {
        record["refused"] = replayed.refused;
        record["refusals"] = replayed.refusals;
    }
    return journal.keep(record);
}

uint64_t places_in(const RestoreFile& file) {
    return file.facts.keys() + file.facts.functions;
}

}  // namespace redisctl
