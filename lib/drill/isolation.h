// Cuts the master's pod off from the other pods of its instance, while applications still reach it, by a NetworkPolicy.
// A helper Job owns the policy, so that it goes with the Job when redisctl is killed; and its pod is the first that the
// policy keeps out, as some networks ignore policies.
#pragma once

#include "base/result.h"
#include "base/time.h"
#include "fleet/node.h"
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
    // All outlive it.
    Isolation(Context& context, const fleet::Instance& instance, const fleet::Node& master,
              const std::string& operation);
    Isolation(const Isolation&) = delete;
    Isolation& operator=(const Isolation&) = delete;
    // Deletes the policy and the Job, and reports what could not be deleted.
    ~Isolation();

    // Until the network keeps the helper from the master. Errors: refused, when the network ignores the policy, or
    // another policy lets the others through; those of the API. `needed`: from then on, until the fault ends.
    Result<void> prepare(Millis needed);
    // All of it is gone after that time, whatever becomes of us. Errors: those of the API.
    Result<void> begin(Millis lasts);
    // Ends the connections that were there before, as most networks ask their policies about new ones only.
    void cut();

  private:
    Result<void> check_others() const;
    Result<void> make_policy();
    // Until the helper reaches the master, or does no more. Errors: timeout, and how its pod is.
    Result<void> await_reach(bool reaches, Millis in);

    Context& context_;
    const fleet::Instance& instance_;
    const fleet::Node& master_;
    const std::string operation_, name_;
    std::string job_, policy_;  // their uids; empty: not made
    std::string helper_ip_;
    TimePoint made_at_{};  // the Job
};

}  // namespace redisctl::drill
