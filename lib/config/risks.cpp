#include "config/risks.h"

#include "base/text.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <cstdint>

namespace redisctl {

namespace {

struct RiskInput {
    std::string value;  // in lower case
    const redis::InfoFields& info;
    std::string_view save;

    int64_t count(const char* field) const { return redis::count_of(info, field).value_or(0); }
    bool is_master() const { return redis::text_of(info, "role") == "master"; }
    // The buffers of replicas and of the AOF do not count against maxmemory.
    int64_t used() const { return count("used_memory") - count("mem_not_counted_for_evict"); }
    bool is_full() const { return count("maxmemory") > 0 && used() > count("maxmemory"); }
};

// Redis reads k, m and g as powers of 1000, and kb, mb and gb as powers of 1024 (src/util.c memtoull).
int64_t memory_value(const std::string& text) {
    const size_t digits = std::min(text.find_first_not_of("0123456789"), text.size());
    const size_t power = digits == text.size() ? 0 : std::string_view("bkmg").find(text[digits]);
    int64_t bytes = parse_int(text.substr(0, digits)).value_or(0);
    for (size_t i = 0; power != std::string_view::npos && i < power; i++)
        bytes = std::min<int64_t>(bytes, INT64_MAX / 1024) * (text.ends_with('b') ? 1024 : 1000);
    return bytes;
}

std::string risk_of_maxmemory(const RiskInput& in) {
    const int64_t limit = memory_value(in.value);
    if (limit == 0 || limit >= in.used()) return {};
    const bool evicts = redis::text_of(in.info, "maxmemory_policy") != "noeviction";
    return fmt::format("{} are in use, so {}", human_bytes(static_cast<uint64_t>(in.used())),
                       evicts ? "keys are evicted at once" : "every write is refused");
}

std::string risk_of_policy(const RiskInput& in) {
    return in.value != "noeviction" && in.is_full() ? "the memory is full, so keys are evicted at once" : "";
}

std::string risk_of_replica_eviction(const RiskInput& in) {
    return in.value == "no" && in.is_full() ? "the memory is full, so a replica evicts keys at once" : "";
}

std::string risk_of_appendonly(const RiskInput& in) {
    return in.value == "no" && in.save.empty() ? "nothing is saved any more, so a restart loses the data" : "";
}

std::string risk_of_save(const RiskInput& in) {
    return trim(in.value).empty() && in.count("aof_enabled") == 0
               ? "nothing is saved any more, so a restart loses the data"
               : "";
}

std::string risk_of_maxclients(const RiskInput& in) {
    return parse_int(in.value).value_or(INT64_MAX) <= in.count("connected_clients") ? "no new client can connect" : "";
}

std::string risk_of_min_replicas(const RiskInput& in) {
    return in.is_master() && parse_int(in.value).value_or(0) > in.count("connected_slaves") ? "every write is refused"
                                                                                            : "";
}

std::string risk_of_password(const RiskInput&) {
    return "clients with the previous password cannot log in any more";
}

std::string risk_of_address(const RiskInput&) {
    return "clients that use the previous address cannot connect any more";
}

std::string risk_of_restriction(const RiskInput& in) {
    return in.value == "yes" ? "clients that connect today may be rejected" : "";
}

struct RiskyParameter {
    std::string_view name;
    std::string (*risk)(const RiskInput&);
};

constexpr std::array<RiskyParameter, 15> risky_parameters{{{"maxmemory", risk_of_maxmemory},
                                                           {"maxmemory-policy", risk_of_policy},
                                                           {"replica-ignore-maxmemory", risk_of_replica_eviction},
                                                           {"slave-ignore-maxmemory", risk_of_replica_eviction},
                                                           {"appendonly", risk_of_appendonly},
                                                           {"save", risk_of_save},
                                                           {"maxclients", risk_of_maxclients},
                                                           {"min-replicas-to-write", risk_of_min_replicas},
                                                           {"min-slaves-to-write", risk_of_min_replicas},
                                                           {"requirepass", risk_of_password},
                                                           {"bind", risk_of_address},
                                                           {"port", risk_of_address},
                                                           {"tls-port", risk_of_address},
                                                           {"protected-mode", risk_of_restriction},
                                                           {"tls-auth-clients", risk_of_restriction}}};

}  // namespace

bool may_be_risky(std::string_view parameter) {
    return std::ranges::count(risky_parameters, parameter, &RiskyParameter::name) > 0;
}

std::string risk_of(std::string_view parameter, const std::string& value, const redis::InfoFields& info,
                    std::string_view save) {
    for (const RiskyParameter& one : risky_parameters)
        if (one.name == parameter) return one.risk({lower(value), info, save});
    return {};
}

}  // namespace redisctl
