#include "harden/release.h"

#include "base/hint.h"
#include "base/json_parse.h"
#include "base/text.h"
#include "fleet/grouping.h"
#include "fleet/process.h"
#include "harden/extra_flags.h"
#include "kube/managed_by.h"
#include "kube/reads.h"
#include "kube/request.h"
#include "model/home.h"
#include "model/replication.h"
#include "model/services.h"
#include "rules/initial_master.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <set>
#include <utility>

namespace redisctl::harden {

namespace {

constexpr Millis release_read_timeout{15'000};

Error unsuitable(const InstanceState& state, std::string cause, std::string hint) {
    return {ErrorCode::refused, fmt::format("{} cannot be hardened", state.full_name()), std::move(cause),
            std::move(hint), "NOT_SUITABLE"};
}

std::string guard_or_sentinel() {
    return "use Sentinel, or keep this running: " + Hint("guard", "--failover-after", "30s");
}

const kube::Container& server_of(const kube::Pod& pod) {
    return *fleet::processes(pod).front().container;
}

// A setting of the servers, or its default in both charts if none shows it.
std::string server_setting(const InstanceState& state, std::string_view name, std::string_view otherwise = {}) {
    for (const NodeState& node : state.nodes)
        if (const std::string* value = node.find_setting(name); value != nullptr && !value->empty()) return *value;
    return std::string(otherwise);
}

std::string data_claim_of(const InstanceState& state, const kube::Pod& pod) {
    const kube::VolumeMount* mount = fleet::mount_of(server_of(pod), server_setting(state, "dir", "/data"));
    if (mount == nullptr) return {};
    const auto volume = std::ranges::find(pod.volumes, mount->volume, &kube::Volume::name);
    return volume == pod.volumes.end() ? std::string() : volume->pvc;
}

std::optional<Error> why_volumes_are_unsuitable(const InstanceState& state) {
    const auto mounts_default = [](const kube::Pod* pod) {
        return fleet::mount_of(server_of(*pod), "/data") != nullptr;
    };
    if (server_setting(state, "dir").empty() && !std::ranges::all_of(state.pods, mounts_default))
        return unsuitable(state, "its data directory is unknown: no server has answered CONFIG GET dir",
                          "enable CONFIG in the Helm values, or mount the data volume at /data");
    const std::string directory = server_setting(state, "dir", "/data");
    std::set<std::string> claims;
    for (const kube::Pod* pod : state.pods) {
        const std::string claim = data_claim_of(state, *pod);
        const NodeState* node = state.node(pod->meta.name);
        const std::string* own_directory = node == nullptr ? nullptr : node->find_setting("dir");
        const auto mounts = [&](const std::string& path) { return fleet::mount_of(server_of(*pod), path) != nullptr; };
        if (own_directory != nullptr && mounts(*own_directory) && !mounts(directory))
            return unsuitable(state,
                              fmt::format("the pods keep their data in {} and in {}, but the hooks take one directory",
                                          directory, *own_directory),
                              "give the master and the replicas the same persistence.path in the Helm values");
        if (claim.empty())
            return unsuitable(state,
                              fmt::format("pod {} has no persistent volume: each replacement of the master would "
                                          "refuse writes until it has copied all data from a replica, and replacing "
                                          "all pods would still lose everything",
                                          pod->meta.name),
                              guard_or_sentinel());
        if (!claims.insert(claim).second)
            return unsuitable(state,
                              fmt::format("several pods share the volume claim {}: a restarted master could load "
                                          "another pod's older data",
                                          claim),
                              guard_or_sentinel());
    }
    return std::nullopt;
}

// Bitnami's charts name their variables after the server.
std::string variable_prefix(const kube::Container& server) {
    const auto is_for_valkey = [](const kube::EnvVar& variable) { return variable.name.starts_with("VALKEY_"); };
    return std::ranges::any_of(server.env, is_for_valkey) ? "VALKEY_" : "REDIS_";
}

bool has_variable(const kube::Container& server, const std::string& name) {
    return std::ranges::count(server.env, name, &kube::EnvVar::name) > 0;
}

// The hook reads this variable, or the file that NAME_FILE names.
Result<std::string> password_variable(const InstanceState& state, const kube::Container& server) {
    std::string name = variable_prefix(server) + "PASSWORD";
    if (has_variable(server, name) || has_variable(server, name + "_FILE") || !server.env_sources.empty()) return name;
    const auto needs_password = [](const NodeState& node) {
        const redis::AclUser* user = node.user("default");
        return user != nullptr && !user->no_password;
    };
    if (std::ranges::none_of(state.nodes, needs_password)) return name;
    return fail(unsuitable(state,
                           fmt::format("the servers need a password, but their container has no variable {}: the "
                                       "start hook could not log in, and no pod would become the master",
                                       name),
                           fmt::format("give the password to the chart: {}", state.traits().password_values)));
}

// The server's own certificate also serves as the client's, as it does for replication and in Bitnami's probes.
Result<std::string> tls_options(const InstanceState& state, const kube::Container& server) {
    const auto path_of = [&](std::string_view variable, std::string_view setting) {
        const std::string_view value = fleet::env_value(server, variable_prefix(server) + std::string(variable));
        return value.empty() ? server_setting(state, setting) : std::string(value);
    };
    const std::string certificate = path_of("TLS_CERT_FILE", "tls-cert-file");
    const std::string key = path_of("TLS_KEY_FILE", "tls-key-file");
    const std::string authority = path_of("TLS_CA_FILE", "tls-ca-cert-file");
    if (certificate.empty() || key.empty())
        return fail(unsuitable(state, "the paths of the servers' certificate and key are unknown",
                               Hint("config get", "tls-*-file")));
    std::string options = fmt::format("--tls --cert {} --key {}", certificate, key);
    return authority.empty() ? options : options + " --cacert " + authority;
}

std::vector<std::string> flags_among_arguments(const Json& container) {
    // They follow the path of the configuration file.
    std::vector<std::string> flags;
    for (const Json& word : container.value("args", Json::array()))
        if (!flags.empty() || word.get<std::string>().starts_with('-')) flags.push_back(word);
    return flags;
}

struct StatefulSetJson {
    kube::StatefulSet parsed;
    Json pod_spec;
};

Result<StatefulSetJson> read_stateful_set_json(kube::Client& client, const std::string& ns, const std::string& name) {
    const kube::Question question = kube::get_question(kube::resource::stateful_sets, ns, name);
    TRY_ASSIGN(const std::string body, kube::ask(client, question, Deadline::after(release_read_timeout)));
    TRY_ASSIGN(kube::StatefulSet parsed, kube::parse_stateful_set(body));
    const Json::json_pointer pod_spec("/spec/template/spec");
    return StatefulSetJson{std::move(parsed), parse_json(body).value(pod_spec, Json::object())};
}

// One pod of each StatefulSet, that of the initial master first.
std::vector<const kube::Pod*> pod_of_each_workload(const InstanceState& state) {
    std::vector<const kube::Pod*> pods;
    std::set<std::string> seen;
    for (const kube::Pod* pod : state.pods)
        if (seen.insert(fleet::workload(*pod)).second) pods.push_back(pod);
    std::ranges::stable_partition(pods,
                                  [](const kube::Pod* pod) { return model::has_master_component(pod->meta.labels); });
    return pods;
}

std::string config_files_of(const Release& release, const Workload& workload, const kube::Container& server) {
    const auto overrides_file = [](const std::string& word) {
        constexpr std::array names{"--dir",           "--dbfilename", "--appendfilename",
                                   "--appenddirname", "--port",       "--include"};
        const std::string name = lower(word.substr(0, word.find(' ')));
        return name.starts_with("--tls-port") || std::ranges::count(names, name) > 0;
    };
    if (std::ranges::any_of(workload.flags, overrides_file)) return {};
    if (release.chart == Chart::sb) {
        const Json arguments = workload.container.value("args", Json::array());
        const std::string first = arguments.empty() ? "" : arguments.front().get<std::string>();
        return first.starts_with('/') ? first : "";
    }
    for (const kube::VolumeMount& mount : server.mounts) {
        if (!mount.path.ends_with("/mounted-etc")) continue;
        const char* common = variable_prefix(server) == "VALKEY_" ? "valkey" : "redis";
        return fmt::format("{0}/{1}.conf {0}/{2}.conf", mount.path, common, workload.values_key);
    }
    return {};
}

Result<void> add_workload(kube::Client& client, const InstanceState& state, const kube::Pod& pod, Release& release) {
    TRY_ASSIGN(const StatefulSetJson set, read_stateful_set_json(client, state.ns, fleet::workload(pod)));
    Workload workload{.name = set.parsed.meta.name,
                      .values_key = {},
                      .pods = set.parsed.replicas,
                      .selector = set.parsed.selector.match,
                      .flags = {},
                      .container = Json::object()};
    workload.is_held_back = rules::is_held_back(set.parsed);
    workload.creates_in_order = set.parsed.creates_in_order;
    workload.grace_seconds = set.pod_spec.value("terminationGracePeriodSeconds", workload.grace_seconds);
    for (const Json& container : set.pod_spec.value("containers", Json::array()))
        if (text_at(container, "name") == server_of(pod).name) workload.container = container;
    const bool is_initial = model::has_master_component(pod.meta.labels);
    if (release.chart == Chart::bitnami)
        workload.values_key = is_initial ? kube::label(pod.meta, "app.kubernetes.io/component") : "replica";
    if (is_initial && workload.pods > 1)
        return fail(unsuitable(state, fmt::format("StatefulSet {} runs {} masters", workload.name, workload.pods),
                               fmt::format("set the Helm value {}.count to 1", workload.values_key)));
    workload.flags = flags_among_arguments(workload.container);
    if (release.chart == Chart::bitnami) {
        TRY_ASSIGN(workload.flags, read_extra_flags(client, pod));
        const std::string variable = variable_prefix(server_of(pod)) + "TLS_ENABLED";
        if (has_variable(server_of(pod), variable)) workload.tls_variable = variable;
    }
    workload.config_files = config_files_of(release, workload, server_of(pod));
    if (release.workloads.empty()) release.meta = set.parsed.meta;
    release.workloads.push_back(std::move(workload));
    return {};
}

DeployedBy deployer_of(const kube::Meta& meta) {
    const std::optional<kube::GitOpsOwner> owner = kube::gitops_owner(meta);
    if (!owner) return model::is_applied_as_manifest(meta) ? DeployedBy::kubectl : DeployedBy::helm;
    if (owner->tool == kube::GitOpsTool::argo_cd) return DeployedBy::argo_cd;
    return owner->tool == kube::GitOpsTool::flux_helm ? DeployedBy::flux_helm : DeployedBy::flux_kustomize;
}

// The charts name their Services after the initial master's StatefulSet.
void name_services(Release& release, const std::string& headless) {
    const std::string& name = release.workloads.front().name;
    if (release.chart == Chart::bitnami) {
        release.master_services = release.hook_services = {name};
        return;
    }
    release.master_services = {name + "-master", name};
    release.hook_services = {name + "-master", name, headless};
}

// The instance lacks a Service that has no selector yet. Reading it needs more than the Role redisctl-view.
Result<kube::Service> find_or_read_service(kube::Client& client, const InstanceState& state, const std::string& name) {
    if (const kube::Service* service = model::service_named(state, name)) return *service;
    return kube::read_now(client, Deadline::after(release_read_timeout), kube::read_service, state.ns, name);
}

Result<uint16_t> read_service_port(kube::Client& client, const InstanceState& state, const Release& release) {
    const Result<kube::Service> service = find_or_read_service(client, state, release.master_services.front());
    if (!service && service.error().code == ErrorCode::not_found) {
        // `harden --apply` creates it.
        const model::PodHook installed = model::first_start_hook(state).value_or(model::PodHook());
        if (const std::optional<uint16_t> port = parse_port(installed.setting("service_port"))) return *port;
        return fail(Error{ErrorCode::not_found, service.error().message, "its port is unknown until a pod has the hook",
                          "deploy the release, then run: " + Hint::again(), "SERVICE_MISSING"});
    }
    TRY(service);
    if (service->cluster_ip == "None" || service->ports.empty())
        return fail(unsuitable(state,
                               fmt::format("Service {} is headless: pods would follow a cached DNS record, which may "
                                           "name the previous master",
                                           service->meta.name),
                               guard_or_sentinel()));
    return model::redis_port(*service, state).value_or(service->ports.front().port);
}

}  // namespace

std::string_view name_of(DeployedBy deployed_by) {
    return deployed_by == DeployedBy::helm || deployed_by == DeployedBy::flux_helm ? "helm" : "manifests";
}

std::optional<Error> why_unsuitable(const InstanceState& state) {
    if (!model::can_be_hardened(state) && state.traits().home == model::Home::none)
        return unsuitable(
            state,
            fmt::format("its deployment type is {}, which has no fixed master pod", model::setup_title(state.system)),
            Hint("doctor"));
    if (!model::can_be_hardened(state))
        return unsuitable(state,
                          "the values are known only for sb-helm-charts and Bitnami's charts; here, a restart of the "
                          "initial master pod undoes a failover",
                          guard_or_sentinel());
    for (const kube::Pod* pod : state.pods)
        if (const kube::OwnerReference* owner = fleet::controller_of(*pod); !owner || owner->kind != "StatefulSet")
            return unsuitable(state,
                              fmt::format("pod {} is not in a StatefulSet: its successor has another name, so the "
                                          "master Service would lead nowhere",
                                          pod->meta.name),
                              guard_or_sentinel());
    for (const NodeState& node : state.nodes) {
        const model::Ability ability = model::ability(node, "replicaof");
        if (ability == model::Ability::missing)
            return unsuitable(state,
                              fmt::format("REPLICAOF is disabled on {}: no pod would become the master", node.name),
                              "enable REPLICAOF in the Helm values");
        if (node.view && model::at_least(node.view->version, "6.2") == false)
            return unsuitable(state, fmt::format("{} is older than Redis 6.2, which the start hook needs", node.name),
                              guard_or_sentinel());
    }
    return why_volumes_are_unsuitable(state);
}

Result<Release> read_release(kube::Client& client, const InstanceState& state) {
    Release release;
    release.chart = state.traits().home == model::Home::master_component ? Chart::bitnami : Chart::sb;
    const std::vector<const kube::Pod*> pods = pod_of_each_workload(state);
    if (pods.size() != (release.chart == Chart::bitnami ? 2U : 1U))
        return fail(unsuitable(state, "the values need a pod of the initial master and one of a replica",
                               Hint::kubectl("get statefulsets,pods", "-n", state.ns)));
    for (const kube::Pod* pod : pods) TRY(add_workload(client, state, *pod, release));

    const kube::Pod& first = *pods.front();
    const kube::Container& server = server_of(first);
    const NodeState& node = state.nodes.front();
    release.name = kube::label(first.meta, "app.kubernetes.io/instance");
    release.deployed_by = deployer_of(release.meta);
    release.data_directory = server_setting(state, "dir", "/data");
    release.has_tls = node.tls.enabled;
    name_services(release, first.subdomain);

    // The user's choices in an installed hook stay.
    release.hook.settings = model::start_hook_of(first).value_or(model::PodHook()).settings;
    kube::Labels& settings = release.hook.settings;
    settings.erase(model::deployed_by_setting);
    settings.erase("config");
    settings.try_emplace("on_crash", "recover");
    settings.try_emplace("timeout", std::to_string(model::default_start_hook_timeout));
    settings["service"] = release.master_services.front();
    TRY_ASSIGN(const uint16_t service_port, read_service_port(client, state, release));
    settings["service_port"] = std::to_string(service_port);
    settings["port"] = std::to_string(node.address.port);
    settings["headless"] = first.subdomain;
    std::vector<std::string> sets;
    sets.reserve(release.workloads.size());
    for (const Workload& workload : release.workloads)
        sets.push_back(fmt::format("{}:{}", workload.name, workload.pods));
    settings["statefulsets"] = fmt::format("{}", fmt::join(sets, " "));
    settings["dir"] = release.data_directory;
    settings["files"] = fmt::format("{} {} {}", server_setting(state, "dbfilename", "dump.rdb"),
                                    server_setting(state, "appendfilename", "appendonly.aof"),
                                    server_setting(state, "appenddirname", "appendonlydir"));
    TRY_ASSIGN(settings["password_variable"], password_variable(state, server));
    settings.erase("cli_options");
    if (release.has_tls) {
        TRY_ASSIGN(settings["cli_options"], tls_options(state, server));
    }
    return release;
}

}  // namespace redisctl::harden
