#include "observe/guard_presence.h"

#include "observe/guard_record_format.h"

namespace redisctl::observe {

Result<model::GuardLease> read_guard_lease(kube::Client& client, const fleet::InstanceResources& instance) {
    constexpr Millis timeout{5'000};
    TRY_ASSIGN(const changes::LockHolder lock,
               changes::LeaseLock::peek(client, instance.ns, guard_lock_name(instance.name), Deadline::after(timeout),
                                        guard_lease_terms));
    if (lock.holder.empty()) return model::GuardLease{};
    model::GuardLease lease{true, parse_guard_record(lock.note)};
    if (lease.record && lease.record->holder != lock.holder) lease.record.reset();
    return lease;
}

std::string guard_lock_name(const std::string& instance) {
    return "guard-" + instance;
}

std::string guard_budget_name(const std::string& instance) {
    return changes::LeaseLock::lease_name(guard_lock_name(instance));
}

}  // namespace redisctl::observe
