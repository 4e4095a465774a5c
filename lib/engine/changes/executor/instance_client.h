// All I/O of the executor: requests to nodes, reads and patches of Kubernetes objects, and waits. Tests replace it with
// a fake.
#pragma once

#include "base/result.h"
#include "base/secret.h"
#include "base/time.h"
#include "changes/plan/plan.h"
#include "fleet/replication_stream.h"
#include "kube/changes.h"
#include "kube/config_map.h"
#include "kube/objects.h"
#include "net/endpoint.h"
#include "redis/connection.h"
#include "redis/value.h"

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

namespace redisctl::changes {

struct Ask {
    std::string node;  // the name of a node or Sentinel of the instance
    std::vector<Words> requests;
};
using Answer = Result<std::vector<redis::Value>>;

enum class ObjectKind { service, pod };

// Reads that are sent at the same time (shared_reading.h).
struct JointRequest {
    std::vector<Ask> asks;  // one for each node
    std::set<std::string> services, pods, endpoints;
};
struct JointReading {
    std::map<std::string, std::vector<redis::Value>> replies;
    std::map<std::string, kube::Service> services;
    std::map<std::string, kube::Pod> pods;
    std::map<std::string, std::vector<kube::EndpointSlice>> endpoints;
};

class InstanceClient {
  public:
    virtual ~InstanceClient() = default;

    // One answer for each ask, in order; a node that misses the deadline gets its own error. Deadlines assume nearby
    // servers, and the network latency is added here.
    virtual std::vector<Answer> ask(std::span<const Ask> asks, Deadline deadline) = 0;
    Answer ask_one(const Ask& one, Deadline deadline) { return std::move(ask(std::span(&one, 1), deadline).front()); }
    Answer ask_one(const Ask& one, Millis timeout) { return ask_one(one, Deadline::after(timeout)); }
    std::vector<Answer> ask_all(std::span<const std::string> nodes, const std::vector<Words>& requests,
                                Deadline deadline) {
        std::vector<Ask> asks;
        for (const std::string& node : nodes) asks.push_back({node, requests});
        return ask(asks, deadline);
    }

    // In one round trip. nullopt if any part fails.
    virtual std::optional<JointReading> read_jointly(const JointRequest&, Deadline) { return std::nullopt; }
    // How long after its request such a reading may answer questions. Zero: every question is sent.
    virtual Micros reading_lifetime() const { return Micros(0); }
    // The next question gets a new answer.
    virtual void discard_reading() {}

    // Nodes where an abandoned changing command may still run. Any answer from the node clears that.
    virtual std::vector<std::string> nodes_with_abandoned_changes() const { return {}; }

    // Like ask(), on a separate connection to this address, such as that of a Service for the node.
    virtual Answer ask_through(const net::HostPort& address, const Ask& ask, Deadline deadline) = 0;

    // Reads a part of the node's replication backlog, as a replica does. Errors: fleet/replication_stream.h.
    virtual Result<fleet::HistoryPart> history(const std::string& node, const fleet::HistoryRange& range,
                                               Deadline deadline) = 0;

    // Saves the node's dataset in this directory, like `backup rdb`, and returns the path. It is encrypted
    // unless `passphrase_file` is empty. Errors: those of fleet/snapshot.h and of the passphrase, io.
    virtual Result<std::string> save_all(const std::string& node, const std::string& directory,
                                         const std::string& passphrase_file) = 0;

    // redisctl's login for the node; nullopt: no password. Errors: those of an unreadable Secret.
    virtual Result<std::optional<redis::Login>> login(const std::string& node) = 0;

    // Errors: not_found; those of an unreadable Secret or file.
    virtual Result<Secret> password(const PasswordAt& at) = 0;
    // Errors: usage (invalid password), conflict (one is already stored), those of the API, io.
    virtual Result<void> keep_password(const KeepPassword& keep) = 0;
    virtual Result<void> copy_keys(const CopyKeys& copy) = 0;
    // On a separate connection with this login. Errors: also unauthenticated.
    virtual Answer ask_as(const Ask& ask, const redis::Login& login, Deadline deadline) = 0;

    // Errors: interrupted.
    virtual Result<void> pause(Millis duration) = 0;

    // Lock::check() of the instance's lock.
    virtual Result<void> check_lock() = 0;

    // These fail without Kubernetes.
    virtual Result<kube::Service> service(const std::string& name) = 0;
    virtual Result<kube::Pod> pod(const std::string& name) = 0;
    // Errors: conflict when a `test` of it fails; reason UNCERTAIN when it may have been done.
    virtual Result<void> patch(ObjectKind kind, const std::string& name, const std::vector<kube::PatchOp>& ops) = 0;
    // Annotations of a Service; an empty value removes one.
    virtual Result<void> annotate(const std::string& service, const std::map<std::string, std::string>& values) = 0;
    virtual Result<std::vector<kube::EndpointSlice>> endpoints(const std::string& service) = 0;
    // Waits until the predicate holds. Errors: timeout, with the current endpoints.
    virtual Result<void> await_endpoints(const std::string& service,
                                         const std::function<bool(const std::vector<kube::EndpointSlice>&)>& predicate,
                                         Deadline deadline) = 0;
    virtual Result<void> delete_pod(const std::string& name, const std::string& uid, kube::Grace grace) = 0;
    virtual Result<void> merge_patch(const MergePatch& patch) = 0;
    virtual Result<kube::ConfigMapTexts> config_map(const std::string& name) = 0;
    virtual Result<void> patch_config_map(const std::string& name, const std::vector<kube::PatchOp>& ops) = 0;
};

}  // namespace redisctl::changes
