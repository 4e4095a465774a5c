#include "backup/identity.h"

#include "base/text.h"
#include "session/identity.h"

#include <algorithm>
#include <array>
#include <set>
#include <string>

#include <unistd.h>

namespace redisctl::backup {

namespace {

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

}  // namespace

Manifest manifest_for(const Context& context, const fleet::Instance& instance) {
    Manifest manifest;
    manifest.time = rfc3339_now();
    manifest.context = context.kube_context();
    manifest.ns = instance.ns;
    manifest.instance = instance.name;
    manifest.identity = object_uids(instance);
    for (const auto* nodes : {&instance.nodes, &instance.sentinels})
        for (const fleet::Node& node : *nodes)
            if (node.pod.empty()) manifest.identity.insert(qualified_address(net::to_string(node.address)));
    return manifest;
}

bool is_of_earlier_installation(const Manifest& backup, const Context& context, const fleet::Instance& instance) {
    if (instance.ns.empty() || backup.ns != instance.ns || backup.instance != instance.name) return false;
    if (backup.context == context.kube_context()) return true;
    // A pod does not know the name of its cluster's context.
    const bool context_is_unknown = backup.context == "in-cluster" || context.kube_context() == "in-cluster";
    const auto is_newer = [&](const kube::Pod* pod) {
        return parse_rfc3339(pod->created) >= parse_rfc3339(backup.time);
    };
    return context_is_unknown && std::ranges::all_of(instance.pods, is_newer);
}

Origin compare_origin(const Manifest& a, const Manifest& b) {
    if (a.ns != b.ns || a.instance != b.instance) return Origin::other;
    if (!a.run_id.empty() && a.run_id == b.run_id) return Origin::same;
    const std::set<std::string> of_a = identity_in(a), of_b = identity_in(b);
    if (of_a.empty() || of_b.empty()) return a.context == b.context ? Origin::unknown : Origin::other;
    return std::ranges::find_first_of(of_a, of_b) == of_a.end() ? Origin::other : Origin::same;
}

}  // namespace redisctl::backup
