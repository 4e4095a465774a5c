#include "fleet/keyring.h"

#include "base/input_text.h"
#include "base/text.h"
#include "fleet/pod_secrets.h"
#include "kube/config_files.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

namespace redisctl::fleet {

namespace {

constexpr size_t most_candidates = 16;

std::optional<std::string_view> requirepass_of(std::string_view config) {
    constexpr std::string_view directive = "requirepass ";
    for (std::string_view line : split(config, '\n')) {
        if (!trim(line).starts_with(directive)) continue;
        line = trim(trim(line).substr(directive.size()));
        const bool quoted = line.size() > 1 && (line[0] == '"' || line[0] == '\'') && line.back() == line[0];
        return quoted ? line.substr(1, line.size() - 2) : line;
    }
    return std::nullopt;
}

std::string line_of_password(const Secret& value) {
    return without_line_end(std::string(value.reveal()));
}

// A configuration file yields its requirepass, a single line its readings; certificates and the like yield nothing.
std::vector<Secret> passwords_within(const Secret& value, StoredIn place) {
    if (const auto password = requirepass_of(value.reveal())) return readings_of(*password, place);
    if (line_of_password(value).find('\n') != std::string::npos) return {};
    return readings_of(value.reveal(), place);
}

// Keeps only the configuration files that set a password.
Result<kube::SecretObject> parse_password_files(std::string_view config_map) {
    TRY_ASSIGN(kube::SecretObject files, kube::parse_config_files(config_map));
    std::erase_if(files.data, [](const auto& file) { return !requirepass_of(file.second.reveal()); });
    return files;
}

// Reads the object that `access` names into `lookup`, which must not move meanwhile.
template <class Lookup, class Parse>
void start_fetch(Lookup& lookup, kube::Client& client, std::string_view api, const kube::Access& access, Parse parse) {
    auto consume = [&lookup, parse](std::string_view body) -> Result<std::string> {
        TRY_ASSIGN(lookup.object, parse(body));
        return std::string();
    };
    lookup.fetch = std::make_unique<kube::Fetch>(
        client, fmt::format("{}/namespaces/{}/{}/{}", api, access.ns, access.resource, access.name), access,
        std::move(consume), nullptr);
}

// If the fetch has not ended, the task is woken when it does.
bool must_wait(kube::Fetch& fetch, net::Task& waiter) {
    if (!fetch.done()) fetch.wake_when_done(&waiter);
    return !fetch.done();
}

}  // namespace

Keyring::Keyring(kube::Client* client, const KnownHosts& hosts, GivenLogin redis, GivenLogin sentinel, GivenTls tls,
                 kube::Client* others)
    : client_(client),
      others_(others),
      hosts_(hosts),
      redis_(std::move(redis)),
      sentinel_(std::move(sentinel)),
      tls_(std::move(tls)) {}

void Keyring::start_reading(const ObjectKey& key, Lookup& lookup) {
    const auto& [client, ns, name] = key;
    if (name.starts_with(config_map_prefix))
        start_fetch(lookup, *client, "/api/v1", {"get", "", "configmaps", ns, name.substr(config_map_prefix.size())},
                    parse_password_files);
    else
        start_fetch(lookup, *client, "/api/v1", {"get", "", "secrets", ns, name}, kube::parse_secret);
}

void Keyring::start_reading(const ObjectKey& key, FailoverLookup& lookup) {
    const auto& [client, ns, name] = key;
    start_fetch(lookup, *client, "/apis/databases.spotahome.com/v1",
                {"get", "databases.spotahome.com", "redisfailovers", ns, name}, kube::parse_failover_spec);
}

Keyring::Lookup& Keyring::look_up(const Node& node, const std::string& name) {
    const ObjectKey key{client_of(node), node.ns, name};
    Lookup& lookup = secrets_[key];
    if (!lookup.fetch) start_reading(key, lookup);
    return lookup;
}

std::optional<std::optional<SecretRef>> Keyring::secret_for(const Node& node, net::Task& waiter) {
    std::optional<SecretRef> named = secret_of(node);
    const auto failover = node.labels.find(std::string(kube::failover_label));
    // The operator's Sentinels never have a password.
    if (named || !client_of(node) || failover == node.labels.end() || node.kind == NodeKind::sentinel ||
        !node.spelled_password.empty())
        return named;
    const ObjectKey key{client_of(node), node.ns, failover->second};
    FailoverLookup& lookup = failovers_[key];
    if (!lookup.fetch) start_reading(key, lookup);
    if (must_wait(*lookup.fetch, waiter)) return std::nullopt;
    // A CR that cannot be read is no reason to give up: the node says whether it wants a password.
    if (lookup.fetch->result() && !lookup.object.auth_secret.empty())
        named = SecretRef{lookup.object.auth_secret, "password",
                          fmt::format("spec.auth.secretPath of RedisFailover {}", failover->second), false};
    return named;
}

bool Keyring::uses_other(const Node& node) const {
    if (!given(node).other) return false;
    return hosts_.has_two_instances() ? hosts_.is_of_second(node)
                                      : refused_first_.contains(net::to_string(node.address));
}

bool Keyring::takes_given_login(const Node& node) const {
    if (!trusted_ || uses_other(node)) return false;
    if (!node.of_other_system || node.pod.empty()) return true;
    const bool names_password = node.password || !node.spelled_password.empty() || !node.other_secrets.empty() ||
                                node.labels.contains(std::string(kube::failover_label));
    return !names_password;
}

std::optional<SecretRef> Keyring::secret_of(const Node& node) const {
    if (node.ns.empty() || !client_of(node)) return std::nullopt;
    if (trusted_ && !node.of_other_system && given(node).secret) return given(node).secret;
    return node.password;
}

const std::string& Keyring::user_of(const Node& node) const {
    // With a password flag, --user belongs to that password.
    const bool names_own_user = node.of_other_system && (!node.acl_user.empty() || given(node).password);
    return trusted_ && !given(node).user.empty() && !names_own_user ? given(node).user : node.acl_user;
}

Keyring::PendingLogin Keyring::login(const Node& node, net::Task& waiter) {
    const std::string key = node_key(node);
    const auto previous = previous_.find(key);
    const bool uses_previous = previous != previous_.end() && previous->second.is_in_use;
    PendingLogin chosen = uses_previous ? PendingLogin(previous->second.login) : current_login(node, waiter);
    if (chosen && *chosen && **chosen) offered_.insert_or_assign(key, ***chosen);
    return chosen;
}

Keyring::PendingLogin Keyring::current_login(const Node& node, net::Task& waiter) {
    PendingLogin first = first_choice(node, waiter);
    const auto search = searches_.find(node_key(node));
    if (!first || !*first || search == searches_.end() || uses_other(node)) return first;
    return next_choice(node, search->second, **first, waiter);
}

std::vector<Keyring::Candidate> Keyring::candidates(const Node& node, const Secret& refused) {
    std::vector<Candidate> found;
    for (const SecretRef& ref : node.other_secrets)
        for (const auto& [key, value] : look_up(node, ref.name).object.data) {
            if (!ref.key.empty() && key != ref.key) continue;
            for (const Secret& password : passwords_within(value, stored_in(ref))) {
                const std::string line = line_of_password(password);
                const bool known = password == refused || std::ranges::count(found, password, &Candidate::password) > 0;
                if (known || found.size() == most_candidates) continue;
                found.push_back({password, {ref.name, line == line_of_password(value) ? key : "", ref.why}});
            }
        }
    return found;
}

Keyring::PendingLogin Keyring::next_choice(const Node& node, Search& search, const std::optional<redis::Login>& first,
                                           net::Task& waiter) {
    std::optional<Error> unread;
    for (const SecretRef& ref : node.other_secrets) {
        kube::Fetch& fetch = *look_up(node, ref.name).fetch;
        if (must_wait(fetch, waiter)) return std::nullopt;
        const bool is_unreadable = !fetch.result() && fetch.result().error().code != ErrorCode::not_found;
        if (!unread && is_unreadable && !is_config_map(ref)) unread = fetch.result().error();
    }
    const std::vector<Candidate> all = candidates(node, first ? first->password : Secret());
    search.exhausted = search.refusals > all.size();
    if (search.exhausted && unread && !first)
        return fail(
            Error{ErrorCode::unauthenticated,
                  "the node requires a password, but a Secret used by its container cannot be read", unread->message,
                  fmt::format("use --{}password-file FILE{}{}", node.kind == NodeKind::sentinel ? "sentinel-" : "",
                              unread->hint.empty() ? "" : ", or ", unread->hint),
                  "NOAUTH"});
    // Return to the first password, so that the reported error refers to it.
    if (search.exhausted) return Result<std::optional<redis::Login>>(first);
    const Candidate& next = all[search.refusals - 1];
    in_use_.insert_or_assign(node_key(node), next.ref);
    return Result<std::optional<redis::Login>>(redis::Login{user_of(node), next.password, true});
}

// `value` is not empty.
Secret Keyring::current_reading(const Node& node, const Secret& value, StoredIn place) {
    const std::vector<Secret> readings = readings_of(value.reveal(), place);
    if (readings.size() == 1) {
        readings_.erase(node_key(node));
        return readings.front();
    }
    Reading& reading = readings_[node_key(node)];
    reading.count = readings.size();
    if (reading.index >= reading.count) reading.index = 0;
    return readings[reading.index];
}

bool Keyring::try_next_reading(const Node& node) {
    const auto found = readings_.find(node_key(node));
    if (found == readings_.end() || found->second.exhausted) return false;
    Reading& reading = found->second;
    reading.index = (reading.index + 1) % reading.count;
    reading.exhausted = reading.index == 0;
    return !reading.exhausted;
}

Keyring::PendingLogin Keyring::first_choice(const Node& node, net::Task& waiter) {
    using Answer = Result<std::optional<redis::Login>>;
    const GivenLogin& flags = given(node);
    in_use_.erase(node_key(node));
    if (uses_other(node))
        return Answer(redis::Login{flags.other_user.empty() ? flags.user : flags.other_user, *flags.other, true});
    // One of the two instances of a migration may have no password.
    if (takes_given_login(node) && flags.password && !beside_hosts(node))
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
        if (must_wait(*lookup.fetch, waiter)) return std::nullopt;
        const Result<void>& read = lookup.fetch->result();
        const bool absent =
            (!read && read.error().code == ErrorCode::not_found) || (read && !lookup.object.data.contains(ref.key));
        if (!read && !absent) return Answer(fail(read.error()));
        if (absent && !ref.optional)
            return Answer(fail(Error{ErrorCode::not_found,
                                     read ? fmt::format("Secret {} has no key {}", ref.name, ref.key)
                                          : fmt::format("there is no Secret {} in namespace {}", ref.name, node.ns),
                                     fmt::format("referenced by {}", ref.why),
                                     "choose another Secret with --password-secret NAME:KEY", "PASSWORD_SECRET"}));
        if (!absent && !lookup.object.data.at(ref.key).empty()) {
            in_use_.insert_or_assign(node_key(node), ref);
            const Secret password = current_reading(node, lookup.object.data.at(ref.key), stored_in(ref));
            return Answer(redis::Login{user_of(node), password, true});
        }
        // An empty password in the Secret means that there is none: charts write it so.
    }
    const auto from_variable = [&](const std::string& user, const Secret& value) {
        return Answer(redis::Login{user, current_reading(node, value, StoredIn::variable), true});
    };
    if (!node.spelled_password.empty()) return from_variable(node.acl_user, node.spelled_password);
    // As redis-cli: a node that has no password set is asked without one.
    if (takes_given_login(node) && flags.from_environment) return from_variable(flags.user, *flags.from_environment);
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
    if (must_wait(*lookup.fetch, waiter)) return std::nullopt;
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

bool Keyring::try_next(const Node& node) {
    refusing_.insert(node_key(node));
    if (const auto previous = previous_.find(node_key(node)); previous != previous_.end()) {
        const bool was_refused = std::exchange(previous->second.is_in_use, true);
        if (was_refused) previous_.erase(previous);
        return true;
    }
    if (try_next_reading(node)) return true;
    const GivenLogin& flags = given(node);
    const bool has_flag = (flags.password && !beside_hosts(node)) || (flags.secret && !node.of_other_system);
    const bool chosen = uses_other(node) || (takes_given_login(node) && has_flag);
    if (!chosen && !node.other_secrets.empty() && client_of(node)) {
        Search& search = searches_[node_key(node)];
        if (!search.exhausted && search.refusals++ <= most_candidates) return true;
    }
    if (!trusted_ || !flags.other || hosts_.has_two_instances()) return false;
    return refused_first_.insert(net::to_string(node.address)).second;
}

void Keyring::forget(net::Task& waiter) {
    for (auto& [name, lookup] : secrets_) lookup.fetch->forget(&waiter);
    for (auto& [name, lookup] : failovers_) lookup.fetch->forget(&waiter);
}

const SecretRef* Keyring::secret_in_use(const Node& node) const {
    const auto found = in_use_.find(node_key(node));
    return found == in_use_.end() || found->second.key.empty() ? nullptr : &found->second;
}

const Secret* Keyring::beside_password(const Node& node, std::string_view key) const {
    const SecretRef* ref = secret_in_use(node);
    const auto secret = ref == nullptr ? secrets_.end() : secrets_.find({client_of(node), node.ns, ref->name});
    if (secret == secrets_.end()) return nullptr;
    const auto value = secret->second.object.data.find(key);
    return value == secret->second.object.data.end() ? nullptr : &value->second;
}

bool Keyring::drops_line_break(const Node& node) const {
    const SecretRef* ref = secret_in_use(node);
    const auto login = offered_.find(node_key(node));
    if (ref == nullptr || login == offered_.end()) return false;
    const auto& data = secrets_.at({client_of(node), node.ns, ref->name}).object.data;
    const auto value = data.find(ref->key);
    const Secret& password = login->second.password;
    return value != data.end() && value->second != password &&
           line_of_password(value->second) == line_of_password(password);
}

std::string Keyring::password_source(const Node& node) const {
    if (uses_other(node) || (takes_given_login(node) && given(node).password)) return "flag";
    const auto used = in_use_.find(node_key(node));
    if (used != in_use_.end() && is_config_map(used->second))
        return fmt::format("{} ({})", used->second.name, used->second.why);
    if (const std::optional<SecretRef> ref = used == in_use_.end() ? secret_of(node) : used->second)
        return fmt::format("Secret {}{}{} ({}){}", ref->name, ref->key.empty() ? "" : ":", ref->key, ref->why,
                           drops_line_break(node) ? ", without its final line break" : "");
    if (!node.spelled_password.empty()) return "the pod's spec";
    if (takes_given_login(node) && given(node).from_environment) return "REDISCLI_AUTH";
    return "none";
}

}  // namespace redisctl::fleet
