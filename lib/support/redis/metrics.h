// INFO as Prometheus metrics, by the names that redis_exporter gave them, so that its alerts and dashboards go on
// working; and what redisctl itself found out, as redisctl_…. Pure.
// https://github.com/oliver006/redis_exporter exporter/exporter.go, info.go and sentinels.go;
// https://prometheus.io/docs/instrumenting/exposition_formats/#text-based-format
#pragma once

#include "base/finding.h"
#include "redis/info_fields.h"
#include "redis/sentinel_view.h"

#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace redisctl::redis {

using MetricLabels = std::vector<std::pair<std::string, std::string>>;

// The labels namespace, instance and pod of each sample are repeated as redis_namespace, redis_instance and redis_pod.
class Metrics {
  public:
    // What a node said of itself, INFO of all the sections of metric_sections() together. What it does not say, or what
    // is no number, is left out: unknown is never 0.
    void add_node(const InfoFields& info, const MetricLabels& labels);
    // A node that gave no answer: redis_up is 0, and all else unknown.
    void add_silent(const MetricLabels& labels);
    void add_sentinel(const SentinelView& sentinel, const MetricLabels& labels);
    // redisctl_up, which no other exporter has.
    void add_instance(const MetricLabels& labels);
    // redisctl_finding, which is 1 as long as it lasts; labels: of the instance and the node that it is about.
    void add_finding(const Finding& finding, const MetricLabels& labels);
    // When the newest whole backup was made, in seconds since 1970; 0: there is none.
    void add_last_backup(int64_t time, const MetricLabels& labels);
    void add_last_recording(int64_t time, const MetricLabels& labels);

    // `help` must be a literal.
    void add_gauge(const std::string& name, std::string_view help, MetricLabels labels, double value) {
        add(name, help, Type::gauge, std::move(labels), value);
    }
    void add_counter(const std::string& name, std::string_view help, MetricLabels labels, double value) {
        add(name, help, Type::counter, std::move(labels), value);
    }

    // Adds the samples of `other`, each with these labels too.
    void add_all(const Metrics& other, const MetricLabels& labels);

    struct Sample {
        std::string name;
        MetricLabels labels;
        double value;
    };
    std::vector<Sample> samples() const;  // sorted by name

    // The exposition format 0.0.4: each family once, with its help and type, sorted by name. Any bytes in labels are
    // escaped.
    std::string text() const;

  private:
    enum class Type { gauge, counter };
    struct Family {
        std::string_view help;
        Type type;
        std::vector<std::pair<MetricLabels, double>> samples;
    };
    void add(const std::string& name, std::string_view help, Type type, MetricLabels labels, double value);
    void add_replication(const InfoFields& info, const MetricLabels& labels);
    void add_databases(const InfoFields& info, const MetricLabels& labels);

    std::map<std::string, Family> families_;
};

std::vector<std::string_view> metric_sections();

}  // namespace redisctl::redis
