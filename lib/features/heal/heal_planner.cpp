#include "heal/heal_planner.h"

#include "base/sealed_name.h"
#include "changes/executor/sync/sync_watch.h"
#include "changes/plan/steps.h"
#include "fleet/grouping.h"
#include "heal/loss_estimate.h"
#include "model/home.h"
#include "model/replication.h"
#include "model/role_labels.h"
#include "model/self_fence.h"
#include "model/services.h"
#include "model/system_traits.h"
#include "promotion/election.h"
#include "promotion/login_steps.h"
#include "promotion/master_address.h"
#include "promotion/planner.h"
#include "promotion/postponed_saves.h"
#include "promotion/promotion_record_steps.h"
#include "promotion/restart_protection.h"
#include "promotion/save_steps.h"
#include "promotion/script_steps.h"
#include "promotion/switch_input.h"
#include "promotion/switch_steps.h"
#include "redis/history.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

namespace redisctl::heal {

namespace {

constexpr const char* fence_setting = "min-replicas-to-write";
constexpr Millis loser_pause{60'000};  // long enough to save a loser's divergent writes

class HealPlanner {
  public:
    HealPlanner(const InstanceState& state, const Diagnosis& diagnosis, const HealOptions& options)
        : state_(state),
          diagnosis_(diagnosis),
          options_(options),
          plan_(begin_plan(state, "heal", diagnosis.survivor)) {
        plan_.checks = diagnosis.checks;
        plan_.unshared = diagnosis.lost_writes;
        for (size_t i = 0; i < state.nodes.size(); i++) nodes_.emplace(state.nodes[i].name, switch_node_for(state, i));
        plan_.notes = diagnosis.problems;
        if (!diagnosis.why.empty())
            plan_.notes.push_back(
                fmt::format("{} {} the master: {}", plan_.to, diagnosis.promote ? "becomes" : "stays", diagnosis.why));
        plan_.notes.insert(plan_.notes.end(), diagnosis.notes.begin(), diagnosis.notes.end());
    }

    Plan plan() {
        plan_.candidates = master_histories(state_, diagnosis_);
        // Without a survivor the loss is undetermined, so the plan shows only the histories.
        if (plan_.to.empty()) return std::move(plan_);
        estimate_loss(plan_);
        note_own_resyncs();
        master_ = address_to_follow(state_, plan_.to).direct;
        plan_.baseline.replid = state_.view_of(plan_.to)->replid;
        const ScriptPatches scripts = script_patches(state_, plan_.to);
        stop_replication();
        choose_early_followers();
        if (is_survivor_at_risk()) secure_survivor();
        add_probe_suspension(plan_, scripts);
        route_services();
        enable_tls_replication();
        if (!is_survivor_at_risk()) fence();
        // Some would copy the replica that they follow while it is saved.
        if (!repointed_early_.empty()) add_repointing("repoint-replicas", repointed_early_);
        stop_local_writes();
        save();
        demote();
        move_labels();
        kill_clients();
        repoint();
        correct_masterauth();
        restore_settings();
        add_script_updates(plan_, scripts);
        // The kube-proxy of a worker that was cut off can still route to a demoted master that no Service selects.
        const bool has_master_service = !model::master_services(state_).empty();
        add_misrouted_clients(plan_, model::replicas_behind_master_services(state_),
                              has_master_service ? diagnosis_.losers : std::vector<std::string>());
        move_clients_early(state_, plan_);
        await_links();
        probe();
        annotate_drift();
        persist();
        follow_service();
        if (options_.postpones_saves) postpone_saves(plan_, options_.saved);
        add_replication_logins(state_, plan_);
        const bool is_part = options_.is_part;
        add_restart_protection(state_, {.may_replace_pod = !is_part, .returns_home = is_part}, plan_);
        add_promotion_record(state_, plan_);
        return std::move(plan_);
    }

  private:
    Words follow() const { return replicaof(master_.host, master_.port); }

    void follow_service() {
        if (plan_.steps.empty() || !options_.follows_service) return;
        std::vector<std::string> replicas;
        for (const NodeState& node : state_.nodes)
            if (node.view && node.name != plan_.to) replicas.push_back(node.name);
        add_service_following(state_, replicas, plan_);
    }

    // The repair does not cause these resyncs, so they need no consent. But its result cannot claim that nothing is
    // lost.
    void note_own_resyncs() {
        for (const DivergentWrites& one : diagnosis_.left_to_resync) {
            plan_.unshared.push_back(one);
            plan_.notes.push_back(fmt::format("{} resyncs from {} by itself, and its data is not saved; to save it: {}",
                                              one.node, plan_.to, Hint::again("--keep", plan_.to)));
        }
    }

    // A replica copies its master at any moment, and Sentinels demote a master that they do not report.
    bool is_survivor_at_risk() const { return diagnosis_.promote || diagnosis_.notify_sentinels; }

    void secure_survivor() {
        fence();
        if (const std::string& master = diagnosis_.handed_over_by; !master.empty())
            add_step(plan_, "catch-up", fmt::format("Wait until {} has every write of {}.", plan_.to, master), plan_.to,
                     CatchUp{.master = master, .replica = plan_.to, .once = true});
        if (diagnosis_.promote) add_promotion(plan_, nodes_.at(plan_.to), "");
        notify_sentinels();
    }

    void stop_replication() {
        for (const std::string& name : diagnosis_.misdirected)
            if (diagnosis_.has_lost_writes(name)) saved_replicas_.push_back(name);
        for (const std::string& name : replicas_to_stop(state_, plan_.to, saved_replicas_))
            (diagnosis_.has_lost_writes(name) ? stopped_ : repointed_early_).push_back(name);
        if (!stopped_.empty()) plan_.steps.push_back(stop_replication_step(state_, stopped_));
    }

    // Replicas that need no save are attached before the saves, so that the promoted node's new writes have a copy.
    void choose_early_followers() {
        const bool has_saves = !saved_replicas_.empty() || !diagnosis_.losers.empty();
        if (!diagnosis_.promote || !has_saves) return;
        for (const std::string& name : diagnosis_.misdirected)
            if (!diagnosis_.has_lost_writes(name) && std::ranges::count(repointed_early_, name) == 0)
                repointed_early_.push_back(name);
    }

    // The replica as stop_replication() leaves it, which is what the undo of a later step must restore.
    redis::NodeView view_after_stop(const std::string& name) const {
        redis::NodeView view = *state_.view_of(name);
        if (std::ranges::count(stopped_, name) == 0) return view;
        view.master_host = redis::parking_host;
        view.master_port = redis::parking_port;
        return view;
    }

    void enable_tls_replication() {
        for (const std::string& name : followers_without_tls(state_, diagnosis_))
            add_enable_setting(plan_, "replicate-over-tls-" + name,
                               fmt::format("Enable TLS replication on {}, as on the other nodes.", name), name,
                               replicate_over_tls);
    }

    // Route the Services to the survivor first, so that clients have moved before the losers are fenced.
    void route_services() {
        const std::string& pod = nodes_.at(plan_.to).pod;
        if (pod.empty()) return;
        const kube::Labels& labels = state_.node(plan_.to)->labels;
        std::vector<std::string> moved;
        for (const MovedService& service : services_to_move(state_, pod, plan_.notes)) {
            const auto is_wrong_target = [&](const auto& entry) {
                const SwitchNode& node = entry.second;
                return node.name != plan_.to && !node.pod.empty() && node.pod != pod && leads_to(service, node);
            };
            const bool selects_master = fleet::selects({service.from.begin(), service.from.end()}, labels);
            if (selects_master && std::ranges::none_of(nodes_, is_wrong_target)) continue;
            moved.push_back(service.name);
            add_route(plan_, service, plan_.to);
        }
        for (const std::string& service : model::services_with_stale_endpoints(state_)) {
            const bool selects_master = fleet::selects(model::service_named(state_, service)->selector, labels);
            if (selects_master && std::ranges::count(moved, service) == 0) moved.push_back(service);
        }
        for (const std::string& service : moved) add_endpoints(plan_, service, pod, 0);
    }

    // True if the selector names the node's pod, or the endpoints include the node but not the survivor.
    bool leads_to(const MovedService& service, const SwitchNode& node) const {
        if (std::ranges::any_of(service.from, [&](const auto& pair) { return pair.second == node.pod; })) return true;
        return std::ranges::any_of(state_.routes, [&](const ServiceState& one) {
            return one.name == service.name && std::ranges::count(one.ready, node.name) > 0 &&
                   std::ranges::count(one.ready, plan_.to) == 0;
        });
    }

    // The min-replicas-to-write to restore: the value before a leftover fence, or else the current one.
    std::string minimum_of(const std::string& node) const {
        for (const Leftover& leftover : diagnosis_.leftovers)
            if (leftover.node == node && leftover.name == fence_setting) return leftover.back;
        return nodes_.at(node).min_replicas;
    }

    // In these versions scripts can write through the fence, but a pause holds them back.
    static bool needs_pause(const SwitchNode& node) {
        return model::writes_pass_fence(node.version) && model::at_least(node.version, "6.2") == true;
    }

    // The caller sets the action.
    Step& add_step_on(const std::vector<std::string>& nodes, std::string id, std::string why) {
        return add_step(plan_, std::move(id), std::move(why), nodes.size() == 1 ? nodes.front() : "", Wait{});
    }

    void fence() {
        if (diagnosis_.losers.empty()) return;
        Send send, back;
        Step& step = add_step_on(diagnosis_.losers, "fence",
                                 fmt::format("Block all writes on {}, so that no write is missing from the saved data.",
                                             fmt::join(diagnosis_.losers, ", ")));
        for (const std::string& loser : diagnosis_.losers) {
            const SwitchNode& node = nodes_.at(loser);
            std::vector<Words> commands = changes::fence(node), release = unfence(node);
            if (needs_pause(node)) {
                commands.push_back(pause_writes(loser_pause));
                release.push_back({"CLIENT", "UNPAUSE"});
            } else if (model::writes_pass_fence(node.version)) {
                plan_.notes.push_back(
                    fmt::format("in Redis {}, scripts (EVAL) can still write while writes are blocked. Their writes to "
                                "{} during the save are lost, so stop clients that use scripts first",
                                node.version, loser));
            }
            send.to.push_back({loser, std::move(commands)});
            back.to.push_back({loser, std::move(release)});
            step.before.push_back(SameProcess{loser, node.run_id});
            step.before.push_back(RoleIs{loser, "master"});
            step.after.push_back(WritesRefused{loser});
            step.undone.push_back(SettingIs{loser, fence_setting, node.min_replicas});
        }
        step.before.push_back(SameProcess{plan_.to, nodes_.at(plan_.to).run_id});
        step.before.push_back(RoleIs{plan_.to, diagnosis_.promote ? "replica" : "master"});
        step.action = std::move(send);
        step.undo = {std::move(back)};
    }

    // A later repair of the link would erase what such a replica accepts after its save.
    void stop_local_writes() {
        for (const std::string& name : diagnosis_.stay_disconnected) {
            if (state_.view_of(name)->read_only != false) continue;
            add_enable_setting(plan_, "read-only-" + name,
                               fmt::format("Make {} read-only, so that its saved data stays complete.", name), name,
                               "replica-read-only")
                .achieved = fmt::format("{} is read-only now; if it should not be, repair its link, and run: {}", name,
                                        Hint("config set", "replica-read-only", "no", "--node", name));
        }
    }

    // Saves the divergent writes of the losers and of the misdirected replicas.
    void save() {
        for (const std::string& loser : diagnosis_.losers) {
            SaveDivergentWrites action = save_action(loser);
            // The promotion can push the common history out of the survivor's INFO.
            const redis::Divergence parted = redis::compare(*state_.view_of(loser), *state_.view_of(plan_.to));
            if (diagnosis_.promote && parted.only_first) action.shared = parted.shared;
            Step& step = add_save_step(plan_, action);
            step.already = {Follows{loser, plan_.to, false}};
            if (action.all)
                step.why = fmt::format(
                    "Save all data on {0} as an RDB, because {0} has writes that are missing on {1}.", loser, plan_.to);
        }
        for (const std::string& name : saved_replicas_) {
            const size_t first = plan_.steps.size();
            add_saving_of_replica(plan_, nodes_.at(name), view_after_stop(name), *state_.view_of(plan_.to),
                                  save_action(name));
            // `resume` repeats the steps after the point of no return, and must not detach an attached node again.
            for (size_t i = first; i < plan_.steps.size(); i++)
                plan_.steps[i].already = {Follows{name, plan_.to, false}};
        }
    }

    SaveDivergentWrites save_action(const std::string& node) const {
        const auto known = std::ranges::find(plan_.unshared, node, &DivergentWrites::node);
        SaveDivergentWrites save{
            node,
            plan_.to,
            fmt::format("{}/{}-lost-{}.resp", options_.directory, options_.operation, node),
            static_cast<int64_t>(options_.limits.bytes),
            options_.limits.time.count(),
            std::ranges::count(options_.give_up, node) == 0,
            known != plan_.unshared.end() && (!known->bytes || !known->whole || (is_loser(node) && !known->writes))};
        save.encryption.passphrase_file = options_.passphrase_file;
        if (save.encryption.given()) save.file += sealed_suffix;
        return save;
    }

    void demote() {
        if (diagnosis_.losers.empty()) return;
        Send send;
        Step& step = add_step_on(diagnosis_.losers, "demote",
                                 fmt::format("Make {} a replica of {}. Its divergent writes are discarded.",
                                             fmt::join(diagnosis_.losers, ", "), plan_.to));
        for (const std::string& loser : diagnosis_.losers) {
            SwitchNode node = nodes_.at(loser);
            node.min_replicas = minimum_of(loser);
            std::vector<Words> commands = follow_and_unfence(node, follow());
            if (needs_pause(node)) commands.insert(commands.end() - 1, Words{"CLIENT", "UNPAUSE"});
            send.to.push_back({loser, std::move(commands)});
            step.before.push_back(SameProcess{loser, node.run_id});
            step.after.push_back(Follows{loser, plan_.to, false});
            step.after.push_back(SettingIs{loser, fence_setting, node.min_replicas});
        }
        step.before.push_back(RoleIs{plan_.to, "master"});
        step.already = step.after;
        step.action = std::move(send);
        step.commits = !is_survivor_at_risk();
    }

    void move_labels() {
        const std::optional<size_t> to = state_.index_of(plan_.to);
        const std::string& pod = nodes_.at(plan_.to).pod;
        bool labelled = model::says_master(state_.nodes[*to].role_label) == true;
        for (size_t i = 0; i < state_.nodes.size(); i++) {
            if (i == *to) continue;
            for (const MovedLabel& label : labels_to_move(state_, i, *to)) {
                const std::string& old = state_.nodes[i].pod;
                add_label_step(plan_, "unlabel-" + old, fmt::format("Remove the master label from pod {}.", old),
                               {old, label.key, label.old_value, labelled ? "" : label.replica}, false);
                if (labelled) continue;
                labelled = true;
                add_label_step(plan_, "label-" + pod, fmt::format("Set the master label on pod {}.", pod),
                               {pod, label.key, label.new_value, label.master}, false);
            }
        }
    }

    void notify_sentinels() {
        if (!diagnosis_.notify_sentinels) return;
        const SwitchInput input = switch_input_for(state_, plan_.to);
        const SentinelWatch& watch = *input.watch;
        Step& step =
            add_step(plan_, "tell-sentinels", fmt::format("Notify the Sentinels that {} is the master.", plan_.to), "",
                     sentinel_notice(watch, nodes_.at(plan_.to)));
        if (diagnosis_.promote) return;
        step.before = {SameProcess{plan_.to, nodes_.at(plan_.to).run_id}, RoleIs{plan_.to, "master"}};
        const int64_t all = std::ssize(watch.sentinels);
        const bool corrects_minority = settled_on(state_, plan_.to);
        step.already = {SentinelsName{watch.sentinels, watch.master, plan_.to, corrects_minority ? all : all / 2 + 1}};
        step.commits = true;
    }

    void kill_clients() {
        Send send;
        for (const std::string& loser : diagnosis_.losers) send.to.push_back({loser, close_clients()});
        for (const NodeState& node : state_.nodes)
            if (diagnosis_.notify_sentinels && node.is_replica() && node.name != plan_.to &&
                std::ranges::count(state_.sentinels, node.name, &SentinelState::master_node) > 0)
                send.to.push_back({node.name, close_clients()});
        if (send.to.empty()) return;
        add_step(plan_, "move-clients",
                 "Disconnect clients from the previous master, so that they reconnect to the current one.", "",
                 std::move(send))
            .essential = false;
    }

    void repoint() {
        std::vector<std::string> names = diagnosis_.misdirected;
        std::erase_if(names, [&](const std::string& name) { return std::ranges::count(repointed_early_, name) > 0; });
        if (names.empty()) return;
        add_repointing("repoint", names).commits = diagnosis_.losers.empty() && !is_survivor_at_risk();
    }

    Step& add_repointing(std::string id, const std::vector<std::string>& names) {
        Send send, back;
        Step& step = add_step_on(names, std::move(id), fmt::format("Point {} at the master.", fmt::join(names, ", ")));
        for (const std::string& name : names) {
            const redis::NodeView& view = *state_.view_of(name);
            const SwitchNode& node = nodes_.at(name);
            step.before.push_back(SameProcess{name, node.run_id});
            step.after.push_back(FollowsAddress{name, master_.host, master_.port});
            // The step that detached this replica has the undo.
            if (std::ranges::count(saved_replicas_, name) > 0) {
                send.to.push_back({name, follow_and_unfence(node, follow())});
                continue;
            }
            send.to.push_back({name, {follow()}});
            back.to.push_back({name, {replicaof(view.master_host, view.master_port.value_or(0))}});
            step.undone.push_back(FollowsAddress{name, view.master_host, view.master_port.value_or(0)});
        }
        step.already = step.after;
        step.action = std::move(send);
        step.undo = {std::move(back)};
        return step;
    }

    void correct_masterauth() {
        const std::vector<std::string>& names = diagnosis_.wrong_masterauth;
        if (names.empty()) return;
        SendPassword send{{}, {.node = plan_.to}};
        Step& step = add_step_on(names, "masterauth",
                                 fmt::format("Give {} the password of the master.", fmt::join(names, ", ")));
        for (const std::string& name : names) {
            send.to.push_back({name, {config_set("masterauth", std::string(SendPassword::blank))}});
            step.after.emplace_back(SamePassword{{.node = name, .setting = "masterauth"}, send.password});
            // If its save has failed, it was not repointed, and still has the only copy.
            step.before.emplace_back(FollowsAddress{name, master_.host, master_.port});
        }
        step.action = std::move(send);
    }

    bool is_loser(const std::string& node) const { return std::ranges::count(diagnosis_.losers, node) > 0; }

    void restore_settings() {
        for (const Leftover& leftover : diagnosis_.leftovers) {
            if (leftover.assumed)
                plan_.notes.push_back(
                    fmt::format("the previous value of {} on {} is not recorded in any journal, so it is set to {}",
                                leftover.name, leftover.node, leftover.back));
            const bool is_fence = leftover.name == fence_setting;
            if (is_fence && is_loser(leftover.node)) continue;  // the demotion restores it
            Step& step = add_step(plan_, "give-back-" + leftover.node + (is_fence ? "" : "-" + leftover.name),
                                  fmt::format("Restore the previous {} of {}.", leftover.name, leftover.node),
                                  leftover.node, send_to(leftover.node, {config_set(leftover.name, leftover.back)}));
            step.already = step.after = {SettingIs{leftover.node, leftover.name, leftover.back}};
            step.undo = {send_to(leftover.node, {config_set(leftover.name, leftover.found)})};
            step.undone = {SettingIs{leftover.node, leftover.name, leftover.found}};
        }
        for (const std::string& node : diagnosis_.paused) {
            if (is_loser(node)) continue;
            add_step(plan_, "unpause-" + node, "Unpause writes.", node, send_to(node, {{"CLIENT", "UNPAUSE"}}));
        }
    }

    void await_links() {
        std::vector<Condition> linked;
        for (const std::string& name : diagnosis_.followers())
            if (std::ranges::count(diagnosis_.stay_disconnected, name) == 0)
                linked.emplace_back(Follows{name, plan_.to});
        if (linked.empty()) return;
        Step& step = add_step(plan_, "replicas-linked",
                              fmt::format("Wait until the replicas are in sync with {}.", plan_.to), "", Wait{});
        step.after = std::move(linked);
        step.timeout_ms = options_.timeout.value_or(idle_link_timeout).count();
    }

    void probe() {
        // Our own key must not make a replica differ from its master.
        const auto drops = [&](const auto& node) {
            return drops_expiring_keys(node.second.version, nodes_.at(plan_.to).version);
        };
        if (!options_.probe || std::ranges::any_of(nodes_, drops)) return;
        add_step(plan_, "write", "Check that the master accepts a write.", plan_.to,
                 WriteProbe{plan_.to, fmt::format("redisctl:probe:{}", options_.operation)});
    }

    // Annotates the Services while the master is away from its home pod, and removes the annotation when it is back.
    void annotate_drift() {
        const std::string home = model::home_pod(state_, state_.system);
        const std::string& pod = nodes_.at(plan_.to).pod;
        if (home.empty() || pod.empty()) return;
        for (const kube::Service& service : state_.services) {
            const auto annotation = service.meta.annotations.find(drift_annotation);
            if (pod == home) {
                if (annotation != service.meta.annotations.end()) add_drift(plan_, service.meta.name, "");
                continue;
            }
            const bool is_current =
                annotation != service.meta.annotations.end() && annotation->second.starts_with(pod + " instead of ");
            if (!is_current && !plan_.steps.empty() && is_unowned_master_service(service))
                add_drift(plan_, service.meta.name, drift_text(pod, home, options_.operation));
        }
    }

    bool is_unowned_master_service(const kube::Service& service) const {
        const auto is_master_service = [&](const ServiceState& one) {
            return one.name == service.meta.name && one.type == "master";
        };
        return std::ranges::none_of(service.meta.owners, &kube::OwnerReference::controller) &&
               std::ranges::any_of(state_.routes, is_master_service);
    }

    // Without CONFIG REWRITE, a restarted node returns to the role in its configuration file.
    void persist() {
        const bool stays = state_.config_stays();
        if (plan_.steps.empty() && !diagnosis_.save_roles) return;
        Send send;
        for (const auto& [name, node] : nodes_) {
            const bool misdirected = std::ranges::count(diagnosis_.misdirected, name) > 0;
            // If the survivor was promoted by hand, its file may still name its previous master.
            const bool survivor = name == plan_.to && (diagnosis_.promote || !diagnosis_.losers.empty());
            // A Sentinel's CONFIG REWRITE may have saved a temporary setting.
            const bool restored = std::ranges::count(diagnosis_.leftovers, name, &Leftover::node) > 0;
            const bool touched = diagnosis_.save_roles || (stays && (survivor || misdirected || is_loser(name))) ||
                                 (restored && (stays || !state_.sentinels.empty()));
            if (touched && node.has_config_file) send.to.push_back({name, {{"CONFIG", "REWRITE"}}});
        }
        if (send.to.empty()) return;
        add_step(plan_, "persist", "Save the roles in the configuration files, so that a restart keeps them.", "",
                 std::move(send))
            .essential = false;
    }

    const InstanceState& state_;
    const Diagnosis& diagnosis_;
    const HealOptions& options_;
    std::map<std::string, SwitchNode> nodes_;
    std::vector<std::string> saved_replicas_;  // they are promoted temporarily, so that their writes can be read
    std::vector<std::string> stopped_;         // by stop_replication()
    std::vector<std::string> repointed_early_;
    net::HostPort master_;
    Plan plan_;
};

}  // namespace

Plan plan_heal(const InstanceState& state, const Diagnosis& diagnosis, const HealOptions& options) {
    return HealPlanner(state, diagnosis, options).plan();
}

bool needs_consent(const InstanceState& state, const Diagnosis& diagnosis, const HealOptions& options) {
    return std::ranges::any_of(diagnosis.lost_writes, [&](const DivergentWrites& one) {
        const NodeState* node = state.node(one.node);
        const bool stays_fenced = options.postpones_saves && !options.saved.contains(one.node) && node != nullptr &&
                                  model::is_fenced_master(*node);
        return may_hold_writes(one) && !stays_fenced;
    });
}

}  // namespace redisctl::heal
