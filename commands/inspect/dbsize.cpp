#include "base/json_values.h"
#include "commands/command.h"
#include "commands/flags.h"
#include "observe/info_fields.h"
#include "report/node_rows.h"

#include <fmt/format.h>

#include <map>
#include <memory>

namespace redisctl {

namespace {

// The keys of each instance's only master; nothing where there is none, or more than one.
std::map<const fleet::Instance*, std::optional<int64_t>> keys_of_masters(const observe::Asked& asked) {
    std::map<const fleet::Instance*, std::vector<int64_t>> masters;
    for (const observe::AskedNode& node : asked.nodes)
        if (const auto info = observe::info_of(node.replies, {"keyspace"});
            info && observe::role_of(*info) == redis::Role::master)
            masters[node.instance].push_back(redis::count_keys(*info));
    std::map<const fleet::Instance*, std::optional<int64_t>> keys;
    for (const auto& [instance, counts] : masters)
        if (counts.size() == 1) keys[instance] = counts.front();
    return keys;
}

void dbsize_fields(Fields& out, const Result<redis::InfoFields>& reply, std::optional<int64_t> master_keys) {
    const redis::InfoFields& info = or_empty(reply);
    const int64_t keys = redis::count_keys(info);
    std::optional<int64_t> missing;
    if (master_keys && observe::role_of(info) == redis::Role::replica) missing = *master_keys - keys;
    const output::Tone tone = missing.value_or(0) != 0 ? output::Tone::warn : output::Tone::plain;
    Json databases = Json::object();
    std::vector<std::string> words;
    for (const auto& [database, count] : redis::keys_by_database(info)) {
        databases[database] = count;
        words.push_back(fmt::format("{}={}", database, count));
    }

    out.role(observe::role_of(info));
    out.add("keys", known_if(reply.has_value(), keys)).column("KEYS");
    out.custom("databases", databases,
               is::map_of(is::integer(), "key counts per database (such as db0); empty databases are omitted"))
        .null_unless(reply.has_value());
    out.add("missing", missing, "for a replica: the master's key count minus the replica's")
        .column("MISSING", {missing, tone});
    out.extra_column({"DATABASES"}, fmt::format("{}", fmt::join(words, " ")));
}

Result<ExitCode> run_dbsize(Context& context, const std::vector<std::string>& nodes) {
    TRY_ASSIGN(const observe::Asked asked,
               observe::ask_each(context, nodes, observe::info_requests({"keyspace"}), observe::Sentinels::left_out));
    auto master_keys = keys_of_masters(asked);
    return show_rows(context, "DatabaseSizes", asked, [&](const observe::AskedNode& node, Fields& row) {
        const auto info = observe::info_of(node.replies, {"keyspace"});
        dbsize_fields(row, info, master_keys[node.instance]);
        return error_if_failed(info);
    });
}

}  // namespace

void bind_dbsize(Spec& spec) {
    auto nodes = std::make_shared<std::vector<std::string>>();
    spec.positionals = {nodes_to_show(*nodes)};
    spec.examples = {"redisctl dbsize", "redisctl dbsize redis-0 redis-1", "redisctl dbsize -A --json"};
    spec.documents = {{"DatabaseSizes", {rows_schema<dbsize_fields>}}};
    spec.obeys_node = true;
    spec.run = [nodes](Context& context) { return run_dbsize(context, *nodes); };
}

}  // namespace redisctl
