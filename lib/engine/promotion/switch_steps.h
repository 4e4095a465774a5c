// The steps of a switch that its engines share; planner.cpp puts them in order. Each adds its
// step to the plan, or nothing where there is nothing to do.
#pragma once

#include "changes/plan/plan.h"
#include "promotion/planner.h"
#include "promotion/switch_options.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl::failover {

// A Sentinel asks nodes for INFO every ten seconds (redis src/sentinel.c SENTINEL_INFO_PERIOD).
inline constexpr int64_t seen_within_ms = 15'000;

// Redis 7.0 and later replicate every SET with an expiry as SET … PXAT (redis src/t_string.c setGenericCommand). A
// replica before 6.2 drops that, and does not count it in unexpected_error_replies.
bool drops_expiring_keys(std::string_view replica_version, std::string_view master_version);

class SwitchSteps {
  protected:
    // `input` must outlive this object. The plan starts with its participants and no steps.
    SwitchSteps(const SwitchInput& input, const SwitchOptions& options);

    // For a planned switch: `verb` "for" `nearby`, then `rest`. From far away the time is that of so many round trips.
    void expect_outage(std::string_view verb, std::string_view nearby, int64_t round_trips, std::string_view rest);

    // Before the switch.
    void probe_before();
    // The old master gets the settings without which it could not be a replica of the new one, and probes that would
    // kill the new one are suspended.
    void ready_to_follow();
    // Clients that connect from now on come to the new master at once; those that are connected stay where they are
    // until the few milliseconds of the switch.
    void route_services();
    std::vector<std::string> services_that_lead() const;  // Services whose selector or role label the plan moves
    bool routes_after_promotion() const;
    void route_ahead();  // route_services() and await_endpoints(), unless routes_after_promotion()
    void route_selectors(bool before_promotion);
    void await_endpoints(int64_t settle_ms);  // after the last route change

    // Roles, processes and links as they were when the plan was made.
    std::vector<Condition> as_planned() const;
    // The target lags by no more than a moment's writes.
    Condition nearly_caught_up() const;
    // The last check before the switch. It waits if a large value is still being replicated.
    Step& last_look();

    // The old master refuses every write from here on. The setting does not stop PUBLISH, which enters the replication
    // stream; `pause` holds that too.
    void fence(bool pause);
    // Writers wait instead of being refused, for a limited time.
    void hold();
    std::vector<Words> refuse_writes(bool pause) const;
    // Makes the fenced old master a replica of nothing, so that its offset is final, and waits for the target.
    void detach_old_master();
    bool fenced_engine_pauses() const;
    // After the promotion: the fenced old master follows the new one, and gets its settings back.
    void demote();
    // A Sentinel saves the configuration of the nodes that it reconfigures, temporary settings included.
    std::vector<Words> with_rewrite(const SwitchNode& node, std::vector<Words> commands) const;
    // Sentinels take a longer pause for the master's failure: their PING waits behind their held PUBLISH.
    Millis longest_pause() const;

    void known_as_replica();

    // The point of no return, with FAILOVER.
    void hand_over();

    // Emergency steps.
    void begin_emergency();  // mode, outage, what is known of the loss; suspends probes
    // A hung process can resume and acknowledge writes that are then lost. The replacement pod can be an empty master,
    // from which replicas that still follow its name would resync.
    void delete_old_pod();
    void detach_replicas();
    // A new master that asks for more replicas than are left would refuse every write.
    void lower_minimum();

    // After the switch.
    Condition sentinels_name(const std::string& node, bool all) const;
    void notify_sentinels(const std::string& suffix = {});
    void move_labels();
    void move_label(const MovedLabel& label, const std::string& id_suffix = {});
    // The closing steps of every planned switch: Sentinels and labels first, and only then the clients are closed.
    void redirect_clients();
    void confirm_redirection();
    void repoint_others();
    void await_others();
    void await_old();
    void probe_after();
    void annotate();
    void add_rewrite(std::string id, std::string why, const std::vector<SwitchNode>& replicas);
    void persist_promotion();  // a Sentinel does this itself when it promotes
    void persist();
    void finish();  // all that every engine does when the new master takes writes

    std::string second_probe() const;  // the key; empty if none is written to the new master

    const SwitchInput& input_;
    SwitchOptions options_;
    Plan plan_;

  private:
    // Marks the step as the start of the write outage. Its undo makes the old master accept writes again.
    void open_window(Step& step, bool paused) const;
    // Marks the steps from `first` on as sending new connections to a replica, and limits their time.
    void mark_rerouting(size_t first);
    void repoint_broken();
    Send repoint_before_close() const;
    std::vector<std::string> names_of_services() const;  // whose selectors move
};

}  // namespace redisctl::failover
