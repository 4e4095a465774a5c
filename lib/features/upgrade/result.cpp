#include "upgrade/result.h"

#include "base/json_parse.h"
#include "base/json_values.h"
#include "base/text.h"
#include "kube/revision.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace redisctl {

namespace {

using changes::Outcome;

// Adds the node to the proof, and returns the same facts as a line of text.
std::string describe_pod(const RollJob& job, const NodeState& node, Json& proof) {
    const kube::Pod* pod = pod_of(job.seen->state(), node.name);
    const std::string image = pod ? image_of(job.sets, *pod) : "", version = node.view ? node.view->version : "";
    proof["nodes"].push_back({{"name", node.name},
                              {"image", text_or_null(image)},
                              {"version", text_or_null(version)},
                              {"upgraded", pod && is_upgraded(job.sets, *pod)},
                              {"ready", pod && pod->ready}});
    std::string text =
        fmt::format("{}{}: {}", node.name, node.name == job.seen->state().masters.agreed ? " (master)" : "",
                    image.empty() ? "no pod" : printable(image));
    if (!version.empty()) text += ", version " + printable(version);
    if (image.empty() || pod->ready) return text;
    for (const kube::ContainerStatus& status : pod->statuses)
        if (!status.waiting_reason.empty())
            return fmt::format("{}, not Ready: {}", text, printable(status.waiting_reason));
    return text + ", not Ready";
}

}  // namespace

void describe_roll(const RollJob& job, const WaysOn& ways, changes::OperationResult& operation) {
    if (operation.report.outcome == Outcome::refused) return;
    Json proof{{"nodes", Json::array()}, {"statefulSets", Json::array()}, {"gates", Json::array()}};
    std::vector<std::string> lines;
    if (job.seen)
        for (const NodeState& node : job.seen->state().nodes) lines.push_back(describe_pod(job, node, proof));
    for (const changes::Check& gate : job.gates) {
        proof["gates"].push_back(
            {{"gate", gate.name}, {"value", gate.value}, {"limit", gate.limit}, {"ok", gate.is_ok()}});
        lines.push_back(
            fmt::format("{}: {} ({})", gate.name, gate.value, gate.is_ok() ? "ok" : "required: " + gate.limit));
    }
    for (const UpgradedSet& set : job.sets) {
        proof["statefulSets"].push_back({{"name", set.rollout.set.meta.name},
                                         {"container", set.container},
                                         {"image", set.image},
                                         {"imageBefore", set.previous.image},
                                         {"strategy", parse_json(set.previous.strategy)},
                                         {"givenBack", !job.held}});
        if (job.held && !job.holds_operator)
            lines.push_back(
                fmt::format("StatefulSet {} still has the update strategy OnDelete, so Kubernetes does not replace its "
                            "pods; either command below restores the previous strategy: {}",
                            set.rollout.set.meta.name, set.previous.strategy));
    }
    const auto is_left = [&](const kube::Pod* pod) {
        return pod->meta.annotations.contains(kube::revision_annotation);
    };
    if (job.holds_operator && job.seen && std::ranges::any_of(job.seen->state().pods, is_left))
        lines.emplace_back("the operator leaves the outdated pods alone until the RedisFailover changes again");
    if (job.held) lines.insert(lines.end(), {"to continue: " + ways.on, "to roll back: " + ways.back});
    const std::string before = job.record ? job.record->path : "";
    proof["before"] = text_or_null(before);
    if (!before.empty()) lines.push_back("previous state: " + printable(before));
    // Each switch has reported its own loss.
    operation.lost_bytes.reset();
    operation.achieved = std::move(lines);
    operation.own_proof = std::move(proof);
    if (job.held && !operation.report.errors.empty() && operation.report.errors.front().hint.empty())
        operation.report.errors.front().hint = ways.on + "\n" + ways.back;
    if (operation.report.outcome == Outcome::done && job.seen) operation.to = job.seen->state().masters.agreed;
}

}  // namespace redisctl
