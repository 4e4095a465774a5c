#include "drill/drill.h"

#include "base/text.h"
#include "commands/flags.h"
#include "net/endpoint.h"
#include "report/console.h"
#include "session/command.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

namespace redisctl {

namespace {

struct DrillFlags {
    ChangeFlags change;
    drill::Options options;
    std::vector<std::string> clients, expected;
    std::string baseline, hold, settle;
};

std::string seconds_text(const std::optional<int64_t>& ms) {
    return ms ? fmt::format("{:.1f} s", static_cast<double>(*ms) / 1000) : std::string();
}

output::Table clients_table(const drill::Report& report) {
    output::Table table{fmt::format("drill {} of {}{}  {}  {} nodes, {} Sentinels", report.fault,
                                    report.ns.empty() ? "" : report.ns + "/", report.instance, report.at, report.nodes,
                                    report.sentinels),
                        {{"CLIENT"},
                         output::numbers("WRITES-AWAY"),
                         output::numbers("READS-AWAY"),
                         output::numbers("ACKNOWLEDGED"),
                         output::numbers("LOST"),
                         {"AT-THE-END"}},
                        {}};
    for (const drill::Felt& felt : report.clients)
        table.rows.push_back({felt.client,
                              seconds_text(felt.writes_away_ms),
                              seconds_text(felt.reads_away_ms),
                              felt.acknowledged,
                              {felt.lost ? std::to_string(*felt.lost) : std::string(),
                               felt.lost.value_or(0) > 0 ? output::Tone::bad : output::Tone::plain},
                              !felt.writes_away_ms ? output::Cell("never reached")
                              : felt.came_back     ? output::Cell("answered", output::Tone::good)
                                                   : output::Cell("not answered", output::Tone::bad)});
    return table;
}

output::Table events_table(const drill::Report& report) {
    output::Table table{"", {output::numbers("AFTER"), {"WHAT"}}, {}};
    for (const drill::Happened& one : report.happened) table.rows.push_back({seconds_text(one.after_ms), one.what});
    return table;
}

// What keeps it from happening again. A server that is restarted forgets what is only set; a pod, the file too.
std::string set_for_good(const drill::Report& report, std::string_view setting) {
    return fmt::format("redisctl config set {}{}", setting, report.ns.empty() ? " --rewrite" : "");
}

bool pod_goes(const drill::Report& report) {
    return !report.ns.empty() && (report.fault == "kill" || report.fault == "stop");
}

// Lets an old master refuse the writes that no replica gets.
std::string fence_hint(const drill::Report& report) {
    if (pod_goes(report))
        return "set min-replicas-to-write 1 and min-replicas-max-lag 3 in the chart's values or the ConfigMap: a new "
               "pod forgets `config set`";
    // Its replicas do not leave it, they are only late: by ten seconds, as servers come.
    const bool late = report.fault == "isolate";
    return set_for_good(report, "min-replicas-to-write 1") +
           (late ? "\n" + set_for_good(report, "min-replicas-max-lag 3") : "");
}

std::string save_hint(const drill::Report& report) {
    return report.ns.empty() ? set_for_good(report, "appendonly yes")
                             : "keep the data on a volume, and set appendonly yes in the chart's values; what is "
                               "missing says `redisctl doctor`";
}

// What a drill brings to light, each with what prevents it.
std::vector<Finding> findings_of(const drill::Report& report) {
    std::vector<Finding> findings;
    const std::string instance = report.ns.empty() ? report.instance : report.ns + "/" + report.instance;
    if (report.emptied)
        findings.push_back({"DRILL_EMPTIED", Severity::critical, instance, "",
                            "the master came back without its data, and its replicas lost theirs by that",
                            save_hint(report)});
    for (const drill::Felt& felt : report.clients)
        if (felt.lost.value_or(0) > 0 && !report.emptied)
            findings.push_back(
                {"DRILL_LOST_WRITES", Severity::critical, instance, "",
                 fmt::format("{} acknowledged writes of the client '{}' were lost", *felt.lost, felt.client),
                 fence_hint(report) + "\nredisctl uri"});
    // For a moment there are two in each switch; and an old one that refuses writes harms nobody.
    if (report.two_masters_ms >= 1'000 && !findings.empty())
        findings.push_back({"DRILL_TWO_MASTERS", Severity::warning, instance, "",
                            fmt::format("two nodes took writes for {}", seconds_text(report.two_masters_ms)),
                            fence_hint(report)});
    return findings;
}

Result<ExitCode> show(Context& context, const std::vector<drill::Report>& reports, bool whole) {
    output::Document document("DrillReport", context.kube_context());
    output::Table list{
        "", {{"ID"}, {"AT"}, {"FAULT"}, {"INSTANCE"}, output::numbers("AWAY"), output::numbers("LOST")}, {}};
    for (const drill::Report& report : reports) {
        document.add_item(drill::to_json(report));
        document.add_name(report.id);
        std::optional<int64_t> away;
        int64_t lost = 0;
        for (const drill::Felt& felt : report.clients) {
            if (felt.follows) away = std::max(away.value_or(0), felt.writes_away_ms.value_or(0));
            lost += felt.lost.value_or(0);
        }
        list.rows.push_back({report.id, report.at, report.fault,
                             report.ns.empty() ? report.instance : report.ns + "/" + report.instance,
                             seconds_text(away), lost});
        if (!whole) continue;
        document.add_table(clients_table(report));
        document.add_table(events_table(report));
        for (const Finding& finding : findings_of(report)) document.add_finding(finding);
        for (const Error& error : report.errors) document.add_error({report.instance, "", error});
    }
    if (!whole) document.add_table(std::move(list));
    document.set_if_empty("no drill was made from this machine");
    TRY(context.output().print(document));
    if (!whole || reports.empty() || output::is_document(context.output().settings().format)) return ExitCode::ok;
    const drill::Report& report = reports.front();
    std::string text = "\n";
    if (report.late_ms.value_or(0) >= 100)
        text += fmt::format("this machine was busy, and up to {} late: times are no more exact than that\n",
                            seconds_text(report.late_ms));
    for (const drill::Expected& one : report.expected)
        text += fmt::format("expected {}: {}\n", one.text, one.holds ? "yes" : "NO");
    for (const std::string& one : report.worse)
        text += fmt::format("worse than in drill {}: {}\n", report.compared_with, one);
    for (const std::string& one : report.better)
        text += fmt::format("better than in drill {}: {}\n", report.compared_with, one);
    if (!report.compared_with.empty() && report.worse.empty() && report.better.empty())
        text += fmt::format("as in drill {}\n", report.compared_with);
    TRY(context.output().write(text));
    return ExitCode::ok;
}

Result<ExitCode> run(Context& context, const DrillFlags& flags) {
    drill::Options options = flags.options;
    options.only_plan = flags.change.dry_run;
    TRY(read_duration(flags.baseline, options.baseline));
    TRY(read_duration(flags.hold, options.hold));
    TRY(read_duration(flags.settle, options.settle));
    for (const std::string& text : flags.expected) {
        const std::optional<drill::Expectation> one = drill::read_expectation(text);
        if (!one)
            return fail(ErrorCode::usage, fmt::format("--expect: '{}' is not understood", printable(text)),
                        "it is a name, a sign and a limit: away, readsAway or lost",
                        "--expect 'away<=10s' --expect lost=0");
        options.expected.push_back(*one);
    }
    for (const std::string& text : flags.clients) {
        const size_t sign = text.find('=');
        const std::string there = sign == std::string::npos ? std::string() : text.substr(sign + 1);
        const Result<net::HostPort> address = net::parse_host_port(there, 6379);
        if (!address || sign == 0)
            return fail(ErrorCode::usage, fmt::format("--client: '{}' is not understood", printable(text)), {},
                        "--client haproxy=db.example.com:6379");
        options.clients.emplace_back(text.substr(0, sign), *address);
    }
    Console console(context.output(), flags.change);
    TRY_ASSIGN(const drill::Drilled drilled, drill::run(context, options, console));
    if (drilled.refused) return fail(*drilled.refused);
    if (!drilled.report) return ExitCode::ok;
    TRY(show(context, {*drilled.report}, true));
    if (!drilled.report->errors.empty()) return ExitCode::incomplete;
    const bool good = std::ranges::all_of(drilled.report->expected, &drill::Expected::holds);
    return good ? ExitCode::ok : ExitCode::bad_answer;
}

template <drill::Fault fault>
void bind_fault(Spec& spec) {
    auto flags = std::make_shared<DrillFlags>();
    flags->options.fault = fault;
    spec.options = {
        {"--expect", "LIMIT", "Exit with 1 unless it holds: 'away<=10s', 'readsAway<1s', lost=0 (default; repeatable)",
         &flags->expected},
        {"--client", "NAME=HOST:PORT", "One more client: through HAProxy, or a Service's address (repeatable)",
         &flags->clients},
        {"--baseline", "DURATION", "Time before the fault (default: 10s)", &flags->baseline},
        {"--settle", "DURATION", "Time to watch after the fault has ended (default: 15s)", &flags->settle},
        {"--override", "CHECK", "Ignore this failed check (repeatable; not every check can be ignored)",
         &flags->options.overrides}};
    if (fault != drill::Fault::switchover)
        spec.options.push_back({"--hold", "DURATION",
                                "How long the fault lasts (default: as long as the Sentinels need, and 15s more)",
                                &flags->hold});
    if (fault != drill::Fault::switchover && fault != drill::Fault::hang) {
        spec.options.push_back({"--fault-command", "COMMAND",
                                "Shell command that makes the fault, where redisctl cannot: on plain hosts",
                                &flags->options.fault_command});
        spec.options.push_back({"--undo-command", "COMMAND", "Shell command that ends it; it runs too if redisctl dies",
                                &flags->options.undo_command});
    }
    if (fault == drill::Fault::kill || fault == drill::Fault::stop)
        spec.options.push_back({"--backups",
                                "FOLDER",
                                "Folder in which a backup is looked for (default: the current folder)",
                                &flags->options.backups,
                                {},
                                "file"});
    for (Option& option : change_options(flags->change))
        if (option.names != "-y,--yes" && option.names != "--step") spec.options.push_back(std::move(option));
    const std::string name = fmt::format("redisctl drill {}", drill::fault_name(fault));
    spec.examples = {name + " --sentinel db1:26379 --dry-run",
                     name + " --sentinel db1:26379 --expect 'away<=10s' --json"};
    spec.run = [flags](Context& context) { return run(context, *flags); };
}

void bind_allow(Spec& spec) {
    struct AllowFlags {
        ChangeFlags change;
        std::string time;
    };
    auto flags = std::make_shared<AllowFlags>();
    spec.options = {{"--for", "DURATION", "How long drills are allowed, at most 7 days (default: 8h)", &flags->time},
                    {"--confirm",
                     "NAME",
                     "Instance name; confirms it, instead of typing it",
                     &flags->change.confirm,
                     {},
                     "instance"}};
    spec.examples = {"redisctl drill allow --sentinel db1:26379 --for 8h"};
    spec.run = [flags](Context& context) -> Result<ExitCode> {
        Millis time{8 * 3'600'000};
        TRY(read_duration(flags->time, time));
        Console console(context.output(), flags->change);
        TRY(drill::allow(context, time, console));
        output::Document document("DrillReport", context.kube_context());
        document.set_if_empty(fmt::format("drills are allowed for {} minutes", time.count() / 60'000));
        TRY(context.output().print(document));
        return ExitCode::ok;
    };
}

void bind_list(Spec& spec) {
    spec.examples = {"redisctl drill list", "redisctl drill list --json"};
    spec.run = [](Context& context) { return show(context, drill::read_all(context.environment()), false); };
}

void bind_show(Spec& spec) {
    auto ids = std::make_shared<std::vector<std::string>>();
    spec.positionals = {{"ID", "From `redisctl drill list` (default: the last one)", ids.get(), false, false}};
    spec.examples = {"redisctl drill show", "redisctl drill show 3f9c1a02b7d4"};
    spec.run = [ids](Context& context) -> Result<ExitCode> {
        std::vector<drill::Report> reports = drill::read_all(context.environment());
        if (!ids->empty()) std::erase_if(reports, [&](const drill::Report& one) { return one.id != ids->front(); });
        if (reports.empty())
            return fail(ErrorCode::not_found,
                        ids->empty() ? "no drill was made from this machine"
                                     : fmt::format("there is no drill {}", printable(ids->front())),
                        {}, "redisctl drill list");
        return show(context, {reports.front()}, true);
    };
}

}  // namespace

extern const Command drill_allow_command{
    "drill allow", Group::change, "Allow failover drills of an instance for some hours", Uses::target, {},
    bind_allow,    "DrillReport"};
extern const Command drill_kill_command{"drill kill",
                                        Group::change,
                                        "Kill the master, and say what each kind of client felt",
                                        Uses::target,
                                        {},
                                        bind_fault<drill::Fault::kill>,
                                        "DrillReport"};
extern const Command drill_stop_command{"drill stop",
                                        Group::change,
                                        "Stop the master, and say what each kind of client felt",
                                        Uses::target,
                                        {},
                                        bind_fault<drill::Fault::stop>,
                                        "DrillReport"};
extern const Command drill_hang_command{"drill hang",
                                        Group::change,
                                        "Let the master answer nobody, and say what each kind of client felt",
                                        Uses::target,
                                        {},
                                        bind_fault<drill::Fault::hang>,
                                        "DrillReport"};
extern const Command drill_isolate_command{
    "drill isolate",
    Group::change,
    "Cut the master off from its replicas, and say what each kind of client felt",
    Uses::target,
    {},
    bind_fault<drill::Fault::isolate>,
    "DrillReport"};
extern const Command drill_switch_command{"drill switch",
                                          Group::change,
                                          "Make a planned switch, and say what each kind of client felt",
                                          Uses::target,
                                          {},
                                          bind_fault<drill::Fault::switchover>,
                                          "DrillReport"};
extern const Command drill_list_command{
    "drill list", Group::inspect, "List the drills made from this machine", Uses::answer, {}, bind_list, "DrillReport"};
extern const Command drill_show_command{"drill show", Group::inspect, "Show the report of a drill", Uses::answer, {},
                                        bind_show,    "DrillReport"};

}  // namespace redisctl
