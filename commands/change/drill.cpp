#include "drill/drill.h"

#include "base/text.h"
#include "commands/command.h"
#include "commands/flags.h"
#include "drill/mark.h"
#include "net/endpoint.h"
#include "report/console.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

namespace redisctl {

namespace {

struct DrillFlags {
    drill::Options options;
    std::vector<std::string> clients, expected;
};

std::string seconds_text(const std::optional<int64_t>& ms) {
    return ms ? fmt::format("{:.1f} s", static_cast<double>(*ms) / 1000) : std::string();
}

output::Table clients_table(const drill::Report& report) {
    output::Table table{fmt::format("drill {}: {} of {}{}  {}  {} nodes, {} Sentinels", report.id, report.fault,
                                    report.ns.empty() ? "" : report.ns + "/", report.instance, report.at, report.nodes,
                                    report.sentinels),
                        {{"CLIENT"},
                         output::numbers("WRITE-DOWNTIME"),
                         output::numbers("READ-DOWNTIME"),
                         output::numbers("ACKNOWLEDGED", output::Show::if_room),
                         output::numbers("LOST"),
                         {"FINAL-STATE"}},
                        {}};
    for (const drill::ClientImpact& impact : report.clients)
        table.rows.push_back({impact.client,
                              seconds_text(impact.writes_away_ms),
                              seconds_text(impact.reads_away_ms),
                              impact.acknowledged,
                              {impact.lost ? std::to_string(*impact.lost) : std::string(),
                               impact.lost.value_or(0) > 0 ? output::Tone::bad : output::Tone::plain},
                              !impact.writes_away_ms ? output::Cell("never connected")
                              : impact.came_back     ? output::Cell("recovered", output::Tone::good)
                                                     : output::Cell("not recovered", output::Tone::bad)});
    return table;
}

output::Table events_table(const drill::Report& report) {
    output::Table table{"", {output::numbers("AFTER"), {"EVENT"}}, {}};
    for (const drill::Happened& one : report.happened) table.rows.push_back({seconds_text(one.after_ms), one.what});
    return table;
}

// Returns the problems that the drill revealed, each with its remedy.
std::vector<Finding> findings_of(const drill::Report& report) {
    std::vector<Finding> findings;
    const std::string instance = report.ns.empty() ? report.instance : report.ns + "/" + report.instance;
    const auto add = [&](const std::string& code, Severity severity, const std::string& message,
                         const std::string& remedy) {
        findings.push_back({code, severity, instance, "", message, remedy.empty() ? Hint("explain", code) : remedy});
    };
    const drill::Remedies& remedies = report.remedies;
    if (report.emptied)
        add("DRILL_EMPTIED", Severity::critical,
            "the master restarted empty, and its replicas resynchronized and lost their data too", remedies.save);
    std::string lost, hint = remedies.pause.empty() ? remedies.fence : remedies.pause;
    for (const drill::ClientImpact& impact : report.clients) {
        if (impact.lost.value_or(0) == 0) continue;
        lost += lost.empty()
                    ? fmt::format("{} acknowledged writes from client '{}' were lost", *impact.lost, impact.client)
                    : fmt::format(", {} of '{}'", *impact.lost, impact.client);
        if (!impact.follows && !remedies.follow.empty()) hint += '\n' + remedies.follow;
    }
    if (!lost.empty() && !report.emptied) add("DRILL_LOST_WRITES", Severity::critical, lost, hint);
    // Every switchover briefly has two masters, and an old master that rejects writes is harmless.
    if (report.two_masters_ms >= 1'000 && !findings.empty())
        add("DRILL_TWO_MASTERS", Severity::warning,
            fmt::format("two nodes accepted writes for {}", seconds_text(report.two_masters_ms)), remedies.fence);
    return findings;
}

std::string verdict_text(const drill::Report& report) {
    std::string text = "\n";
    const auto say = [&](const std::string& line) { text += printable(line) + '\n'; };
    if (!report.ended_early.empty()) say("the drill ended early: " + report.ended_early);
    if (report.late_ms.value_or(0) >= 100)
        say(fmt::format("this machine was busy, so times may be off by up to {}", seconds_text(report.late_ms)));
    std::string judged;
    for (const drill::ClientImpact* impact : drill::judged_clients(report))
        judged += (judged.empty() ? "" : ", ") + impact->client;
    for (const drill::Expected& one : report.expected)
        say(fmt::format("expected {} for {}: {}", one.text, judged, one.holds ? "yes" : "NO"));
    for (const std::string& one : report.worse)
        say(fmt::format("worse than in drill {}: {}", report.compared_with, one));
    for (const std::string& one : report.better)
        say(fmt::format("better than in drill {}: {}", report.compared_with, one));
    if (!report.compared_with.empty() && report.worse.empty() && report.better.empty())
        say("same result as drill " + report.compared_with);
    return text;
}

Result<ExitCode> show(Context& context, const std::vector<drill::Report>& reports, bool whole) {
    output::Document document("DrillReport", context.kube_context());
    output::Table list{
        "", {{"ID"}, {"AT"}, {"FAULT"}, {"INSTANCE"}, output::numbers("DOWNTIME"), output::numbers("LOST")}, {}};
    for (const drill::Report& report : reports) {
        document.add_item(drill::to_json(report));
        document.add_name(report.id);
        std::optional<int64_t> away, lost;
        for (const drill::ClientImpact* impact : drill::judged_clients(report))
            away = std::max(away, impact->writes_away_ms);
        for (const drill::ClientImpact& impact : report.clients)
            if (impact.lost) lost = lost.value_or(0) + *impact.lost;
        list.rows.push_back({report.id, report.at, report.fault,
                             report.ns.empty() ? report.instance : report.ns + "/" + report.instance,
                             seconds_text(away), lost ? std::to_string(*lost) : std::string()});
        if (!whole) continue;
        document.add_table(clients_table(report));
        document.add_table(events_table(report));
        for (const Finding& finding : findings_of(report)) document.add_finding(finding);
        for (const Error& error : report.errors) document.add_error({report.instance, "", error});
    }
    if (!whole) document.add_table(std::move(list));
    document.set_if_empty("no drill has been run from this machine");
    TRY(context.output().print(document));
    if (!whole || reports.empty() || output::is_document(context.output().settings().format)) return ExitCode::ok;
    TRY(context.output().write(verdict_text(reports.front())));
    return ExitCode::ok;
}

Result<ExitCode> run(Context& context, const DrillFlags& flags) {
    drill::Options options = flags.options;
    for (const std::string& text : flags.expected) {
        const std::optional<drill::Expectation> one = drill::read_expectation(text);
        if (!one)
            return fail(ErrorCode::usage, fmt::format("--expect: invalid value '{}'", printable(text)),
                        "expected a metric (away, readsAway or lost), an operator and a limit",
                        "--expect 'away<=10s' --expect lost=0");
        options.expected.push_back(*one);
    }
    for (const std::string& text : flags.clients) {
        const size_t sign = text.find('=');
        const std::string there = sign == std::string::npos ? std::string() : text.substr(sign + 1);
        const Result<net::HostPort> address = net::parse_host_port(there, 6379);
        if (!address || sign == 0)
            return fail(ErrorCode::usage, fmt::format("--add-client: invalid value '{}'", printable(text)), {},
                        Hint::again("--add-client", "haproxy=db.example.com:6379"));
        const std::string name = text.substr(0, sign);
        if (name == "sentinel" || name == "node" || name == "no-timeout" ||
            std::ranges::any_of(options.clients, [&](const auto& one) { return one.first == name; }))
            return fail(ErrorCode::usage, fmt::format("--add-client: the name '{}' is already in use", printable(name)),
                        "each client has its own row in the report, and its own keys", "give it another name");
        options.clients.emplace_back(name, *address);
    }
    DocumentConsole console(context, {});
    TRY_ASSIGN(const std::optional<drill::Report> report, drill::run(context, options, console));
    if (!report) return ExitCode::ok;
    if (!output::is_document(context.output().settings().format)) TRY(context.output().write("\n"));
    TRY(show(context, {*report}, true));
    if (!report->errors.empty()) return ExitCode::incomplete;
    if (!report->ended_early.empty()) return ExitCode::rolled_back;
    const bool good = std::ranges::all_of(report->expected, &drill::Expected::holds);
    return good ? ExitCode::ok : ExitCode::bad_answer;
}

template <drill::Fault fault>
void bind_fault(Spec& spec) {
    auto flags = std::make_shared<DrillFlags>();
    flags->options.fault = fault;
    spec.options = {
        {"--expect", "LIMIT", "Exit 1 unless this limit is met: 'away<=10s', 'readsAway<1s' (default: lost=0)",
         &flags->expected},
        {"--add-client,--client", "NAME=HOST:PORT",
         "Add a client that connects to this address, e.g. HAProxy (repeatable)", &flags->clients},
        {"--baseline", "DURATION", "Time to observe before the fault (default: 10s)", &flags->options.baseline},
        {"--observe,--settle", "DURATION", "Time to observe after the fault (default: 15s)", &flags->options.settle},
        override_option(flags->options.overrides)};
    if (fault != drill::Fault::switchover)
        spec.options.push_back({"--duration,--hold", "DURATION",
                                "Duration of the fault (default: down-after-milliseconds plus 15s)",
                                &flags->options.hold});
    if (fault != drill::Fault::switchover && fault != drill::Fault::hang) {
        spec.options.push_back({"--fault-command", "COMMAND", "Command that injects the fault on plain hosts",
                                &flags->options.fault_command});
        spec.options.push_back({"--undo-command", "COMMAND", "Command that ends the fault; runs even if redisctl dies",
                                &flags->options.undo_command});
        spec.options.push_back({"--wait,--give-up", "DURATION",
                                "Time to wait for a new master (default: down-after-milliseconds plus 60s)",
                                &flags->options.give_up});
    }
    if (fault == drill::Fault::kill || fault == drill::Fault::stop)
        spec.options.push_back({"--dir,--backups", "DIR", "Directory with a recent backup (default: current directory)",
                                &flags->options.backups});
    const std::string name = fmt::format("redisctl drill {}", drill::fault_name(fault));
    const bool needs_commands = drill::ends_master(fault) || fault == drill::Fault::isolate;
    const std::string target = needs_commands ? " --context staging -n shop" : " --sentinel db1:26379";
    spec.examples = {name + target + " --dry-run", name + target + " --expect 'away<=10s' --json"};
    spec.run = [flags](Context& context) { return run(context, *flags); };
}

}  // namespace

void bind_drill_allow(Spec& spec) {
    auto duration = std::make_shared<std::string>("8h");
    spec.options = {{"--duration,--for", "DURATION",
                     "Allow drills for this long, up to 7d; 0s disallows them (default: 8h)", duration.get()}};
    spec.examples = {"redisctl drill allow --sentinel db1:26379 --duration 8h"};
    spec.run = [duration](Context& context) -> Result<ExitCode> {
        TRY_ASSIGN(const Millis time, parse_duration(*duration));
        DocumentConsole console(context, {});
        console.shows_plan = console.is_dry_run();
        TRY_ASSIGN(const changes::Ended ended, console.unless_refused(drill::allow(context, time, console)));
        if (!ended) return ExitCode::ok;
        const std::string instance = ended->ns.empty() ? ended->instance : ended->ns + "/" + ended->instance;
        output::Document document("DrillReport", context.kube_context());
        document.set_if_empty(time == Millis(0) ? fmt::format("drills of {} are no longer allowed", instance)
                                                : fmt::format("drills of {} are allowed for {}", instance, *duration));
        TRY(context.output().print(document));
        return ExitCode::ok;
    };
}

void bind_drill_kill(Spec& spec) {
    bind_fault<drill::Fault::kill>(spec);
}

void bind_drill_stop(Spec& spec) {
    bind_fault<drill::Fault::stop>(spec);
}

void bind_drill_hang(Spec& spec) {
    bind_fault<drill::Fault::hang>(spec);
}

void bind_drill_isolate(Spec& spec) {
    bind_fault<drill::Fault::isolate>(spec);
}

void bind_drill_switch(Spec& spec) {
    bind_fault<drill::Fault::switchover>(spec);
}

void bind_drill_list(Spec& spec) {
    spec.examples = {"redisctl drill list", "redisctl drill list --json"};
    spec.run = [](Context& context) { return show(context, drill::read_all(context.environment()), false); };
}

void bind_drill_show(Spec& spec) {
    auto ids = std::make_shared<std::vector<std::string>>();
    spec.positionals = {{"ID", "ID or ID prefix from `redisctl drill list` (default: the latest)", ids.get()}};
    spec.examples = {"redisctl drill show", "redisctl drill show 3f9c1a02b7d4"};
    spec.run = [ids](Context& context) -> Result<ExitCode> {
        std::vector<drill::Report> reports = drill::read_all(context.environment());
        if (!ids->empty())
            std::erase_if(reports, [&](const drill::Report& one) { return !one.id.starts_with(ids->front()); });
        if (reports.empty())
            return fail(ErrorCode::not_found,
                        ids->empty() ? "no drill has been run from this machine"
                                     : fmt::format("there is no drill {}", printable(ids->front())),
                        {}, Hint("drill list"));
        if (!ids->empty() && reports.size() > 1)
            return fail(ErrorCode::not_found, fmt::format("several drill IDs start with {}", printable(ids->front())),
                        {}, Hint("drill list"));
        return show(context, {reports.front()}, true);
    };
}

}  // namespace redisctl
