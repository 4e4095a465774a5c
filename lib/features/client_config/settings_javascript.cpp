#include "client_config/settings_text.h"

#include <fmt/format.h>

namespace redisctl::clients {

namespace {

constexpr std::string_view kNodeVariable = "process.env.{}", kNodeAddress = "{{ host: {}, port: {} }}";

std::string ioredis_host(const net::HostPort& address) {
    return fmt::format("  host: {},\n  port: {},\n", literal(address.host), address.port);
}

std::string ioredis_sentinels(const Access& access) {
    std::string out = fmt::format("  sentinels: [{}],\n  name: {},\n  sentinelCommandTimeout: 500,\n",
                                  address_list(access.sentinels, kNodeAddress), literal(access.master_name));
    if (!access.sentinel_user.empty()) out += fmt::format("  sentinelUsername: {},\n", literal(access.sentinel_user));
    if (access.sentinel_password.used)
        out += fmt::format("  sentinelPassword: {},\n", value_of(access.sentinel_password, kNodeVariable));
    if (access.sentinel_tls) out += "  sentinelTLS: tls,\n";
    if (access.tls) out += "  enableTLSForSentinelMode: true,\n";
    return out;
}

// Defines `tls`, if it is needed.
std::string node_tls_files(const Access& access) {
    if (!access.tls && !access.sentinel_tls) return {};
    return fmt::format(
        "import {{ readFileSync }} from \"node:fs\";\n\nconst tls = {{ ca: readFileSync(\"ca.crt\"){} }};",
        access.client_certificate ? R"(, cert: readFileSync("tls.crt"), key: readFileSync("tls.key"))" : "");
}

// `before`: statements before the client. `options`: where it connects, and what is specific to this client.
std::string ioredis_client(const Access& access, std::string_view before, std::string_view variable,
                           std::string_view options) {
    std::string out = "import { Redis } from \"ioredis\";\n" + node_tls_files(access);
    out += fmt::format("\n{}const {} = new Redis({{\n{}  db: {},\n", before, variable, options, access.database);
    if (!access.user.empty()) out += fmt::format("  username: {},\n", literal(access.user));
    if (access.password.used) out += fmt::format("  password: {},\n", value_of(access.password, kNodeVariable));
    if (access.tls) out += "  tls,\n";
    // The default strategy waits up to 250 ms before the first reconnect.
    return out + "  retryStrategy: (attempt) => Math.min(10 * 2 ** attempt, 1000),\n});\n";
}

// `address`: the first members of `socket`; empty if the Sentinels supply them.
std::string node_redis_options(const Access& access, std::string_view indent, std::string_view address) {
    std::string out = fmt::format("{}socket: {{ {}{}connectTimeout: 1000 }},\n", indent, address,
                                  access.tls ? "tls: true, ...tls, " : "");
    out += fmt::format("{}database: {},\n", indent, access.database);
    if (!access.user.empty()) out += fmt::format("{}username: {},\n", indent, literal(access.user));
    if (access.password.used) out += fmt::format("{}password: {},\n", indent, value_of(access.password, kNodeVariable));
    return out;
}

std::string node_redis_sentinels(const Access& access) {
    std::string out = fmt::format("  name: {},\n  sentinelRootNodes: [{}],\n  sentinelClientOptions: {{\n",
                                  literal(access.master_name), address_list(access.sentinels, kNodeAddress));
    out += fmt::format("    socket: {{ {}connectTimeout: 500 }},\n", access.sentinel_tls ? "tls: true, ...tls, " : "");
    if (!access.sentinel_user.empty()) out += fmt::format("    username: {},\n", literal(access.sentinel_user));
    if (access.sentinel_password.used)
        out += fmt::format("    password: {},\n", value_of(access.sentinel_password, kNodeVariable));
    return out + fmt::format("  }},\n  nodeClientOptions: {{\n{}  }},\n", node_redis_options(access, "    ", ""));
}

std::string node_redis_host(const Access& access, const net::HostPort& address) {
    return node_redis_options(access, "  ", fmt::format("host: {}, port: {}, ", literal(address.host), address.port));
}

std::string node_redis_client(const Access& access, std::string_view before, std::string_view variable,
                              std::string_view options) {
    return fmt::format(
        "import {{ {0} }} from \"redis\";\n{1}\n{2}const {3} = {0}({{\n{4}}});\n"
        "// Without a listener, a closed connection ends the process.\n"
        "{3}.on(\"error\", (error) => console.error(error));\n"
        "await {3}.connect();\n",
        access.way == Way::sentinel ? "createSentinel" : "createClient", node_tls_files(access), before, variable,
        options);
}

}  // namespace

std::string node_redis_text(const Access& access) {
    const bool asks_sentinels = access.way == Way::sentinel;
    return node_redis_client(access, "", "redis",
                             asks_sentinels ? node_redis_sentinels(access) : node_redis_host(access, access.writes));
}

std::string node_redis_reads(const Access& access) {
    if (access.way == Way::sentinel)
        return node_redis_client(access, "", "reads", node_redis_sentinels(access) + "  replicaPoolSize: 1,\n");
    if (access.replicas.size() == 1)
        return node_redis_client(access, "", "reads", node_redis_host(access, access.replicas.front()));
    return node_redis_client(
        access, fmt::format("const replicas = [{}];\n", address_list(access.replicas, kNodeAddress)), "reads",
        node_redis_options(access, "  ", "...replicas[Math.floor(Math.random() * replicas.length)], "));
}

std::string ioredis_text(const Access& access) {
    std::string options = access.way == Way::sentinel ? ioredis_sentinels(access) + "  failoverDetector: true,\n"
                                                      : ioredis_host(access.writes);
    // NOREPLICAS is not included: it can last, and ioredis would reconnect and resend without a limit.
    if (follows_master(access))
        options +=
            "  // 2 means: reconnect and resend. After a lost connection, a resent INCR or LPUSH can count twice.\n"
            "  reconnectOnError: (error) => (/^(READONLY|UNBLOCKED force)/.test(error.message) ? 2 : false),\n";
    return ioredis_client(access, "", "redis", options);
}

std::string ioredis_reads(const Access& access) {
    if (access.way == Way::sentinel)
        return ioredis_client(access, "", "reads", ioredis_sentinels(access) + "  role: \"slave\",\n");
    if (access.replicas.size() == 1) return ioredis_client(access, "", "reads", ioredis_host(access.replicas.front()));
    return ioredis_client(access, fmt::format("const replicas = [{}];\n", address_list(access.replicas, kNodeAddress)),
                          "reads", "  ...replicas[Math.floor(Math.random() * replicas.length)],\n");
}

}  // namespace redisctl::clients
