// A Role may list its objects by name. A Service that is added later would then stop the next failover, so the guard
// asks for the permissions again whenever a failover would change other objects than before, and from time to time.
#pragma once

#include "base/time.h"
#include "guard/alarms.h"
#include "model/instance_state.h"
#include "session/context.h"

#include <optional>
#include <set>
#include <string>
#include <vector>

namespace redisctl::guard {

class PermissionWatch {
  public:
    // Call it after each poll of a steady instance.
    std::optional<Alarm> on_poll(Context& context, const InstanceState& state);
    // The pods that the guard's Role names; empty if it may change all pods, or if that is unknown.
    const std::vector<std::string>& permitted_pods(Context& context, const std::string& ns);

  private:
    std::vector<std::string> permitted_pods_;
    Deadline pods_known_until_ = Deadline::after(Millis(0));
    std::set<std::string> granted_;
    std::optional<Alarm> alarm_;
    Deadline granted_until_ = Deadline::after(Millis(0));
    Deadline next_check_ = Deadline::after(Millis(0));
};

}  // namespace redisctl::guard
