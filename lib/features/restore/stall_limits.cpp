#include "restore/stall_limits.h"

#include "base/json_parse.h"
#include "base/json_values.h"
#include "kube/json_fields.h"
#include "kube/request.h"
#include "kube/resource.h"
#include "session/node_container.h"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <chrono>
#include <string>

namespace redisctl {

std::optional<Millis> sentinel_stall_limit(const InstanceState& state) {
    std::optional<Millis> limit;
    for (const SentinelState& sentinel : state.sentinels) {
        if (!sentinel.master || !sentinel.master->down_after_ms) continue;
        const Millis down_after(*sentinel.master->down_after_ms);
        limit = std::min(down_after, limit.value_or(down_after));
    }
    return limit;
}

std::optional<Millis> liveness_stall_limit(std::string_view pod_json, std::string_view container) {
    const auto pod = parse_json<nlohmann::json>(pod_json);
    for (const nlohmann::json& one : kube::list_at(kube::member(pod, "spec"), "containers")) {
        const nlohmann::json& probe = kube::member(one, "livenessProbe");
        // The kernel accepts connections for a blocked server.
        if (text_at(one, "name") != container || !probe.is_object() || probe.contains("tcpSocket")) continue;
        const int64_t retries = std::max<int64_t>(integer_at(probe, "failureThreshold") - 1, 0);
        return std::chrono::seconds(retries * integer_at(probe, "periodSeconds") + integer_at(probe, "timeoutSeconds"));
    }
    return std::nullopt;
}

std::optional<Millis> read_liveness_stall_limit(Context& context, const InstanceState& state,
                                                const fleet::Node& master) {
    const kube::Pod* pod = pod_of(state, master);
    if (pod == nullptr) return std::nullopt;
    const auto container = std::ranges::find(pod->containers, container_of(*pod, master), &kube::Container::name);
    if (container == pod->containers.end()) return std::nullopt;
    const auto probe = std::ranges::find(container->probes, "liveness", &kube::Probe::kind);
    if (probe == container->probes.end()) return std::nullopt;
    const auto question = kube::get_question(kube::resource::pods, state.ns, master.pod);
    const Result<std::string> text = kube::ask(*context.client(), question, Deadline::after(Millis(10'000)));
    if (!text) return std::chrono::seconds(probe->timeout_seconds);
    return liveness_stall_limit(*text, container->name);
}

}  // namespace redisctl
