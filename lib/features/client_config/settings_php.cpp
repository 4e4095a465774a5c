#include "client_config/settings_text.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <string>
#include <string_view>
#include <vector>

namespace redisctl::clients {

namespace {

// In double quotes, PHP would expand a $.
std::string php_literal(std::string_view text) {
    std::string out = "'";
    for (const char c : text) {
        if (c == '\'' || c == '\\') out += '\\';
        out += c;
    }
    return out + "'";
}

std::string php_password(const Password& password) {
    return password.shown ? php_literal(password.shown->reveal()) : fmt::format("getenv('{}')", password.variable);
}

std::string php_addresses(const std::vector<net::HostPort>& addresses) {
    std::vector<std::string> pairs;
    pairs.reserve(addresses.size());
    for (const net::HostPort& address : addresses)
        pairs.push_back(fmt::format("[{}, {}]", php_literal(address.host), address.port));
    return fmt::format("{}", fmt::join(pairs, ", "));
}

// Defines $tls, if it is needed.
std::string php_tls_files(const Access& access) {
    if (!access.tls && !access.sentinel_tls) return {};
    return fmt::format("$tls = ['stream' => ['cafile' => 'ca.crt'{}]];\n",
                       access.client_certificate ? ", 'local_cert' => 'tls.crt', 'local_pk' => 'tls.key'" : "");
}

// The arguments of connect(), for $host and $port.
std::string_view php_connect_arguments(bool uses_tls) {
    return uses_tls ? R"("tls://$host", $port, 1.0, null, 0, 0, $tls)" : "$host, $port, 1.0";
}

// Sets $host and $port. The constructor of RedisSentinel differs between phpredis 5 and 6.
std::string php_master_from_sentinels(const Access& access) {
    std::string login;
    if (access.sentinel_password.used) {
        std::string credentials = php_password(access.sentinel_password);
        if (!access.sentinel_user.empty())
            credentials = fmt::format("[{}, {}]", php_literal(access.sentinel_user), credentials);
        login = fmt::format("        $sentinel->auth({});\n", credentials);
    }
    return fmt::format(
        "$master = null;\n"
        "foreach ([{}] as [$host, $port]) {{\n"
        "    try {{\n"
        "        $sentinel = new Redis();\n"
        "        $sentinel->connect({});\n"
        "        $sentinel->setOption(Redis::OPT_READ_TIMEOUT, 0.5);\n"
        "{}"
        "        $master = $sentinel->rawCommand('SENTINEL', 'get-master-addr-by-name', {});\n"
        "    }} catch (RedisException $error) {{\n"
        "        error_log(\"Sentinel $host:$port: \" . $error->getMessage());\n"
        "    }}\n"
        "    if ($master) break;\n"
        "}}\n"
        "if (!$master) throw new RedisException('no Sentinel names a master');\n"
        "[$host, $port] = [$master[0], (int) $master[1]];\n",
        php_addresses(access.sentinels), php_connect_arguments(access.sentinel_tls), login,
        php_literal(access.master_name));
}

// `address`: statements that set $host and $port.
std::string phpredis_client(const Access& access, std::string_view address, std::string_view variable) {
    std::string out = fmt::format(
        "{0}{1}${2} = new Redis();\n"
        "// After a failover, a connection from pconnect() can stay on a replica.\n"
        "${2}->connect({3});\n",
        php_tls_files(access), address, variable, php_connect_arguments(access.tls));
    if (access.password.used) {
        const std::string user = access.user.empty() ? "" : php_literal(access.user) + ", ";
        out += fmt::format("${}->auth([{}{}]);\n", variable, user, php_password(access.password));
    }
    if (access.database != 0) out += fmt::format("${}->select({});\n", variable, access.database);
    return out;
}

std::string php_one_address(const std::vector<net::HostPort>& addresses) {
    if (addresses.size() == 1) return fmt::format("[$host, $port] = {};\n", php_addresses(addresses));
    return fmt::format("$replicas = [{}];\n[$host, $port] = $replicas[array_rand($replicas)];\n",
                       php_addresses(addresses));
}

}  // namespace

std::string phpredis_text(const Access& access) {
    const bool asks_sentinels = access.way == Way::sentinel;
    return phpredis_client(
        access, asks_sentinels ? php_master_from_sentinels(access) : php_one_address({access.writes}), "redis");
}

std::string phpredis_reads(const Access& access) {
    return phpredis_client(access, php_one_address(access.replicas), "reads");
}

}  // namespace redisctl::clients
