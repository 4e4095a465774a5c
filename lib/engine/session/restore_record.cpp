#include "session/restore_record.h"

#include "base/json_parse.h"
#include "base/json_values.h"
#include "base/text.h"
#include "changes/executor/live_instance_client.h"
#include "changes/executor/switch_record.h"
#include "redis/rdb_facts.h"
#include "redis/reply_error.h"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <utility>

namespace redisctl {

namespace {

constexpr int64_t restore_record_version = 1;

// The last reply.
Result<redis::Value> ask_on_own_connection(Context& context, const fleet::Node& node,
                                           const std::vector<redis::Request>& requests) {
    const fleet::Call call{&node, requests, {}, true};
    TRY_ASSIGN(std::vector<redis::Value> replies,
               std::move(context.fleet().exec({&call, 1}, Deadline::after(Millis(5'000))).front().replies));
    for (size_t i = 0; i < replies.size(); i++)
        if (replies[i].is_error()) return fail(redis::reply_error(replies[i], requests[i].front()));
    return std::move(replies.back());
}

}  // namespace

std::optional<RestoreRecord> read_restore_record(Context& context, const fleet::Node& node,
                                                 const redis::NodeView& view) {
    if (!view.data) return std::nullopt;
    for (const auto& [name, database] : view.data->databases) {
        const int64_t number = parse_int(std::string_view(name).substr(2)).value_or(0);
        if (number <= 0 || database.keys != 1 || database.with_expiry != 0) continue;
        const auto reply = ask_on_own_connection(
            context, node, {{"SELECT", std::to_string(number)}, {"GET", std::string(redis::restore_record_key)}});
        // Anybody can write the key, so its size is limited.
        if (!reply || reply->text.size() > 2048) continue;
        const auto json = parse_json(reply->text);
        if (json.is_object() && integer_at(json, "version") == restore_record_version)
            return RestoreRecord{static_cast<uint64_t>(number), printable(text_at(json, "operation")),
                                 printable(text_at(json, "command")), printable(text_at(json, "backup"))};
    }
    return std::nullopt;
}

std::optional<RecordedRestore> find_recorded_restore(Context& context, const InstanceState& state) {
    const auto master = std::ranges::find(state.nodes, state.masters.agreed, &fleet::Node::name);
    const NodeState* status = state.node(state.masters.agreed);
    if (master == state.nodes.end() || status == nullptr || !status->view) return std::nullopt;
    const std::optional<RestoreRecord> record = read_restore_record(context, *master, *status->view);
    if (!record) return std::nullopt;
    changes::LiveInstanceClient client(context.loop(), context.fleet(), state, context.client());
    return RecordedRestore{*record, &*master,
                           changes::is_running(client, {master->name}, {"redisctl:" + record->operation, {}, {}})};
}

std::vector<redis::Request> restore_record_requests(const RestoreRecord& record) {
    const nlohmann::ordered_json json{{"version", restore_record_version},
                                      {"operation", record.operation},
                                      {"command", record.command},
                                      {"backup", valid_utf8(record.backup.substr(0, 255))}};
    return {{"SELECT", std::to_string(record.database)}, {"SET", std::string(redis::restore_record_key), json.dump()}};
}

Result<void> store_restore_record(Context& context, const fleet::Node& master, const RestoreRecord& record) {
    TRY(ask_on_own_connection(context, master, restore_record_requests(record)));
    return {};
}

Result<void> remove_restore_record(Context& context, const fleet::Node& master, uint64_t database) {
    TRY(ask_on_own_connection(context, master,
                              {{"SELECT", std::to_string(database)}, {"DEL", std::string(redis::restore_record_key)}}));
    return {};
}

}  // namespace redisctl
