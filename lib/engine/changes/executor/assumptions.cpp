#include "changes/executor/assumptions.h"

#include <algorithm>
#include <concepts>

namespace redisctl::changes {

namespace {

template <class T, class... Actions>
concept AnyAction = (std::same_as<T, Actions> || ...);

bool sends_command(const Send& send, std::string_view name) {
    return std::ranges::any_of(send.to, [&](const Send::To& to) {
        return std::ranges::any_of(to.commands, [&](const Words& words) { return words.front() == name; });
    });
}

// There is no default case, so a new action does not compile until it is listed here.
struct AssumptionTable {
    Assumptions operator()(
        const AnyAction<Wait, CatchUp, AwaitEndpoints, AwaitFullSync, WatchLogins, SaveDivergentWrites> auto&) const {
        return {RoleAssumption::none, false};
    }

    Assumptions operator()(const AnyAction<HandOver, TakeBack, Promote, SentinelFailover, NotifySentinels,
                                           SentinelsAgree, DeletePod, ReplacePod> auto&) const {
        return {RoleAssumption::confirmed, false};
    }

    Assumptions operator()(
        const AnyAction<PatchSelector, PatchLabel, Annotate, WriteProbe, ServiceProbe, CloseClients, Monitor,
                        PatchScripts, SetIsolation, SetPartition, RecordPromotion> auto&) const {
        return {RoleAssumption::not_superseded, false};
    }

    Assumptions operator()(const AnyAction<LogInAs, CopyReplicationLogin, KeepPassword, SendPassword, CopyKeys,
                                           CopyUsers, SetBootstrapNode> auto&) const {
        return {RoleAssumption::not_superseded, true};
    }

    Assumptions operator()(const Send& send) const {
        const bool changes_roles = sends_command(send, "REPLICAOF");
        return {changes_roles ? RoleAssumption::confirmed : RoleAssumption::not_superseded, sends_command(send, "ACL")};
    }
};

}  // namespace

Assumptions assumptions_of(const Action& action) {
    return std::visit(AssumptionTable(), action);
}

}  // namespace redisctl::changes
