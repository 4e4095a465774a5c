#include "backup_store/identity.h"

#include "base/text.h"
#include "session/identity.h"

#include <algorithm>
#include <array>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <unistd.h>

namespace redisctl::backup {

namespace {

// "sentinel:ADDRESS NAME". Earlier versions take any common entry for the same instance, so the master's name, which
// many instances share, has no entry of its own.
constexpr std::string_view sentinel_entry = "sentinel:";

struct SentinelEntry {
    std::string address;
    std::string master_name;  // empty if unknown
};

std::vector<SentinelEntry> sentinels_in(const Manifest& manifest) {
    std::vector<SentinelEntry> sentinels;
    for (const std::string& entry : manifest.identity) {
        if (!entry.starts_with(sentinel_entry)) continue;
        const std::string text = entry.substr(sentinel_entry.size());
        const size_t space = text.find(' ');
        sentinels.push_back({text.substr(0, space), space == std::string::npos ? "" : text.substr(space + 1)});
    }
    return sentinels;
}

// A loopback address is another server on each machine, and machines may share a bucket.
std::string qualified_address(const std::string& address) {
    if (!address.starts_with("127.") && !address.starts_with("localhost:") && !address.starts_with("[::1]:"))
        return address;
    std::array<char, 256> machine{};
    ::gethostname(machine.data(), machine.size() - 1);
    return address + "@" + valid_utf8(machine.data());
}

// Older manifests of plain hosts have addresses as the names of their nodes.
std::set<std::string> identity_in(const Manifest& manifest) {
    if (!manifest.identity.empty() || !manifest.ns.empty()) return manifest.identity;
    std::set<std::string> addresses;
    if (!manifest.node.empty()) addresses.insert(qualified_address(manifest.node));
    for (const Part& part : manifest.parts)
        if (part.kind != aof_kind) addresses.insert(qualified_address(part.name));
    return addresses;
}

// Stricter than changes::server_key(): 127.0.0.2 can be another server than 127.0.0.1, and a deletion is final.
std::string comparable_address(std::string_view address) {
    if (address.starts_with("localhost:")) return "127.0.0.1" + lower(address.substr(address.find(':')));
    return lower(address);
}

changes::SystemId system_in(const Manifest& manifest) {
    changes::SystemId id{manifest.context, manifest.ns, manifest.instance, {}};
    if (!manifest.run_id.empty()) id.run_ids = {manifest.run_id};
    for (const std::string& entry : identity_in(manifest)) {
        if (!manifest.ns.empty())
            id.identity.push_back(entry);
        else if (!entry.starts_with(sentinel_entry))
            id.servers.insert(comparable_address(entry));
    }
    for (const SentinelEntry& sentinel : sentinels_in(manifest)) {
        id.sentinels.insert(comparable_address(sentinel.address));
        if (!sentinel.master_name.empty()) id.master_name = sentinel.master_name;
    }
    for (const std::string& sentinel : id.sentinels) id.servers.erase(sentinel);
    return id;
}

// Without a master name, an instance on plain hosts is named after the first address that the user typed.
bool is_named_by_address(const changes::SystemId& id) {
    const std::string name = comparable_address(id.instance);
    const auto is_name = [&](const std::string& address) { return address == name || address.starts_with(name + "@"); };
    return std::ranges::any_of(id.servers, is_name) || std::ranges::any_of(id.sentinels, is_name);
}

}  // namespace

Manifest manifest_for(const Context& context, const InstanceState& state) {
    Manifest manifest;
    manifest.time = rfc3339_now();
    manifest.context = context.kube_context();
    manifest.ns = state.ns;
    manifest.instance = state.name;
    manifest.identity = object_uids(state);
    for (const ProcessState* node : state.processes())
        if (node->pod.empty()) manifest.identity.insert(qualified_address(node->address_text()));
    for (const SentinelState& sentinel : state.sentinels) {
        if (!sentinel.pod.empty()) continue;
        std::string entry = std::string(sentinel_entry) + qualified_address(net::to_string(sentinel.address));
        if (sentinel.master) entry += " " + valid_utf8(sentinel.master->name);
        manifest.identity.insert(std::move(entry));
    }
    return manifest;
}

bool is_of_earlier_installation(const Manifest& backup, const Context& context, const InstanceState& state) {
    if (state.ns.empty() || backup.ns != state.ns || backup.instance != state.name) return false;
    if (backup.context == context.kube_context()) return true;
    // A pod does not know the name of its cluster's context.
    const bool context_is_unknown = backup.context == "in-cluster" || context.kube_context() == "in-cluster";
    const auto is_newer = [&](const kube::Pod* pod) {
        return parse_rfc3339(pod->created) >= parse_rfc3339(backup.time);
    };
    return context_is_unknown && std::ranges::all_of(state.pods, is_newer);
}

Origin compare_origin(const Manifest& a, const Manifest& b) {
    const changes::SystemId of_a = system_in(a);
    const changes::SystemId of_b = system_in(b);
    if (!changes::same_system(of_a, of_b)) return Origin::other;
    const bool same_process = !a.run_id.empty() && a.run_id == b.run_id;
    if (a.instance == b.instance) {
        const bool lacks_identity = identity_in(a).empty() || identity_in(b).empty();
        if (same_process || !lacks_identity) return Origin::same;
        return a.context == b.context ? Origin::unknown : Origin::other;
    }
    if (!is_named_by_address(of_a) && !is_named_by_address(of_b)) return Origin::other;

    // One server in common is not enough under another name: a replica may have become an instance of its own.
    const bool same_history = !a.replid.empty() && a.replid == b.replid;
    const bool same_servers = !of_a.servers.empty() && of_a.servers == of_b.servers;
    const bool are_standalone = of_a.servers.size() == 1 && of_b.servers.size() == 1;
    if (same_history || (same_process && (same_servers || are_standalone))) return Origin::same;
    return same_servers ? Origin::unknown : Origin::other;
}

}  // namespace redisctl::backup
