#include "drill/guard_facts.h"

#include "backup_store/catalog.h"
#include "backup_store/identity.h"
#include "doctor/examine.h"
#include "drill/address_tracker.h"
#include "drill/mark.h"
#include "redis/client_list.h"
#include "redis/info_fields.h"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>

namespace redisctl::drill {

namespace {

constexpr Millis writes_counted_for{500};
constexpr int counts_of_writes = 3;

// Empty where it cannot be read.
redis::InfoFields info_section(Context& context, const fleet::Node& node, const char* section) {
    const Result<redis::Value> reply = ask_node(context, node, {"INFO", section});
    return reply ? redis::read_info(*reply, section).value_or(redis::InfoFields()) : redis::InfoFields();
}

std::optional<int64_t> foreign_clients(Context& context, const fleet::Node& master) {
    const Result<redis::Value> reply = ask_node(context, master, {"CLIENT", "LIST"});
    if (!reply) return std::nullopt;
    const auto clients = redis::read_client_list(*reply);
    if (!clients) return std::nullopt;
    return std::ranges::count_if(*clients, &redis::ConnectedClient::is_application);
}

// A completed save resets the change counter; the measurement is then repeated.
Result<std::optional<int64_t>> writes_a_second(Context& context, const fleet::Node& master) {
    const auto changes = [&] {
        return redis::count_of(info_section(context, master, "persistence"), "rdb_changes_since_last_save");
    };
    for (int i = 0; i < counts_of_writes; i++) {
        const TimePoint began = SteadyClock::now();
        const std::optional<int64_t> before = changes();
        TRY(context.loop().pause(Deadline::after(writes_counted_for)));
        const std::optional<int64_t> after = changes();
        const std::chrono::duration<double> took = SteadyClock::now() - began;
        if (before && after && *after >= *before)
            return static_cast<int64_t>(static_cast<double>(*after - *before) / took.count());
    }
    return std::nullopt;
}

std::optional<int64_t> free_memory(Context& context, const fleet::Node& master) {
    const redis::InfoFields memory = info_section(context, master, "memory");
    const int64_t limit = redis::count_of(memory, "maxmemory").value_or(0);
    if (limit == 0) return std::nullopt;
    return std::max<int64_t>(0, limit - redis::count_of(memory, "used_memory").value_or(0));
}

std::optional<int64_t> backup_age(Context& context, const std::string& folder, const InstanceState& state) {
    if (folder.empty()) return std::nullopt;
    const Result<backup::Catalog> catalog = backup::read_catalog(context, folder);
    const auto made =
        catalog ? backup::time_of_last_good(*catalog, backup::manifest_for(context, state)) : std::nullopt;
    if (!made) return std::nullopt;
    return std::chrono::system_clock::to_time_t(std::chrono::system_clock::now()) - *made;
}

// Why the master's data would be lost with its process, or with its pod if that is deleted.
Result<std::string> why_unsaved(Context& context, const Subject& subject, bool pod_is_deleted) {
    TRY_ASSIGN(const Observation examined, examine(context));
    for (const InstanceState& one : examined.instances) {
        if (one.full_name() != subject.state.full_name()) continue;
        for (const Finding& finding : one.findings)
            if (finding.code == "MASTER_NOT_PERSISTENT" ||
                (pod_is_deleted && finding.code == "DATA_WITHOUT_VOLUME" && finding.node == subject.master.name))
                return finding.message;
    }
    return std::string();
}

// Verifies each --client address by reading the marker key, which works through any proxy. Otherwise a client could
// write to an unrelated server.
std::vector<GuardFacts::Client> where_clients_lead(Context& context, const Subject& subject, const Options& options,
                                                   const std::string& mark) {
    std::vector<GuardFacts::Client> clients;
    for (const auto& [name, address] : options.clients) {
        const Result<std::string> there = mark_at(context, like_a_node(subject.master, address));
        clients.push_back({name, !there ? there.error().message
                                 : *there == mark
                                     ? std::string()
                                     : fmt::format("{} belongs to a different instance", net::to_string(address))});
    }
    return clients;
}

}  // namespace

Result<GuardFacts> gather_guard_facts(Context& context, const Subject& subject, const Options& options,
                                      const Times& times) {
    GuardFacts facts{&subject.state, context.kube_context()};
    const Globals& globals = context.globals();
    // An in-cluster configuration has only one possible cluster.
    facts.named = globals.without_kubernetes() || !globals.context.empty() || context.client()->config().in_cluster;
    facts.lasts = times.whole();
    TRY_ASSIGN(const std::string mark, mark_at(context, subject.master));
    TRY_ASSIGN(facts.allowance, allowance_of(context, subject.state, subject.master, mark));
    if (!mark.empty()) facts.own_clients = where_clients_lead(context, subject, options, mark);
    facts.clients = foreign_clients(context, subject.master);
    TRY_ASSIGN(facts.writes, writes_a_second(context, subject.master));
    facts.free_memory = free_memory(context, subject.master);
    facts.ends_master = ends_master(options.fault);
    if (!facts.ends_master) return facts;
    facts.backup_age = backup_age(context, options.backups, subject.state);
    TRY_ASSIGN(facts.unsaved, why_unsaved(context, subject, options.fault_command.empty()));
    return facts;
}

}  // namespace redisctl::drill
