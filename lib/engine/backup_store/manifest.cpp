#include "backup_store/manifest.h"

#include "base/json_parse.h"
#include "base/json_values.h"
#include "base/text.h"
#include "generated/version.h"

#include <fmt/core.h>

#include <algorithm>
#include <cctype>
#include <chrono>
#include <random>

namespace redisctl::backup {

namespace {

constexpr std::string_view kind = "BackupManifest";

std::string text_of(const Json& json, const char* key) {
    const Json& value = json.at(key);
    return value.is_null() ? std::string() : value.get<std::string>();
}

Json keys_json(const Manifest& manifest) {
    if (!manifest.keys) return nullptr;
    Json keys = Json::object();
    for (const auto& [number, database] : *manifest.keys)
        keys[fmt::format("db{}", number)] = {{"keys", database.keys}, {"expiring", database.expiring}};
    return keys;
}

std::optional<std::map<uint64_t, redis::RdbDatabase>> read_keys(const Json& json) {
    if (json.is_null()) return std::nullopt;
    std::map<uint64_t, redis::RdbDatabase> keys;
    for (const auto& [name, database] : json.items())
        if (const auto number = parse_int(std::string_view(name).substr(std::min<size_t>(2, name.size()))))
            keys[static_cast<uint64_t>(*number)] = {database.at("keys").get<uint64_t>(),
                                                    database.at("expiring").get<uint64_t>()};
    return keys;
}

Json aof_json(const Aof& aof) {
    Json json{{"offset", aof.offset}, {"time", aof.time}, {"commands", aof.commands}, {"ended", aof.ended}};
    json["version"] = aof.version;
    json["from"] = text_or_null(aof.from);
    json["delays"] = Json::array();
    for (const Delay& delay : aof.delays) json["delays"].push_back({{"from", delay.from}, {"to", delay.to}});
    json["flushes"] = Json::array();
    for (const Flush& flush : aof.flushes)
        json["flushes"].push_back(
            {{"number", flush.number}, {"command", flush.command}, {"time", flush.time}, {"database", flush.database}});
    json["continuation"] = nullptr;
    if (const std::optional<Continuation>& next = aof.continuation)
        json["continuation"] = {{"writer", next->writer}, {"replid", next->replid}, {"database", next->database}};
    return json;
}

Aof read_aof(const Json& json) {
    Aof aof{json.at("offset"), json.at("time"), json.at("commands"), json.at("ended")};
    aof.version = json.value("version", 1);
    aof.from = text_at(json, "from");
    for (const Json& delay : json.value("delays", Json::array()))
        aof.delays.push_back({delay.at("from"), delay.at("to")});
    for (const Json& flush : json.value("flushes", Json::array()))
        aof.flushes.push_back({flush.at("number"), flush.at("command"), flush.at("time"), flush.at("database")});
    if (const Json next = json.value("continuation", Json()); !next.is_null())
        aof.continuation = Continuation{next.at("writer"), next.at("replid"), next.at("database")};
    return aof;
}

Json rdb_json(const Manifest& manifest) {
    Json json{{"node", text_or_null(valid_utf8(manifest.node))}};
    json["role"] = text_or_null(manifest.role);
    json["server"] = text_or_null(valid_utf8(manifest.server));
    json["serverVersion"] = text_or_null(valid_utf8(manifest.server_version));
    json["runId"] = text_or_null(valid_utf8(manifest.run_id));
    json["replid"] = text_or_null(valid_utf8(manifest.replid));
    json["offset"] = manifest.offset;
    json["lagBytes"] = value_or_null(manifest.lag_bytes);
    json["rdbVersion"] = manifest.rdb_version;
    json["keys"] = keys_json(manifest);
    json["datasetBytes"] = value_or_null(manifest.dataset_bytes);
    json["notCounted"] = text_or_null(valid_utf8(manifest.not_counted));
    json["notRestorable"] = text_or_null(valid_utf8(manifest.not_restorable));
    json["functions"] = manifest.functions;
    json["checksum"] = text_or_null(manifest.checksum);
    json["file"] = text_or_null(manifest.file);
    json["bytes"] = manifest.bytes;
    json["sha256"] = text_or_null(manifest.sha256);
    json["compressed"] = manifest.compressed;
    json["encrypted"] = manifest.encrypted;
    json["tookMs"] = manifest.took_ms;
    json["scan"] = nullptr;
    if (const std::optional<KeyScan>& scan = manifest.scan)
        json["scan"] = {{"until", scan->until},
                        {"functionsNotRead", text_or_null(valid_utf8(scan->functions_not_read))}};
    json["aof"] = manifest.aof ? aof_json(*manifest.aof) : Json();
    // Nothing is known of an RDB that is not there.
    if (!manifest.has_rdb())
        for (Json& value : json) value = nullptr;
    return json;
}

std::string safe(std::string name) {
    for (char& c : name)
        if (!std::isalnum(static_cast<unsigned char>(c)) && c != '-' && c != '_' && c != '.') c = '_';
    return name;
}

bool in_same_folder(const Manifest& manifest, std::string_view file) {
    const std::string own = aof_folder_name(manifest) + "/";
    // The ID is part of that name, and could lead out of the directory.
    if (manifest.aof && file.starts_with(own) && manifest.id.find('/') == std::string::npos)
        file.remove_prefix(own.size());
    return !file.empty() && file.find('/') == std::string::npos && !file.starts_with('.');
}

void read_rdb(const Json& json, Manifest& manifest) {
    manifest.node = text_of(json, "node");
    manifest.role = text_of(json, "role");
    manifest.server = text_of(json, "server");
    manifest.server_version = text_of(json, "serverVersion");
    manifest.run_id = text_of(json, "runId");
    manifest.replid = text_of(json, "replid");
    manifest.offset = json.at("offset");
    if (!json.at("lagBytes").is_null()) manifest.lag_bytes = json.at("lagBytes").get<int64_t>();
    manifest.rdb_version = json.at("rdbVersion");
    manifest.keys = read_keys(json.at("keys"));
    manifest.not_counted = text_of(json, "notCounted");
    if (json.contains("notRestorable")) manifest.not_restorable = text_of(json, "notRestorable");
    manifest.functions = json.at("functions");
    manifest.checksum = text_of(json, "checksum");
    manifest.file = json.at("file");
    manifest.bytes = json.at("bytes");
    manifest.sha256 = text_of(json, "sha256");
    manifest.took_ms = json.at("tookMs");
    // Older manifests lack the rest.
    manifest.compressed = json.value("compressed", false);
    manifest.encrypted = json.value("encrypted", false);
    if (const Json bytes = json.value("datasetBytes", Json()); !bytes.is_null())
        manifest.dataset_bytes = bytes.get<int64_t>();
    if (const Json scan = json.value("scan", Json()); !scan.is_null())
        manifest.scan = KeyScan{scan.at("until"), text_of(scan, "functionsNotRead")};
    if (const Json aof = json.value("aof", Json()); !aof.is_null()) manifest.aof = read_aof(aof);
}

// An RDB alone was once written without these two.
void read_parts(const Json& json, Manifest& manifest) {
    for (const Json& part : json.value("parts", Json::array()))
        manifest.parts.push_back({part.at("kind"), part.at("name"), part.at("file"), part.at("bytes"),
                                  part.at("sha256"), part.at("encrypted"),
                                  part.value("notTold", std::vector<std::string>())});
    for (const Json& missing : json.value("missing", Json::array()))
        manifest.missing.push_back({missing.at("kind"), missing.at("name"), missing.at("why")});
}

}  // namespace

bool is_flush(std::string_view command) {
    return command == "FLUSHALL" || command == "FLUSHDB" || command == "SWAPDB";
}

std::vector<Part> Manifest::files() const {
    std::vector<Part> all = parts;
    if (has_rdb()) all.insert(all.begin(), Part{"rdb", "rdb", file, bytes, sha256, encrypted});
    return all;
}

uint64_t Manifest::total_bytes() const {
    uint64_t sum = bytes;
    for (const Part& part : parts) sum += part.bytes;
    return sum;
}

uint64_t Manifest::total_keys() const {
    uint64_t sum = 0;
    if (keys)
        for (const auto& [number, database] : *keys) sum += database.keys;
    return sum;
}

std::string Manifest::contents() const {
    std::string text = has_rdb() ? "rdb" : "";
    if (aof) text += "+aof";  // also before its first segment
    for (const Part& part : parts)
        if (text.find(part.kind) == std::string::npos) text += (text.empty() ? "" : "+") + part.kind;
    return text;
}

Json to_json(const Manifest& manifest) {
    Json json{{"id", manifest.id}, {"time", manifest.time}};
    json["context"] = text_or_null(valid_utf8(manifest.context));
    json["instance"] = valid_utf8(manifest.instance);
    json["namespace"] = text_or_null(valid_utf8(manifest.ns));
    json["identity"] = manifest.identity;
    json["safety"] = manifest.safety;
    json.update(rdb_json(manifest));
    json["parts"] = Json::array();
    for (const Part& part : manifest.parts)
        json["parts"].push_back({{"kind", part.kind},
                                 {"name", valid_utf8(part.name)},
                                 {"file", part.file},
                                 {"bytes", part.bytes},
                                 {"sha256", part.sha256},
                                 {"encrypted", part.encrypted},
                                 {"notTold", part.not_told}});
    json["missing"] = Json::array();
    for (const Missing& missing : manifest.missing)
        json["missing"].push_back(
            {{"kind", missing.kind}, {"name", valid_utf8(missing.name)}, {"why", valid_utf8(missing.why)}});
    return json;
}

std::string manifest_text(const Manifest& manifest) {
    Json json{{"apiVersion", "redisctl/v1"}, {"kind", kind}, {"redisctl", kVersion}};
    json.update(to_json(manifest));
    return json.dump(2, ' ', false, Json::error_handler_t::replace) + "\n";
}

Result<Manifest> parse_manifest(std::string_view text) {
    try {
        const Json json = parse_json(text);
        if (json.is_discarded()) return fail(ErrorCode::io, "it is not a backup manifest", invalid_json_cause);
        if (!json.is_object() || json.value("kind", "") != kind)
            return fail(ErrorCode::io, "it is not a backup manifest");
        if (integer_at(json.value("aof", Json()), "version") > recording_version)
            return fail(Error{ErrorCode::io, "it was written by a newer version of redisctl", {}, "update redisctl",
                              "NEWER_FORMAT"});
        Manifest manifest;
        manifest.id = json.at("id");
        manifest.time = json.at("time");
        manifest.context = text_of(json, "context");
        manifest.instance = json.at("instance");
        manifest.ns = text_of(json, "namespace");
        manifest.identity = json.value("identity", std::set<std::string>());
        manifest.safety = json.value("safety", false);
        if (!json.at("file").is_null()) read_rdb(json, manifest);
        read_parts(json, manifest);
        if (!std::ranges::all_of(manifest.files(),
                                 [&](const Part& part) { return in_same_folder(manifest, part.file); }))
            return fail(ErrorCode::io, "it lists a file outside its directory");
        if (!parse_rfc3339(manifest.time) || !parse_rfc3339(manifest.end_time()))
            return fail(ErrorCode::io, "its timestamp is invalid");
        if (manifest.aof && !manifest.has_rdb()) return fail(ErrorCode::io, "its AOF has no base file");
        if (!manifest.has_rdb() && manifest.parts.empty()) return fail(ErrorCode::io, "it lists no files");
        return manifest;
    } catch (const nlohmann::json::exception& error) {
        return fail(ErrorCode::io, "it is not a backup manifest", error.what());
    }
}

std::string new_id() {
    const int64_t now = std::chrono::duration_cast<Millis>(std::chrono::system_clock::now().time_since_epoch()).count();
    std::string time = rfc3339(now / 1000);
    std::erase_if(time, [](char c) { return c == '-' || c == ':'; });
    // The milliseconds order the backups of one second.
    return fmt::format("{}-{:03x}{:05x}", time, now % 1000, std::random_device()() & 0xfffffU);
}

std::string id_in(std::string_view file_name) {
    constexpr std::string_view form = "-########T######Z-########";
    const auto found = std::ranges::search(file_name, form, [](unsigned char c, unsigned char wanted) {
        return wanted == '#' ? std::isxdigit(c) != 0 : c == wanted;
    });
    return found.empty() ? "" : std::string(found.begin() + 1, found.end());
}

std::string file_stem(const Manifest& manifest) {
    std::string name = safe((manifest.ns.empty() ? "" : manifest.ns + "-") + manifest.instance);
    if (name.empty() || name.front() == '.') name.insert(0, 1, '_');
    constexpr size_t longest = 100;  // a file's name has at most 255 bytes
    return fmt::format("{}-{}", name.substr(0, longest), manifest.id);
}

std::string manifest_name(const Manifest& manifest) {
    return file_stem(manifest) + ".json";
}

std::string aof_folder_name(const Manifest& manifest) {
    return file_stem(manifest) + ".aof";
}

std::string aof_segment_name(size_t number, std::string_view mark) {
    return fmt::format("appendonly.aof.{}{}.incr.aof", number, mark);
}

std::string aof_list_text(const std::vector<std::string>& segments) {
    std::string text = fmt::format("file {} seq 1 type b\n", aof_base_name);
    for (size_t number = 1; number <= segments.size(); number++)
        text += fmt::format("file {} seq {} type i\n", segments[number - 1], number);
    return text;
}

std::string file_of_part(const Manifest& manifest, std::string_view name, std::string_view ending) {
    constexpr size_t longest = 80;
    return fmt::format("{}.{}{}", file_stem(manifest), safe(std::string(name.substr(0, longest))), ending);
}

}  // namespace redisctl::backup
