#include "client_config/settings_text.h"

#include "base/text.h"

#include <fmt/format.h>

namespace redisctl::clients {

namespace {

std::string shell_quoted(std::string_view text) {
    std::string out = "'";
    for (const char c : text) out += c == '\'' ? std::string("'\\''") : std::string(1, c);
    return out + '\'';
}

// "user:password@", or nothing.
std::string login_of(const Access& access) {
    if (!access.password.used) return {};
    return fmt::format("{}:{}@", url_escaped(access.user), in_uri(access.password));
}

std::string uri_of(const Access& access, const net::HostPort& address) {
    return fmt::format("{}://{}{}/{}", access.tls ? "rediss" : "redis", login_of(access), net::to_string(address),
                       access.database);
}

std::string listed(const std::vector<net::HostPort>& addresses) {
    std::string out;
    for (const net::HostPort& address : addresses) out += (out.empty() ? "" : ",") + net::to_string(address);
    return out;
}

std::string go_addresses(const std::vector<net::HostPort>& addresses) {
    std::string out;
    for (const net::HostPort& address : addresses) out += (out.empty() ? "" : ", ") + literal(net::to_string(address));
    return out;
}

std::string env_password(const Password& password) {
    if (!password.used) return {};
    if (password.shown) return fmt::format("{}={}\n", password.variable, shell_quoted(password.shown->reveal()));
    return fmt::format("# {} must come from your secret store; it is not written to a file\n", password.variable);
}

// What every way in needs.
std::string env_login(const Access& access) {
    std::string out = fmt::format("REDIS_DB={}\n", access.database);
    if (access.tls) out += "REDIS_TLS=true\n";
    if (!access.user.empty()) out += fmt::format("REDIS_USERNAME={}\n", shell_quoted(access.user));
    return out + env_password(access.password);
}

// The start of a client that asks Sentinels.
std::string go_failover(std::string_view name, const Access& access) {
    std::string out = fmt::format(
        "{} := redis.NewFailoverClient(&redis.FailoverOptions{{\n\tMasterName: {},\n\tSentinelAddrs: "
        "[]string{{{}}},\n",
        name, literal(access.master_name), go_addresses(access.sentinels));
    if (!access.sentinel_user.empty()) out += fmt::format("\tSentinelUsername: {},\n", literal(access.sentinel_user));
    if (access.sentinel_password.used)
        out += fmt::format("\tSentinelPassword: {},\n", value_of(access.sentinel_password, "os.Getenv(\"{}\")"));
    return out;
}

std::string go_options(const Access& access) {
    std::string out;
    if (!access.user.empty()) out += fmt::format("\tUsername: {},\n", literal(access.user));
    if (access.password.used) out += fmt::format("\tPassword: {},\n", value_of(access.password, "os.Getenv(\"{}\")"));
    out += fmt::format("\tDB: {},\n", access.database);
    if (access.tls && access.client_certificate)
        out +=
            "\tTLSConfig: &tls.Config{RootCAs: pool, Certificates: []tls.Certificate{pair}}, // pool: the CA; pair: "
            "tls.LoadX509KeyPair(\"tls.crt\", \"tls.key\")\n";
    else if (access.tls)
        out += "\tTLSConfig: &tls.Config{RootCAs: pool}, // pool holds the CA of Redis' certificates\n";
    // go-redis retries READONLY and NOREPLICAS by itself. It also spends all retries on the HELLO of a connection that
    // was closed during its handshake, so a longer backoff would stall the client for that long.
    return out +
           "\t// A retried command may have run already: an INCR or LPUSH can count twice.\n"
           "\tMaxRetries: 10, MinRetryBackoff: 10 * time.Millisecond, MaxRetryBackoff: 200 * time.Millisecond,\n})\n";
}

}  // namespace

std::string in_uri(const Password& password) {
    return password.shown ? url_escaped(password.shown->reveal()) : "$" + password.variable;
}

std::string value_of(const Password& password, std::string_view variable) {
    if (password.shown) return literal(password.shown->reveal());
    return fmt::format(fmt::runtime(variable), password.variable);
}

std::string literal(std::string_view text) {
    return '"' + escape_for_quotes(text, "\\u{:04x}") + '"';
}

std::string address_list(const std::vector<net::HostPort>& addresses, std::string_view pattern) {
    std::string out;
    for (const net::HostPort& address : addresses)
        out += (out.empty() ? "" : ", ") + fmt::format(fmt::runtime(pattern), literal(address.host), address.port);
    return out;
}

std::string escape_for_quotes(std::string_view text, std::string_view control) {
    std::string out;
    for (const char c : text) {
        if (c == '"' || c == '\\')
            out += std::string("\\") + c;
        else if (std::iscntrl(static_cast<unsigned char>(c)))
            out += fmt::format(fmt::runtime(control), static_cast<unsigned char>(c));
        else
            out += c;
    }
    return out;
}

std::vector<std::string> uris_of(const Access& access) {
    if (access.way == Way::sentinel)
        return {fmt::format("{}://{}{}/{}#{}", access.tls ? "rediss-sentinel" : "redis-sentinel", login_of(access),
                            listed(access.sentinels), access.database, url_escaped(access.master_name))};
    return {uri_of(access, access.writes)};
}

std::vector<std::string> read_uris_of(const Access& access) {
    std::vector<std::string> uris;
    for (const net::HostPort& address : access.replicas) uris.push_back(uri_of(access, address));
    return uris;
}

std::string env_text(const Access& access) {
    std::string out;
    if (access.way == Way::sentinel) {
        out += "REDIS_SENTINEL_ENABLED=true\n";
        out += fmt::format("REDIS_SENTINELS={}\n", listed(access.sentinels));
        out += fmt::format("REDIS_SENTINEL_HOST={}\n", access.sentinels.front().host);
        out += fmt::format("REDIS_SENTINEL_PORT={}\n", access.sentinels.front().port);
        out += fmt::format("REDIS_SENTINEL_MASTER={}\n", shell_quoted(access.master_name));
        if (!access.sentinel_user.empty())
            out += fmt::format("REDIS_SENTINEL_USERNAME={}\n", shell_quoted(access.sentinel_user));
        out += env_password(access.sentinel_password);
    } else {
        out += fmt::format("REDIS_HOST={}\nREDIS_PORT={}\n", access.writes.host, access.writes.port);
        if (access.reads)
            out += fmt::format("REDIS_READ_HOST={}\nREDIS_READ_PORT={}\n", access.reads->host, access.reads->port);
    }
    return out + env_login(access);
}

std::string env_reads(const Access& access) {
    const net::HostPort& first = access.replicas.front();
    return fmt::format("REDIS_READS={}\nREDIS_READ_HOST={}\nREDIS_READ_PORT={}\n", listed(access.replicas), first.host,
                       first.port) +
           env_login(access);
}

std::string go_redis_text(const Access& access) {
    if (access.way != Way::sentinel)
        return fmt::format("client := redis.NewClient(&redis.Options{{\n\tAddr: {},\n",
                           literal(net::to_string(access.writes))) +
               go_options(access);
    return go_failover("client", access) + go_options(access);
}

std::string go_redis_reads(const Access& access) {
    if (access.way == Way::sentinel)
        return go_failover("reads", access) + "\tReplicaOnly: true,\n" + go_options(access);
    const std::string addresses = go_addresses(access.replicas);
    const bool several = access.replicas.size() > 1;
    return (several ? fmt::format("replicas := []string{{{}}}\n", addresses) : std::string()) +
           fmt::format("reads := redis.NewClient(&redis.Options{{\n\tAddr: {},\n",
                       several ? "replicas[rand.Intn(len(replicas))]" : addresses) +
           go_options(access);
}

}  // namespace redisctl::clients
