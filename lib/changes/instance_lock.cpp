#include "changes/instance_lock.h"

#include "locks/lease_lock.h"
#include "redis/value.h"

#include <nlohmann/json.hpp>

#include <utility>

namespace redisctl::failover {

namespace {

constexpr Millis lock_answered_in{1'000};

// What the master among these says; nullopt: none of them is one.
std::optional<std::string> on_master_of(InstanceClient& world, const std::vector<std::string>& nodes,
                                        const std::vector<std::string>& command) {
    std::vector<Ask> asks;
    for (const std::string& node : nodes)
        if (!node.empty()) asks.push_back({node, {{"ROLE"}}});
    const std::vector<Answer> roles = world.ask(asks, Deadline::after(lock_answered_in));
    for (size_t i = 0; i < roles.size(); i++) {
        if (!roles[i] || roles[i]->front().elements.empty() || roles[i]->front().elements[0].text != "master") continue;
        const Ask ask{asks[i].node, {command}};
        const std::vector<Answer> answers = world.ask(std::span(&ask, 1), Deadline::after(lock_answered_in));
        // The text of an error, such as LOADING, names no holder.
        if (answers[0]) return answers[0]->front().is_error() ? std::string() : answers[0]->front().text;
    }
    return std::nullopt;
}

// To whoever is master now: the old one before the switch, the new one behind it. The others are asked only where it is
// neither, as a dead one of them would hold up the switch.
std::optional<std::string> on_master(InstanceClient& world, const Plan& plan, const std::vector<std::string>& command) {
    std::optional<std::string> said = on_master_of(world, {plan.from, plan.to, plan.master}, command);
    return said ? said : on_master_of(world, plan.others, command);
}

class BothLocks final : public Lock {
  public:
    BothLocks(std::unique_ptr<Lock> first, std::unique_ptr<Lock> second)
        : first_(std::move(first)), second_(std::move(second)) {}

    Result<void> keep(Millis at_least) override {
        TRY(first_->keep(at_least));
        return second_->keep(at_least);
    }
    // The operation is the first system's: there it is resumed.
    void note(const std::string& essence) override { first_->note(essence); }
    void release() override {
        second_->release();
        first_->release();
    }

  private:
    std::unique_ptr<Lock> first_, second_;
};

}  // namespace

std::unique_ptr<Lock> both_locks(std::unique_ptr<Lock> first, std::unique_ptr<Lock> second) {
    return std::make_unique<BothLocks>(std::move(first), std::move(second));
}

std::string essence_of(const Plan& plan, const std::string& operation) {
    nlohmann::ordered_json whole = to_json(plan);
    whole.erase("instead");  // an annotation holds 256 KiB
    return nlohmann::ordered_json{{"operation", operation}, {"plan", std::move(whole)}}.dump();
}

Result<std::optional<Noted>> read_essence(const std::string& essence) {
    const auto note = nlohmann::ordered_json::parse(essence, nullptr, false);
    if (!note.is_object() || !note.contains("plan") || !note.contains("operation") || !note["operation"].is_string())
        return std::nullopt;
    TRY_ASSIGN(Plan plan, plan_from_json(note["plan"]));
    return Noted{note["operation"], std::move(plan)};
}

Result<std::unique_ptr<Lock>> lock_instance(InstanceClient& world, const Environment& environment, kube::Client* client,
                                            const Plan& plan, const std::string& operation, const Takeover& takeover) {
    const std::string holder = holder_identity(environment, operation);
    if (client) {
        TRY_ASSIGN(std::unique_ptr<LeaseLock> lease,
                   LeaseLock::acquire(*client, plan.ns, plan.instance, holder, takeover));
        lease->note(essence_of(plan, operation));
        return std::unique_ptr<Lock>(std::move(lease));
    }
    const auto ask = [&world, plan](const std::vector<std::string>& command) {
        return on_master(world, plan, command);
    };
    return HostLock::acquire(environment, plan.instance, holder, takeover, ask);
}

}  // namespace redisctl::failover
