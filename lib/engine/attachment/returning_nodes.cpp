#include "attachment/returning_nodes.h"

#include "base/hint.h"
#include "base/reasons.h"
#include "changes/executor/data_safeguard.h"
#include "model/hardening.h"
#include "model/home.h"
#include "redis/history.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

namespace redisctl::guard {

namespace {

struct Relation {
    bool known = false;
    int64_t beyond = 0;  // bytes of a common history that the master does not have
};

// redis::compare() does not fit: it treats the offset of a node without a backlog as unknown, and here that offset must
// raise the alarm.
Relation relation(const redis::NodeView& node, const redis::NodeView& master) {
    Relation result;
    for (const std::string& replid : {master.replid, master.replid2}) {
        const std::optional<int64_t> own = redis::extent(node, replid), masters = redis::extent(master, replid);
        if (!own || !masters) continue;
        const int64_t beyond = std::max<int64_t>(0, *own - *masters);
        result.beyond = result.known ? std::min(result.beyond, beyond) : beyond;
        result.known = true;
    }
    return result;
}

bool was_recorded_as_master(const GuardRecord& record, const std::string& node) {
    const auto entry = record.nodes.find(node);
    return entry != record.nodes.end() && entry->second.was_master;
}

std::optional<Error> why_not_attach(const InstanceState& state, const GuardRecord& record, const NodeState& node,
                                    const Result<OwnWrites>& writes) {
    const auto refusal = [&](std::string reason, std::string cause) {
        return Error{ErrorCode::conflict, fmt::format("{} and {} are both masters", record.master, node.name),
                     std::move(cause), Hint("heal"), std::move(reason)};
    };
    if (!is_new_process(record, node))
        return refusal("TWO_MASTERS", fmt::format("{} was not restarted, so it must have been promoted", node.name));
    const bool is_at_home = record.master == model::home_pod(state, state.system);
    if (is_at_home && !was_recorded_as_master(record, node.name))
        return refusal("TWO_MASTERS", fmt::format("the chart does not start {} as a master", node.name));
    if (!writes) return refusal("TWO_MASTERS", writes.error().message);

    constexpr const char* consequence = "and making it a replica would discard those writes";
    if (writes->wrote)
        return refusal(reasons::diverged,
                       fmt::format("{} has accepted writes as a master, {}", node.name, consequence));
    const Relation related = relation(*node.view, *state.view_of(record.master));
    if (related.beyond > 0)
        return refusal(reasons::diverged, fmt::format("{} has {} bytes of writes that {} never received, {}", node.name,
                                                      related.beyond, record.master, consequence));
    // An AOF keeps no replication history. attach() saves such data, if the node was a member before its restart.
    if (related.known || record.nodes.contains(node.name) || writes->keys == 0) return std::nullopt;
    return refusal(reasons::unrelated,
                   fmt::format("{} came back with {} keys, and it is unknown whether {} has all of them", node.name,
                               writes->keys, record.master));
}

}  // namespace

ReturningNodes judge_returning_nodes(const InstanceState& state, const GuardRecord& record,
                                     const OwnWritesByNode& writes) {
    ReturningNodes result;
    if (live_master(state, record) == nullptr) return result;
    for (const auto& [name, own_writes] : writes) {
        const NodeState& node = *state.node(name);
        if (node.view->loading == true) continue;
        if (std::optional<Error> why = why_not_attach(state, record, node, own_writes))
            result.alarms.push_back({name, std::move(*why)});
        else
            result.attachments.push_back({name, node.view->run_id, true});
    }

    // A replica of the home pod may hold that pod's writes, so it stays until the home pod is known to have none.
    const std::string home = model::home_pod(state, state.system);
    const bool home_stays_master = std::ranges::count(state.masters.claimed, home) >
                                   std::ranges::count(result.attachments, home, &Attachment::node);
    if (home_stays_master || model::is_hardened(state)) return result;
    for (const NodeState& node : state.nodes)
        if (node.is_replica() && node.name != home && node.master_node == home)
            result.attachments.push_back(attachment_of_replica(record, node));
    return result;
}

Attachment attachment_of_replica(const GuardRecord& record, const NodeState& replica) {
    return {replica.name, replica.view->run_id, false, was_recorded_as_master(record, replica.name)};
}

std::optional<Error> risk_of_attachment(const GuardRecord& record, const Attachment& target,
                                        const redis::NodeView& node, const redis::NodeView& master) {
    const bool is_disconnected_replica = !target.was_master && node.link_up != true;
    const changes::DataExpectation expected{.source_restarted = master.run_id != record.master_run_id,
                                            .needs_common_history = target.may_have_only_copy,
                                            .demotion_is_planned = target.was_master,
                                            .source_may_be_behind = is_disconnected_replica && !target.was_compared};
    std::string cause = changes::data_at_risk(target.node, node, record.master, master, expected);
    if (cause.empty()) return std::nullopt;
    return Error{ErrorCode::conflict, fmt::format("{} was not attached to {}", target.node, record.master),
                 std::move(cause), Hint("heal"), changes::data_at_risk_reason};
}

}  // namespace redisctl::guard
