// Everything that a command gets from outside: what the user asked for, where output goes, and the fleet, made when
// first needed.
#pragma once

#include "base/environment.h"
#include "base/result.h"
#include "base/time.h"
#include "fleet/finder.h"
#include "fleet/fleet.h"
#include "fleet/known_hosts.h"
#include "fleet/other_system.h"
#include "fleet/pipeline.h"
#include "kube/login/config.h"
#include "model/join.h"
#include "output/messages.h"
#include "session/globals.h"

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl {

namespace output {
class Output;
}

// What the shared flags say about the kubeconfig.
kube::ConfigFlags config_flags(const Globals& globals);

class Context {
  public:
    Context(std::string_view command, Globals globals, output::Output& output, const Environment& environment);
    // Another target beside this one.
    Context(std::string_view command, Globals globals, const Context& beside);
    ~Context();

    const Globals& globals() const { return globals_; }
    output::Output& output() { return output_; }  // the answer: for commands, what works for them returns values
    output::Messages& messages();                 // what happens meanwhile, and how far it is
    const Environment& environment() const { return environment_; }

    // The target as instances. Reads the kubeconfig and lists, or takes the hosts; passwords given by flags are read
    // here. Errors: usage (no kubeconfig, unreadable password file), not_found, forbidden, unreachable, timeout,
    // interrupted. Again: by the same client and over the connections that are there, with --timeout from now.
    enum class Services { listed, left_out };
    enum class WithoutPods : uint8_t { included, left_out };  // instances that only a StatefulSet shows
    Result<fleet::Found> find(Services services = Services::left_out, WithoutPods without_pods = WithoutPods::left_out);

    // For the next find(): the target of an operation that is resumed. Flags that the user typed take precedence.
    // The cluster cannot change after the first find(); an attempt is an internal error.
    void aim_at_instance(const std::string& kube_context, const std::string& ns, const std::string& instance);
    void aim_at_hosts(const std::vector<net::HostPort>& hosts, const std::vector<net::HostPort>& sentinels,
                      const std::string& instance);

    // For the next find(): these are a part of the target too, also for whoever goes on with the operation.
    void add_hosts(const std::vector<net::HostPort>& hosts, const std::vector<net::HostPort>& sentinels);

    // For the next find(): how long silent nodes are waited for, unless --timeout says it.
    void answer_within(Millis timeout) { globals_.timeout = globals_.timeout.value_or(timeout); }

    // How observe::roles() makes one instance of the target and a second system. cli/run sets it.
    using JoinSystems = Result<void> (*)(const Context&, std::vector<fleet::Instance>&, std::vector<model::Answers>&);
    JoinSystems join_systems = nullptr;

    // Whether observe::roles() also asks for the slow log and the latency events, in the same round trip.
    bool reads_stalls = false;
    // Whether the nodes' addresses must stay valid when the master moves (observe/members/own_address.h).
    bool needs_own_addresses = false;
    // Added to the instance even if no server lists them, such as the nodes of a resumed plan.
    std::vector<net::HostPort> remembered_hosts;
    // For the next find(): see fleet::Selection::pod_scope.
    std::string pod_scope;

    // For the next find(): a second system, which observe::roles() joins with the target.
    // Nothing is given in it where both are plain hosts (add_hosts).
    void add_system(fleet::OtherSystem other);
    bool has_two_systems() const { return two_systems_; }
    const fleet::OtherSystem& other_system() const { return other_; }

    // Whoever learns where an address comes from records it here, before that address is asked.
    fleet::KnownHosts& known_hosts() { return known_hosts_; }

    // For the next find(): this one of several, whatever was typed.
    void choose(const std::string& ns, const std::string& instance);

    // Of plain hosts: Sentinels that nobody named; for the next find().
    void add_sentinels(std::vector<net::HostPort> sentinels, const std::string& master_name);

    // From now on, connections stay open and are called redisctl:<operation>. Those of another name are closed.
    void begin_operation(const std::string& operation);

    // From now on: see fleet::Fleet::track_changes.
    void track_changes();
    // What CLIENT LIST shows for this command's connections.
    std::string connection_name() const;

    // For the next find(), by a command that looks again and again until then: no look goes on for longer, and none
    // takes more than a single one may.
    void look_until(std::optional<Deadline> end) { end_ = end; }

    // Asks over the fleet; after find(). The deadline is --timeout from the start of the command. Whoever is asked
    // later has 2 s at least, or all of a shorter --timeout: the time that silent ones used up is not taken from them.
    std::vector<fleet::Outcome> ask(std::span<const fleet::Call> calls);

    // Reads the passwords and certificates again if outdated ones can explain one of these outcomes. Returns whether
    // they have changed. Every observation calls it, so no command has to.
    bool renew_credentials(std::span<const fleet::Outcome> outcomes);

    // After find(): the kubeconfig's context (empty without Kubernetes), how nodes are reached, and where a node's
    // password comes from.
    const std::string& kube_context() const { return kube_context_; }
    bool in_kubernetes() const;
    // In Kubernetes; empty with -A.
    std::string selected_namespace() const;
    std::string_view route() const;
    std::string password_source(const fleet::Node& node) const;
    // The Secret and key that its password was read from; nullptr: none.
    const fleet::SecretRef* password_secret(const fleet::Node& node) const;
    // The same, but only if another pod can take its value as the password: it has no extra line break.
    const fleet::SecretRef* exact_password_secret(const fleet::Node& node) const;
    // The value of another key of that Secret; nullptr: none.
    const Secret* beside_password(const fleet::Node& node, std::string_view key) const;
    bool has_refused_a_password(const fleet::Node& node) const;
    // See fleet::Keyring::explain_rejection.
    void explain_rejection(const fleet::Node& node, Error& error) const;
    // It refused the first password, and accepted that of --to-password-file.
    bool uses_other_password(const fleet::Node& node) const;
    // What --password-stdin read; empty without it.
    const Secret& stdin_password() const { return from_stdin_; }
    // The login that the observation used for the node; nullopt if none. Errors: its Secret was not read.
    Result<std::optional<redis::Login>> login(const fleet::Node& node);

    // The TLS options that the observation used for the node; nullopt without TLS.
    std::optional<net::TlsOptions> tls(const fleet::Node& node);

    // The certificate that its pod shows, in PEM form; empty where it was not read.
    std::string server_certificate(const fleet::Node& node);

    // Has find() come as far as to ask? Its error is one of the configuration otherwise, and loop() is not there.
    bool wired() const { return wiring_ != nullptr; }

    // For changes, after find(); client() is nullptr without Kubernetes.
    net::Loop& loop();
    fleet::Fleet& fleet();
    fleet::Dialer& dialer();
    kube::Client* client();
    // A connection of its own; the node lives as long as it.
    std::unique_ptr<fleet::Pipeline> pipeline(const fleet::Node& node, fleet::Waiting waiting);

  private:
    struct Wiring;

    Result<void> wire();
    void require_same_cluster(bool is_same) const;
    bool renew_kubeconfig();
    void read_tcp_addresses(fleet::Instance& instance);
    Result<void> find_other(fleet::Found& found);

    std::string command_, operation_;
    Globals globals_;
    output::Output& output_;
    const Environment& environment_;
    Deadline deadline_;
    bool asked_ = false;  // since find()
    std::string kube_context_;
    fleet::OtherSystem other_;
    fleet::KnownHosts known_hosts_;
    bool two_systems_ = false, tracks_changes_ = false;
    Secret from_stdin_;
    std::unique_ptr<Wiring> wiring_;
    std::optional<Deadline> end_;
};

}  // namespace redisctl
