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
    if (access.sentinel_password.used)
        out += fmt::format("  sentinelPassword: {},\n", value_of(access.sentinel_password, kNodeVariable));
    if (access.sentinel_tls) out += "  sentinelTLS: tls,\n";
    if (access.tls) out += "  enableTLSForSentinelMode: true,\n";
    return out;
}

// `before`: statements before the client. `options`: where it connects, and what is specific to this client.
std::string ioredis_client(const Access& access, std::string_view before, std::string_view variable,
                           std::string_view options) {
    std::string out = "import { Redis } from \"ioredis\";\n";
    if (access.tls || access.sentinel_tls)
        out += fmt::format(
            "import {{ readFileSync }} from \"node:fs\";\n\nconst tls = {{ ca: readFileSync(\"ca.crt\"){} }};",
            access.client_certificate ? R"(, cert: readFileSync("tls.crt"), key: readFileSync("tls.key"))" : "");
    out += fmt::format("\n{}const {} = new Redis({{\n{}  db: {},\n", before, variable, options, access.database);
    if (!access.user.empty()) out += fmt::format("  username: {},\n", literal(access.user));
    if (access.password.used) out += fmt::format("  password: {},\n", value_of(access.password, kNodeVariable));
    if (access.tls) out += "  tls,\n";
    // The default strategy waits up to 250 ms before the first reconnect.
    return out + "  retryStrategy: (attempt) => Math.min(10 * 2 ** attempt, 1000),\n});\n";
}

}  // namespace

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
