// The flags that every command shares, parsed and checked: what to look at, how to get there, how to answer. cli/ fills
// it.
#pragma once

#include "base/secret.h"
#include "base/time.h"
#include "fleet/dialer.h"
#include "net/endpoint.h"

#include <optional>
#include <string>
#include <vector>

namespace redisctl {

// --password-file, --password-env, --password-stdin and --password-secret, or the --sentinel-… ones; at most one.
struct PasswordFlags {
    std::string user;  // --user, --sentinel-user
    std::string file;
    bool from_stdin = false;
    std::string secret;  // NAME:KEY
    // --to-user and --to-password-file, for the second instance of a migration, or a node with another password.
    std::string to_user = {}, to_file = {};
    std::string variable = {};  // --password-env
    bool given() const { return !file.empty() || !variable.empty() || from_stdin || !secret.empty(); }
};

// The flags that every changing command has.
struct ChangeFlags {
    bool dry_run = false, yes = false, step = false;
    std::string confirm;  // the instance's name
};

// A target that was typed as an argument, for a command that is left to choose the master.
struct InstanceArgument {
    std::string name;
    std::string master_flag;  // the flag that would have made the choice: --promote or --keep
};

struct Globals {
    ChangeFlags change;

    // Kubernetes, spelt as kubectl does.
    std::string ns, context, kubeconfig, as, selector, tls_server_name;
    std::vector<std::string> as_groups;
    bool all_namespaces = false, insecure_skip_tls_verify = false;
    Millis request_timeout{10'000};  // zero: none

    // The target.
    std::string instance, master_name, system;
    bool selects_by_master_name = false;  // the user means that master, whatever config.yaml selects
    InstanceArgument instance_argument;
    bool part_of_name = false;  // a part of the instance's name is enough where only one has it: nothing is changed
    std::vector<std::string> nodes;
    std::vector<std::string> named_nodes;  // those, and the nodes in the command's own flags and arguments
    std::vector<net::HostPort> hosts, sentinels;
    std::vector<net::HostPort> other_system;     // those of them that Context::add_hosts() added
    std::vector<net::HostPort> named_addresses;  // those that the user gave, not a server or a journal
    fleet::Via via = fleet::Via::automatic;
    bool without_kubernetes() const { return !hosts.empty() || !sentinels.empty(); }

    // The way in.
    PasswordFlags redis, sentinel;
    bool tls = false, insecure = false;
    std::string cacert, cert, key, sni;
    bool uses_tls() const { return tls || insecure || !cacert.empty() || !cert.empty() || !sni.empty(); }
    bool withholds_environment = false;  // from a named system that only -A has selected
    std::optional<Millis> timeout;       // --timeout; without it 10 s for looking

    // The flags above as they were typed, for another run that is to go the same way. No password is ever among them.
    std::vector<std::string> typed;
    std::vector<std::string> own_typed;  // the flags and arguments that are the command's own

    // The system of config.yaml that the target came from, and the flags that it supplied. Hints use the name instead.
    std::string system_name, config_file;
    std::vector<std::string> system_flags;
    std::vector<std::string> known_systems;  // all names in config.yaml

    // The answer; -o, --color, -q and -v are in output::Settings.
    bool fail_on_warning = false;
    std::vector<std::string> ignored;  // codes of findings
};

}  // namespace redisctl
