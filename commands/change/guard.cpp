#include "base/text.h"
#include "commands/change/encryption_flags.h"
#include "commands/command.h"
#include "commands/flags.h"
#include "drain/evacuate.h"
#include "guard/chart_values.h"
#include "guard/job_process.h"
#include "guard/loop.h"
#include "output/instruction.h"
#include "output/json_text.h"
#include "report/console.h"
#include "report/fields.h"
#include "report/result_view.h"
#include "supervisor/supervisor.h"

#include <fmt/core.h>

#include <memory>
#include <string>
#include <vector>

namespace redisctl {

namespace {

struct GuardFlags {
    guard::GuardOptions options;
    std::string failover_after;  // the confirmation repeats it as typed
    std::string serve, instances;
    EncryptionFlags encryption;
    bool prints_values = false;
};

// Prints one sentence per event, without step durations.
class GuardConsole final : public Console {
  public:
    GuardConsole(Context& context, const GuardFlags& guard) : Console(context), failover_after_(guard.failover_after) {}

    Result<void> agree(const std::string& instance, const changes::Consent& consent) override {
        if (!failover_after_.empty())
            output_.note(
                fmt::format("if the master of {} is down for {} and has a current replica, it is fenced and replaced; "
                            "writes that have not reached a replica are lost, and reported",
                            instance, failover_after_));
        return ask(instance, consent, "",
                   fmt::format("Watch {}{} and keep its master safe from pod restarts and drains?", instance,
                               failover_after_.empty() ? "" : ", replace a dead master,"));
    }

    void step(const std::string& operation, int seq, const changes::StepReport& report,
              const std::string& sentence) override {
        if (output::is_document(output_.settings().format))
            return print_event(output_, operation, seq, report, report.error ? "" : sentence);
        const std::string subject = report.node.empty() ? report.id : report.id + " " + report.node;
        if (report.id == "alarm")
            output_.note(fmt::format("{}: {}", subject, report.error->name()));
        else if (report.error)
            output_.note(fmt::format("{}: {}", subject, report.error->message));
        else if (!sentence.empty())
            (void)output_.write(fmt::format("{} {}\n", rfc3339_now(), sentence));
        if (report.id == "alarm") output_.error(*report.error);
    }

  private:
    const std::string& failover_after_;
};

Result<ExitCode> guard_listed_instances(Context& context, const std::string& file, const guard::GuardOptions& options) {
    if (context.globals().change.dry_run)
        return fail(ErrorCode::usage, "--dry-run cannot be used with --instances", "a plan is for one instance",
                    Hint("guard", "--instance", "NAME", "--dry-run"));
    if (!context.globals().change.yes)
        return fail(ErrorCode::usage, "--instances needs --yes",
                    "an instance that is added later is guarded without a prompt", Hint::again("--yes"));
    TRY(supervisor::supervise(context, {.command = "guard",
                                        .file = file,
                                        .serve = options.serve,
                                        .liveness_path = "/livez",
                                        .failure_gauge = "redisctl_guard_last_observation_timestamp_seconds"}));
    return ExitCode::ok;
}

void guard_values_fields(Fields& out, const guard::ChartValues& chart) {
    out.texts("instances", chart.instances, "NAMESPACE/NAME");
    out.custom("values", chart.values, {{"type", "object"}});
    out.texts("notes", output::sentences_of(chart.notes));
}

// A terminal gets the step that saves the values, and that step prints the next one.
std::vector<output::Instruction> next_guard_steps(const guard::ChartValues& chart, const guard::GuardOptions& options,
                                                  const output::Settings& settings) {
    if (settings.out.tty)
        return {
            {"Save the values, which also prints how to deploy them", Hint::again() + std::string(" > guard.yaml")}};
    const Hint::Words place =
        chart.ns.empty() ? Hint::Words{"-n", "redisctl", "--create-namespace"} : Hint::Words{"-n", chart.ns};
    std::vector<output::Instruction> steps;
    steps.push_back({"With these values in guard.yaml, deploy the guard",
                     Hint::helm("upgrade", "--install", "redisctl", "/usr/share/redisctl/chart", place,
                                "--reuse-values", "-f", "guard.yaml", "--set", "image=IMAGE")});
    if (!options.ignores_drains) steps.push_back({"Without a cluster administrator, add: --set rbac.cluster=false"});
    return steps;
}

Result<ExitCode> print_guard_values(Context& context, const GuardFlags& flags, const guard::GuardOptions& options) {
    if (!flags.instances.empty() || options.serve || options.stands_by || !options.owner_role.empty())
        return fail(ErrorCode::usage,
                    "--print-values cannot be used with --instances, --serve, --standby or --owner-role",
                    "the chart sets these flags", Hint("guard", "--print-values"));
    if (flags.encryption.encrypt)
        return fail(ErrorCode::usage, "--print-values cannot be used with --encrypt",
                    "the guard's pod has no such file",
                    "put the passphrase into a Secret, and set guard.passphraseSecret in the values");
    TRY_ASSIGN(const guard::ChartValues chart, guard::chart_values(context, options));
    output::Output& output = context.output();
    output::Document document("GuardValues", context.kube_context());
    document.add_item(fields_of(guard_values_fields, chart).json);
    for (const std::string& name : chart.instances) document.add_name(name);
    document.set_text(output::yaml_text(chart.values));
    TRY(output.print(document));
    if (output::is_document(output.settings().format)) return ExitCode::ok;

    output::print_notes(output, chart.notes);
    output::print_notes(output, next_guard_steps(chart, options, output.settings()));
    return ExitCode::ok;
}

Result<ExitCode> run(Context& context, const GuardFlags& flags) {
    if (guard::is_job_process(context.environment())) {
        TRY(guard::run_job(context));
        return ExitCode::ok;
    }
    guard::GuardOptions options = flags.options;
    TRY(read_duration(flags.failover_after, options.failover_after));
    if (!flags.serve.empty()) {
        TRY_ASSIGN(options.serve, read_serve_address(flags.serve));
    }
    TRY(drain::validate_overrides(options.overrides));
    TRY_ASSIGN(options.passphrase_file, checked_passphrase_file(flags.encryption));
    // With --instances, each line can have its own directory.
    if (flags.encryption.encrypt && options.save_directory.empty() && flags.instances.empty())
        return fail(ErrorCode::usage, "--encrypt needs --save-dir",
                    "the guard encrypts only the copies in that directory", Hint::again("--save-dir", "DIR"));
    if (context.globals().change.step)
        return fail(ErrorCode::usage, "--step cannot be used with guard", "guard runs unattended",
                    Hint("guard", "--dry-run"));
    if (flags.prints_values) return print_guard_values(context, flags, options);
    if (!flags.instances.empty()) return guard_listed_instances(context, flags.instances, options);
    GuardConsole console(context, flags);
    TRY_ASSIGN(const changes::Ended result, guard::keep_guard(context, options, console));
    const bool is_all_reported =
        result && result->report.errors.empty() && !output::is_document(context.output().settings().format);
    return is_all_reported ? Result<ExitCode>(ExitCode::ok) : console.ended(result);
}

}  // namespace

void bind_guard(Spec& spec) {
    auto flags = std::make_shared<GuardFlags>();
    spec.options = {
        {"--print-values", "", "Print the values of the guard's Helm chart, and start no guard", &flags->prints_values},
        {"--interval", "DURATION", "Interval between checks (default: 1s)", &flags->options.interval},
        {"--failover-after", "DURATION",
         "Promote a replica when the master has been down this long; only in Kubernetes without Sentinels "
         "(default: never)",
         &flags->failover_after},
        {"--master-service", "NAME", "Keep this Service pointed at the master; create it if needed",
         &flags->options.master_service},
        {"--no-evacuate", "", "Do not hold back evictions, or switch over before a drain",
         &flags->options.ignores_drains},
        {"--standby", "", "Stand by while another guard is active", &flags->options.stands_by},
        {"--save-dir", "DIR", "Copy saved writes to this directory or s3:// URL", &flags->options.save_directory},
        {"--serve", "[ADDRESS:]PORT", "Serve /livez, /readyz and /metrics (default address: 127.0.0.1)", &flags->serve},
        {"--instances", "FILE", "Guard each instance of this file; a line is NAMESPACE/NAME and its own flags",
         &flags->instances},
        {"--owner-role", "NAME", "Let Kubernetes delete the guard's PodDisruptionBudget with this Role",
         &flags->options.owner_role},
        override_option(flags->options.overrides)};
    add_encryption_options(spec.options, flags->encryption,
                           "Encrypt the copies in --save-dir; needs --passphrase-file");
    spec.description =
        "Runs until it is stopped, repairs what is safe to repair, and raises an alarm for the rest.\n"
        "With --failover-after it also replaces a dead master. Run it in the cluster, from redisctl's Helm chart; "
        "--print-values prints the chart's values for one instance, or for all in scope.";
    spec.documents = {{"GuardValues", {schema_of<guard_values_fields>}}};
    spec.examples = {
        "redisctl guard --print-values --failover-after 10s", "redisctl guard",
        "redisctl guard --instance my-redis --yes --json",    "redisctl guard --standby --serve 0.0.0.0:9122 --yes",
        "redisctl guard --failover-after 30s --yes",          "redisctl guard --master-service redis-writes --yes"};
    spec.has_other_target = [flags](const Globals&, const Environment&) { return !flags->instances.empty(); };
    spec.run = [flags](Context& context) { return run(context, *flags); };
}

}  // namespace redisctl
