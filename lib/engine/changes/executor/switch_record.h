// A running switch keeps the key redisctl:switch on the master. It holds the previous values of all temporary settings,
// so that `status` and `heal` on another machine can find and restore them if the operator's machine is lost.
#pragma once

#include "changes/executor/instance_client.h"
#include "changes/plan/plan.h"
#include "fleet/node.h"

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl::changes {

inline constexpr const char* switch_record_key = "redisctl:switch";

struct SwitchRecord {
    // Each operator may call a node by another name, and a restart changes its run ID.
    struct Node {
        std::string run_id;
        std::vector<std::string> addresses;
        bool is(const fleet::Node& node, std::string_view its_run_id) const;
    };
    struct Setting {
        Node node;
        std::string name, before;
    };

    std::string connection;  // the name of the run's connections: "redisctl:OPERATION"
    Node to;
    std::vector<Setting> settings;  // those that earlier switches left behind come first

    std::string operation() const { return connection.substr(connection.find(':') + 1); }
};

// A temporary setting that is still in place. `assumed`: its previous value is not recorded.
struct Leftover {
    std::string node, name, found, back;
    bool assumed = false;
};

// The settings that a switch may change temporarily.
const std::vector<std::string>& temporary_setting_names();

// The record of a plan, as JSON. `previous`: what the key holds now; its settings are kept.
std::string switch_record_text(const Plan& plan, const std::string& connection, const std::string& previous);
// nullopt: the text is no record of a known version.
std::optional<SwitchRecord> parse_switch_record(const std::string& text);

// `settings`: the node's current values of temporary_setting_names().
std::vector<Leftover> find_leftovers(const fleet::Node& node, std::string_view run_id,
                                     const std::map<std::string, std::string, std::less<>>& settings,
                                     const std::optional<SwitchRecord>& record);

// On the master, or on the target of an emergency failover. A node that refuses the write does not stop the switch: a
// leftover fence is also recognized by its value.
void store_switch_record(InstanceClient& client, const std::string& node, const Plan& plan,
                         const std::string& connection);
// Removes the record of this run; one that it had replaced comes back.
void remove_switch_record(InstanceClient& client, const std::string& node, const std::string& connection);
// From the first of these nodes that has one.
std::optional<SwitchRecord> read_switch_record(InstanceClient& client, const std::vector<std::string>& nodes);
// Whether the run has used one of its connections to these nodes in the last seconds.
bool is_running(InstanceClient& client, const std::vector<std::string>& nodes, const SwitchRecord& record);

}  // namespace redisctl::changes
