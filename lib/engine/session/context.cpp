#include "session/context.h"

#include "base/reasons.h"
#include "base/text.h"
#include "output/output.h"
#include "redis/info_fields.h"
#include "session/all_targets.h"
#include "session/choice.h"
#include "session/given_credentials.h"
#include "session/membership.h"
#include "session/migration_journals.h"
#include "session/progress_timer.h"

#include <fmt/core.h>

#include <algorithm>
#include <optional>
#include <stdexcept>
#include <utility>

namespace redisctl {

namespace {

constexpr Millis looking_timeout{10'000};
// The minimum time left for nodes that are queried after others.
constexpr Millis answer_in{2'000};
// A jump pod needs two seconds to find that it cannot connect.
constexpr Millis answer_through_jump_in{6'000};
// Open connections outlive a rotation, so a refusal alone would reveal it only when a new one is urgently needed.
constexpr Millis credentials_lifetime{60'000};
constexpr Millis between_credential_reloads{5'000}, credential_reload_timeout{5'000};

bool suggests_outdated_credentials(const Error& error) {
    // A missing Secret is not_found, and a certificate that does not match its key is a usage error.
    for (const ErrorCode code : {ErrorCode::unauthenticated, ErrorCode::not_found, ErrorCode::usage})
        if (error.code == code) return true;
    // A reset can overtake the alert about a client certificate.
    return error.reason == reasons::tls || error.reason == reasons::certificate || error.reason == reasons::closed;
}

kube::ConfigSources kubeconfig_sources(const Environment& environment) {
    return {.env = [&environment](const std::string& name) { return environment(name.c_str()); }};
}

}  // namespace

kube::ConfigFlags config_flags(const Globals& globals) {
    kube::ConfigFlags flags;
    flags.kubeconfig = globals.kubeconfig;
    flags.context = globals.context;
    flags.ns = globals.ns;
    flags.tls_server_name = globals.tls_server_name;
    flags.insecure = globals.insecure_skip_tls_verify;
    flags.as = globals.as;
    flags.as_groups = globals.as_groups;
    return flags;
}

// Each member depends on those before it.
struct Context::Wiring {
    net::Loop loop;
    std::optional<ProgressTimer> progress_timer;
    std::optional<kube::Client> client, second_client;
    kube::Client* others = nullptr;  // of the other system of a migration
    std::optional<fleet::Keyring> keyring;
    std::optional<fleet::Dialer> dialer;
    std::optional<fleet::Fleet> fleet;
    Membership membership;
    Deadline credentials_expire = Deadline::after(credentials_lifetime);
    Deadline next_reload = Deadline::after(between_credential_reloads);

    bool reload_credentials() {
        const bool has_changed = keyring->reload(Deadline::after(credential_reload_timeout));
        credentials_expire = Deadline::after(credentials_lifetime);
        next_reload = Deadline::after(between_credential_reloads);
        return has_changed;
    }

    // Each observation may reload once.
    void begin_next_observation() {
        next_reload = Deadline::after(Millis(0));
        if (credentials_expire.passed()) reload_credentials();
    }

    // Passwords from flags are not offered yet, because these Sentinels may belong to another instance. A silent
    // Sentinel must leave time for the servers.
    void settle(fleet::Inventory& inventory, bool other_system, const Globals& globals) {
        if (!other_system) keyring->trust_nodes(false);
        membership.settle(inventory, *fleet, other_system,
                          Deadline::after(globals.timeout.value_or(looking_timeout) / 2));
    }
};

Context::Context(std::string_view command, Globals globals, output::Output& output, const Environment& environment)
    : command_(command),
      globals_(std::move(globals)),
      output_(output),
      environment_(environment),
      deadline_(Deadline::after(globals_.timeout.value_or(looking_timeout))) {}

Context::Context(std::string_view command, Globals globals, const Context& beside)
    : Context(command, std::move(globals), beside.output_, beside.environment_) {
    tracks_changes_ = beside.tracks_changes_;
    join_systems = beside.join_systems;
}

output::Messages& Context::messages() {
    return output_;
}

Context::~Context() = default;

void Context::begin_operation(const std::string& operation) {
    const std::string earlier_name = connection_name();
    operation_ = operation;
    if (!wiring_) return;
    wiring_->fleet->keep_connections();
    if (connection_name() != earlier_name) wiring_->fleet->rename(connection_name());
}

void Context::track_changes() {
    tracks_changes_ = true;
    if (wiring_) wiring_->fleet->track_changes();
}

// The client was made for the first target, and would go on reading that one.
void Context::require_same_cluster(bool is_same) const {
    if (wiring_ && !is_same) throw std::logic_error("the target's cluster was changed after its first observation");
}

// CLIENT SETNAME takes no space.
std::string Context::connection_name() const {
    std::string name = "redisctl:" + (operation_.empty() ? command_ : operation_);
    std::replace(name.begin(), name.end(), ' ', '-');
    return name;
}

Result<void> Context::wire() {
    auto wiring = std::make_unique<Wiring>();
    wiring->progress_timer.emplace(wiring->loop, messages());
    TRY_ASSIGN(fleet::GivenLogin redis, given_redis_login(globals_, environment_));
    TRY_ASSIGN(fleet::GivenLogin sentinel, given_login(globals_.sentinel, environment_));
    known_hosts_.add_named(globals_.named_addresses);
    if (redis.other || sentinel.other) migrate::recall_instances(globals_.hosts, environment_, known_hosts_);
    for (const auto& [flags, login] : {std::pair{&globals_.redis, &redis}, {&globals_.sentinel, &sentinel}})
        if (flags->from_stdin) from_stdin_ = *login->password;
    TRY_ASSIGN(fleet::GivenTls tls, given_tls(globals_));
    kube::Client* client = nullptr;
    const kube::ConfigSources sources = kubeconfig_sources(environment_);
    if (!globals_.without_kubernetes()) {
        TRY_ASSIGN(kube::ClusterConfig config, kube::load_config(config_flags(globals_), sources));
        kube_context_ = config.context;
        client = &wiring->client.emplace(wiring->loop, std::move(config), globals_.request_timeout);
        TRY(client->authenticate());
    }
    wiring->others = client;
    if (other_.in_kubernetes() && (!client || !other_.context.empty() || !other_.kubeconfig.empty())) {
        kube::ConfigFlags flags = config_flags(globals_);
        // A context of one kubeconfig means nothing in another one.
        if (!other_.context.empty() || !other_.kubeconfig.empty()) flags.context = other_.context;
        if (!other_.kubeconfig.empty()) flags.kubeconfig = other_.kubeconfig;
        flags.ns = other_.ns.empty() && client ? client->config().ns : other_.ns;
        TRY_ASSIGN(kube::ClusterConfig config, kube::load_config(flags, sources));
        wiring->others = &wiring->second_client.emplace(wiring->loop, std::move(config), globals_.request_timeout);
        TRY(wiring->others->authenticate());
    }
    wiring->keyring.emplace(client, known_hosts_, std::move(redis), std::move(sentinel), std::move(tls),
                            wiring->others);
    wiring->dialer.emplace(wiring->loop, client, globals_.via, wiring->others);
    wiring->fleet.emplace(*wiring->dialer, *wiring->keyring, connection_name());
    if (!operation_.empty()) wiring->fleet->keep_connections();
    if (tracks_changes_) wiring->fleet->track_changes();
    wiring_ = std::move(wiring);
    return {};
}

Result<fleet::Found> Context::find(Services services, WithoutPods without_pods) {
    asked_ = false;
    const bool again = wiring_ != nullptr;
    if (again) wiring_->begin_next_observation();
    if (end_)
        deadline_ = Deadline::after(looking_timeout).earlier(*end_);
    else if (again)
        deadline_ = Deadline::after(globals_.timeout.value_or(looking_timeout));
    if (!again) {
        TRY(wire());
        // Time spent signing in or typing a password does not count against the servers' timeout.
        if (!end_) deadline_ = Deadline::after(globals_.timeout.value_or(looking_timeout));
    }
    fleet::Found found;
    if (!wiring_->client) {
        found = fleet::take_hosts(globals_.hosts, globals_.sentinels,
                                  !globals_.instance.empty() ? globals_.instance : globals_.master_name);
    } else {
        fleet::Selection selection;
        selection.ns = selected_namespace();
        selection.selector = globals_.selector;
        selection.pod_scope = pod_scope;
        selection.instance = globals_.instance;
        selection.named_nodes = globals_.named_nodes;
        selection.part_of_name = globals_.part_of_name;
        selection.choose = [this](const std::vector<std::string>& names) { return choose_at_terminal(output_, names); };
        selection.settle_membership = [this](fleet::Inventory& all) { wiring_->settle(all, false, globals_); };
        selection.services = services == Services::listed;
        selection.stateful_sets = without_pods == WithoutPods::included;
        selection.port_forwards = !again && !wiring_->dialer->direct();
        // Each page of a list has its own timeout. The servers' timeout starts after discovery.
        const bool limited = end_ || globals_.timeout;
        const Deadline listed_by = limited ? deadline_ : Deadline::never();
        Result<fleet::Found> listed = fleet::find_in_kubernetes(*wiring_->client, selection, listed_by);
        if (!listed && again && renew_kubeconfig())
            listed = fleet::find_in_kubernetes(*wiring_->client, selection, listed_by);
        TRY_ASSIGN(found, std::move(listed));
        if (!limited) deadline_ = Deadline::after(looking_timeout);
        // A node has selected the instance, and its pod may be gone at the next observation.
        if (globals_.instance.empty() && !found.inventory.unselected.empty())
            choose(found.inventory.instances.front().ns, found.inventory.instances.front().name);
    }
    const auto has_pods = [](const fleet::Instance& instance) { return !instance.has_no_pods(); };
    wiring_->keyring->trust_nodes(!wiring_->client || std::ranges::count_if(found.inventory.instances, has_pods) == 1);
    if (!wiring_->client) read_tcp_addresses(found.inventory.instances.front());
    if (other_.given()) TRY(find_other(found));
    if (AllTargets* targets = AllTargets::current()) TRY(targets->claim(*this, found.inventory));
    return found;
}

bool Context::renew_kubeconfig() {
    kube::ConfigFlags flags = config_flags(globals_);
    // The user may have switched to another context meanwhile.
    if (!wiring_->client->config().in_cluster) flags.context = kube_context_;
    const Result<kube::ClusterConfig> config = kube::load_config(flags, kubeconfig_sources(environment_));
    return config && wiring_->client->adopt_credentials(*config);
}

bool Context::renew_credentials(std::span<const fleet::Outcome> outcomes) {
    const auto is_suspect = [this](const fleet::Outcome& outcome) {
        if (outcome.replies) return fleet::is_login_refused(outcome);
        return suggests_outdated_credentials(outcome.replies.error()) || wiring_->keyring->has_failed_read();
    };
    if (!wiring_->next_reload.passed() || std::ranges::none_of(outcomes, is_suspect)) return false;
    if (!wiring_->reload_credentials()) return false;
    messages().note("the credentials have changed, and were read again");
    return true;
}

// Other nodes know a node that was given by its Unix socket under its TCP port.
void Context::read_tcp_addresses(fleet::Instance& instance) {
    for (std::vector<fleet::Node>* nodes : {&instance.nodes, &instance.sentinels})
        for (fleet::Node& node : *nodes) {
            if (!net::is_socket_path(node.name)) continue;
            const fleet::Call call{&node, {{"INFO", "server"}}};
            const fleet::Outcome outcome = std::move(wiring_->fleet->exec({&call, 1}, deadline_).front());
            if (!outcome.replies) continue;
            const redis::InfoFields info = redis::parse_info(outcome.replies->front().text);
            if (const auto port = parse_port(redis::text_of(info, "tcp_port"))) node.address = {"127.0.0.1", *port};
        }
}

Result<void> Context::find_other(fleet::Found& found) {
    std::vector<fleet::Instance>& instances = found.inventory.instances;
    if (!other_.in_kubernetes()) {
        TRY_ASSIGN(const std::vector<net::HostPort> hosts, other_.addresses());
        TRY_ASSIGN(const std::vector<net::HostPort> sentinels, other_.sentinel_addresses());
        for (const std::vector<net::HostPort>* addresses : {&hosts, &sentinels}) known_hosts_.add_to_second(*addresses);
        instances.push_back(std::move(fleet::take_hosts(hosts, sentinels, "").inventory.instances.front()));
        mark_as_other(instances.back(), "");
        return {};
    }
    kube::Client& client = *wiring_->others;
    fleet::Selection selection;
    selection.ns = other_.ns.empty() ? client.config().ns : other_.ns;
    selection.instance = other_.instance;
    selection.choose = [this](const std::vector<std::string>& names) { return choose_at_terminal(output_, names); };
    selection.settle_membership = [this](fleet::Inventory& all) { wiring_->settle(all, true, globals_); };
    selection.port_forwards = false;
    Result<fleet::Found> other = fleet::find_in_kubernetes(client, selection, Deadline::after(looking_timeout));
    if (!other) {
        Error& error = other.error();
        if (error.code == ErrorCode::not_found)
            error.hint = "specify the new instance: --to-namespace NAMESPACE --to-instance NAME";
        return fail(std::move(error));
    }
    std::string place = instances.front().ns == selection.ns ? "" : selection.ns;
    if (wiring_->client && wiring_->second_client) place = client.config().context + "/" + selection.ns;
    for (fleet::Instance& instance : other->inventory.instances) {
        mark_as_other(instance, place);
        instance.pods.clear();  // they end here
        instance.helpers.clear();
        instances.push_back(std::move(instance));
    }
    return {};
}

std::vector<fleet::Outcome> Context::ask(std::span<const fleet::Call> calls) {
    const bool jumps = std::ranges::any_of(calls, [](const fleet::Call& call) { return call.node->jump.has_value(); });
    const bool first = !std::exchange(asked_, true) && !jumps;
    const Millis needed = jumps ? answer_through_jump_in : answer_in;
    const Millis at_least = std::min(needed, globals_.timeout.value_or(needed));
    return wiring_->fleet->exec(calls, first || deadline_.left() > at_least ? deadline_ : Deadline::after(at_least));
}

std::string Context::selected_namespace() const {
    if (globals_.all_namespaces) return {};
    // choose() may have selected one since the client was made.
    return globals_.ns.empty() ? wiring_->client->config().ns : globals_.ns;
}

bool Context::in_kubernetes() const {
    return wiring_ && wiring_->client;
}

std::string_view Context::route() const {
    return wiring_->dialer->route();
}

std::string Context::password_source(const fleet::Node& node) const {
    return wiring_->keyring->password_source(node);
}

void Context::explain_rejection(const fleet::Node& node, Error& error) const {
    wiring_->keyring->explain_rejection(node, error);
}

bool Context::uses_other_password(const fleet::Node& node) const {
    return wiring_->keyring->uses_other(node);
}

const fleet::SecretRef* Context::password_secret(const fleet::Node& node) const {
    return wiring_->keyring->secret_in_use(node);
}

const Secret* Context::beside_password(const fleet::Node& node, std::string_view key) const {
    return wiring_->keyring->beside_password(node, key);
}

bool Context::has_refused_a_password(const fleet::Node& node) const {
    return wiring_->keyring->was_refused_by(node);
}

const fleet::SecretRef* Context::exact_password_secret(const fleet::Node& node) const {
    return wiring_->keyring->drops_line_break(node) ? nullptr : password_secret(node);
}

namespace {

// What the observation has read is available at once, so there is nothing to wait for.
struct Nobody : net::Task {
    void advance() override {}
    net::Interest interest() const override { return {}; }
};

}  // namespace

Result<std::optional<redis::Login>> Context::login(const fleet::Node& node) {
    Nobody nobody;
    auto answer = wiring_->keyring->login(node, nobody);
    wiring_->keyring->forget(nobody);
    if (!answer) return fail(ErrorCode::unreachable, fmt::format("the password of {} was not read", node.name));
    return std::move(*answer);
}

std::optional<net::TlsOptions> Context::tls(const fleet::Node& node) {
    Nobody nobody;
    const auto answer = wiring_->keyring->tls(node, nobody);
    wiring_->keyring->forget(nobody);
    return answer && *answer ? **answer : std::nullopt;
}

std::string Context::server_certificate(const fleet::Node& node) {
    // A certificate from a flag is the client's.
    if (node.tls.cert_key.empty() || !globals_.cert.empty()) return {};
    const std::optional<net::TlsOptions> options = tls(node);
    return options ? options->cert_pem : std::string();
}

void Context::aim_at_instance(const std::string& kube_context, const std::string& ns, const std::string& instance) {
    require_same_cluster(kube_context.empty() || !globals_.context.empty() || kube_context == kube_context_);
    if (globals_.context.empty()) globals_.context = kube_context;
    if (globals_.ns.empty()) globals_.ns = ns;
    // Another namespace may have an instance of the same name.
    if (!ns.empty()) globals_.all_namespaces = false;
    if (globals_.instance.empty()) globals_.instance = instance;
}

void Context::choose(const std::string& ns, const std::string& instance) {
    globals_.system_name.clear();
    globals_.all_namespaces = false;
    globals_.ns = ns;
    globals_.instance = instance;
}

void Context::aim_at_hosts(const std::vector<net::HostPort>& hosts, const std::vector<net::HostPort>& sentinels,
                           const std::string& instance) {
    require_same_cluster(!in_kubernetes());
    // The user may have named only the first system of a migration. Names that differ from the operation's refer to the
    // same servers.
    const auto known = [&](const net::HostPort& host) { return std::ranges::find(hosts, host) != hosts.end(); };
    if (globals_.sentinels.empty() && std::ranges::all_of(globals_.hosts, known)) {
        const std::vector<net::HostPort> typed = std::exchange(globals_.hosts, {});
        for (const auto* list : {&typed, &hosts})
            for (const net::HostPort& host : *list)
                if (std::ranges::find(globals_.hosts, host) == globals_.hosts.end()) globals_.hosts.push_back(host);
    }
    if (globals_.sentinels.empty()) globals_.sentinels = sentinels;
    if (globals_.instance.empty()) globals_.instance = instance;
}

void Context::add_system(fleet::OtherSystem other) {
    // If the other system was found in a Lease after an observation, its cluster has no client yet.
    if (!two_systems_ && other.in_kubernetes() && !other.in_same_cluster()) wiring_.reset();
    other_ = std::move(other);
    two_systems_ = true;
    known_hosts_.separate_instances();
}

void Context::add_hosts(const std::vector<net::HostPort>& hosts, const std::vector<net::HostPort>& sentinels) {
    require_same_cluster(!in_kubernetes());
    globals_.system_name.clear();
    for (const net::HostPort& sentinel : sentinels) {
        if (std::ranges::find(globals_.sentinels, sentinel) != globals_.sentinels.end()) continue;
        globals_.sentinels.push_back(sentinel);
        globals_.other_system.push_back(sentinel);
    }
    for (const net::HostPort& host : hosts) {
        if (std::ranges::find(globals_.hosts, host) != globals_.hosts.end()) continue;
        globals_.hosts.push_back(host);
        globals_.other_system.push_back(host);
        globals_.typed.insert(globals_.typed.end(), {"--host", net::to_string(host)});
    }
}

void Context::add_sentinels(std::vector<net::HostPort> sentinels, const std::string& master_name) {
    globals_.sentinels = std::move(sentinels);
    if (globals_.master_name.empty()) globals_.master_name = master_name;
}

net::Loop& Context::loop() {
    return wiring_->loop;
}

fleet::Fleet& Context::fleet() {
    return *wiring_->fleet;
}

fleet::Dialer& Context::dialer() {
    return *wiring_->dialer;
}

kube::Client* Context::client() {
    return wiring_->client ? &*wiring_->client : nullptr;
}

std::unique_ptr<fleet::Pipeline> Context::pipeline(const fleet::Node& node, fleet::Waiting waiting) {
    const Deadline connect = Deadline::after(wiring_->dialer->connect_timeout(node)).earlier(waiting.end);
    return std::make_unique<fleet::Pipeline>(*wiring_->dialer, *wiring_->keyring, connection_name(), node, connect,
                                             waiting);
}

}  // namespace redisctl
