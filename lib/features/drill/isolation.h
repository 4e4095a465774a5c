// Isolates the master's pod from the instance's other pods with a NetworkPolicy; applications still reach it. A helper
// Job owns the policy, so the policy is garbage-collected even if redisctl is killed. The policy is first tested on the
// Job's pod, because some network plugins ignore policies.
#pragma once

#include "base/result.h"
#include "base/time.h"
#include "fleet/node.h"
#include "kube/temporary/helper_run.h"
#include "session/context.h"

#include <nlohmann/json_fwd.hpp>

#include <set>
#include <string>

namespace redisctl::drill {

// The policy's spec, for the trial and for the fault. It admits the pods of all namespaces that match the expressions
// `kept_out`, and every address outside the cluster. Some networks match an ipBlock against pods too, so the blocked
// pods' `ips` are excepted.
nlohmann::json isolation_spec(const std::string& pod, const nlohmann::json& kept_out, const std::set<std::string>& ips);

class Isolation {
  public:
    // All arguments must outlive it.
    Isolation(Context& context, const InstanceState& state, const fleet::Node& master, const std::string& operation);
    Isolation(const Isolation&) = delete;
    Isolation& operator=(const Isolation&) = delete;
    // Deletes the policy and the Job, and reports what could not be deleted.
    ~Isolation();

    // Waits until the policy blocks the helper's access to the master. `needed`: the time from then until the fault
    // ends. Errors: refused, if the network ignores the policy or another policy admits the other pods; those of the
    // API.
    Result<void> prepare(Millis needed);
    // Starts the isolation. It is removed after `lasts` even if redisctl dies. Errors: those of the API.
    Result<void> begin(Millis lasts);
    // Closes existing connections, because most network plugins apply policies only to new ones.
    void cut();

  private:
    Result<void> check_others() const;
    Result<void> make_policy();
    // Waits until the helper's access to the master matches `reaches`. Errors: timeout, with the pod's state.
    Result<void> await_reach(bool reaches, Millis in);

    Context& context_;
    const InstanceState& state_;
    const fleet::Node& master_;
    const std::string operation_, name_;
    kube::HelperRun job_{state_.ns, name_, operation_};
    std::string policy_;  // its uid; empty: not made
    std::string helper_ip_;
};

}  // namespace redisctl::drill
