#include "rules/address_findings.h"

#include "base/text.h"
#include "model/addresses.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace redisctl::rules {

std::string duplicate_addresses_hint(const Findings& hints, const model::DuplicateAddresses& addresses) {
    const std::string announce =
        "set replica-announce-ip and replica-announce-port on each server to one address that leads to it";
    if (addresses.stale.empty()) return announce + ", then: " + hints.command("sentinel reset");
    return hints.command("sentinel reset") + "\nif the second address returns, " + announce;
}

void find_duplicate_addresses(Findings& out, const InstanceState& state) {
    for (const NodeState& node : state.nodes) {
        const model::DuplicateAddresses addresses = model::duplicate_addresses(state, node);
        if (addresses.all.empty()) continue;
        const char* effect = node.is_master() ? "they will" : "after a promotion they would";
        out.add(
            Severity::warning, "NODE_LISTED_TWICE", node.name,
            printable(fmt::format("the Sentinels list {} under several addresses ({}): {} make it a replica of itself",
                                  node.name, fmt::join(addresses.all, ", "), effect)),
            duplicate_addresses_hint(out, addresses));
    }
}

void find_translated_address(Findings& out, const InstanceState& state) {
    // A name, or loopback on the server's own machine, may be the same address in another spelling.
    const auto is_remote_ip = [](const std::string& host) {
        return !model::is_host_name(host) && !model::is_loopback(host);
    };
    for (const SentinelState& sentinel : state.sentinels) {
        const NodeState* master = state.node(sentinel.master_node);
        if (master == nullptr || !master->view || !master->pod.empty()) continue;
        const std::string& host = sentinel.master->host;
        const bool has_other_ip =
            is_remote_ip(host) && is_remote_ip(master->address.host) && host != master->address.host;
        if (!has_other_ip && sentinel.master->port == master->address.port) continue;
        const std::string announced = printable(model::reported_address(host, sentinel.master->port));
        return out.add(Severity::info, "ADDRESS_TRANSLATED", master->name,
                       fmt::format("the Sentinels give clients the address {} for {}: clients on this machine work "
                                   "only if they can reach it",
                                   announced, master->name),
                       "if they cannot, use the published addresses in sentinel monitor, replica-announce-ip and "
                       "replica-announce-port");
    }
}

void add_missing_route(Findings& out, const fleet::Node& process, model::Voucher voucher) {
    const char* flag = process.kind == fleet::NodeKind::sentinel ? "--sentinel" : "--host";
    const char* peer = "its master";
    if (voucher == model::Voucher::sentinels) peer = "the Sentinels";
    if (voucher == model::Voucher::replicas) peer = "its replicas";
    std::string message = fmt::format(
        "{} is connected to {}, but unreachable from this machine: check its bind, port and {} settings, or pass a "
        "reachable address with {}",
        process.name, peer, process.kind == fleet::NodeKind::sentinel ? "announce-ip" : "replica-announce-ip", flag);
    if (voucher == model::Voucher::sentinels && process.kind != fleet::NodeKind::sentinel)
        message +=
            "; the Sentinels give this address to clients, so clients on this machine need a route to it, or another "
            "in replica-announce-ip and sentinel monitor";
    out.add(Severity::warning, "NODE_UNREACHABLE", process.name, message, out.command("replication-info"));
}

}  // namespace redisctl::rules
