// What servers, Sentinels and Services did during a drill, and when: each node is asked by itself, so that a silent one
// delays no answer of the others; the Sentinels are listened to, and the endpoints watched.
#pragma once

#include "base/time.h"
#include "drill/exchange.h"
#include "drill/verdict.h"
#include "drill/whereabouts.h"
#include "fleet/node.h"
#include "fleet/subscription.h"
#include "kube/endpoints_watch.h"
#include "session/context.h"
#include "topology/picture.h"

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
    // The first two outlive it.
    Phases(Context& context, const Whereabouts& whereabouts, const topology::Picture& picture);

    void tick(TimePoint now);

    const std::vector<RoleSeen>& roles() const { return roles_; }
    const std::vector<Phase>& phases() const { return phases_; }
    // A Sentinel began a failover of a master that they did not agree was down: somebody sent SENTINEL FAILOVER.
    bool forced() const { return forced_; }

  private:
    struct Asked {
        Question question;
        TimePoint answered_at{};
        int failures = 0;        // since then
        std::string role = "?";  // as it was told last
    };

    // One that is meant to lead to the master: by a pod's name, or by a label that somebody has to move.
    struct Service {
        std::string name;
        std::unique_ptr<kube::EndpointsWatch> endpoints;
        std::optional<std::set<std::string>> leads_to = {};  // as it was told last
    };

    void follow(Service& service, TimePoint now);
    void ask(Asked& one, TimePoint now);
    void say_role(Asked& one, const std::string& role, TimePoint now);
    void hear(fleet::Subscription& sentinel, const fleet::Node& speaker);

    const Whereabouts& whereabouts_;
    std::vector<Asked> nodes_;
    std::vector<std::unique_ptr<fleet::Subscription>> sentinels_;
    std::vector<Service> services_;
    std::set<std::string> told_;  // what several Sentinels say is told once
    std::vector<RoleSeen> roles_;
    std::vector<Phase> phases_;
    bool agreed_down_ = false, forced_ = false;
};

}  // namespace redisctl::drill
