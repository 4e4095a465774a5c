#include "backup/recording/recorder_sources.h"

#include "fleet/fleet.h"
#include "observe/observe.h"
#include "session/node_names.h"

#include <utility>
#include <vector>

namespace redisctl {

namespace {

void remember_recorded_instance(Context& context, const InstanceState& state) {
    if (context.in_kubernetes()) return context.choose(state.ns, state.name);
    if (!context.globals().sentinels.empty()) return;
    std::vector<net::HostPort> hosts = context.globals().hosts;
    for (const NodeState& node : state.nodes)
        if (!net::is_socket_path(node.name)) hosts.push_back(node.address);
    context.aim_at_hosts(hosts, {}, state.name);
}

}  // namespace

Result<std::unique_ptr<RecorderLink>> find_recorder_source(Context& context, BackupFrom from,
                                                           std::optional<Millis> idle_timeout) {
    // The source is polled twice a second. A kept connection must not hide that the password has changed.
    if (context.wired()) context.fleet().close_idle();
    TRY_ASSIGN(Observation seen, observe::observe(context, {.scope = observe::Scope::one}));
    context.fleet().close_idle();
    context.fleet().keep_connections();
    auto link = std::make_unique<RecorderLink>(RecorderLink{std::move(seen)});
    const bool is_named = !context.globals().nodes.empty();
    TRY_ASSIGN(const NodeNames wanted, NodeNames::among(link->seen.found, {}, context.globals().nodes));
    TRY_ASSIGN(link->source, choose_source(link->state(), wanted, is_named, from));
    link->snapshot = context.fleet().snapshot(*link->source.node, {Deadline::never(), idle_timeout});
    remember_recorded_instance(context, link->state());
    return link;
}

}  // namespace redisctl
