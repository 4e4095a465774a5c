// Finds the controllers that manage an instance's workloads and may therefore revert a change.
#pragma once

#include "base/result.h"
#include "kube/client.h"
#include "kube/objects.h"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl::kube {

// The pod's controller; for a ReplicaSet, its Deployment. The kind is empty if the pod has none.
OwnerReference workload_of(const Pod& pod);
// Whether it is a kind of Kubernetes itself, whose controller only does what the spec says.
bool is_built_in(const OwnerReference& reference);

struct Owner {
    std::string name;   // "RedisReplication cache", "Argo CD application shop", "field manager x"
    std::string owned;  // "StatefulSet cache"
    std::string ns;
    OwnerReference resource = {};  // its kind is empty unless an ownerReference names the owner
    bool is_gitops = false;

    std::string relation() const;  // "StatefulSet cache belongs to RedisReplication cache"
    std::string edit() const;      // where to make the change instead
    // For a plan. `effect`: "revert the number of pods".
    std::string note(std::string_view effect) const;
};

// The owner of a pod that a custom controller makes directly.
std::optional<Owner> custom_owner_of(const Pod& pod);

// A StatefulSet or a Deployment. Its owner is its ownerReference, else the GitOps controller that has marked it, else a
// field manager other than kubectl, Helm and redisctl.
struct Workload {
    int64_t replicas = 1, first_ordinal = 0;
    bool deletes_claims_when_scaled = false;
    std::optional<Owner> owner_of_replicas, owner_of_template;
};
// Errors: those of Request; protocol.
Result<Workload> read_workload(Client& client, const std::string& ns, const OwnerReference& workload);

struct Ownership {
    std::vector<Owner> owners;    // distinct
    std::optional<Error> unread;  // a read failed, so `owners` may be incomplete

    std::vector<std::string> notes(std::string_view effect) const;
};
// The owners of these pods' templates.
// A StatefulSet in `known` is read again only if its metadata shows that it may have one.
Ownership read_ownership(Client& client, const std::vector<const Pod*>& pods,
                         const std::vector<StatefulSet>& known = {});

// The names of the HorizontalPodAutoscalers that target this workload. Errors: those of Request.
Result<std::vector<std::string>> autoscalers_of(Client& client, const std::string& ns, const OwnerReference& workload);

}  // namespace redisctl::kube
