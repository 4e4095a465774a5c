// Walks the layers of a link, then reads its logs, and says so if neither shows the cause.
#include "base/text.h"
#include "fleet/process.h"
#include "model/addresses.h"
#include "redis/log_text.h"
#include "rules/fixes.h"
#include "rules/links/link_layers.h"
#include "rules/links/partition.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <ranges>

namespace redisctl::rules {

namespace {

struct LoggedFault {
    std::string_view phrase;
    Layer layer;
    std::string_view setting, fix;
    bool at_target = false;
};

// redis src/replication.c, src/rdb.c, src/networking.c and src/sentinel.c, from 6.0 on. In the order of the layers.
constexpr std::array logged_faults{
    LoggedFault{"Failed to resolve hostname", Layer::address, "announced name",
                "fix DNS resolution, or correct the hostname"},
    LoggedFault{"certificate verify failed", Layer::tls, "tls-ca-cert-file", "add the peer's CA to tls-ca-cert-file"},
    LoggedFault{"unknown ca", Layer::tls, "tls-cert-file", "use a tls-cert-file signed by a CA that the peer trusts"},
    LoggedFault{"max number of clients", Layer::capacity, "maxclients", "raise maxclients on the master"},
    LoggedFault{"overcoming of output buffer limits", Layer::capacity, "client-output-buffer-limit",
                "raise client-output-buffer-limit for replicas", true},
    LoggedFault{"Can't handle RDB format", Layer::version, "version",
                "upgrade the server to the version of its master"},
    LoggedFault{"module data I can't load", Layer::version, "loadmodule", "load the modules of its master"},
    LoggedFault{"Opening the temp file needed for", Layer::disk, "dir", "make the data directory (dir) writable"},
    LoggedFault{"No space left on device", Layer::disk, "dir", "free up disk space in the data directory (dir)"},
    LoggedFault{"synchronization: short write", Layer::disk, "dir", "free up disk space in the data directory (dir)"},
    LoggedFault{"Timeout receiving bulk data", Layer::timing, "repl-timeout", "raise repl-timeout"},
};

// A pod's name is in DNS only while the pod is ready, and resolvers cache its absence for up to 30 s.
std::optional<LinkFault> restarted_pod_fault(const InspectedLink& at) {
    constexpr int64_t name_appears_seconds = 60;
    const LinkEnd& to = at.link.to;
    const kube::Pod* pod = kube::pod_named(at.state.pods, to.node->pod);
    if (pod == nullptr || !at.link.host.starts_with(pod->meta.name + ".")) return std::nullopt;
    const bool is_new = at.to.counter("uptime_in_seconds").value_or(name_appears_seconds) < name_appears_seconds;
    if (pod->ready && !is_new) return std::nullopt;
    return LinkFault{Layer::address, to.name(), "pod",
                     fmt::format("pod {} {}, and its name resolves only some seconds after it is ready", pod->meta.name,
                                 is_new ? "has just started" : "is not ready"),
                     is_new ? at.hints.command("wait", "--for", "healthy").text()
                            : at.hints.kubectl("describe pod", pod->meta.name)};
}

// Redis logs an unrelated errno if it cannot resolve the name (redis src/replication.c connectWithMaster).
std::optional<LinkFault> unresolved_master_fault(const InspectedLink& at) {
    const Link& link = at.link;
    const auto cannot_connect = [](const std::string& line) {
        return line.find("Unable to connect to MASTER") != std::string::npos ||
               line.find("Unable to connect to PRIMARY") != std::string::npos;
    };
    if (!link.is_replication() || !model::is_host_name(link.host)) return std::nullopt;
    if (std::ranges::none_of(at.from.log, cannot_connect)) return std::nullopt;
    const kube::Pod& pod = *kube::pod_named(at.state.pods, link.from.node->pod);
    const Hint lookup = Hint::kubectl("exec", pod.meta.name, "-c", fleet::container_of(pod, *link.from.node), "-n",
                                      pod.meta.ns, "--", "getent", "hosts", link.host);
    return LinkFault{
        Layer::address, link.from.name(), "replicaof",
        fmt::format("it fails before it connects, as it does if DNS does not resolve {}", printable(link.host)),
        "check the name, the cluster domain and the pod's DNS: " + lookup};
}

std::optional<LinkFault> logged_fault(const InspectedLink& at) {
    if (std::optional<LinkFault> fault = unresolved_master_fault(at)) return fault;
    for (const LoggedFault& known : logged_faults) {
        // A Sentinel's log does not say which of its links a TLS error or a limit is about.
        if (!at.link.is_replication() && known.layer != Layer::address) continue;
        const LinkEnd& end = known.at_target ? at.link.to : at.link.from;
        for (const std::string& line : std::views::reverse(end.inspection->log))
            if (line.find(known.phrase) != std::string::npos &&
                (!known.at_target || line.find("flags=S") != std::string::npos))
                return LinkFault{known.layer, end.name(), std::string(known.setting),
                                 fmt::format("the log of {} shows: {}", end.name(),
                                             printable(redis::without_logged_secrets(line).substr(0, 200))),
                                 fmt::format("on {}: {}", end.name(), known.fix)};
    }
    return std::nullopt;
}

// Settings that can break a link in ways that only the log shows.
constexpr std::array link_settings{
    "bind-source-addr",         "tls-ca-cert-file", "tls-ca-cert-dir",      "tls-auth-clients", "tls-ciphers",
    "tls-ciphersuites",         "tls-protocols",    "tls-client-cert-file", "repl-timeout",     "repl-diskless-load",
    "repl-diskless-sync-delay", "dbfilename"};

// A replica that cannot create its temporary file drops each full resync before the transfer starts (redis
// src/replication.c syncWithMaster). Its own statistics do not count that, so only the hint mentions it.
void add_directory_lead(const InspectedLink& at, LinkFault& fault) {
    const redis::NodeView& replica = *at.link.from.redis->view;
    const std::optional<std::string> mode = at.from.setting("repl-diskless-load");
    const std::string directory = printable(at.from.setting("dir").value_or(""));
    const bool uses_disk = mode == "disabled" || (mode == "on-empty-db" && redis::count_keys(at.from.info) > 0);
    if (!at.from.log.empty()) return;  // the finding quotes it
    if (!uses_disk || directory.empty() || replica.is_resyncing || replica.loading == true) return;
    fault.fix += fmt::format("\nif the log shows \"Opening the temp file\": make {} writable on {}", directory,
                             at.link.from.name());
}

// A Sentinel connects to the address that a process announces, or that the master sees it connect from.
void add_address_lead(const InspectedLink& at, LinkFault& fault) {
    const Link& link = at.link;
    const fleet::Node& target = *link.to.node;
    const net::HostPort used{link.host, static_cast<uint16_t>(link.port)};
    // In Kubernetes every link uses a name.
    if (link.host.empty() || used == target.address || !target.pod.empty()) return;
    fault.why += fmt::format("; the link uses the address {}", printable(net::to_string(used)));
    if (link.is_replication() || (link.to.redis != nullptr && link.to.redis->is_master())) return;
    const std::string setting = link.to.sentinel != nullptr ? "announce-ip" : "replica-announce-ip";
    const std::string value = at.to.setting(setting).value_or("");
    fault.why += value.empty() ? fmt::format(", because {} has no {}", target.name, setting)
                               : fmt::format(", because {} has {} {}", target.name, setting, printable(value));
    fault.fix = fmt::format("if that address does not lead to {}: {}\n{}", target.name,
                            set_on(at.hints, target, setting, target.address.host), fault.fix);
}

// A replica tries to connect once a second (redis src/replication.c replicationCron).
bool may_be_reconnecting(const InspectedLink& at) {
    constexpr int64_t reconnect_seconds = 3;
    const Link& link = at.link;
    if (!link.is_replication() || link.state != LinkState::down) return false;
    const std::optional<int64_t> down_for = link.from.redis->view->link_down_seconds;
    return down_for.value_or(at.from.counter("uptime_in_seconds").value_or(reconnect_seconds)) < reconnect_seconds;
}

LinkFault unknown_fault(const InspectedLink& at) {
    const Link& link = at.link;
    LinkFault fault{Layer::unknown,
                    link.from.name(),
                    {},
                    "settings and statistics do not show the cause",
                    at.hints.read_log(*link.from.node, at.from.setting("logfile").value_or(""))};
    if (link.state == LinkState::down) add_address_lead(at, fault);
    if (may_be_reconnecting(at))
        fault.fix += "\nlook again in case it is only reconnecting: " + at.hints.command("replication-info");
    // A replica that gets as far as the handshake has passed any firewall.
    const std::string phase = link.is_replication() ? link.from.redis->view->role_state : "";
    const bool cannot_connect = !link.is_replication() || phase == "connect" || phase == "connecting";
    if (link.state == LinkState::down && cannot_connect && !model::is_loopback(link.host) && at.from.log.empty())
        fault.fix += fmt::format(
            "\nif it cannot connect: a firewall, NetworkPolicy or network partition may block connections from {} to "
            "{}",
            link.from.name(), printable(model::reported_address(link.host, link.port)));
    if (link.is_replication() && repeats_full_resyncs(at)) {
        fault.why += fmt::format("; {} has started {} full resyncs", link.to.name(), *at.to.counter("sync_full"));
        add_directory_lead(at, fault);
    } else if (link.is_replication() && at.to.counter("sync_partial_err") > at.to.counter("sync_full")) {
        // Redis 8 counts a full resync only once the replica has opened its RDB channel.
        fault.why += fmt::format("; {} received a request for a full resync that never started", link.to.name());
        add_directory_lead(at, fault);
    }
    if (!link.is_replication() && at.to.certificate) {
        fault.why += "; Sentinels do not report their tls-replication and tls-ca-cert-file settings";
        if (redis::has_flag(link.from.sentinel->master->flags, "s_down"))
            fault.fix +=
                "\nif tls-replication is off: " + set_in_file(at.state, link.from.name(), {"tls-replication yes"});
    }
    for (const LinkEnd* end : {&link.from, &link.to})
        for (const std::string setting : link_settings) {
            const std::optional<std::string> usual = usual_value(at.state, setting);
            if (!usual || !end->inspection->find_setting(setting) || *usual == end->inspection->setting(setting))
                continue;
            fault.why +=
                fmt::format("; the {} setting of {} differs from that of the other nodes", setting, end->name());
            // From 7.0 on, CONFIG SET refuses to change where a server writes.
            fault.fix +=
                "\nif the log confirms it: " +
                (setting == "dbfilename" ? set_in_file(at.state, end->name(), {usual_directive(at.state, setting)})
                                         : set_on(at.hints, *end->node, setting, *usual));
        }
    return fault;
}

// The target does not answer redisctl either, so only the replica's side can be examined.
std::optional<LinkFault> unreachable_target_fault(const InstanceState& state, const Link& link, const Findings& hints) {
    const NodeState* master = state.only_master();
    if (!link.is_replication() || !link.is_broken() || master == nullptr || link.to.redis == master)
        return std::nullopt;
    if (link.to.redis != nullptr && (!link.to.redis->error() || !model::is_gone(*link.to.redis->error())))
        return std::nullopt;
    // On the master's machine, its loopback address and its refused public address look like two nodes.
    const ProcessState* inspection = state.inspected(master->name);
    const bool is_same_port = master->view->tcp_port == link.port && !model::is_loopback(link.host);
    const bool is_local = model::is_loopback(state.nodes[*state.index_of(master->name)].address.host);
    if (is_same_port && is_local && inspection != nullptr)
        if (auto fault = loopback_bind_fault(state, master->name, *inspection, link.host + " 127.0.0.1")) return fault;
    const Hint fix = hints.cure_or("replication-info");
    const std::string why = fmt::format("it is configured with replicaof {} {}, but the master is {}",
                                        printable(link.host), link.port, master->name);
    LinkFault fault{Layer::address, link.from.name(), "replicaof", why, fix};
    fault.fix_command = fix.command();
    return fault;
}

}  // namespace

std::optional<LinkFault> diagnose(const InstanceState& state, const Link& link) {
    const Findings hints(state);
    if (link.from.inspection == nullptr) return std::nullopt;
    if (link.to.inspection == nullptr) return unreachable_target_fault(state, link, hints);
    const InspectedLink at{state, link, *link.from.inspection, *link.to.inspection, hints};
    std::optional<LinkFault> fault;
    for (const auto layer : {address_fault, tls_fault, login_fault, permission_fault, capacity_fault, version_fault,
                             disk_fault, timing_fault})
        if (!fault) fault = layer(at);
    if (!link.is_in_trouble()) return fault;
    if (auto logged = logged_fault(at); logged && (!fault || logged->layer < fault->layer))
        return logged->layer == Layer::address ? restarted_pod_fault(at).value_or(*logged) : logged;
    // A first full resync, or a node that a Sentinel has yet to discover, is no fault.
    if (!fault && (link.is_broken() || (link.state == LinkState::resyncing && repeats_full_resyncs(at))))
        return unknown_fault(at);
    return fault;
}

std::vector<FaultyLink> faulty_links(const InstanceState& state) {
    std::vector<FaultyLink> found;
    for (Link& link : links_of(state))
        if (std::optional<LinkFault> fault = diagnose(state, link))
            found.push_back({std::move(link), std::move(*fault)});
    explain_partition(found);
    std::ranges::stable_partition(found, [](const FaultyLink& one) { return one.link.is_in_trouble(); });
    return found;
}

}  // namespace redisctl::rules
