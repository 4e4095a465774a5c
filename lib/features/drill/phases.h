// Records the timeline of nodes, Sentinels and Services during a drill. Polls each node separately, so that a silent
// one does not delay the others, subscribes to Sentinel events, and watches the endpoints.
#pragma once

#include "base/time.h"
#include "drill/address_tracker.h"
#include "drill/exchange.h"
#include "drill/verdict.h"
#include "fleet/node.h"
#include "fleet/subscription.h"
#include "kube/endpoints_watch.h"
#include "model/instance_state.h"
#include "session/context.h"

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace redisctl::drill {

struct Phase {
    TimePoint at;
    std::string what;  // a sentence
};

class Phases {
  public:
    // `context` and `tracker` must outlive it.
    Phases(Context& context, const AddressTracker& tracker, const InstanceState& state);

    void tick(TimePoint now);

    const std::vector<RoleSeen>& roles() const { return roles_; }
    const std::vector<Phase>& phases() const { return phases_; }
    // A Sentinel began a failover of a master that they did not agree was down: somebody sent SENTINEL FAILOVER.
    bool forced() const { return forced_; }

  private:
    struct Asked {
        Question question;
        TimePoint answered_at{};
        int failures = 0;        // since the last reply
        std::string role = "?";  // last reported value
    };

    // A Service that should route to the master, by pod name or by a role label that must be updated.
    struct Service {
        std::string name;
        std::unique_ptr<kube::EndpointsWatch> endpoints;
        std::optional<std::set<std::string>> leads_to = {};  // last reported value
    };

    void follow(Service& service, TimePoint now);
    void ask(Asked& one, TimePoint now);
    void say_role(Asked& one, const std::string& role, TimePoint now);
    void hear(fleet::Subscription& sentinel, const fleet::Node& speaker);

    const AddressTracker& tracker_;
    std::vector<Asked> nodes_;
    std::vector<std::unique_ptr<fleet::Subscription>> sentinels_;
    std::vector<Service> services_;
    std::set<std::string> reported_;  // deduplicates the events of several Sentinels
    std::vector<RoleSeen> roles_;
    std::vector<Phase> phases_;
    bool agreed_down_ = false, forced_ = false;
};

}  // namespace redisctl::drill
