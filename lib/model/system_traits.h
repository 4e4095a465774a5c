// What is special about a chart, an operator or a way to run Redis: one row each. Whoever treats systems differently
// asks the row, never the name. A new one is a row here and its marks in model/system.
#pragma once

#include <string_view>
#include <vector>

namespace redisctl::model {

// Who decides who follows whom, besides the people who run it.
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
    std::string_view name;  // as documents have it, and --system
    RolesBy roles_by = RolesBy::nobody;
    Home home = Home::none;
    bool is_unknown_chart = false;       // so its pods are examined for what a chart's row would say
    bool config_stays = true;            // by the chart alone; ask InstanceState::config_stays()
    bool follows_names = false;          // replicas are told to follow a DNS name
    bool master_outside = false;         // all of its nodes follow one that it does not own, and are to
    std::string_view password_values{};  // how Helm makes the chart ask for a password
    std::string_view password_value{};   // where Helm's values may name the password itself
    std::string_view replicas_value{};   // where Helm's values have the number of pods, and what it counts
    std::string_view sentinel_values{};  // where Helm's values have the Sentinels' settings
    std::string_view labels_by{};        // who moves the role labels: where to read why it did not

    bool is_cluster() const { return roles_by == RolesBy::a_cluster; }
    bool has_operator() const { return roles_by == RolesBy::an_operator; }
    // Its master is elected by Sentinels; an operator may make them do so.
    bool has_sentinels() const { return roles_by == RolesBy::sentinels || has_operator(); }
};

const std::vector<SystemTraits>& known_systems();

// Those of a system without any where the name is unknown.
const SystemTraits& traits_of(std::string_view name);

}  // namespace redisctl::model
