#include "heal/heal_planner.h"

#include "changes/plan/steps.h"
#include "failover/planner.h"
#include "failover/save_steps.h"
#include "failover/switch_input.h"
#include "heal/loss_estimate.h"
#include "health/facts_kubernetes.h"
#include "topology/home.h"
#include "topology/role_labels.h"
#include "topology/system_traits.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>

namespace redisctl::heal {

namespace {

constexpr const char* fence_setting = "min-replicas-to-write";
constexpr Millis paused_for{60'000};  // as long as saving what only a loser has may take

class Healer {
  public:
    Healer(const Facts& facts, const Diagnosis& diagnosis, const HealOptions& options)
        : facts_(facts),
          diagnosis_(diagnosis),
          options_(options),
          plan_(begin_plan(facts, "heal", diagnosis.survivor)) {
        plan_.checks = diagnosis.checks;
        plan_.unshared = diagnosis.unshared;
        for (size_t i = 0; i < facts.nodes.size(); i++)
            players_.emplace(facts.instance.nodes[i].name, switch_node_for(facts, i));
        plan_.notes = diagnosis.troubles;
        if (!diagnosis.why.empty())
            plan_.notes.push_back(
                fmt::format("{} {} the master: {}", plan_.to, diagnosis.promote ? "becomes" : "stays", diagnosis.why));
        plan_.notes.insert(plan_.notes.end(), diagnosis.notes.begin(), diagnosis.notes.end());
    }

    Plan plan() {
        plan_.candidates = histories(facts_, diagnosis_);
        // As long as nobody is chosen the loss is either's; the histories are shown.
        if (plan_.to.empty()) return std::move(plan_);
        state_loss(plan_);
        master_ = address_to_follow(facts_, plan_.to);
        route_services();
        ready_to_follow();
        fence();
        save();
        demote();
        promote();
        notify_sentinels();
        move_labels();
        kill_clients();
        repoint();
        give_back();
        await_links();
        probe();
        tell_drift();
        persist();
        return std::move(plan_);
    }

  private:
    Words follow() const { return replicaof(master_.host, master_.port); }

    void ready_to_follow() {
        for (const std::string& name : followers_without_tls(facts_, diagnosis_))
            add_yes(plan_, "replicate-over-tls-" + name,
                    fmt::format("Let {} replicate over TLS, as the other nodes do.", name), name, replicate_over_tls);
    }

    // Where a loser's Service leads, clients come to the survivor before the loser is fenced.
    void route_services() {
        const std::string& pod = players_.at(plan_.to).pod;
        if (pod.empty()) return;
        std::vector<std::string> moved;
        for (const MovedService& service : services_to_move(facts_, pod, plan_.notes)) {
            const bool astray = std::any_of(players_.begin(), players_.end(), [&](const auto& one) {
                const SwitchNode& player = one.second;
                return player.name != plan_.to && !player.pod.empty() && player.pod != pod && leads_to(service, player);
            });
            if (!astray) continue;
            moved.push_back(service.name);
            add_route(plan_, service, plan_.to);
        }
        for (const std::string& service : moved) add_endpoints(plan_, service, pod, 0);
    }

    // A selector that names the pod, or endpoints that are it.
    bool leads_to(const MovedService& service, const SwitchNode& player) const {
        if (std::any_of(service.from.begin(), service.from.end(),
                        [&](const auto& pair) { return pair.second == player.pod; }))
            return true;
        return std::any_of(facts_.picture.services.begin(), facts_.picture.services.end(),
                           [&](const topology::ServicePicture& one) {
                               const auto has = [&](const std::string& name) {
                                   return std::find(one.ready.begin(), one.ready.end(), name) != one.ready.end();
                               };
                               return one.name == service.name && has(player.name) && !has(plan_.to);
                           });
    }

    // What a leftover fence is to be set back to, else what is set now.
    std::string minimum_of(const std::string& node) const {
        for (const Leftover& leftover : diagnosis_.leftovers)
            if (leftover.node == node && leftover.name == fence_setting) return leftover.back;
        return players_.at(node).min_replicas;
    }

    // Scripts pass the fence there, and wait in a pause.
    static bool is_paused(const SwitchNode& player) {
        return writes_pass_fence(player.version) && at_least(player.version, "6.2") == true;
    }

    void fence() {
        if (diagnosis_.losers.empty()) return;
        Send send, back;
        Step step;
        for (const std::string& loser : diagnosis_.losers) {
            const SwitchNode& player = players_.at(loser);
            std::vector<Words> commands = changes::fence(player), release = unfence(player);
            if (is_paused(player)) {
                commands.push_back(pause_writes(paused_for));
                release.push_back({"CLIENT", "UNPAUSE"});
            } else if (writes_pass_fence(player.version)) {
                plan_.notes.push_back(
                    fmt::format("in Redis {} scripts (EVAL) can still write while writes are blocked: what they write "
                                "on {} while its data is saved is lost; stop such clients first",
                                player.version, loser));
            }
            send.to.push_back({loser, std::move(commands)});
            back.to.push_back({loser, std::move(release)});
            step.before.push_back(SameProcess{loser, player.run_id});
            step.before.push_back(RoleIs{loser, "master"});
            step.after.push_back(WritesRefused{loser});
            step.undone.push_back(SettingIs{loser, fence_setting, player.min_replicas});
        }
        step.before.push_back(SameProcess{plan_.to, players_.at(plan_.to).run_id});
        step.before.push_back(RoleIs{plan_.to, "master"});
        step.id = "fence";
        step.why = fmt::format("Block all writes on {}, so that its saved data is complete.",
                               fmt::join(diagnosis_.losers, ", "));
        step.node = diagnosis_.losers.size() == 1 ? diagnosis_.losers.front() : "";
        step.action = std::move(send);
        step.undo = {std::move(back)};
        plan_.steps.push_back(std::move(step));
    }

    // The former masters, and replicas that go another way than their data.
    void save() {
        for (const std::string& loser : diagnosis_.losers)
            add_step(plan_, "save-" + loser, what_is_saved(loser), loser, saving_of(loser));
        for (const Misled& one : diagnosis_.misled) {
            const bool alone = std::ranges::any_of(plan_.unshared, [&](const DivergentWrites& unshared) {
                return unshared.node == one.node && may_hold_writes(unshared);
            });
            if (!alone) continue;
            add_saving_of_replica(plan_, players_.at(one.node), *facts_.view_of(one.node), *facts_.view_of(plan_.to),
                                  saving_of(one.node));
            detached_.insert(one.node);
        }
    }

    SaveUnshared saving_of(const std::string& node) const {
        const auto known = std::ranges::find(plan_.unshared, node, &DivergentWrites::node);
        return {
            node,
            plan_.to,
            fmt::format("{}/{}-lost-{}.resp", options_.folder, options_.operation, node),
            static_cast<int64_t>(options_.limits.bytes),
            options_.limits.time.count(),
            std::ranges::find(options_.give_up, node) == options_.give_up.end(),
            known != plan_.unshared.end() && (!known->bytes || !known->whole || (is_loser(node) && !known->writes))};
    }

    std::string what_is_saved(const std::string& node) const {
        if (!saving_of(node).all)
            return fmt::format("Save the writes that only {} has to a file; {} does not have them.", node, plan_.to);
        return fmt::format("Save all data of {0} as an RDB, because {1} does not have the writes that only {0} has.",
                           node, plan_.to);
    }

    void demote() {
        if (diagnosis_.losers.empty()) return;
        Send send;
        Step step;
        for (const std::string& loser : diagnosis_.losers) {
            std::vector<Words> commands{{"MULTI"}, follow()};
            for (Words& words : unfence(players_.at(loser), minimum_of(loser))) commands.push_back(std::move(words));
            if (is_paused(players_.at(loser))) commands.push_back({"CLIENT", "UNPAUSE"});
            commands.push_back({"EXEC"});
            send.to.push_back({loser, std::move(commands)});
            step.before.push_back(SameProcess{loser, players_.at(loser).run_id});
            step.after.push_back(Follows{loser, plan_.to, false});
            step.after.push_back(SettingIs{loser, fence_setting, minimum_of(loser)});
        }
        step.before.push_back(RoleIs{plan_.to, "master"});
        step.already = step.after;
        step.id = "demote";
        step.why = fmt::format("Make {} a replica of {}. Its own writes are discarded.",
                               fmt::join(diagnosis_.losers, ", "), plan_.to);
        step.node = diagnosis_.losers.size() == 1 ? diagnosis_.losers.front() : "";
        step.action = std::move(send);
        step.commits = true;
        plan_.steps.push_back(std::move(step));
    }

    void promote() {
        if (!diagnosis_.promote) return;
        const std::string& node = plan_.to;
        Step& step = add_step(plan_, "promote", fmt::format("Promote {} to master.", node), node, Promote{node, ""});
        step.before = {SameProcess{node, players_.at(node).run_id}, RoleIs{node, "replica"}};
        step.already = step.after = {RoleIs{node, "master"}};
        step.commits = true;
    }

    void move_labels() {
        const std::optional<size_t> to = facts_.index_of(plan_.to);
        const std::string& pod = players_.at(plan_.to).pod;
        bool labelled = topology::says_master(facts_.picture.nodes[*to].role_label) == true;
        for (size_t i = 0; i < facts_.nodes.size(); i++) {
            if (i == *to) continue;
            for (const MovedLabel& label : labels_to_move(facts_, i, *to)) {
                const std::string& old = facts_.instance.nodes[i].pod;
                Step& off = add_step(plan_, fmt::format("unlabel-{}", old),
                                     fmt::format("Remove the master label from pod {}.", old), "",
                                     PatchLabel{old, label.key, label.old_value, labelled ? "" : label.replica});
                off.already = off.after = {LabelIs{old, label.key, labelled ? "" : label.replica}};
                if (labelled) continue;
                labelled = true;
                Step& on =
                    add_step(plan_, fmt::format("label-{}", pod), fmt::format("Set the master label on pod {}.", pod),
                             "", PatchLabel{pod, label.key, label.new_value, label.master});
                on.already = on.after = {LabelIs{pod, label.key, label.master}};
            }
        }
    }

    void notify_sentinels() {
        if (!diagnosis_.notify_sentinels) return;
        const SwitchInput input = switch_input_for(facts_, plan_.to);
        add_step(plan_, "tell-sentinels", fmt::format("Notify the Sentinels that {} is the master.", plan_.to), "",
                 sentinel_notice(*input.watch, players_.at(plan_.to)));
    }

    void kill_clients() {
        Send send;
        for (const std::string& loser : diagnosis_.losers) send.to.push_back({loser, close_clients()});
        for (const topology::NodePicture& node : facts_.picture.nodes)
            if (diagnosis_.notify_sentinels && node.view && node.name != plan_.to &&
                std::ranges::count(facts_.picture.sentinels, node.name, &topology::SentinelPicture::master_node) > 0)
                send.to.push_back({node.name, close_clients()});
        if (send.to.empty()) return;
        add_step(plan_, "move-clients",
                 "Disconnect clients from the previous master, so that they reconnect to the right one.", "",
                 std::move(send))
            .essential = false;
    }

    void repoint() {
        if (diagnosis_.misled.empty()) return;
        Send send, back;
        Step step;
        std::vector<std::string> names;
        for (const Misled& one : diagnosis_.misled) {
            const redis::NodeView& view = *facts_.view_of(one.node);
            const SwitchNode& player = players_.at(one.node);
            names.push_back(one.node);
            step.before.push_back(SameProcess{one.node, player.run_id});
            step.after.push_back(FollowsAddress{one.node, master_.host, master_.port});
            // Its way back is that of the step which detached it.
            if (detached_.contains(one.node)) {
                send.to.push_back({one.node, follow_after_saving(player, follow())});
                continue;
            }
            send.to.push_back({one.node, {follow()}});
            back.to.push_back({one.node, {replicaof(view.master_host, view.master_port.value_or(0))}});
            step.undone.push_back(FollowsAddress{one.node, view.master_host, view.master_port.value_or(0)});
        }
        step.already = step.after;
        step.id = "repoint";
        step.why = fmt::format("Make {} follow the master.", fmt::join(names, ", "));
        step.node = names.size() == 1 ? names.front() : "";
        step.action = std::move(send);
        step.undo = {std::move(back)};
        step.commits = diagnosis_.losers.empty() && !diagnosis_.promote;
        plan_.steps.push_back(std::move(step));
    }

    bool is_loser(const std::string& node) const {
        return std::find(diagnosis_.losers.begin(), diagnosis_.losers.end(), node) != diagnosis_.losers.end();
    }

    void give_back() {
        for (const Leftover& leftover : diagnosis_.leftovers) {
            if (leftover.assumed)
                plan_.notes.push_back(fmt::format("no journal has the previous {} of {}, so it is set to {}",
                                                  leftover.name, leftover.node, leftover.back));
            const bool is_fence = leftover.name == fence_setting;
            if (is_fence && is_loser(leftover.node)) continue;  // with its demotion
            Step& step = add_step(plan_, "give-back-" + leftover.node + (is_fence ? "" : "-" + leftover.name),
                                  fmt::format("Restore the previous {} of {}.", leftover.name, leftover.node),
                                  leftover.node, Send{{{leftover.node, {config_set(leftover.name, leftover.back)}}}});
            step.already = step.after = {SettingIs{leftover.node, leftover.name, leftover.back}};
            step.undo = {Send{{{leftover.node, {config_set(leftover.name, leftover.found)}}}}};
            step.undone = {SettingIs{leftover.node, leftover.name, leftover.found}};
        }
        for (const std::string& node : diagnosis_.paused) {
            if (is_loser(node)) continue;
            add_step(plan_, "unpause-" + node, "Release the paused writes.", node,
                     Send{{{node, {{"CLIENT", "UNPAUSE"}}}}});
        }
    }

    void await_links() {
        std::vector<Condition> linked;
        for (const std::string& loser : diagnosis_.losers) linked.push_back(Follows{loser, plan_.to});
        for (const Misled& one : diagnosis_.misled) linked.push_back(Follows{one.node, plan_.to});
        if (linked.empty()) return;
        Step& step = add_step(plan_, "replicas-linked",
                              fmt::format("Wait until the replicas are in sync with {}.", plan_.to), "", Wait{});
        step.after = std::move(linked);
        step.patience_ms = options_.patience.count();
    }

    void probe() {
        if (!options_.probe) return;
        add_step(plan_, "write", "Check that the master accepts a write.", plan_.to,
                 WriteProbe{plan_.to, fmt::format("redisctl:probe:{}", options_.operation)});
    }

    // The Services say where the master is when it is not where the chart makes it, and nothing when it is.
    void tell_drift() {
        const std::string home = topology::home_pod(facts_.instance, facts_.picture.system);
        const std::string& pod = players_.at(plan_.to).pod;
        if (home.empty() || pod.empty()) return;
        for (const kube::Service& service : facts_.instance.services) {
            const auto told = service.meta.annotations.find(drift_annotation);
            if (pod == home) {
                if (told != service.meta.annotations.end()) add_drift(plan_, service.meta.name, "");
                continue;
            }
            const bool right = told != service.meta.annotations.end() && told->second.starts_with(pod + " instead of ");
            if (!right && !plan_.steps.empty() && leads_writers(service))
                add_drift(plan_, service.meta.name, drift_text(pod, home, options_.operation));
        }
    }

    bool leads_writers(const kube::Service& service) const {
        const bool owned = std::any_of(service.meta.owners.begin(), service.meta.owners.end(),
                                       [](const kube::OwnerReference& owner) { return owner.controller; });
        return !owned && std::any_of(facts_.picture.services.begin(), facts_.picture.services.end(),
                                     [&](const topology::ServicePicture& one) {
                                         return one.name == service.meta.name && one.type == "master";
                                     });
    }

    // Without it a restarted process goes back to what its file says.
    void persist() {
        const bool stays = topology::traits_of(plan_.system).config_stays;
        if (plan_.steps.empty() && !diagnosis_.save_roles) return;
        Send send;
        for (const auto& [name, player] : players_) {
            const bool misled = std::any_of(diagnosis_.misled.begin(), diagnosis_.misled.end(),
                                            [&](const Misled& one) { return one.node == name; });
            // A survivor that somebody promoted by hand: its file may still say whom it followed.
            const bool survivor = name == plan_.to && (diagnosis_.promote || !diagnosis_.losers.empty());
            // A Sentinel's CONFIG REWRITE may have saved a temporary setting.
            const bool restored = std::ranges::count(diagnosis_.leftovers, name, &Leftover::node) > 0;
            const bool touched = diagnosis_.save_roles || (stays && (survivor || misled || is_loser(name))) ||
                                 (restored && (stays || !facts_.sentinels.empty()));
            if (touched && player.has_config_file) send.to.push_back({name, {{"CONFIG", "REWRITE"}}});
        }
        if (send.to.empty()) return;
        add_step(plan_, "persist", "Save the roles in the configuration files, so that a restart keeps them.", "",
                 std::move(send))
            .essential = false;
    }

    const Facts& facts_;
    const Diagnosis& diagnosis_;
    const HealOptions& options_;
    std::map<std::string, SwitchNode> players_;
    std::set<std::string> detached_;  // replicas that are masters for the moment, so that they can be read
    net::HostPort master_;
    Plan plan_;
};

}  // namespace

Plan plan_heal(const Facts& facts, const Diagnosis& diagnosis, const HealOptions& options) {
    return Healer(facts, diagnosis, options).plan();
}

}  // namespace redisctl::heal
