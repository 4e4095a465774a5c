#include "observe/leases.h"

#include "changes/lock/lease_lock.h"
#include "observe/guard_presence.h"

#include <utility>

namespace redisctl::observe {

namespace {

// The Role for changes allows `get`, but not `list`.
constexpr size_t most_leases_read_by_name = 10;

}  // namespace

PendingLeases::PendingLeases(Context& context, const std::vector<const fleet::InstanceResources*>& instances,
                             bool with_guards)
    : context_(context) {
    kube::Client* client = context.client();
    if (client == nullptr) return;
    using changes::LeaseLock;
    for (const fleet::InstanceResources* instance : instances) {
        const std::string name = instance->full_name();
        wanted_.push_back({name, false, instance->ns, LeaseLock::lease_name(instance->name)});
        if (with_guards)
            wanted_.push_back({name, true, instance->ns, LeaseLock::lease_name(guard_lock_name(instance->name))});
    }
    if (instances.size() > most_leases_read_by_name) {
        listing_ = kube::list_leases(*client, context.selected_namespace(), changes::lease_selector);
        return;
    }
    for (Wanted& lease : wanted_) lease.reading = kube::read_lease(*client, lease.ns, lease.name, deadline_);
}

PendingLeases::Leases PendingLeases::await() {
    Leases leases;
    if (listing_) {
        await_listing(leases);
        return leases;
    }
    for (Wanted& wanted : wanted_) {
        Result<kube::Lease> lease = kube::await(*context_.client(), *wanted.reading, deadline_);
        if (lease)
            add(leases, wanted, std::optional(std::move(*lease)));
        else if (lease.error().code == ErrorCode::not_found)
            add(leases, wanted, std::optional<kube::Lease>());
        else
            add(leases, wanted, fail(lease.error()));
    }
    return leases;
}

void PendingLeases::await_listing(Leases& leases) {
    const Result<std::vector<kube::Lease>> listed = kube::await(*context_.client(), *listing_, deadline_);
    std::map<std::string, const kube::Lease*> by_name;
    if (listed)
        for (const kube::Lease& lease : *listed) by_name.emplace(lease.meta.ns + "/" + lease.meta.name, &lease);
    for (const Wanted& wanted : wanted_) {
        const auto lease = by_name.find(wanted.ns + "/" + wanted.name);
        if (listed)
            add(leases, wanted, lease == by_name.end() ? std::nullopt : std::optional(*lease->second));
        else
            add(leases, wanted, fail(listed.error()));
    }
}

void PendingLeases::add(Leases& leases, const Wanted& wanted, InstanceLease lease) const {
    if (!wanted.is_of_guard)
        leases.locks.emplace(wanted.instance, std::move(lease));
    else if (lease)
        leases.guards.emplace(wanted.instance, guard_lease_of(*lease, asked_at_));
    else
        leases.guards.emplace(wanted.instance, fail(lease.error()));
}

}  // namespace redisctl::observe
