#include "base/text.h"
#include "commands/command.h"
#include "commands/flags.h"
#include "observe/info_fields.h"
#include "report/node_rows.h"

#include <fmt/core.h>

#include <memory>

namespace redisctl {

namespace {

using output::Tone;

constexpr double kNearlyFull = 80, kFull = 95;  // per cent of maxmemory

std::optional<double> number_of(const redis::InfoFields& info, std::string_view key) {
    const std::string text = redis::text_of(info, key);
    char* end = nullptr;
    const double number = std::strtod(text.c_str(), &end);
    return text.empty() || *end != '\0' ? std::nullopt : std::optional(number);
}

output::Cell ratio_cell(double ratio) {
    return fmt::format("{:.2f}", ratio);
}

output::Cell full_cell(double percent) {
    output::Cell cell = fmt::format("{:.0f}%", percent);
    if (percent >= kNearlyFull) cell.tone = percent >= kFull ? Tone::bad : Tone::warn;
    return cell;
}

void memory_fields(Fields& out, const redis::InfoFields& info) {
    const auto count = [&](std::string_view key) { return redis::count_of(info, key); };
    const std::optional<int64_t> used = count("used_memory"), limit = count("maxmemory");
    std::optional<double> full;
    if (used && limit.value_or(0) > 0) full = 100.0 * static_cast<double>(*used) / static_cast<double>(*limit);

    out.role(observe::role_of(info));
    out.add("usedBytes", used).column("USED", bytes_cell);
    out.add("peakBytes", count("used_memory_peak")).column("PEAK", bytes_cell).if_room();
    out.add("residentBytes", count("used_memory_rss"), "resident memory, as reported by the kernel")
        .column("RSS", bytes_cell)
        .if_room();
    out.add("datasetBytes", count("used_memory_dataset")).column("DATASET", bytes_cell).wide();
    out.add("replicationBuffersBytes", count("mem_total_replication_buffers"), "Redis 7.0 and later")
        .column("REPLICATION", bytes_cell)
        .wide();
    out.add("clientsBytes", count("mem_clients_normal")).column("CLIENTS", bytes_cell).if_room();
    out.add("fragmentation", number_of(info, "mem_fragmentation_ratio"), "ratio of resident to used memory")
        .column("FRAG", ratio_cell)
        .if_room();
    out.add("limitBytes", limit, "maxmemory; 0 means no limit")
        .column("LIMIT", limit == 0 ? "none" : bytes_cell(limit));
    out.add("fullPercent", full, "used memory as a percentage of the limit").column("FULL", full_cell);
    out.text_or_null("policy", redis::text_of(info, "maxmemory_policy")).column("POLICY");
    out.add("evictedKeys", count("evicted_keys"), "number of keys evicted since the server started").column("EVICTED");
    out.move_to_end({"DATASET", "REPLICATION", "CLIENTS"});
}

Result<ExitCode> run_memory(Context& context, const std::vector<std::string>& nodes) {
    TRY_ASSIGN(
        const observe::Asked asked,
        observe::ask_each(context, nodes, observe::info_requests({"memory", "stats"}), observe::Sentinels::left_out));
    return show_rows(context, "Memory", asked, [](const observe::AskedNode& node, Fields& row) {
        const auto info = observe::info_of(node.replies, {"memory", "stats"});
        memory_fields(row, or_empty(info));
        return error_if_failed(info);
    });
}

}  // namespace

void bind_memory(Spec& spec) {
    auto nodes = std::make_shared<std::vector<std::string>>();
    spec.positionals = {nodes_to_show(*nodes)};
    spec.examples = {"redisctl memory", "redisctl memory -o wide", "redisctl memory redis-0 --json"};
    spec.documents = {{"Memory", {rows_schema<memory_fields>}}};
    spec.obeys_node = true;
    spec.run = [nodes](Context& context) { return run_memory(context, *nodes); };
}

}  // namespace redisctl
