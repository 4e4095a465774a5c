#include "runner/proof.h"

#include "base/json_values.h"
#include "changes/executor/conditions.h"
#include "changes/executor/supersession.h"
#include "redis/info_fields.h"
#include "redis/node_view.h"

#include <nlohmann/json.hpp>

#include <array>
#include <set>

namespace redisctl::changes {

namespace {

using redis::NodeView;

// The number of full resyncs that a node has served. The first reply is that to INFO stats.
std::optional<int64_t> full_resyncs_in(const Answer& answer) {
    if (!answer) return {};
    const Result<redis::InfoFields> info = redis::read_info(answer->front(), "stats");
    return info ? redis::count_of(*info, "sync_full") : std::nullopt;
}

}  // namespace

std::optional<bool> Proof::nothing_lost() const {
    const std::set parts{same_history, fenced_at_reading, final_offset_frozen, applied_all, history_continues};
    if (parts.contains(false)) return false;
    return parts.contains(std::nullopt) ? std::nullopt : std::optional(true);
}

std::optional<int64_t> Proof::lost_bytes() const {
    if (nothing_lost() == true) return 0;
    if (!fenced_at_reading || same_history != true || history_continues != true || !final_offset || !applied_offset)
        return std::nullopt;
    return std::max<int64_t>(0, *final_offset - *applied_offset);
}

Proof prove(InstanceClient& client, const Plan& plan, const Readings& readings) {
    Proof proof;
    std::vector<std::string> nodes = plan.others;
    nodes.insert(nodes.end(), {plan.to, plan.from});
    // A failed master is probably still silent.
    const Millis timeout(plan.mode == Mode::emergency ? 1'000 : 5'000);
    const auto views = look_at(client, nodes, Deadline::after(timeout));
    const Result<NodeView>& target = views.at(plan.to);
    const Result<NodeView>& old = views.at(plan.from);
    if (target && target->role == redis::Role::master) {
        proof.history_continues = target->replid2 == plan.baseline.replid;
        proof.same_history = proof.history_continues;
        if (target->second_offset) proof.applied_offset = *target->second_offset - 1;
    }
    if (target && old && old->role == redis::Role::replica && old->replid == target->replid) {
        proof.old_rejoined = old->link_up;
        // After a partial resync, the old master still shows the offset at which it stopped being master; a full resync
        // erases it. In an emergency it may have restarted, and then shows only where its data file ends.
        const bool planned = plan.mode == Mode::planned;
        if (planned && old->replid2 == plan.baseline.replid && old->second_offset)
            proof.final_offset = *old->second_offset - 1;
        // The old master accepted no writes after the fence, and is a replica now.
        if (planned) proof.fenced_at_reading = true;
    }
    // Prefer the offset that the old master reports to the one read after the fence: Sentinels keep publishing on it
    // until the end, which advances the offset.
    if (!proof.final_offset && readings.final_offset) {
        proof.final_offset = readings.final_offset;
        proof.fenced_at_reading = readings.fenced_at_reading;
        // If writes can pass the fence and the old master needed a full resync, its real offset may have been higher.
        if (plan.mode == Mode::planned && !plan.loss_bound) proof.fenced_at_reading.reset();
        // A restart removes the fence, and Sentinels discard what the node accepts until they demote it.
        if (plan.mode == Mode::planned && !plan.sentinels.empty() && old && is_new_process(plan, plan.from, *old))
            proof.fenced_at_reading.reset();
    }
    if (proof.final_offset) proof.final_offset_frozen = true;
    if (proof.final_offset && proof.applied_offset) proof.applied_all = *proof.applied_offset >= *proof.final_offset;

    Ask ask{plan.to, {{"INFO", "stats"}}};
    if (!plan.probe_key.empty()) ask.requests.push_back({"EXISTS", plan.probe_key});
    const Answer answer = client.ask_one(ask, Millis(3'000));
    if (!plan.probe_key.empty() && answer && !answer->back().is_error()) proof.probe_kept = answer->back().integer == 1;

    const std::optional<int64_t> full = full_resyncs_in(answer);
    for (const std::string& node : nodes) {
        if (node == plan.to) continue;
        Resync resync = Resync::none;
        const Result<NodeView>& view = views.at(node);
        if (view && target && view->role == redis::Role::replica && view->replid == target->replid &&
            view->link_up.value_or(false))
            resync = view->replid2 == plan.baseline.replid     ? Resync::partial
                     : full && *full > plan.baseline.sync_full ? Resync::full
                                                               : Resync::unknown;
        proof.resyncs[node] = resync;
    }
    return proof;
}

std::map<std::string, Resync> resyncs_since(InstanceClient& client, const Plan& plan) {
    std::vector<Condition> awaited;
    for (const Step& step : plan.steps)
        for (const Condition& condition : step.after)
            if (const auto* follows = std::get_if<Follows>(&condition);
                follows != nullptr && follows->linked && follows->master == plan.to)
                awaited.push_back(condition);
    std::map<std::string, Resync> resyncs;
    if (awaited.empty()) return resyncs;
    const std::vector<Holds> holds = examine(client, plan, awaited, Deadline::after(Millis(3'000)));
    const std::optional<int64_t> full = full_resyncs_in(client.ask_one({plan.to, {{"INFO", "stats"}}}, Millis(3'000)));
    // sync_full covers all replicas, so it is conclusive only if they all synchronized the same way. sync_partial_ok is
    // of no use, because it also counts redisctl's own PSYNC reads.
    Resync all = Resync::unknown;
    if (full && *full == plan.baseline.sync_full) all = Resync::partial;
    if (full && *full - plan.baseline.sync_full == static_cast<int64_t>(awaited.size())) all = Resync::full;
    for (size_t i = 0; i < awaited.size(); i++)
        resyncs[std::get<Follows>(awaited[i]).node] = holds[i].truth == Truth::yes ? all : Resync::none;
    return resyncs;
}

std::string_view resync_name(Resync resync) {
    constexpr std::array names{"none", "partial", "full", "unknown"};
    return names.at(static_cast<size_t>(resync));
}

nlohmann::ordered_json to_json(const Proof& proof) {
    nlohmann::ordered_json json;
    json["sameHistory"] = value_or_null(proof.same_history);
    json["fencedAtReading"] = value_or_null(proof.fenced_at_reading);
    json["finalOffsetFrozen"] = value_or_null(proof.final_offset_frozen);
    json["finalOffset"] = value_or_null(proof.final_offset);
    json["appliedOffset"] = value_or_null(proof.applied_offset);
    json["appliedAll"] = value_or_null(proof.applied_all);
    json["historyContinues"] = value_or_null(proof.history_continues);
    json["oldMasterRejoined"] = value_or_null(proof.old_rejoined);
    json["probeKept"] = value_or_null(proof.probe_kept);
    json["nothingLost"] = value_or_null(proof.nothing_lost());
    json["resyncs"] = nlohmann::ordered_json::object();
    for (const auto& [node, resync] : proof.resyncs) json["resyncs"][node] = resync_name(resync);
    return json;
}

}  // namespace redisctl::changes
