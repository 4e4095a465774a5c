#include "observe/guard_record_format.h"

#include "base/json_parse.h"
#include "base/json_values.h"

#include <algorithm>

namespace redisctl::observe {

namespace {

constexpr int64_t guard_record_version = 1;

Json stored_time(const std::optional<model::WallTime>& time) {
    return time ? Json(time->time_since_epoch().count()) : Json(nullptr);
}

// The limit keeps every sum and conversion of these numbers from overflowing.
std::optional<int64_t> stored_number_at(const Json& object, const char* name, int64_t largest = int64_t{1} << 42) {
    const auto found = object.find(name);
    if (found == object.end() || !found->is_number_integer()) return std::nullopt;
    return std::clamp<int64_t>(found->get<int64_t>(), 0, largest);
}

std::optional<model::WallTime> stored_time_at(const Json& object, const char* name) {
    const std::optional<int64_t> number = stored_number_at(object, name);
    if (!number) return std::nullopt;
    return model::WallTime(Millis(*number));
}

bool stored_flag_at(const Json& object, const char* name) {
    const auto found = object.find(name);
    return found != object.end() && found->is_boolean() && found->get<bool>();
}

std::optional<int64_t> stored_offset_at(const Json& object, const char* name) {
    // Leaves room for sums of a few.
    return stored_number_at(object, name, int64_t{1} << 60);
}

const Json* stored_object_at(const Json& object, const char* name) {
    const auto found = object.find(name);
    return found != object.end() && found->is_object() ? &*found : nullptr;
}

// Fields that were added to the first version are left out while they have no value.
void store_if_set(Json& object, const char* name, const std::optional<int64_t>& number) {
    if (number) object[name] = *number;
}

void store_if_set(Json& object, const char* name, const std::optional<model::WallTime>& time) {
    if (time) object[name] = stored_time(time);
}

Json stored_master_data(const model::MasterData& data) {
    Json object{{"node", data.node},     {"runId", data.run_id},
                {"replid", data.replid}, {"seenAtMs", stored_time(data.seen_at)},
                {"offset", data.offset}, {"writtenOffset", data.written_offset},
                {"keys", data.keys},     {"keysWithoutExpiry", data.keys_without_expiry}};
    store_if_set(object, "unsavedChanges", data.unsaved_changes);
    store_if_set(object, "aofSize", data.aof_size);
    if (data.has_stepped_down) object["hasSteppedDown"] = true;
    return object;
}

model::MasterData parse_master_data(const Json& object) {
    return {.node = text_at(object, "node"),
            .run_id = text_at(object, "runId"),
            .replid = text_at(object, "replid"),
            .seen_at = stored_time_at(object, "seenAtMs").value_or(model::WallTime()),
            .offset = stored_offset_at(object, "offset").value_or(0),
            .written_offset = stored_offset_at(object, "writtenOffset").value_or(0),
            .keys = stored_number_at(object, "keys").value_or(0),
            .keys_without_expiry = stored_number_at(object, "keysWithoutExpiry").value_or(0),
            .unsaved_changes = stored_offset_at(object, "unsavedChanges"),
            .aof_size = stored_offset_at(object, "aofSize"),
            .has_stepped_down = stored_flag_at(object, "hasSteppedDown")};
}

Json stored_succession(const model::Succession& succession) {
    Json object{{"isLoss", succession.is_loss}};
    store_if_set(object, "keysWithoutExpiry", succession.keys_without_expiry);
    store_if_set(object, "aofSize", succession.aof_size);
    return object;
}

Json stored_aof(const model::RecordedAof& aof) {
    return {{"runId", aof.run_id},
            {"podUid", aof.pod_uid},
            {"replid", aof.replid},
            {"offset", aof.offset},
            {"size", aof.size},
            {"keysWithoutExpiry", aof.keys_without_expiry},
            {"unloggedBytes", aof.unlogged_bytes},
            {"isBeingRewritten", aof.is_being_rewritten}};
}

model::RecordedAof parse_recorded_aof(const Json& object) {
    return {.run_id = text_at(object, "runId"),
            .pod_uid = text_at(object, "podUid"),
            .replid = text_at(object, "replid"),
            .offset = stored_offset_at(object, "offset").value_or(0),
            .size = stored_offset_at(object, "size").value_or(0),
            .keys_without_expiry = stored_number_at(object, "keysWithoutExpiry").value_or(0),
            .unlogged_bytes = stored_number_at(object, "unloggedBytes").value_or(0),
            .is_being_rewritten = stored_flag_at(object, "isBeingRewritten")};
}

// Version 1.1 recorded only the master's AOF, with its other data.
void migrate_masters_aof(model::GuardRecord& record) {
    const std::optional<model::MasterData>& data = record.master_data;
    const auto entry = data && data->aof_size ? record.nodes.find(data->node) : record.nodes.end();
    if (entry == record.nodes.end() || entry->second.aof) return;
    entry->second.aof = {data->run_id, record.master_pod_uid, data->replid,
                         data->offset, *data->aof_size,       data->keys_without_expiry};
}

Json stored_node(const model::RecordedNode& node) {
    Json object{{"runId", node.run_id},
                {"podUid", node.pod_uid},
                {"wasMaster", node.was_master},
                {"linkedAtMs", stored_time(node.linked_at)},
                {"minReplicas", node.fence.min_replicas},
                {"maxLagSeconds", node.fence.max_lag_seconds},
                {"outsideReplicas", node.fence.outside_replicas}};
    if (node.has_gap) object["hasGap"] = true;
    if (node.required_replicas > 0) object["requiredReplicas"] = node.required_replicas;
    if (node.is_lowered) object["isLowered"] = true;
    if (node.replaced_at) object["replacedAtMs"] = stored_time(node.replaced_at);
    if (node.was_cut_off) object["wasCutOff"] = true;
    store_if_set(object, "leftAtOffset", node.left_at_offset);
    if (node.succession) object["succession"] = stored_succession(*node.succession);
    if (node.aof) object["aof"] = stored_aof(*node.aof);
    if (node.has_older_copy) object["hasOlderCopy"] = true;
    store_if_set(object, "refusedWritesAtMs", node.refused_writes_at);
    return object;
}

model::RecordedNode parse_recorded_node(const Json& object) {
    model::RecordedNode node;
    node.run_id = text_at(object, "runId");
    node.pod_uid = text_at(object, "podUid");
    node.was_master = stored_flag_at(object, "wasMaster");
    node.linked_at = stored_time_at(object, "linkedAtMs");
    node.fence.min_replicas = stored_number_at(object, "minReplicas").value_or(0);
    node.fence.max_lag_seconds = stored_number_at(object, "maxLagSeconds").value_or(0);
    node.fence.outside_replicas = stored_number_at(object, "outsideReplicas").value_or(0);
    node.has_gap = stored_flag_at(object, "hasGap");
    node.required_replicas = stored_number_at(object, "requiredReplicas").value_or(0);
    node.is_lowered = stored_flag_at(object, "isLowered");
    node.replaced_at = stored_time_at(object, "replacedAtMs");
    node.was_cut_off = stored_flag_at(object, "wasCutOff");
    node.left_at_offset = stored_offset_at(object, "leftAtOffset");
    if (const Json* succession = stored_object_at(object, "succession"))
        node.succession = {stored_number_at(*succession, "keysWithoutExpiry"), stored_offset_at(*succession, "aofSize"),
                           stored_flag_at(*succession, "isLoss")};
    if (const Json* aof = stored_object_at(object, "aof")) node.aof = parse_recorded_aof(*aof);
    node.has_older_copy = stored_flag_at(object, "hasOlderCopy");
    node.refused_writes_at = stored_time_at(object, "refusedWritesAtMs");
    return node;
}

void store_masters_progress(Json& object, const model::GuardRecord& record) {
    if (!record.master_pod_uid.empty()) object["masterPodUid"] = record.master_pod_uid;
    for (const model::PolledOffset& sample : record.recent_offsets)
        object["recentOffsets"].push_back({{"atMs", stored_time(sample.at)}, {"offset", sample.offset}});
    if (record.master_data) object["masterData"] = stored_master_data(*record.master_data);
    if (!record.unreported_losses.empty())
        object["unreportedLosses"] = model::lost_writes_text(record.unreported_losses);
    store_if_set(object, "loadingAtMs", record.loading_at);
    if (const model::Restarts& restarts = record.restarts; restarts != model::Restarts())
        object["restarts"] = {
            {"count", restarts.count}, {"runId", restarts.run_id}, {"atMs", stored_time(restarts.at)}};
    store_if_set(object, "cannotSaveSinceMs", record.cannot_save_since);
}

void parse_masters_progress(const Json& object, model::GuardRecord& record) {
    record.master_pod_uid = text_at(object, "masterPodUid");
    if (const auto samples = object.find("recentOffsets"); samples != object.end() && samples->is_array())
        for (const Json& sample : *samples)
            record.recent_offsets.push_back({stored_time_at(sample, "atMs").value_or(model::WallTime()),
                                             stored_offset_at(sample, "offset").value_or(0)});
    if (const Json* data = stored_object_at(object, "masterData")) record.master_data = parse_master_data(*data);
    record.unreported_losses = model::parse_lost_writes(text_at(object, "unreportedLosses"));
    record.loading_at = stored_time_at(object, "loadingAtMs");
    if (const Json* restarts = stored_object_at(object, "restarts"))
        record.restarts = {stored_number_at(*restarts, "count").value_or(0), text_at(*restarts, "runId"),
                           stored_time_at(*restarts, "atMs")};
    record.cannot_save_since = stored_time_at(object, "cannotSaveSinceMs");
}

void store_reports(Json& object, const model::GuardRecord& record) {
    for (const model::RecordedAlarm& alarm : record.alarms)
        object["alarms"].push_back(
            {{"subject", alarm.subject}, {"code", alarm.code}, {"message", alarm.message}, {"advice", alarm.advice}});
    if (record.misses_cordons) object["missesCordons"] = true;
    if (!record.permitted_pods.empty()) object["permittedPods"] = record.permitted_pods;
}

void parse_reports(const Json& object, model::GuardRecord& record) {
    if (const auto alarms = object.find("alarms"); alarms != object.end() && alarms->is_array())
        for (const Json& alarm : *alarms)
            record.alarms.push_back({text_at(alarm, "subject"), text_at(alarm, "code"), text_at(alarm, "message"),
                                     text_at(alarm, "advice")});
    record.misses_cordons = stored_flag_at(object, "missesCordons");
    if (const auto pods = object.find("permittedPods"); pods != object.end() && pods->is_array())
        for (const Json& pod : *pods)
            if (pod.is_string()) record.permitted_pods.push_back(pod.get<std::string>());
}

}  // namespace

std::string guard_record_text(const model::GuardRecord& record) {
    Json object{{"version", guard_record_version},
                {"master", record.master},
                {"masterRunId", record.master_run_id},
                {"observedAtMs", stored_time(record.observed_at)},
                {"outageSinceMs", stored_time(record.outage_since)},
                {"routeRepairs", record.route_repairs},
                {"routeRepairedAtMs", stored_time(record.route_repaired_at)},
                {"abandonedChange", record.has_abandoned_change},
                {"holder", record.holder},
                {"intervalMs", record.interval.count()},
                {"blindBecause", record.blind_because}};
    if (record.failover_after) object["failoverAfterMs"] = record.failover_after->count();
    if (!record.written_replid.empty()) object["writtenReplid"] = record.written_replid;
    if (record.written_offset > 0) object["writtenOffset"] = record.written_offset;
    if (record.api_down_at) object["apiDownAtMs"] = stored_time(record.api_down_at);
    store_masters_progress(object, record);
    store_reports(object, record);
    store_if_set(object, "staleEndpointsSinceMs", record.stale_endpoints_since);
    store_if_set(object, "otherMasterSinceMs", record.other_master_since);
    store_if_set(object, "besideMasterSinceMs", record.beside_master_since);
    if (!record.guard_namespace.empty()) object["guardNamespace"] = record.guard_namespace;
    if (!record.guard_pod.empty()) object["guardPod"] = record.guard_pod;
    for (const auto& [name, node] : record.nodes) object["nodes"][name] = stored_node(node);
    return object.dump(-1, ' ', false, Json::error_handler_t::replace);
}

std::optional<model::GuardRecord> parse_guard_record(std::string_view text) {
    const Json object = parse_json(text);
    if (stored_number_at(object, "version") != guard_record_version) return std::nullopt;

    model::GuardRecord record;
    record.master = text_at(object, "master");
    record.master_run_id = text_at(object, "masterRunId");
    record.observed_at = stored_time_at(object, "observedAtMs");
    record.outage_since = stored_time_at(object, "outageSinceMs");
    record.route_repairs = stored_number_at(object, "routeRepairs").value_or(0);
    record.route_repaired_at = stored_time_at(object, "routeRepairedAtMs");
    record.has_abandoned_change = stored_flag_at(object, "abandonedChange");
    record.api_down_at = stored_time_at(object, "apiDownAtMs");
    record.written_replid = text_at(object, "writtenReplid");
    record.written_offset = stored_number_at(object, "writtenOffset", INT64_MAX).value_or(0);
    parse_masters_progress(object, record);
    parse_reports(object, record);
    record.stale_endpoints_since = stored_time_at(object, "staleEndpointsSinceMs");
    record.other_master_since = stored_time_at(object, "otherMasterSinceMs");
    record.beside_master_since = stored_time_at(object, "besideMasterSinceMs");
    record.guard_namespace = text_at(object, "guardNamespace");
    record.guard_pod = text_at(object, "guardPod");
    record.holder = text_at(object, "holder");
    record.interval = Millis(stored_number_at(object, "intervalMs").value_or(0));
    record.blind_because = text_at(object, "blindBecause");
    if (const auto after = stored_number_at(object, "failoverAfterMs")) record.failover_after = Millis(*after);
    if (const auto nodes = object.find("nodes"); nodes != object.end() && nodes->is_object())
        for (const auto& entry : nodes->items()) record.nodes[entry.key()] = parse_recorded_node(entry.value());
    migrate_masters_aof(record);
    return record;
}

}  // namespace redisctl::observe
