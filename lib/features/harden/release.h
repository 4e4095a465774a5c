// The facts about a Helm release that its hardened values need.
#pragma once

#include "base/json_values.h"
#include "base/result.h"
#include "kube/client.h"
#include "kube/objects.h"
#include "model/hardening.h"
#include "model/instance_state.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl::harden {

enum class Chart : uint8_t { sb, bitnami };

enum class DeployedBy : uint8_t { helm, flux_helm, argo_cd, flux_kustomize, kubectl };
// "helm", or "manifests" for the tools that apply the rendered chart.
std::string_view name_of(DeployedBy deployed_by);

// One StatefulSet, as its pod template is now.
struct Workload {
    std::string name;
    std::string values_key;  // "master", "primary" or "replica"; empty for sb-helm-charts
    int64_t pods = 0;
    kube::Labels selector;
    std::vector<std::string> flags;  // the server's arguments that came from the values
    Json container;                  // the server's
    bool creates_in_order = true;    // podManagementPolicy OrderedReady
    bool is_held_back = false;       // by the partition of a failover
    int64_t grace_seconds = 30;      // terminationGracePeriodSeconds
    std::string config_files = {};   // separated by spaces; empty if a flag overrides what the hooks read from them
    std::string tls_variable = {};   // Bitnami's, which is yes or no; empty if the container lacks it
};

struct Release {
    Chart chart = Chart::sb;
    std::string name;
    DeployedBy deployed_by = DeployedBy::helm;
    bool ignores_selectors = false;            // Argo CD deploys the master's Services, except for their selectors
    std::vector<Workload> workloads;           // that of the initial master first
    std::vector<std::string> master_services;  // the first is the one that the pods follow
    std::vector<std::string> hook_services;    // those that the chart gives the same annotations
    std::string data_directory;
    bool has_tls = false;
    kube::Meta meta;      // of the initial master's StatefulSet
    model::PodHook hook;  // without a user's command
};

// Why the design does not fit this instance, what would happen, and what to use instead. nullopt if it fits, as far as
// the pods show. Requires Depth::measurements.
std::optional<Error> why_unsuitable(const InstanceState& state);

// Errors: those of the API; refused (NOT_SUITABLE).
Result<Release> read_release(kube::Client& client, const InstanceState& state);

}  // namespace redisctl::harden
