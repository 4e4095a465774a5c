#include "config/risks.h"

#include "base/text.h"
#include "redis/backup_client.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstdint>
#include <optional>

namespace redisctl {

namespace {

struct RiskInput {
    std::string value;  // in lower case
    const redis::InfoFields& info;
    std::string_view save;

    int64_t count(const char* field) const { return redis::count_of(info, field).value_or(0); }
    int64_t replicas() const { return redis::count_replicas(info).value_or(0); }
    bool is_master() const { return redis::text_of(info, "role") == "master"; }
    bool has_failed_to_save() const { return is_master() && redis::text_of(info, "rdb_last_bgsave_status") == "err"; }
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
                       evicts ? "keys are evicted immediately" : "all writes are rejected");
}

std::string risk_of_backlog(const RiskInput& in) {
    const int64_t growth = memory_value(in.value) - in.count("repl_backlog_histlen");
    const bool evicts = redis::text_of(in.info, "maxmemory_policy") != "noeviction";
    const bool is_larger = memory_value(in.value) > in.count("repl_backlog_size");
    if (!in.is_master() || evicts || !is_larger || in.count("maxmemory") == 0) return {};
    return growth > in.count("maxmemory") - in.used()
               ? "it counts towards maxmemory, so writes are rejected once it has filled"
               : "";
}

// nullopt if no value of this parameter has a risk; empty if this value has none.
std::optional<std::string> assess_risk(std::string_view name, const RiskInput& in) {
    constexpr const char* unsaved = "persistence is turned off, so a restart loses the data";
    constexpr const char* cannot_save = "its last snapshot failed, so it can reject all writes (MISCONF)";
    const std::optional<int64_t> number = parse_int(in.value);
    if (name == "maxmemory") return risk_of_maxmemory(in);
    if (name == "repl-backlog-size") return risk_of_backlog(in);
    if (name == "maxmemory-policy")
        return in.value != "noeviction" && in.is_full() ? "maxmemory is reached, so keys are evicted immediately" : "";
    if (name == "replica-ignore-maxmemory" || name == "slave-ignore-maxmemory")
        return in.value == "no" && in.is_full() ? "maxmemory is reached, so a replica evicts keys immediately" : "";
    if (name == "appendonly") return in.value == "no" && in.save.empty() ? unsaved : "";
    if (name == "save" && trim(in.value).empty()) return in.count("aof_enabled") == 0 ? unsaved : "";
    if (name == "save") return in.save.empty() && in.has_failed_to_save() ? cannot_save : "";
    if (name == "stop-writes-on-bgsave-error") return in.value == "yes" && in.has_failed_to_save() ? cannot_save : "";
    if (name == "maxclients")
        return number.value_or(INT64_MAX) <= in.count("connected_clients") ? "no new client can connect" : "";
    if (name == "min-replicas-to-write" || name == "min-slaves-to-write")
        return in.is_master() && number.value_or(0) > in.replicas() ? "all writes are rejected" : "";
    if (name == "requirepass") return "clients with the previous password can no longer log in";
    if (name == "bind" || name == "port" || name == "tls-port")
        return "clients that use the previous address can no longer connect";
    if (name == "protected-mode" || name == "tls-auth-clients")
        return in.value == "yes" ? "clients that can currently connect may be rejected" : "";
    return std::nullopt;
}

}  // namespace

bool may_be_risky(std::string_view parameter) {
    return assess_risk(parameter, {"", redis::InfoFields(), ""}).has_value();
}

std::string risk_of(std::string_view parameter, const std::string& value, const redis::InfoFields& info,
                    std::string_view save) {
    return assess_risk(parameter, {lower(value), info, save}).value_or("");
}

}  // namespace redisctl
