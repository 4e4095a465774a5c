#include "migrate/migrate.h"

#include "base/text.h"
#include "changes/plan/engines.h"
#include "changes/plan/journal.h"
#include "checks/check_names.h"
#include "checks/verdicts.h"
#include "fleet/relay_port.h"
#include "kube/reads.h"
#include "kube/request.h"
#include "kube/resource.h"
#include "migrate/checks.h"
#include "migrate/copying.h"
#include "migrate/history.h"
#include "migrate/inherited.h"
#include "migrate/joined_instance.h"
#include "migrate/lacking.h"
#include "migrate/led_systems.h"
#include "migrate/logins.h"
#include "migrate/move_plan.h"
#include "migrate/new_sentinels.h"
#include "migrate/places.h"
#include "migrate/plans.h"
#include "migrate/relay_ports.h"
#include "migrate/sentinel_clients.h"
#include "migrate/target_memory.h"
#include "migrate/translation.h"
#include "migrate/user_rules.h"
#include "migrate/watchers.h"
#include "observe/measurements.h"
#include "observe/observe.h"
#include "promotion/access_needed.h"
#include "promotion/await_sentinels.h"
#include "promotion/checks/restart_check.h"
#include "promotion/engine_choice.h"
#include "promotion/switch_options.h"
#include "promotion/switch_steps.h"
#include "runner/gitops_watch.h"
#include "session/identity.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <iterator>
#include <memory>
#include <utility>

namespace redisctl::migrate {

namespace {

using changes::Check;
using changes::Plan;

std::string name_of(Verb verb) {
    return std::array{start_command, switch_command, back_command, finish_command, cancel_command}.at(
        static_cast<size_t>(verb));
}

class Migration {
  public:
    Migration(Context& context, const Options& options, Verb verb, changes::ChangeObserver& observer)
        : context_(context), options_(options), verb_(verb), change_(context, name_of(verb), observer) {}

    Result<changes::Ended> run() {
        TRY_ASSIGN(const Places places, places_of(context_, options_.target));
        const observe::AccessNeeded needed = [&](const InstanceState& known) {
            std::vector<kube::Access> all = failover::access_needed(known, options_.of_switch);
            for (const kube::Service& service : known.movable_services)
                if (options_.of_switch.move_services)
                    all.push_back(kube::access_to("patch", kube::resource::services, known.ns, service.meta.name));
            std::ranges::move(access_to_led(known, options_.target.in_same_cluster()), std::back_inserter(all));
            return all;
        };
        TRY_ASSIGN(state_, observe::for_change(context_, needed));
        InstanceState& state = state_;
        change_.examined(state);
        const Result<Sides> sides = sides_of(state, places);
        if (!sides) return change_.refuse(sides.error());
        sides_ = *sides;
        history_ = history_of(context_, state, sides_);
        returned_ = history_.old_one_returned(state, sides_);
        mark_new_hosts(state, sides_,
                       history_.changes.empty() ? std::vector<std::string>() : history_.changes.front().plan.new_nodes);
        if (returned_ && verb_ != Verb::finish)
            return not_now(
                fmt::format(
                    "{} has taken over, but {} is a master again and is missing the writes made since the switch",
                    sides_.target, sides_.source),
                "finish");
        // While both nodes are masters, the observation cannot choose one, so set it explicitly.
        state.masters.current = returned_ ? sides_.target : sides_.master();
        TRY(observe::try_logins(context_.fleet(), state, Deadline::after(Millis(5'000))));
        if (verb_ == Verb::start) return start();
        if (verb_ == Verb::move) return move(Stage::follows, sides_.source, sides_.target);
        if (verb_ == Verb::back) return move(Stage::moved, sides_.target, sides_.source);
        return verb_ == Verb::finish ? finish() : cancel();
    }

    Hint cancel_hint() const { return sides_.line("cancel"); }

  private:
    Result<void> none_unfinished() {
        const InstanceState& state = state_;
        return changes::none_unfinished(context_.environment(), identify(context_, state));
    }

    // Refuses a command that does not apply to the migration's current stage.
    changes::OperationResult not_now(const std::string& message, const std::string& next) {
        return change_.refuse({ErrorCode::refused, message, {}, sides_.line(next), "MIGRATION_STAGE"});
    }

    Result<changes::Ended> start() {
        result_.to = sides_.source;
        result_.replica = sides_.target;
        if (sides_.stage == Stage::follows) return await_data(change_.nothing_to_do());
        if (sides_.stage == Stage::moved)
            return not_now(fmt::format("{} has already taken over from {}", sides_.target, sides_.source), "back");
        const InstanceState& state = state_;
        const bool translated = needs_translation(state, sides_);
        if ((options_.relayed && is_led(state, sides_.source)) ||
            ((options_.relayed || translated) && is_led(state, sides_.target)))
            return change_.refuse(
                {ErrorCode::refused, "an instance managed by an operator cannot be migrated through a relay",
                 "the operator makes all its nodes replicate from the other instance, but the relay serves only one "
                 "node",
                 options_.relayed
                     ? "allow direct connections between the two instances, and omit --link"
                     : "stop the clients that write, and restore a backup on the new instance: " + Hint("backup rdb"),
                 "LED"});
        const NodeState& target = *state.node(sides_.target);
        // A `migrate start` that was killed while it relayed the RDB leaves the target a replica.
        if (target.view->role != redis::Role::master)
            if (const Result<void> clear = none_unfinished(); !clear) return change_.refuse(clear.error());
        start_.masterauth_change = masterauth_change_for(target, target.admitted_by_master, login_at(sides_.target));
        start_.over_tls = has_tls(sides_.source);
        start_.other_password = other_password();
        start_.second_password = start_.other_password && knows_both_passwords();
        start_.copy_settings = options_.copy_settings;
        Result<Lacking> lacking = lacking_in(state, sides_.source, sides_.target);
        // The operator's probes log in as the user "pinger" (operator/redisfailover/service/generator.go).
        if (lacking && is_led(state, sides_.source)) std::erase(lacking->users, "pinger");
        UnknownRules rules;
        if (options_.copy_users) {
            if (!lacking) return change_.refuse(lacking.error());
            start_.users = std::exchange(lacking->users, {});
            TRY_ASSIGN(rules, try_user_rules(context_, node(sides_.source), node(sides_.target), start_.users));
            start_.dropped_rules = rules.dropped;
        }
        // The translation must live until the full resync ends.
        std::unique_ptr<Translation> translation;
        std::optional<Error> untranslated;
        if (options_.relayed) {
            TRY_ASSIGN(start_.relay_address, relay_address_for(node(sides_.target), fleet::relay_port_to_old));
        } else if (translated) {
            auto begun = Translation::start(context_, node(sides_.source), node(sides_.target), change_.is_dry_run());
            if (begun)
                start_.copied_through = (translation = std::move(*begun))->address();
            else
                untranslated = begun.error();
        }
        const InstanceState then = options_.copy_settings ? with_client_settings(state, sides_) : state;
        std::vector<Check> checks =
            start_checks({then, sides_, lacking, start_.masterauth_change, options_.replace_all,
                          translated ? &untranslated : nullptr, options_.relayed, start_.over_tls,
                          has_tls(sides_.target), rules.refused, options_.copy_settings});
        TRY_ASSIGN(const Routes routes, routes_to(node(sides_.target)));
        check_services(routes, flags_to(context_, state, node(sides_.target)), checks);
        check_target_memory(memory().budget(), then, sides_, checks);
        warn_of_denied_services(routes, state.kubernetes, checks);
        TRY(override_start_checks(checks, options_.of_switch.overrides));
        Plan plan = plan_start(state, sides_, start_);
        const int64_t keys = redis::count_keys(target.info);
        if (keys > 0)
            plan.notes.push_back(
                fmt::format("{} on {} will be deleted; this cannot be undone", counted(keys, "key"), sides_.target));
        TRY_ASSIGN(changes::Ended started,
                   run_plan(std::move(plan), std::move(checks), "the start", keys > 0 ? keys_go() : ""));
        if (started && translation && translation->error())
            started->report.errors.insert(started->report.errors.begin(), *translation->error());
        if (started && !started->report.steps.empty() && started->report.steps.back().id == "reached" &&
            started->report.steps.back().error)
            started->report.errors.front().hint =
                (start_.relay_address ? "the relay must be running: "
                                      : "if there is no network route, redisctl can relay the replication traffic: ") +
                sides_.line("relay");
        return await_data(std::move(started));
    }

    // The target is attached. Waits for its full resync, however long that takes.
    Result<changes::Ended> await_data(changes::Ended started) {
        using enum changes::Outcome;
        if (!started || change_.is_dry_run()) return started;
        changes::Report& report = started->report;
        const auto is_unsaved = [](const Error& error) { return error.reason == changes::not_saved_reason; };
        const bool is_only_unsaved = report.outcome == incomplete && std::ranges::all_of(report.errors, is_unsaved);
        if (report.outcome != done && report.outcome != noop && !is_only_unsaved) return started;
        const int64_t followers = is_led(state_, sides_.target) ? std::ssize(side_of(state_, sides_.target)) : 1;
        memory().budget().is_overridden = is_among(options_.of_switch.overrides, failover::check_names::maxmemory);
        const CopyRoute route{node(sides_.source), node(sides_.target), new_replicas(), followers,
                              Hint("replication-info", flags_to(context_, state_, node(sides_.target)))};
        const Result<Copy> copy = await_copy(context_, route, sides_, options_.copied_in, memory());
        if (!copy) {
            report.outcome = incomplete;
            report.errors.push_back(target_was_killed(context_, state_, sides_).value_or(copy.error()));
            return started;
        }
        started->achieved.push_back(*copy == Copy::complete ? sides_.target + " is fully synced"
                                                            : "the full resync continues");
        started->achieved.push_back("next: " + sides_.line(*copy == Copy::complete ? "switch" : "status"));
        return started;
    }

    // Leaves out one whose link was broken before the migration.
    std::vector<fleet::Node> new_replicas() const {
        std::vector<fleet::Node> replicas;
        for (const std::string& name : replicas_of(state_, sides_.target)) {
            const NodeState& replica = *state_.node(name);
            const bool was_broken = sides_.stage == Stage::apart && replica.view->link_up != true;
            if (replica.master_node == sides_.target && !was_broken) replicas.push_back(node(name));
        }
        return replicas;
    }

    changes::MemoryWatch& memory() {
        if (!memory_) memory_ = watch_target_memory(context_, state_, sides_);
        return *memory_;
    }

    // The hand-over of `migrate switch` and `migrate back`.
    Result<changes::Ended> move(Stage wanted, const std::string& from, const std::string& to) {
        result_.from = from;
        result_.to = to;
        if (sides_.stage == Stage::apart)
            return not_now(fmt::format("{} does not replicate from {}", to, from),
                           verb_ == Verb::back ? "status" : "start");
        if (sides_.stage != wanted) return change_.nothing_to_do();
        TRY_ASSIGN(const MoveInput input, move_input(from, to));
        InstanceState state = state_;
        leave_out_sentinels(state, [&](const fleet::Node& sentinel) {
            return input.old_ones_left_out || sentinel.of_other_system ||
                   has_sentinel(input.groups.new_ones, sentinel.name);
        });
        if (state.kubernetes) drop_reviews_of_unmoved_services(input.routes, state, state.kubernetes->reviews);
        const bool all_left_out = state.sentinels.empty() && !state_.sentinels.empty();
        const std::string way_out = input.back ? fmt::format("{} is missing data: keep using {}", to, from)
                                               : sides_.line("cancel") + "\n" + sides_.line("start");
        failover::SwitchOptions options = options_.of_switch;
        const bool ignores_new_sentinels = std::erase(options.overrides, new_sentinels_check) > 0;
        options.probe = options.probe && replicates_own_keys();
        if (model::watched_by_sentinels(state)) options.engine = failover::choose_migration_engine(state, to, options);
        TRY_ASSIGN(std::vector<Check> checks,
                   switch_checks(state, to, options, input.masterauth_change, way_out, input.target_flags));
        std::erase_if(checks, [&](const Check& check) {
            return (check.name == failover::check_names::sentinels &&
                    (all_left_out || (input.back && !input.groups.new_ones.empty()))) ||
                   (check.name == failover::check_names::tls_replication && input.relay_address);
        });
        if (!input.back) {
            check_way_back(state, sides_, checks);
            check_services(input.routes, input.target_flags, checks);
            TRY(add_sentinel_checks(input.groups, ignores_new_sentinels, checks));
        }
        // Behind NAT the master knows no usable address of its replica, so it could not replicate from it after the
        // switch.
        for (Check& check : checks)
            if (check.name == failover::check_names::target_announced && !input.relay_address && !input.back &&
                state.view_of(to)->link_up == true)
                check.hint = sides_.line("cancel") + "\n" + sides_.line("relay");
        if (!change_.is_dry_run()) {
            TRY_ASSIGN(const bool again, settling_.look_again(context_, checks, !history_.steps("forget").empty()));
            if (again) return run();
        }
        return run_plan(plan_move(state, history_, input, options), checks, "the switch");
    }

    Result<void> add_sentinel_checks(const SentinelGroups& groups, bool is_overridden, std::vector<Check>& checks) {
        // An operator makes its Sentinels monitor the master by itself.
        if (is_led(state_, sides_.target)) return {};
        TRY_ASSIGN(std::vector<Check> found, check_new_sentinels(context_, state_, groups.new_ones));
        if (is_overridden)
            TRY(failover::apply_overrides(found, {std::string(new_sentinels_check)}, {new_sentinels_check}));
        std::ranges::move(found, std::back_inserter(checks));
        return {};
    }

    Result<MoveInput> move_input(const std::string& from, const std::string& to) {
        const InstanceState& state = state_;
        MoveInput input;
        input.operation = change_.id();
        input.target = to;
        input.target_flags = flags_to(context_, state, node(to));
        input.back = verb_ == Verb::back;
        input.masterauth_change =
            masterauth_change_for(*state.node(from), state.node(to)->admits_master, login_at(from));
        input.other_password = other_password();
        const fleet::OtherSystem& other = context_.other_system();
        input.across = other.given() && !(context_.in_kubernetes() && other.in_same_cluster());
        input.groups = sentinel_groups_of(state, history_);
        // The ACL rule that blocks the operator would also block a promotion by Sentinel.
        const bool promotes = input.groups.old_ones.size() == 1 ||
                              options_.of_switch.engine == changes::engines::fenced ||
                              !failover::why_no_failover_command(state, to, options_.of_switch.overrides).empty();
        const bool promotes_led = promotes && is_led(state, sides_.target);
        input.old_ones_left_out = sides_.relay_address || is_led(state, sides_.source) || promotes_led;
        if (sides_.relay_address) {
            TRY_ASSIGN(input.relay_address,
                       relay_address_for(node(from), input.back ? fleet::relay_port_to_old : fleet::relay_port_to_new));
            if (input.back) input.groups.old_ones = sentinels_to_reset(state, history_, switch_command);
        }
        TRY_ASSIGN(input.routes, routes_to(node(to)));
        if (input.back)
            input.next = {"to try again: " + sides_.line("switch"),
                          "to cancel the migration: " + sides_.line("cancel")};
        else
            input.next = {"to switch back: " + sides_.line("back"),
                          "when all clients have moved: " + sides_.line("finish")};
        // The Sentinels' settings are in the journal of `migrate start`, which is on another machine.
        if (!input.back && !is_led(state, to) && input.groups.new_ones.empty() &&
            std::ranges::any_of(state.sentinels, &fleet::Node::of_other_system))
            input.next.push_back("the new instance's Sentinels are not monitoring the master yet: " +
                                 Hint("sentinel sync", input.target_flags));
        return input;
    }

    Result<Routes> routes_to(const fleet::Node& to) {
        const bool moves = options_.of_switch.move_services;
        kube::Labels labels;
        if (!state_.movable_services.empty()) {
            kube::Client& client = *context_.client();
            const Deadline deadline = Deadline::after(Millis(10'000));
            TRY_ASSIGN(const kube::Pod pod,
                       kube::await(client, kube::read_pod(client, to.ns, to.pod, deadline), deadline));
            labels = pod.meta.labels;
        }
        if (verb_ == Verb::back) return moves ? routes_back(state_, labels) : Routes();
        return routes_there(state_, to, labels, moves ? obstacle_for_clients() : "--keep-services is set");
    }

    // Why the old instance's clients could not use the new one as they are; empty if they can.
    std::string obstacle_for_clients() const {
        if (other_password()) return "the new instance has a different password";
        const bool has_certificates = has_tls(sides_.source) || has_tls(sides_.target);
        return has_certificates ? "clients may not accept the new instance's certificate" : "";
    }

    Result<changes::Ended> finish() {
        if (sides_.stage == Stage::follows)
            return not_now(fmt::format("{} is still the master", sides_.source), "switch");
        if (sides_.stage == Stage::apart && !returned_) return nothing_to_end();
        const SentinelGroups groups = sentinel_groups_of(state_, history_);
        std::vector<std::string> overrides = options_.of_switch.overrides;
        const bool ignores_new_sentinels = std::erase(overrides, new_sentinels_check) > 0;
        TRY_ASSIGN(std::vector<Check> checks, check_sentinel_clients(context_, state_, groups.old_ones, overrides));
        TRY(add_sentinel_checks(groups, ignores_new_sentinels, checks));
        Plan plan = plan_finish(state_, sides_, history_, own_logins());
        // An operator keeps its nodes detached.
        if (!is_led(state_, sides_.source))
            failover::add_restart_check(state_, failover::unsaved_role_risk(state_, {sides_.source}), plan);
        for (const kube::Service& service : state_.movable_services)
            if (service.meta.annotations.contains(migrated_annotation))
                plan.notes.push_back(fmt::format(
                    "Service {} leads to the new master, but is deleted with the old release: move its clients first",
                    service.meta.name));
        return run_plan(
            std::move(plan), std::move(checks), finish_command,
            returned_ ? fmt::format("Writes that {} accepted since its restart will not be migrated. ", sides_.source)
                      : "");
    }

    Result<changes::Ended> cancel() {
        if (sides_.stage == Stage::moved)
            return not_now(fmt::format("{} is already the master", sides_.target), "back");
        const bool let_go = is_let_go(state_, sides_.source);
        if (sides_.stage == Stage::apart && (history_.changes.empty() || let_go)) return nothing_to_end();
        Plan plan = plan_cancel(state_, sides_, history_, own_logins());
        // Cancelling also cleans up after a killed `migrate start`, as abort would. The target may still replicate from
        // that run's relay address.
        for (const changes::Recorded& start : history_.changes) {
            if (start.plan.command != start_command || !changes::is_left(start)) continue;
            superseded_.push_back(start);
            for (const auto& [node, addresses] : start.plan.addresses)
                plan.addresses[node].insert(plan.addresses[node].end(), addresses.begin(), addresses.end());
        }
        // Cancelling empties a replica. Without a recorded start, that replica may belong to the old instance, so warn
        // first.
        const bool started = std::ranges::any_of(
            history_.changes, [](const changes::Recorded& change) { return change.plan.command == start_command; });
        return run_plan(std::move(plan), {}, "the cancellation", started ? "" : keys_go());
    }

    // The instances are not linked. That can also be the result of a killed change, so check for one.
    changes::OperationResult nothing_to_end() {
        const Result<void> clear = none_unfinished();
        return clear ? change_.nothing_to_do() : change_.refuse(clear.error());
    }

    std::string keys_go() const { return fmt::format("The keys on {} will be deleted. ", sides_.target); }

    // `warning` describes the data loss. If it is set, the user must confirm with the instance's name.
    Result<changes::Ended> run_plan(Plan plan, std::vector<Check> checks, std::string_view what,
                                    std::string warning = {}) {
        plan.checks.insert_range(plan.checks.begin(), std::move(checks));
        plan.other = context_.other_system();
        plan.new_nodes = side_of(state_, sides_.target);
        std::ranges::sort(plan.sentinels);
        plan.sentinels.erase(std::unique(plan.sentinels.begin(), plan.sentinels.end()), plan.sentinels.end());
        // On plain hosts, Sentinels that monitor nothing cannot be discovered, so add them by name.
        InstanceState state = state_;
        for (const std::string& name : plan.sentinels) {
            if (state.sentinel(name) != nullptr) continue;
            TRY_ASSIGN(const net::HostPort address, net::parse_host_port(name, 26379));
            state.add_sentinel(fleet::host_node(address, fleet::NodeKind::sentinel));
            if (!plan.other.hosts.empty()) plan.other.sentinels.push_back(name);
        }
        change_.examined(state);
        return change_.run(std::move(plan), {.what = std::string(what),
                                             .consent = {std::move(warning)},
                                             .writes_lock_key = replicates_own_keys(),
                                             .supersedes = std::move(superseded_),
                                             .overrides = &options_.of_switch.overrides});
    }

    // Probe and lock keys have an expiry. If the old master drops one, the data check refuses the next switch.
    bool replicates_own_keys() const {
        return !failover::drops_expiring_keys(state_.view_of(sides_.source)->version,
                                              state_.view_of(sides_.target)->version);
    }

    const fleet::Node& node(const std::string& name) const { return node_named(state_, name); }

    bool has_tls(const std::string& name) const { return context_.tls(node(name)).has_value(); }

    std::optional<redis::Login> login_at(const std::string& name) const {
        return context_.login(node(name)).value_or(std::nullopt);
    }

    bool other_password() const {
        const auto source = login_at(sides_.source), target = login_at(sides_.target);
        return source.has_value() != target.has_value() || (source && !(source->password == target->password));
    }

    // A pod's spec names its password. A password from a flag may be that of another user.
    bool knows_both_passwords() const {
        const bool by_flag = context_.in_kubernetes() && context_.globals().redis.given();
        return !node(sides_.target).pod.empty() && !by_flag && login_at(sides_.source) && login_at(sides_.target);
    }

    std::vector<changes::LogInAs> own_logins() const {
        const InstanceState& state = state_;
        std::vector<changes::LogInAs> logins;
        for (const auto& [top, other] : {std::pair{sides_.source, sides_.target}, {sides_.target, sides_.source}})
            for (const std::string& name : side_of(state, top))
                if (auto login = restoring_login(*state.node(name), name, login_at(top), login_at(other)))
                    logins.push_back(std::move(*login));
        return logins;
    }

    Context& context_;
    const Options& options_;
    Verb verb_;
    changes::Change change_;
    InstanceState state_;
    Sides sides_;
    History history_;
    bool returned_ = false;  // History::old_one_returned
    StartOptions start_;
    std::optional<changes::MemoryWatch> memory_;
    std::vector<changes::Recorded> superseded_;
    Settling settling_;
    changes::OperationResult& result_ = change_.result();
};

}  // namespace

Result<changes::Ended> migrate(Context& context, const Options& options, Verb verb, changes::ChangeObserver& observer) {
    Migration migration(context, options, verb, observer);
    TRY_ASSIGN(changes::Ended ended, migration.run());
    if (ended && verb == Verb::start) {
        changes::PartObserver without_prompts(observer);
        const auto cancel = [&] { return Migration(context, options, Verb::cancel, without_prompts).run(); };
        TRY(cancel_if_out_of_memory(*ended, cancel, migration.cancel_hint(), observer));
    }
    if (!ended || !changes::was_planned_switch_reset(*ended)) return ended;
    // The Service leads to the old instance again, which refuses writes as a replica.
    changes::PartObserver without_prompts(observer);
    TRY(changes::record_switch_back(Migration(context, options, Verb::back, without_prompts).run(), observer, *ended));
    return ended;
}

}  // namespace redisctl::migrate
