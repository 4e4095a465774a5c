#include "client_config/settings.h"

#include "client_config/settings_text.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>

namespace redisctl::clients {

namespace {

using Text = std::string (*)(const Access&);

struct Library {
    std::string_view name;
    Text text;
    Text reads;                   // settings for replica reads; nullptr if unsupported
    bool sentinels_reads;         // it asks the Sentinels for replicas too
    std::string_view retry_hint;  // empty: its settings retry a write that a switch interrupted
};

template <auto uris>
std::string uri_lines(const Access& access) {
    return fmt::format("{}\n", fmt::join(uris(access), "\n"));
}

constexpr std::string_view kNameTheLibrary =
    "for settings that reconnect and retry, specify your library with --library: redis-py, celery, lettuce, go-redis "
    "or ioredis";

constexpr std::array<Library, 10> kLibraries{
    {{"uri", uri_lines<uris_of>, uri_lines<read_uris_of>, false, kNameTheLibrary},
     {"env", env_text, env_reads, false, kNameTheLibrary},
     {"redis-py", redis_py_text, redis_py_reads, true, ""},
     {"celery", celery_text, nullptr, false, ""},
     {"lettuce", lettuce_text, lettuce_reads, true, ""},
     {"jedis", jedis_text, jedis_reads, false,
      "retry in the application after a JedisConnectionException, or a JedisDataException with READONLY"},
     {"go-redis", go_redis_text, go_redis_reads, true, ""},
     {"ioredis", ioredis_text, ioredis_reads, true, ""},
     {"node-redis", node_redis_text, node_redis_reads, true,
      "retry in the application after a closed connection, or an error that starts with READONLY"},
     {"phpredis", phpredis_text, phpredis_reads, false,
      "after a RedisException, connect again and retry in the application"}}};

const Library& library_called(std::string_view name) {
    const auto found = std::ranges::find(kLibraries, name, &Library::name);
    return found == kLibraries.end() ? kLibraries.front() : *found;
}

Password password_of(const Credential& credential, const std::string& variable, bool shown) {
    Password password{credential.login.has_value(), variable, {}};
    if (password.used && shown && credential.read) password.shown = credential.login->password;
    return password;
}

const UpstreamNode* master_of(const Upstream& upstream) {
    for (const UpstreamNode& node : upstream.nodes)
        if (node.name == upstream.master) return &node;
    return nullptr;
}

// External clients use Sentinel only if they can reach both a Sentinel and the master address that it reports.
bool asks_sentinels(const Upstream& upstream) {
    if (upstream.master_name.empty()) return false;
    return !upstream.outside ||
           (upstream.told_inside.empty() && (upstream.sentinel_service || !upstream.sentinels.empty()));
}

// For its clients, HAProxy is a Service that follows the master or the replicas. Only the login is passed through.
Upstream behind_haproxy(const Upstream& instance, const SettingsWish& options, const net::HostPort& address) {
    Upstream proxy;
    proxy.name = instance.name;
    proxy.ns = instance.ns;
    proxy.outside = true;  // the user gave the address, so it is not reported as cluster-internal
    proxy.redis = instance.redis;
    proxy.passwords_differ = instance.passwords_differ;
    proxy.tls = options.haproxy_tls;
    (options.reads ? proxy.replica_service : proxy.master_service) =
        UpstreamService{address.host, address.port, true, "haproxy"};
    return proxy;
}

Access access_to(const Upstream& upstream, const SettingsWish& options) {
    Access access;
    access.tls = upstream.tls;
    access.sentinel_tls = upstream.sentinel_tls;
    access.client_certificate = upstream.tls && upstream.client_certificate;
    access.database = options.database;
    if (upstream.redis.login) access.user = upstream.redis.login->user;
    if (upstream.sentinel.login) access.sentinel_user = upstream.sentinel.login->user;
    access.password = password_of(upstream.redis, options.password_variable, options.with_secrets);
    access.sentinel_password = password_of(upstream.sentinel, options.sentinel_password_variable, options.with_secrets);
    if (const auto& service = upstream.replica_service) access.reads = net::HostPort{service->host, service->port};
    if (access.reads && upstream.replica_service->leads_there)
        access.replicas = {*access.reads};
    else
        for (const UpstreamNode& node : upstream.nodes)
            if (node.linked) access.replicas.push_back(node.address);
    // A Sentinel-aware library needs no proxy. A plain URI prefers the proxy, because not every client parses Sentinel
    // URIs.
    const bool by_proxy = upstream.proxy_service && (options.library == "uri" || options.library == "env");
    if (asks_sentinels(upstream) && !by_proxy) {
        access.way = Way::sentinel;
        access.master_name = upstream.master_name;
        if (const auto& master = upstream.master_service; master && master->leads_there)
            access.master_service = net::HostPort{master->host, master->port};
        // Any Sentinel can answer, so their shared Service is enough. Its address survives pod replacement.
        if (const auto& service = upstream.sentinel_service)
            access.sentinels.push_back({service->host, service->port});
        else
            for (const UpstreamNode& node : upstream.sentinels) access.sentinels.push_back(node.address);
    } else if (const auto& service = upstream.proxy_service ? upstream.proxy_service : upstream.master_service) {
        access.way = Way::service;
        access.writes = {service->host, service->port};
    } else if (const UpstreamNode* master = master_of(upstream)) {
        access.way = Way::host;
        access.writes = master->address;
    }
    return access;
}

// A finding never shows the password, even with --with-secrets.
std::string master_service_uri(Access access, const net::HostPort& service) {
    access.way = Way::service;
    access.writes = service;
    access.password.shown.reset();
    return uris_of(access).front();
}

class Findings {
  public:
    explicit Findings(const Upstream& upstream) : upstream_(upstream) {}

    std::vector<Finding> about(const Access& access, const Library& library, bool reads) {
        if (!upstream_.told_inside.empty())
            add(Severity::warning, "CLIENTS_SENTINELS_TELL_INSIDE",
                fmt::format("the Sentinels report the master as {}, which clients outside the cluster cannot reach",
                            upstream_.told_inside),
                "to give each pod an external address: " + Hint("uri", "--outside", "--manifests"));
        reads ? reading(access, library) : reaching(access);
        if (access.way == Way::sentinel && (!reads || library.sentinels_reads)) sentinels(access);
        if (access.way == Way::sentinel && !reads && library.name == "uri" && !access.sentinel_user.empty())
            add(Severity::info, "CLIENTS_SENTINEL_USER",
                fmt::format("clients log in to the Sentinels as {}, and a URI has no place for that login",
                            access.sentinel_user),
                "to get both logins: " + Hint("uri", "--library", "env"));
        if (access.tls) certificate(access, reads);
        if (upstream_.passwords_differ)
            add(Severity::warning, "CLIENTS_PASSWORDS_DIFFER", "the nodes have different passwords",
                "use one password for all nodes; otherwise clients cannot log in after a failover");
        if (!library.retry_hint.empty() && !reads && access.way != Way::none)
            add(Severity::info, "CLIENTS_MUST_RETRY",
                "after a failover, clients get READONLY or a closed connection: they have to reconnect and retry",
                std::string(library.retry_hint));
        if (upstream_.in_kubernetes() && !upstream_.outside &&
            (reads ? !access.replicas.empty() : access.way != Way::none))
            add(Severity::info, "CLIENTS_INSIDE_ONLY", "these addresses work only inside the cluster",
                "to get external addresses: " + Hint("uri", "--outside"));
        return std::move(findings_);
    }

  private:
    void add(Severity severity, std::string code, std::string message, std::string hint) {
        findings_.push_back(
            {std::move(code), severity, upstream_.full_name(), "", std::move(message), std::move(hint)});
    }

    void shut_in(std::string_view whom) {
        add(Severity::warning, "CLIENTS_NO_WAY_IN", fmt::format("no Service exposes {} outside the cluster", whom),
            "to use HAProxy with a Service of type LoadBalancer: " + Hint("haproxy generate"));
    }

    void reading(const Access& access, const Library& library) {
        if (access.replicas.empty() && upstream_.outside && upstream_.replicated)
            shut_in("the replicas");
        else if (access.replicas.empty())
            add(Severity::warning, "CLIENTS_NO_REPLICA",
                "no replica is available for reads, because none is connected to the master", Hint("replication-info"));
        const bool follows = access.way == Way::sentinel && library.sentinels_reads;
        const bool by_service = upstream_.replica_service && upstream_.replica_service->leads_there;
        if (!access.replicas.empty() && !by_service && !follows)
            add(Severity::warning, "CLIENTS_FOLLOW_NO_SWITCH",
                "these addresses do not follow a failover: one of them is then the master, and the old master is "
                "missing",
                "to get a port that always routes to the replicas: " + Hint("haproxy generate"));
    }

    void reaching(const Access& access) {
        const auto& proxy = upstream_.proxy_service;
        const auto& service = proxy ? proxy : upstream_.master_service;
        if (proxy && access.way == Way::sentinel)
            add(Severity::info, "CLIENTS_PROXY",
                fmt::format("clients can also connect through the proxy at {}:{}", proxy->host, proxy->port),
                Hint("uri"));
        if (!proxy && access.master_service)
            add(Severity::info, "CLIENTS_MASTER_SERVICE",
                fmt::format("Service {} also routes to the master, and needs no Sentinel support in the client",
                            service->name),
                "connect to " + master_service_uri(access, *access.master_service));
        if (access.way == Way::none && upstream_.outside && !upstream_.master.empty())
            shut_in("the master");
        else if (access.way == Way::none)
            add(Severity::warning, "CLIENTS_NO_MASTER",
                upstream_.master.empty()
                    ? "clients have no address for the master, because the master is unknown"
                    : fmt::format("the master {} is not a node of this instance, so its address for clients is unknown",
                                  upstream_.master),
                Hint("status"));
        if (access.way == Way::service && !service->leads_there)
            add(Severity::warning, "CLIENTS_SERVICE_ASTRAY",
                upstream_.master.empty()
                    ? fmt::format("cannot verify that Service {} routes to the master, because the master is unknown",
                                  service->name)
                    : fmt::format("Service {} should route to the master, but currently does not", service->name),
                Hint("status"));
        if (access.way == Way::host && (upstream_.nodes.size() > 1 || upstream_.replicated))
            add(Severity::warning, "CLIENTS_FOLLOW_NO_SWITCH",
                fmt::format("this address always points to {}, the current master: after a failover, clients will not "
                            "find the new master",
                            upstream_.master),
                "to get an address that always routes to the master: " + Hint("haproxy generate"));
        const UpstreamNode* master = master_of(upstream_);
        if (access.way == Way::host && master && !master->stays)
            add(Severity::warning, "CLIENTS_POD_IP",
                fmt::format("{} is a pod IP, which changes when the pod is recreated", access.writes.host),
                "use a Service that selects the master");
    }

    // The first client-facing address that the certificate does not cover.
    std::string uncertified(const Access& access, bool reads) const {
        const auto& service = reads                         ? upstream_.replica_service
                              : access.way == Way::sentinel ? upstream_.sentinel_service
                                                            : upstream_.master_service;
        const std::vector<net::HostPort> given = reads                     ? access.replicas
                                                 : access.way == Way::host ? std::vector{access.writes}
                                                                           : std::vector<net::HostPort>();
        if (given.empty() || (reads && access.reads == given.front()))
            return service && !service->certified ? service->host : std::string();
        for (const UpstreamNode& node : upstream_.nodes)
            if (!node.certified && std::ranges::find(given, node.address) != given.end()) return node.address.host;
        return {};
    }

    void certificate(const Access& access, bool reads) {
        if (const std::string host = uncertified(access, reads); !host.empty())
            add(Severity::warning, "CLIENTS_CERTIFICATE_NAME",
                fmt::format("the servers' certificate does not include the name {}, so clients that verify "
                            "certificates will reject it",
                            host),
                "issue a certificate that includes this name");
    }

    void sentinels(const Access& access) {
        if (access.password.used && !access.sentinel_password.used)
            add(Severity::warning, "CLIENTS_SENTINEL_OPEN",
                "Redis has a password, but the Sentinels do not: anyone who can connect to them can trigger a failover",
                "set requirepass in every sentinel.conf; until then clients must not send a password to the Sentinels");
        if (upstream_.sentinels_miss_master)
            add(Severity::warning, "CLIENTS_SENTINEL_BLIND",
                "a Sentinel marks the master as down although the master responds: the Sentinel may not have the "
                "password",
                fmt::format("run SENTINEL SET {} auth-pass PASSWORD on every Sentinel", access.master_name));
        if (!upstream_.sentinel_service && upstream_.known_sentinels > static_cast<int64_t>(access.sentinels.size()))
            add(Severity::warning, "CLIENTS_FEW_SENTINELS",
                fmt::format("only {1} of {0} Sentinels are listed: clients cannot find the master if the listed "
                            "Sentinels are down",
                            upstream_.known_sentinels, access.sentinels.size()),
                "specify the remaining Sentinels with --sentinel HOST:PORT");
        if (!upstream_.sentinel_service && !std::ranges::all_of(upstream_.sentinels, &UpstreamNode::stays))
            add(Severity::warning, "CLIENTS_POD_IP",
                "the Sentinels have no Service, and the IPs of their pods change when the pods are recreated",
                "create a Service for the Sentinels on port 26379");
    }

    const Upstream& upstream_;
    std::vector<Finding> findings_;
};

}  // namespace

std::string_view way_name(Way way) {
    constexpr std::array names{"none", "sentinel", "service", "host"};
    return names.at(static_cast<size_t>(way));
}

const std::vector<std::string>& client_libraries() {
    static const std::vector<std::string> names = [] {
        std::vector<std::string> all;
        all.reserve(std::size(kLibraries));
        for (const Library& library : kLibraries) all.emplace_back(library.name);
        return all;
    }();
    return names;
}

bool has_reads(std::string_view library) {
    return library_called(library).reads != nullptr;
}

Settings client_settings(const Upstream& instance, const SettingsWish& options) {
    const Upstream upstream = options.haproxy ? behind_haproxy(instance, options, *options.haproxy) : instance;
    const Library& library = library_called(options.library);
    const bool reads = options.reads && library.reads != nullptr;
    Settings settings;
    settings.access = access_to(upstream, options);
    if (reads && !settings.access.replicas.empty()) {
        settings.uris = read_uris_of(settings.access);
        settings.text = library.reads(settings.access);
    } else if (!reads && settings.access.way != Way::none) {
        settings.uris = uris_of(settings.access);
        settings.text = library.text(settings.access);
    }
    settings.findings = Findings(upstream).about(settings.access, library, reads);
    if (instance.tls && !upstream.tls)
        settings.findings.push_back({"HAPROXY_PLAIN_CLIENTS", Severity::warning, instance.full_name(), "",
                                     "Redis uses TLS, but these settings connect to HAProxy without TLS",
                                     "add --haproxy-tls if the HAProxy configuration was generated with --bind-tls"});
    return settings;
}

}  // namespace redisctl::clients
