#include "report/schema.h"

#include "output/json_text.h"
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

Json ping_item() {
    return per_instance(
        {{"nodes", nodes_of({{"kind", one_of({"redis", "sentinel"})},
                             {"ok", boolean()},
                             {"tookMs", number_or_null("time from opening the connection to receiving the reply")},
                             {"reply", text_or_null()}})}});
}

Json pod_list_item() {
    return per_instance({{"nodes", nodes_of({{"pod", text_or_null()},
                                             {"kind", one_of({"redis", "sentinel"})},
                                             {"phase", text_or_null()},
                                             {"ready", boolean_or_null()},
                                             {"restarts", integer_or_null()},
                                             {"k8sNode", text_or_null()},
                                             {"address", text_or_null()},
                                             {"route", one_of({"port-forward", "direct"})},
                                             {"tls", boolean()},
                                             {"passwordSource", text("source of the first password that is tried")},
                                             {"ownerKind", text_or_null()},
                                             {"owner", text_or_null()}})}});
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

Json explanation_item() {
    return object({{"code", text("code of the finding; it never changes")},
                   {"about", text("heading of the finding in the documentation")},
                   {"severity", one_of({"info", "warning", "critical"})},
                   {"except", text_or_null("conditions under which the severity differs")},
                   {"means", text("explanation of the finding; code is in backticks")},
                   {"look", text_or_null("suggested checks or actions")},
                   {"paste", array(text("a command; replace the uppercase placeholders"))}});
}

Members forward_event_members() {
    return {{"time", text("RFC 3339")},
            {"event", one_of({"forwarding", "waiting", "error"})},
            {"port", integer("on 127.0.0.1")},
            {"node", text_or_null("target of new connections; null if they are closed immediately")},
            {"role", role()},
            {"closed", integer("number of closed connections to the previous node")},
            {"error", or_null(ref("Error"))}};
}

Json make_target_item() {
    return object({{"target", text("name of the target in make/ops/redis.mk")},
                   {"command", text_or_null("the command to use instead; null if there is none")},
                   {"note", text()}});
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

Json version_item() {
    return per_instance(
        {{"nodes", nodes_of({{"server", text_or_null("redis or valkey")}, {"version", text_or_null()}})},
         {"mixed", boolean()}});
}

Members version_extra() {
    return {{"client", object({{"version", text()}, {"commit", text()}, {"libraries", map_of(text())}})}};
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

Json sentinel_view_item() {
    const auto recalled = [](Members more) {
        Members members{
            {"address", text("address as the Sentinel reports it")},
            {"node",
             text_or_null("a node of this instance, or namespace/instance/node for a node of another instance")},
            {"standing", one_of({"here", "silent", "ghost", "elsewhere", "crossed"})},
            {"heard", boolean("true if this Sentinel recently received a reply from the node")},
            {"id", text_or_null("run ID of a replica, or Sentinel ID of a Sentinel")},
            {"flags", text()},
            {"silentMs",
             integer_or_null("time since the node's last valid reply to this Sentinel, or since the node was added")}};
        members.insert(members.end(), more.begin(), more.end());
        return array(object(members));
    };
    Json sentinel = object(
        {{"name", text()},
         {"pod", text_or_null()},
         {"k8sNode", text_or_null()},
         {"address", text_or_null()},
         {"version", text_or_null()},
         {"runId", text_or_null()},
         {"id", text_or_null("ID that the Sentinels use for each other; null before 6.2")},
         {"tilt", boolean_or_null()},
         {"masterName", text_or_null("name under which this Sentinel monitors the master")},
         {"master", text_or_null("the monitored node; null if it does not belong to the instance")},
         {"masterHost", text_or_null()},
         {"masterPort", integer_or_null()},
         {"onMaster", boolean("true if this Sentinel monitors the instance's master")},
         {"flags", text_or_null()},
         {"epoch", integer_or_null()},
         {"quorum", integer_or_null()},
         {"downAfterMs", integer_or_null()},
         {"failoverTimeoutMs", integer_or_null()},
         {"parallelSyncs", integer_or_null()},
         {"scripts", array(text("notification-script, client-reconfig-script"))},
         {"checkQuorum", or_null(object({{"ok", boolean()}, {"message", text()}}))},
         {"voters", integer_or_null("number of known Sentinels, including this one")},
         {"votes", integer_or_null("number of voters that can vote for this Sentinel in a failover")},
         {"votesNeeded", integer_or_null("the quorum or a majority of the voters, whichever is larger")},
         {"agreeing",
          integer_or_null(
              "number of Sentinels that can confirm that the master is down; a failover needs at least the quorum")},
         {"replicas",
          recalled({{"linkStatus", link_status()}, {"offset", integer_or_null()}, {"priority", integer_or_null()}})},
         {"sentinels", recalled({})},
         {"error", or_null(ref("Error"))}});
    return per_instance({{"system", text()},
                         {"master", text_or_null("null if it is unknown")},
                         {"canFailOver", boolean_or_null("null if no Sentinel responded")},
                         {"obstacles", array(text("a reason why Sentinel cannot fail over"))},
                         {"sentinels", array(sentinel)}});
}

Json instance_item() {
    return ref("Instance");
}

Kinds all_kinds() {
    Kinds all{{"Doctor", {doctor_item}},
              {"Explanation", {explanation_item}},
              {"ForwardEvent", {.whole = forward_event_members}},
              {"Info", {info_item}},
              {"MakeTargets", {make_target_item}},
              {"MasterInfo", {master_info_item}},
              {"Ping", {ping_item}},
              {"PodList", {pod_list_item}},
              {"ReplicaLag", {replica_lag_item}},
              {"ReplicationInfo", {instance_item}},
              {"Role", {role_item}},
              {"SentinelView", {sentinel_view_item}},
              {"Services", {services_item}},
              {"Status", {status_item}},
              {"UpgradeCheck", {upgrade_item}},
              {"UpgradeVerify", {upgrade_item}},
              {"Version", {version_item, version_extra}},
              {"Wait", {wait_item}},
              {"WatchEvent", {.whole = watch_event_members}}};
    for (const auto group : {backup_kinds, changes_kinds, clients_kinds, inspect_kinds, operate_kinds, snapshot_kinds})
        all.merge(group());
    return all;
}

}  // namespace

std::vector<std::string_view> kinds() {
    std::vector<std::string_view> names;
    for (const auto& [name, kind] : all_kinds()) names.push_back(name);
    return names;
}

std::optional<Json> of(std::string_view name) {
    const Kinds all = all_kinds();
    if (!all.contains(name)) return std::nullopt;
    const Kind& kind = all.at(name);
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

std::optional<std::string> text_of(std::string_view kind) {
    auto found = of(kind);
    if (!found) return std::nullopt;
    return output::json_text(*found, output::Layout::indented);
}

}  // namespace redisctl::schema
