// How a stock chart starts its initial master, and what keeps that pod from erasing a failover. Pure.
//
// The chart starts that pod as a master, and every other pod as its replica. While another pod has the role, a line in
// the chart's ConfigMap redirects the start, so that the initial master begins as a replica too. Where a restart would
// not see that line, the pod is replaced or isolated (model/isolation.h).
#pragma once

#include "kube/objects.h"
#include "model/instance_state.h"
#include "rules/pod_scripts.h"

#include <cstdint>
#include <optional>
#include <set>
#include <string>

namespace redisctl::rules {

// On the pods while the start is redirected.
inline constexpr const char* redirect_annotation = "redisctl.io/initial-master-redirected";
// On a StatefulSet whose partition redisctl has set.
inline constexpr const char* held_back_annotation = "redisctl.io/held-back";
// A patched redis.conf also changes this unused setting, so that a server shows whether its pod's copy has the patch.
inline constexpr const char* start_mark_setting = "syslog-ident";

struct InitialMasterStart {
    enum class Kind : uint8_t {
        server_script,  // Bitnami: a script starts the server, so every restart sees a patch
        copied_config,  // sb-helm-charts: a new pod copies redis.conf once, into a read-only mount
        init_script,    // Valkey: a script writes the configuration of a new pod, and the server can rewrite that
    };

    Kind kind = Kind::server_script;
    ScriptFile file;
    std::string config_path = {};  // what an init_script writes
};

// The ConfigMaps that InstanceState::scripts needs for initial_master_start().
std::set<std::string> start_config_maps(const InstanceState& state);

// nullopt if the chart is unknown, or its file could not be read. Also for a hardened release, which ignores the file.
std::optional<InitialMasterStart> initial_master_start(const InstanceState& state);

// What makes the initial master start as a replica of this address.
std::string redirect_line(const InstanceState& state, const InitialMasterStart& start, const net::HostPort& master,
                          bool uses_tls);

// The line that the file has now; empty if it has none.
std::string present_redirect(const InstanceState& state, const InitialMasterStart& start);

// Whether the pod's own copy of a copied_config has the patch; nullopt if that is unknown.
std::optional<bool> has_patched_copy(const NodeState& node);

// The StatefulSet that has no pod but the initial master, and that restarts it in a rolling update; otherwise nullptr.
const kube::StatefulSet* own_stateful_set(const InstanceState& state);
bool is_held_back(const kube::StatefulSet& set);

bool has_prepared_mark(const kube::Service& service);
// Whether `harden --apply` has run. The start hooks then need every pod in the Services, so none may be isolated.
bool is_prepared_for_hardening(const InstanceState& state);

// Whether a guard is known to work on the instance. It attaches a second master by itself.
bool is_guarded(const InstanceState& state);

// Whether no restart of a pod can erase the writes of a master that is not the initial one.
bool is_failover_protected(const InstanceState& state);

}  // namespace redisctl::rules
