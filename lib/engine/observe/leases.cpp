#include "observe/leases.h"

#include "changes/lock/lease_lock.h"

#include <utility>

namespace redisctl::observe {

namespace {

// The Role for changes allows `get`, but not `list`.
constexpr size_t most_leases_read_by_name = 10;

}  // namespace

PendingLeases::PendingLeases(Context& context, const std::vector<const fleet::InstanceResources*>& instances)
    : context_(context) {
    kube::Client* client = context.client();
    if (client == nullptr) return;
    if (instances.size() > most_leases_read_by_name)
        listing_ = kube::list_leases(*client, context.selected_namespace(), changes::lease_selector);
    for (const fleet::InstanceResources* instance : instances) {
        const std::string name = changes::LeaseLock::lease_name(instance->name);
        if (listing_)
            instances_.emplace(instance->ns + "/" + name, instance->full_name());
        else
            readings_.emplace(instance->full_name(), kube::read_lease(*client, instance->ns, name, deadline_));
    }
}

InstanceLeases PendingLeases::await() {
    if (listing_) return await_listing();
    InstanceLeases leases;
    for (auto& [instance, reading] : readings_) {
        Result<kube::Lease> lease = kube::await(*context_.client(), reading, deadline_);
        if (lease)
            leases.emplace(instance, std::optional(std::move(*lease)));
        else if (lease.error().code == ErrorCode::not_found)
            leases.emplace(instance, std::optional<kube::Lease>());
        else
            leases.emplace(instance, fail(lease.error()));
    }
    return leases;
}

InstanceLeases PendingLeases::await_listing() {
    Result<std::vector<kube::Lease>> listed = kube::await(*context_.client(), *listing_, deadline_);
    const InstanceLease missing = listed ? InstanceLease(std::optional<kube::Lease>()) : fail(listed.error());
    InstanceLeases leases;
    for (const auto& [key, instance] : instances_) leases.emplace(instance, missing);
    if (!listed) return leases;
    for (kube::Lease& lease : *listed)
        if (const auto instance = instances_.find(lease.meta.ns + "/" + lease.meta.name); instance != instances_.end())
            leases.at(instance->second) = std::optional(std::move(lease));
    return leases;
}

}  // namespace redisctl::observe
