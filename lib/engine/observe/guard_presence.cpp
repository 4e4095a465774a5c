#include "observe/guard_presence.h"

#include "base/text.h"
#include "observe/guard_record_format.h"

#include <chrono>
#include <optional>

namespace redisctl::observe {

model::GuardLease guard_lease_of(const std::optional<kube::Lease>& found, model::WallTime asked_at) {
    if (!found) return {};
    const changes::LockHolder lock = changes::LeaseLock::holder_of(*found, guard_lease_terms);
    const model::WallTime renewed_at(std::chrono::seconds(parse_rfc3339(found->renewed).value_or(0)));
    const bool was_valid = std::chrono::abs(asked_at - renewed_at) < guard_lease_terms.lifetime;
    if (found->holder.empty() || (lock.holder.empty() && !was_valid))
        return {false,           std::nullopt, renewed_at, parse_guard_record(lock.note), !found->holder.empty(),
                found->meta.name};
    model::GuardLease lease{true, parse_guard_record(lock.note), renewed_at};
    if (lease.record && lease.record->holder != found->holder) lease.record.reset();
    return lease;
}

Result<model::GuardLease> guard_lease_in(const Result<kube::Lease>& answer, model::WallTime asked_at) {
    if (answer) return guard_lease_of(*answer, asked_at);
    if (answer.error().code == ErrorCode::not_found) return model::GuardLease();
    return fail(answer.error());
}

Result<model::GuardLease> read_guard_lease(kube::Client& client, const fleet::InstanceResources& instance) {
    constexpr Millis timeout{8'000};
    TRY_ASSIGN(const std::optional<kube::Lease> found,
               changes::LeaseLock::read_confirmed(client, instance.ns, guard_lock_name(instance.name),
                                                  Deadline::after(timeout), guard_lease_terms));
    return guard_lease_of(found, model::wall_clock_now());
}

std::string guard_lock_name(const std::string& instance) {
    return "guard-" + instance;
}

std::string guard_budget_name(const std::string& instance) {
    return changes::LeaseLock::lease_name(guard_lock_name(instance));
}

}  // namespace redisctl::observe
