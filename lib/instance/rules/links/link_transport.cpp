// The layers below the login: address and TLS.
#include "base/text.h"
#include "model/addresses.h"
#include "model/replication.h"
#include "rules/fixes.h"
#include "rules/links/link_layers.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <ctime>

namespace redisctl::rules {

namespace {

std::string announce_setting(const LinkEnd& end, std::string_view part) {
    return fmt::format("{}announce-{}", end.sentinel != nullptr ? "" : "replica-", part);
}

// Sentinels that are given their master's address as that of a replica keep making the master a replica of itself.
// Only a reset removes the entry, and `sentinel reset` refuses while the master is unstable.
std::string forget_master_as_replica(const InspectedLink& at, const std::string& host, int64_t port) {
    std::vector<std::string> sentinels;
    const SentinelState* misled = nullptr;
    for (const SentinelState& one : at.state.sentinels) {
        if (one.master_node.empty() || one.master_node == at.link.to.name() || one.master->port != port ||
            model::plain_host(one.master->host) != model::plain_host(host))
            continue;
        sentinels.push_back(one.name);
        misled = &one;
    }
    if (misled == nullptr || at.link.to.redis == nullptr) return {};
    return fmt::format(
        "\nthe Sentinels list the master as its own replica, so send \"SENTINEL RESET {}\" to {}"
        "\nthen, if {} replicates from itself, send it \"REPLICAOF NO ONE\"",
        printable(misled->master->name), fmt::join(sentinels, ", "), misled->master_node);
}

std::string stop_announcing(const InspectedLink& at, const std::string& setting) {
    const LinkEnd& to = at.link.to;
    // Set to "", a Sentinel announces the empty string.
    if (setting == "announce-ip") return remove_from_file(at.state, to.name(), "sentinel announce-ip");
    std::string fix = set_on(at.hints, *to.node, setting, setting.ends_with("port") ? "0" : "");
    // A master lists the address that a replica gave when it connected.
    if (to.redis != nullptr)
        fix += "\n" + at.hints.command("cli", "--node", to.name(), "--", "CLIENT", "KILL", "TYPE", "master");
    return fix;
}

std::optional<LinkFault> announce_fault(const InspectedLink& at) {
    const Link& link = at.link;
    std::string ip_setting = announce_setting(link.to, "ip");
    // Unless it announces another, a replica is listed with the address that it connects from.
    if (at.to.setting(ip_setting) == "") ip_setting = "bind-source-addr";
    const std::string port_setting = announce_setting(link.to, "port");
    const std::string ip = at.to.setting(ip_setting).value_or("");
    const int64_t port = at.to.number(port_setting).value_or(0);
    // A master is reached at the address in the other side's configuration.
    if (link.to.redis != nullptr && link.to.redis->is_master()) return std::nullopt;
    if (link.state == LinkState::unknown_to && model::is_host_name(ip) && at.from.setting("resolve-hostnames") == "no")
        return LinkFault{Layer::address, link.from.name(), "resolve-hostnames",
                         fmt::format("{} announces the hostname {} ({}), but resolve-hostnames is disabled on {}",
                                     link.to.name(), printable(ip), ip_setting, link.from.name()),
                         set_on(at.hints, *link.from.node, "resolve-hostnames", "yes")};

    const bool other_port = port != 0 && port != link.to.node->address.port;
    const bool other_ip = !ip.empty() && ip != link.to.node->address.host;
    if (!other_port && !other_ip) return std::nullopt;
    // A Service per pod keeps the address stable, and leads nowhere while its pod is being replaced.
    if (!other_port && std::ranges::count(at.state.services, ip, &kube::Service::cluster_ip) > 0) return std::nullopt;
    std::string_view effect;
    if (at.to.announced == model::AnnouncedAddress::other_process)
        effect = "a different process responds at that address";
    else if (at.to.announced == model::AnnouncedAddress::nothing && (link.state != LinkState::up || link.host.empty()))
        effect = "nothing is listening at that address";
    // In Kubernetes every replica announces its pod's name, so a broken link proves nothing about the name.
    else if (link.state == LinkState::down && !link.is_replication() &&
             at.to.announced != model::AnnouncedAddress::itself && (other_port || !model::is_host_name(ip)))
        effect = "it cannot be reached at that address";
    else
        return std::nullopt;
    const std::string& setting = other_port ? port_setting : ip_setting;
    return LinkFault{
        Layer::address, link.to.name(), setting,
        fmt::format("{} has {} {}, and {}", link.to.name(), setting, printable(at.to.setting(setting).value_or("")),
                    effect),
        stop_announcing(at, setting) + forget_master_as_replica(at, other_ip ? ip : link.to.node->address.host,
                                                                other_port ? port : link.to.node->address.port)};
}

// Such a server answers redisctl only through a tunnel or on its own machine.
std::optional<LinkFault> local_only_fault(const InspectedLink& at) {
    const Link& link = at.link;
    const std::string& host = link.host.empty() ? link.to.node->address.host : link.host;
    if (model::is_loopback(host) || (!link.is_broken() && link.state != LinkState::standby)) return std::nullopt;
    if (auto fault = loopback_bind_fault(at.state, link.to.name(), at.to, "* -::*")) return fault;
    // Before 7.0, any bind directive turns protected mode off.
    const redis::AclUser* anybody = at.to.user("default");
    const bool applies =
        at.to.setting("bind") == "" || model::at_least(redis::text_of(at.to.info, "redis_version"), "7.0") == true;
    if (at.to.setting("protected-mode") == "yes" && applies && anybody != nullptr && anybody->no_password)
        return LinkFault{
            Layer::address, link.to.name(), "protected-mode",
            fmt::format("{} has protected-mode yes and no password, so it refuses connections from other machines",
                        link.to.name()),
            at.hints.command("password rotate", "--new-password-file", "FILE")};
    return std::nullopt;
}

std::optional<LinkFault> certificate_fault(const InspectedLink& at, const LinkEnd& end) {
    const std::optional<net::Validity>& valid = end.inspection->certificate;
    const int64_t now = std::time(nullptr);
    if (!valid || (valid->not_before <= now && now <= valid->not_after)) return std::nullopt;
    return LinkFault{
        Layer::tls, end.name(), "tls-cert-file",
        now > valid->not_after
            ? fmt::format("the certificate of {} (tls-cert-file) expired at {}", end.name(), rfc3339(valid->not_after))
            : fmt::format("the certificate of {} (tls-cert-file) is not valid before {}", end.name(),
                          rfc3339(valid->not_before)),
        reload_certificate(at.hints, *end.node, *end.inspection)};
}

std::vector<std::string> tls_protocols(const ProcessState& inspection) {
    const std::string text = lower(inspection.setting("tls-protocols").value_or(""));
    const std::vector<std::string_view> names = split(text.empty() ? "tlsv1.2 tlsv1.3" : std::string_view(text), ' ');
    return {names.begin(), names.end()};
}

// A rollout turns TLS on or off. The next pod will match the new one, so no setting should be changed back.
std::optional<LinkFault> tls_rollout_fault(const InspectedLink& at) {
    const Link& link = at.link;
    if (!link.is_broken() || !at.from.settings || !at.to.settings) return std::nullopt;
    const bool from_has_tls = at.from.number("tls-port") > 0, to_has_tls = at.to.number("tls-port") > 0;
    if (from_has_tls == to_has_tls || link.from.node->outdated == link.to.node->outdated) return std::nullopt;
    const LinkEnd& with_tls = from_has_tls ? link.from : link.to;
    const LinkEnd& outdated = link.from.node->outdated ? link.from : link.to;
    return LinkFault{
        Layer::tls, outdated.name(), "tls-port",
        fmt::format("only {} uses TLS, because a rollout has not replaced {} yet", with_tls.name(), outdated.name()),
        "let the rollout finish: " + at.hints.command("wait", "--for", "healthy")};
}

}  // namespace

std::optional<LinkFault> loopback_bind_fault(const InstanceState& state, const std::string& node,
                                             const ProcessState& inspection, const std::string& addresses) {
    const std::string bind = inspection.setting("bind").value_or("");
    const auto is_local = [](std::string_view address) {
        return model::is_loopback(address.substr(address.starts_with('-')));
    };
    if (bind.empty() || !std::ranges::all_of(split(bind, ' '), is_local)) return std::nullopt;
    return LinkFault{Layer::address, node, "bind",
                     fmt::format("{} listens only on its loopback interface (bind {})", node, printable(bind)),
                     set_in_file(state, node, {"bind " + addresses})};
}

std::optional<LinkFault> address_fault(const InspectedLink& at) {
    if (auto fault = announce_fault(at)) return fault;
    return local_only_fault(at);
}

std::optional<LinkFault> tls_fault(const InspectedLink& at) {
    const Link& link = at.link;
    if (std::optional<LinkFault> fault = tls_rollout_fault(at)) return fault;
    const int64_t tls_port = at.to.number("tls-port").value_or(0), plain_port = at.to.number("port").value_or(0);
    bool uses_tls = at.to.certificate.has_value();  // a Sentinel does not show its tls-replication
    if (link.is_replication() && at.from.settings && at.to.settings) {
        uses_tls = at.from.setting("tls-replication") == "yes";
        // After a failover, replicas are sent to the port that the new master announced as a replica.
        const int64_t port = link.port != 0                                                 ? link.port
                             : plain_port == 0 || at.to.setting("tls-replication") == "yes" ? tls_port
                                                                                            : plain_port;
        // Without Sentinels only redisctl demotes the master, and it turns tls-replication on when it does.
        if (link.from.redis->is_master() && at.state.sentinels.empty() && port != 0 && port == tls_port)
            uses_tls = true;
        if (port != 0 && port == (uses_tls ? plain_port : tls_port))
            return LinkFault{Layer::tls, link.from.name(), "tls-replication",
                             fmt::format("{} has tls-replication {}, but port {} of {} is {}", link.from.name(),
                                         uses_tls ? "yes" : "no", port, link.to.name(),
                                         uses_tls ? "a plaintext port" : "a TLS port"),
                             set_on(at.hints, *link.from.node, "tls-replication", uses_tls ? "no" : "yes")};
        const auto theirs = tls_protocols(at.to), ours = tls_protocols(at.from);
        if (uses_tls && std::ranges::find_first_of(ours, theirs) == ours.end())
            return LinkFault{Layer::tls, link.from.name(), "tls-protocols",
                             fmt::format("{} and {} have no TLS version in common (tls-protocols)", link.from.name(),
                                         link.to.name()),
                             at.hints.command("config set", "tls-protocols", "TLSv1.2 TLSv1.3")};
    }
    if (!uses_tls) return std::nullopt;
    if (auto fault = certificate_fault(at, link.to)) return fault;
    const bool presents_server_certificate = link.is_replication() && at.from.setting("tls-client-cert-file") == "";
    if (!presents_server_certificate || at.to.setting("tls-auth-clients") == "no") return std::nullopt;
    if (!at.from.certificate || at.from.certificate->for_clients) return certificate_fault(at, link.from);
    return LinkFault{
        Layer::tls, link.from.name(), "tls-cert-file",
        fmt::format("{} has no tls-client-cert-file, and its tls-cert-file is not valid for clients (clientAuth)",
                    link.from.name()),
        "install a certificate that is valid for both servers and clients, then: " +
            load_certificate(at.state, *link.from.node)};
}

}  // namespace redisctl::rules
