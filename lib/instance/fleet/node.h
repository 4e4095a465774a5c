// An instance and its nodes as they were found, before any of them was asked: names, routes, and where passwords come
// from.
#pragma once

#include "base/error.h"
#include "base/result.h"
#include "base/secret.h"
#include "kube/objects.h"
#include "net/endpoint.h"

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace redisctl::fleet {

enum class NodeKind { redis, sentinel, unknown };  // a hint from the pod's spec; INFO is the truth

// TLS as the pod's own spec shows it (args, env, probe), or as the flags ask for it.
struct TlsHint {
    bool enabled = false;
    std::string evidence;  // "env REDIS_TLS_ENABLED=yes", "arg --tls-port 6379", "flag --tls"
    std::string secret, ca_key, cert_key,
        key_key;  // the mounted Secret and its keys, where the spec names them; empty else
};

// One place where a password may be, read by name when the pod's turn comes. An empty value in it means: no password.
struct SecretRef {
    std::string name, key;
    std::string why;                      // "env REDIS_PASSWORD of container redis", "volume redis-password", "chart's
                                          // <fullname>/redis-password", "spec.auth.secretPath"
    bool optional = false;                // a chart's default name: absent means no password, not an error
    std::vector<SecretRef> or_else = {};  // where it is absent: the next places, each optional
    bool operator==(const SecretRef&) const = default;
};

// What is known about the Kubernetes node that a pod runs on. Neither fault shows that the pod has stopped.
struct WorkerState {
    bool is_not_ready = false;
    bool is_presumed = false;  // only the pod's status shows it, because the Node object was not read
    std::string since;         // RFC 3339; may be empty
    bool is_kubelet_unreachable = false;

    bool has_failed() const { return is_not_ready || is_kubelet_unreachable; }
};

// The container through which a pod is reached while its own kubelet is not (kube/exec_tunnel.h).
struct JumpPod {
    std::string pod, container;
};

struct Node {
    std::string name;  // the pod's name; H:P without Kubernetes; a pod with Redis and Sentinel is two nodes, the second
                       // "<pod>/sentinel"
    NodeKind kind = NodeKind::redis;
    std::string ns, pod, uid, k8s_node;
    net::HostPort address;               // pod IP (or host) and port; host empty while the pod has no IP
    std::vector<net::HostPort> aliases;  // other addresses by which servers call it (plain hosts, dual stack)
    std::string dns_name;  // <pod>.<subdomain>.<ns>.svc, the name to verify in TLS; empty when the pod has no subdomain
    TlsHint tls;
    std::optional<SecretRef> password;     // nullopt: no Secret is named anywhere
    std::vector<SecretRef> other_secrets;  // tried when the node refuses the login; an empty key means every key
    Secret spelled_password;  // the spec spells it out (env REDIS_PASSWORD=…, --requirepass …); empty else
    std::string acl_user;     // from the pod's spec; empty for the default user
    kube::Labels labels;
    // Why the pod cannot be asked at all ("pod default/redis-1 is Pending: ImagePullBackOff"), code unreachable, reason
    // NOT_RUNNING or DIAGNOSTIC_MODE; nullopt when it can be.
    std::optional<Error> not_running;
    // Nobody named it, and no server reports it: only Sentinels or an earlier change know of it (plain hosts).
    bool remembered = false;
    bool named = false;            // by --host
    bool of_other_system = false;  // other_system.h
    // Its pod is being deleted. The server may still run, on a failed worker indefinitely, but is never promoted.
    bool terminating = false;
    WorkerState worker = {};
    std::optional<JumpPod> jump = {};
    bool outdated = false;  // its StatefulSet has a newer pod template
};

// Tells nodes apart across namespaces, and a pod from its successor at another address.
inline std::string node_key(const Node& node) {
    return node.ns + "/" + node.name + "@" + net::to_string(node.address);
}

// One whom a node of ours follows, or who follows one, and who is another system's.
struct Stranger {
    Node node;
    std::string why;                     // a clause: "another system's Sentinels (10.0.0.7:26379) watch it as orders"
    bool certain = false;                // Sentinels tell; else only its history is not ours
    bool named = false, master = false;  // named: by the user
    std::vector<std::string> followers;  // of ours
};

// A container that forwards the Redis port of a Service to the servers: in a pod of its own, or as a sidecar.
struct Proxy {
    std::string service;
    uint16_t port = 0;  // of the Service
    Node node;          // its address, with the servers' credentials
    bool can_be_probed = false;
    std::string container = {};
};

// The pods of one listing, shared by all instances that point to them.
struct ListedPods {
    std::vector<kube::Pod> servers;  // with Redis or Sentinel; terminating Sentinels belong to no instance
    std::vector<kube::Pod> others;
};

// What was found of an instance besides its own processes.
struct InstanceResources {
    std::string name, ns;                 // ns is empty without Kubernetes
    std::vector<kube::Service> services;  // those that select any of its pods
    std::vector<kube::EndpointSlice> slices;
    std::shared_ptr<const ListedPods> listed_pods;  // owns `pods` and `helpers`
    std::vector<const kube::Pod*> pods;
    // Those of its servers that have no pod. Only the commands that report health look for them.
    std::vector<std::string> empty_stateful_sets;
    std::vector<Node> unselected;           // its servers that the label selector excludes; they are never asked
    size_t leaving_sentinels = 0;           // in pods of its workloads that are being deleted
    std::vector<const kube::Pod*> helpers;  // its pods without Redis or Sentinel (helpers.h)
    std::vector<Proxy> proxies;
    std::vector<std::string> mounted_files;  // the texts of its pods' ConfigMaps, where they were read
    // The files of the ConfigMaps with its probe and start scripts, where they were read (rules/pod_scripts.h).
    std::map<std::string, Result<std::map<std::string, std::string, std::less<>>>> scripts = {};
    std::map<std::string, kube::LabelSelector> owner_selectors = {};  // by StatefulSet, where they were read
    std::vector<Stranger> strangers;                                  // plain hosts; nobody changes them
    std::string other_system;  // the name of the one whose nodes joined these; empty: none (other_system.h)
    // Of joined systems in one namespace: the old one's Services that lead to the master, or that a switch has moved.
    std::vector<kube::Service> movable_services;
    // Of joined systems that share no namespace: the names of the old one's Services that lead to the master.
    std::vector<std::string> unmovable_services;
    // The selector of the new one's own Service, if it is a single server.
    kube::Labels other_selector;
    bool services_known = true;  // false when listing Services or EndpointSlices was not permitted: no witness then,
                                 // rather than a false one

    // Whom this node of ours follows, when it is one of those.
    const Stranger* stranger_over(const std::string& node) const {
        for (const Stranger& stranger : strangers)
            for (const std::string& follower : stranger.followers)
                if (follower == node) return &stranger;
        return nullptr;
    }

    // Only a StatefulSet shows that the instance exists.
    bool has_no_pods() const { return pods.empty() && !empty_stateful_sets.empty(); }

    // "default/redis", or the bare name without Kubernetes.
    std::string full_name() const { return ns.empty() ? name : ns + "/" + name; }
};

// The result of discovery. model::InstanceState is the same instance after its processes were asked.
struct Instance : InstanceResources {
    std::vector<Node> nodes, sentinels;  // in natural order

    // Whether a node or a Sentinel has this name, with or without the prefix NAMESPACE/.
    bool has_process(const std::string& process) const;
};

}  // namespace redisctl::fleet
