#include "runner/memory_watch.h"

#include "kube/objects.h"
#include "kube/pod_condition.h"
#include "kube/request.h"
#include "kube/resource.h"
#include "runner/wait.h"
#include "session/node_container.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace redisctl::changes {

namespace {

constexpr Millis limit_read_in{10'000}, usage_read_in{2'000}, silent_node_skipped_for{30'000};
// The allocator returns free pages within 10 s.
constexpr Millis buffers_drain_in{15'000};

// The list of pods keeps no limits, and has no pods of another cluster.
Result<std::optional<int64_t>> read_container_limit(Context& context, const fleet::Node& node) {
    kube::Client* client = context.dialer().client_of(node);
    if (client == nullptr || node.pod.empty()) return std::nullopt;
    const kube::Question question = kube::get_question(kube::resource::pods, node.ns, node.pod);
    TRY_ASSIGN(const std::string text, kube::ask(*client, question, Deadline::after(limit_read_in)));
    TRY_ASSIGN(const kube::Pod pod, kube::parse_pod(text));
    TRY_ASSIGN(const kube::PodCondition condition, kube::parse_pod_condition(text));
    const auto container =
        std::ranges::find(condition.containers, container_of(pod, node), &kube::ContainerCondition::name);
    if (container == condition.containers.end()) return fail(ErrorCode::not_found, "no container runs the server");
    return container->memory_limit;
}

}  // namespace

MemoryWatch::MemoryWatch(Context& context, std::vector<const NodeState*> nodes)
    : context_(&context), nodes_(std::move(nodes)) {
    for (const NodeState* node : nodes_) {
        const Result<std::optional<int64_t>> limit = read_container_limit(context, *node);
        budget_.nodes.push_back({node->name, limit.value_or(std::nullopt), limit ? "" : limit.error().message});
        silent_until_.push_back(Deadline::after(node->view ? Millis(0) : silent_node_skipped_for));
    }
    ask(0, true);
    for (NodeMemory& node : budget_.nodes) node.initial = node.usage;
}

MemoryWatch MemoryWatch::of_instance(Context& context, const InstanceState& state, const std::string& master) {
    std::vector<const NodeState*> nodes{state.node(master)};
    for (const NodeState& node : state.nodes) {
        const bool is_master = node.name == master || (node.view && node.view->role == redis::Role::master);
        if (!is_master) nodes.push_back(&node);
    }
    return {context, std::move(nodes)};
}

void MemoryWatch::update(size_t node, const redis::InfoFields& info) {
    if (std::optional<MemoryUsage> usage = memory_usage_of(info)) budget_.nodes[node].usage = std::move(usage);
    set_allowance();
}

void MemoryWatch::ask(size_t first, bool also_unlimited) {
    std::vector<size_t> asked;
    std::vector<fleet::Call> calls;
    for (size_t i = first; i < nodes_.size(); i++) {
        if (i > 0 && (!silent_until_[i].passed() || !(also_unlimited || budget_.is_limited(i)))) continue;
        asked.push_back(i);
        calls.push_back({nodes_[i], {{"INFO"}}});
    }
    if (calls.empty()) return;
    const Deadline deadline = Deadline::after(also_unlimited ? limit_read_in : usage_read_in);
    const std::vector<fleet::Outcome> outcomes = context_->fleet().exec(calls, deadline);
    for (size_t i = 0; i < asked.size(); i++) {
        if (outcomes[i].replies) {
            update(asked[i], redis::parse_info(outcomes[i].replies->front().text));
            continue;
        }
        silent_until_[asked[i]] = Deadline::after(silent_node_skipped_for);
        // Nothing would show when these end.
        if (std::optional<MemoryUsage>& usage = budget_.nodes[asked[i]].usage)
            usage->is_forking = usage->is_freeing = false;
    }
}

// A compact value can grow 15 times on a server whose settings give it another encoding. Even then, what is written
// between two polls takes less than half of the free memory.
void MemoryWatch::set_allowance() {
    constexpr int64_t smallest_batch = 16 << 10;
    const std::optional<int64_t> free = budget_.free_bytes();
    allowance_ = free ? std::max(smallest_batch, *free / 32) : INT64_MAX;
    if (budget_.shortage({})) allowance_ = 0;
}

Result<void> MemoryWatch::await_room(const MemoryNeed& next) {
    size_t first = 1;
    Deadline drained_by = Deadline::after(buffers_drain_in);
    std::optional<MemoryShortage> shortage;
    const WaitOptions wait{"memory is short", std::chrono::hours(1)};
    Result<void> waited = wait_until(*context_, wait, [&]() -> Result<std::string> {
        using enum MemoryShortage::Cause;
        poll(std::exchange(first, 0));
        shortage = budget_.shortage(next);
        if (!shortage) return "";
        if (shortage->cause == data || (shortage->cause == buffers && drained_by.passed()))
            return fail(shortage->error);
        if (shortage->cause != buffers) drained_by = Deadline::after(buffers_drain_in);
        if (shortage->cause == fork) return "waiting for a save or an AOF rewrite to end, because memory is short";
        return "waiting for memory to be freed";
    });
    unseen_ = next.data;
    set_allowance();
    if (!waited && waited.error().reason == wait.reason && shortage) return fail(shortage->error);
    return waited;
}

}  // namespace redisctl::changes
