// What a client needs to reach an instance and to stay with its master: as URIs, environment or code. Pure.
// The libraries' own names are those of redis-py 4, Celery 5, Lettuce 6, Jedis 5, go-redis 9, ioredis 6,
// node-redis 6 and phpredis 5.3. tests/clients runs the settings through switches.
#pragma once

#include "base/finding.h"
#include "client_config/upstream.h"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl::clients {

struct SettingsWish {
    std::string library = "uri";
    int database = 0;
    bool reads = false;  // to read from the replicas, instead of writing to the master
    bool with_secrets = false;
    // Clients connect to this HAProxy instead of the instance: to its write port, or with `reads` to its read port.
    std::optional<net::HostPort> haproxy;
    bool haproxy_tls = false;  // HAProxy accepts TLS from clients
    std::string password_variable = "REDIS_PASSWORD", sentinel_password_variable = "REDIS_SENTINEL_PASSWORD";
};

// How a client finds the master. Without a word for it there is none: the master is unknown.
enum class Way { none, sentinel, service, host };
std::string_view way_name(Way way);

struct Password {
    bool used = false;
    std::string variable;
    std::optional<Secret> shown;  // only where it was asked for
};

// Everything that the settings of any library are made of.
struct Access {
    Way way = Way::none;
    std::vector<net::HostPort> sentinels;
    std::string master_name;
    net::HostPort writes;                // of `service` and `host`
    // With Sentinels: a Service that routes to the master, for clients that cannot ask them.
    std::optional<net::HostPort> master_service;
    std::optional<net::HostPort> reads;  // a Service of replicas
    std::vector<net::HostPort> replicas;  // where clients read: that Service, else each replica with a link
    bool tls = false, sentinel_tls = false;
    bool client_certificate = false;  // the servers ask for one
    int database = 0;
    std::string user, sentinel_user;  // empty: the default user
    Password password, sentinel_password;
};

struct Settings {
    Access access;
    std::vector<std::string> uris;
    std::string text;
    std::vector<Finding> findings;
};

// "uri", "env", "redis-py", "celery", "lettuce", "jedis", "go-redis", "ioredis", "node-redis", "phpredis"
const std::vector<std::string>& client_libraries();
// Celery has none: a broker is written to.
bool has_reads(std::string_view library);

// The library is one of client_libraries(). Passwords are named, "$REDIS_PASSWORD", unless with_secrets.
Settings client_settings(const Upstream& instance, const SettingsWish& options);

}  // namespace redisctl::clients
