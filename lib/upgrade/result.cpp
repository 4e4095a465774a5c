#include "upgrade/result.h"

#include "base/json_values.h"
#include "base/text.h"

#include <fmt/format.h>

#include <utility>

namespace redisctl {

namespace {

using Json = nlohmann::ordered_json;
using changes::Outcome;

// By node, in the last look.
struct PodState {
    std::string node, image, version, note;
    bool master = false, upgraded = false, ready = false;
};

std::vector<PodState> pods_of(const RollJob& job) {
    std::vector<PodState> pods;
    if (!job.seen) return pods;
    const fleet::Instance& instance = job.seen->found.inventory.instances.front();
    const topology::Picture& picture = job.seen->pictures.front();
    for (const topology::NodePicture& node : picture.nodes) {
        const kube::Pod* pod = pod_of(instance, node.name);
        PodState state{node.name, {},   node.view ? node.view->version : "", {}, node.name == picture.master,
                       false,     false};
        if (pod != nullptr) {
            state.image = image_of(job.sets, *pod);
            state.upgraded = is_upgraded(job.sets, *pod);
            state.ready = pod->ready;
            for (const kube::ContainerStatus& status : pod->statuses)
                if (state.note.empty()) state.note = status.waiting_reason;
        }
        pods.push_back(std::move(state));
    }
    return pods;
}

std::string sentence_of(const PodState& pod) {
    std::string text = fmt::format("{}{}: {}", pod.node, pod.master ? " (master)" : "",
                                   pod.image.empty() ? "no pod" : printable(pod.image));
    if (!pod.version.empty()) text += ", version " + printable(pod.version);
    if (!pod.ready && !pod.image.empty())
        text += pod.note.empty() ? std::string(", not Ready") : fmt::format(", not Ready: {}", printable(pod.note));
    return text;
}

Json proof_json(const RollJob& job) {
    Json json{{"nodes", Json::array()}, {"statefulSets", Json::array()}, {"gates", Json::array()}};
    for (const PodState& pod : pods_of(job))
        json["nodes"].push_back({{"name", pod.node},
                                 {"image", text_or_null(pod.image)},
                                 {"version", text_or_null(pod.version)},
                                 {"upgraded", pod.upgraded},
                                 {"ready", pod.ready}});
    for (const UpgradedSet& set : job.sets)
        json["statefulSets"].push_back({{"name", set.rollout.set.meta.name},
                                        {"container", set.container},
                                        {"image", set.image},
                                        {"imageBefore", set.previous.image},
                                        {"strategy", Json::parse(set.previous.strategy, nullptr, false)},
                                        {"givenBack", !job.held}});
    for (const changes::Check& gate : job.gates)
        json["gates"].push_back(
            {{"gate", gate.name}, {"value", gate.value}, {"limit", gate.limit}, {"ok", gate.is_ok()}});
    json["before"] = text_or_null(job.record ? job.record->path : "");
    return json;
}

std::vector<std::string> sentences_of(const RollJob& job, const WaysOn& ways) {
    std::vector<std::string> sentences;
    for (const PodState& pod : pods_of(job)) sentences.push_back(sentence_of(pod));
    for (const changes::Check& gate : job.gates)
        sentences.push_back(
            fmt::format("{}: {} ({})", gate.name, gate.value, gate.is_ok() ? "ok" : "required: " + gate.limit));
    if (job.held) {
        for (const UpgradedSet& set : job.sets)
            sentences.push_back(fmt::format(
                "StatefulSet {} still has the update strategy OnDelete, so Kubernetes does not replace its pods; "
                "both of these commands restore the previous one, {}",
                set.rollout.set.meta.name, set.previous.strategy));
        sentences.push_back("to continue: " + ways.on);
        sentences.push_back("to roll back: " + ways.back);
    }
    if (job.record && !job.record->path.empty())
        sentences.push_back("the previous state: " + printable(job.record->path));
    return sentences;
}

}  // namespace

void describe_roll(const RollJob& job, const WaysOn& ways, changes::OperationResult& operation) {
    if (operation.report.outcome == Outcome::refused) return;
    // Each switch has reported its own loss.
    operation.lost_bytes.reset();
    operation.achieved = sentences_of(job, ways);
    operation.own_proof = proof_json(job);
    if (job.held && !operation.report.errors.empty() && operation.report.errors.front().hint.empty())
        operation.report.errors.front().hint = ways.on + "\n" + ways.back;
    if (operation.report.outcome == Outcome::done && job.seen) operation.to = job.seen->pictures.front().master;
}

}  // namespace redisctl
