#include "base/json_values.h"
#include "client_config/haproxy_generate.h"
#include "client_config/kubernetes_manifests.h"
#include "client_config/settings.h"
#include "client_config/upstream_from_instance.h"
#include "commands/command.h"
#include "commands/flags.h"
#include "observe/roles.h"
#include "output/messages.h"
#include "report/answer.h"
#include "report/fields.h"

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

Json addresses_json(const std::vector<net::HostPort>& addresses) {
    Json list = Json::array();
    for (const net::HostPort& address : addresses) list.push_back(net::to_string(address));
    return list;
}

void client_settings_fields(Fields& out, const clients::Upstream& upstream, const std::string& library,
                            const clients::Settings& settings) {
    const clients::Access& access = settings.access;
    const bool leads = access.way == clients::Way::service || access.way == clients::Way::host;
    out.instance(upstream.name, upstream.ns);
    out.add("for", library, "uri, redis-py, lettuce …");
    out.one_of("way", clients::way_name(access.way), {"sentinel", "service", "host", "none"});
    out.text_or_null("masterName", access.master_name, "name of the master in Sentinel; null without Sentinels");
    out.texts("sentinels", addresses_json(access.sentinels), "host:port");
    out.text_or_null("writes", leads ? net::to_string(access.writes) : "",
                     "host:port that routes to the master; null with Sentinels, or if unknown");
    out.text_or_null("masterService", access.master_service ? net::to_string(*access.master_service) : "",
                     "with Sentinels: host:port of a Service that routes to the master; null if there is none");
    out.text_or_null("reads", access.reads ? net::to_string(*access.reads) : "",
                     "host:port that routes to replicas; null if there is none");
    out.texts("replicas", addresses_json(access.replicas),
              "host:port to read from: the address in the reads field, or the address of each connected replica");
    out.add("tls", access.tls);
    out.add("database", access.database);
    out.text_or_null("user", access.user, "null for the default user");
    out.add("passwordVariable", known_if(access.password.used, access.password.variable),
            "null if no password is used");
    out.text_or_null("passwordSource", access.password.used ? upstream.redis.source : "");
    out.text_or_null("sentinelUser", access.sentinel_user, "null for the default user");
    out.add("sentinelPasswordVariable", known_if(access.sentinel_password.used, access.sentinel_password.variable),
            "null if no password is used");
    out.text_or_null("sentinelPasswordSource", access.sentinel_password.used ? upstream.sentinel.source : "");
    out.texts("uris", settings.uris);
    out.add("text", settings.text, "the settings, ready to be pasted");
    out.add("holdsPassword", access.password.shown || access.sentinel_password.shown,
            "whether the text contains a password");
}

Result<void> read_haproxy_flags(const UriOptions& options, clients::SettingsWish& request) {
    if (options.haproxy.empty()) {
        if (!options.haproxy_tls) return {};
        return fail(ErrorCode::usage, "--haproxy-tls needs --haproxy", {}, "add --haproxy HOST:PORT");
    }
    if (options.outside)
        return fail(ErrorCode::usage, "--outside cannot be used with --haproxy",
                    "with --haproxy, clients connect to HAProxy's address",
                    "omit --outside, and give --haproxy an address that works outside the cluster");
    const clients::HaproxyWish defaults;
    TRY_ASSIGN(request.haproxy,
               net::parse_host_port(options.haproxy, options.reads ? defaults.read_port : defaults.write_port));
    request.haproxy_tls = options.haproxy_tls;
    return {};
}

Result<void> check_manifest_flags(const Context& context, const UriOptions& options) {
    if (!options.manifests && options.service_type.empty()) return {};
    TRY(require_kubernetes(context, "--manifests", Hint("uri")));
    if (options.manifests && options.outside && options.library.empty()) return {};
    return fail(ErrorCode::usage, "to print Services, use --outside and --manifests, without --library", {},
                Hint("uri", "--outside", "--manifests"));
}

// Prints the warning, and returns it as a comment for the manifests; empty if every server asks for credentials.
std::string warn_of_open_servers(Context& context, const InstanceState& state) {
    for (const NodeState& node : state.nodes) {
        const Result<std::optional<redis::Login>> login = context.login(node);
        if (!node.view || !login || *login) continue;
        const std::string warning = fmt::format(
            "warning: {} has no password, so anyone who reaches these Services can read and delete its data",
            state.full_name());
        context.messages().note(warning);
        return fmt::format("# {}\n", warning);
    }
    return {};
}

Result<ExitCode> run(Context& context, const UriOptions& options) {
    TRY(check_manifest_flags(context, options));
    clients::SettingsWish request;
    if (!options.library.empty()) request.library = options.library;
    request.with_secrets = options.with_secrets;
    request.reads = options.reads;
    if (options.reads && !clients::has_reads(request.library))
        return fail(ErrorCode::usage, fmt::format("--reads cannot be used with --library {}", request.library),
                    "this library writes to Redis, and replicas reject writes",
                    Hint("uri", "--reads", "--library", "redis-py"));
    if (options.database) request.database = static_cast<int>(*options.database);
    TRY(read_haproxy_flags(options, request));
    TRY_ASSIGN(const Observation seen,
               request.haproxy ? observe::roles_of_one(context) : observe::roles(context, observe::Extras::routes));
    output::Document document("ClientSettings", context.kube_context());
    std::string all;
    const bool several = seen.instances.size() > 1;
    for (size_t i = 0; i < seen.instances.size(); i++) {
        const InstanceState& state = seen.instances[i];
        add_node_errors(document, state);
        for (const SentinelState& sentinel : state.sentinels)
            if (sentinel.error()) document.add_error({state.full_name(), sentinel.name, *sentinel.error()});
        const clients::Upstream upstream =
            upstream_of(context, seen, i, options.outside ? From::outside : From::inside);
        clients::Settings settings = clients::client_settings(upstream, request);
        if (options.manifests) {
            const std::string type = options.service_type.empty() ? "LoadBalancer" : options.service_type;
            TRY_ASSIGN(settings.text, clients::per_pod_services(seen.instances[i], type));
            settings.findings.clear();
            settings.text.insert(0, warn_of_open_servers(context, state));
        }
        document.add_item(fields_of(client_settings_fields, upstream, request.library, settings).json);
        for (Finding& finding : settings.findings) document.add_finding(std::move(finding));
        for (const std::string& uri : settings.uris) document.add_name(uri);
        // Bare URIs stay bare, so that they can be put into a variable.
        if (several && request.library != "uri")
            all += fmt::format("{}-- {} --\n", all.empty() ? "" : "\n", state.full_name());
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
    spec.description =
        "Finds the address that follows the master through a failover: a Service, the Sentinels or HAProxy. Passwords "
        "are shown as variables.";
    spec.examples = {"redisctl uri",
                     "redisctl uri --library redis-py",
                     "redisctl uri --library ioredis --haproxy haproxy.shop.svc",
                     "redisctl uri --reads --outside",
                     "redisctl uri --instance cache --library env --with-secrets",
                     "redisctl uri --outside --manifests"};
    spec.documents = {{"ClientSettings", {schema_of<client_settings_fields>}}};
    spec.run = [options](Context& context) { return run(context, *options); };
}

}  // namespace redisctl
