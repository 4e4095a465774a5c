#include "report/schema.h"

#include "output/json_text.h"
#include "report/fields.h"
#include "report/instance_fields.h"
#include "report/schema_pieces.h"

#include <string>
#include <utility>

namespace redisctl::schema {

namespace {

using namespace pieces;

Json status_item() {
    Json instance = definition("Instance");
    instance["properties"]["verdict"] = text("the state of the instance in one sentence");
    instance["properties"]["protection"] = schema_of<protection_fields>();
    instance["required"].push_back("verdict");
    instance["required"].push_back("protection");
    return instance;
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

// An item about one instance.
Json with_named_system(Json item) {
    if (item.contains("properties") && item["properties"].contains("namespace"))
        item["properties"]["namedSystem"] = text("in a report with -A: the instance's name in config.yaml");
    return item;
}

}  // namespace

Kinds library_kinds() {
    Kinds all{{"Info", {info_item}},
              {"ReplicationInfo", {instance_item}},
              {"Status", {status_item}},
              {"UpgradeCheck", {upgrade_item}},
              {"UpgradeVerify", {upgrade_item}},
              {"UsageError", {[] { return object({}); }}},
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
                                       {"items", array(with_named_system(kind.item()))},
                                       {"findings", array(ref("Finding"))},
                                       {"errors", array(ref("Error"))}});
    }

    Json result{{"$schema", "https://json-schema.org/draft/2020-12/schema"}, {"title", name}};
    result.update(object(members));
    // Not required: the envelope of a command that failed has only what every kind has.
    if (kind.extra)
        for (auto& [member, part] : kind.extra()) result["properties"][member] = std::move(part);
    result["$defs"] = used_definitions(result);
    if (result["$defs"].contains("Instance")) result["$defs"]["Instance"] = with_named_system(definition("Instance"));
    return result;
}

std::string text_of(const Kinds& kinds, std::string_view name) {
    return output::json_text(of(kinds, name), output::Layout::indented);
}

}  // namespace redisctl::schema
