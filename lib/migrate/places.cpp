#include "migrate/places.h"

#include <utility>
#include <vector>

namespace redisctl::migrate {

namespace {

Hint::Words flags_of(const fleet::OtherSystem& system) {
    std::vector<std::string> words;
    for (const auto& [flag, value] : {std::pair{"--to-context", &system.context},
                                      {"--to-kubeconfig", &system.kubeconfig},
                                      {"--to-namespace", &system.ns},
                                      {"--to-instance", &system.instance}})
        if (!value->empty()) words.insert(words.end(), {flag, *value});
    return words;
}

}  // namespace

Result<Places> places_of(Context& context, const fleet::OtherSystem& target) {
    if (!target.given())
        return fail(ErrorCode::usage, "migrate needs the new system", {},
                    "--to-host HOST:PORT, or in Kubernetes --to-namespace NAMESPACE --to-instance NAME");
    if (target.in_kubernetes() && !target.hosts.empty())
        return fail(ErrorCode::usage, "--to-host and --to-instance are two systems", {}, "name one of them");
    Places places;
    if (target.in_kubernetes()) places.to_instance = flags_of(target);
    TRY_ASSIGN(const std::vector<net::HostPort> hosts, target.addresses());
    if (!hosts.empty()) places.target = hosts.front();
    if (context.globals().without_kubernetes()) {
        if (context.globals().hosts.empty())
            return fail(ErrorCode::usage, "migrate needs a server of the old system", {},
                        Hint::again("--host", "HOST:PORT"));
        places.source = context.globals().hosts.front();
        if (places.target) {
            TRY_ASSIGN(const std::vector<net::HostPort> sentinels, target.sentinel_addresses());
            context.add_hosts(hosts, sentinels);
            context.add_system({});
            return places;
        }
    }
    context.add_system(target);
    return places;
}

Hint::Words flags_to(Context& context, const fleet::Instance& instance, const fleet::Node& node) {
    if (node.pod.empty()) return {"--host", node.name};
    std::vector<std::string> words{"-n", node.ns, "--instance",
                                   node.of_other_system ? instance.other_system : instance.name};
    if (const fleet::OtherSystem& other = context.other_system(); node.of_other_system && !other.in_same_cluster()) {
        words.insert(words.end(), {"--context", context.fleet().client_of(node)->config().context});
        if (!other.kubeconfig.empty()) words.insert(words.end(), {"--kubeconfig", other.kubeconfig});
    }
    return words;
}

}  // namespace redisctl::migrate
