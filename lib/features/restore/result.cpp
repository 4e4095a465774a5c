#include "restore/result.h"

#include "base/json_values.h"
#include "base/text.h"
#include "restore/conflict_report.h"

#include <fmt/core.h>

#include <set>
#include <utility>
#include <vector>

namespace redisctl {

namespace {

std::set<uint64_t> databases_of(const RestoreFile& file, const RestoreTarget& target) {
    std::set<uint64_t> numbers;
    for (const auto& [number, database] : file.databases) numbers.insert(number);
    for (const auto& [number, keys] : target.keys) numbers.insert(number);
    return numbers;
}

template <class Map>
auto at(const Map& map, uint64_t number) {
    const auto found = map.find(number);
    return found == map.end() ? typename Map::mapped_type{} : found->second;
}

Json proof_json(const RestoreResult& result) {
    const Replayed& replayed = result.replayed;
    Json json{{"file", result.source}, {"keysInFile", result.file->facts.keys()}};
    json["backup"] = text_or_null(result.file->manifest ? result.file->manifest->id : "");
    json["time"] = text_or_null(result.time);
    json["restored"] = replayed.keys();
    json["expired"] = replayed.expired;
    json["skipped"] = replayed.unselected + replayed.existing;
    json["existing"] = replayed.existing;
    json["conflicts"] = result.conflicts ? conflicts_json(*result.conflicts) : Json(nullptr);
    json["prefix"] = text_or_null(valid_utf8(result.file->selection.prefix));
    json["copied"] = result.copied;
    json["evicted"] = replayed.evicted;
    json["refused"] = replayed.refused;
    json["refusals"] = replayed.refusals;
    json["functions"] = replayed.functions;
    json["reconnected"] = replayed.reconnected;
    json["heldBackMs"] = replayed.held_back_ms;
    json["databases"] = Json::object();
    for (const uint64_t number : databases_of(*result.file, *result.target)) {
        const RestoreFile::Database in_file = at(result.file->databases, number);
        json["databases"][fmt::format("db{}", number)] = {
            {"before", at(result.target->keys, number)},
            {"inFile", in_file.keys()},
            {"restored", at(replayed.restored, number)},
            {"after", result.compared ? Json(at(result.compared->after, number)) : Json(nullptr)}};
    }
    json["replicas"] = Json::object();
    if (result.compared)
        for (const auto& [name, replica] : result.compared->replicas)
            json["replicas"][name] = {{"caughtUp", replica.caught_up},
                                      {"keys", value_or_null(replica.keys)},
                                      {"same", value_or_null(replica.same)}};
    json["safetyBackup"] = text_or_null(result.safety_backup);
    json["resumed"] = nullptr;
    if (result.resumed) json["resumed"] = {{"at", result.resumed->behind}, {"sameMaster", result.resumed->same_master}};
    json["goesOnBy"] = text_or_null(result.continue_command);
    return json;
}

std::vector<std::string> sentences_of(const RestoreResult& result) {
    const Replayed& replayed = result.replayed;
    std::vector<std::string> sentences;
    const auto say = [&](std::string sentence) { sentences.push_back(std::move(sentence)); };
    if (result.begun) {
        std::string text = fmt::format("restored {} of {} keys", replayed.keys(), result.file->facts.keys());
        if (replayed.existing > 0) text += fmt::format("; {} already existed", replayed.existing);
        if (replayed.unselected > 0) text += fmt::format("; {} were not selected", replayed.unselected);
        if (replayed.expired > 0) text += fmt::format("; {} had expired", replayed.expired);
        if (replayed.refused > 0) text += fmt::format("; {} were rejected", replayed.refused);
        if (result.file->facts.functions > 0)
            text += fmt::format("; {} of {} function libraries", replayed.functions, result.file->facts.functions);
        say(std::move(text));
        if (replayed.existing > 0 && (replayed.reconnected > 0 || result.resumed))
            say("a key that was restored just before the interruption may be counted as existing");
    }
    if (result.begun && !result.time.empty()) {
        const std::optional<backup::Manifest>& manifest = result.file->manifest;
        const bool has_id = manifest && !manifest->id.empty();
        const char* subject = result.is_complete_replacement ? "the data is that" : "the restored keys are those";
        const std::string time = result.file->scan ? "about " + result.time : result.time;
        say(fmt::format("{} of {}, from {}", subject, time,
                        printable(has_id ? "backup " + manifest->id : result.source)));
    }
    if (result.begun && result.resumed && result.resumed->behind > 0)
        say(fmt::format("resumed, skipping {} keys that were already restored", result.resumed->behind));
    if (result.begun && result.compared) {
        for (const auto& [number, restored] : replayed.restored)
            say(fmt::format("db{}: {} keys restored (key count: {} before, {} now)", number, restored,
                            at(result.target->keys, number), at(result.compared->after, number)));
        for (const auto& [name, replica] : result.compared->replicas)
            if (replica.caught_up && replica.same == true)
                say(fmt::format("{} is in sync and has the same number of keys", name));
        if (result.compared->more > 0)
            say(fmt::format("the master has {} more keys than were restored, because other clients are writing",
                            result.compared->more));
    }
    if (result.conflicts)
        for (std::string& line : conflict_lines(*result.conflicts)) say(std::move(line));
    if (result.copied > 0)
        say(fmt::format("restored {} of these as {}KEY", result.copied, printable(result.file->selection.prefix)));
    for (const std::string& refusal : replayed.refusals) say("rejected: " + refusal);
    if (!result.safety_backup.empty()) say("previous data: " + printable(result.safety_backup));
    if (!result.continue_command.empty()) say("to continue: " + printable(result.continue_command));
    return sentences;
}

}  // namespace

Json keys_before(const RestoreFile& file, const RestoreTarget& target) {
    Json databases = Json::object();
    for (const uint64_t number : databases_of(file, target)) {
        const RestoreFile::Database in_file = at(file.databases, number);
        const uint64_t existing = at(target.overlap.existing, number);
        databases[fmt::format("db{}", number)] = {{"now", at(target.keys, number)},
                                                  {"inFile", in_file.keys()},
                                                  {"expired", in_file.expired},
                                                  {"skipped", in_file.unselected + existing},
                                                  {"toRestore", in_file.live - existing}};
    }
    return databases;
}

void describe_restore(const RestoreResult& result, changes::OperationResult& operation) {
    operation.lost_bytes = operation.report.changed ? std::nullopt : std::optional<int64_t>(0);
    operation.achieved = sentences_of(result);
    if (result.begun) operation.own_proof = proof_json(result);
}

}  // namespace redisctl
