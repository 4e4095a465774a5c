// What is wrong with a system besides who follows whom: what would be lost with a restart, what refuses or loses
// writes, what a copy would cost. For `doctor`. Pure.
#pragma once

#include "base/finding.h"
#include "base/result.h"
#include "kube/failover_wishes.h"
#include "kube/network_policy.h"
#include "kube/pod_condition.h"
#include "model/instance_state.h"
#include "model/persistence.h"
#include "rules/condition/lasting_persistence.h"
#include "rules/findings.h"
#include "rules/links/links.h"

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace redisctl::rules {

// What the servers themselves do not tell; mostly empty without Kubernetes.
struct Surroundings {
    std::map<std::string, Result<kube::PodCondition>> pods;  // by name
    Result<std::vector<kube::NetworkPolicy>> policies;
    // What the Spotahome operator is to do; nullopt where none made these pods, or it could not be read: the state
    // says so.
    std::optional<kube::FailoverWishes> wishes = {};
    // Nodes that answered without a password or a certificate.
    std::vector<std::string> open_nodes = {};
    std::map<std::string, PersistenceAtStart> persistence_at_start = {};  // by node
};

// Critical first. What could not be read is a finding too (CONDITION_UNKNOWN), never taken for good.
std::vector<Finding> find_about_condition(const InstanceState& state, const Surroundings& surroundings);

// A part of it: what pods have been through and are given, and who may connect to whom.
void find_about_pods(Findings& out, const InstanceState& state, const Surroundings& surroundings);

// A part of it: names that servers call each other by, and whether they can be found.
void find_about_names(Findings& out, const InstanceState& state);

// A part of it: what the Spotahome operator is to set, and what is set.
void find_about_wishes(Findings& out, const InstanceState& state, const kube::FailoverWishes& wishes);

// A part of it: what can be lost although nothing is wrong.
void find_about_risks(Findings& out, const InstanceState& state, const Surroundings& surroundings);

}  // namespace redisctl::rules

namespace redisctl::rules {

// Each replica compared with the master (rules/comparison).
std::vector<Finding> find_about_candidates(const InstanceState& state, const std::vector<FaultyLink>& faulty);

// Settings that a switch would change, certificates near their end, clients near the limit, unsaved configuration.
void find_early_warnings(Findings& out, const InstanceState& state);

}  // namespace redisctl::rules
