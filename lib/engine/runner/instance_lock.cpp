#include "runner/instance_lock.h"

#include "base/text.h"
#include "changes/lock/host_lock.h"
#include "changes/lock/lease_lock.h"
#include "changes/plan/journal.h"
#include "changes/plan/lock_note.h"
#include "kube/own_user.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

namespace redisctl::changes {

namespace {

// The locks of an instance and of the other instance of its migration; none if the user may not write Leases.
class LockSet final : public Lock {
  public:
    Result<void> check() override {
        for (const auto& lock : locks) TRY(lock->check());
        return {};
    }
    void renew_early() override {
        for (const auto& lock : locks) lock->renew_early();
    }
    // The last lock belongs to the instance on which the operation is resumed.
    void note(const std::string& plan) override {
        if (!locks.empty()) locks.back()->note(plan);
    }

    std::vector<std::unique_ptr<Lock>> locks;
};

HostLockRequest host_lock_request(Context& context, const InstanceState& state, const Plan& plan) {
    constexpr int round_trips_to_log_in = 6;
    HostLockRequest request;
    request.instance = plan.instance;
    request.connect = [&context](const fleet::Node& node) { return context.pipeline(node, {}); };
    Micros slowest(0);
    for (const NodeState& node : state.nodes) {
        const Micros round_trip = context.fleet().round_trip(node);
        // A node that has never answered would only delay the change.
        if (round_trip > Micros(0)) request.nodes.push_back(node);
        slowest = std::max(slowest, round_trip);
    }
    request.timeout += std::chrono::ceil<Millis>(round_trips_to_log_in * slowest);
    // With two masters, write the key on the one that stays master.
    std::ranges::stable_partition(request.nodes, [&](const fleet::Node& node) {
        return node.name == plan.from || node.name == plan.to || node.name == plan.master;
    });
    return request;
}

}  // namespace

Result<std::unique_ptr<Lock>> lock_instance(Context& context, const InstanceState& state, const Plan& plan,
                                            const std::string& operation, const Takeover& takeover,
                                            LockOptions options) {
    const std::string holder = holder_identity(context.environment(), operation);
    auto set = std::make_unique<LockSet>();
    // A holder whose first Lease has expired is not waited for again at the second.
    const auto expired = std::make_shared<std::string>();
    Takeover shared_takeover = takeover;
    shared_takeover.wait = [expired, wait = takeover.wait](const std::string& other) { wait(*expired = other); };
    // The other instance is locked first, so that a refusal there leaves nothing on this one's Lease.
    const auto other = std::ranges::find_if(state.nodes, &fleet::Node::of_other_system);
    if (kube::Client* client = other == state.nodes.end() ? nullptr : context.fleet().client_of(*other)) {
        TRY_ASSIGN(set->locks.emplace_back(),
                   LeaseLock::acquire(*client, other->ns, state.other_system, holder, shared_takeover));
        shared_takeover.has_ended = [ended = *expired, has_ended = takeover.has_ended](const std::string& one) {
            return one == ended || has_ended(one);
        };
    }
    if (context.client() == nullptr) {
        HostLockRequest request = host_lock_request(context, state, plan);
        request.holder = holder;
        request.with_key = options.writes_key;
        TRY_ASSIGN(set->locks.emplace_back(),
                   acquire_host_lock(context.loop(), context.environment(), std::move(request), shared_takeover));
        return set;
    }
    // Answered while the Lease is read and written.
    kube::OwnUser user(*context.client(), Deadline::after(Millis(5'000)));
    auto lease = LeaseLock::acquire(*context.client(), plan.ns, plan.instance, holder, shared_takeover);
    if (!lease && (!options.is_optional || lease.error().code != ErrorCode::forbidden)) return fail(lease.error());
    if (lease) {
        (*lease)->record_user(user.name());
        set->locks.push_back(std::move(*lease));
        return set;
    }
    const std::string message = fmt::format("{} is not locked, so concurrent changes are possible: {}",
                                            plan.full_name(), lease.error().message);
    context.messages().warn({ErrorCode::forbidden, message, "", "", "NOT_LOCKED"});
    return set;
}

Takeover takeover_for(Context& context, std::set<std::string> holders, std::string operation) {
    Takeover takeover;
    takeover.has_ended = [&context, holders = std::move(holders),
                          operation = std::move(operation)](const std::string& holder) {
        return holders.contains(holder) || (!operation.empty() && operation_of_holder(holder) == operation) ||
               has_ended_harmlessly(context.environment(), holder);
    };
    takeover.wait = [&context](const std::string& holder) {
        context.messages().note(
            fmt::format("{} holds the lock; waiting up to {} s to see whether that process is still running",
                        printable(holder), lock_lifetime.count() / 1000));
    };
    return takeover;
}

Result<void> remove_lock_note(Context& context, const Plan& plan, const std::string& operation,
                              const std::set<std::string>& holders) {
    constexpr Millis timeout{5'000};
    const auto is_of_operation = [&](const std::string& text) {
        const std::optional<LockNote> note = find_lock_note(text);
        return note && note->operation == operation;
    };
    kube::Client& client = *context.client();
    TRY_ASSIGN(const LockHolder found, LeaseLock::peek(client, plan.ns, plan.instance, Deadline::after(timeout)));
    if (!is_of_operation(found.note)) return {};
    const std::string holder = holder_identity(context.environment(), operation);
    TRY_ASSIGN(const auto lock,
               LeaseLock::acquire(client, plan.ns, plan.instance, holder, takeover_for(context, holders, "")));
    if (is_of_operation(lock->noted())) lock->note("");
    return {};
}

}  // namespace redisctl::changes
