#include "base/sha256.h"
#include "checks/gitops_check.h"
#include "checks/verdicts.h"
#include "commands/command.h"
#include "commands/flags.h"
#include "harden/argo_cd_route.h"
#include "harden/instructions.h"
#include "harden/preconditions.h"
#include "harden/release.h"
#include "harden/removal.h"
#include "harden/script_check.h"
#include "harden/self_fence.h"
#include "harden/service_tasks.h"
#include "harden/values.h"
#include "harden/values_file.h"
#include "kube/login/local_file.h"
#include "model/services.h"
#include "observe/observe.h"
#include "output/instruction.h"
#include "output/json_text.h"
#include "report/console.h"
#include "report/fields.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace redisctl {

namespace {

struct HardenOptions {
    bool apply = false, remove = false, kustomize = false, self_fence = false;
    std::string deployed_by, on_crash, verify;
    std::vector<std::string> overrides;

    // Those that each step has to repeat.
    std::vector<std::string> flags() const {
        std::vector<std::string> words;
        if (self_fence) words.emplace_back("--self-fence");
        if (!on_crash.empty()) words.insert(words.end(), {"--on-crash", on_crash});
        if (!deployed_by.empty()) words.insert(words.end(), {"--deployed-by", deployed_by});
        for (const std::string& name : overrides) words.insert(words.end(), {"--override", name});
        return words;
    }
};

struct HardenOutput {
    std::string deployed_by = {};
    bool ignores_selectors = false;
    Json values = nullptr, kustomization = nullptr;
    std::string text = {};
    std::vector<output::Instruction> steps = {}, notes = {};
};

void hardening_fields(Fields& out, const InstanceState& state, const HardenOutput& result) {
    const Json object_or_null{{"type", {"object", "null"}}};
    out.instance(state.name, state.ns);
    out.add("hardened", model::is_hardened(state), "whether every pod has the start hook");
    out.text_or_null("deployedBy", result.deployed_by, "helm or manifests; null if only the self-fence applies");
    out.add("ignoresSelectors", result.ignores_selectors, "whether the values rely on Argo CD's ignoreDifferences");
    out.custom("values", result.values, object_or_null);
    out.custom("kustomization", result.kustomization, object_or_null);
    out.add("text", result.text, "the file that is printed without --json");
    out.texts("steps", output::sentences_of(result.steps), "what to do, in order");
    out.texts("notes", output::sentences_of(result.notes));
}

void hook_script_fields(Fields& out, const model::HookScript& script) {
    out.add("name", std::string(script.name));
    out.add("version", script.version);
    out.add("sha256", sha256_of(script.text));
}

Result<ExitCode> verify_values_file(Context& context, const HardenOptions& options) {
    constexpr size_t largest_values_file = 1 << 20;
    if (options.apply || options.remove || options.kustomize || !options.flags().empty())
        return fail(ErrorCode::usage, "--verify cannot be used with the other options of harden",
                    "it only reads a file", Hint("harden", "--verify", options.verify));
    TRY_ASSIGN(const std::string yaml, kube::read_local_text(options.verify, largest_values_file));
    TRY_ASSIGN(const auto scripts, harden::verify_scripts(yaml, options.verify));
    output::Document document("HookScripts", {});
    std::string text;
    for (const model::HookScript& script : scripts) {
        document.add_item(fields_of(hook_script_fields, script).json);
        document.add_name(std::string(script.name));
        text += fmt::format("{} is unchanged: version {}, SHA-256 {}\n", script.name, script.version,
                            sha256_of(script.text));
    }
    document.set_text(text);
    TRY(context.output().print(document));
    return ExitCode::ok;
}

// Returns whether a person reads the output, and so needs the steps and notes as text.
Result<bool> print_hardening(Context& context, const InstanceState& state, const HardenOutput& result) {
    output::Document document("Hardening", context.kube_context());
    document.add_item(fields_of(hardening_fields, state, result).json);
    document.add_name(state.name);
    document.set_text(result.text);
    TRY(context.output().print(document));
    return !output::is_document(context.output().settings().format);
}

// The fence is part of the values, so adding it later replaces every pod again.
std::vector<output::Instruction> fence_advice(const InstanceState& state, const HardenOptions& options) {
    if (options.self_fence || harden::has_self_fence(state)) return {};
    const std::string need = "A later guard needs --self-fence to replace a master whose machine dies. ";
    if (harden::why_no_self_fence(state))
        return {{need + "The fence needs two replicas. To avoid a second rollout, add the replica first."}};
    return {{need + "To avoid a second rollout, start with", Hint("harden", options.flags(), "--self-fence")}};
}

// A user who follows the steps runs `harden` several times. The terminal gets the steps, and the step that saves the
// values gets the notes about them. A pipe gets both.
Result<ExitCode> print_adoption(Context& context, const InstanceState& state, const harden::Release& release,
                                const HardenOptions& options, HardenOutput result) {
    output::Output& output = context.output();
    HardenOptions repeated = options;
    if (options.kustomize) repeated.deployed_by = "manifests";
    const std::vector<output::Instruction> advice = fence_advice(state, repeated);
    const output::Instruction check{"When all pods are ready, check the result", Hint("doctor")};
    std::vector<output::Instruction> about_values = harden::deployment_notes(state, release);
    if (options.self_fence) about_values.push_back({harden::self_fence_explanation()});
    result.steps = harden::adoption_steps(state, release, repeated.flags());
    result.notes = {check};
    result.notes.append_range(about_values);
    result.notes.append_range(advice);

    // Hundreds of lines would push the steps off the screen.
    const output::Settings& settings = output.settings();
    const bool hides_values = settings.out.tty && !options.kustomize && !output::is_document(settings.format);
    if (hides_values) result.text.clear();
    TRY_ASSIGN(const bool is_text, print_hardening(context, state, result));
    const bool is_saved = output::is_saved_to_file(settings);
    if (!is_text || (is_saved && options.kustomize)) return ExitCode::ok;
    if (is_saved) {
        if (!advice.empty()) about_values.push_back({"These values lack --self-fence, which a later guard needs."});
        about_values.push_back({"For the remaining steps, run this command without the redirection."});
    } else {
        output::print_notes(output, advice);
        output::print_steps(output, result.steps);
        output::print_notes(output, {check});
    }
    if (!hides_values) output::print_notes(output, about_values);
    return ExitCode::ok;
}

// With Sentinels, or where the design does not fit.
Result<ExitCode> print_self_fence_only(Context& context, const InstanceState& state, const HardenOptions& options,
                                       const std::string& why) {
    if (options.apply || options.kustomize)
        return fail(Error{ErrorCode::refused, fmt::format("{} has no Service to prepare", state.full_name()), why,
                          Hint("harden", options.flags()), "NOT_SUITABLE"});
    HardenOutput result{.notes = {{fmt::format("{} gets no start hook, because {}.", state.full_name(), why)}}};
    if (options.self_fence) {
        TRY_ASSIGN(harden::FenceFile file, harden::self_fence_file(context.client(), state));
        result.values = std::move(file.values);
        result.text = std::move(file.text);
        result.steps = {{fmt::format("Add these settings to {}, and deploy them.", file.destination)}};
        result.notes.push_back({harden::self_fence_explanation()});
    } else if (!harden::why_no_self_fence(state) && !harden::has_self_fence(state)) {
        result.notes.push_back({fmt::format("Optional: a self-fence. {} To add it", harden::self_fence_explanation()),
                                Hint("harden", options.flags(), "--self-fence")});
    }
    TRY_ASSIGN(const bool is_text, print_hardening(context, state, result));
    if (!is_text) return ExitCode::ok;
    output::print_steps(context.output(), result.steps);
    output::print_notes(context.output(), result.notes);
    return ExitCode::ok;
}

// There, the hooks run already or clients have no master, and `harden` is the repair.
bool is_repair(const InstanceState& state, const harden::Release& release) {
    const kube::Service* service = model::service_named(state, release.master_services.front());
    return model::first_start_hook(state) ||
           (state.services_known && (service == nullptr || service->selector.empty()));
}

Result<void> require_preconditions(Context& context, const InstanceState& state, const harden::Release& release,
                                   const HardenOptions& options, const failover::Checks& route_checks) {
    TRY_ASSIGN(failover::Checks checks, harden::check_preconditions(context, state, release, options.overrides));
    checks.insert(checks.end(), route_checks.begin(), route_checks.end());
    if (!is_repair(state, release) && std::ranges::any_of(checks, changes::refuses))
        return fail(changes::refused_by("hardening", checks));
    std::set<std::string> reported;
    for (const changes::Check& check : checks)
        if (!check.is_ok() && reported.insert(check.name).second)
            context.messages().warn(
                {ErrorCode::refused, fmt::format("{}: {}", check.name, check.value), "", check.hint, "CHECK_WARNING"});
    return {};
}

// A release keeps its route unless --deployed-by names another. The route for Argo CD also requires an Application that
// is known to ignore the selector. Returns that check if the user has overridden it.
Result<failover::Checks> choose_route(Context& context, const InstanceState& state, const HardenOptions& options,
                                      harden::Release& release) {
    const bool is_asked = options.deployed_by == model::argo_cd_route;
    if (is_asked) release.deployed_by = harden::DeployedBy::argo_cd;
    if (release.deployed_by != harden::DeployedBy::argo_cd) return failover::Checks{};
    const bool has_route = model::has_argo_cd_route(state);
    if (model::first_start_hook(state) && !has_route && !is_asked) return failover::Checks{};

    changes::Check check = harden::check_ignored_selectors(*context.client(), state, release);
    check.overridable = check.verdict == changes::Verdict::unknown;
    check.overridden = check.overridable && std::ranges::count(options.overrides, check.name) > 0;
    release.ignores_selectors = has_route || check.is_ok() || check.overridden;
    if (is_asked && !release.ignores_selectors) return fail(changes::refused_by("hardening", {check}));
    if (has_route && check.has_failed())
        context.messages().warn({ErrorCode::refused, check.name + ": " + check.value, "", check.hint, "CHECK_WARNING"});
    if (!check.overridden) return failover::Checks{};
    check.verdict = changes::Verdict::warn;
    return failover::Checks{check};
}

Result<ExitCode> prepare_services(Context& context, Console& console, changes::Change& change,
                                  const InstanceState& state, const harden::Release& release,
                                  const HardenOptions& options, const failover::Checks& route_checks) {
    TRY_ASSIGN(const std::vector<changes::Task> tasks, harden::service_tasks(*context.client(), state, release));
    change.examined(state);
    changes::Plan plan = change.empty_plan();
    if (!is_repair(state, release)) {
        TRY_ASSIGN(plan.checks, harden::check_preconditions(context, state, release, options.overrides));
    }
    plan.checks.insert(plan.checks.end(), route_checks.begin(), route_checks.end());
    if (tasks.empty() && std::ranges::none_of(plan.checks, changes::refuses))
        return console.ended(change.nothing_to_do());
    changes::Proposal proposal{.writes_lock_key = false};
    // Until the start hook has promoted the pod that the new Service leads to.
    if (!state.has_master()) proposal.expected_findings = {"SELF_FOLLOWING", "SERVICE_ROUTES_TO_REPLICA"};
    proposal.describe = [&](changes::OperationResult& result) {
        if (result.report.outcome != changes::Outcome::done) return;
        result.achieved = {"the Services are prepared"};
        if (!model::is_hardened(state)) result.achieved.emplace_back("failovers last once harden.yaml is deployed");
    };
    return console.ended(change.run(std::move(plan), proposal, tasks));
}

Result<ExitCode> remove_protection(Context& context, const HardenOptions& options) {
    if (options.kustomize || !options.flags().empty())
        return fail(ErrorCode::usage, "--remove cannot be used with the other options of harden", "it prints no values",
                    Hint("harden", "--remove"));
    Console console(context);
    changes::Change change(context, "harden", console);
    return console.ended(harden::remove_leftovers(context, change));
}

Result<ExitCode> run(Context& context, const HardenOptions& options) {
    if (!options.verify.empty()) return verify_values_file(context, options);
    if (options.remove) return remove_protection(context, options);
    if (options.kustomize && !options.deployed_by.empty() && options.deployed_by != "manifests")
        return fail(ErrorCode::usage, "--kustomize cannot be used with --deployed-by " + options.deployed_by,
                    "that tool needs only the values", Hint("harden", "--deployed-by", options.deployed_by));
    Console console(context);
    changes::Change change(context, "harden", console);
    TRY_ASSIGN(const Observation seen,
               observe::observe(context, {.depth = observe::Depth::measurements, .scope = observe::Scope::one}));
    const InstanceState& state = seen.state();
    if (std::optional<Error> why = harden::why_no_self_fence(state); why && options.self_fence) return fail(*why);
    if (state.traits().operator_elects)
        return print_self_fence_only(context, state, options, "its operator elects the master");
    if (!state.sentinels.empty() || state.traits().has_sentinels())
        return print_self_fence_only(
            context, state, options,
            state.traits().is_unknown_chart
                ? "it has Sentinels; doctor checks whether they keep the master after a restart"
                : "its Sentinels record who the master is");
    if (const std::optional<Error> why = harden::why_unsuitable(state)) {
        if (!options.self_fence) return fail(*why);
        return print_self_fence_only(context, state, options, why->cause);
    }

    TRY_ASSIGN(harden::Release release, harden::read_release(*context.client(), state));
    if (options.deployed_by == "helm" && release.deployed_by != harden::DeployedBy::flux_helm)
        release.deployed_by = harden::DeployedBy::helm;
    if (options.deployed_by == "manifests" || options.kustomize) release.deployed_by = harden::DeployedBy::kubectl;
    if (!options.on_crash.empty()) release.hook.settings["on_crash"] = options.on_crash;
    TRY_ASSIGN(const failover::Checks route_checks, choose_route(context, state, options, release));
    HardenOutput result{.deployed_by = std::string(harden::name_of(release.deployed_by)),
                        .ignores_selectors = release.ignores_selectors};
    // Also with --apply: no Service is prepared for values that cannot be made.
    TRY_ASSIGN(result.values, harden::helm_values(release, options.self_fence));
    if (options.apply) return prepare_services(context, console, change, state, release, options, route_checks);
    TRY(require_preconditions(context, state, release, options, route_checks));

    if (result.deployed_by == "manifests") result.kustomization = harden::kustomization(release);
    result.text =
        options.kustomize ? output::yaml_text(result.kustomization) : harden::values_text(release, result.values);
    return print_adoption(context, state, release, options, std::move(result));
}

}  // namespace

void bind_harden(Spec& spec) {
    auto options = std::make_shared<HardenOptions>();
    spec.options = {
        {"--apply", "", "Prepare the live Services (default: print the values and change nothing)", &options->apply},
        {"--self-fence", "", "Make a master without a replica refuse writes; a guard needs it", &options->self_fence},
        {"--on-crash",
         "POLICY",
         "What a restarted master does if a replica has newer data (default: recover)",
         &options->on_crash,
         {"recover", "wait"}},
        {"--deployed-by",
         "TOOL",
         "What deploys the release (default: detected)",
         &options->deployed_by,
         {"helm", "argo-cd", "manifests"}},
        {"--kustomize", "", "Print the kustomization for kubectl apply instead", &options->kustomize},
        {"--verify", "FILE", "Confirm that the hooks' scripts in a values file are unchanged", &options->verify},
        {"--remove", "", "Delete what a removed hardening or guard has left behind", &options->remove},
        override_option(options->overrides)};
    spec.description =
        "Save the values, run harden --apply, and deploy them as you always do. Restarted pods then follow the current "
        "master.\n"
        "It supports sb-helm-charts, and Bitnami's chart without Sentinel. It first checks that the pods' hooks will "
        "work, and refuses otherwise. Under Argo CD, first let the Application ignore the selector of the master's "
        "Service.";
    spec.examples = {"redisctl harden",
                     "redisctl harden --apply",
                     "redisctl harden --self-fence --on-crash wait",
                     "redisctl harden --kustomize",
                     "redisctl harden --verify harden.yaml",
                     "redisctl harden --remove"};
    spec.documents = {{"Hardening", {schema_of<hardening_fields>}}, {"HookScripts", {schema_of<hook_script_fields>}}};
    spec.run = [options](Context& context) { return run(context, *options); };
}

}  // namespace redisctl
