// Names by which the servers call each other. Whether a name resolves where a server runs cannot be asked from here;
// but those of pods are made of a headless Service and its endpoints, and these can be seen.
#include "base/text.h"
#include "model/addresses.h"
#include "rules/condition/findings.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <set>
#include <string_view>

namespace redisctl::rules {

namespace {

class Names {
  public:
    Names(Findings& out, const InstanceState& state) : out_(out), state_(state) {}

    void run() {
        for (const NodeState& node : state_.nodes) {
            if (!node.view) continue;
            const redis::NodeView& view = *node.view;
            const std::string& name = node.name;
            if (view.role == redis::Role::replica)
                judge(view.master_host, name, fmt::format("{} is configured as a replica of", name),
                      view.link_up == false);
            if (view.role == redis::Role::master)
                for (const redis::AttachedReplica& replica : view.replicas)
                    judge(replica.host, name, "a replica announces itself as", false);
        }
        for (const SentinelState& sentinel : state_.sentinels)
            if (sentinel.view && sentinel.master)
                judge(sentinel.master->host, sentinel.name, fmt::format("{} sends clients to", sentinel.name), false);
    }

  private:
    void judge(const std::string& host, const std::string& node, const std::string& says, bool broken) {
        if (!model::is_host_name(host) || host == "localhost") return;
        const std::optional<std::string> why = why_not_found(host);
        if (why && why->empty()) return;
        if (!judged_.insert({node, host}).second) return;
        if (why)
            out_.add(broken ? Severity::critical : Severity::warning, "NAME_NOT_IN_DNS", node,
                     fmt::format("{} {}, but no pod has this name in DNS: {}", says, printable(host), *why),
                     out_.kubectl("get services,endpointslices", "-o", "wide"));
        else if (broken)
            out_.add(
                Severity::info, "CONDITION_UNKNOWN", node,
                fmt::format(
                    "{} {}; cannot check whether this name resolves, because it belongs to no pod of this instance",
                    says, printable(host)));
    }

    // Empty: it is found. nullopt: unknown.
    // <pod>.<service>[.<namespace>[.svc[.<domain>]]] (Kubernetes DNS specification 1.1, 2.4.1).
    std::optional<std::string> why_not_found(const std::string& host) const {
        const std::string plain = lower(host);
        const std::vector<std::string_view> parts = split(plain, '.');
        if (state_.ns.empty() || !state_.services_known || parts.size() < 2) return std::nullopt;
        if ((parts.size() > 2 && parts[2] != state_.ns) || (parts.size() > 3 && parts[3] != "svc")) return std::nullopt;
        const std::string pod_name(parts[0]), service_name(parts[1]);
        const kube::Pod* pod = kube::pod_named(state_.pods, pod_name);
        const auto service = std::ranges::find(state_.services, service_name, [](auto& one) { return one.meta.name; });
        const bool has_service = service != state_.services.end();
        // "<service>.<namespace>" looks the same.
        if (pod == nullptr && !has_service) return std::nullopt;
        if (!has_service) return fmt::format("no Service {} selects pod {}", service_name, pod_name);
        if (service->cluster_ip != "None") return fmt::format("Service {} is not headless", service_name);
        if (pod == nullptr) return fmt::format("this instance has no pod {}", pod_name);
        if (pod->subdomain != service_name)
            return fmt::format("pod {} has the subdomain \"{}\"", pod_name, printable(pod->subdomain));
        for (const kube::EndpointSlice& slice : state_.slices)
            for (const kube::Endpoint& endpoint : slice.endpoints)
                if (slice.service == service_name && endpoint.pod == pod_name && endpoint.ready) return "";
        return fmt::format("Service {} has no ready endpoint for pod {}", service_name, pod_name);
    }

    Findings& out_;
    const InstanceState& state_;
    std::set<std::pair<std::string, std::string>> judged_;
};

}  // namespace

void find_about_names(Findings& out, const InstanceState& state) {
    Names(out, state).run();
}

}  // namespace redisctl::rules
