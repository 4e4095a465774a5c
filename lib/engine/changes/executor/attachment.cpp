#include "changes/executor/attachment.h"

#include "changes/executor/conditions.h"
#include "changes/executor/replication_login.h"
#include "changes/executor/supersession.h"
#include "changes/plan/steps.h"
#include "model/replication.h"
#include "redis/reply_error.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

namespace redisctl::changes {

namespace {

constexpr Millis attach_request_timeout{2'000}, attach_link_timeout{3'000};
constexpr Millis attach_poll_interval{20}, service_retry_interval{1'000};

Result<void> send_attachment(InstanceClient& client, const std::string& node, const net::HostPort& address,
                             const std::vector<Words>& with) {
    Ask ask{node, {replicaof(address.host, address.port)}};
    if (!with.empty()) {
        ask.requests.insert(ask.requests.begin(), Words{"MULTI"});
        ask.requests.insert(ask.requests.end(), with.begin(), with.end());
        ask.requests.push_back({"EXEC"});
    }
    TRY_ASSIGN(const std::vector<redis::Value> replies, client.ask_one(ask, attach_request_timeout));
    for (const redis::Value& reply : replies) {
        if (reply.is_error()) return fail(redis::reply_error(reply, "REPLICAOF"));
        // Redis before 6.2 has no CLIENT UNPAUSE.
        for (const redis::Value& inner : reply.elements)
            if (inner.is_error() && inner.text.find("CLIENT") == std::string::npos)
                return fail(redis::reply_error(inner, "REPLICAOF"));
    }
    return {};
}

// The replication ID is not enough: a replica of another replica has it too.
LinkState read_link_state(InstanceClient& client, const Plan& plan, const std::string& node) {
    const std::vector<std::string> pair{node, plan.to};
    const NodeViews views = look_at(client, pair, Deadline::after(attach_request_timeout));
    const Result<redis::NodeView>& own = views.at(node);
    const Result<redis::NodeView>& master = views.at(plan.to);
    if (!own || !master) return LinkState::down;
    const std::vector<Condition> listed{ListedBy{node, plan.to}};
    const Truth is_listed = all_hold(client, plan, listed, Deadline::after(attach_request_timeout)).truth;
    const bool is_transferring = own->is_resyncing;
    const bool is_fed = is_transferring || own->link_up == true;
    if (is_listed == Truth::no && is_fed) return LinkState::other_source;
    if (is_listed != Truth::yes) return LinkState::down;
    if (own->link_up == true) return own->replid == master->replid ? LinkState::in_sync : LinkState::other_source;
    // The master can delay the transfer by repl-diskless-sync-delay.
    return is_transferring || model::has_waiting_replica(*master) ? LinkState::syncing : LinkState::down;
}

class ServiceMover {
  public:
    ServiceMover(InstanceClient& client, const Plan& plan, const ServiceMove& move)
        : client_(client), plan_(plan), move_(move) {
        for (const auto& [node, addresses] : plan.addresses)
            if (!node.empty()) nodes_.push_back(node);
    }

    Result<void> run(Millis timeout) {
        std::vector<std::string> left = move_.replicas;
        Result<void> moved = await_safe_route(timeout);
        if (moved) {
            const Deadline end = Deadline::after(timeout);
            left.clear();
            for (const std::string& node : move_.replicas) {
                Result<void> one = move_replica(node, end);
                if (one) continue;
                if (one.error().code == ErrorCode::interrupted) return one;
                left.push_back(node);
                moved = std::move(one);
            }
        }
        if (moved || moved.error().code == ErrorCode::interrupted) return moved;
        return fail(not_followed(left, moved.error().message));
    }

  private:
    Error not_followed(const std::vector<std::string>& replicas, std::string cause) const {
        std::string hint = "without the Service, a replica loses its master when that pod is replaced";
        for (const std::string& node : replicas)
            hint += "\nwhen the Service works: " + Hint("cli", "--node", node, "--", "REPLICAOF", move_.address.host,
                                                        std::to_string(move_.address.port));
        return {ErrorCode::conflict,
                fmt::format("{} could not be pointed at Service {}", fmt::join(replicas, ", "), move_.service),
                std::move(cause), std::move(hint), service_not_followed_reason};
    }

    // Whether a late kube-proxy can still lead to this node, which may be a master that only redisctl cannot reach.
    bool may_still_be_routed_to(const std::string& silent) const {
        bool has_moved_route = false;
        for (const Step& step : plan_.steps) {
            const auto* deletion = std::get_if<DeletePod>(&step.action);
            if (deletion != nullptr && deletion->pod == silent) return false;
            has_moved_route |= is_route_patch(step.action);
        }
        return has_moved_route;
    }

    Result<void> await_safe_route(Millis timeout) {
        const std::vector<Condition> routed{EndpointsAre{move_.service, plan_.to}};
        const Holds holds = await(client_, plan_, routed, Deadline::after(timeout));
        if (holds.truth != Truth::yes) return fail(ErrorCode::conflict, holds.found);
        const Deadline proxies_updated = Deadline::after(Millis(slowest_proxy_ms));
        for (const auto& [node, view] : look_at(client_, nodes_, Deadline::after(attach_request_timeout))) {
            if (view || !may_still_be_routed_to(node)) continue;
            if (timeout < Millis(slowest_proxy_ms))
                return fail(ErrorCode::conflict, fmt::format("the Service may still lead to {}", node));
            return client_.pause(proxies_updated.left());
        }
        return {};
    }

    // The current views, if every node that would accept a replica has the master's data.
    Result<NodeViews> read_sources() {
        NodeViews views = look_at(client_, nodes_, Deadline::after(attach_request_timeout));
        const Result<redis::NodeView>& master = views.at(plan_.to);
        if (!master || master->role != redis::Role::master || is_new_process(plan_, plan_.to, *master))
            return fail(ErrorCode::conflict, fmt::format("{} has failed, or is no longer the master", plan_.to));
        for (const auto& [node, view] : views) {
            const bool serves_replicas = view && (view->role == redis::Role::master || view->link_up == true);
            if (serves_replicas && view->replid != master->replid)
                return fail(ErrorCode::conflict, fmt::format("{} has other data than {}", node, plan_.to));
        }
        // Each further question to a silent node would cost a timeout.
        std::erase_if(nodes_, [&](const std::string& node) { return !views.at(node); });
        return views;
    }

    // Behind a service mesh or NAT, the master's list does not show which replica is which.
    bool has_new_chain(const NodeViews& before, const NodeViews& after) const {
        return std::ranges::any_of(after, [&](const auto& entry) {
            const Result<redis::NodeView>& earlier = before.at(entry.first);
            if (entry.first == plan_.to || !earlier || !entry.second) return false;
            return entry.second->replicas.size() > earlier->replicas.size();
        });
    }

    // False if the replica is back at the master's own address.
    Result<bool> try_service(const std::string& node, const NodeViews& before) {
        const Result<LinkState> link = attach_replica(client_, plan_, node, move_.address);
        if (link == LinkState::in_sync) {
            client_.discard_reading();
            const NodeViews after = look_at(client_, nodes_, Deadline::after(attach_request_timeout));
            if (!has_new_chain(before, after)) return true;
        }
        TRY(attach_replica(client_, plan_, node, move_.direct));
        TRY(link);
        return false;
    }

    Result<void> move_replica(const std::string& node, Deadline end) {
        for (;;) {
            TRY_ASSIGN(const NodeViews views, read_sources());
            const auto own = views.find(node);
            if (own == views.end() || !own->second)
                return fail(ErrorCode::conflict, fmt::format("{} does not respond", node));
            const redis::NodeView& view = *own->second;
            if (view.link_up != true && move_.is_followed_by(view)) return {};
            // Another address would restart its full resync, and a node without a link may have data to save.
            if (view.link_up != true)
                return fail(ErrorCode::conflict, fmt::format("{} is not in sync with {} yet", node, plan_.to));
            TRY_ASSIGN(const bool is_moved, try_service(node, views));
            if (is_moved) return {};
            if (end.passed())
                return fail(ErrorCode::conflict,
                            fmt::format("{} did not reach {} through {}, and follows {} instead", node, plan_.to,
                                        net::to_string(move_.address), net::to_string(move_.direct)));
            TRY(client_.pause(service_retry_interval));
        }
    }

    InstanceClient& client_;
    const Plan& plan_;
    const ServiceMove& move_;
    std::vector<std::string> nodes_;
};

}  // namespace

Result<LinkState> attach_replica(InstanceClient& client, const Plan& plan, const std::string& node,
                                 const net::HostPort& address, const std::vector<Words>& with) {
    TRY(send_attachment(client, node, address, with));
    // After REPLICAOF, so that the node cannot sync from its previous master. A failure shows as a link that is down.
    (void)supply_replication_login(client, plan, node);
    const Deadline end = Deadline::after(attach_link_timeout);
    for (LinkState previous = LinkState::down;;) {
        const LinkState link = read_link_state(client, plan, node);
        // The two nodes do not answer at the same moment, so anything but success must be seen twice.
        const bool is_settled = link == LinkState::in_sync || (link != LinkState::down && link == previous);
        if (is_settled || end.passed()) return link;
        previous = link;
        TRY(client.pause(attach_poll_interval));
    }
}

Result<void> move_to_service(InstanceClient& client, const Plan& plan, const ServiceMove& move, Millis timeout) {
    return ServiceMover(client, plan, move).run(timeout);
}

}  // namespace redisctl::changes
