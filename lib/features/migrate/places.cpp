#include "migrate/places.h"

#include "changes/plan/same_system.h"
#include "migrate/history.h"
#include "observe/roles.h"
#include "session/identity.h"

#include <utility>
#include <vector>

namespace redisctl::migrate {

namespace {

// After the switch the Sentinels name the new master, and only the journal knows the old one.
Result<net::HostPort> source_by_sentinels(Context& context) {
    Context plain("migrate", context.globals(), context);
    plain.known_hosts() = context.known_hosts();
    TRY_ASSIGN(const Observation seen, observe::roles(plain));
    const changes::SystemId system = identify(plain, seen.state());
    std::string source = seen.state().masters.agreed;
    for (const changes::Recorded& change : recorded_migrations(context.environment())) {
        if (!changes::concerns(change, system)) continue;
        if (change.plan.command == switch_command) source = change.plan.from;
        break;
    }
    if (source.empty())
        return fail(ErrorCode::not_found, "the Sentinels do not report a single master", {},
                    Hint::again("--host", "HOST:PORT"));
    return net::parse_host_port(source, 6379);
}

}  // namespace

Result<Places> places_of(Context& context, const fleet::OtherSystem& target) {
    if (!target.given())
        return fail(ErrorCode::usage, "no target instance was specified for the migration", {},
                    "--to-host HOST:PORT, or in Kubernetes --to-namespace NAMESPACE --to-instance NAME");
    if (target.in_kubernetes() && !target.hosts.empty())
        return fail(ErrorCode::usage, "--to-host and --to-instance cannot be used together", {},
                    "specify only one of them");
    Places places;
    if (target.in_kubernetes()) places.to_instance = flags_of(target);
    TRY_ASSIGN(const std::vector<net::HostPort> hosts, target.addresses());
    TRY_ASSIGN(const std::vector<net::HostPort> sentinels, target.sentinel_addresses());
    context.known_hosts().separate_instances();
    for (const std::vector<net::HostPort>* addresses : {&hosts, &sentinels}) {
        context.known_hosts().add_named(*addresses);
        context.known_hosts().add_to_second(*addresses);
    }
    if (!hosts.empty()) places.target = hosts.front();
    if (context.globals().without_kubernetes()) {
        if (context.globals().hosts.empty()) {
            TRY_ASSIGN(const net::HostPort source, source_by_sentinels(context));
            context.add_hosts({source}, {});
        }
        places.source = context.globals().hosts.front();
        if (places.target) {
            context.add_hosts(hosts, sentinels);
            context.add_system({});
            return places;
        }
    }
    context.add_system(target);
    return places;
}

Hint::Words flags_to(Context& context, const InstanceState& state, const fleet::Node& node) {
    if (node.pod.empty()) return {"--host", node.name};
    std::vector<std::string> words{"-n", node.ns, "--instance", node.of_other_system ? state.other_system : state.name};
    if (const fleet::OtherSystem& other = context.other_system(); node.of_other_system && !other.in_same_cluster()) {
        words.insert(words.end(), {"--context", context.fleet().client_of(node)->config().context});
        if (!other.kubeconfig.empty()) words.insert(words.end(), {"--kubeconfig", other.kubeconfig});
    }
    return words;
}

}  // namespace redisctl::migrate
