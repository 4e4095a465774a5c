// The steps of a switch that its engines share; planner.cpp puts them in order. Inside failover/ only. Each adds its
// step to the plan, or nothing where there is nothing to do.
#pragma once

#include "failover/planner.h"
#include "failover/switch_options.h"
#include "operations/plan.h"

#include <cstdint>
#include <string>
#include <vector>

namespace redisctl::failover {

class SwitchSteps {
  protected:
    // Both outlive it. The plan knows who is who, and has no steps yet.
    SwitchSteps(const SwitchInput& input, const SwitchOptions& options);

    // Before the switch.
    void probe_before();
    // The old master gets the settings without which it could not be a replica of the new one.
    void ready_to_follow();
    // Clients that connect from now on come to the new master at once; those that are connected stay where they are
    // until the few milliseconds of the switch.
    void route_services();
    void await_endpoints(int64_t settle_ms);  // behind the last of them

    // Roles, processes and links as they were when the plan was made.
    std::vector<Condition> as_planned() const;
    // Nothing larger than a moment's writes is on its way to the target.
    Condition nearly_caught_up() const;
    // The last look before the switch, which waits for a large value on its way.
    Step& last_look(std::string why);

    // The old master refuses every write from here on; what was borrowed for it is given back by what makes it a
    // replica.
    void fence();
    // The same for so long, and writers wait instead of being refused: it ends by itself.
    void hold();
    std::vector<Words> refuse_writes() const;
    std::vector<Words> unfence_and_follow() const;

    // The point of no return: FAILOVER, or the word of ours.
    Step& hand_over();
    Step& promote();

    // An emergency's.
    void begin_emergency();  // mode, outage, what is known of the loss
    // A process that only hangs wakes up and acknowledges writes that nobody will ever see. What takes the pod's name
    // can be an empty master, and whoever still followed that name would copy it.
    void delete_old_pod();
    void detach_replicas();
    // A new master that asks for more replicas than are left would refuse every write.
    void lower_minimum();

    // Each Sentinel that names somebody else watches the new master from here on. It forgets its epoch by that, so one
    // that is silent now and comes back with what it knows can turn the others again.
    void name_to_sentinels();

    // Behind the switch.
    void move_labels();
    void move_label(const MovedLabel& label);
    void kill_clients();
    void repoint_others();
    void await_others();
    void await_old();
    void probe_after();
    void annotate();
    void persist();
    void finish();  // all that every engine does when the new master takes writes

    std::string second_probe() const;  // the key; empty without probes

    const SwitchInput& cast_;
    const SwitchOptions& options_;
    Plan plan_;

  private:
    std::vector<std::string> names_of_services() const;   // whose selectors move
    std::vector<std::string> services_that_lead() const;  // and those that follow a label that moves
};

}  // namespace redisctl::failover
