// The probes and start scripts that tie a pod to another one, and the line with which redisctl patches them. Pure.
//
// Some charts make each replica's probes ping the initial master, whatever the pod's present role. While that pod is
// away, the kubelet kills a promoted replica. The start script then makes it a replica of the initial master again,
// which erases its writes when that pod returns.
#pragma once

#include "base/file_patch.h"
#include "fleet/node.h"
#include "kube/objects.h"
#include "rules/findings.h"

#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl::rules {

inline constexpr const char* suspend_line = "exit 0";
// On the pods while their scripts are patched.
inline constexpr const char* probes_annotation = "redisctl.io/probes-suspended";
inline constexpr const char* start_annotation = "redisctl.io/starts-as-replica-of";

struct ScriptFile {
    std::string config_map, name;
    auto operator<=>(const ScriptFile&) const = default;
};

// The script without its comments, and without the line that redisctl has added.
std::string script_code(std::string_view script);

// A liveness or readiness probe that names another pod.
struct DependentProbe {
    std::string kind, host;
    int64_t timeout_seconds = 1;
    ScriptFile script = {};     // where the host is named; empty if that is the pod's spec
    std::string obstacle = {};  // why it cannot be suspended; empty if it can
    bool is_suspended = false;
};
std::vector<DependentProbe> dependent_probes(const InstanceState& state, const kube::Pod& pod);

// The kind of a liveness or readiness probe that only a connected replica passes; empty if there is none.
std::string replica_only_probe(const InstanceState& state, const kube::Pod& pod);

// A start script that takes its master from a variable which names another pod.
struct StartScript {
    ScriptFile script;
    std::string variable;
};
std::vector<StartScript> start_scripts(const InstanceState& state, const kube::Pod& pod);

// The script in a ConfigMap that the server's container runs; nullopt if there is none.
std::optional<ScriptFile> start_script_file(const kube::Pod& pod);

// The init containers, and those of the servers and Sentinels.
std::vector<const kube::Container*> starting_containers(const kube::Pod& pod);

// The files in ConfigMaps that the container's command runs, by name, and without their comments.
std::map<std::string, std::string> start_script_texts(const InstanceState& state, const kube::Pod& pod,
                                                      const kube::Container& container);

// The ConfigMaps that Instance::scripts needs for the functions above.
std::set<std::string> script_config_maps(const InstanceState& state);

// The scripts that have a line from redisctl.
std::vector<ScriptFile> patched_scripts(const InstanceState& state);

// What removes such probes for good: Helm values where the chart is known.
std::string probe_remedy(const InstanceState& state);

// PROBE_DEPENDS_ON_POD and SCRIPTS_PATCHED. Requires Instance::scripts.
void find_about_scripts(Findings& out, const InstanceState& state);

}  // namespace redisctl::rules
