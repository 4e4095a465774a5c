#include "report/instance_fields.h"

#include "report/fields.h"
#include "topology/system_traits.h"

namespace redisctl {

namespace {

using topology::NodePicture;
using topology::Picture;
using topology::SentinelPicture;
using topology::ServicePicture;
using topology::Witness;

void node_fields(Fields& out, const NodePicture& node) {
    const redis::NodeView& view = or_empty(node.view);
    out.add("name", node.name);
    out.text_or_null("pod", node.pod);
    out.text_or_null("k8sNode", node.k8s_node);
    out.text_or_null("address", node.address, "host:port");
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
    out.add("syncInProgress", view.sync_in_progress);
    out.add("connectedReplicas", view.connected_replicas);
    out.add("priority", view.priority);
    out.text_or_null("replid", view.replid);
    out.error(node.error, node.name);
}

void sentinel_fields(Fields& out, const SentinelPicture& sentinel) {
    const redis::SentinelView& view = or_empty(sentinel.view);
    const redis::SentinelMaster& master = or_empty(sentinel.master);
    out.add("name", sentinel.name);
    out.text_or_null("pod", sentinel.pod);
    out.text_or_null("k8sNode", sentinel.k8s_node);
    out.text_or_null("address", sentinel.address, "host:port");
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
    out.error(sentinel.error, sentinel.name);
}

void service_fields(Fields& out, const ServicePicture& service) {
    out.add("name", service.name);
    out.custom("type", service.type, is::service_type());
    out.texts("selector", service.selector, "key=value");
    out.texts("ready", service.ready, "node name, or the address if the endpoint is not a node");
    out.texts("notReady", service.not_ready);
    out.custom("routesTo", service.routes_to, is::service_routes_to());
}

Json system_schema() {
    Json names = Json::array();
    for (const topology::SystemTraits& system : topology::known_systems()) names.push_back(system.name);
    return {{"enum", names}};
}

void instance_fields(Fields& out, const Picture& instance) {
    out.add("name", instance.name);
    out.text_or_null("namespace", instance.ns, "null without Kubernetes");
    out.custom("system", instance.system, system_schema());
    out.texts("evidence", instance.evidence);
    out.one_of("health", topology::health_name(instance.health), {"healthy", "degraded", "critical", "unknown"});
    out.text_or_null("master", instance.master, "null if nodes, Sentinels and Services disagree");
    out.list("witnesses", witness_fields, instance.witnesses).items_defined_as("Witness");
    out.list("nodes", node_fields, instance.nodes).items_defined_as("Node");
    out.list("sentinels", sentinel_fields, instance.sentinels).items_defined_as("Sentinel");
    out.list("services", service_fields, instance.services).items_defined_as("Service");
}

}  // namespace

void witness_fields(Fields& out, const Witness& witness) {
    out.one_of("source", witness.source, {"role", "sentinel", "label", "service"});
    out.add("by", witness.by);
    out.add("says", witness.says);
}

Json to_json(const NodePicture& node) {
    return fields_of(node_fields, node).json;
}

Json to_json(const Picture& picture) {
    return fields_of(instance_fields, picture).json;
}

std::vector<std::pair<std::string, Json>> instance_schemas() {
    return {{"Instance", schema_of<instance_fields>()},
            {"Node", schema_of<node_fields>()},
            {"Sentinel", schema_of<sentinel_fields>()},
            {"Service", schema_of<service_fields>()},
            {"Witness", schema_of<witness_fields>()}};
}

}  // namespace redisctl
