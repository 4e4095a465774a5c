#include "upgrade/upgrade.h"

#include "base/text.h"
#include "changes/executor/sync/sync_watch.h"
#include "checks/verdicts.h"
#include "doctor/examine.h"
#include "kube/ownership.h"
#include "kube/resource.h"
#include "kube/revision.h"
#include "model/hardening.h"
#include "observe/guard_presence.h"
#include "observe/measurements.h"
#include "observe/observe.h"
#include "observe/sentinels.h"
#include "promotion/access_needed.h"
#include "promotion/await_sentinels.h"
#include "promotion/candidates.h"
#include "promotion/switch_options.h"
#include "rules/broken_replicas.h"
#include "session/identity.h"
#include "session/node_names.h"
#include "upgrade/baseline.h"
#include "upgrade/checks.h"
#include "upgrade/helm_path.h"
#include "upgrade/outdated.h"
#include "upgrade/result.h"
#include "upgrade/rolling_update.h"
#include "upgrade/safeguards.h"
#include "upgrade/spotahome_rollout.h"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <set>
#include <vector>

namespace redisctl {

namespace {

using changes::Check;

constexpr Millis upgrade_review_in{5'000};

class ImageChange {
  public:
    ImageChange(Context& context, RollOptions options, changes::ChangeObserver& observer)
        : context_(context),
          options_(std::move(options)),
          observer_(observer),
          change_(context,
                  options_.way == UpgradeWay::forward ? "upgrade run"
                  : options_.way == UpgradeWay::back  ? "upgrade rollback"
                                                      : "restart",
                  observer),
          rollback_safeguard_(context, options_.backup_directory,
                              std::ranges::count(options_.overrides, backup_check) > 0) {
        job_.timeout = options_.timeout;
        job_.max_lag = options_.max_lag;
    }

    Result<changes::Ended> run() {
        TRY(check_options());
        if (options_.only_outdated) {
            const Millis timeout = options_.timeout.value_or(changes::idle_pod_timeout);
            TRY_ASSIGN(const InstanceState current, observe_outdated_pods(context_, timeout));
            change_.examined(current);
            if (std::ranges::none_of(current.nodes, &NodeState::outdated)) return nothing_is_outdated();
        }
        InstanceState state;
        failover::SwitchOptions of_switch;
        of_switch.overrides = job_.overrides;
        const auto poll = [&]() -> Result<void> {
            TRY_ASSIGN(state, observe::for_change(context_, failover::access_for(of_switch)));
            // Without a known master, no login was tried.
            if (names_pods() && rules::disregard_stray_replicas(state))
                TRY(observe::try_logins(context_.fleet(), state, Deadline::after(upgrade_review_in)));
            observe::probe_hellos(context_.fleet(), state, Deadline::after(upgrade_review_in));
            change_.examined(state);
            return {};
        };
        TRY(poll());
        const Result<void> found = find_work(state);
        if (!found && found.error().code == ErrorCode::refused) return change_.refuse(found.error());
        TRY(found);
        if (job_.nodes.empty() && !begun_) return change_.nothing_to_do();
        TRY_ASSIGN(changes::Plan plan, plan_for(state, of_switch));
        for (Settling settling; !change_.is_dry_run();) {
            TRY_ASSIGN(const bool again, settling.look_again(context_, plan.checks));
            if (!again) break;
            const std::set<std::string> planned_for = object_uids(state);
            TRY(poll());
            if (object_uids(state) != planned_for)
                return change_.refuse({ErrorCode::refused, "a pod or Service was replaced during the preflight checks",
                                       "", Hint::again(), "CHECK_FAILED"});
            TRY_ASSIGN(plan, plan_for(state, of_switch));
        }
        changes::Proposal proposal{.what = restarts() ? "the restart" : "the upgrade",
                                   .about = printable(job_.sets.front().image),
                                   .baseline = {{"image", job_.sets.front().image}}};
        proposal.restarts_nodes = true;
        proposal.overrides = &options_.overrides;
        // Any other rollout starts only if all replicas are linked.
        proposal.may_repair_links = names_pods() && !continues_rollout();
        // The operator goes on replacing pods until it is held. Each task observes again.
        proposal.rechecks_state = !(job_.holds_operator && continues_rollout());
        proposal.describe = [&](changes::OperationResult& operation) {
            const WaysOn ways = ways_on(state);
            if (restarts()) name_those_left(operation.report.errors, ways.on);
            describe_roll(job_, ways, operation);
        };
        std::vector<changes::Task> tasks = roll_tasks(context_, state, job_, observer_);
        if (options_.way == UpgradeWay::forward) rollback_safeguard_.protect(tasks, job_);
        return change_.run(std::move(plan), proposal, tasks);
    }

  private:
    bool restarts() const { return options_.way == UpgradeWay::restart; }
    bool names_pods() const { return restarts() && !(options_.nodes.empty() && context_.globals().nodes.empty()); }

    changes::OperationResult nothing_is_outdated() const {
        changes::OperationResult result = change_.nothing_to_do();
        result.achieved = {"no pod runs an outdated template"};
        return result;
    }

    bool has_outdated_pod(const InstanceState& state, const std::string& node) const {
        const kube::Pod* pod = pod_of(state, node);
        return pod != nullptr && std::ranges::any_of(job_.sets, [&](const UpgradedSet& set) {
                   return set.rollout.set.meta.name == set_of(*pod) && kube::is_outdated(*pod, set.rollout.set);
               });
    }

    // A restart takes the operator's rollout over only if it finishes it.
    bool must_hold_operator(const InstanceState& state) const {
        if (operated_set(job_.sets) == nullptr) return false;
        if (!restarts()) return true;
        std::vector<std::string> outdated = state.names();
        std::erase_if(outdated, [&](const std::string& node) { return !has_outdated_pod(state, node); });
        const auto is_replaced = [&](const std::string& node) { return job_.restarted.contains(node); };
        return !outdated.empty() && std::ranges::all_of(outdated, is_replaced);
    }

    // An instance in the middle of a rollout cannot pass the checks for a healthy one. To refuse the operator's
    // rollout would leave the master to the operator.
    bool continues_rollout() const { return begun_ || (restarts() && job_.holds_operator && !job_.named); }

    // The new template may be the repair for broken pods. If an up-to-date pod is broken, it may be the cause.
    bool repairs_broken_pods(const InstanceState& state) const {
        if (!options_.only_outdated || operated_set(job_.sets) != nullptr) return false;
        const NamedRestart restart(state, job_.nodes);
        const std::vector<std::string> all = state.names();
        return std::ranges::any_of(all, [&](const std::string& node) { return restart.was_broken(node); }) &&
               std::ranges::none_of(all, [&](const std::string& node) { return restart.is_broken_bystander(node); });
    }

    // Adds the command that resumes a stopped restart.
    void name_those_left(std::vector<Error>& errors, const Hint& restart) {
        if (errors.empty() || !errors.front().hint.empty() || !job_.seen) return;
        if (options_.only_outdated) {
            errors.front().hint = restart.with("--outdated");
            return;
        }
        Hint::Words left;
        for (const std::string& node : job_.nodes) {
            const kube::Pod* pod = pod_of(job_.seen->state(), node);
            if (pod != nullptr && pod->meta.uid == job_.restarted.at(node)) left.push_back(node);
        }
        if (!left.empty()) errors.front().hint = Hint("restart", left, restart.arguments());
    }

    Result<void> check_options() {
        if (restarts() && context_.globals().without_kubernetes())
            return fail(ErrorCode::not_found, "a restart works only in Kubernetes", "you used --host or --sentinel",
                        "on a plain host, fail over before you restart the master: " + Hint("failover"));
        if (context_.globals().without_kubernetes())
            return fail(ErrorCode::not_found, "an upgrade works only in Kubernetes", "you used --host or --sentinel",
                        Hint("upgrade run", "-n", "NAMESPACE"));
        if (options_.way == UpgradeWay::forward &&
            (options_.image.empty() || options_.image.find_first_of(" \t\n") != std::string::npos))
            return fail(ErrorCode::usage, "--image is missing or not a valid image name",
                        "the command needs the name of the new image",
                        Hint("upgrade run", "--image", "REGISTRY/REPOSITORY:TAG"));
        if (options_.only_outdated && names_pods())
            return fail(ErrorCode::usage, "--outdated cannot be combined with the names of nodes",
                        "it chooses the pods itself", Hint("restart", "--outdated"));
        const auto& ours = overridable_upgrade_checks();
        for (const std::string& name : options_.overrides)
            (std::ranges::count(ours, name) > 0 ? own_overrides_ : job_.overrides).push_back(name);
        // Reject a misspelled override before any change.
        std::vector<Check> none;
        return failover::apply_overrides(none, job_.overrides);
    }

    // Which StatefulSets, from which image to which, and whose pods.
    Result<void> find_work(const InstanceState& state) {
        TRY_ASSIGN(job_.sets, find_sets(*context_.client(), state, options_.container, restarts()));
        begun_ = std::ranges::any_of(job_.sets, &UpgradedSet::begun);
        std::string of_operation;
        for (const UpgradedSet& set : job_.sets)
            if (set.begun) of_operation = set.previous.operation;
        record_ = find_record(context_.environment(), identify(context_, state), of_operation);
        for (UpgradedSet& set : job_.sets) {
            TRY_ASSIGN(set.image, image_for(set, state));
            if (set.begun && restarts())
                return fail(
                    Error{ErrorCode::refused,
                          fmt::format("an upgrade of StatefulSet {} is not finished", set.rollout.set.meta.name),
                          "its pods run different images", Hint("upgrade run", "--image", set.image), "UNFINISHED"});
            if (set.begun) continue;
            set.previous.operation = change_.id();
            // The rollback of a finished upgrade targets its original image, also if the command is repeated.
            if (options_.way == UpgradeWay::back) set.previous.image = set.image;
        }
        TRY_ASSIGN(const std::set<std::string> chosen, chosen_nodes(state));
        for (const NodeState& node : state.nodes) {
            const kube::Pod* pod = pod_of(state, node.name);
            if (pod == nullptr) continue;
            if (restarts()) {
                if (!chosen.contains(node.name)) continue;
                if (options_.only_outdated && !has_outdated_pod(state, node.name)) continue;
                job_.nodes.push_back(node.name);
                job_.restarted.emplace(node.name, pod->meta.uid);
                continue;
            }
            const bool same_template = std::ranges::all_of(
                job_.sets, [](const UpgradedSet& set) { return set.rollout.find(set.container)->image == set.image; });
            if (!same_template || !is_upgraded(job_.sets, *pod)) job_.nodes.push_back(node.name);
        }
        if (names_pods() || repairs_broken_pods(state)) job_.named.emplace(state, job_.nodes);
        job_.holds_operator = must_hold_operator(state);
        sort_work(state);
        return {};
    }

    // Broken pods first, then the highest ordinal, the master last. Named broken pods start from the lowest ordinal,
    // because a StatefulSet recreates no pod above one that is not Ready.
    void sort_work(const InstanceState& state) {
        enum Rank : uint8_t { not_ready, not_replicating, working, master };
        const auto rank = [&](const std::string& node) {
            if (node == state.masters.agreed) return master;
            if (!pod_of(state, node)->ready) return not_ready;
            return job_.named && job_.named->was_broken(node) ? not_replicating : working;
        };
        std::ranges::stable_sort(job_.nodes, [&](const std::string& a, const std::string& b) {
            if (rank(a) != rank(b)) return rank(a) < rank(b);
            return job_.named && rank(a) == not_ready ? natural_less(a, b) : natural_less(b, a);
        });
    }

    // To restart: those that are named, else all.
    Result<std::set<std::string>> chosen_nodes(const InstanceState& state) const {
        std::set<std::string> chosen(options_.nodes.begin(), options_.nodes.end());
        chosen.insert(context_.globals().nodes.begin(), context_.globals().nodes.end());
        const std::vector<std::string> all = state.names();
        for (const std::string& name : chosen)
            if (std::ranges::find(all, name) == all.end()) return fail(unknown_node(name, all));
        return chosen.empty() ? std::set<std::string>(all.begin(), all.end()) : chosen;
    }

    Result<std::string> image_for(const UpgradedSet& set, const InstanceState& state) const {
        if (options_.way == UpgradeWay::forward) return options_.image;
        if (restarts()) return set.rollout.find(set.container)->image;
        if (set.begun) return set.previous.image;
        if (record_)
            for (const kube::PreviousSet& one : record_->sets)
                if (one.set == set.rollout.set.meta.name) return one.image;
        if (begun_) return set.rollout.find(set.container)->image;
        return fail(Error{ErrorCode::refused, fmt::format("no upgrade of {} was found", state.full_name()),
                          "its StatefulSets have no upgrade annotation, and this machine has no upgrade record",
                          Hint("upgrade run", "--image", "PREVIOUS-IMAGE"), "NO_RECORD"});
    }

    Result<changes::Plan> plan_for(const InstanceState& state, const failover::SwitchOptions& request) {
        changes::Plan head = change_.empty_plan();
        const UpgradeState now = upgrade_states(context_, {&state, 1}).front();
        TRY_ASSIGN(const std::vector<changes::Check> gates, gates_before(state, now));
        TRY_ASSIGN(const std::vector<kube::Review> reviews,
                   kube::review_access(*context_.client(), accesses(state), Deadline::after(upgrade_review_in)));
        const bool replaces_all = restarts() && job_.nodes.size() == state.nodes.size();
        head.checks = upgrade_checks(
            {state, job_.sets, gates, record_, reviews, replaces_all, job_.named, options_.only_outdated});
        if (operated_set(job_.sets) != nullptr) TRY(check_spotahome(context_, state, job_, head.checks));
        if (options_.way == UpgradeWay::forward)
            if (std::optional<Check> backup = rollback_safeguard_.check_tag(state, options_.image))
                head.checks.push_back(std::move(*backup));
        TRY(failover::apply_overrides(head.checks, own_overrides_, overridable_upgrade_checks()));
        // The restart shares the check "rollout" with its switch.
        if (job_.named) TRY(failover::apply_overrides(head.checks, job_.overrides));
        // The master is replaced last, after a switch.
        if (!continues_rollout() && !job_.nodes.empty() && job_.nodes.back() == state.masters.agreed)
            TRY(look_at_switch(state, request, head.checks));
        job_.is_new = !begun_ && options_.way == UpgradeWay::forward;
        job_.record = record_;
        // A restart compares the keys at the end too, but saves no file: it has no rollback.
        if (job_.is_new || restarts())
            job_.record = UpgradeRecord{change_.id(), head.context, head.instance, head.ns, head.system, now, {}, {}};
        if (job_.is_new) {
            job_.record->identity = kubernetes_identity(context_, state);
            for (const UpgradedSet& set : job_.sets) job_.record->sets.push_back(set.previous);
        }
        add_notes(state, head.notes);
        return head;
    }

    // The checks of `upgrade check`, on a full observation. They cannot pass during a rollout.
    Result<std::vector<changes::Check>> gates_before(const InstanceState& state, const UpgradeState& now) {
        if (continues_rollout()) return std::vector<changes::Check>{};
        TRY_ASSIGN(const Observation seen, examine(context_));
        for (InstanceState examined : seen.instances) {
            if (examined.full_name() != state.full_name()) continue;
            // The master's pod is replaced after a replica with all data is the master.
            if (restarts())
                std::erase_if(examined.findings,
                              [](const Finding& one) { return one.code == "MASTER_NOT_PERSISTENT"; });
            // A restore that has run out of memory continues only after a rollout has raised the limit.
            std::erase_if(examined.findings, [](const Finding& one) { return one.code == "RESTORE_UNFINISHED"; });
            if (job_.named) {
                rules::disregard_stray_replicas(examined);
                std::erase_if(examined.findings,
                              [&](const Finding& one) { return job_.named->tolerates(examined, one); });
            }
            return gates_of_any_time(examined, now, job_.max_lag);
        }
        return fail(ErrorCode::conflict, fmt::format("{} no longer exists", state.full_name()));
    }

    std::vector<kube::Access> accesses(const InstanceState& state) const {
        namespace resource = kube::resource;
        std::vector<kube::Access> needed = spotahome_access(state, job_);
        for (const UpgradedSet& set : job_.sets)
            for (const char* verb :
                 restarts() ? std::vector<const char*>{"get"} : std::vector<const char*>{"get", "patch"})
                needed.push_back(kube::access_to(verb, resource::stateful_sets, state.ns, set.rollout.set.meta.name));
        for (const std::string& node : job_.nodes)
            needed.push_back(kube::access_to("delete", resource::pods, state.ns, pod_of(state, node)->meta.name));
        return needed;
    }

    // Run the switch's checks now, so that a refusal comes before any change.
    static Result<void> look_at_switch(const InstanceState& state, const failover::SwitchOptions& request,
                                       std::vector<Check>& checks) {
        TRY_ASSIGN(std::vector<Check> of_switch, failover::readiness_checks(state, request));
        const auto is_listed = [&](const Check& one) { return std::ranges::count(checks, one.name, &Check::name) > 0; };
        std::erase_if(of_switch, is_listed);
        checks.insert(checks.end(), of_switch.begin(), of_switch.end());
        return {};
    }

    void add_notes(const InstanceState& state, std::vector<std::string>& notes) const {
        for (const UpgradedSet& set : job_.sets) {
            const std::optional<kube::Owner>& owner = set.owner;
            if (owner && restarts() && job_.holds_operator)
                notes.push_back(owner->relation() + ", whose operator attaches each new pod within 30 s");
            else if (owner && restarts())
                notes.push_back(owner->relation() + ", which also replaces pods if its source changes in the meantime");
            else if (operated_set(job_.sets) != nullptr)
                notes.push_back(spotahome_image_note(set));
            else if (owner && !owner->is_gitops)
                notes.push_back(owner->note("revert the image and update strategy"));
        }
        std::optional<std::string> helm_suffices;
        if (!begun_ && !job_.named && model::is_hardened(state))
            helm_suffices = helm_suffices_note(state, observe::read_guard_lease(*context_.client(), state));
        if (helm_suffices) notes.push_back(*helm_suffices);
        if (restarts()) return;
        if (begun_)
            notes.emplace_back(
                "an earlier upgrade is unfinished: pods that already have the new image are not replaced");
        if (begun_ && !record_)
            notes.emplace_back("the previous state was saved on another machine, so key counts are not compared");
        std::vector<std::string> of_helm;
        for (const UpgradedSet& set : job_.sets) {
            const kube::Meta& meta = set.rollout.set.meta;
            if (!job_.holds_operator && kube::label(meta, "app.kubernetes.io/managed-by") == "Helm")
                of_helm.push_back(meta.name);
        }
        for (const std::string& name : of_helm)
            notes.push_back(
                fmt::format("Helm does not track this change: also set the image of StatefulSet {} in the chart's "
                            "values, or the next helm upgrade will revert it",
                            name));
        if (!of_helm.empty() && !helm_suffices)
            notes.push_back(
                "if the chart also uses that image elsewhere in the pod, as in an init container, the next helm "
                "upgrade replaces the master without a failover; to prevent that, set the update strategy OnDelete "
                "before it, and afterwards run: " +
                Hint("restart", "--outdated", "-n", state.ns, "--instance", state.name));
        if (!state.sentinels.empty())
            notes.emplace_back("only the Redis container gets the new image; Sentinels keep their current image");
    }

    WaysOn ways_on(const InstanceState& state) const {
        const Hint::Words where{"-n", state.ns, "--instance", state.name};
        const Hint rollback("upgrade rollback", where);
        if (restarts()) return {Hint("restart", where), rollback};
        if (options_.way == UpgradeWay::back) return {rollback, Hint("upgrade run", "--image", "IMAGE", where)};
        return {Hint("upgrade run", "--image", printable(options_.image), where), rollback};
    }

    Context& context_;
    RollOptions options_;
    changes::ChangeObserver& observer_;
    changes::Change change_;
    RollbackSafeguard rollback_safeguard_;
    RollJob job_;
    std::vector<std::string> own_overrides_;
    std::optional<UpgradeRecord> record_;
    bool begun_ = false;
};

}  // namespace

Result<changes::Ended> change_image(Context& context, RollOptions options, changes::ChangeObserver& observer) {
    return ImageChange(context, std::move(options), observer).run();
}

}  // namespace redisctl
