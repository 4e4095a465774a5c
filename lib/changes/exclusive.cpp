#include "changes/exclusive.h"

#include "base/interrupt.h"
#include "base/text.h"
#include "changes/instance_lock.h"
#include "changes/unfinished.h"
#include "operations/journal.h"

#include <fmt/core.h>

#include <utility>

namespace redisctl {

failover::Plan head_of(const Context& context, const topology::Picture& picture, const std::string& command) {
    failover::Plan plan;
    plan.command = command;
    plan.instance = picture.name;
    plan.ns = picture.ns;
    plan.context = context.kube_context();
    plan.system = picture.system;
    for (const topology::NodePicture& node : picture.nodes) {
        const bool master = node.view && node.view->role == redis::Role::master;
        if (master && plan.master.empty()) plan.master = node.name;
        plan.others.push_back(node.name);
    }
    return plan;
}

Result<Exclusive> Exclusive::take(Context& context, const fleet::Instance& instance, const failover::Plan& plan,
                                  const std::string& operation, const std::set<std::string>& dead) {
    TRY(none_unfinished(context.environment(), plan));
    Exclusive held(
        std::make_unique<failover::LiveInstanceClient>(context.loop(), context.fleet(), instance, context.client()));
    failover::Takeover takeover = takeover_of_dead(context);
    takeover.dead.insert(dead.begin(), dead.end());
    TRY_ASSIGN(held.lock_, failover::lock_instance(*held.world_, context.environment(), context.client(), plan,
                                                   operation, takeover));
    // It has borrowed nothing: killed, it is in nobody's way when its lock has run out.
    held.lock_->note("");
    return held;
}

Result<Exclusive> Exclusive::take(Context& context, const Look& seen, const std::string& command) {
    const topology::Picture& picture = seen.pictures.front();
    Result<Exclusive> held = take(context, seen.found.inventory.instances.front(), head_of(context, picture, command),
                                  failover::new_operation());
    if (held || (held.error().code != ErrorCode::forbidden && held.error().reason != "JOURNAL")) return held;
    context.messages().note(fmt::format("{} is not locked, so others can change it at the same time: {}",
                                        picture.full_name(), printable(held.error().message)));
    return Exclusive(nullptr);
}

Exclusive::~Exclusive() {
    const interrupt::Patience patience(3);
    lock_.reset();
}

}  // namespace redisctl
