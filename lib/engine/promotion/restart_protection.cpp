#include "promotion/restart_protection.h"

#include "changes/plan/steps.h"
#include "model/hardening.h"
#include "model/home.h"
#include "model/isolation.h"
#include "model/services.h"
#include "promotion/checks/restart_check.h"
#include "promotion/pod_replacement.h"
#include "promotion/script_steps.h"
#include "promotion/switch_input.h"
#include "rules/drift_remedy.h"
#include "rules/initial_master.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <utility>

namespace redisctl::failover {

namespace {

using namespace changes;
using InitialStartKind = rules::InitialMasterStart::Kind;

bool awaits_result(const Step& step) {
    return step.id == "replicas-linked" || step.id == "old-follows" || step.id == "write" ||
           std::holds_alternative<ReplacePod>(step.action);
}

class ProtectionPlanner {
  public:
    ProtectionPlanner(const InstanceState& state, const ProtectionOptions& options, Plan& plan, const NodeState& master)
        : state_(state),
          options_(options),
          plan_(plan),
          master_(master),
          home_(model::initial_master_pod(state, state.system)),
          node_(state.node(home_)),
          start_(rules::initial_master_start(state)),
          set_(rules::own_stateful_set(state)) {}

    void plan() {
        const kube::Pod* pod = kube::pod_named(state_.pods, home_);
        const bool has_start_hook = model::is_hardened(state_) || (pod != nullptr && model::start_hook_of(*pod));
        if (master_.pod == home_ || has_start_hook)
            remove_protection();
        else
            protect();
        admit_master();
        for (Plan* part : {&early_, &steps_, &last_})
            for (Step& step : part->steps) {
                step.essential = false;
                step.best_effort = step.best_effort || plan_.mode == Mode::emergency;
            }
        plan_.steps.insert_range(early_position(), early_.steps);
        insert_before_waits(plan_, std::move(steps_.steps));
        plan_.steps.append_range(last_.steps);
    }

    void plan_update() {
        add_probe_suspension(plan_, script_patches(state_, master_.name));
        redirect_start(true);
        plan_.steps.append_range(steps_.steps);
        Step& lift = lift_partition(plan_);
        lift.why = fmt::format("Lift the partition, so that Kubernetes updates {} while it is a replica.", home_);
        lift.before = safe_to_restart();
        add_replacement_wait(plan_, *node_, master_.name);
    }

  private:
    void protect() {
        if (!start_) return check_unknown_start();
        // A rollout replaces the pod, which would then keep a copy of the line when it is the master again.
        const bool is_copied = start_->kind == InitialStartKind::copied_config;
        const bool omits_line = is_copied && options_.returns_home;
        const bool may_have_own_writes = !will_follow() && !starts_as_replica();
        if (rules::is_guarded(state_) || options_.is_by_guard) {
            // A guard saves and attaches a second master by itself.
            if (!omits_line && !may_have_own_writes) redirect_start(will_follow());
            if (will_follow()) lift_isolation(steps_, {Follows{home_, master_.name, false}});
            return;
        }

        const bool has_line = !omits_line && redirect_start(will_follow());
        if (!options_.returns_home) set_partition();
        const bool needs_new_pod = is_copied && will_follow() && rules::has_patched_copy(*node_) != true;
        const bool stays_isolated = !will_follow() && is_isolated();
        if (needs_new_pod && has_line && may_replace_pod())
            replace_pod();
        else if (omits_line || needs_new_pod || may_have_own_writes || stays_isolated)
            isolate();
        else if (will_follow())
            lift_isolation(steps_, {Follows{home_, master_.name, false}});
        check_permissions();
    }

    void remove_protection() {
        const bool is_master = master_.pod == home_;
        // Kubernetes would restart the master. POD_HELD_BACK leaves that to the user.
        const bool would_restart_master = is_master && node_->outdated;
        if (set_ != nullptr && set_->meta.annotations.contains(rules::held_back_annotation) && !would_restart_master) {
            Step& lift = lift_partition(plan_.is_hand_over() ? early_ : steps_);
            if (plan_.is_hand_over() && rules::is_held_back(*set_))
                lift.undo = {SetPartition{state_.ns, set_->meta.name, true}};
        }
        const bool has_line = start_ && !rules::present_redirect(state_, *start_).empty();
        if (has_line)
            add_script_step(
                steps_, "restore-initial-master",
                fmt::format("Let {} start as its chart says again (ConfigMap {}).", home_, start_->file.config_map),
                patch_of_file(state_, start_->file, "", rules::redirect_annotation, master_.name));
        if (is_master && (has_line || commit_step(plan_) != nullptr)) save_role();
        lift_isolation(steps_);
    }

    // Whether the initial master replicates from the master when the plan ends, so that it has no writes of its own.
    bool will_follow() const {
        if (node_ == nullptr || !node_->view) return false;
        return attaches(plan_, home_) || (node_->is_connected_replica() && plan_.mode != Mode::emergency);
    }

    std::string redirect_to(bool is_master) const {
        const std::string* tls = master_.find_setting(replicate_over_tls);
        const net::HostPort address = is_master ? net::HostPort{master_.dns_name, master_.address.port}
                                                : net::HostPort{redis::parking_host, redis::parking_port};
        return rules::redirect_line(state_, *start_, address, tls != nullptr && *tls == "yes");
    }

    // Whether an earlier failover has redirected the initial master to another pod.
    bool starts_as_replica() const {
        const std::string present = rules::present_redirect(state_, *start_);
        return !present.empty() && !present.contains(redis::parking_host);
    }

    // A pod that may have unsaved writes starts detached, so that it cannot resync. Returns whether the line is there.
    bool redirect_start(bool follows) {
        const bool names_master = !master_.dns_name.empty() && (follows || starts_as_replica());
        const std::string line = redirect_to(names_master);
        const bool is_present = rules::present_redirect(state_, *start_) == line;
        if (follows && (!is_present || attaches(plan_, home_))) save_role();
        if (is_present) return true;
        if (!permit(missing_script_rules(state_, start_->file.config_map))) return false;

        const std::string pod = home_.empty() ? "the initial master" : home_;
        const std::string role = names_master ? "a replica of " + master_.name : "a detached replica";
        Step& step =
            add_script_step(steps_, "redirect-initial-master",
                            fmt::format("Make {} start as {} (ConfigMap {}).", pod, role, start_->file.config_map),
                            patch_of_file(state_, start_->file, line, rules::redirect_annotation, master_.name));
        if (follows) step.before = {Follows{home_, master_.name, false}};
        return true;
    }

    // A container restart reads the file that the init script has written for this pod.
    void save_role() {
        if (!start_ || start_->kind != InitialStartKind::init_script) return;
        add_step(steps_, "persist-initial-master",
                 fmt::format("Save the role of {}, so that a restart of its container keeps it.", home_), home_,
                 send_to(home_, {{"CONFIG", "REWRITE"}}));
    }

    // Helm 3 removes the line and then restarts the pod, in one upgrade.
    void set_partition() {
        if (set_ == nullptr || set_->partition > 0) return;
        if (!permit(missing_rules_for(state_, "patch", "statefulsets", set_->meta.name))) return;
        add_step(steps_, "hold-initial-master",
                 fmt::format("Hold {} back from upgrades (partition of StatefulSet {}).", home_, set_->meta.name), "",
                 SetPartition{state_.ns, set_->meta.name, true});
    }

    Step& lift_partition(Plan& part) {
        return add_step(part, "release-initial-master",
                        fmt::format("Let upgrades replace {} again (StatefulSet {}).", home_, set_->meta.name), "",
                        SetPartition{state_.ns, set_->meta.name, false});
    }

    // The initial master is an up-to-date replica, and its next pod starts as one.
    std::vector<Condition> safe_to_restart() const {
        return {RoleIs{master_.name, "master"}, Follows{home_, master_.name},
                ScriptsHave{start_->file.config_map, {start_->file.name}, redirect_to(true)}};
    }

    bool may_replace_pod() const {
        return options_.may_replace_pod && missing_rules_for(state_, "delete", "pods", home_).empty() &&
               is_harmless_to_replace(state_, *node_, master_);
    }

    void replace_pod() {
        Step& step = add_step(
            last_, "replace-initial-master",
            fmt::format("Replace pod {}, to load the patched redis.conf; one replica is away meanwhile.", home_), home_,
            ReplacePod{home_, node_->uid});
        step.already = {PodGone{home_, node_->uid}};
        step.before = safe_to_restart();
        make_best_effort(add_replacement_wait(last_, *node_, master_.name));
        lift_isolation(last_);
    }

    bool is_isolated() const { return std::ranges::any_of(state_.services, model::requires_admission); }

    void isolate() {
        const kube::Service* governing = model::governing_service(state_);
        // The kubelet would kill a master whose probe pings the isolated pod.
        if (!options_.may_change_services || governing == nullptr || rules::is_prepared_for_hardening(state_) ||
            !script_patches(state_, master_.name).can_suspend_all) {
            is_exposed_ = true;
            return;
        }
        SetIsolation isolation{state_.ns, {}, {}, true};
        for (const kube::Pod* pod : state_.pods)
            if (pod->meta.name != home_ && !pod->meta.labels.contains(model::admission_label))
                isolation.pods.push_back(pod->meta.name);
        std::vector<const kube::Service*> services = model::master_services(state_);
        services.push_back(governing);
        for (const kube::Service* service : services) {
            const bool is_moved = std::ranges::contains(plan_.steps, "route-" + service->meta.name, &Step::id);
            if (is_moved || !model::requires_admission(*service)) isolation.services.push_back(service->meta.name);
        }
        if (isolation.pods.empty() && isolation.services.empty()) return;
        if (!permit(missing_rules_for(state_, "patch", "services", governing->meta.name)) ||
            !permit(missing_rules_for(state_, "patch", "pods", master_.pod)))
            return;
        add_step(steps_, "isolate-initial-master",
                 fmt::format("Take {} out of DNS and the master's Services, until heal.",
                             home_.empty() ? "the initial master" : home_),
                 "", std::move(isolation));
        // The pod may be starting already.
        std::rotate(steps_.steps.begin(), steps_.steps.end() - 1, steps_.steps.end());
    }

    void lift_isolation(Plan& part, std::vector<Condition> preconditions = {}) {
        SetIsolation isolation{state_.ns, {}, {}, false};
        for (const kube::Pod* pod : state_.pods)
            if (pod->meta.labels.contains(model::admission_label)) isolation.pods.push_back(pod->meta.name);
        for (const kube::Service& service : state_.services)
            if (model::requires_admission(service)) isolation.services.push_back(service.meta.name);
        if (is_isolated() && !std::ranges::contains(isolation.pods, master_.pod)) isolation.pods.push_back(master_.pod);
        if (!options_.may_change_services || isolation.pods.empty()) return;
        Step& step = add_step(part, "admit-initial-master",
                              "Give the initial master its DNS name and its Services back.", "", std::move(isolation));
        step.before = std::move(preconditions);
    }

    // Services and replicas cannot reach a new pod until it has the label.
    void admit_master() {
        if (!options_.may_change_services || !is_isolated() || master_.labels.contains(model::admission_label)) return;
        add_label_step(early_, "admit-" + master_.pod,
                       fmt::format("Label pod {}, so that the Services can select it.", master_.pod),
                       {master_.pod, model::admission_label, "", "true"}, true);
    }

    // Outside a hand-over, nothing may delay the promotion, and replicas with unsaved writes are stopped first: a DNS
    // name that returns would let them resync.
    std::vector<Step>::iterator early_position() const {
        if (plan_.is_hand_over()) return plan_.steps.begin();
        return std::ranges::find_if(plan_.steps, [](const Step& step) {
            return std::holds_alternative<PatchSelector>(step.action) || step.id.starts_with("repoint") ||
                   step.id == "demote" || awaits_result(step);
        });
    }

    bool permit(const std::set<std::string>& missing_rules) {
        missing_rules_.insert_range(missing_rules);
        return missing_rules.empty();
    }

    std::string chart_risk(std::string_view why) const {
        return fmt::format("a restart makes {} a master again, and can lose all writes made since, because {}",
                           home_.empty() ? "the initial master" : home_, why);
    }

    void check_permissions() {
        std::optional<RestartRisk> risk;
        if (is_exposed_) risk = {chart_risk("it can be neither replaced nor isolated"), Hint("heal")};
        if (!missing_rules_.empty())
            risk = {chart_risk("you lack a permission to prevent that"),
                    fmt::format("add to the Role: {}\nthen: {}", fmt::join(missing_rules_, ", "), Hint("heal"))};
        add_restart_check(state_, risk, plan_);
    }

    void check_unknown_start() {
        if (restores_roles(state_) || options_.is_by_guard) return;
        RestartRisk risk{chart_risk("redisctl cannot patch how it starts"),
                         rules::drift_remedy(model::is_hardening_advisable(state_))};
        for (const std::string& name : rules::start_config_maps(state_))
            if (const auto files = state_.scripts.find(name); files != state_.scripts.end() && !files->second)
                risk = {chart_risk(fmt::format("ConfigMap {} cannot be read", name)), files->second.error().hint};
        add_restart_check(state_, risk, plan_);
    }

    const InstanceState& state_;
    const ProtectionOptions& options_;
    Plan& plan_;
    const NodeState& master_;
    const std::string home_;  // empty while Bitnami's pod is gone
    const NodeState* node_;   // of home_; nullptr while its pod is gone
    const std::optional<rules::InitialMasterStart> start_;
    const kube::StatefulSet* set_;
    Plan early_, steps_, last_;  // for the steps before the switch, after it, and after its verification
    std::set<std::string> missing_rules_;
    bool is_exposed_ = false;
};

// The nodes that the plan turns from a master into a replica, or the other way round.
std::vector<std::string> nodes_with_new_role(const InstanceState& state, const Plan& plan) {
    std::vector<std::string> names;
    for (const NodeState& node : state.nodes)
        if (node.view && node.is_master() != (node.name == plan.to)) names.push_back(node.name);
    return names;
}

}  // namespace

void add_restart_protection(const InstanceState& state, const ProtectionOptions& options, Plan& plan) {
    const NodeState* master = state.node(plan.to);
    if (master == nullptr) return;
    if (model::has_initial_master(state) && state.kubernetes)
        return ProtectionPlanner(state, options, plan, *master).plan();
    const std::vector<std::string> changed = nodes_with_new_role(state, plan);
    if (changed.empty() || restores_roles(state) || options.is_by_guard) return;
    // A repair lists only the checks that do not pass.
    if (const auto risk = unsaved_role_risk(state, changed); risk || plan.is_switch())
        add_restart_check(state, risk, plan);
}

std::optional<Plan> plan_held_back_update(const InstanceState& state, const std::string& command,
                                          const std::string& target) {
    const kube::StatefulSet* set = rules::own_stateful_set(state);
    const NodeState *node = state.node(target), *master = state.node(state.masters.current);
    if (set == nullptr || !rules::is_held_back(*set) || node == nullptr || master == nullptr) return std::nullopt;
    if (!node->outdated || node->pod != model::home_pod(state, state.system)) return std::nullopt;
    if (!rules::initial_master_start(state)) return std::nullopt;
    Plan plan = begin_plan(state, command, master->name);
    plan.master = master->name;
    plan.notes = {
        fmt::format("{} is updated first, because a partition has held it back; the failover follows", target)};
    const ProtectionOptions options;
    ProtectionPlanner(state, options, plan, *master).plan_update();
    return plan;
}

bool attaches(const Plan& plan, const std::string& node) {
    const auto is_link = [&](const Condition& condition) {
        const auto* follows = std::get_if<Follows>(&condition);
        return follows != nullptr && follows->node == node && follows->master == plan.to;
    };
    return std::ranges::any_of(plan.steps, [&](const Step& step) { return std::ranges::any_of(step.after, is_link); });
}

void insert_before_waits(Plan& plan, std::vector<Step> steps) {
    plan.steps.insert_range(std::ranges::find_if(plan.steps, awaits_result), std::move(steps));
}

}  // namespace redisctl::failover
