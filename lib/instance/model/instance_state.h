// Everything that is known about one instance. observe/ fills it; rules, planners and reports read it.
#pragma once

#include "base/finding.h"
#include "fleet/node.h"
#include "kube/access_review.h"
#include "kube/managed_by.h"
#include "kube/objects.h"
#include "model/guard_record.h"
#include "model/node_state.h"
#include "model/operation.h"
#include "model/sentinel_state.h"
#include "model/system_traits.h"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl::model {

enum class Health { healthy, degraded, critical, unknown };
std::string_view health_name(Health health);

// Who the master is according to one source.
struct Witness {
    std::string source;  // role | sentinel | label | service
    std::string by;      // the node, Sentinel, pod or Service
    std::string says;    // a node, or an address outside the instance
};

// Who the master is, in each sense (model/masters.h). A value is a node's name or an address outside the instance, and
// is empty if there is no single one.
struct Masters {
    std::vector<std::string> claimed;  // the nodes that report the role master, each process once
    std::string agreed;                // all witnesses name it, and it confirms that or has a live link to a replica
    std::string monitored;             // most Sentinels monitor it
    std::string expected;              // all Sentinels should monitor it
    std::string unselected;            // a replica follows it, but the label selector excludes it
    // The master that a change starts from: the only claimed one, or the silent one that the replicas follow. Where
    // that leaves a choice, as in `heal` or `migrate`, the planner sets it.
    std::string current;
    std::string why_unknown;  // if `current` is empty
    bool lost_role = false;   // `current` responds as a replica, and no node has replaced it
};

// Where a Service leads.
struct ServiceState {
    std::string name, type;                     // type: master | replicas | all | headless | sentinel | proxy | other
    std::vector<std::string> selector;          // "key=value"
    std::vector<std::string> ready, not_ready;  // the nodes or addresses of its endpoints
    std::string routes_to;                      // master | replica | all | nothing | unknown
    std::vector<std::string> closing = {};      // of `ready`: proxies that close every connection
    bool reaches_redis = true;                  // false if its ports lead only to exporters and the like
};

// The longest that a switch may take with everything going wrong once.
inline constexpr int64_t shortest_credential_seconds = 300;

struct KubernetesState {
    Fact<std::vector<kube::StatefulSet>> workloads;          // those that own pods of the instance
    Fact<std::vector<kube::DisruptionBudget>> budgets;       // those that cover pods of the instance
    std::map<std::string, Result<kube::K8sNode>> k8s_nodes;  // those that pods of the instance run on
    std::vector<kube::Review> reviews;                       // one for each permission that the change needs
    std::vector<kube::Review> script_reviews;                // for patching scripts, and protecting a failover
    Fact<std::string> lock_holder;                           // of the instance's Lease; empty if it is free
    std::optional<int64_t> credential_seconds;  // until it expires; nullopt if it does not, or that is unknown
    std::optional<Error> services_error;        // why the Services or their endpoints could not be listed
    // The readable ones of the master Services' owners, by kube::managed_by().
    std::map<std::string, kube::GitOpsPolicy> gitops_policies;
};

struct InstanceState : fleet::InstanceResources {
    InstanceState() = default;
    // With every fact about its processes unknown.
    explicit InstanceState(const fleet::Instance& instance);

    std::vector<NodeState> nodes;
    std::vector<SentinelState> sentinels;

    // Derived by model/join.h.
    Masters masters;
    std::vector<Witness> witnesses;
    std::vector<ServiceState> routes;
    std::string system = "generic";     // a name in model/system_traits.h
    std::vector<std::string> evidence;  // why it is this system
    bool loses_config = false;          // see loses_config() in model/system.h

    // Set by rules/.
    Health health = Health::unknown;
    std::vector<Finding> findings;     // critical first
    std::vector<std::string> ignored;  // codes of findings that the user accepts
    int64_t missing_pods = 0;          // Redis pods that a StatefulSet specifies, but that are absent or terminating

    std::vector<kube::StatefulSet> stateful_sets;  // those that own its pods, where they were listed
    std::vector<std::string> sets_in_upgrade;      // its listed StatefulSets that have the annotation of a rollout
    Fact<Operations> operations;                   // for a verdict on health (health/assessment.h)
    Fact<GuardLease> guard;                        // in Kubernetes, for a report on protection (observe::Purpose)
    bool has_unread_sentinels = false;             // on plain hosts, Sentinels may exist that are not among `sentinels`
    std::optional<Millis> operator_timeout;        // after which an operator without Sentinels replaces a silent master
    SentinelGroup sentinel_group;                  // Depth::details and Depth::measurements
    std::optional<KubernetesState> kubernetes;     // from Depth::measurements on

    NodeState& add_node(const fleet::Node& found);
    SentinelState& add_sentinel(const fleet::Node& found);

    // These give nullptr if there is none.
    const NodeState* node(std::string_view node_name) const;
    const SentinelState* sentinel(std::string_view sentinel_name) const;
    const ProcessState* process(std::string_view process_name) const;
    const ProcessState* inspected(std::string_view process_name) const;
    const redis::NodeView* view_of(std::string_view node_name) const;
    const NodeState* only_master() const;  // the only claimed one

    std::vector<const ProcessState*> processes() const;  // the nodes, then the Sentinels
    std::optional<size_t> index_of(std::string_view node_name) const;
    std::vector<std::string> names() const;    // of the nodes
    std::string sentinel_master_name() const;  // empty without Sentinels
    bool has_master() const { return !masters.claimed.empty(); }
    bool has_no_servers() const { return nodes.empty() && !empty_stateful_sets.empty(); }
    bool is_scaled_to_zero() const { return has_no_servers() && missing_pods == 0; }
    const SystemTraits& traits() const { return traits_of(system); }
    // Whether a restarted server reads what CONFIG REWRITE has written.
    bool config_stays() const { return traits().config_stays && !loses_config; }
};

// An address as a server reports it: "10.0.0.1:6379", "[::1]:6379".
std::string reported_address(const std::string& host, std::optional<int64_t> port);

// The first node that rejects redisctl's credentials; nullptr if none does.
const NodeState* denying_node(const InstanceState& state);

// The first error if every node rejects them; otherwise nullptr.
const Error* denied_everywhere(const InstanceState& state);

// The refusal of a change if no node could be read. Its cause is the error, which may be the API server's.
std::optional<Error> no_node_read(const InstanceState& state);

// Whether a Sentinel that responds monitors the instance. Requires Depth::measurements.
bool watched_by_sentinels(const InstanceState& state);

}  // namespace redisctl::model

namespace redisctl {

using model::InstanceState;
using model::NodeState;
using model::ProcessState;
using model::SentinelState;
using model::ServiceState;

}  // namespace redisctl
