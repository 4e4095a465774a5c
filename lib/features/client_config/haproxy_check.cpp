#include "client_config/haproxy_check.h"

#include "base/text.h"
#include "client_config/haproxy_exchange.h"
#include "client_config/haproxy_generate.h"
#include "client_config/haproxy_match.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <set>

namespace redisctl::clients {

namespace {

using Lets = HaproxyJudged::Lets;
using Kind = HaproxyStep::Kind;

constexpr Millis kSlow{1000};         // detecting a failover later than this counts as slow
constexpr Millis kShortIdle{60'000};  // pools and subscribers are idle for longer

bool contains(std::string_view text, std::string_view part) {
    return text.find(part) != std::string_view::npos;
}

Lets lets_of(const HaproxyBackend& backend, const std::optional<Upstream>& upstream) {
    if (backend.external_check != 0) return Lets::unknown;
    const bool master = !play_check(backend, redis::Role::master, upstream),
               replicas = !play_check(backend, redis::Role::replica, upstream);
    return master && replicas ? Lets::all : master ? Lets::master : replicas ? Lets::replicas : Lets::none;
}

bool logs_in(const HaproxyBackend& backend) {
    return std::ranges::any_of(backend.steps, [](const HaproxyStep& step) {
        return step.kind == Kind::send && (contains(lower(step.text), "auth") || contains(lower(step.text), "hello"));
    });
}

bool has_one_server(const HaproxyBackend& backend) {
    return backend.servers.size() == 1 && backend.servers.front().count == 1;
}

std::string seconds(Millis time) {
    return time.count() % 1000 == 0 ? fmt::format("{} s", time.count() / 1000)
                                    : fmt::format("{:.1f} s", static_cast<double>(time.count()) / 1000);
}

class Judge {
  public:
    Judge(const HaproxyJudged& judged, const std::optional<Upstream>& upstream, HaproxyVerdict& verdict)
        : judged_(judged),
          backend_(*judged.backend),
          upstream_(upstream),
          all_(verdict.backends),
          problems_(verdict.problems) {}

    void judge() {
        mode();
        never_succeeds();
        if (judged_.lets == Lets::none) return;
        role();
        unchecked();
        password();
        tls();
        handshakes();
        sessions();
        speed();
        names();
        compare();
        two_masters();
        timeouts();
    }

  private:
    bool writes() const { return judged_.lets != Lets::replicas && !judged_.for_reads; }
    bool asks() const { return judged_.lets == Lets::master || judged_.lets == Lets::replicas; }
    // With one server, the backend cannot pick the wrong node.
    bool alone() const { return has_one_server(backend_); }
    // How the check fails on the role that it is to reject.
    CheckFailure rejection() const {
        return play_check(backend_, judged_.lets == Lets::master ? redis::Role::replica : redis::Role::master,
                          upstream_)
            .value_or(CheckFailure());
    }
    size_t count_of_servers() const {
        size_t count = 0;
        for (const HaproxyServer& server : backend_.servers) count += server.count;
        return count;
    }
    std::string title() const { return fmt::format("{} {}", backend_.kind, backend_.name); }

    void add(std::string code, Severity severity, size_t line, std::string message, std::string cause, std::string hint,
             std::string server = {}) {
        problems_.push_back({std::move(code), severity, line, backend_.name, std::move(server), std::move(message),
                             std::move(cause), std::move(hint)});
    }

    void mode() {
        if (backend_.http)
            add("HAPROXY_HTTP_MODE", Severity::critical, backend_.mode_line,
                fmt::format("{} treats Redis as HTTP", title()),
                "in HTTP mode HAProxy closes every connection that does not begin with an HTTP request", "mode tcp");
    }

    void never_succeeds() {
        // A missing AUTH has a finding of its own.
        const bool knows_login =
            upstream_ && judged_.lets != Lets::none && (logs_in(backend_) || !asks() || !upstream_->redis.login);
        const auto failure =
            play_check(backend_, judged_.lets == Lets::replicas ? redis::Role::replica : redis::Role::master, upstream_,
                       knows_login);
        if (failure && std::ranges::any_of(backend_.servers, &HaproxyServer::check))
            add("HAPROXY_CHECK_FAILS", Severity::critical, failure->line,
                fmt::format("the health check of {} can never succeed, so no client can connect", title()),
                failure->cause, "to generate a working health check: " + Hint("haproxy generate"));
    }

    void role() {
        if (judged_.lets == Lets::unknown)
            add("HAPROXY_EXTERNAL_CHECK", Severity::info, backend_.external_check,
                fmt::format("cannot determine which servers pass the health check of {}", title()),
                "the check runs an external program, which redisctl does not inspect",
                "tcp-check can check the role itself: " + Hint("haproxy generate"));
        if (judged_.lets != Lets::all || alone() || judged_.for_reads) return;
        // At most one of these options is set.
        const size_t option = std::max({backend_.redis_check, backend_.tcp_check, backend_.http_check});
        const char* cause = backend_.redis_check ? "option redis-check sends PING, which every replica answers"
                            : backend_.tcp_check && backend_.steps.empty()
                                ? "option tcp-check without send and expect rules only checks that the port is open"
                            : backend_.tcp_check  ? "its health check does not look for role:master"
                            : backend_.http_check ? "its health check does not use the Redis protocol"
                                                  : "without option tcp-check the role is not checked";
        add("HAPROXY_NO_ROLE_CHECK", Severity::critical, option != 0 ? option : backend_.line,
            fmt::format("{} sends clients to any of its {} servers, but only one of them accepts writes", title(),
                        count_of_servers()),
            cause, fmt::format("option tcp-check\n{}\ntcp-check expect string role:master", good_requests()));
    }

    std::string good_requests() const {
        return fmt::format("tcp-check send \"{}\"", health_check_requests(upstream_.value_or(Upstream())));
    }

    void unchecked() {
        if (judged_.lets == Lets::all) return;
        for (const HaproxyServer& server : backend_.servers)
            if (!server.check && !server.disabled)
                add("HAPROXY_NOT_CHECKED", Severity::critical, server.line,
                    fmt::format("server {} of {} is never checked, so it is considered up regardless of its role",
                                server.name, title()),
                    "the check keyword is missing, both here and in default-server",
                    fmt::format("server {} … check", server.name), server.name);
            else if (asks() && server.port && server.check_port.value_or(*server.port) != *server.port)
                add("HAPROXY_NOT_CHECKED", Severity::critical, server.line,
                    fmt::format("the health check of server {} in {} reads the role of a different process",
                                server.name, title()),
                    fmt::format("the check connects to port {}", *server.check_port),
                    "remove `port` from the server line", server.name);
    }

    void password() {
        for (const HaproxyStep& step : backend_.steps) {
            if (step.kind != Kind::send) continue;
            if (step.bare_variable)
                add("HAPROXY_BARE_VARIABLE", Severity::critical, step.line,
                    fmt::format("the health check of {} sends the name of a variable instead of its value", title()),
                    "HAProxy expands ${NAME} only inside double quotes, so every server is marked down",
                    "tcp-check send \"AUTH \\\"${REDIS_PASSWORD}\\\"\\r\\n…\"");
            const size_t at = lower(step.text).find("auth");
            if (at != std::string::npos && !contains(step.text, "${") &&
                !contains(std::string_view(step.text).substr(at), "%["))
                add("HAPROXY_PASSWORD_IN_FILE", Severity::warning, step.line,
                    fmt::format("the health check of {} contains the password in plain text", title()),
                    "anyone who can read the file can see the password",
                    "tcp-check send \"AUTH \\\"${REDIS_PASSWORD}\\\"\\r\\n…\"");
        }
        if (!upstream_ || !asks()) return;
        if (upstream_->redis.login && !logs_in(backend_))
            add("HAPROXY_NO_AUTH", Severity::critical, rejection().line,
                fmt::format("the health check of {} sends no AUTH, but a Redis password is configured", title()),
                fmt::format("password source: {}; a server that requires the password answers INFO with NOAUTH and is "
                            "marked down",
                            upstream_->redis.source),
                good_requests());
    }

    bool checked_by_tls(const HaproxyServer& server) const {
        return server.ssl || server.check_ssl || std::ranges::any_of(backend_.steps, &HaproxyStep::ssl);
    }

    std::string good_timing(const HaproxyServer& server) const {
        return "default-server " + haproxy_check_timing(HaproxyWish().interval, checked_by_tls(server));
    }

    void handshakes() {
        for (const HaproxyServer& server : backend_.servers) {
            // `inter` is also the timeout of each TLS handshake.
            const Millis timeout = server.until_down() + (server.fall - 1) * server.inter;
            if (!server.check || !checked_by_tls(server) || timeout >= kSlow) continue;
            add("HAPROXY_TLS_TIMEOUT", Severity::warning, server.line,
                fmt::format("{} marks a server as down if the server is busy for {}", title(), seconds(timeout)),
                "the TLS handshake of a check must finish within the check interval (`inter`), regardless of `timeout "
                "check`",
                good_timing(server));
            return;
        }
    }

    void tls() {
        if (!upstream_) return;
        for (const HaproxyServer& server : backend_.servers)
            if (server.check && !upstream_->tls && checked_by_tls(server))
                add("HAPROXY_CHECK_FAILS", Severity::critical, server.line,
                    fmt::format("the health check of server {} in {} can never succeed", server.name, title()),
                    "the check uses TLS, but Redis does not", "remove ssl and check-ssl", server.name);
            else if (server.check && upstream_->tls && !checked_by_tls(server))
                add("HAPROXY_NO_TLS", Severity::critical, server.line,
                    fmt::format("server {} of {} is checked without TLS, but Redis uses TLS", server.name, title()),
                    "neither ssl nor check-ssl is set, so the check fails and the server is marked down",
                    "default-server ssl verify required ca-file /etc/haproxy/redis/ca.crt", server.name);
    }

    void sessions() {
        if (backend_.servers.empty() || (alone() && judged_.lets == Lets::all)) return;
        for (const HaproxyServer& server : backend_.servers)
            if (!server.shutdown_sessions) {
                // A Sentinel closes these sessions when it sends REPLICAOF, about ten seconds after the failover.
                const bool ended = upstream_ && !upstream_->sentinels.empty();
                const char* message =
                    !writes()
                        ? "after a failover, the clients of {} stay connected to the replica that became the master"
                    : ended ? "after a failover, the clients of {} stay connected to the old master until the "
                              "Sentinels close their connections; writes made in the meantime are lost"
                            : "after a failover, the clients of {} stay connected to the old master, and all their "
                              "writes fail with READONLY";
                add("HAPROXY_SESSIONS_STAY", writes() && !ended ? Severity::critical : Severity::warning, server.line,
                    fmt::format(fmt::runtime(message), title()),
                    "by default HAProxy leaves connections open when a server goes down",
                    "default-server on-marked-down shutdown-sessions");
                return;
            }
    }

    void speed() {
        if (!asks()) return;
        const bool waits = rejection().times_out;
        if (waits)
            add("HAPROXY_SLOW_CHECK", Severity::warning, rejection().line,
                fmt::format(
                    "the health check of {} must wait for a timeout to detect that a server is no longer a {} ({})",
                    title(), judged_.lets == Lets::master ? "master" : "replica",
                    backend_.check_timeout ? "timeout check " + seconds(backend_.check_timeout->time)
                                           : std::string("the check interval, because `timeout check` is not set")),
                "the expected text never arrives, and the server keeps the connection open",
                "send QUIT together with INFO: " + good_requests());
        for (const HaproxyServer& server : backend_.servers) {
            // A failing check that waits for more data lasts until its timeout.
            const Millis each = !waits                   ? Millis(0)
                                : backend_.check_timeout ? backend_.check_timeout->time
                                                         : server.inter;
            const Millis down = server.until_down() + server.fall * each;
            const Millis worst = std::max(down, server.until_up());
            // Exclude one check timeout: HAPROXY_SLOW_CHECK reports it, and shorter intervals would not reduce it.
            if (!server.check || std::max(down - each, server.until_up()) <= kSlow) continue;
            add("HAPROXY_LONG_INTERVAL", Severity::warning, server.line,
                fmt::format("{} detects a failover only after up to {}", title(), seconds(worst)),
                fmt::format("inter {} fall {} rise {}{}", seconds(server.inter), server.fall, server.rise,
                            server.inter == Millis(2000) && server.fall == 3 ? ", which are the defaults" : ""),
                good_timing(server));
            return;
        }
    }

    void names() {
        for (const HaproxyServer& server : backend_.servers) {
            if (!is_dns_name(server.host) || (upstream_ && has_cluster_ip(server, *upstream_))) continue;
            const bool pod = contains(server.host, ".svc") || (upstream_ && upstream_->in_kubernetes());
            if (server.resolvers.empty()) {
                add("HAPROXY_NO_RESOLVERS", pod ? Severity::critical : Severity::warning, server.line,
                    fmt::format("{} resolves {} only once, at startup", title(), server.host),
                    pod ? "a pod gets a new IP when it is recreated, and HAProxy does not start if it cannot resolve a "
                          "name"
                        : "HAProxy picks up an address change only after a reload",
                    pod ? "resolvers kubernetes\n    parse-resolv-conf\ndefault-server resolvers kubernetes init-addr "
                          "none"
                        : "add a resolvers section, and default-server resolvers NAME init-addr none");
                return;
            }
            if (!contains(server.init_addr, "none")) {
                add("HAPROXY_INIT_ADDR", Severity::warning, server.line,
                    fmt::format("HAProxy does not start if it cannot resolve {}", server.host),
                    "`init-addr` does not end with `none`", "default-server init-addr none");
                return;
            }
        }
    }

    void compare() {
        if (!upstream_) return;
        bool guess = false;  // a server that could be any node
        std::set<std::string> there;
        for (size_t i = 0; i < backend_.servers.size(); i++) {
            const HaproxyServer& server = backend_.servers[i];
            there.insert(judged_.nodes[i]);
            const bool is_unresolved = upstream_->unresolved_hosts.contains(server.host);
            const bool untold = contains(server.host, "$") || server.count > 1 || is_unresolved;
            if (is_unresolved)
                add("HAPROXY_UNRESOLVED_SERVER", Severity::info, server.line,
                    fmt::format("it is unknown which node server {} of {} is", server.name, title()),
                    fmt::format("the name {} does not resolve on this machine", printable(server.host)),
                    "run this check on HAProxy's machine", server.name);
            guess = guess || untold;
            if (judged_.nodes[i].empty() && !untold)
                add("HAPROXY_UNKNOWN_SERVER", Severity::warning, server.line,
                    fmt::format("server {} of {} is not a node of {}", server.name, title(),
                                printable(upstream_->full_name())),
                    fmt::format("no node has the address {}", printable(address_text(server))),
                    "remove the server, or correct its address; to see the addresses: " + Hint("pods"), server.name);
        }
        // A frontend can choose among backends of one server each. The first of them reports for all.
        for (const HaproxyJudged& other : all_) {
            if (!alone() || !has_one_server(*other.backend) || other.lets != judged_.lets) continue;
            if (&other < &judged_) return;
            there.insert(other.nodes.front());
        }
        if (guess) return;
        for (const UpstreamNode& node : upstream_->nodes)
            if (!there.contains(node.name))
                add("HAPROXY_MISSING_NODE", writes() ? Severity::critical : Severity::warning, backend_.line,
                    fmt::format("{} has no server line for {}", title(), node.name),
                    writes() ? "if that node becomes the master, every write fails" : "that node receives no reads",
                    fmt::format("server {} {}:{} check", node.name, node.address.host, node.address.port));
    }

    void two_masters() {
        if (judged_.lets == Lets::master && !backend_.counts_servers && !alone())
            add("HAPROXY_TWO_MASTERS", Severity::info, backend_.line,
                fmt::format("if two nodes report role:master, {} sends writes to both", title()),
                "an old master that comes back still reports role:master until it is demoted, and writes sent to it "
                "are lost",
                fmt::format("in the frontend: tcp-request connection reject if {{ nbsrv({}) gt 1 }}", backend_.name));
    }

    void timeouts() {
        const auto& tunnel = backend_.tunnel_timeout;
        for (const auto& timeout :
             {tunnel ? tunnel : backend_.client_timeout, tunnel ? tunnel : backend_.server_timeout})
            if (timeout && timeout->time > Millis(0) && timeout->time <= kShortIdle) {
                add("HAPROXY_SHORT_TIMEOUT", Severity::info, timeout->line,
                    fmt::format("{} closes idle connections after {}", title(), seconds(timeout->time)),
                    "connection pools and subscribers often stay idle longer than that",
                    tunnel ? "timeout tunnel 1h" : "timeout client 1h\ntimeout server 1h");
                return;
            }
    }

    const HaproxyJudged& judged_;
    const HaproxyBackend& backend_;
    const std::optional<Upstream>& upstream_;
    const std::vector<HaproxyJudged>& all_;
    std::vector<HaproxyProblem>& problems_;
};

// Whether another backend routes writes to the master among the same servers. Then this one is a read pool, which
// accepts every role on purpose.
bool has_writes_beside(const HaproxyBackend& backend, const std::vector<HaproxyBackend>& all,
                       const std::optional<Upstream>& upstream) {
    const auto shares = [&](const HaproxyBackend& other) {
        return std::ranges::any_of(other.servers, [&](const HaproxyServer& server) {
            return std::ranges::any_of(backend.servers, [&](const HaproxyServer& own) {
                return own.host == server.host && own.port == server.port;
            });
        });
    };
    return lets_of(backend, upstream) == Lets::all && std::ranges::any_of(all, [&](const HaproxyBackend& other) {
               return &other != &backend && other.used && lets_of(other, upstream) == Lets::master && shares(other);
           });
}

}  // namespace

std::string_view lets_name(Lets lets) {
    constexpr std::array names{"master", "replicas", "all", "none", "unknown"};
    return names.at(static_cast<size_t>(lets));
}

HaproxyVerdict check_haproxy(const std::vector<HaproxyBackend>& backends, const std::optional<Upstream>& upstream) {
    HaproxyVerdict verdict;
    for (const HaproxyBackend& backend : backends) {
        if (!backend.used || !leads_to_redis(backend, upstream)) continue;
        HaproxyJudged judged{&backend, lets_of(backend, upstream), {}, has_writes_beside(backend, backends, upstream)};
        for (const HaproxyServer& server : backend.servers)
            judged.nodes.push_back(upstream ? node_of(server, *upstream) : std::string());
        verdict.backends.push_back(std::move(judged));
    }
    for (const HaproxyJudged& judged : verdict.backends) Judge(judged, upstream, verdict).judge();
    for (const HaproxyBackend& backend : backends)
        if (backend.used && expects_role_of_sentinels(backend))
            verdict.problems.push_back(
                {"HAPROXY_CHECK_FAILS", Severity::critical, backend.servers.front().line, backend.name, "",
                 fmt::format("the health check of {} {} can never succeed", backend.kind, backend.name),
                 "it expects a master or a replica, but 26379 is the Sentinels' port", "use the port of Redis, 6379"});
    if (verdict.backends.empty() && verdict.problems.empty())
        verdict.problems.push_back(
            {"HAPROXY_NO_BACKEND", Severity::critical, backends.empty() ? 1 : backends.front().line, "", "",
             "the file has no Redis backend", "no backend has either a server on a Redis port or a Redis health check",
             Hint("haproxy generate")});
    std::ranges::stable_sort(verdict.problems, {}, &HaproxyProblem::line);
    return verdict;
}

}  // namespace redisctl::clients
