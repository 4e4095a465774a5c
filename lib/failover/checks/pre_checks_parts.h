// The groups of pre-checks, and how a verdict is reached. For the checks of other changes too.
#pragma once

#include "changes/plan/check.h"
#include "changes/plan/plan.h"
#include "failover/checks/pre_checks.h"
#include "failover/switch_options.h"
#include "model/instance_state.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl::failover {

// Master and target of a switch. Who is not there, or did not answer, has an empty view that says why.
struct Pair {
    const InstanceState& state;
    const SwitchOptions& options;
    const std::string& target_name;
    const NodeState& master;
    const NodeState& target;
    std::string engine = {};  // of a planned switch, from choose_engine(); options.engine is the user's request
    Needs needs = Needs::master_and_target;

    const std::string& master_name() const { return state.masters.current; }
};

NodeState absent_node();

// Why a planned switch cannot count on this replica to follow the new master: "is loading its data"; empty if it can.
std::string why_cannot_follow(const NodeState& replica);
// A broken replica may refuse CLIENT LIST. Sentinels and other operations also connect to the master, so its list does.
bool is_covered_by_master(const InstanceState& state, const NodeState& replica);

using Checks = std::vector<Check>;

// The items as one text; `otherwise` if there are none.
std::string join_or(const auto& items, std::string_view otherwise, std::string_view separator = ", ") {
    return items.empty() ? std::string(otherwise) : fmt::format("{}", fmt::join(items, separator));
}

// A check in the making: at first unknown, then one of these is said of it.
class Verdicts {
  public:
    Verdicts(Checks& out, std::string name, std::string node, std::string limit, std::string hint = {});

    // A bad one blocks; what is not known stays unknown, and `value` says why.
    void good_if(std::optional<bool> good, std::string value) const;
    void warn_unless(std::optional<bool> good, std::string value) const;
    // Good if `problems` is empty, with `otherwise` as the value. If not, the value lists them.
    void block_if_any(const auto& problems, std::string_view otherwise, std::string_view separator = "; ") const {
        good_if(problems.empty(), join_or(problems, otherwise, separator));
    }
    // For a fact that is worth knowing, but no reason to refuse.
    void warn_unknown(std::string_view reason) const;
    void warn(std::string value) const { say(Verdict::warn, std::move(value)); }
    void block(std::string value) const { say(Verdict::block, std::move(value)); }
    void unknown(std::string_view reason) const;
    void unknown(const Error& error) const;
    const Verdicts& hint(std::string text) const;

  private:
    void say(Verdict verdict, std::string value) const;

    Checks& out_;
    size_t index_;
};

// "up" of a boolean that may be missing.
std::string shown(std::optional<bool> value, std::string_view yes, std::string_view no);
// A number that may be missing.
std::string shown(std::optional<int64_t> value);
using model::shown;
std::string bytes(int64_t count);
std::string millis(Micros time);

void check_master(const Pair& pair, Checks& out);
void check_target(const Pair& pair, Checks& out);
void check_pair(const Pair& pair, Checks& out);
void check_differences(const Pair& pair, Checks& out);
void check_surroundings(const Pair& pair, Checks& out);
void check_other_nodes(const Pair& pair, Checks& out);
void check_kubernetes(const Pair& pair, Checks& out);

// Single ones that an emergency needs too.
void check_commands(const Pair& pair, Checks& out, Mode mode);
// Adds a check only if the other servers cannot be given an address of this node (node_address.h).
void check_address(const InstanceState& state, const std::string& node, Checks& out);
// A restarted master may be the only one for a moment, while the Sentinels replace it.
void check_sentinels_agree(const InstanceState& state, const std::string& master, Checks& out);
void check_replicas_agree(const InstanceState& state, const std::string& master, Checks& out);
void check_other_operations(const InstanceState& state, Checks& out);
// Adds a check only if the label selector hides the master, which would then look dead.
void check_selection(const InstanceState& state, Checks& out);
void check_cluster_mode(const InstanceState& state, Checks& out);
void check_sentinels(const Pair& pair, Checks& out);
// Adds a check only if the Sentinels know the target under two addresses.
void check_listed_once(const InstanceState& state, const std::string& target, Mode mode, Checks& out);
void check_no_sentinels(const InstanceState& state, Checks& out, std::string hint);
// The master is dead: what the Sentinels do about it, and per replica why they do not promote it.
void check_sentinels_in_emergency(const InstanceState& state, const SwitchOptions& options, const std::string& target,
                                  Checks& out);
void check_permissions(const std::vector<kube::Review>& reviews, Checks& out);
// Adds a check only if the Services could not be listed: the plan would leave them on the old master.
void check_services(const Pair& pair, Checks& out);
// Adds a check only if a probe of the target depends on another pod (script_steps.h).
void check_probes(const Pair& pair, Checks& out);
// Adds a warning for each thing that will undo the failover (reversal_checks.h).
void check_reversals(const Pair& pair, Checks& out);
void check_credentials(const InstanceState& state, Checks& out);
void check_loading(const std::string& check, const std::string& name, const NodeState& node, Checks& out);
void check_sync(const std::string& name, const NodeState& node, Checks& out);
void check_priority(const std::string& name, const NodeState& node, Checks& out);
void check_lock(const InstanceState& state, Checks& out);
void check_rollout(const InstanceState& state, Checks& out, Needs needs);
void check_terminating(const InstanceState& state, Checks& out, Needs needs);

}  // namespace redisctl::failover
