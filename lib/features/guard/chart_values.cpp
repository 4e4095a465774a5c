#include "guard/chart_values.h"

#include "base/text.h"
#include "guard/guarded_objects.h"
#include "guard/mode.h"
#include "guard/startup.h"
#include "kube/managed_by.h"
#include "observe/observe.h"
#include "rules/findings.h"
#include "rules/guard_findings.h"
#include "rules/hardening_findings.h"

#include <fmt/core.h>

#include <algorithm>
#include <optional>
#include <utility>

namespace redisctl::guard {

namespace {

// What the chart sets for all instances, or has no value for.
Result<Json> shared_guard_values(const GuardOptions& options) {
    if (!options.save_directory.empty() && !options.save_directory.starts_with("s3://"))
        return fail(ErrorCode::usage, "with --print-values, --save-dir must be an s3:// URL",
                    "the guard's pod has no such directory", "for a volume, set guard.existingClaim in the values");
    Json guard = Json::object();
    if (options.ignores_drains) guard["evacuate"] = false;
    if (!options.save_directory.empty()) guard["dir"] = options.save_directory;
    if (options.interval != GuardOptions().interval)
        guard["extraArgs"].push_back("--interval=" + exact_duration(options.interval));
    for (const std::string& check : options.overrides) guard["extraArgs"].push_back("--override=" + check);
    return guard;
}

// Only a setting that was read counts. A running guard may have suspended the master's fence.
bool lacks_self_fence(const InstanceState& state) {
    const bool has_guard = state.guard && state.guard->is_held;
    return std::ranges::any_of(state.nodes, [&](const NodeState& node) {
        if (has_guard && !node.is_replica()) return false;
        return node.number("min-replicas-to-write") == 0 || node.number("min-replicas-max-lag") == 0;
    });
}

class ValuesBuilder {
  public:
    ValuesBuilder(Context& context, const GuardOptions& options, bool is_list)
        : context_(context), options_(options), is_list_(is_list) {}

    // Errors: why the instance can have no guard, or no lists.
    Result<void> add(const InstanceState& state) {
        GuardOptions own = options_;
        // One flag serves a list in which some instances have Sentinels.
        if (is_list_ && mode_for(state) != GuardMode::repairs_roles) own.failover_after.reset();
        // A running guard keeps its mode while the deployment type is not recognized, so it keeps its entry too.
        const bool keeps_its_guard =
            is_list_ && !mode_for(state) && state.guard && rules::has_working_guard(*state.guard);
        if (!keeps_its_guard)
            if (std::optional<Error> why = why_no_guard(context_, own, state)) return fail(*why);
        const bool may_fail_over = keeps_its_guard || mode_for(state) == GuardMode::repairs_roles;
        if (may_fail_over && !own.failover_after && state.guard && state.guard->newest_record())
            own.failover_after = state.guard->newest_record()->failover_after;
        TRY_ASSIGN(const GuardedObjects objects, guarded_objects(context_, state));

        Json entry = Json::object();
        if (is_list_) entry["namespace"] = state.ns;
        entry["instance"] = state.name;
        const auto set_guard_value = [&](const char* name, const std::string& value) {
            (is_list_ ? entry : entry["guard"])[name] = value;
        };
        if (own.failover_after) set_guard_value("failoverAfter", exact_duration(*own.failover_after));
        if (!own.master_service.empty()) set_guard_value("masterService", own.master_service);
        add_lists(entry, objects);
        add_notes(state, own, objects);

        result.instances.push_back(state.full_name());
        if (is_list_) {
            result.values["instances"].push_back(std::move(entry));
        } else {
            result.values = std::move(entry);
            result.ns = state.ns;
        }
        return {};
    }

    ChartValues result;

  private:
    // An empty list is printed too, so that it replaces an earlier one after --reuse-values.
    static void add_lists(Json& entry, const GuardedObjects& objects) {
        entry["redisSecrets"] = objects.secrets;
        entry["redisPods"] = objects.pods;
        entry["redisServices"] = objects.services;
        entry["redisConfigMaps"] = objects.config_maps;
        entry["redisBudgets"] = objects.budgets;
    }

    void add_notes(const InstanceState& state, const GuardOptions& own, const GuardedObjects& objects) {
        if (objects.pods.empty())
            result.notes.push_back({fmt::format(
                "The pods of {} have no stable names, so its guard needs to change every pod and Service of the "
                "namespace. To allow that, add to the helm command: --set rbac.allPods=true",
                state.full_name())});
        const bool can_fail_over = mode_for(state) == GuardMode::repairs_roles;
        if (can_fail_over && !own.failover_after)
            result.notes.push_back(
                {fmt::format("This guard does not replace a dead master of {}. To change that", state.full_name()),
                 Hint::again("--failover-after", "10s")});
        if (can_fail_over && lacks_self_fence(state)) add_fence_notes(state);
        if (!is_list_) add_gitops_note(state);
    }

    void add_fence_notes(const InstanceState& state) {
        const rules::Findings target(state);
        const std::string problem = fmt::format(
            "{} has no self-fence, so a guard cannot replace a master whose machine dies.", state.full_name());
        const Hint harden = target.command("harden", "--self-fence");
        if (const std::optional<Hint> scale = rules::scale_for_self_fence(state)) {
            result.notes.push_back({problem + " The fence needs two replicas", *scale});
            result.notes.push_back({"Then add the fence", harden});
        } else {
            result.notes.push_back({problem + " To add it", harden});
        }
    }

    void add_gitops_note(const InstanceState& state) {
        for (const kube::Service& service : state.services) {
            const std::string owner = kube::managed_by(service.meta);
            if (owner.empty()) continue;
            result.notes.push_back(
                {fmt::format("{} deploys {}. To deploy the guard that way too, commit these values with a copy of "
                             "/usr/share/redisctl/chart, in place of the helm command.",
                             printable(owner), state.full_name())});
            return;
        }
    }

    Context& context_;
    const GuardOptions& options_;
    const bool is_list_;
};

}  // namespace

Result<ChartValues> chart_values(Context& context, const GuardOptions& options) {
    TRY_ASSIGN(const Json shared, shared_guard_values(options));
    TRY_ASSIGN(const Observation seen, observe::observe(context, {.depth = observe::Depth::measurements,
                                                                  .purpose = observe::Purpose::protection}));
    const bool is_list = seen.instances.size() != 1 || context.globals().all_namespaces;
    if (seen.instances.size() > 1 && !options.master_service.empty())
        return fail(ErrorCode::usage, "--master-service names the Service of one instance", {},
                    Hint::again("--instance", "NAME"));

    ValuesBuilder builder(context, options, is_list);
    std::optional<Error> refusal;
    for (const InstanceState& state : seen.instances) {
        const Result<void> added = builder.add(state);
        if (added) continue;
        // Anything else would drop an instance that has a guard from the list, and so remove its protection.
        if (!is_list || added.error().reason != "NO_HOME") return fail(added.error());
        refusal = added.error();
        builder.result.notes.push_back({fmt::format("{} is left out: {}.", state.full_name(), refusal->cause)});
    }
    if (builder.result.instances.empty())
        return fail(refusal.value_or(Error{ErrorCode::not_found, "found no instance", {}, Hint("status"), {}}));
    if (!shared.empty()) builder.result.values.merge_patch({{"guard", shared}});
    return std::move(builder.result);
}

}  // namespace redisctl::guard
