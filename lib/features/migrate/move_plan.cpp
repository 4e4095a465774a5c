#include "migrate/move_plan.h"

#include "changes/plan/engines.h"
#include "changes/plan/steps.h"
#include "migrate/checks.h"
#include "migrate/led_systems.h"
#include "migrate/temporary_settings.h"
#include "promotion/engine_choice.h"
#include "promotion/master_address.h"
#include "promotion/planner.h"
#include "promotion/switch_input.h"

#include <fmt/core.h>

#include <algorithm>
#include <iterator>
#include <utility>

namespace redisctl::migrate {

using namespace failover;

namespace {

class MovePlanner {
  public:
    MovePlanner(const InstanceState& state, const History& history, const MoveInput& input,
                const SwitchOptions& options)
        : state_(state),
          history_(history),
          input_(input),
          options_(options),
          from_(state.masters.current),
          to_(input.target),
          left_(state, from_),
          entered_(state, to_) {}

    Plan plan() {
        plan_ = plain_switch();
        insert(plan_.steps.begin(), preparing());
        insert(std::ranges::find_if(plan_.steps, &Step::opens_window), holding_operators());
        Plan leading = leading_clients();
        // Clients must not be closed before these steps have redirected them.
        for (Step& one : plan_.steps)
            if (auto* over = std::get_if<HandOver>(&one.action); over && !leading.steps.empty()) over->pause_ms = 0;
        insert(step("move-clients"), std::move(leading));
        insert(step("persist"), settling());
        if (input_.back) add_rejoining_services(plan_, state_, input_.routes, history_);
        if (const auto follows = step("old-follows"); follows != plan_.steps.end())
            for (const std::string& sentence : input_.next)
                follows->achieved += (follows->achieved.empty() ? "" : "\n") + sentence;
        for (const auto& [service, why] : input_.routes.unmoved) {
            plan_.unmoved_services.push_back(service);
            plan_.expected_outage +=
                fmt::format("; writes through Service {} fail until its clients have the new address", service);
        }
        return std::move(plan_);
    }

  private:
    using Place = std::vector<Step>::iterator;

    Place step(const char* id) { return std::ranges::find(plan_.steps, id, &Step::id); }

    void insert(Place before, Plan part) {
        plan_.steps.insert(before, std::make_move_iterator(part.steps.begin()),
                           std::make_move_iterator(part.steps.end()));
        std::ranges::move(part.sentinels, std::back_inserter(plan_.sentinels));
    }

    // Under an operator, use the IP: its Sentinels do not resolve host names, and it identifies its master by IP.
    net::HostPort new_address() const {
        if (input_.relay_address) return *input_.relay_address;
        const bool by_ip = (is_led(state_, from_) || is_led(state_, to_)) && !node_named(state_, to_).pod.empty();
        return by_ip ? node_named(state_, to_).address : address_to_follow(state_, to_).direct;
    }

    // Whether the switch attaches this replica to the target. Each instance normally keeps its replicas chained to its
    // own former master. The target's replicas move if they replicate directly from the current master, as Sentinels
    // may have arranged or an operator may at any time. So do all plain hosts that Sentinels would move anyway.
    bool goes_along(const std::string& node, bool watched) const {
        const bool belongs = node_named(state_, node).of_other_system == node_named(state_, to_).of_other_system ||
                             (watched && state_.other_system.empty());
        return belongs && (state_.nodes[*state_.index_of(node)].master_node == from_ || is_led(state_, node));
    }

    SwitchInput switch_input() const {
        SwitchInput participants = switch_input_for(state_, to_);
        participants.command = input_.back ? back_command : switch_command;
        participants.operation = input_.operation;
        std::erase_if(participants.others,
                      [&](const SwitchNode& one) { return !goes_along(one.name, participants.watch.has_value()); });
        // A pod's configuration file is regenerated at each start.
        for (SwitchNode& other : participants.others) other.has_config_file &= other.pod.empty();
        for (SwitchNode* node : {&participants.old, &participants.target}) node->has_config_file &= node->pod.empty();
        // With Sentinels, keep the address that they send to all replicas. A replica that is given two addresses loses
        // the state needed for a partial resync.
        if (input_.relay_address || ((input_.across || !participants.target.pod.empty()) && !participants.watch)) {
            const net::HostPort address = new_address();
            participants.target.host = address.host, participants.target.port = address.port;
            participants.target.addresses.push_back(net::to_string(address));
        }
        participants.services = input_.routes.ahead;
        participants.home.clear();
        participants.is_migration = true;
        participants.notes.insert(participants.notes.end(), input_.routes.notes.begin(), input_.routes.notes.end());
        participants.notes.push_back(fmt::format("after the switch, {} must connect to {}{}: {}",
                                                 participants.services.empty() ? "clients" : "all other clients", to_,
                                                 input_.other_password ? ", using its password" : "",
                                                 Hint("uri", input_.target_flags)));
        if (!input_.back && groups_meet())
            participants.notes.emplace_back(
                "the Sentinels of both instances will monitor the same master and may not reach a majority: finish the "
                "migration soon");
        return participants;
    }

    bool groups_meet() const {
        return !input_.relay_address && !input_.groups.old_ones.empty() && !input_.groups.new_ones.empty();
    }

    std::string why_no_failover(const SwitchInput& participants) const {
        if (input_.relay_address) return "the servers cannot reach each other";
        // FAILOVER connects to the address that the master lists, which may be a NAT address or a name from another
        // cluster.
        if (input_.across && participants.target.listed_host != participants.target.host)
            return fmt::format("{} lists {} under the address {}, which may not be reachable", from_, to_,
                               participants.target.listed_host);
        return why_no_failover_command(state_, to_, options_.overrides);
    }

    Plan plain_switch() const {
        SwitchInput participants = switch_input();
        const std::string why_not = why_no_failover(participants);
        if (!why_not.empty()) participants.notes.push_back("FAILOVER is not used: " + why_not);
        if (participants.watch)
            return options_.engine == changes::engines::sentinel_ahead ? plan_failover_command(participants, options_)
                                                                       : plan_sentinel(participants, options_);
        const bool fenced = options_.engine == changes::engines::fenced || !why_not.empty();
        return fenced ? plan_fenced(participants, options_) : plan_failover_command(participants, options_);
    }

    Plan preparing() const {
        Plan part;
        if (input_.back)
            add_unwatching(part, input_.groups.new_ones);
        else if (input_.relay_address)
            add_unwatching(part, input_.groups.old_ones);
        add_masterauth_change(part, input_.masterauth_change, from_, to_);
        for (const std::string& top : {from_, to_})
            if (input_.other_password && is_led(state_, top))
                add_followers_login(part, replicas_of(state_, top), to_, from_);
        if (input_.relay_address) add_replication_tls(part, state_, from_, false);
        if (refused_commands(state_.node(from_)->info).value_or(0) != 0)
            add_step(
                part, "count-anew",
                fmt::format("Reset the statistics of {}, to count the commands that it rejects from now on.", from_),
                from_, send_to(from_, {{"CONFIG", "RESETSTAT"}}));
        if (input_.back) return part;
        add_leaving_services(part, state_, input_.routes);
        add_own_selectors(part, input_.routes);
        return part;
    }

    Plan holding_operators() const {
        Plan part;
        left_.hold_off_all(part);
        entered_.hold_off_master(part);
        return part;
    }

    // The steps that redirect Sentinels and Services, before clients are disconnected and rediscover the master.
    Plan leading_clients() const {
        Plan part;
        if (input_.old_ones_left_out && !input_.relay_address) {
            std::vector<Monitor> moved = input_.groups.old_ones;
            for (Monitor& one : moved) {
                const net::HostPort address = new_address();
                one.forget = {one.master};
                one.host = address.host, one.port = address.port, one.auth_of = to_;
            }
            add_watching(part, moved);
        }
        if (!input_.back)
            add_watching(part, input_.groups.new_ones);
        else if (input_.relay_address)
            add_watching(part, input_.groups.old_ones);
        for (const MovedService& service : input_.routes.behind) add_route(part, service, to_);
        return part;
    }

    Plan settling() const {
        Plan part;
        entered_.set_free(part);
        entered_.let_in(part);
        left_.lead(part, new_address(), to_);
        left_.let_in(part);
        if (!input_.back) left_.lead_sentinels(part, new_address());
        (input_.back ? entered_ : left_).await_sentinels(part, input_.groups.old_ones, new_address());
        add_own_settings(part, state_, history_, to_);
        const bool watched = !input_.groups.old_ones.empty() || (!input_.back && !input_.groups.new_ones.empty());
        if (watched && !input_.relay_address) add_barring(part, state_, from_);
        if (!input_.back) return part;
        // An operator resets its Sentinels at each reconciliation while they list too many peers.
        if (groups_meet() && !is_led(state_, to_))
            add_forgetting(part, input_.groups.old_ones, "the new instance's Sentinels", {});
        if (options_.move_services) add_no_own_selectors(part, state_);
        return part;
    }

    const InstanceState& state_;
    const History& history_;
    const MoveInput& input_;
    const SwitchOptions& options_;
    const std::string &from_, &to_;
    const OperatorSteps left_, entered_;
    Plan plan_;
};

}  // namespace

Plan plan_move(const InstanceState& state, const History& history, const MoveInput& input,
               const SwitchOptions& options) {
    return MovePlanner(state, history, input, options).plan();
}

}  // namespace redisctl::migrate
