// What is known about one process: how it is reached, what it reports, and what was measured.
#pragma once

#include "base/secret.h"
#include "base/time.h"
#include "fleet/node.h"
#include "model/fact.h"
#include "net/certificate.h"
#include "redis/acl.h"
#include "redis/client_list.h"
#include "redis/info_fields.h"
#include "redis/node_view.h"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl::model {

struct CommandEntry {
    bool exists = false;  // false: renamed, disabled, or newer than the server
    bool writes = false, is_admin = false;
    std::vector<std::string> categories;
};

// What answers at the address that a node announces.
enum class AnnouncedAddress : uint8_t { unknown, itself, other_process, nothing };

// What nodes and Sentinels have in common. The members below are read from Depth::details on.
struct ProcessState : fleet::Node {
    bool is_inspected = false;            // false if it did not respond, and in an emergency
    redis::InfoFields info, info_before;  // all sections, at the end of the observation and at its start
    Fact<redis::InfoFields> settings;     // CONFIG GET or SENTINEL CONFIG GET, without passwords
    Secret link_password;                 // masterauth, or a Sentinel's sentinel-pass
    std::string own_user;                 // as whom redisctl is logged in; empty before 6.0
    Fact<redis::AclUsers> users;
    std::vector<redis::AclDenial> denials;
    Fact<std::vector<redis::ConnectedClient>> clients;
    Fact<std::set<std::string>> modules;
    // The commands that links need, and those that any node of the instance has run: "set", "config|rewrite".
    std::map<std::string, CommandEntry, std::less<>> commands;
    std::optional<int64_t> write_rate;  // replicated bytes per second; measured at least while a link is down
    std::optional<net::Validity> certificate;
    AnnouncedAddress announced = AnnouncedAddress::unknown;
    std::vector<std::string> log;  // recent lines of its container, if one of its links is in trouble

    std::string address_text() const;  // empty while its pod has no IP
    // nullopt if it is unknown; empty if the server has no such setting. Without CONFIG GET, INFO still shows a few.
    std::optional<std::string> setting(std::string_view key) const;
    // These give nullptr and nullopt in both cases, which why_no_setting() tells apart.
    const std::string* find_setting(std::string_view key) const;
    std::optional<int64_t> number(std::string_view key) const;
    std::optional<int64_t> counter(std::string_view field) const { return redis::count_of(info, field); }
    const redis::AclUser* user(std::string_view user_name) const;  // nullptr: missing, or the users are unknown
    // nullptr if it was not asked. A subcommand of a server before 7.0 has the entry of its command.
    const CommandEntry* command(std::string_view command_name) const;
};

// Whether a user may run a command. missing: it is renamed or disabled, or the server is too old for it.
enum class Ability { yes, missing, denied, unknown };
using Abilities = std::map<std::string, Ability, std::less<>>;

// The connections to a node that can interfere with a change.
struct Connections {
    std::vector<std::string> operations;              // client names of other redisctl operations
    std::vector<std::string> sentinels;               // client names of Sentinels
    std::vector<std::string> sentinel_users;          // their ACL users; empty before 6.0
    std::optional<int64_t> listeners;                 // subscribers of __sentinel__:hello
    std::optional<net::HostPort> local_address = {};  // the address that a client on another machine has used
};

// Round trips of PING. Of twenty, the 95th percentile is the second slowest, so one late reply does not count.
struct Latency {
    size_t count = 0;
    Micros fastest{}, p95{};
};

// A master's own offset, or a replica's applied offset.
struct OffsetSample {
    Micros at{};  // since the measurements began
    int64_t offset = 0;
};

struct NodeState : ProcessState {
    Fact<redis::NodeView> view;  // the latest reading

    // Derived by model/join.h.
    std::string role_label;              // "isMaster=true"; empty if it has none
    std::string master_node;             // the node that it replicates from; empty if that is outside the instance
    std::optional<int64_t> offset;       // a master's own offset, or a replica's applied offset
    std::optional<int64_t> lag_bytes;    // only for a replica with its master's history
    std::optional<int64_t> lag_seconds;  // since the master received this replica's last acknowledgement
    std::optional<int64_t> restarts;     // of all containers of its pod

    // The setting that marks a patched configuration, where that is read without the others (rules/initial_master.h).
    std::optional<std::string> start_mark;

    // Depth::details.
    Fact<redis::NodeView> first_view;  // the reading at Depth::roles, for rules that compare two
    Abilities abilities;               // of redisctl's user, for the commands of a switch
    Abilities sentinel_abilities;      // of all connected Sentinels' users, for the commands of their failover
    std::map<std::string, std::vector<std::string>, std::less<>> categories;  // ACL categories of those commands
    Fact<std::vector<std::string>> writing_modules;  // modules that can write outside a client's command
    Fact<Connections> connections;

    // Depth::measurements and Depth::preflight.
    std::optional<Latency> latency;
    std::optional<OffsetSample> earlier, later;
    std::optional<Millis> health_check_interval;  // of a proxy that polls the node
    // If redisctl reaches it by a loopback address: an address that other machines can use.
    std::optional<net::HostPort> external_address;
    // Logins with masteruser and masterauth: the master's at this node, and this node's at the master. nullopt if they
    // were not tried.
    std::optional<Result<void>> admits_master, admitted_by_master;
    // Whether it accepts the instance's replication login; tried only if a node has none (replication_login.h).
    bool admits_instance_login = false;

    const Error* error() const { return view ? nullptr : &view.error(); }
    // These are false if it did not respond.
    bool is_master() const { return view && view->role == redis::Role::master; }
    bool is_replica() const { return view && view->role == redis::Role::replica; }
    bool is_connected_replica() const { return is_replica() && view->link_up == true && !view->is_resyncing; }
};

// Replaces the view with a later reading. A node that no longer responds has no known settings either.
void update_view(NodeState& node, Result<redis::NodeView> view);

Ability ability(const NodeState& node, std::string_view command);

// Why the node would refuse the commands of a Sentinel's failover; empty if no reason is known.
std::string why_refuses_sentinels(const NodeState& node);

// Why find_setting() has no value.
std::string why_no_setting(const NodeState& node, std::string_view name);

// "yes" or "no". A server that was built without TLS has no such setting.
std::string tls_replication(const NodeState& node);
// Whether the replica replicates over TLS and the master would not, so that the master could not follow it.
bool lacks_tls_to_follow(const NodeState& master, const NodeState& replica);

// Bytes per second by which the master's offset grew between the two samples.
std::optional<int64_t> write_rate(const NodeState& master);

// Whether the error is no reply of a server: the process is down, or unreachable from here. A certificate that redisctl
// rejects, or a TLS alert, is a reply.
bool is_gone(const Error& error);

// "NOPERM: the node does not permit INFO to this user"
std::string shown(const Error& error);

}  // namespace redisctl::model
