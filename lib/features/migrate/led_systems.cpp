#include "migrate/led_systems.h"

#include "changes/plan/steps.h"
#include "kube/resource.h"
#include "kube/spotahome.h"
#include "migrate/sides.h"

#include <fmt/core.h>

#include <set>
#include <utility>

namespace redisctl::migrate {

using namespace changes;

namespace {

// The operator reconciles at once when the spec changes. This timeout is shorter than the Lease duration.
constexpr int64_t operator_reads_in_ms = 25'000;

std::string failover_of(const fleet::Node& node) {
    const auto label = node.labels.find(std::string(kube::failover_label));
    return label == node.labels.end() ? std::string() : label->second;
}

Send acl_rule(const std::vector<std::string>& nodes, const char* rule) {
    Send send;
    for (const std::string& node : nodes) send.to.push_back({node, {{"ACL", "SETUSER", "default", rule}}});
    return send;
}

}  // namespace

bool is_led(const InstanceState& state, const std::string& node) {
    return !failover_of(node_named(state, node)).empty();
}

net::HostPort unused_address_of(const InstanceState& state, const std::string& node) {
    net::HostPort unused_address{redis::parking_host, redis::parking_port};
    if (is_led(state, node)) unused_address.port = node_named(state, node).address.port;
    return unused_address;
}

bool is_let_go(const InstanceState& state, const std::string& node) {
    const redis::NodeView& view = *state.view_of(node);
    const net::HostPort unused_address = unused_address_of(state, node);
    return view.role == redis::Role::replica && view.master_host == unused_address.host &&
           view.master_port == unused_address.port;
}

OperatorSteps::OperatorSteps(const InstanceState& state, const std::string& node)
    : ns_(node_named(state, node).ns), failover_(failover_of(node_named(state, node))), side_(side_of(state, node)) {}

void OperatorSteps::hold_off(Plan& plan, const std::vector<std::string>& nodes) const {
    if (failover_.empty()) return;
    add_step(plan, id("hold-operator"), "Prevent the operator from changing roles until it has read its new spec.", "",
             acl_rule(nodes, "-slaveof"))
        .undo = {acl_rule(nodes, "+slaveof")};
}

void OperatorSteps::let_in(Plan& plan) const {
    if (failover_.empty()) return;
    add_step(plan, id("release-operator"), "Allow the operator to change roles again.", "",
             acl_rule(side_, "+slaveof"));
}

void OperatorSteps::lead(Plan& plan, const net::HostPort& outside, const std::string& whom) const {
    if (failover_.empty()) return;
    add_step(plan, id("lead"), fmt::format("Configure the operator so that {} replicates from {}.", failover_, whom),
             "", bootstrap(outside))
        .undo = {bootstrap({})};
    await(plan, SettingIs{side_.front(), "replica-priority", "0"});
}

void OperatorSteps::detach(Plan& plan, const net::HostPort& unused_address) const {
    if (failover_.empty()) return;
    add_step(plan, id("lead"), fmt::format("Configure the operator to keep {} detached and read-only.", failover_), "",
             bootstrap(unused_address));
    await(plan, FollowsAddress{side_.front(), unused_address.host, unused_address.port});
}

void OperatorSteps::set_free(Plan& plan) const {
    if (failover_.empty()) return;
    add_step(plan, id("free"), fmt::format("Configure the operator to manage the master of {} again.", failover_), "",
             bootstrap({}));
    await(plan, SettingIs{side_.front(), "replica-priority", "100"});
}

void OperatorSteps::lead_sentinels(Plan& plan, const net::HostPort& outside) const {
    if (failover_.empty()) return;
    add_step(plan, id("lead-sentinels"), "Configure the operator to point its Sentinels to the new master.", "",
             bootstrap(outside, true));
}

void OperatorSteps::await_sentinels(Plan& plan, const std::vector<Monitor>& sentinels,
                                    const net::HostPort& master) const {
    if (failover_.empty() || sentinels.empty()) return;
    Step& step =
        add_step(plan, id("sentinels-know"), "Wait until the operator's Sentinels report the new master.", "", Wait{});
    for (const Monitor& one : sentinels) {
        step.after.emplace_back(SentinelWatches{one.node, one.master, master.host, master.port});
        plan.sentinels.push_back(one.node);
    }
    step.timeout_ms = operator_reads_in_ms;
    step.essential = false;
}

SetBootstrapNode OperatorSteps::bootstrap(const net::HostPort& outside, bool sentinels) const {
    return {ns_, failover_, outside.host, outside.port, sentinels, side_.front()};
}

// A stopped operator never confirms the spec, but cannot interfere either.
void OperatorSteps::await(Plan& plan, Condition sign) const {
    Step& step = add_step(plan, id("operator-knows"), "Wait until the operator has read the new spec.", "", Wait{});
    step.after = {std::move(sign)};
    step.timeout_ms = operator_reads_in_ms;
    make_best_effort(step);
}

std::vector<kube::Access> access_to_led(const InstanceState& state, bool of_other_system) {
    std::vector<kube::Access> needed;
    std::set<std::string> known;
    for (const NodeState& node : state.nodes)
        if (const std::string failover = failover_of(node); !failover.empty() &&
                                                            (of_other_system || !node.of_other_system) &&
                                                            known.insert(node.ns + "/" + failover).second)
            needed.push_back(kube::access_to("patch", kube::resource::redis_failovers, node.ns, failover));
    return needed;
}

}  // namespace redisctl::migrate
