#include "report/schema.h"

#include "report/schema_pieces.h"

#include <string>
#include <utility>

namespace redisctl::schema {

namespace {

using namespace pieces;

Json status_item() {
    Json instance = definition("Instance");
    instance["properties"]["verdict"] = text("the state of the instance in one sentence");
    instance["required"].push_back("verdict");
    instance["properties"]["namedSystem"] = text("with -A: the instance's name in config.yaml");
    return instance;
}

Json master_info_item() {
    return per_instance({{"master", text_or_null("null if nodes, Sentinels and Services disagree")},
                         {"agreed", boolean()},
                         {"witnesses", array(ref("Witness"))},
                         {"node", or_null(ref("Node"))}});
}

Json replica_lag_item() {
    return per_instance(
        {{"master", text_or_null()},
         {"masterOffset", integer_or_null()},
         {"replicas",
          nodes_of({{"role", role()},
                    {"linkStatus", link_status()},
                    {"offset", integer_or_null("bytes that the replica has applied")},
                    {"lagBytes", integer_or_null("bytes behind the master, in the same replication history")},
                    {"lagSeconds", integer_or_null("seconds since the replica's last acknowledgement to the master")},
                    {"lastIoSeconds", integer_or_null("master_last_io_seconds_ago from INFO; this is not the lag")},
                    {"withinLimits", boolean_or_null("null if no limit was given")}})}});
}

Json role_item() {
    return per_instance(
        {{"nodes",
          nodes_of({{"role", role()},
                    {"masterHost", text_or_null()},
                    {"masterPort", integer_or_null()},
                    {"masterNode",
                     text_or_null("the node at masterHost:masterPort; null if it does not belong to the instance")},
                    {"linkStatus", link_status()},
                    {"offset", integer_or_null("master: bytes written; replica: bytes applied")},
                    {"replicas", integer_or_null("attached")}})}});
}

Json services_item() {
    Json endpoint = object({{"name", text("name of the node, or the pod or address if the endpoint is not a node")},
                            {"kind", one_of({"redis", "sentinel", "proxy", "other"})},
                            {"ready", boolean("true if clients are routed to this endpoint")},
                            {"role", role()},
                            {"linkStatus", link_status()}});
    Json verdict{
        {"enum", Json::array({"ok", "warning", "critical", "unknown", nullptr})},
        {"description", "null if the Service is not checked (headless, of type other, or part of a Redis Cluster)"}};
    Json service = object({{"name", text()},
                           {"type", service_type()},
                           {"selector", array(text("key=value"))},
                           {"routesTo", service_routes_to()},
                           {"verdict", verdict},
                           {"code", text_or_null("code of the finding that caused the verdict")},
                           {"endpoints", array(endpoint)}});
    return per_instance(
        {{"master", text_or_null("null if nodes, Sentinels and Services disagree")}, {"services", array(service)}});
}

Json wait_item() {
    Json condition = object({{"condition", text("the condition as it was typed")},
                             {"met", boolean("true if the condition was met at the last check")},
                             {"missing", text_or_null("reason the condition is not met; null if it is met")}});
    return per_instance({{"master", text_or_null("null if nodes, Sentinels and Services disagree")},
                         {"health", one_of({"healthy", "degraded", "critical", "unknown"})},
                         {"conditions", array(condition)}});
}

Members watch_event_members() {
    Members phases;
    for (const char* phase : {"sdownMs", "odownMs", "tryFailoverMs", "electedMs", "switchMasterMs", "failoverEndMs",
                              "roleMs", "labelMs", "endpointsMs", "agreedMs"})
        phases.emplace_back(phase, integer_or_null());
    phases.insert(phases.begin(), {"noMasterMs", integer_or_null("time during which no master responded")});
    return {{"seq", integer()},
            {"time", text("RFC 3339; time the event was observed or the message arrived")},
            {"instance", text_or_null("namespace/name; null if it applies to all instances")},
            {"event", one_of({"begin", "look", "events", "sentinel", "settled", "master", "masters", "health", "node",
                              "answers", "process", "role", "follows", "link", "label", "says", "flags", "endpoints"})},
            {"subject", text_or_null("a node, Sentinel or Service; for event sources: `pods` or `endpointslices`")},
            {"from", text_or_null()},
            {"to", text_or_null()},
            {"heldMs", integer_or_null("duration of the `from` state; null if it began before the watch")},
            {"sinceMs", integer_or_null("time since the first event of the current failover; null if there is none")},
            {"by", text_or_null("the Sentinel that published the message")},
            {"channel", text_or_null("the channel: +sdown, +switch-master …")},
            {"text", text_or_null("the message as published")},
            {"phases", or_null(object(phases))}};
}

Json info_item() {
    return per_instance({{"nodes", nodes_of({{"sections", or_null(map_of(map_of(text())))}})}});
}

Json doctor_item() {
    Json area = object({{"area", text("a heading in docs/reference/findings.md")},
                        {"verdict", one_of({"ok", "info", "warning", "critical", "unknown"})},
                        {"findings", integer()}});
    return per_instance({{"system", text()},
                         {"health", one_of({"healthy", "degraded", "critical", "unknown"})},
                         {"areas", array(area)}});
}

Json upgrade_item() {
    Json gate = object({{"gate", text("findings, master, replicas, lag, versions, backup, nodes, keys")},
                        {"value", text()},
                        {"limit", text("the required value")},
                        {"ok", boolean("false if the value is unknown")},
                        {"hint", text_or_null("a command to run if the check fails")}});
    Json keys{{"type", Json::array({"object", "null"})}, {"additionalProperties", integer()}};
    Json node = object({{"name", text()}, {"version", text_or_null()}, {"keys", keys}});
    return per_instance({{"system", text()},
                         {"ready", boolean("whether all checks pass")},
                         {"gates", array(gate)},
                         {"time", text("RFC 3339")},
                         {"master", text_or_null()},
                         {"nodes", array(node)}});
}

Json instance_item() {
    return ref("Instance");
}

}  // namespace

Kinds library_kinds() {
    Kinds all{{"Doctor", {doctor_item}},
              {"Info", {info_item}},
              {"MasterInfo", {master_info_item}},
              {"ReplicaLag", {replica_lag_item}},
              {"ReplicationInfo", {instance_item}},
              {"Role", {role_item}},
              {"Services", {services_item}},
              {"Status", {status_item}},
              {"UpgradeCheck", {upgrade_item}},
              {"UpgradeVerify", {upgrade_item}},
              {"Wait", {wait_item}},
              {"WatchEvent", {.whole = watch_event_members}}};
    for (const auto group : {backup_kinds, changes_kinds, inspect_kinds, operate_kinds}) all.merge(group());
    return all;
}

Json of(const Kinds& kinds, std::string_view name) {
    const Kind& kind = kinds.at(name);
    Members members{{"apiVersion", constant("redisctl/v1")}, {"kind", constant(name)}};
    if (kind.whole) {
        for (auto& member : kind.whole()) members.push_back(std::move(member));
    } else {
        members.insert(members.end(), {{"context", text_or_null("kubeconfig context; null without Kubernetes")},
                                       {"items", array(kind.item())},
                                       {"findings", array(ref("Finding"))},
                                       {"errors", array(ref("Error"))}});
    }

    Json result{{"$schema", "https://json-schema.org/draft/2020-12/schema"}, {"title", name}};
    result.update(object(members));
    // Not required: the envelope of a command that failed has only what every kind has.
    if (kind.extra)
        for (auto& [member, part] : kind.extra()) result["properties"][member] = std::move(part);
    result["$defs"] = used_definitions(result);
    return result;
}

}  // namespace redisctl::schema
