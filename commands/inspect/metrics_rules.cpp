#include "base/json_values.h"
#include "base/text.h"
#include "commands/command.h"
#include "output/document.h"
#include "output/json_text.h"
#include "session/context.h"

#include <fmt/format.h>

#include <array>
#include <memory>

namespace redisctl {

namespace {

struct RulesOptions {
    size_t max_bytes = 10 << 20;
    Millis max_age = std::chrono::hours(26);  // a daily backup, plus two hours for it to finish
    bool kubernetes = false;
};

// An earlier alert suppresses those that it causes: without a master, broken replica links raise no second alert.
struct Alert {
    std::string_view name, severity, lasts;     // `lasts` is much longer than a planned switchover
    std::string_view codes;                     // finding codes
    std::string_view summary;                   // the problem, worded to follow the instance's name
    std::string_view of_severity = "critical";  // the severity of those findings
};

constexpr std::array alerts{
    Alert{"RedisNoMaster", "critical", "1m", "NO_MASTER", "has no master"},
    Alert{"RedisTwoMasters", "critical", "1m", "SPLIT_BRAIN|UNRELATED_MASTERS", "has several masters"},
    Alert{"RedisSentinelsWithoutMajority", "critical", "2m", "SENTINEL_NO_QUORUM",
          "has too few Sentinels for a failover"},
    Alert{"RedisNodeDown", "critical", "2m", "NODE_UNREACHABLE|NODE_NOT_RUNNING|NODE_DENIED|NODE_ERROR",
          "has a node that does not answer: {{ $labels.redis_pod }}", "critical|warning"},
    Alert{"RedisReplicaLinkDown", "critical", "2m", "REPLICA_LINK_DOWN",
          "has a replica that is disconnected from its master: {{ $labels.redis_pod }}"},
};

// The rules read only the labels that no scraper overwrites.
constexpr std::string_view instance_labels = "(redis_namespace, redis_instance)";
constexpr std::string_view alert_subject =
    "{{ with $labels.redis_namespace }}{{ . }}/{{ end }}{{ $labels.redis_instance }}";

std::string max_by_instance(std::string_view series) {
    return fmt::format("max by {} ({})", instance_labels, series);
}

// Without honor_labels, these three name the exporter's pod, and its replacement would restart the alert.
std::string without_target(std::string_view series) {
    return fmt::format("max without (namespace, instance, pod) ({})", series);
}

// The highest value of the past day. Series of versions without the instance's labels would never continue.
std::string past_day(std::string_view metric) {
    return max_by_instance(fmt::format("max_over_time({}{{redis_instance!=''}}[1d])", metric));
}

// Returns a PromQL clause that suppresses an alert while an already reported cause in `codes` is present.
std::string unless(const std::string& codes) {
    return fmt::format(" unless on {} redisctl_finding{{severity='critical', code=~'{}'}}", instance_labels, codes);
}

// Routes and silences match namespace, instance and pod, so an alert has them with the values of Redis. Label templates
// would do that too, but the series ALERTS shows a template's text wherever its value is empty.
std::string with_routing_labels(std::string expression) {
    for (const char* label : {"namespace", "instance", "pod"})
        expression = fmt::format("label_join({0}, '{1}', '', 'redis_{1}')", expression, label);
    return expression;
}

Json rule_with(std::string_view alert, const std::string& expression, std::string_view lasts, std::string_view severity,
               std::string_view summary, std::string_view description) {
    Json out{{"alert", alert}, {"expr", expression}, {"for", lasts}, {"labels", {{"severity", severity}}}};
    out["annotations"] = {{"summary", summary}, {"description", description}};
    return out;
}

Json rule(std::string_view alert, const std::string& expression, std::string_view lasts, std::string_view severity,
          std::string_view summary, std::string_view next) {
    const std::string target =
        "{{ if $labels.redis_namespace }} -n {{ $labels.redis_namespace }} --instance {{ $labels.redis_instance }}"
        "{{ else }} with the same --host or --sentinel flags as redisctl metrics{{ end }}";
    return rule_with(alert, with_routing_labels(expression), lasts, severity,
                     fmt::format("{} {}", alert_subject, summary), fmt::format("redisctl {}{}", next, target));
}

// These fire only for instances whose guard serves metrics, or has done so within a day.
void add_guard_rules(Json& rules) {
    rules.push_back(rule("RedisGuardAlarm",
                         "max by (redis_namespace, redis_instance, code) (redisctl_guard_alarm{code!='WRITES_LOST'})",
                         "2m", "critical", "has a problem that its guard cannot repair: {{ $labels.code }}", "status"));
    rules.push_back(
        rule("RedisWritesLost",
             max_by_instance("redisctl_guard_alarm{code='WRITES_LOST'} or redisctl_finding{code='WRITES_LOST'}"), "0m",
             "warning", "has lost acknowledged writes in a failover or a restart", "status"));
    rules.push_back(rule("RedisGuardNotObserving",
                         "time() - " + past_day("redisctl_guard_last_observation_timestamp_seconds") + " > 180", "2m",
                         "critical", "has no working guard", "doctor"));
    rules.push_back(rule("RedisGuardCannotFence", max_by_instance("redisctl_guard_can_fence") + " == 0", "30m",
                         "warning", "would need a person if the master's Kubernetes node failed", "doctor"));
}

void add_backup_rules(Json& rules, Millis max_age) {
    // A failed read leaves the time out. Without the range, a store that fails now and then would raise neither alert.
    const std::string backup_age =
        "time() - " + without_target("max_over_time(redisctl_last_backup_timestamp_seconds[15m])");
    rules.push_back(rule("RedisBackupTooOld", fmt::format("{} > {}", backup_age, max_age.count() / 1000), "10m",
                         "warning", "has no recent complete backup", "backup rdb"));
    // A recorder commits at least once a minute. After a day it counts as removed, unless --recordings expects one.
    const std::string stalled = "time() - " + without_target("redisctl_last_recording_timestamp_seconds") + " > 150";
    rules.push_back(rule("RedisRecordingStalled",
                         fmt::format("{0} < 86400 or {0} and on {1} redisctl_backup_store_up{{store='recordings'}}",
                                     stalled, instance_labels),
                         "1m", "warning", "is no longer recorded: read the recorder's log", "status"));
    rules.push_back(rule_with("RedisBackupStoreUnreadable",
                              with_routing_labels(without_target("redisctl_backup_store_up") + " == 0"), "10m",
                              "warning", fmt::format("{} has {{{{ $labels.store }}}} of unknown age", alert_subject),
                              "the log of redisctl metrics --serve says why the store cannot be read"));
}

void add_exporter_rules(Json& rules) {
    // absent() needs all exporters gone, so each instance is also compared with the past. --instances reports a failed
    // process as 0. If there never were metrics, no label names an instance.
    const std::string past = past_day("redisctl_up");
    const std::string missing = fmt::format(
        "({0} unless on {1} redisctl_up == 1) or (absent(redisctl_up) unless on () {0})", past, instance_labels);
    const std::string subject =
        fmt::format("{{{{ if $labels.redis_instance }}}}{}{{{{ else }}}}Redis{{{{ end }}}}", alert_subject);
    rules.push_back(rule_with("RedisMetricsMissing", with_routing_labels(missing), "10m", "critical",
                              subject + " has no metrics, so no other alert can fire",
                              "check the pod or process that runs redisctl metrics --serve"));
    // One set of rules serves all releases, which are not upgraded at once.
    const std::string outdated =
        "max by (namespace, instance) (redisctl_up{redis_instance=''} or "
        "redisctl_guard_active{redis_instance=''})";
    rules.push_back(rule_with("RedisMetricsOutdated", outdated, "10m", "warning",
                              "the metrics of {{ $labels.instance }} lack the label redis_instance, which alerts need",
                              "upgrade its exporter and its guard"));
}

Json rules_of(uint64_t max_bytes, Millis max_age) {
    Json rules = Json::array();
    std::string reported;
    for (const Alert& alert : alerts) {
        std::string expression = without_target(
            fmt::format("redisctl_finding{{severity=~'{}', code=~'{}'}}", alert.of_severity, alert.codes));
        if (!reported.empty()) expression += unless(reported);
        rules.push_back(rule(alert.name, expression, alert.lasts, alert.severity, alert.summary, "doctor"));
        reported += (reported.empty() ? "" : "|") + std::string(alert.codes);
    }
    const std::string others = fmt::format("redisctl_finding{{severity='critical', code!~'{}'}}", reported);
    rules.push_back(rule("RedisCriticalFinding", without_target(others) + unless(reported), "5m", "critical",
                         "has a critical problem: {{ $labels.code }}", "doctor"));
    // A master forgets a dead replica, so no finding may name it. The median ignores temporary replicas.
    rules.push_back(rule("RedisReplicaMissing",
                         fmt::format("{0} < floor(quantile_over_time(0.5, {0}[1d:1m])) unless on {1} "
                                     "redisctl_finding{{code=~'{2}'}}",
                                     max_by_instance("redis_connected_slaves{role='master', redis_instance!=''}"),
                                     instance_labels, reported),
                         "5m", "warning", "has fewer replicas than usual", "doctor"));
    rules.push_back(rule("RedisReplicaLag",
                         fmt::format("{} - on {} group_right {} > {}",
                                     max_by_instance("redis_master_repl_offset{role='master', redis_instance!=''}"),
                                     instance_labels, without_target("redis_slave_repl_offset"), max_bytes) +
                             unless(reported),
                         "5m", "warning",
                         "has a lagging replica: {{ $labels.redis_pod }}, {{ $value | humanize1024 }}B",
                         "replication-info"));
    add_backup_rules(rules, max_age);
    add_guard_rules(rules);
    add_exporter_rules(rules);
    return rules;
}

Result<ExitCode> run(Context& context, const RulesOptions& options) {
    if (options.max_age < Millis(1000))
        return fail(ErrorCode::usage, "--max-age must be at least 1s", {}, Hint::again("--max-age", "26h"));
    const Json groups = Json::array({{{"name", "redisctl"}, {"rules", rules_of(options.max_bytes, options.max_age)}}});
    output::Document document("MetricsRules", "");
    document.add_item({{"groups", groups}});
    for (const Json& one : groups.front().at("rules")) document.add_name(one.at("alert").get<std::string>());
    Json file;
    if (options.kubernetes)
        file = {{"apiVersion", "monitoring.coreos.com/v1"},
                {"kind", "PrometheusRule"},
                {"metadata", {{"name", "redisctl"}}},
                {"spec", {{"groups", groups}}}};
    else
        file = {{"groups", groups}};
    document.set_text(output::yaml_text(file));
    TRY(context.output().print(document));
    return ExitCode::ok;
}

}  // namespace

// https://prometheus.io/docs/prometheus/latest/configuration/alerting_rules/, and the field spec.groups of
// https://prometheus-operator.dev/docs/api-reference/api/#monitoring.coreos.com/v1.PrometheusRule
void bind_metrics_rules(Spec& spec) {
    auto options = std::make_shared<RulesOptions>();
    spec.options = {{"--manifests,--kubernetes", "", "Print a PrometheusRule manifest for the Prometheus operator",
                     &options->kubernetes},
                    {"--max-bytes", "SIZE", "Maximum replica lag (default: 10MiB)", ByteSize{&options->max_bytes}},
                    {"--max-age", "DURATION", "Maximum age of the newest backup (default: 26h)", &options->max_age}};
    spec.examples = {"redisctl metrics rules", "redisctl metrics rules --manifests --max-age 50h"};
    spec.run = [options](Context& context) { return run(context, *options); };
}

}  // namespace redisctl
