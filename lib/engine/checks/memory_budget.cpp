#include "checks/memory_budget.h"

#include "base/text.h"

#include <fmt/core.h>

#include <algorithm>
#include <bit>
#include <utility>

namespace redisctl::changes {

namespace {

// The reserves. A container's is larger, because exceeding its limit ends the server, and `status` is critical at 90 %.
constexpr int64_t usable_percent_of_maxmemory = 95, usable_percent_of_container = 85;
// Stacks, the allocator's metadata and probes: a container pays for them, but used_memory does not include them.
constexpr int64_t process_overhead = 6 << 20;
// The query buffer, the replication buffer and the AOF buffer.
constexpr int64_t copies_of_a_payload = 3;

std::string memory_text(int64_t bytes) {
    return human_bytes(static_cast<uint64_t>(std::max<int64_t>(0, bytes)));
}

// A table doubles at a power of two, or in Valkey at 7/8 of one, and then has two pointers for each key.
int64_t growth_of_table(int64_t keys) {
    constexpr int64_t bytes_per_key = 16, most_keys = int64_t{1} << 40;
    const auto capacity =
        static_cast<int64_t>(std::bit_ceil(static_cast<uint64_t>(std::clamp<int64_t>(keys, 0, most_keys))));
    return keys > capacity / 4 * 3 ? capacity * bytes_per_key : 0;
}

// One limit of one node, and what counts against it.
struct MemoryGauge {
    const NodeMemory* node;
    bool is_container;
    int64_t limit;
    int64_t ceiling;  // the limit less the reserve
    int64_t lasting;  // with the new data
    int64_t peak;     // with buffers too
    bool evicts = false;

    std::string limit_text() const {
        if (is_container) return fmt::format("the container's memory limit {}", memory_text(limit));
        const std::string& policy = node->usage->policy;
        return fmt::format("maxmemory {}, {}", memory_text(limit), policy.empty() ? "unknown policy" : policy);
    }

    std::string consequence() const {
        if (is_container) return "the kernel kills the server";
        return evicts ? "keys are evicted" : "the server rejects the remaining keys, and the writes of clients";
    }

    std::string how_to_raise(int64_t bytes) const {
        const int64_t mebibytes = (bytes >> 20) + 1;
        if (is_container)
            return fmt::format("raise the memory limit of {}'s container to {}Mi or more", node->name, mebibytes);
        return "raise maxmemory, if the server has the memory: " +
               Hint("config set", "maxmemory", fmt::format("{}mb", mebibytes), node->target_flags);
    }
};

int64_t ceiling_of(int64_t limit, int64_t usable_percent, int64_t initial_usage) {
    return std::max(limit / 100 * usable_percent, std::min(limit, initial_usage / 2 + limit / 2));
}

int64_t container_usage(const MemoryUsage& usage) {
    return std::max(usage.resident, usage.allocated + process_overhead);
}

class MemoryGauges {
  public:
    MemoryGauges(const MemoryBudget& budget, const MemoryNeed& need) : budget_(budget), need_(need) {}

    std::vector<MemoryGauge> all() const {
        std::vector<MemoryGauge> gauges;
        for (size_t i = 0; i < budget_.nodes.size(); i++) {
            if (has_maxmemory(i)) gauges.push_back(of_maxmemory(budget_.nodes[i]));
            if (has_container_limit(i)) gauges.push_back(of_container(budget_.nodes[i]));
        }
        return gauges;
    }

    bool has_container_limit(size_t i) const { return is_written(i) && budget_.nodes[i].container_limit > 0; }

    // A replica ignores maxmemory until it is promoted. It is then no worse than a master with the same limit.
    bool has_maxmemory(size_t i) const {
        const std::optional<MemoryUsage>& usage = budget_.nodes[i].usage;
        if (!is_written(i) || budget_.is_overridden || !usage || usage->maxmemory == 0) return false;
        return i == 0 || master().maxmemory == 0 || usage->maxmemory < master().maxmemory;
    }

  private:
    bool is_written(size_t i) const { return i > 0 || budget_.writes_to_master; }
    MemoryUsage master() const { return budget_.nodes.front().usage.value_or(MemoryUsage{}); }

    // A replica may lag, or not respond, so the master's data counts for it. In a migration that is an estimate.
    int64_t data_on(const MemoryUsage& usage) const {
        if (need_.deletes_first) return need_.data;
        const bool trusts_master = budget_.writes_to_master || !budget_.is_overridden;
        return need_.data + std::max(usage.data, trusts_master ? master().data : 0);
    }

    // A cache is meant to be full, and serves its clients by evicting. The volatile policies may find nothing to evict.
    MemoryGauge of_maxmemory(const NodeMemory& node) const {
        const MemoryUsage& usage = *node.usage;
        const int64_t limit = usage.maxmemory, data = data_on(usage);
        const int64_t buffers = need_.deletes_first ? 0 : usage.counted - usage.data;
        MemoryGauge gauge{&node, false, limit, limit, data, data + buffers + need_.payload};
        gauge.evicts = usage.policy.starts_with("allkeys");
        if (!gauge.evicts)
            gauge.ceiling = ceiling_of(limit, usable_percent_of_maxmemory, node.initial ? node.initial->counted : 0);
        return gauge;
    }

    MemoryGauge of_container(const NodeMemory& node) const {
        const MemoryUsage usage = node.usage.value_or(MemoryUsage{});
        const int64_t limit = *node.container_limit, lasting = data_on(usage) + process_overhead;
        const int64_t initial = node.initial ? container_usage(*node.initial) : 0;
        const int64_t ceiling = ceiling_of(limit, usable_percent_of_container, initial);
        const int64_t buffers = usage.allocated - usage.data + copies_of_a_payload * need_.payload;
        return {&node, true, limit, ceiling, lasting, lasting + buffers};
    }

    const MemoryBudget& budget_;
    const MemoryNeed& need_;
};

// An estimate leaves out the resident size, because new keys fill the gaps of deleted ones. The kernel does not.
MemoryGauge with_resident_size(MemoryGauge gauge, const MemoryNeed& next) {
    if (!gauge.is_container || !gauge.node->usage) return gauge;
    gauge.peak = std::max(gauge.peak, gauge.node->usage->resident + next.data + copies_of_a_payload * next.payload);
    return gauge;
}

std::optional<MemoryShortage::Cause> cause_of_shortage(const MemoryGauge& gauge, bool writes_to_master) {
    using enum MemoryShortage::Cause;
    const MemoryUsage usage = gauge.node->usage.value_or(MemoryUsage{});
    const int64_t growth = gauge.is_container && writes_to_master ? usage.table_growth : 0;
    if (gauge.peak <= gauge.ceiling && gauge.peak + growth <= gauge.limit) {
        const bool may_double = gauge.is_container && usage.is_forking && 2 * gauge.peak > gauge.ceiling;
        return may_double ? std::optional(fork) : std::nullopt;
    }
    if (usage.is_freeing) return freeing;
    return gauge.lasting > gauge.ceiling || gauge.lasting + growth > gauge.limit ? data : buffers;
}

Error shortage_error(const MemoryGauge& gauge) {
    return {ErrorCode::conflict, fmt::format("{} is running out of memory", gauge.node->name),
            fmt::format("it would use about {} of {}; at the limit, {}", memory_text(gauge.peak), gauge.limit_text(),
                        gauge.consequence()),
            gauge.how_to_raise(2 * std::max(gauge.limit, gauge.peak)), memory_limit_reached};
}

void judge_estimate(const MemoryGauge& gauge, Check& check) {
    check.node = gauge.node->name;
    check.value = fmt::format("about {} needed in all", memory_text(gauge.peak));
    if (gauge.node->usage) check.value += fmt::format(", {} in use", memory_text(gauge.node->usage->allocated));
    check.limit = fmt::format("at most {} ({})", memory_text(gauge.ceiling), gauge.limit_text());
    if (gauge.peak > gauge.ceiling) {
        // In a container, a fork should fit too.
        const int64_t wanted = gauge.is_container ? 2 * gauge.peak : gauge.peak + gauge.peak / 4;
        check.verdict = Verdict::block;
        check.hint = fmt::format("at the limit, {}; {}", gauge.consequence(), gauge.how_to_raise(wanted));
    } else if (gauge.is_container && 2 * gauge.lasting > gauge.limit) {
        check.verdict = Verdict::warn;
        check.value += "; a save or a full resync under write load can double that";
        check.hint = gauge.how_to_raise(2 * gauge.peak);
    }
}

}  // namespace

std::optional<MemoryUsage> memory_usage_of(const redis::InfoFields& info) {
    // Keeps sums of these numbers from overflowing.
    constexpr int64_t most_bytes = int64_t{1} << 56;
    const auto number = [&](const char* name) { return std::min(redis::count_of(info, name).value_or(0), most_bytes); };
    if (!redis::count_of(info, "used_memory") || !redis::count_of(info, "maxmemory")) return std::nullopt;
    MemoryUsage usage{number("maxmemory"), redis::text_of(info, "maxmemory_policy"), number("used_memory")};
    usage.counted = std::max<int64_t>(0, usage.allocated - number("mem_not_counted_for_evict"));
    const int64_t buffers = number("mem_clients_normal") + number("mem_clients_slaves") +
                            number("mem_replication_backlog") + number("mem_aof_buffer");
    usage.data = std::clamp<int64_t>(usage.allocated - buffers, 0, usage.counted);
    usage.resident = number("used_memory_rss") + number("current_cow_size");
    for (const auto& [database, keys] : redis::keys_by_database(info))
        usage.table_growth += growth_of_table(keys) + growth_of_table(redis::statistic_of(info, database, "expires"));
    usage.is_forking = number("rdb_bgsave_in_progress") + number("aof_rewrite_in_progress") > 0;
    usage.is_freeing = number("lazyfree_pending_objects") > 0;
    return usage;
}

bool MemoryBudget::is_limited(size_t node) const {
    const MemoryNeed nothing;
    const MemoryGauges gauges(*this, nothing);
    return gauges.has_maxmemory(node) || gauges.has_container_limit(node);
}

std::optional<int64_t> MemoryBudget::free_bytes() const {
    std::optional<int64_t> least;
    for (const MemoryGauge& gauge : MemoryGauges(*this, {}).all()) {
        const int64_t free = std::max<int64_t>(0, gauge.limit - with_resident_size(gauge, {}).peak);
        least = std::min(free, least.value_or(free));
    }
    return least;
}

Check MemoryBudget::check(std::string name, const MemoryNeed& need) const {
    Check check{std::move(name), Verdict::ok, nodes.front().name, "no limit", "enough memory for the data", "", true};
    const auto unknown = [&](const NodeMemory& node, const std::string& why, const std::string& hint) {
        return Check{check.name, Verdict::unknown, node.name, "unknown: " + why, "enough memory for the data", hint,
                     true};
    };
    if (!nodes.front().usage) return unknown(nodes.front(), "it does not report its memory", Hint("memory").text());
    const std::vector<MemoryGauge> gauges = MemoryGauges(*this, need).all();
    const auto room = [](const MemoryGauge& gauge) { return gauge.ceiling - gauge.peak; };
    if (!gauges.empty()) judge_estimate(std::ranges::min(gauges, {}, room), check);
    if (check.has_failed()) return check;
    for (size_t i = writes_to_master ? 0 : 1; i < nodes.size(); i++) {
        if (nodes[i].why_limit_unknown.empty()) continue;
        return unknown(nodes[i], "its container's memory limit cannot be read: " + nodes[i].why_limit_unknown,
                       "repeat the command when `kubectl get pod` can read that pod");
    }
    return check;
}

std::optional<MemoryShortage> MemoryBudget::shortage(const MemoryNeed& next) const {
    std::optional<MemoryShortage> worst;
    for (const MemoryGauge& estimated : MemoryGauges(*this, next).all()) {
        // The master's own evictions show when a cache is full: a key that replaces another needs no memory.
        if (estimated.evicts && estimated.node == &nodes.front()) continue;
        const MemoryGauge gauge = with_resident_size(estimated, next);
        const auto cause = cause_of_shortage(gauge, writes_to_master);
        if (cause && (!worst || *cause < worst->cause)) worst = {*cause, shortage_error(gauge)};
    }
    return worst;
}

}  // namespace redisctl::changes
