#include "base/text.h"
#include "fleet/process.h"
#include "health/facts.h"
#include "health/findings.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace redisctl::failover {

namespace {

// Of Bitnami's chart with an isMaster Service.
constexpr std::string_view labeller = "kubectl-shared";

class Pods {
  public:
    Pods(topology::Findings& out, const Facts& facts, const Surroundings& surroundings)
        : out_(out), facts_(facts), around_(surroundings) {}

    void run() {
        for (const auto& [name, pod] : around_.pods) about_pod(name, pod);
        for (const kube::Pod* pod : facts_.instance.pods) {
            about_start(*pod);
            about_company(*pod);
        }
        about_policies();
    }

  private:
    const std::string& name(size_t i) const { return facts_.instance.nodes[i].name; }

    void about_pod(const std::string& pod_name, const Result<kube::PodCondition>& pod) {
        if (!pod) {
            out_.add(Severity::info, "CONDITION_UNKNOWN", pod_name,
                     fmt::format("pod {} could not be read ({}), so it was not checked", pod_name, pod.error().message),
                     pod.error().hint);
            return;
        }
        for (const kube::ContainerCondition& container : pod->containers) {
            if (container.restarts == 0) continue;
            const bool killed = container.ended_by == "OOMKilled";
            out_.add(killed ? Severity::warning : Severity::info, killed ? "OOM_KILLED" : "CONTAINER_RESTARTED",
                     pod_name,
                     fmt::format("container {} of {} was restarted {}{}", container.name, pod_name,
                                 counted(container.restarts, "time"),
                                 container.ended_by.empty()
                                     ? ""
                                     : "; the last reason was " + container.ended_by +
                                           (container.ended_at.empty() ? "" : " at " + container.ended_at)),
                     out_.kubectl("logs", pod_name, "-c", container.name, "--previous", "--tail=50"));
        }
        for (size_t i = 0; i < facts_.nodes.size(); i++)
            if (facts_.instance.nodes[i].pod == pod_name && facts_.nodes[i].view) about_volume(i, *pod);
    }

    void about_start(const kube::Pod& pod) {
        const std::string& name = pod.meta.name;
        if (!pod.start.unscheduled.empty())
            out_.add(Severity::critical, "POD_NOT_SCHEDULED", name,
                     fmt::format("pod {} is not scheduled: {}", name, printable(pod.start.unscheduled)),
                     out_.kubectl("describe pod", name));
        for (const kube::PodStart::Init& one : pod.start.init) {
            if (!one.failed() || pod.phase != "Pending") continue;
            out_.add(Severity::critical, "INIT_CONTAINER_FAILED", name,
                     fmt::format("init container {} of {} fails{}{}, so the containers after it do not start", one.name,
                                 name, one.stuck() ? " (" + printable(one.waiting) + ")" : "",
                                 one.exit_code ? fmt::format(", exit code {}", *one.exit_code) : ""),
                     out_.kubectl("logs", name, "-c", one.name, "--tail=50"));
        }
    }

    // Containers that stand beside Redis and Sentinel.
    void about_company(const kube::Pod& pod) {
        if (pod.phase != "Running") return;
        const std::vector<fleet::Process> processes = fleet::processes(pod);
        for (const kube::ContainerStatus& status : pod.statuses) {
            const bool is_server = std::any_of(processes.begin(), processes.end(), [&](const fleet::Process& process) {
                return process.container->name == status.name;
            });
            if (is_server || status.running) continue;
            out_.add(Severity::warning, "SIDECAR_NOT_RUNNING", pod.meta.name,
                     fmt::format("container {} of {} does not run{}{}", status.name, pod.meta.name,
                                 status.waiting_reason.empty() ? "" : " (" + status.waiting_reason + ")",
                                 status.name == labeller
                                     ? ": it sets the role labels, which now do not follow a change of the master"
                                     : ""),
                     out_.kubectl("describe pod", pod.meta.name));
        }
    }

    // Its data outlive its process, but not its pod.
    void about_volume(size_t i, const kube::PodCondition& pod) {
        const std::string* folder = setting(facts_.nodes[i], "dir");
        if (folder == nullptr || persists(facts_.nodes[i]) != true) return;
        std::string best, kind = "none: the container's own files";
        for (const kube::ContainerCondition& container : pod.containers)
            for (const auto& [path, volume] : container.mounts) {
                const bool holds = *folder == path || folder->starts_with(path == "/" ? path : path + "/");
                const auto found = pod.volumes.find(volume);
                if (!holds || path.size() < best.size() || found == pod.volumes.end()) continue;
                best = path;
                kind = found->second;
            }
        if (kind != "emptyDir" && !best.empty()) return;
        out_.add(
            Severity::warning, "DATA_WITHOUT_VOLUME", name(i),
            fmt::format(
                "{} saves to {}, which is not on a PersistentVolume ({}): its data is lost when the pod is deleted",
                name(i), printable(*folder), kind),
            out_.kubectl("describe pod", pod.name));
    }

    void about_policies() {
        if (!around_.policies) {
            if (around_.policies.error().code == ErrorCode::not_found) return;
            out_.add(Severity::info, "CONDITION_UNKNOWN", "",
                     fmt::format("NetworkPolicies could not be read ({}), so they were not checked",
                                 around_.policies.error().message),
                     around_.policies.error().hint);
            return;
        }
        const std::optional<size_t> master = facts_.index_of(facts_.master);
        if (!master) return;
        const kube::Pod* to = kube::pod_named(facts_.instance.pods, facts_.instance.nodes[*master].pod);
        for (size_t i = 0; i < facts_.instance.nodes.size(); i++) {
            const kube::Pod* from = kube::pod_named(facts_.instance.pods, facts_.instance.nodes[i].pod);
            if (i == *master || to == nullptr || from == nullptr || from == to) continue;
            const kube::Verdict verdict =
                kube::reach(*around_.policies, *from, *to, facts_.instance.nodes[*master].address.port);
            if (verdict.reach == kube::Reach::denied)
                out_.add(Severity::warning, "POLICY_FORBIDS_LINK", name(i),
                         fmt::format("NetworkPolicy {} blocks connections from {} to {}; if the network enforces it, "
                                     "the link cannot come up",
                                     fmt::join(verdict.by, ", "), name(i), name(*master)),
                         out_.kubectl("describe networkpolicy", verdict.by.front()));
        }
    }

    topology::Findings& out_;
    const Facts& facts_;
    const Surroundings& around_;
};

}  // namespace

void find_about_pods(topology::Findings& out, const Facts& facts, const Surroundings& surroundings) {
    Pods(out, facts, surroundings).run();
}

}  // namespace redisctl::failover
