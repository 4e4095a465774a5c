#include "fleet/grouping.h"
#include "fleet/process.h"
#include "model/addresses.h"
#include "model/candidacy.h"
#include "model/liveness.h"
#include "model/role_labels.h"
#include "model/services.h"
#include "rules/findings.h"
#include "rules/sentinel_links.h"
#include "rules/service_verdict.h"
#include "rules/sync_hint.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <utility>

namespace redisctl::rules {

namespace {

// On plain hosts a Sentinel that was not named is found only if it responds, so its peers have to tell that it is down.
void about_unnamed_sentinels(Findings& out, const InstanceState& state) {
    constexpr int64_t hello_overdue_ms = 4'000;  // a running Sentinel sends one every 2 s
    std::set<std::string> down;
    for (const SentinelState& sentinel : state.sentinels) {
        if (!sentinel.master || !sentinel.master->memory) continue;
        for (const redis::Remembered& peer : sentinel.master->memory->sentinels)
            if (redis::has_flag(peer.flags, "s_down") && peer.hello_ms >= hello_overdue_ms)
                down.insert(model::reported_address(peer.host, peer.port));
    }
    if (down.empty()) return;
    out.add(Severity::warning, "SENTINEL_GHOSTS", "",
            fmt::format("some Sentinels are down, but still count toward the majority: {}", fmt::join(down, ", ")),
            out.command("sentinel check"));
}

void about_sentinels(Findings& out, const InstanceState& state) {
    const auto hint = out.command("sentinel check");
    std::set<std::string> named;
    int64_t answered = 0, known = 0;
    std::optional<int64_t> quorum;
    bool master_down = false;
    for (const auto& sentinel : state.sentinels) {
        if (!sentinel.view) continue;
        answered++;
        if (!sentinel.master) {
            out.add(Severity::warning, "SENTINEL_WATCHES_NOTHING", sentinel.name,
                    fmt::format("Sentinel {} is not monitoring this instance's master", sentinel.name),
                    sync_hint(out, state));
            continue;
        }
        const auto& master = *sentinel.master;
        named.insert(sentinel.named_master());
        known = std::max(known, master.known_sentinels.value_or(0) + 1);
        // The Sentinel with the lowest quorum can lead the failover.
        quorum = std::min(quorum.value_or(INT64_MAX), master.quorum.value_or(0));
        master_down = master_down || redis::has_flag(master.flags, "o_down");
    }
    if (are_different_servers(named, state))
        out.add(Severity::critical, "SENTINEL_DISAGREEMENT", "",
                fmt::format("the Sentinels report different masters: {}", fmt::join(named, ", ")),
                sync_hint(out, state));
    if (master_down)
        out.add(Severity::critical, "SENTINEL_MASTER_DOWN", "", "the Sentinels agree that the master is down", hint);
    if (state.sentinels.empty()) return;

    // A failover needs the quorum to see the master down, and a majority of all Sentinels ever known to choose who
    // leads it.
    auto needed = std::max(quorum.value_or(0), known / 2 + 1);
    // On plain hosts, the other Sentinels are known only from a Sentinel's list of peers.
    const auto lists_peers = [](const SentinelState& sentinel) { return sentinel.master && sentinel.master->memory; };
    const bool may_have_unasked =
        state.ns.empty() && std::ssize(state.sentinels) < known && std::ranges::none_of(state.sentinels, lists_peers);
    const auto has_lost_running_master = [&](const SentinelState& sentinel) {
        return state.view_of(sentinel.master_node) != nullptr && redis::has_flag(sentinel.master->flags, "s_down");
    };
    // What counts is whom the Sentinels reach, not whom this machine does.
    const int64_t running = std::max(answered, model::sentinels_in_contact(state));
    if (known > 0 && known < needed && std::ranges::all_of(state.sentinels, has_lost_running_master))
        out.add_undiagnosed(Severity::critical, "SENTINEL_NO_QUORUM", "",
                            "the Sentinels have no working link to the master, so they cannot discover each other");
    else if (known > 0 && known < answered && known < needed)
        out.add(Severity::critical, "SENTINEL_NO_QUORUM", "",
                fmt::format("{} Sentinels respond, but none lists more than {} (including itself): a failover needs {} "
                            "Sentinels that have discovered each other",
                            answered, known, needed),
                hint);
    else if (known > 0 && running < needed && !may_have_unasked)
        out.add(Severity::critical, "SENTINEL_NO_QUORUM", "",
                fmt::format("only {} of {} Sentinels respond, and a failover needs {}", running, known, needed), hint);
    else if (state.ns.empty() && known > std::ssize(state.sentinels))
        about_unnamed_sentinels(out, state);
    if (const NodeState* barred = answered > 0 ? barred_by_priority(state) : nullptr)
        out.add(Severity::critical, "SENTINEL_CANNOT_FAIL_OVER", "",
                "no replica can take over if the master fails: all replicas have replica-priority 0",
                out.command("config set", "replica-priority", 100, "--node", barred->name));
    const bool silent = std::ranges::any_of(state.nodes, [](const NodeState& node) { return !node.view; });
    const auto is_running_replica = [&](const NodeState& node) {
        if (node.view || node.name == state.masters.agreed) return node.is_replica();
        return model::who_vouches_for(state, node) != model::Voucher::nobody;
    };
    if (answered > 0 && !state.masters.agreed.empty() && silent &&
        std::ranges::none_of(state.nodes, is_running_replica))
        out.add(Severity::critical, "SENTINEL_CANNOT_FAIL_OVER", "",
                "no replica can take over if the master fails: all replicas are unresponsive",
                out.command("sentinel check"));
    if (!state.ns.empty() && known > static_cast<int64_t>(state.sentinels.size() + state.leaving_sentinels))
        out.add(Severity::warning, "SENTINEL_GHOSTS", "",
                fmt::format("the Sentinels still list {} Sentinels, but there are only {}: the stale ones still count "
                            "toward the majority",
                            known, state.sentinels.size()),
                out.command("sentinel reset"));
}

void about_helpers(Findings& out, const InstanceState& state) {
    // Sentinels cannot move a Service that selects the master by name, so a helper has to.
    const bool moves_service = !state.sentinels.empty() && std::ranges::any_of(state.services, [&](const auto& one) {
        return !model::pinned_pod(one).empty() && !is_per_pod(one, state);
    });
    for (const kube::Pod* pod : state.helpers) {
        if (pod->ready) continue;
        const bool is_proxy =
            std::ranges::any_of(state.proxies, [&](const fleet::Proxy& one) { return one.node.pod == pod->meta.name; });
        out.add(
            is_proxy || moves_service ? Severity::warning : Severity::info, "HELPER_NOT_READY", "",
            fmt::format("pod {}, a {} of {}, is not ready", pod->meta.name, is_proxy ? "proxy" : "helper", state.name),
            out.kubectl("describe pod", pod->meta.name));
        out.last().pod = pod->meta.name;
    }
}

// A pod without an IP is in no EndpointSlice, not even as unready.
const kube::Pod* pending_pod_behind(const ServiceState& route, const InstanceState& state) {
    const kube::Service* service = model::service_named(state, route.name);
    if (service == nullptr || !route.ready.empty()) return nullptr;
    for (const kube::Pod* pod : state.pods)
        if (pod->phase == "Pending" && fleet::selects(service->selector, pod->meta.labels)) return pod;
    return nullptr;
}

// The pod that keeps the Service from working; empty if there is none.
std::string failing_pod_behind(const ServiceState& route, const InstanceState& state) {
    if (!route.closing.empty()) return route.closing.front();
    if (!route.ready.empty()) return {};
    if (!route.not_ready.empty()) {
        const ProcessState* process = state.process(route.not_ready.front());
        return process != nullptr ? process->pod : route.not_ready.front();
    }
    const kube::Pod* pending = pending_pod_behind(route, state);
    return pending != nullptr ? pending->meta.name : std::string();
}

std::string service_hint(const Findings& out, const ServiceState& service, const InstanceState& state) {
    for (const fleet::Proxy& proxy : state.proxies)
        if (std::ranges::count(service.closing, proxy.node.pod) > 0)
            return fleet::log_command(state.ns, proxy.node.pod, proxy.container) +
                   "\nto check the configuration of an HAProxy: " + out.command("haproxy check", "FILE");
    if (service.ready.empty() && !service.not_ready.empty())
        return out.kubectl("describe pod", service.not_ready.front());
    if (service.type == "proxy") return out.kubectl("get deployments");
    if (const kube::Pod* pod = pending_pod_behind(service, state)) return out.kubectl("describe pod", pod->meta.name);
    return out.kubectl("get endpointslices", "-l", "kubernetes.io/service-name=" + service.name, "-o", "wide");
}

// The selector names a pod, but does not select the only master: that is another pod, or Helm has added a key that the
// master lacks.
bool is_pinned_past_master(const ServiceState& route, const InstanceState& state) {
    const NodeState* master = state.only_master();
    const kube::Service* service = model::service_named(state, route.name);
    if (master == nullptr || service == nullptr || route.type != "master") return false;
    const std::string_view pinned = model::pinned_pod(*service);
    if (pinned != master->pod) return !pinned.empty();
    return !fleet::selects(service->selector, master->labels);
}

// The Services that will route to the single master again once the pods' labels are correct.
std::set<std::string> misrouted_by_labels(const InstanceState& state) {
    std::set<std::string> names;
    if (std::ranges::count_if(state.nodes, &NodeState::is_master) != 1) return names;
    // A restarted pod that replicas or Sentinels do not follow is about to be demoted; clients must not be led to it.
    const std::string& master = std::ranges::find_if(state.nodes, &NodeState::is_master)->name;
    if (std::ranges::any_of(state.witnesses, [&](const model::Witness& witness) {
            return (witness.source == "role" || witness.source == "sentinel") && witness.says != master;
        }))
        return names;
    for (const model::WrongLabel& label : wrong_labels(state))
        for (std::string& name : services_led_by(state, label.key)) names.insert(std::move(name));
    return names;
}

}  // namespace

void find_about_surroundings(Findings& out, const InstanceState& state) {
    about_sentinels(out, state);
    about_helpers(out, state);
    find_about_sentinel_links(out, state);
    const std::set<std::string> led_astray = misrouted_by_labels(state);
    for (const auto& service : state.routes) {
        auto fault = fault_of(service, state);
        if (!fault) continue;
        // With an endpoint, MASTER_DISAGREEMENT has this hint.
        if (service.ready.empty() && is_pinned_past_master(service, state)) {
            out.add(fault->severity, std::move(fault->code), "", std::move(fault->message), out.cure_or("services"));
            continue;
        }
        std::string hint =
            led_astray.contains(service.name) ? out.command("label sync").text() : service_hint(out, service, state);
        out.add(fault->severity, std::move(fault->code), "", std::move(fault->message), std::move(hint));
        out.last().pod = failing_pod_behind(service, state);
    }
}

}  // namespace redisctl::rules
