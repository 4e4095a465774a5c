// Recognizes a release that has the values of `redisctl harden` (docs/harden.md). Pure.
//
// There, the master Service is the only record of who the master is. Every pod starts as a replica of that Service, and
// a start hook promotes the pod that it leads to.
#pragma once

#include "fleet/node.h"
#include "kube/objects.h"
#include "model/instance_state.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl::model {

// Of harden/start_hook.sh.
inline constexpr int64_t start_hook_version = 5;
inline constexpr int64_t default_start_hook_timeout = 30;  // seconds
// Of harden/stop_hook.sh.
inline constexpr int64_t stop_hook_version = 3;

// On the master Services after `harden --apply`.
inline constexpr const char* prepared_annotation = kube::hardening_annotation;

// The script's $0.
inline constexpr std::string_view start_hook_name = "redisctl-start-hook", stop_hook_name = "redisctl-stop-hook";

// The postStart or preStop command `sh -c SCRIPT HOOK-NAME version=N NAME=VALUE… [-- USER COMMAND…]`. Later versions
// keep this form.
struct PodHook {
    int64_t version = start_hook_version;
    kube::Labels settings = {};
    std::vector<std::string> user_command = {};  // the hook that the pod had before

    std::string setting(std::string_view name) const;  // empty if it is not set
    std::vector<std::string> command(std::string_view script, std::string_view hook_name) const;
};

std::optional<PodHook> parse_hook(const std::vector<std::string>& command, std::string_view hook_name);
std::optional<PodHook> start_hook_of(const kube::Pod& pod);
// Of the first pod that has one; nullopt beside Sentinels.
std::optional<PodHook> first_start_hook(const InstanceState& state);

// The replica that the hook's Service selects; nullptr if there is none.
const NodeState* node_awaiting_promotion(const InstanceState& state);
// Whether that node's hook is comparing or copying data, and will then promote it. A repair would interrupt that.
bool is_start_hook_working(const InstanceState& state);
// Whether the node's own hook has made it follow the only master, in order to copy its data.
bool is_following_for_start_hook(const InstanceState& state, const NodeState& node);

// Whether the node's pod delays its termination until a guard has moved the master.
bool has_stop_hook(const InstanceState& state, const fleet::Node& node);

// Whether `harden` knows the values of its chart.
bool can_be_hardened(const InstanceState& state);
// Whether its pods also have volumes, without which `harden` refuses.
bool is_hardening_advisable(const InstanceState& state);

// Whether Argo CD, a Flux Kustomization or `kubectl apply` writes the object. Unlike Helm, they apply hooks again.
bool is_applied_as_manifest(const kube::Meta& meta);

// The start hook's setting in values that leave the master's Services to Argo CD, which ignores their selectors.
inline constexpr const char *deployed_by_setting = "deployed_by", *argo_cd_route = "argo-cd";
bool has_argo_cd_route(const InstanceState& state);

// Whether the deployed values tell Helm, Argo CD and Flux to leave the Service alone. The live Service cannot show
// that, because they no longer write it, but the start hook comes from the same file. With the Argo CD route, this
// means that the Application ignored the selector when the values were printed.
bool is_exempt_by_values(const InstanceState& state, const kube::Service& service);

// Whether the last apply had the patch of `harden --kustomize`. A missing selector is no proof: `harden --apply`
// removes it from the last applied configuration.
bool is_kustomized(const kube::Service& service);

// Whether `harden --apply` has prepared its Services for Helm, or for Flux's HelmRelease.
bool is_prepared_for_helm(const InstanceState& state);

// Whether every pod has the start hook, and no Sentinel chooses the master.
bool is_hardened(const InstanceState& state);

// The master Service that every pod follows when it starts; nullopt if there is none.
std::optional<net::HostPort> start_master(const InstanceState& state);

}  // namespace redisctl::model
