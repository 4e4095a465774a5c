#include "report/instance_fields.h"

#include "model/system_traits.h"
#include "report/fields.h"

namespace redisctl {

namespace {

using model::Witness;

constexpr const char* outdated_meaning = "its StatefulSet is known to have a newer pod template";

void node_fields(Fields& out, const NodeState& node) {
    const redis::NodeView& view = or_empty(node.view);
    out.add("name", node.name);
    out.text_or_null("pod", node.pod);
    out.text_or_null("k8sNode", node.k8s_node);
    out.text_or_null("address", node.address_text(), "host:port");
    out.text_or_null("version", view.version);
    out.text_or_null("runId", view.run_id);
    out.role(view.role);
    out.text_or_null("masterNode", node.master_node,
                     "the node at masterHost:masterPort; null if it does not belong to the instance");
    out.text_or_null("masterHost", view.master_host);
    out.add("masterPort", view.master_port);
    out.link_status(view.link_up);
    out.add("offset", node.offset, "master: master_repl_offset; replica: the applied offset");
    out.add("lagBytes", node.lag_bytes, "bytes behind the master, in the same replication history; null for a master");
    out.add("lagSeconds", node.lag_seconds, "seconds since the replica's last acknowledgement to the master");
    out.add("lastIoSeconds", view.last_io_seconds, "master_last_io_seconds_ago from INFO; this is not the lag");
    out.add("syncInProgress", view.link_up ? std::optional(view.is_resyncing) : std::nullopt);
    out.add("connectedReplicas", view.connected_replicas);
    out.add("priority", view.priority);
    out.text_or_null("replid", view.replid);
    out.add("outdated", node.outdated, outdated_meaning);
    out.error(error_of(node.view), node.name);
}

void sentinel_fields(Fields& out, const SentinelState& sentinel) {
    const redis::SentinelView& view = or_empty(sentinel.view);
    const redis::SentinelMaster& master = or_empty(sentinel.master);
    out.add("name", sentinel.name);
    out.text_or_null("pod", sentinel.pod);
    out.text_or_null("k8sNode", sentinel.k8s_node);
    out.text_or_null("address", sentinel.address_text(), "host:port");
    out.text_or_null("version", view.version);
    out.text_or_null("runId", view.run_id);
    out.text_or_null("masterName", master.name, "name under which this Sentinel monitors the instance's master");
    out.text_or_null("master", sentinel.master_node, "the node that this Sentinel reports as master");
    out.text_or_null("masterHost", master.host);
    out.add("masterPort", master.port);
    out.add("epoch", master.config_epoch);
    out.add("quorum", master.quorum);
    out.add("knownReplicas", master.known_replicas);
    out.add("knownSentinels", master.known_sentinels, "number of other Sentinels that this Sentinel has discovered");
    out.add("tilt", view.tilt);
    out.text_or_null("flags", master.flags);
    out.add("outdated", sentinel.outdated, outdated_meaning);
    out.error(error_of(sentinel.view), sentinel.name);
}

void service_fields(Fields& out, const ServiceState& service) {
    out.add("name", service.name);
    out.custom("type", service.type, is::service_type());
    out.texts("selector", service.selector, "key=value");
    out.texts("ready", service.ready, "node name, or the address if the endpoint is not a node");
    out.texts("notReady", service.not_ready);
    out.custom("routesTo", service.routes_to, is::service_routes_to());
}

Json system_schema() {
    Json names = Json::array();
    for (const model::SystemTraits& system : model::known_systems()) names.push_back(system.name);
    return {{"enum", names}};
}

void instance_fields(Fields& out, const InstanceState& instance) {
    out.add("name", instance.name);
    out.text_or_null("namespace", instance.ns, "null without Kubernetes");
    out.custom("system", instance.system, system_schema());
    out.texts("evidence", instance.evidence);
    out.one_of("health", model::health_name(instance.health), {"healthy", "degraded", "critical", "unknown"});
    out.text_or_null("master", instance.masters.agreed, "null if nodes, Sentinels and Services disagree");
    out.list("witnesses", witness_fields, instance.witnesses).items_defined_as("Witness");
    out.list("nodes", node_fields, instance.nodes).items_defined_as("Node");
    out.list("sentinels", sentinel_fields, instance.sentinels).items_defined_as("Sentinel");
    out.list("services", service_fields, instance.routes).items_defined_as("Service");
}

}  // namespace

void witness_fields(Fields& out, const Witness& witness) {
    out.one_of("source", witness.source, {"role", "sentinel", "label", "service"});
    out.add("by", witness.by);
    out.add("says", witness.says);
}

void protection_fields(Fields& out, const rules::Protection& protection) {
    out.add("permanent", protection.is_permanent,
            "whether a failover survives restarts and deployments; null if unknown, or without a replica");
    out.one_of("automaticFailover", rules::name_of(protection.by),
               {"guard", "sentinel", "operator", "none", "unknown"});
    out.add("failoverAfterMs", protection.after ? std::optional<int64_t>(protection.after->count()) : std::nullopt,
            "how long the master must be down");
    out.add("summary", rules::protection_sentence(protection));
}

Json to_json(const NodeState& node) {
    return fields_of(node_fields, node).json;
}

Json to_json(const InstanceState& state) {
    return fields_of(instance_fields, state).json;
}

std::vector<std::pair<std::string, Json>> instance_schemas() {
    return {{"Instance", schema_of<instance_fields>()},
            {"Node", schema_of<node_fields>()},
            {"Sentinel", schema_of<sentinel_fields>()},
            {"Service", schema_of<service_fields>()},
            {"Witness", schema_of<witness_fields>()}};
}

}  // namespace redisctl
