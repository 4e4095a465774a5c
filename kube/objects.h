// The Kubernetes objects that redisctl reads, as plain values: only the fields in use. Unknown fields are ignored, a
// missing optional one is empty. Parsing reads one list page item by item, so that a page of 500 pods never stands in
// memory as one tree. A field of an unexpected type is as good as missing, null is missing, and a null list is empty
// (Go writes it so).
#pragma once

#include "base/result.h"
#include "base/secret.h"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl::kube {

using Labels = std::map<std::string, std::string, std::less<>>;

// The label of a StatefulSet's pod with its own name, by which a Service can select one pod.
inline constexpr std::string_view pod_name_label = "statefulset.kubernetes.io/pod-name";

// On a Service that `harden` has prepared.
inline constexpr const char* hardening_annotation = "redisctl.io/hardening";

struct OwnerReference {
    std::string kind, name;
    bool controller = false;
    std::string api_version = {};
    std::string uid = {};
};

struct Meta {
    std::string name, ns, uid, resource_version;
    Labels labels;
    Labels annotations;  // without kubectl.kubernetes.io/last-applied-configuration: the whole object once more
    std::vector<OwnerReference> owners;
    bool terminating = false;                      // deletionTimestamp is set
    std::vector<std::string> field_managers = {};  // the names in managedFields
};

// The value of a label; empty when there is none.
inline std::string label(const Meta& meta, std::string_view key) {
    const auto found = meta.labels.find(key);
    return found == meta.labels.end() ? std::string() : found->second;
}

struct EnvVar {
    std::string name, value;
    std::string secret_name, secret_key;  // valueFrom.secretKeyRef
    std::string field_path;               // valueFrom.fieldRef
    bool optional = false;                // no such Secret or key: the variable is not there
};

// envFrom: each key of the Secret is a variable, its name behind the prefix.
struct EnvSource {
    std::string secret, prefix;
    bool operator==(const EnvSource&) const = default;
};

struct ContainerPort {
    std::string name;
    uint16_t port = 0;
};

struct VolumeMount {
    std::string volume, path, sub_path;
};

struct Probe {
    std::string kind;       // liveness | readiness | startup
    std::string command;    // the words of exec, joined by blanks
    std::string host = {};  // of tcpSocket or httpGet; empty: the pod itself
    int64_t timeout_seconds = 1;
};

struct Container {
    std::string name, image;
    std::vector<std::string> command, args;
    std::vector<ContainerPort> ports;
    std::vector<EnvVar> env;             // of two with one name the last, as the kubelet takes it
    std::vector<EnvSource> env_sources;  // the last wins, and `env` over them
    std::vector<VolumeMount> mounts;
    std::vector<Probe> probes;
    std::vector<std::string> post_start = {};  // the command of its postStart hook
    std::vector<std::string> pre_stop = {};    // the command of its preStop hook
};

struct Volume {
    std::string name;
    std::string secret_name;                          // secret.secretName (also of a projected source)
    std::map<std::string, std::string> secret_items;  // key → path, where items are named
    std::string config_map, pvc;
    std::string type = {};  // the source's field name: emptyDir, hostPath, ephemeral …
};

struct ContainerStatus {
    std::string name, waiting_reason;  // CrashLoopBackOff, ImagePullBackOff, ContainerCreating …
    bool ready = false, running = false;
    int64_t restarts = 0;
    std::string ended_by = {};  // the reason of its latest termination: OOMKilled, Error, Completed
};

bool cannot_pull_image(const ContainerStatus& status);

// Why a pod does not come up; all empty when nothing keeps it.
struct PodStart {
    struct Init {
        std::string name;
        std::string waiting;               // why it does not run now: "CrashLoopBackOff"; empty: it runs, or did
        std::optional<int64_t> exit_code;  // of its last end; nullopt: none yet

        // One that waits for its turn, or for its image to come, has not failed.
        bool stuck() const { return waiting.ends_with("BackOff") || waiting.starts_with("Err"); }
        bool failed() const { return stuck() || (waiting.empty() && exit_code.value_or(0) != 0); }
    };
    std::string unscheduled;  // the scheduler's words why no machine has it; empty: one has
    std::string unmet_gates;  // the Ready condition's message, if readiness gates keep it False
    std::vector<Init> init;
};

struct Pod {
    Meta meta;
    std::string phase;  // Pending | Running | Succeeded | Failed | Unknown
    std::string ip, node;
    std::string machine_ip;  // status.hostIP
    bool ready = false;      // condition Ready
    std::string created;     // RFC 3339
    std::string subdomain;   // governing Service, for the pod's DNS name
    std::vector<Container> init_containers, containers;
    std::vector<Volume> volumes;
    std::vector<ContainerStatus> statuses;
    PodStart start;
    std::vector<std::string> other_ips = {};  // of a dual-stack pod
    // When the control plane withdrew the readiness that the kubelet had reported, as it does for the pods of a
    // NotReady Kubernetes node. RFC 3339; empty if it has not.
    std::string readiness_withdrawn = {};
};

// One of its containers is in CrashLoopBackOff.
bool is_in_crash_loop(const Pod& pod);

// nullptr if no pod has that name.
const Pod* pod_named(const std::vector<const Pod*>& pods, std::string_view name);

struct ServicePort {
    std::string name;
    uint16_t port = 0;
    std::string target_port;
    uint16_t node_port = 0;  // open on every machine; 0: none
};

struct Service {
    Meta meta;
    std::string cluster_ip;  // "None" when headless
    Labels selector;
    std::vector<ServicePort> ports;
    bool publish_not_ready = false;
    // Where its ports are open outside the cluster: the load balancer's addresses or names, then spec.externalIPs.
    std::vector<std::string> outside;
    bool has_applied_selector = false;    // the last `kubectl apply`, or one like it, included the selector
    bool has_applied_publishing = false;  // the same for publishNotReadyAddresses
};

struct Endpoint {
    std::string address, pod;  // pod: targetRef.name, empty when it is no pod
    bool ready = true;         // conditions.ready; absent means ready
};

struct EndpointSlice {
    Meta meta;
    std::string service;  // label kubernetes.io/service-name
    std::vector<Endpoint> endpoints;
};

struct SecretObject {
    Meta meta;
    std::map<std::string, Secret, std::less<>> data;  // decoded
};

// metav1.LabelSelector. Absent selects nothing, empty everything.
struct LabelSelector {
    struct Requirement {
        std::string key, op;  // In | NotIn | Exists | DoesNotExist
        std::vector<std::string> values;
    };
    bool present = false;
    Labels match;
    std::vector<Requirement> requirements;

    bool selects(const Labels& labels) const;
};

struct StatefulSet {
    Meta meta;
    int64_t generation = 0, observed_generation = 0;
    int64_t replicas = 1, ready_replicas = 0, updated_replicas = 0;  // replicas: spec's, the others status'
    std::string current_revision, update_revision;
    std::string update_strategy;     // RollingUpdate | OnDelete
    int64_t partition = 0;           // pods below this ordinal wait for somebody's decision
    bool has_volume_claims = false;  // volumeClaimTemplates: its data outlive a pod
    LabelSelector selector = {};
    bool creates_in_order = true;       // podManagementPolicy OrderedReady
    std::optional<Pod> first_pod = {};  // as its template would make it; only while no pod is ready
    int64_t first_ordinal = 0;          // spec.ordinals.start

    // The controller has seen the last change, and every pod has the newest revision and is ready.
    bool settled() const;
};

struct DisruptionBudget {
    Meta meta;
    LabelSelector selector;
    int64_t disruptions_allowed = 0, current_healthy = 0, desired_healthy = 0;
    Labels disrupted_pods = {};  // since when each counts as evicted, although it still runs

    // The disruptions that it would allow if this pod were not among `disrupted_pods`.
    int64_t allowed_without(std::string_view pod) const;
};

struct Taint {
    std::string key, value, effect;  // effect: NoSchedule | PreferNoSchedule | NoExecute
};

// A machine of the cluster; "node" alone is a Redis process.
struct K8sNode {
    Meta meta;
    std::string ready;           // condition Ready: True | False | Unknown; empty when there is none
    bool unschedulable = false;  // cordoned
    std::vector<Taint> taints;
    std::string ready_changed = {};  // RFC 3339
};

// The error object of the API, for anything that is not 2xx.
struct Status {
    int code = 0;
    std::string reason, message;  // "Forbidden", "pods is forbidden: User …"
};

template <class T>
struct Page {
    std::vector<T> items;
    std::string next;              // metadata.continue; empty on the last page
    std::string resource_version;  // of the list
};

// Errors: `protocol` when the text is no JSON, no such list, nested over 64 levels or an item is no object; the message
// names the kind, the cause the place.
Result<Page<Pod>> parse_pods(std::string_view json);
Result<Page<Service>> parse_services(std::string_view json);
Result<Page<EndpointSlice>> parse_endpoint_slices(std::string_view json);
Result<Page<StatefulSet>> parse_stateful_sets(std::string_view json);
Result<Page<DisruptionBudget>> parse_disruption_budgets(std::string_view json);
Result<Page<K8sNode>> parse_k8s_nodes(std::string_view json);
// One object; same errors.
Result<Pod> parse_pod(std::string_view json);
Result<Service> parse_service(std::string_view json);
Result<StatefulSet> parse_stateful_set(std::string_view json);
Result<K8sNode> parse_k8s_node(std::string_view json);
// Also `protocol` when a value is no base64. No error shows any of the text.
Result<SecretObject> parse_secret(std::string_view json);
// What every object has, whatever its kind.
Result<Meta> parse_meta(std::string_view json);

// One line of a watch of EndpointSlices. A BOOKMARK has only slice.meta.resource_version, an ERROR no slice.
struct SliceEvent {
    std::string type;  // ADDED | MODIFIED | DELETED | BOOKMARK | ERROR
    EndpointSlice slice;
};
Result<SliceEvent> parse_slice_event(std::string_view line);

// nullopt when the body is no Status (a proxy's HTML page, a kubelet's plain text).
std::optional<Status> parse_status(std::string_view json);

}  // namespace redisctl::kube
