#include "report/instance_fields.h"

#include "base/json_values.h"
#include "report/answer.h"
#include "report/schema_pieces.h"
#include "topology/system_traits.h"

#include <algorithm>
#include <string_view>

namespace redisctl {

namespace {

using topology::NodePicture;
using topology::Picture;
using topology::SentinelPicture;
using topology::ServicePicture;
using topology::Witness;
namespace is = schema::pieces;

template <class T>
struct Field {
    const char* name;
    Json schema;
    Json (*value)(const T&);
};
template <class T>
using Fields = std::vector<Field<T>>;

template <class T>
Json object_of(const Fields<T>& fields, const T& about) {
    Json json = Json::object();
    for (const Field<T>& field : fields) json[field.name] = field.value(about);
    return json;
}

template <class T>
Json schema_of(const Fields<T>& fields) {
    is::Members members;
    for (const Field<T>& field : fields) members.emplace_back(field.name, field.schema);
    return is::object(members);
}

template <class T>
Json each_of(const Fields<T>& fields, const std::vector<T>& list) {
    Json json = Json::array();
    for (const T& one : list) json.push_back(object_of(fields, one));
    return json;
}

// The node's view, or an empty one if it did not answer.
const redis::NodeView& of(const NodePicture& node) {
    static const redis::NodeView nothing;
    return node.view ? *node.view : nothing;
}

const redis::SentinelView& of(const SentinelPicture& sentinel) {
    static const redis::SentinelView nothing;
    return sentinel.view ? *sentinel.view : nothing;
}

const redis::SentinelMaster& master_of(const SentinelPicture& sentinel) {
    static const redis::SentinelMaster nothing;
    return sentinel.master ? *sentinel.master : nothing;
}

const Fields<NodePicture>& node_fields() {
    using Node = const NodePicture&;
    static const Fields<NodePicture> fields{
        {"name", is::text(), [](Node n) -> Json { return n.name; }},
        {"pod", is::text_or_null(), [](Node n) { return text_or_null(n.pod); }},
        {"k8sNode", is::text_or_null(), [](Node n) { return text_or_null(n.k8s_node); }},
        {"address", is::text_or_null("host:port"), [](Node n) { return text_or_null(n.address); }},
        {"version", is::text_or_null(), [](Node n) { return text_or_null(of(n).version); }},
        {"runId", is::text_or_null(), [](Node n) { return text_or_null(of(n).run_id); }},
        {"role", is::role(), [](Node n) -> Json { return redis::role_name(of(n).role); }},
        {"masterNode",
         is::text_or_null("the node at masterHost:masterPort; null if it does not belong to the instance"),
         [](Node n) { return text_or_null(n.master_node); }},
        {"masterHost", is::text_or_null(), [](Node n) { return text_or_null(of(n).master_host); }},
        {"masterPort", is::integer_or_null(), [](Node n) { return value_or_null(of(n).master_port); }},
        {"linkStatus", is::link_status(),
         [](Node n) { return of(n).link_up ? Json(*of(n).link_up ? "up" : "down") : Json(nullptr); }},
        {"offset", is::integer_or_null("master: master_repl_offset; replica: the applied offset"),
         [](Node n) { return value_or_null(n.offset); }},
        {"lagBytes", is::integer_or_null("bytes behind the master, in the same replication history; null for a master"),
         [](Node n) { return value_or_null(n.lag_bytes); }},
        {"lagSeconds", is::integer_or_null("seconds since the replica's last acknowledgement to the master"),
         [](Node n) { return value_or_null(n.lag_seconds); }},
        {"lastIoSeconds", is::integer_or_null("master_last_io_seconds_ago from INFO; this is not the lag"),
         [](Node n) { return value_or_null(of(n).last_io_seconds); }},
        {"syncInProgress", is::boolean_or_null(), [](Node n) { return value_or_null(of(n).sync_in_progress); }},
        {"connectedReplicas", is::integer_or_null(), [](Node n) { return value_or_null(of(n).connected_replicas); }},
        {"priority", is::integer_or_null(), [](Node n) { return value_or_null(of(n).priority); }},
        {"replid", is::text_or_null(), [](Node n) { return text_or_null(of(n).replid); }},
        {"error", is::or_null(is::ref("Error")), [](Node n) { return error_or_null(n.error, n.name); }}};
    return fields;
}

const Fields<SentinelPicture>& sentinel_fields() {
    using Sentinel = const SentinelPicture&;
    static const Fields<SentinelPicture> fields{
        {"name", is::text(), [](Sentinel s) -> Json { return s.name; }},
        {"pod", is::text_or_null(), [](Sentinel s) { return text_or_null(s.pod); }},
        {"k8sNode", is::text_or_null(), [](Sentinel s) { return text_or_null(s.k8s_node); }},
        {"address", is::text_or_null("host:port"), [](Sentinel s) { return text_or_null(s.address); }},
        {"version", is::text_or_null(), [](Sentinel s) { return text_or_null(of(s).version); }},
        {"runId", is::text_or_null(), [](Sentinel s) { return text_or_null(of(s).run_id); }},
        {"masterName", is::text_or_null("name under which this Sentinel monitors the instance's master"),
         [](Sentinel s) { return text_or_null(master_of(s).name); }},
        {"master", is::text_or_null("the node that this Sentinel reports as master"),
         [](Sentinel s) { return text_or_null(s.master_node); }},
        {"masterHost", is::text_or_null(), [](Sentinel s) { return text_or_null(master_of(s).host); }},
        {"masterPort", is::integer_or_null(), [](Sentinel s) { return value_or_null(master_of(s).port); }},
        {"epoch", is::integer_or_null(), [](Sentinel s) { return value_or_null(master_of(s).config_epoch); }},
        {"quorum", is::integer_or_null(), [](Sentinel s) { return value_or_null(master_of(s).quorum); }},
        {"knownReplicas", is::integer_or_null(), [](Sentinel s) { return value_or_null(master_of(s).known_replicas); }},
        {"knownSentinels", is::integer_or_null("number of other Sentinels that this Sentinel has discovered"),
         [](Sentinel s) { return value_or_null(master_of(s).known_sentinels); }},
        {"tilt", is::boolean_or_null(), [](Sentinel s) { return value_or_null(of(s).tilt); }},
        {"flags", is::text_or_null(), [](Sentinel s) { return text_or_null(master_of(s).flags); }},
        {"error", is::or_null(is::ref("Error")), [](Sentinel s) { return error_or_null(s.error, s.name); }}};
    return fields;
}

const Fields<ServicePicture>& service_fields() {
    using Service = const ServicePicture&;
    static const Fields<ServicePicture> fields{
        {"name", is::text(), [](Service s) -> Json { return s.name; }},
        {"type", is::service_type(), [](Service s) -> Json { return s.type; }},
        {"selector", is::array(is::text("key=value")), [](Service s) -> Json { return s.selector; }},
        {"ready", is::array(is::text("node name, or the address if the endpoint is not a node")),
         [](Service s) -> Json { return s.ready; }},
        {"notReady", is::array(is::text()), [](Service s) -> Json { return s.not_ready; }},
        {"routesTo", is::service_routes_to(), [](Service s) -> Json { return s.routes_to; }}};
    return fields;
}

const Fields<Witness>& witness_fields() {
    static const Fields<Witness> fields{{"source", is::one_of({"role", "sentinel", "label", "service"}),
                                         [](const Witness& w) -> Json { return w.source; }},
                                        {"by", is::text(), [](const Witness& w) -> Json { return w.by; }},
                                        {"says", is::text(), [](const Witness& w) -> Json { return w.says; }}};
    return fields;
}

Json system_schema() {
    Json names = Json::array();
    for (const topology::SystemTraits& system : topology::known_systems()) names.push_back(system.name);
    return {{"enum", names}};
}

const Fields<Picture>& instance_fields() {
    using Instance = const Picture&;
    static const Fields<Picture> fields{
        {"name", is::text(), [](Instance i) -> Json { return i.name; }},
        {"namespace", is::text_or_null("null without Kubernetes"), [](Instance i) { return text_or_null(i.ns); }},
        {"system", system_schema(), [](Instance i) -> Json { return i.system; }},
        {"evidence", is::array(is::text()), [](Instance i) -> Json { return i.evidence; }},
        {"health", is::one_of({"healthy", "degraded", "critical", "unknown"}),
         [](Instance i) -> Json { return topology::health_name(i.health); }},
        {"master", is::text_or_null("null if nodes, Sentinels and Services disagree"),
         [](Instance i) { return text_or_null(i.master); }},
        {"witnesses", is::array(is::ref("Witness")), [](Instance i) { return each_of(witness_fields(), i.witnesses); }},
        {"nodes", is::array(is::ref("Node")), [](Instance i) { return each_of(node_fields(), i.nodes); }},
        {"sentinels", is::array(is::ref("Sentinel")),
         [](Instance i) { return each_of(sentinel_fields(), i.sentinels); }},
        {"services", is::array(is::ref("Service")), [](Instance i) { return each_of(service_fields(), i.services); }}};
    return fields;
}

}  // namespace

Json to_json(const Witness& witness) {
    return object_of(witness_fields(), witness);
}

Json to_json(const NodePicture& node) {
    return object_of(node_fields(), node);
}

Json to_json(const Picture& picture) {
    return object_of(instance_fields(), picture);
}

Json to_json(const NodePicture& node, const std::vector<const char*>& members) {
    Json json = Json::object();
    for (const std::string_view name : members)
        json[std::string(name)] =
            std::ranges::find_if(node_fields(), [&](const auto& field) { return field.name == name; })->value(node);
    return json;
}

std::vector<std::pair<std::string, Json>> instance_schemas() {
    return {{"Instance", schema_of(instance_fields())},
            {"Node", schema_of(node_fields())},
            {"Sentinel", schema_of(sentinel_fields())},
            {"Service", schema_of(service_fields())},
            {"Witness", schema_of(witness_fields())}};
}

}  // namespace redisctl
