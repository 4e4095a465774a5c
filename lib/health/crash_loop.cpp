#include "health/crash_loop.h"

#include "base/text.h"
#include "kube/pod_log.h"
#include "session/node_container.h"
#include "topology/findings.h"

#include <fmt/core.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace redisctl::health {

namespace {

const kube::ContainerStatus* container_status_of(const fleet::Instance& instance, const fleet::Node& node) {
    const kube::Pod* pod = pod_of(instance, node);
    if (pod == nullptr) return nullptr;
    const auto status = std::ranges::find(pod->statuses, container_of(*pod, node), &kube::ContainerStatus::name);
    return status == pod->statuses.end() ? nullptr : &*status;
}

const fleet::Node* node_or_sentinel(const fleet::Instance& instance, const std::string& name) {
    for (const auto* nodes : {&instance.nodes, &instance.sentinels})
        if (const auto node = std::ranges::find(*nodes, name, &fleet::Node::name); node != nodes->end()) return &*node;
    return nullptr;
}

}  // namespace

bool is_crashing(const fleet::Instance& instance, const fleet::Node& node) {
    const kube::ContainerStatus* status = container_status_of(instance, node);
    if (status == nullptr || status->ready || pod_of(instance, node)->phase != "Running") return false;
    const bool has_exited = !status->running && status->waiting_reason.empty();
    return status->restarts > 0 || has_exited || status->waiting_reason == "CrashLoopBackOff";
}

Result<redis::FatalLine> read_fatal_line(Context& context, const fleet::Instance& instance, const fleet::Node& node) {
    const kube::ContainerStatus& status = *container_status_of(instance, node);
    kube::LogQuestion question{node.ns, node.pod, status.name};
    // While no process runs, the current log is that of the last one.
    question.previous = status.running;
    question.tail = 100;
    kube::PodLog log(*context.fleet().client_of(node), std::move(question));
    TRY(context.loop().run([&] { return log.ended(); }, Deadline::after(Millis(3'000))));
    if (log.error()) return fail(*log.error());
    std::vector<std::string> lines;
    for (kube::LogLine& line : log.take()) lines.push_back(std::move(line.text));
    return redis::find_fatal_line(lines);
}

void explain_crash_loops(Context& context, const fleet::Instance& instance, topology::Picture& picture) {
    const topology::Findings hints(instance, picture);
    for (Finding& finding : picture.findings) {
        if (finding.code != "NODE_NOT_RUNNING" && finding.code != "NODE_UNREACHABLE") continue;
        const fleet::Node* node = node_or_sentinel(instance, finding.node);
        if (node == nullptr || !is_crashing(instance, *node)) continue;
        const Result<redis::FatalLine> fatal = read_fatal_line(context, instance, *node);
        // The other logs would fail in the same way, each after its timeout.
        if (!fatal && fatal.error().code != ErrorCode::not_found) return;
        if (!fatal || fatal->text.empty()) continue;
        finding.message += fmt::format("; its log says: \"{}\"", printable(fatal->text));
        if (fatal->damage == redis::DamagedFile::none) continue;
        finding.hint = hints.command("rebuild", node->name);
        finding.hint_command = "rebuild";
    }
}

}  // namespace redisctl::health
