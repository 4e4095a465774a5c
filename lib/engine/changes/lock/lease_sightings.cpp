#include "changes/lock/lease_sightings.h"

#include <map>
#include <string>

namespace redisctl::changes {

LeaseSighting record_sighting(const kube::Lease& lease) {
    struct Entry {
        std::string holder, renewed;
        LeaseSighting sighting;
    };
    // A guard's polls and its repairs read the Lease through different objects.
    static std::map<std::string, Entry> entries;
    const auto [found, is_new] = entries.try_emplace(lease.meta.ns + "/" + lease.meta.name + "/" + lease.meta.uid);
    Entry& entry = found->second;
    const bool has_same_holder = !is_new && entry.holder == lease.holder;
    if (!has_same_holder || entry.renewed != lease.renewed)
        entry = {lease.holder, lease.renewed, {SteadyClock::now(), has_same_holder}};
    return entry.sighting;
}

}  // namespace redisctl::changes
