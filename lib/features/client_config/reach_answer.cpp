#include "client_config/reach_answer.h"

#include "base/hint.h"
#include "base/text.h"

#include <fmt/format.h>

#include <array>

namespace redisctl::clients {

namespace {

struct Step {
    std::string_view failed, words, says;
    std::string hint;
};

Reached judge_role(std::string_view use, std::string_view said) {
    const Hint services("services"), uri("uri"), pods("pods", "-o", "wide");
    const Hint dns = Hint::kubectl("get pods", "-n", "kube-system", "-l", "k8s-app=kube-dns");
    // The first entry whose text occurs in the output applies.
    const std::array steps{
        Step{"client", "cli: not found", "the image has neither redis-cli nor valkey-cli",
             "specify an image that has one of them: --image redis:7"},
        Step{"client", "Unrecognized option", "the image's redis-cli is too old, or has no TLS",
             "specify another image: --image redis:7"},
        Step{"name", "Name or service not known", "the host name is not in DNS", services},
        Step{"name", "Name does not resolve", "the host name is not in DNS", services},
        Step{"name", "No address associated", "the host name has no DNS address, because no pod is ready", services},
        Step{"name", "emporary failure in name resolution", "DNS does not respond", dns},
        Step{"name", "Try again", "DNS does not respond", dns},
        Step{"connection", "timed out",
             "the connection times out: a NetworkPolicy drops it, or the address is not in use",
             Hint::kubectl("get networkpolicies", "-A")},
        Step{"connection", "Connection refused",
             "the connection is refused: there is no ready pod behind the address, or the port is wrong", services},
        Step{"connection", "No route to host", "there is no route to the host", services},
        Step{"tls", "certificate verify failed", "the certificate has expired, or is not signed by the CA",
             "give the clients' CA with --cacert FILE, or skip the verification with --insecure"},
        Step{"tls", "SSL_connect", "the TLS handshake fails", pods},
        Step{"tls", "Connection reset", "the server closes the connection, which suggests a TLS mismatch", pods},
        Step{"tls", "Server closed the connection",
             "the server closes the connection: it may require TLS, or has reached maxclients", pods},
        Step{"login", "WRONGPASS", "the password is wrong", uri},
        Step{"login", "invalid password", "the password is wrong", uri},
        Step{"login", "NOAUTH", "a password is required", uri},
        Step{"login", "NOPERM", "the user lacks permission", uri},
    };
    for (const Step& step : steps)
        if (said.find(step.words) != said.npos) return {step.failed, std::string(step.says), step.hint};
    if (said.starts_with("master")) return {"", "the master", ""};
    if (said.starts_with("slave")) {
        if (use == "reads") return {"", "a replica", ""};
        return {"role", "it routes to a replica, which refuses writes", services};
    }
    return {"role", fmt::format("unexpected reply: {}", said.empty() ? "nothing" : printable(said)), Hint("ping")};
}

}  // namespace

std::vector<ReachTarget> reach_targets(const Access& access) {
    std::vector<ReachTarget> targets;
    targets.reserve(access.sentinels.size());
    for (const net::HostPort& address : access.sentinels) targets.push_back({"sentinel", address});
    if (access.way == Way::service || access.way == Way::host) targets.push_back({"writes", access.writes});
    for (const net::HostPort& address : access.replicas) targets.push_back({"reads", address});
    return targets;
}

Reached judge_reach(const ReachTarget& target, std::string_view said) {
    constexpr std::string_view then = " => ";
    const size_t arrow = said.find(then);
    if (target.use != "sentinel" || arrow == said.npos) {
        Reached reached = judge_role(target.use, said);
        if (target.use == "sentinel" && reached.failed.empty())
            return {"role", "it is not a Sentinel", Hint("sentinel")};
        return reached;
    }
    std::string master(said.substr(0, arrow));
    if (const size_t blank = master.find(' '); blank != master.npos) master[blank] = ':';
    Reached reached = judge_role("writes", said.substr(arrow + then.size()));
    reached.says = fmt::format("it reports {} as the master: {}", printable(master),
                               reached.failed.empty() ? "reached" : reached.says);
    return reached;
}

}  // namespace redisctl::clients
