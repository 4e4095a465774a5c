#include "observe/guard_record_format.h"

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
    return node;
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
    for (const auto& [name, node] : record.nodes) object["nodes"][name] = stored_node(node);
    return object.dump(-1, ' ', false, Json::error_handler_t::replace);
}

std::optional<model::GuardRecord> parse_guard_record(std::string_view text) {
    const Json object = Json::parse(text, nullptr, false);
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
    record.holder = text_at(object, "holder");
    record.interval = Millis(stored_number_at(object, "intervalMs").value_or(0));
    record.blind_because = text_at(object, "blindBecause");
    if (const auto after = stored_number_at(object, "failoverAfterMs")) record.failover_after = Millis(*after);
    if (const auto nodes = object.find("nodes"); nodes != object.end() && nodes->is_object())
        for (const auto& entry : nodes->items()) record.nodes[entry.key()] = parse_recorded_node(entry.value());
    return record;
}

}  // namespace redisctl::observe
