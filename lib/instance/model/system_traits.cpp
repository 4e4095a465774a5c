#include "model/system_traits.h"

#include <algorithm>

namespace redisctl::model {

namespace {

constexpr std::string_view bitnami_password = "--set auth.enabled=true";
constexpr std::string_view sb_password = "--set-file redis.password=FILE";

}  // namespace

// A new system also needs a row in docs/recipes.md.
const std::vector<SystemTraits>& known_systems() {
    static const std::vector<SystemTraits> all = {
        {.name = "standalone", .is_unknown_chart = true},
        {.name = "generic", .is_unknown_chart = true},
        {.name = "sentinel", .roles_by = RolesBy::sentinels, .is_unknown_chart = true},
        {.name = "fixed-master",
         .title = "fixed master",
         .home = Home::first_pod,
         .config_stays = false,
         .follows_names = true},
        {.name = "bitnami-standalone",
         .title = "Bitnami standalone",
         .password_values = bitnami_password,
         .password_value = "auth.password"},
        // Its start scripts assign roles by the pod's component, and override the configuration file.
        {.name = "bitnami-replication",
         .title = "Bitnami replication",
         .home = Home::master_component,
         .config_stays = false,
         .follows_names = true,
         .can_be_hardened = true,
         .password_values = bitnami_password,
         .password_value = "auth.password",
         .replicas_value = "replica.replicaCount",
         .no_budget_values = "master.pdb.create=false (Valkey: primary) and replica.pdb.create=false"},
        {.name = "bitnami-sentinel",
         .title = "Bitnami Sentinel",
         .roles_by = RolesBy::sentinels,
         .password_values = bitnami_password,
         .password_value = "auth.password",
         .replicas_value = "replica.replicaCount",
         .sentinel_values = "sentinel",
         .no_budget_values = "replica.pdb.create=false"},
        {.name = "bitnami-ismaster",
         .title = "Bitnami isMaster",
         .roles_by = RolesBy::sentinels,
         .password_values = bitnami_password,
         .password_value = "auth.password",
         .replicas_value = "replica.replicaCount",
         .sentinel_values = "sentinel",
         .labels_by = "kubectl logs -c kubectl-shared",
         .no_budget_values = "replica.pdb.create=false"},
        // The file is a read-only ConfigMap, so a restarted process waits for the operator.
        {.name = "spotahome",
         .title = "Spotahome",
         .roles_by = RolesBy::an_operator,
         .config_stays = false,
         .labels_by = "the operator's log (kubectl logs)"},
        {.name = "spotahome-bootstrap",
         .title = "Spotahome bootstrap",
         .roles_by = RolesBy::an_operator,
         .config_stays = false,
         .master_outside = true},
        {.name = "spotahome-no-sentinel",
         .title = "Spotahome without Sentinels",
         .roles_by = RolesBy::an_operator,
         .config_stays = false,
         .operator_elects = true,
         .labels_by = "the operator's log (kubectl logs)"},
        {.name = "sb-standalone",
         .title = "sb-helm-charts standalone",
         .password_values = sb_password,
         .password_value = "redis.password"},
        // An init container recreates the file.
        {.name = "sb-replica",
         .title = "sb-helm-charts",
         .home = Home::first_pod,
         .config_stays = false,
         .follows_names = true,
         .can_be_hardened = true,
         .password_values = sb_password,
         .password_value = "redis.password",
         .replicas_value = "replication.replicas (excluding the master)",
         .no_budget_values = "podDisruptionBudget.enabled=false"},
        // The Valkey project's chart, with its init container.
        {.name = "valkey-replica",
         .title = "Valkey chart",
         .home = Home::first_pod,
         .config_stays = false,
         .follows_names = true},
        {.name = "unrelated-masters", .title = "unrelated masters", .roles_by = RolesBy::chance},
        {.name = "cluster-mode", .title = "Redis Cluster", .roles_by = RolesBy::a_cluster},
    };
    return all;
}

const SystemTraits& traits_of(std::string_view name) {
    static const SystemTraits none{.name = "generic"};
    const auto found = std::ranges::find(known_systems(), name, &SystemTraits::name);
    return found == known_systems().end() ? none : *found;
}

std::string setup_title(std::string_view name) {
    const std::string_view title = traits_of(name).title;
    return std::string(title.empty() ? name : title);
}

}  // namespace redisctl::model
