#include "redis/metrics.h"

#include "backup_store/catalog.h"
#include "backup_store/catalog_watch.h"
#include "backup_store/identity.h"
#include "base/interrupt.h"
#include "base/json_values.h"
#include "base/text.h"
#include "commands/command.h"
#include "commands/flags.h"
#include "health/assessment.h"
#include "kube/read_cache.h"
#include "net/http_server.h"
#include "observe/ask_each.h"
#include "observe/info_fields.h"
#include "observe/observe.h"
#include "report/merged_report.h"
#include "report/node_rows.h"
#include "rules/protection.h"
#include "session/all_targets.h"
#include "session/node_names.h"
#include "supervisor/supervisor.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <optional>

namespace redisctl {

namespace {

constexpr std::string_view metrics_path = "/metrics", text_type = "text/plain; version=0.0.4; charset=utf-8";
// Prometheus waits for 10 s by default; a silent node shall not cost it the others.
constexpr Millis scrape_in{5'000}, named_system_scrape_in{2'000};
constexpr Millis store_poll_interval{1'000};

struct MetricsOptions {
    std::vector<std::string> nodes;
    std::string serve, backups, recordings, instances;
};

// The catalogs of --dir and --recordings. One is absent without its flag, and until it has been read.
struct Stores {
    std::optional<backup::SharedCatalog> backups, recordings;
    bool expects_recording = false;  // with --recordings; otherwise, recordings may be among the backups
};

struct SentinelMetrics {
    const SentinelState* sentinel;
    redis::Metrics metrics;
};

// What is known of one instance besides its servers' own numbers.
struct InstanceMetrics {
    std::vector<SentinelMetrics> sentinels;
    redis::Metrics own;  // findings, the newest backup
};

struct Collected {
    redis::Metrics all;
    std::vector<redis::Metrics> by_node;
    std::vector<redis::Role> roles;
    std::vector<InstanceState> states;
    std::vector<InstanceMetrics> instances;  // of each state
    observe::Asked asked;
};

redis::MetricLabels labels_of(const std::string& ns, const std::string& instance, const std::string& node) {
    return {{"namespace", ns}, {"instance", instance}, {"pod", node}};
}

void add_nodes(Collected& collected) {
    const auto& sections = redis::metric_sections();
    for (observe::AskedNode& node : collected.asked.nodes) {
        const Result<redis::InfoFields> info = observe::info_of(node.replies, sections);
        const redis::Role role = info ? observe::role_of(*info) : redis::Role::unknown;
        redis::MetricLabels labels = labels_of(node.instance->ns, node.instance->name, node.node->name);
        labels.emplace_back("role", redis::role_name(role));
        redis::Metrics own;
        for (redis::Metrics* metrics : {&own, &collected.all})
            info ? metrics->add_node(*info, labels) : metrics->add_silent(labels);
        collected.by_node.push_back(std::move(own));
        collected.roles.push_back(role);
        if (!info) node.replies = fail(info.error());
    }
}

// The times of a store that cannot be read are unknown, and so are left out.
void add_stores(const Stores& stores, const backup::Manifest& instance, redis::Metrics& metrics) {
    const redis::MetricLabels labels{{"namespace", instance.ns}, {"instance", instance.instance}};
    const auto add_store = [&](const char* name, const std::optional<backup::SharedCatalog>& catalog) {
        if (!catalog) return std::shared_ptr<const backup::Catalog>();
        redis::MetricLabels of_store = labels;
        of_store.emplace_back("store", name);
        metrics.add_gauge("redisctl_backup_store_up", "1 if the latest read of the directory succeeded",
                          std::move(of_store), catalog->has_value() ? 1 : 0);
        return catalog->value_or(nullptr);
    };
    if (const auto backups = add_store("backups", stores.backups)) {
        metrics.add_last_backup(backup::time_of_last_good(*backups, instance).value_or(0), labels);
        const std::optional<int64_t> recorded = backup::time_of_last_recording(*backups, instance);
        if (recorded && !stores.expects_recording) metrics.add_last_recording(*recorded, labels);
    }
    if (const auto recordings = add_store("recordings", stores.recordings))
        metrics.add_last_recording(backup::time_of_last_recording(*recordings, instance).value_or(0), labels);
}

// What is unknown has no series.
void add_protection(const InstanceState& state, redis::Metrics& metrics) {
    const rules::Protection protection = rules::protection_of(state);
    redis::MetricLabels labels = labels_of(state.ns, state.name, "");
    if (protection.is_permanent)
        metrics.add_gauge("redisctl_failover_permanent", "Whether a failover survives restarts and deployments.",
                          labels, *protection.is_permanent ? 1 : 0);
    if (!protection.after) return;
    labels.emplace_back("by", rules::name_of(protection.by));
    metrics.add_gauge("redisctl_automatic_failover", "Seconds that the master must be down before it is replaced.",
                      std::move(labels), std::chrono::duration<double>(*protection.after).count());
}

// Adds the observed state. If nodes are named, only what concerns them.
Result<void> add_instances(Context& context, const MetricsOptions& options, const Stores& stores,
                           Collected& collected) {
    TRY_ASSIGN(const NodeNames wanted, NodeNames::among(collected.asked.found, options.nodes, context.globals().nodes));
    const bool everything = options.nodes.empty() && context.globals().nodes.empty();
    for (const InstanceState& state : collected.states) {
        const fleet::Instance& found = collected.asked.found.inventory.instances[collected.instances.size()];
        InstanceMetrics& instance = collected.instances.emplace_back();
        for (const SentinelState& sentinel : state.sentinels) {
            if (!wanted.has(sentinel)) continue;
            redis::MetricLabels labels = labels_of(state.ns, state.name, sentinel.name);
            labels.emplace_back("role", "sentinel");
            redis::Metrics own;
            for (redis::Metrics* metrics : {&own, &collected.all})
                sentinel.view ? metrics->add_sentinel(*sentinel.view, labels) : metrics->add_silent(labels);
            instance.sentinels.push_back({&sentinel, std::move(own)});
        }
        for (redis::Metrics* metrics : {&instance.own, &collected.all}) {
            metrics->add_instance(labels_of(state.ns, state.name, ""));
            if (everything) add_protection(state, *metrics);
            for (const Finding& finding : state.findings)
                if (finding.node.empty() ? everything : wanted.has(state.ns, finding.node))
                    metrics->add_finding(finding, labels_of(state.ns, state.name, finding.node));
            if (everything && (stores.backups || stores.recordings))
                add_stores(stores, backup::manifest_for(context, InstanceState(found)), *metrics);
        }
    }
    return {};
}

Result<Collected> collect(Context& context, const MetricsOptions& options, const Stores& stores) {
    Collected collected;
    TRY_ASSIGN(Observation seen,
               health::assess(context, health::Depth::health, {.purpose = observe::Purpose::protection}));
    collected.states = std::move(seen.instances);
    TRY_ASSIGN(collected.asked,
               observe::ask_each(context, std::move(seen.found), options.nodes,
                                 observe::info_requests(redis::metric_sections()), observe::Sentinels::left_out));
    add_nodes(collected);
    TRY(add_instances(context, options, stores, collected));
    return collected;
}

Json samples_json(const redis::Metrics& metrics) {
    Json all = Json::array();
    for (const redis::Metrics::Sample& sample : metrics.samples()) {
        Json labels = Json::object();
        for (const auto& [name, value] : sample.labels) labels[name] = value;
        all.push_back({{"name", sample.name}, {"labels", labels}, {"value", sample.value}});
    }
    return all;
}

void add_to_item(const InstanceMetrics& instance, Json& item) {
    item["sentinels"] = Json::array();
    for (const SentinelMetrics& one : instance.sentinels) {
        const auto error = error_of(one.sentinel->view);
        item["sentinels"].push_back({{"name", one.sentinel->name},
                                     {"metrics", samples_json(one.metrics)},
                                     {"error", error_or_null(error, one.sentinel->name)}});
    }
    item["metrics"] = samples_json(instance.own);
}

// Another cluster may use the same names, and Prometheus rejects a series that appears twice.
redis::MetricLabels labels_of_target(Context& target) {
    const AllTargets* targets = AllTargets::current();
    if (targets == nullptr || !targets->is_in_other_cluster(target)) return {};
    return {{"named_system", target.globals().system_name}};
}

// `all` has the metrics of the earlier targets, because each family may be printed only once.
Result<ExitCode> print_target(Context& context, const MetricsOptions& options, const Stores& stores,
                              redis::Metrics& all) {
    context.begin_operation("metrics");
    TRY_ASSIGN(const Collected collected, collect(context, options, stores));
    output::Document document("Metrics", context.kube_context());
    const std::vector<fleet::Instance>& instances = collected.asked.found.inventory.instances;
    Answered answered = fill_rows(
        document, collected.asked,
        [&](const observe::AskedNode& node, Fields& row) -> std::optional<Error> {
            const auto i = static_cast<size_t>(&node - collected.asked.nodes.data());
            row.json["role"] = redis::role_name(collected.roles[i]);
            row.json["metrics"] = samples_json(collected.by_node[i]);
            return error_if_failed(node.replies);
        },
        [&](const fleet::Instance& instance, Json& item) {
            add_to_item(collected.instances[static_cast<size_t>(&instance - instances.data())], item);
        });
    for (size_t i = 0; i < instances.size(); i++) {
        if (!instances[i].has_no_pods()) continue;
        Json item{{"instance", instances[i].name}, {"namespace", instances[i].ns}, {"nodes", Json::array()}};
        add_to_item(collected.instances[i], item);
        document.add_item(std::move(item));
    }
    for (size_t i = 0; i < collected.instances.size(); i++)
        for (const SentinelMetrics& one : collected.instances[i].sentinels) {
            answered.count(error_of(one.sentinel->view));
            if (one.sentinel->error())
                document.add_error({collected.states[i].full_name(), one.sentinel->name, *one.sentinel->error()});
        }
    all.add_all(collected.all, labels_of_target(context));
    document.set_text(all.text());
    return print_shown(context, document, answered);
}

// A single run has no log to report to, so it fails if the directory cannot be listed.
Result<std::optional<backup::SharedCatalog>> read_store_once(Context& context, const std::string& directory) {
    std::optional<backup::SharedCatalog> result;
    if (directory.empty()) return result;
    TRY_ASSIGN(backup::Catalog catalog, backup::read_catalog(context, directory));
    if (const Result<void> complete = backup::require_all_manifests(catalog); !complete) {
        context.messages().warn(complete.error());
        result.emplace(fail(complete.error()));
    } else {
        result.emplace(std::make_shared<const backup::Catalog>(std::move(catalog)));
    }
    return result;
}

Result<ExitCode> print(Context& context, const MetricsOptions& options) {
    Stores stores{{}, {}, !options.recordings.empty()};
    TRY_ASSIGN(stores.backups, read_store_once(context, options.backups));
    TRY_ASSIGN(stores.recordings, read_store_once(context, options.recordings));
    redis::Metrics all;
    const auto report = [&](Context& target) { return print_target(target, options, stores, all); };
    AllTargets* targets = AllTargets::current();
    return targets == nullptr ? report(context) : print_merged(context, *targets, report);
}

// A named system that cannot be read has redis_up 0. `timeout` is absent at the first observation.
Result<redis::Metrics> scrape(Context& context, const MetricsOptions& options, const Stores& stores,
                              std::optional<Millis> timeout) {
    redis::Metrics all;
    const auto visit = [&](Context& target) -> Result<void> {
        target.begin_operation("metrics");
        if (timeout) target.look_until(Deadline::after(&target == &context ? *timeout : named_system_scrape_in));
        TRY_ASSIGN(const Collected collected, collect(target, options, stores));
        all.add_all(collected.all, labels_of_target(target));
        return {};
    };
    AllTargets* targets = AllTargets::current();
    if (targets == nullptr) {
        TRY(visit(context));
        return all;
    }
    TRY_ASSIGN(const std::vector<output::ErrorItem> failures, targets->for_each(visit));
    for (const output::ErrorItem& failure : failures) {
        if (failure.instance.empty() || targets->wired_target() == nullptr) return fail(failure.error);
        all.add_silent(labels_of("", failure.instance, ""));
    }
    return all;
}

Result<redis::Metrics> scrape_from_watches(Context& context, const MetricsOptions& options, const Stores& stores,
                                           kube::ReadCache& cache) {
    cache.begin_poll();
    const kube::ReadCache::Scope cached(cache);
    return scrape(context, options, stores, scrape_in);
}

// Reads the stores in the background, so that a scrape neither waits for them nor fails with them.
class StoreWatches {
  public:
    StoreWatches(Context& context, const MetricsOptions& options) {
        if (!options.backups.empty()) backups_.emplace(context, options.backups);
        if (!options.recordings.empty()) recordings_.emplace(context, options.recordings);
    }

    Stores poll() { return {latest_of(backups_), latest_of(recordings_), recordings_.has_value()}; }
    Deadline next_poll() const {
        return backups_ || recordings_ ? Deadline::after(store_poll_interval) : Deadline::never();
    }

  private:
    static std::optional<backup::SharedCatalog> latest_of(std::optional<backup::CatalogWatch>& watch) {
        if (!watch) return std::nullopt;
        watch->poll();
        return watch->latest();
    }

    std::optional<backup::CatalogWatch> backups_, recordings_;
};

// Each scrape observes again, so the metrics are current and an idle exporter asks no server.
Result<ExitCode> serve(Context& context, const MetricsOptions& options) {
    if (output::is_document(context.output().settings().format))
        return fail(ErrorCode::usage, "--serve cannot be used with -o",
                    "the metrics are always served in Prometheus format", "leave out -o");
    TRY_ASSIGN(const net::HostPort address, read_serve_address(options.serve));
    // An error in the first observation is permanent, such as a wrong target.
    TRY(scrape(context, options, {}, std::nullopt));
    net::Loop& loop = context.wired() ? context.loop() : AllTargets::current()->wired_target()->loop();
    TRY_ASSIGN(const std::unique_ptr<net::HttpServer> server, net::HttpServer::listen(loop, address));
    TRY(context.output().write(
        fmt::format("http://{}{}\n", net::to_string({address.host, server->port()}), metrics_path)));
    // Under --instances, many exporters would list the same namespace at every scrape.
    std::optional<kube::ReadCache> cache;
    if (net::is_socket_path(address.host) && context.in_kubernetes()) cache.emplace(*context.client());
    context.messages().show_times();
    StoreWatches watches(context, options);
    while (interrupt::count() == 0 && !context.output().closed()) {
        const Stores stores = watches.poll();
        for (const std::string& path : server->paths()) {
            if (path != metrics_path) {
                server->answer(path, path == "/" ? 200 : 404, "text/plain", "metrics are at /metrics\n");
                continue;
            }
            const Result<redis::Metrics> collected = cache ? scrape_from_watches(context, options, stores, *cache)
                                                           : scrape(context, options, stores, scrape_in);
            if (collected)
                server->answer(path, 200, text_type, collected->text());
            else
                server->answer(path, 503, "text/plain", printable(collected.error().message) + "\n");
        }
        if (!loop.pause(watches.next_poll(), [&] { return server->asked(); })) break;
    }
    return ExitCode::ok;
}

Result<ExitCode> serve_listed_instances(Context& context, const MetricsOptions& options) {
    if (options.serve.empty())
        return fail(ErrorCode::usage, "--instances needs --serve", {}, Hint::again("--serve", "9121"));
    TRY_ASSIGN(const net::HostPort address, read_serve_address(options.serve));
    TRY(supervisor::supervise(context, {.command = "metrics",
                                        .file = options.instances,
                                        .serve = address,
                                        .liveness_path = "/",
                                        .failure_gauge = "redisctl_up"}));
    return ExitCode::ok;
}

}  // namespace

void bind_metrics(Spec& spec) {
    auto options = std::make_shared<MetricsOptions>();
    spec.options = {
        {"--serve", "[ADDRESS:]PORT",
         "Serve the metrics at /metrics until Ctrl-C (default address: 127.0.0.1; port 0 picks a free one)",
         &options->serve},
        {"--instances", "FILE", "Serve each instance of this file; a line is NAMESPACE/NAME and its own flags",
         &options->instances},
        {"--dir,--backups", "DIR", "Backup directory; adds a metric for each instance's last backup time",
         &options->backups},
        {"--recordings", "DIR", "Directory of the continuous recordings, if it differs from --dir",
         &options->recordings}};
    spec.positionals = {nodes_to_show(options->nodes)};
    spec.examples = {"redisctl metrics", "redisctl metrics --serve 9121",
                     "redisctl metrics -A --serve 0.0.0.0:9121 --dir /var/backups/redis"};
    spec.obeys_node = true;
    spec.has_other_target = [options](const Globals&, const Environment&) { return !options->instances.empty(); };
    spec.run = [options](Context& context) {
        if (!options->instances.empty()) return serve_listed_instances(context, *options);
        return options->serve.empty() ? print(context, *options) : serve(context, *options);
    };
}

}  // namespace redisctl
