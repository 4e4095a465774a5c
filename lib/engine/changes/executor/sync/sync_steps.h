// The steps of a plan that depend on a replica's full resync or load, and so can take hours.
#pragma once

#include "base/error.h"
#include "changes/executor/instance_client.h"
#include "changes/executor/sync/sync_watch.h"
#include "changes/plan/plan.h"

#include <optional>
#include <string>
#include <vector>

namespace redisctl::changes {

inline constexpr const char* still_syncing_reason = "STILL_SYNCING";

// The replicas whose link to plan.to the step waits for. Empty if it does anything else.
std::vector<std::string> awaited_replicas(const Plan& plan, const Step& step);

// The nodes that the step sends its commands to.
std::vector<std::string> recipients_of(const Step& step);

// Whether the step waits for the replicas' links, or can fail without them.
bool needs_linked_replicas(const Plan& plan, const Step& step);

// Whether the step sends the other replicas their REPLICAOF, after the promotion.
bool points_replicas_at_master(const Step& step);

// After the promotion of a failover, these steps can go last, so that a slow replica does not delay the clients.
bool can_be_postponed(const Plan& plan, const Step& step);

// Whether the clients may be waiting for a later step of the plan.
bool precedes_redirection(const Plan& plan, const Step& step);

// Records how far the nodes are. `master` may be empty.
void sample_syncs(InstanceClient& client, std::vector<std::string> nodes, const std::string& master, SyncWatch& watch);

// STILL_SYNCING, if each replica is in sync with plan.to or is syncing from it.
// The servers finish that by themselves.
std::optional<Error> find_running_syncs(InstanceClient& client, const Plan& plan,
                                        const std::vector<std::string>& replicas, const SyncWatch& watch);

// Whether one of `replicas` is a master that no Sentinel will demote. Waiting would only delay its repair.
bool awaits_second_master(InstanceClient& client, const Plan& plan, const std::vector<std::string>& replicas);

}  // namespace redisctl::changes
