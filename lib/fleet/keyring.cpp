#include "fleet/keyring.h"

#include <fmt/core.h>

namespace redisctl::fleet {

Keyring::Keyring(kube::Client* client, GivenLogin redis, GivenLogin sentinel, GivenTls tls, kube::Client* others)
    : client_(client),
      others_(others),
      redis_(std::move(redis)),
      sentinel_(std::move(sentinel)),
      tls_(std::move(tls)) {}

Keyring::Lookup& Keyring::look_up(const Node& node, const std::string& name) {
    const std::string& ns = node.ns;
    const auto [found, is_new] = secrets_.try_emplace({client_of(node), ns, name});
    Lookup& lookup = found->second;
    if (is_new) {
        auto consume = [&lookup](std::string_view body) -> Result<std::string> {
            TRY_ASSIGN(lookup.object, kube::parse_secret(body));
            return std::string();
        };
        lookup.fetch =
            std::make_unique<kube::Fetch>(*client_of(node), fmt::format("/api/v1/namespaces/{}/secrets/{}", ns, name),
                                          kube::Access{"get", "", "secrets", ns, name}, std::move(consume), nullptr);
    }
    return lookup;
}

Keyring::FailoverLookup& Keyring::look_up_failover(const Node& node, const std::string& name) {
    const std::string& ns = node.ns;
    const auto [found, is_new] = failovers_.try_emplace({client_of(node), ns, name});
    FailoverLookup& lookup = found->second;
    if (is_new) {
        auto consume = [&lookup](std::string_view body) -> Result<std::string> {
            TRY_ASSIGN(lookup.object, kube::parse_failover_spec(body));
            return std::string();
        };
        lookup.fetch = std::make_unique<kube::Fetch>(
            *client_of(node), fmt::format("/apis/databases.spotahome.com/v1/namespaces/{}/redisfailovers/{}", ns, name),
            kube::Access{"get", "databases.spotahome.com", "redisfailovers", ns, name}, std::move(consume), nullptr);
    }
    return lookup;
}

std::optional<std::optional<SecretRef>> Keyring::secret_for(const Node& node, net::Task& waiter) {
    std::optional<SecretRef> named = secret_of(node);
    const auto failover = node.labels.find(std::string(kube::failover_label));
    // The operator's Sentinels never have a password.
    if (named || !client_of(node) || failover == node.labels.end() || node.kind == NodeKind::sentinel ||
        !node.spelled_password.empty())
        return named;
    FailoverLookup& lookup = look_up_failover(node, failover->second);
    if (!lookup.fetch->done()) {
        lookup.fetch->wake_when_done(&waiter);
        return std::nullopt;
    }
    // A CR that cannot be read is no reason to give up: the node says whether it wants a password.
    if (lookup.fetch->result() && !lookup.object.auth_secret.empty())
        named = SecretRef{lookup.object.auth_secret, "password",
                          fmt::format("spec.auth.secretPath of RedisFailover {}", failover->second), false};
    return named;
}

std::optional<SecretRef> Keyring::secret_of(const Node& node) const {
    if (node.ns.empty() || !client_of(node)) return std::nullopt;
    if (trusted_ && !node.of_other_system && given(node).secret) return given(node).secret;
    return node.password;
}

std::optional<Result<std::optional<redis::Login>>> Keyring::login(const Node& node, net::Task& waiter) {
    using Answer = Result<std::optional<redis::Login>>;
    const GivenLogin& flags = given(node);
    if (refused_first_.contains(net::to_string(node.address)))
        return Answer(redis::Login{flags.user, *flags.other, true});
    // Of two systems one may have no password.
    if (trusted_ && flags.password && !beside_hosts(node))
        return Answer(redis::Login{flags.user, *flags.password, flags.other.has_value()});

    const std::optional<std::optional<SecretRef>> named = secret_for(node, waiter);
    if (!named) return std::nullopt;
    std::vector<SecretRef> places;
    if (*named) {
        places = (*named)->or_else;
        places.insert(places.begin(), **named);
    }
    for (const SecretRef& ref : places) {
        Lookup& lookup = look_up(node, ref.name);
        if (!lookup.fetch->done()) {
            lookup.fetch->wake_when_done(&waiter);
            return std::nullopt;
        }
        const Result<void>& read = lookup.fetch->result();
        const bool absent =
            (!read && read.error().code == ErrorCode::not_found) || (read && !lookup.object.data.contains(ref.key));
        if (!read && !absent) return Answer(fail(read.error()));
        if (absent && !ref.optional)
            return Answer(fail(Error{ErrorCode::not_found,
                                     read ? fmt::format("Secret {} has no key {}", ref.name, ref.key)
                                          : fmt::format("there is no Secret {} in namespace {}", ref.name, node.ns),
                                     fmt::format("{} refers to it", ref.why),
                                     "choose another with --password-secret NAME:KEY", "PASSWORD_SECRET"}));
        if (!absent && !lookup.object.data.at(ref.key).empty()) {
            const std::string user = trusted_ && !flags.user.empty() ? flags.user : node.acl_user;
            in_use_.insert_or_assign(net::to_string(node.address), ref);
            return Answer(redis::Login{user, lookup.object.data.at(ref.key), true});
        }
        // An empty password in the Secret means that there is none: charts write it so.
    }
    if (!node.spelled_password.empty()) return Answer(redis::Login{node.acl_user, node.spelled_password, true});
    // As redis-cli: a node that has no password set is asked without one.
    if (trusted_ && flags.from_environment) return Answer(redis::Login{flags.user, *flags.from_environment, true});
    return Answer(std::optional<redis::Login>());
}

std::optional<Result<std::optional<net::TlsOptions>>> Keyring::tls(const Node& node, net::Task& waiter) {
    using Answer = Result<std::optional<net::TlsOptions>>;
    const GivenTls none;
    const GivenTls& flags = beside_hosts(node) ? none : tls_;
    if (!flags.enabled && !node.tls.enabled) return Answer(std::optional<net::TlsOptions>());
    net::TlsOptions options = flags.options;
    if (options.server_name.empty()) options.server_name = node.dns_name;
    const bool from_pod =
        !node.tls.secret.empty() && client_of(node) && options.ca_pem.empty() && options.cert_pem.empty();
    if (!from_pod) return Answer(std::move(options));

    Lookup& lookup = look_up(node, node.tls.secret);
    if (!lookup.fetch->done()) {
        lookup.fetch->wake_when_done(&waiter);
        return std::nullopt;
    }
    TRY(lookup.fetch->result());
    const auto value = [&](const std::string& key) {
        const auto found = lookup.object.data.find(key);
        return found == lookup.object.data.end() ? Secret() : found->second;
    };
    options.ca_pem = value(node.tls.ca_key).reveal();
    options.cert_pem = value(node.tls.cert_key).reveal();
    options.key_pem = value(node.tls.key_key);
    return Answer(std::move(options));
}

bool Keyring::try_other(const Node& node) {
    return trusted_ && given(node).other && refused_first_.insert(net::to_string(node.address)).second;
}

void Keyring::forget(net::Task& waiter) {
    for (auto& [name, lookup] : secrets_) lookup.fetch->forget(&waiter);
    for (auto& [name, lookup] : failovers_) lookup.fetch->forget(&waiter);
}

const SecretRef* Keyring::secret_in_use(const Node& node) const {
    const auto found = in_use_.find(net::to_string(node.address));
    return found == in_use_.end() ? nullptr : &found->second;
}

std::string Keyring::password_source(const Node& node) const {
    if (trusted_ && given(node).password) return "flag";
    if (const std::optional<SecretRef> ref = secret_of(node))
        return fmt::format("Secret {}:{} ({})", ref->name, ref->key, ref->why);
    if (!node.spelled_password.empty()) return "the pod's spec";
    if (trusted_ && given(node).from_environment) return "REDISCLI_AUTH";
    return "none";
}

}  // namespace redisctl::fleet
