#include "client_config/haproxy_generate.h"

#include "client_config/haproxy_bind.h"
#include "client_config/kubernetes_manifests.h"
#include "client_config/upstream_from_instance.h"
#include "commands/command.h"
#include "commands/flags.h"
#include "model/addresses.h"
#include "observe/observe.h"
#include "output/messages.h"
#include "report/answer.h"
#include "report/fields.h"

#include <fmt/core.h>

#include <algorithm>
#include <cctype>
#include <memory>

namespace redisctl {

namespace {

struct HaproxyGenerateOptions {
    clients::HaproxyWish config;
    std::string bind, cluster_domain, password_variable, certificates;
    std::string image, service_type;
    bool manifests = false;
};

// It becomes a word of haproxy.cfg, and must not become two or end the line.
Result<void> take_word(std::string_view flag, const std::string& text, std::string& target) {
    if (text.empty()) return {};
    const bool plain = std::all_of(text.begin(), text.end(), [](unsigned char c) {
        return std::isalnum(c) || std::string_view("-._/:*[]%@").find(static_cast<char>(c)) != std::string_view::npos;
    });
    if (!plain)
        return fail(ErrorCode::usage, fmt::format("{}: invalid value '{}'", flag, printable(text)),
                    "only letters, digits and -._/:*[]%@ are allowed", Hint::again(flag, target));
    target = text;
    return {};
}

Result<clients::HaproxyWish> request_of(const HaproxyGenerateOptions& options) {
    clients::HaproxyWish request = options.config;
    if (request.write_port == request.read_port)
        return fail(ErrorCode::usage, "--write-port and --read-port are the same",
                    "HAProxy cannot tell writes from reads, so each needs its own port",
                    fmt::format("--write-port {} --read-port {}", request.write_port, request.write_port % 65535 + 1));
    TRY(take_word("--bind", options.bind, request.bind));
    if (const auto address = net::parse_host_port(options.bind, 0); address && address->port != 0)
        return fail(ErrorCode::usage, "--bind takes an address without a port", "HAProxy listens on two ports",
                    fmt::format("--bind {} --write-port {}", printable(address->host), address->port));
    TRY(take_word("--cluster-domain", options.cluster_domain, request.cluster_domain));
    TRY(take_word("--certificates", options.certificates, request.certificates));
    if (!options.password_variable.empty()) {
        const std::string& name = options.password_variable;
        const bool is_name =
            !std::isdigit(static_cast<unsigned char>(name.front())) &&
            std::all_of(name.begin(), name.end(), [](unsigned char c) { return std::isalnum(c) || c == '_'; });
        if (!is_name)
            return fail(ErrorCode::usage,
                        fmt::format("--password-variable: '{}' is not a valid variable name", printable(name)), {},
                        Hint::again("--password-variable", "REDIS_PASSWORD"));
        request.password_variable = name;
    }
    if (request.interval < Millis(10) || request.interval > Millis(60'000))
        return fail(ErrorCode::usage, fmt::format("--interval: invalid duration '{}ms'", request.interval.count()),
                    "it must be between 10ms and 60s", Hint::again("--interval", "100ms"));
    return request;
}

Result<clients::HaproxyDeployment> deployment_of(const Context& context, const HaproxyGenerateOptions& options) {
    clients::HaproxyDeployment deployment{"docker.io/library/haproxy:3.2", "ClusterIP"};
    if (!options.manifests) {
        if (options.image.empty() && options.service_type.empty()) return deployment;
        return fail(ErrorCode::usage, "--image and --service-type need --manifests", {}, Hint::again("--manifests"));
    }
    TRY(require_kubernetes(context, "--manifests", Hint("haproxy generate")));
    if (options.config.with_secrets)
        return fail(ErrorCode::usage, "--with-secrets cannot be used with --manifests",
                    "a ConfigMap must not hold a password; the Deployment reads it from a Secret",
                    Hint("haproxy generate", "--manifests"));
    TRY(take_word("--image", options.image, deployment.image));
    if (!options.service_type.empty()) deployment.service_type = options.service_type;
    return deployment;
}

void haproxy_server_fields(Fields& out, const clients::UpstreamNode& node) {
    out.add("name", clients::haproxy_server_name(node.name), "server name in haproxy.cfg");
    out.add("node", node.name);
    out.add("address", net::to_string(node.address), "host:port");
}

void haproxy_config_fields(Fields& out, const clients::Upstream& upstream, const clients::HaproxyWish& request,
                           const std::string& text) {
    const bool holds = upstream.redis.login && upstream.redis.read && request.with_secrets;
    out.instance(upstream.name, upstream.ns);
    out.add("writePort", request.write_port, "port for the master");
    out.add("readPort", request.read_port, "port for the connected replicas");
    out.text_or_null("passwordVariable", upstream.redis.login && !holds ? request.password_variable : "",
                     "environment variable that HAProxy reads the password from; null if no password is needed");
    out.add("holdsPassword", holds, "whether the text contains the password");
    out.list("servers", haproxy_server_fields, upstream.nodes);
    out.add("text", text, "contents of haproxy.cfg");
}

// Nothing shows which of a server's addresses is a virtual IP.
void note_other_master_address(Context& context, const InstanceState& state) {
    const NodeState* master = state.only_master();
    if (master == nullptr || !master->named || net::is_loopback(master->address.host)) return;
    for (const net::HostPort& alias : master->aliases) {
        if (model::is_host_name(alias.host) || std::ranges::count(context.globals().hosts, alias) > 0) continue;
        context.messages().note(fmt::format("the master {} also responds at {}", master->name, net::to_string(alias)),
                                fmt::format("if {} is a virtual IP, run this with --host {} instead",
                                            master->address.host, net::to_string(alias)));
        return;
    }
}

Result<ExitCode> run(Context& context, const HaproxyGenerateOptions& options) {
    TRY_ASSIGN(clients::HaproxyWish request, request_of(options));
    TRY_ASSIGN(clients::HaproxyDeployment deployment, deployment_of(context, options));
    context.needs_own_addresses = true;
    TRY_ASSIGN(const Observation seen, observe::observe(context, {.scope = observe::Scope::one}));
    const InstanceState& state = seen.state();
    clients::Upstream upstream = upstream_of(context, seen, 0);
    if (upstream.nodes.empty())
        return fail(ErrorCode::not_found, fmt::format("{} has no Redis node", state.full_name()),
                    "only Sentinels were found", Hint("pods"));

    // The Service of the manifests reaches HAProxy at its pod's address.
    if (options.bind.empty() && !options.manifests) {
        TRY_ASSIGN(request.bind, clients::default_bind_address(context, state, upstream));
        if (net::is_loopback(request.bind))
            context.messages().note("HAProxy will listen only on loopback, where the servers are",
                                    "for clients on other machines: " + Hint::again("--bind", "ADDRESS"));
    }
    note_other_master_address(context, state);

    output::Document document("HaproxyConfig", context.kube_context());
    add_node_errors(document, state);
    const std::string pod_services = options.manifests ? clients::name_pods_by_services(state, upstream) : "";
    clients::HaproxyFile file = clients::generate_haproxy(upstream, request);
    if (options.manifests) {
        for (const NodeState& node : state.nodes)
            if (deployment.password == nullptr) deployment.password = context.exact_password_secret(node);
        file.text = clients::haproxy_manifests(state, upstream, request, file.text, deployment) + pod_services;
    }
    document.add_item(fields_of(haproxy_config_fields, upstream, request, file.text).json);
    for (Finding& finding : file.findings) document.add_finding(std::move(finding));
    for (const clients::UpstreamNode& node : upstream.nodes) document.add_name(clients::haproxy_server_name(node.name));
    document.set_text(std::move(file.text));
    return print_shown(context, document, count_answers(seen));
}

}  // namespace

void bind_haproxy_generate(Spec& spec) {
    auto options = std::make_shared<HaproxyGenerateOptions>();
    spec.options = {
        {"--write-port", "PORT", "Port for the master (default: 6379)", PortNumber{&options->config.write_port}},
        {"--read-port", "PORT", "Port for the connected replicas (default: 6380)",
         PortNumber{&options->config.read_port}},
        {"--bind", "ADDRESS",
         "Address to listen on (default: loopback if the servers are there, else all; other plain hosts without a "
         "password need it)",
         &options->bind},
        {"--interval", "DURATION", "Interval between health checks of each server (default: 100ms)",
         &options->config.interval},
        {"--password-variable", "NAME", "HAProxy environment variable for the password (default: REDIS_PASSWORD)",
         &options->password_variable},
        {"--with-secrets", "", "Write the password into the file instead of using a variable",
         &options->config.with_secrets},
        {"--certificates", "DIR", "Directory with ca.crt, client.pem and server.pem (default: /etc/haproxy/redis)",
         &options->certificates},
        {"--bind-tls", "", "Accept TLS from clients, using server.pem from --certificates", &options->config.bind_tls},
        {"--cluster-domain", "NAME", "DNS domain of the cluster (default: cluster.local)", &options->cluster_domain},
        {"--manifests", "", "Print a ConfigMap, a Deployment and a Service instead", &options->manifests},
        {"--image", "IMAGE", "Image for --manifests (default: docker.io/library/haproxy:3.2)", &options->image},
        {"--service-type",
         "TYPE",
         "Service type for --manifests (default: ClusterIP)",
         &options->service_type,
         {"ClusterIP", "NodePort", "LoadBalancer"}}};
    spec.examples = {"redisctl haproxy generate --instance cache", "redisctl haproxy generate --manifests",
                     "redisctl haproxy generate --host db1:6379 --write-port 7000 --read-port 7001"};
    spec.documents = {{"HaproxyConfig", {schema_of<haproxy_config_fields>}}};
    spec.run = [options](Context& context) { return run(context, *options); };
}

}  // namespace redisctl
