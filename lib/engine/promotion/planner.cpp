#include "promotion/planner.h"

#include "changes/plan/engines.h"
#include "changes/plan/steps.h"
#include "model/addresses.h"
#include "promotion/switch_steps.h"
#include "redis/node_view.h"

#include <fmt/core.h>

#include <algorithm>

namespace redisctl::failover {

namespace {

// A Sentinel considers a master down that has called itself a replica for down-after-milliseconds and two INFO periods
// (redis src/sentinel.c sentinelCheckSubjectivelyDown).
constexpr int64_t two_info_periods_ms = 20'000;

class Planner : SwitchSteps {
  public:
    Planner(const SwitchInput& input, const SwitchOptions& options) : SwitchSteps(input, options) {}

    // The default sequence. With Sentinels the engine is called sentinel-ahead.
    Plan failover_command() {
        const bool watched = input_.watch.has_value();
        plan_.engine = watched ? engines::sentinel_ahead : engines::failover_command;
        const bool settles_in_pause = routes_after_promotion() && !services_that_lead().empty();
        const int64_t settle_ms = settles_in_pause ? options_.settle.count() : 0;
        const int64_t nearby_ms = (watched ? 100 : 0) + settle_ms + 2 * input_.proxy_interval_ms;
        expect_outage("writes are paused",
                      nearby_ms == 0 ? "a few milliseconds" : fmt::format("up to about {} ms", nearby_ms),
                      watched ? 5 : 3,
                      watched ? ", then all clients reconnect to the new master, including those that use Sentinels"
                              : ", then clients reconnect to the new master");
        if (watched)
            plan_.notes.push_back(
                fmt::format("if redisctl is killed after the hand-over step, its watchdog process finishes the "
                            "failover; without the watchdog, the Sentinels would promote another node {} s later",
                            (input_.watch->down_after_ms + two_info_periods_ms) / 1'000));
        ready_to_follow();
        probe_before();
        try_hello();
        known_as_replica();
        route_ahead();
        last_look().already = {HandsOver{input_.old.name, true}};
        hand_over();
        redirect_clients();
        persist_promotion();
        finish();
        return std::move(plan_);
    }

    Plan fenced() {
        plan_.engine = engines::fenced;
        expect_outage("writes are refused", "a few milliseconds", 15,
                      " (NOREPLICAS, then READONLY), then clients reconnect to the new master");
        const Condition detached = FollowsAddress{input_.old.name, redis::parking_host, redis::parking_port};
        ready_to_follow();
        probe_before();
        route_ahead();
        last_look().already = {detached};
        fence(fenced_engine_pauses());
        detach_old_master();
        Step& promotion = add_promotion(plan_, input_.target, second_probe());
        promotion.before.insert(promotion.before.begin(), detached);
        demote();
        redirect_clients();
        persist_promotion();
        finish();
        return std::move(plan_);
    }

    Plan emergency() {
        plan_.engine = engines::emergency;
        begin_emergency();
        if (target_follows_moved_service()) detach_replicas();
        // A stock chart's next pod starts as a master, and must get no client. On a hardened release the Service
        // decides who starts as the master, so a deletion that stalls must not leave it on a replica.
        if (input_.is_hardened) {
            delete_old_pod();
            route_services();
        } else {
            route_services();
            delete_old_pod();
        }
        add_promotion(plan_, input_.target, second_probe());
        persist_promotion();
        move_labels();
        lower_minimum();
        // A repointed replica becomes eligible, so Sentinels that still monitor the old master would promote it.
        name_to_sentinels();
        repoint_others();
        add_script_updates(plan_, input_.scripts);
        await_others();
        await_old();
        probe_after();
        // The proxies learn it while the new master takes writes already: there is no old one to keep clients from.
        await_endpoints(0);
        add_misrouted_clients(plan_, input_.misrouted);
        annotate();
        persist();
        return std::move(plan_);
    }

  private:
    // Such a target would connect to itself, which blocks a TLS server. Its start hook could also promote it too early.
    bool target_follows_moved_service() const {
        const std::string& host = input_.target.followed_host;
        return std::ranges::count(input_.services, model::first_dns_label(host), &MovedService::name) > 0;
    }

    // A hello in the current epoch changes nothing, and fails before any change if a Sentinel has become unreachable.
    void try_hello() {
        if (!input_.watch) return;
        const SentinelWatch& watch = *input_.watch;
        NotifySentinels current{watch.words, watch.master, input_.old.name,     watch.epoch,
                                true,        2'000,        input_.old.addresses};
        for (NotifySentinels::Hello& word : current.words) {
            word.host = word.by_id.empty() ? "" : word.from_host;
            word.port = word.from_port;
            current.addresses.push_back(fmt::format("{}:{}", word.from_host, word.from_port));
        }
        add_step(plan_, "sentinels-listen",
                 "Check that each Sentinel accepts messages from redisctl, by sending it a hello message that changes "
                 "nothing.",
                 "", std::move(current))
            .already = {RoleIs{input_.target.name, "master"}};
    }

    void name_to_sentinels() {
        if (!input_.watch) return;
        const NotifySentinels all = sentinel_notice(*input_.watch, input_.target);
        for (const NotifySentinels::Hello& word : all.words) {
            NotifySentinels one = all;
            one.words = {word};
            one.all = true;
            add_step(plan_, "name-to-" + word.sentinel,
                     fmt::format(
                         "Notify Sentinel {} that {} is the master; the Sentinel keeps its settings and credentials.",
                         word.sentinel, input_.target.name),
                     word.sentinel, std::move(one));
        }
    }
};

}  // namespace

Plan plan_failover_command(const SwitchInput& input, const SwitchOptions& options) {
    return Planner(input, options).failover_command();
}

Plan plan_fenced(const SwitchInput& input, const SwitchOptions& options) {
    return Planner(input, options).fenced();
}

Plan plan_emergency(const SwitchInput& input, const SwitchOptions& options) {
    return Planner(input, options).emergency();
}

}  // namespace redisctl::failover
