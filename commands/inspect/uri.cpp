#include "base/json_values.h"
#include "client_config/haproxy_generate.h"
#include "client_config/kubernetes_manifests.h"
#include "client_config/settings.h"
#include "client_config/upstream_from_instance.h"
#include "commands/command.h"
#include "commands/flags.h"
#include "report/answer.h"
#include "session/look.h"

#include <fmt/core.h>

#include <cstdint>
#include <memory>
#include <optional>

namespace redisctl {

namespace {

struct UriOptions {
    std::string library, haproxy, service_type;
    std::optional<int64_t> database;
    bool reads = false, outside = false, haproxy_tls = false, with_secrets = false, manifests = false;
};

Json item_of(const clients::Upstream& upstream, const clients::SettingsWish& wish, const clients::Settings& settings) {
    const clients::Access& access = settings.access;
    const auto variable = [](const clients::Password& password) {
        return password.used ? Json(password.variable) : Json(nullptr);
    };
    const bool leads = access.way == clients::Way::service || access.way == clients::Way::host;
    Json item{{"instance", upstream.name}, {"namespace", text_or_null(upstream.ns)}, {"for", wish.library}};
    item["way"] = clients::way_name(access.way);
    item["masterName"] = text_or_null(access.master_name);
    item["sentinels"] = Json::array();
    for (const net::HostPort& address : access.sentinels) item["sentinels"].push_back(net::to_string(address));
    item["writes"] = leads ? Json(net::to_string(access.writes)) : Json(nullptr);
    item["reads"] = access.reads ? Json(net::to_string(*access.reads)) : Json(nullptr);
    item["replicas"] = Json::array();
    for (const net::HostPort& address : access.replicas) item["replicas"].push_back(net::to_string(address));
    item["tls"] = access.tls;
    item["database"] = access.database;
    item["user"] = text_or_null(access.user);
    item["passwordVariable"] = variable(access.password);
    item["passwordSource"] = access.password.used ? text_or_null(upstream.redis.source) : Json(nullptr);
    item["sentinelPasswordVariable"] = variable(access.sentinel_password);
    item["sentinelPasswordSource"] =
        access.sentinel_password.used ? text_or_null(upstream.sentinel.source) : Json(nullptr);
    item["uris"] = settings.uris;
    item["text"] = settings.text;
    item["holdsPassword"] = access.password.shown || access.sentinel_password.shown;
    return item;
}

Result<void> read_haproxy_flags(const UriOptions& options, clients::SettingsWish& wish) {
    if (options.haproxy.empty()) {
        if (!options.haproxy_tls) return {};
        return fail(ErrorCode::usage, "--haproxy-tls needs --haproxy", {}, "add --haproxy HOST:PORT");
    }
    if (options.outside)
        return fail(ErrorCode::usage, "--outside cannot be used with --haproxy",
                    "with --haproxy, clients connect to HAProxy's address",
                    "omit --outside, and give --haproxy an address that works outside the cluster");
    const clients::HaproxyWish defaults;
    TRY_ASSIGN(wish.haproxy,
               net::parse_host_port(options.haproxy, options.reads ? defaults.read_port : defaults.write_port));
    wish.haproxy_tls = options.haproxy_tls;
    return {};
}

Result<void> check_manifest_flags(const Context& context, const UriOptions& options) {
    if (!options.manifests && options.service_type.empty()) return {};
    TRY(require_kubernetes(context, "--manifests", Hint("uri")));
    if (options.manifests && options.outside && options.library.empty()) return {};
    return fail(ErrorCode::usage, "to print Services, use --outside and --manifests, without --library", {},
                Hint("uri", "--outside", "--manifests"));
}

Result<ExitCode> run(Context& context, const UriOptions& options) {
    TRY(check_manifest_flags(context, options));
    clients::SettingsWish wish;
    if (!options.library.empty()) wish.library = options.library;
    wish.with_secrets = options.with_secrets;
    wish.reads = options.reads;
    if (options.reads && !clients::has_reads(wish.library))
        return fail(ErrorCode::usage, fmt::format("--reads cannot be used with --library {}", wish.library),
                    "this library writes to Redis, and replicas reject writes",
                    Hint("uri", "--reads", "--library", "redis-py"));
    if (options.database) wish.database = static_cast<int>(*options.database);
    TRY(read_haproxy_flags(options, wish));
    TRY_ASSIGN(const Look seen, wish.haproxy ? look_at_one(context) : look(context, LookFor::routes));
    output::Document document("ClientSettings", context.kube_context());
    std::string all;
    const bool several = seen.pictures.size() > 1;
    for (size_t i = 0; i < seen.pictures.size(); i++) {
        const topology::Picture& picture = seen.pictures[i];
        add_node_errors(document, picture);
        for (const topology::SentinelPicture& sentinel : picture.sentinels)
            if (sentinel.error) document.add_error({picture.full_name(), sentinel.name, *sentinel.error});
        const clients::Upstream upstream =
            upstream_of(context, seen, i, options.outside ? From::outside : From::inside);
        clients::Settings settings = clients::client_settings(upstream, wish);
        if (options.manifests) {
            const std::string type = options.service_type.empty() ? "LoadBalancer" : options.service_type;
            TRY_ASSIGN(settings.text, clients::per_pod_services(seen.found.inventory.instances[i], type));
            settings.findings.clear();
        }
        document.add_item(item_of(upstream, wish, settings));
        for (Finding& finding : settings.findings) document.add_finding(std::move(finding));
        for (const std::string& uri : settings.uris) document.add_name(uri);
        // Bare URIs stay bare, so that they can be put into a variable.
        if (several && wish.library != "uri")
            all += fmt::format("{}-- {} --\n", all.empty() ? "" : "\n", picture.full_name());
        all += settings.text;
    }
    document.set_text(std::move(all));
    return print_shown(context, document, count_answers(seen));
}

}  // namespace

void bind_uri(Spec& spec) {
    auto options = std::make_shared<UriOptions>();
    spec.options = {
        {"--library,--for", "NAME", "Client library or format (default: uri)", &options->library,
         clients::client_libraries()},
        database_option(options->database),
        {"--reads", "", "Show the settings for reading from the replicas instead", &options->reads},
        {"--outside", "", "Show addresses that work outside the cluster: load balancers, node ports",
         &options->outside},
        {"--manifests", "", "With --outside: print one Service per pod instead", &options->manifests},
        {"--service-type",
         "TYPE",
         "Service type for --manifests (default: LoadBalancer)",
         &options->service_type,
         {"NodePort", "LoadBalancer"}},
        {"--haproxy", "HOST[:PORT]",
         "Connect through HAProxy at this address (default port: 6379, or 6380 with --reads)", &options->haproxy},
        {"--haproxy-tls", "", "Use TLS to HAProxy (for a haproxy.cfg generated with --bind-tls)",
         &options->haproxy_tls},
        {"--with-secrets", "", "Show passwords instead of the variables that hold them", &options->with_secrets}};
    spec.examples = {"redisctl uri", "redisctl uri --library redis-py",
                     "redisctl uri --library ioredis --haproxy haproxy.shop.svc", "redisctl uri --reads --outside",
                     "redisctl uri --instance cache --library env --with-secrets", "redisctl uri --outside --manifests"};
    spec.run = [options](Context& context) { return run(context, *options); };
}

}  // namespace redisctl
