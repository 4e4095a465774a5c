// The traits of each chart, operator or other way to run Redis, one row each. Callers test a trait, never the name. A
// new system needs a row here and its detection in model/system.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace redisctl::model {

// What assigns the replication roles, other than administrators.
enum class RolesBy {
    nobody,  // so redisctl may
    sentinels,
    an_operator,
    a_cluster,  // Redis Cluster: a master for each part of the keys
    chance,     // masters that never replicated, and nobody knows which data matter
};

// The pod that a chart makes the master at every start, whoever is the master then.
enum class Home { none, first_pod, master_component };

struct SystemTraits {
    std::string_view name;     // as in output documents and --deployment-type
    std::string_view title{};  // in messages and tables; empty if the name is plain enough
    RolesBy roles_by = RolesBy::nobody;
    Home home = Home::none;
    bool is_unknown_chart = false;        // so its pods are examined for what a chart's row would say
    bool config_stays = true;             // by the chart alone; ask InstanceState::config_stays()
    bool follows_names = false;           // replicas are told to follow a DNS name
    bool master_outside = false;          // all nodes follow an external master by design
    bool operator_elects = false;         // without Sentinels, so no other program may change the roles
    bool can_be_hardened = false;         // `harden` knows the values of its chart
    std::string_view password_values{};   // how Helm makes the chart ask for a password
    std::string_view password_value{};    // where Helm's values may name the password itself
    std::string_view replicas_value{};    // where Helm's values have the number of pods, and what it counts
    std::string_view sentinel_values{};   // where Helm's values have the Sentinels' settings
    std::string_view labels_by{};         // where the controller of the role labels logs
    std::string_view no_budget_values{};  // the Helm values that remove the chart's PodDisruptionBudgets

    bool is_cluster() const { return roles_by == RolesBy::a_cluster; }
    bool has_operator() const { return roles_by == RolesBy::an_operator; }
    // Its master is elected by Sentinels; an operator may make them do so.
    bool has_sentinels() const { return roles_by == RolesBy::sentinels || (has_operator() && !operator_elects); }
};

const std::vector<SystemTraits>& known_systems();

// An unknown name gives the default traits.
const SystemTraits& traits_of(std::string_view name);

// What a message calls the chart, operator or setup of this name.
std::string setup_title(std::string_view name);

}  // namespace redisctl::model
