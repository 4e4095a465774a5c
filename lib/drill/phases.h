// What servers and Sentinels did during a drill, and when: each node is asked by itself, so that a silent one delays no
// answer of the others, and the Sentinels are listened to.
#pragma once

#include "base/time.h"
#include "drill/question.h"
#include "drill/verdict.h"
#include "drill/whereabouts.h"
#include "fleet/node.h"
#include "fleet/subscription.h"
#include "session/context.h"

#include <memory>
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
    // Both outlive it.
    Phases(Context& context, const Whereabouts& whereabouts);

    void tick(TimePoint now);

    const std::vector<RoleSeen>& roles() const { return roles_; }
    const std::vector<Phase>& phases() const { return phases_; }

  private:
    struct Asked {
        Question question;
        TimePoint answered_at{};
        std::string role = "?";  // as it was told last
    };

    void ask(Asked& one, TimePoint now);
    void say_role(Asked& one, const std::string& role, TimePoint now);
    void hear(fleet::Subscription& sentinel, const fleet::Node& speaker);

    const Whereabouts& whereabouts_;
    std::vector<Asked> nodes_;
    std::vector<std::unique_ptr<fleet::Subscription>> sentinels_;
    std::set<std::string> told_;  // what several Sentinels say is told once
    std::vector<RoleSeen> roles_;
    std::vector<Phase> phases_;
};

}  // namespace redisctl::drill
