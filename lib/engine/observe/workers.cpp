#include "observe/workers.h"

#include "base/reasons.h"
#include "kube/pod_log.h"
#include "kube/reads.h"
#include "session/jump_pods.h"
#include "session/node_container.h"

#include <algorithm>
#include <map>
#include <memory>

namespace redisctl::observe {

namespace {

constexpr Millis worker_timeout{3'000};

struct Worker {
    std::vector<fleet::Node*> nodes;
    bool is_suspect = false;
    bool has_responding_node = false;
    // A request that only its kubelet can answer, where no port-forward has tested that.
    std::optional<kube::LogQuestion> kubelet_probe;
};
using Workers = std::map<std::string, Worker>;

// A machine that runs accepts or refuses the connection, even for a frozen server.
bool is_machine_silent(const Error& error) {
    const bool has_connected = error.reason == reasons::no_answer || error.reason == reasons::closed;
    return model::is_gone(error) && !has_connected && !fleet::is_refused(error);
}

template <class View>
void add_to_workers(Workers& workers, const fleet::Instance& instance, std::vector<fleet::Node>& nodes,
                    const std::vector<Result<View>>& views) {
    for (size_t i = 0; i < nodes.size(); i++) {
        fleet::Node& node = nodes[i];
        const kube::Pod* pod = pod_of(instance, node);
        if (pod == nullptr || node.k8s_node.empty() || node.of_other_system) continue;
        Worker& worker = workers[node.k8s_node];
        const bool is_silent = !views[i] && is_machine_silent(views[i].error());
        worker.nodes.push_back(&node);
        worker.has_responding_node |= views[i].has_value();
        worker.is_suspect |= is_silent || !pod->ready || node.worker.has_failed();
        if (is_silent && !node.worker.has_failed())
            worker.kubelet_probe = {.ns = node.ns, .pod = node.pod, .container = container_of(*pod, node), .tail = 1};
    }
}

void read_node_objects(kube::Client& client, const Workers& workers) {
    const Deadline deadline = Deadline::after(worker_timeout);
    std::map<std::string, kube::Reading<kube::K8sNode>> readings;
    for (const auto& [name, worker] : workers)
        if (worker.is_suspect) readings.emplace(name, kube::read_k8s_node(client, name, deadline));
    for (auto& [name, reading] : readings) {
        const Result<kube::K8sNode> object = kube::await(client, reading, deadline);
        if (!object || object->ready.empty()) continue;
        for (fleet::Node* node : workers.at(name).nodes) {
            node->worker.is_not_ready = object->ready != "True";
            node->worker.is_presumed = false;
            node->worker.since = object->ready_changed;
        }
    }
}

// Kubernetes takes about 50 s to report a silent worker as NotReady.
void probe_kubelets(Context& context, const Workers& workers) {
    std::map<std::string, std::unique_ptr<kube::PodLog>> logs;
    for (const auto& [name, worker] : workers)
        if (worker.kubelet_probe && !worker.has_responding_node && !worker.nodes.front()->worker.is_not_ready)
            logs[name] = std::make_unique<kube::PodLog>(*context.client(), *worker.kubelet_probe);
    const auto have_ended = [&] { return std::ranges::all_of(logs, [](auto& log) { return log.second->ended(); }); };
    if (logs.empty()) return;
    const Result<void> waited = context.loop().run(have_ended, Deadline::after(worker_timeout));
    for (const auto& [name, log] : logs) {
        const std::optional<Error> error = log->ended() ? log->error() : waited.error();
        if (!error || !is_kubelet_failure(*error)) continue;
        for (fleet::Node* node : workers.at(name).nodes) {
            node->worker.is_kubelet_unreachable = true;
            context.dialer().remember_unreachable_kubelet(*node);
        }
    }
}

}  // namespace

void read_workers(Context& context, std::vector<fleet::Instance>& instances, const std::vector<Views>& views) {
    if (!context.in_kubernetes()) return;
    Workers workers;
    for (size_t i = 0; i < instances.size(); i++) {
        add_to_workers(workers, instances[i], instances[i].nodes, views[i].nodes);
        add_to_workers(workers, instances[i], instances[i].sentinels, views[i].sentinels);
    }
    read_node_objects(*context.client(), workers);
    if (context.dialer().direct()) probe_kubelets(context, workers);
}

}  // namespace redisctl::observe
