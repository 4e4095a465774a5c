// What a pod's own spec says about passwords, users and TLS. Nothing is read here: a Secret is only named.
#pragma once

#include "fleet/node.h"
#include "fleet/process.h"
#include "kube/objects.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl::fleet {

// First hit: env of the container that names a Secret (REDIS_PASSWORD …), a password file that comes from a mounted
// Secret, any other env with PASSWORD in its name, the same of the init containers, a Secret volume that holds
// redis-password, envFrom; else the chart's own Secret. A Sentinel: the volume of Valkey's chart, its own env, or the
// Redis password where the container carries it and Bitnami's scripts run; operators and hand-written ones: none.
std::optional<SecretRef> password_of(const kube::Pod& pod, const Process& process);

// Marks a reference to a ConfigMap, in kubectl's notation. No Secret has a slash in its name.
inline constexpr std::string_view config_map_prefix = "configmap/";
inline bool is_config_map(const SecretRef& ref) {
    return ref.name.starts_with(config_map_prefix);
}

// Every Secret besides `first` that the container references (env, envFrom, mounts), and those that init containers
// take under a password's name, since they write its configuration. The likeliest come first. Without `first`, the
// pod's ConfigMaps follow, which may hold a redis.conf.
std::vector<SecretRef> other_secrets_of(const kube::Pod& pod, const Process& process,
                                        const std::optional<SecretRef>& first);

// The passwords that a stored value can mean, the likeliest first, and none of them empty. `echo` and editors end a
// value with a line break. Start scripts drop it when they read a file with $(cat FILE), which keeps a carriage return.
// An environment variable reaches the server unchanged, unless a script leaves it unquoted or writes it to redis.conf.
enum class StoredIn : uint8_t { file, variable };
std::vector<Secret> readings_of(std::string_view value, StoredIn place);
StoredIn stored_in(const SecretRef& ref);

// A password that stands in the spec itself: env REDIS_PASSWORD=…, --requirepass …; empty when there is none.
Secret spelled_password_of(const Process& process);

// The ACL user that the container's env names, or that its chart uses; empty for the default user.
std::string acl_user_of(const kube::Pod& pod, const Process& process);

TlsHint tls_of(const kube::Pod& pod, const Process& process);

}  // namespace redisctl::fleet
