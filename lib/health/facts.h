// Everything that is known about one instance: its picture, and the details of each node. Plain values, filled by
// observe/observe.h and read by the rules and the planners. A fact that could not be read carries the reason.
#pragma once

#include "base/hint.h"
#include "base/result.h"
#include "base/secret.h"
#include "base/time.h"
#include "changes/plan/check.h"
#include "fleet/node.h"
#include "health/inspection.h"
#include "kube/access_review.h"
#include "kube/objects.h"
#include "redis/info_fields.h"
#include "redis/node_view.h"
#include "redis/sentinel_memory.h"
#include "redis/sentinel_view.h"
#include "topology/council.h"
#include "topology/join.h"
#include "topology/picture.h"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl::failover {

// Checks and plans are written in the terms of the change engine.
using namespace changes;

// May we run a command on a node? missing: renamed, disabled, or the server is too old for it.
enum class Ability { yes, missing, denied, unknown };

// CONFIG GET, by name. The password is kept apart from what may be printed.
struct Settings {
    std::map<std::string, std::string, std::less<>> values;
    Secret master_password;  // masterauth: what the node logs in with where it is a replica
};

// Who else is connected to a node, and the Sentinels that listen there.
struct Company {
    std::vector<std::string> operations;              // connections of other operations of redisctl: their names
    std::vector<std::string> sentinels;               // connections of Sentinels: their names
    std::vector<std::string> sentinel_users;          // as whom those are logged in; empty before 6.0
    std::optional<int64_t> listeners;                 // subscribers of __sentinel__:hello
    std::optional<net::HostPort> local_address = {};  // where a client from another machine has connected to
};

// Answers to PING, each in a round trip of its own. Of twenty the 95th percentile is the second slowest: one late
// answer is the network's or a scheduler's, two are the server's.
struct Latency {
    size_t count = 0;
    Micros fastest{}, p95{};
};

// A replication offset at a moment since the survey began: a master's own, the applied one of a replica.
struct OffsetSample {
    Micros at{};
    int64_t offset = 0;
};

// The value of a fact until it is read. A default Result would mean "read, and there is none".
inline tl::unexpected<Error> not_read() {
    return fail(ErrorCode::unreachable, "it was not read");
}

struct NodeFacts {
    Result<redis::NodeView> view;  // of the survey, newer than the picture's; Errors: as of any look
    redis::InfoFields info, info_before;  // every field of INFO, at the end of the survey and at its beginning
    Result<Settings> settings = not_read();
    // "failover" "replicaof" "replconf" "psync" "config|set" "client|kill" "client|pause" "multi" "exec" "wait" "set"
    std::map<std::string, Ability, std::less<>> abilities;
    std::map<std::string, std::vector<std::string>, std::less<>> categories;  // ACL categories of those commands
    std::string user;  // whom we are logged in as; empty before 6.0
    // May all users of Sentinels that are connected run these: "multi" "slaveof" "config|rewrite" "client|kill" "exec"
    // "failover" "client|pause" "client|unpause"? Empty where it is not known.
    std::map<std::string, Ability, std::less<>> sentinel_abilities;
    Result<std::vector<std::string>> modules = not_read();  // those that may write by themselves
    Result<Company> company = not_read();
    std::optional<Latency> latency;
    std::optional<OffsetSample> earlier, later;
    std::optional<Millis> health_check_interval = {};  // of a proxy that polls the node
    // For a node that redisctl reaches by a loopback address: one of its addresses that other machines can use.
    std::optional<net::HostPort> external_address = {};
    // Replicas: can the master log in here with its own masteruser and masterauth, as it must after the switch; and
    // this node at the master, as it must when the switch is turned back? Really tried. nullopt: not asked.
    std::optional<Result<void>> admits_master, admitted_by_master;
};

// What one Sentinel says about this instance.
struct SentinelWord {
    redis::SentinelMaster master;
    std::vector<redis::Remembered> replicas;
    Result<void> quorum;  // SENTINEL CKQUORUM: could a failover be agreed on? Errors: why not
    std::optional<bool> tilt;
    Result<redis::SentinelMemory> memory;  // the others that it knows, and its own id
    std::string server, version;           // "valkey", "9.1.2"
};
struct SentinelFacts {
    std::string name;
    Result<SentinelWord> word;       // Errors: it does not answer, or watches none of ours
    std::string hello_refusal = {};  // why it accepts no hello from redisctl; empty: it does, or was not asked
};

// The longest that a switch may take with everything going wrong once.
inline constexpr int64_t shortest_credential_seconds = 300;

// The facts that only Kubernetes knows.
struct KubernetesFacts {
    Result<std::vector<kube::StatefulSet>> workloads;        // those that own pods of the instance
    Result<std::vector<kube::DisruptionBudget>> budgets;     // those that cover pods of the instance
    std::map<std::string, Result<kube::K8sNode>> k8s_nodes;  // those that pods of the instance run on
    std::vector<kube::Review> reviews;                       // one for each permission that the switch needs
    std::vector<std::string> terminating;                    // pods of those workloads that are being deleted
    Result<std::string> lock_holder;                         // of the instance's Lease; empty: nobody
    std::optional<int64_t> credential_seconds;  // until it expires; nullopt: it does not, or this is unknown
    std::optional<Error> services_error = {};   // why the Services or their endpoints could not be listed
    std::vector<kube::Review> script_reviews = {};  // for patching scripts that depend on another pod
};

struct Facts {
    fleet::Instance instance;
    topology::Picture picture;
    std::vector<NodeFacts> nodes;          // in the order of instance.nodes and picture.nodes
    std::vector<SentinelFacts> sentinels;  // in the order of instance.sentinels
    std::optional<KubernetesFacts> kubernetes;
    // The node that is the master, or was; an address as it was told when no node has it; empty when it is not clear.
    std::string master;
    std::string why_no_master;
    // It answers, as a replica of nobody among us or of one that follows it: it was restarted, or told so, and nobody
    // took its place.
    bool lost_role = false;
    health::Inspections inspections;  // empty in an emergency
    // The Sentinels compared with each other. Both are empty for a change of the nodes, which has its own checks.
    topology::Council council;
    std::vector<Finding> sentinel_findings;

    const health::Inspection* inspection_of(std::string_view name) const;  // nullptr: it was not inspected
    std::optional<size_t> index_of(std::string_view name) const;
    const NodeFacts* find(std::string_view name) const;
    // nullptr when the node did not answer the survey, or there is none of this name.
    const redis::NodeView* view_of(std::string_view name) const;
    std::vector<std::string> names() const;
};

// The first node that answers, and wants another password or user; nullopt: there is none.
std::optional<size_t> keeps_us_out(const Facts& facts);

// Why not one node lets us in: there is nothing to decide by. nullptr: one does, or does not answer at all.
const Error* denied_everywhere(const Facts& facts);

// The refusal of a change if no node could be read. Its cause is the error, which may be the API server's.
std::optional<Error> no_node_read(const Facts& facts);

// Fills master or why_no_master. It is the one node that calls itself master, or the one that is followed and does not
// answer; with both, or with several, nobody knows.
void find_master(Facts& facts);

// Where find_master found nobody and Sentinels watch: the node that was the master until it lost its role, by those who
// still follow it and by the Sentinels' word. Sets master and lost_role when there is exactly one.
void find_lost_master(Facts& facts);

// The line of the master's INFO that is this replica: the address by which servers call it, and which FAILOVER TO
// wants, byte by byte. nullptr when there is none, or it could be another's too.
const redis::AttachedReplica* line_of(const Facts& facts, std::string_view replica);

// Whether the master lists this replica under the loopback address of a sidecar proxy, which identifies no pod.
bool is_listed_via_sidecar(const Facts& facts, std::string_view replica);

// What the master's history grew by in a second, between the two samples.
std::optional<int64_t> write_rate(const NodeFacts& master);

// What the replica has not applied of what the master has written, in both samples. Not on the same history: nullopt.
struct Gap {
    int64_t earlier = 0, later = 0;
};
std::optional<Gap> gap_of(const Facts& facts, std::string_view replica);

// "7.0.15" and "6.2": is the first at least the second? nullopt when one is no version.
std::optional<bool> at_least(std::string_view version, std::string_view other);

Ability ability(const NodeFacts& node, std::string_view command);

// Do scripts, and transactions that were queued before, go on writing in a server of this version when
// min-replicas-to-write refuses all else? redis src/scripting.c luaRedisGenericCommand: until 6.0.16 and 6.2.6.
bool writes_pass_fence(std::string_view version);

// What the nodes said of themselves, as topology/ wants it.
topology::Answers answers_of(const Facts& facts);

// Does this replica take a full copy from its master, by its own word or by the master's?
bool copies_now(const Facts& facts, std::string_view replica);

// Whether the nodes run on several machines, so that a loopback address means another server on each.
bool spans_machines(const Facts& facts);

// Does a Sentinel that can be asked watch it?
bool watched_by_sentinels(const Facts& facts);

// Why this node refuses what a Sentinel tells it in a failover, to be the master or to follow the new one; empty when
// nothing is known against it.
std::string why_no_orders(const NodeFacts& node);

// A setting's value; nullptr when the node did not tell its settings or has none of the name.
const std::string* setting(const NodeFacts& node, std::string_view name);
std::optional<int64_t> setting_count(const NodeFacts& node, std::string_view name);
// "yes" or "no": does it replicate over TLS? Of a node that told its settings; a server without TLS has no such one.
std::string tls_replication(const NodeFacts& node);
// Its replicas replicate over TLS, and it would not: as their replica it could not follow. It takes one setting.
bool lacks_tls_to_follow(const NodeFacts& master, const NodeFacts& replica);
// Why a setting is not known.
std::string why_no_setting(const NodeFacts& node, std::string_view name);

// "NOPERM: the node does not permit INFO to this user"
std::string shown(const Error& error);

// The command that repairs a login which the node's master refuses.
Hint command_that_mends_login(const NodeFacts& node, const std::string& name);

}  // namespace redisctl::failover
