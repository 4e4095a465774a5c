// One instance as those see it who stand before it: where each node is reached by others, what a login and TLS need.
// Plain values; HAProxy's file, its judgement and the clients' settings are made of it.
#pragma once

#include "net/endpoint.h"
#include "redis/acl.h"
#include "redis/connection.h"
#include "redis/node_view.h"

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace redisctl::clients {

struct UpstreamNode {
    std::string name;
    // "<pod>.<service>.<namespace>.svc" where the pod has such a name and a Service stands behind it, which other
    // namespaces' pods can ask for too; else the pod's IP, or the host as it was given.
    net::HostPort address;
    bool stays = true;                // the address is the same after the pod was made anew
    std::vector<net::HostPort> also;  // others by which it may be written down: IP, DNS name, announced ones
    redis::Role role = redis::Role::unknown;
    bool linked = false;    // a replica that hears its master
    bool certified = true;  // no certificate is known that lacks this host
    bool tls = false;
    std::string tls_name;  // to verify in its certificate; empty: the host
};

struct UpstreamService {
    // "<service>.<namespace>.svc", or the longer name that the servers' certificate has; outside: what leads in
    std::string host;
    uint16_t port = 0;
    bool leads_there = false;  // now, to the role that it is for
    std::string name;
    bool certified = true;  // no certificate is known that lacks this host
};

struct Credential {
    std::optional<redis::Login> login;  // nullopt: none is used
    bool read = true;                   // false: there is a password, but what it is was not read
    std::string source;                 // "Secret redis:redis-password (env …)", "flag", "REDISCLI_AUTH"
};

// What decides the servers' replies to a health check. Each member is empty where it is unknown.
struct ServerRules {
    redis::AclUsers users;  // only if all nodes have the same
    // The ACL categories by command name in lower case; nullopt: no node has that command.
    std::map<std::string, std::optional<std::vector<std::string>>> commands;
    size_t replication_info_bytes = 0;  // of the longest reply to INFO replication
};

struct Upstream {
    std::string name, ns;  // ns is empty without Kubernetes
    // Its addresses are those that work outside the cluster: of load balancers, machines and external IPs. Nodes that
    // have none are not in the lists.
    bool outside = false;
    std::string told_inside;  // where the Sentinels send clients, though nobody outside gets there; empty: they do not
    std::vector<UpstreamNode> nodes, sentinels;
    Credential redis, sentinel;
    bool replicated = false;        // a replica hears its master, be it in the list or not
    bool passwords_differ = false;  // between the nodes; `redis` is the first one's
    bool tls = false;               // any of the nodes speaks TLS
    bool client_certificate = false;  // a client has to show one
    bool insecure = false;  // --insecure: the certificate is not verified
    bool sentinel_tls = false;
    int64_t known_sentinels = 0;         // as the Sentinels count themselves
    bool sentinels_miss_master = false;  // a Sentinel says s_down of a master that answers us
    std::string master;                  // a node's name; empty when it is unknown
    std::string master_name;             // what the Sentinels call it; empty without Sentinels
    std::optional<UpstreamService> master_service, replica_service, sentinel_service, proxy_service;
    std::vector<net::HostPort> cluster_ip_services;  // by their DNS names
    ServerRules rules;                               // only read for `haproxy check`
    std::set<std::string> unresolved_hosts;          // of the servers in the checked file

    bool in_kubernetes() const { return !ns.empty(); }
    std::string full_name() const { return ns.empty() ? name : ns + "/" + name; }
};

}  // namespace redisctl::clients
