#include "changes/executor/conditions.h"

#include "base/reasons.h"
#include "base/text.h"
#include "changes/executor/passwords.h"
#include "changes/executor/protection_actions.h"
#include "changes/executor/script_patch.h"
#include "changes/executor/sentinel_conditions.h"
#include "changes/plan/service_step.h"
#include "model/isolation.h"
#include "redis/info_fields.h"
#include "redis/sentinel_view.h"

#include <fmt/core.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace redisctl::changes {

namespace {

using redis::NodeView;
using redis::Role;

constexpr Millis min_condition_timeout{500};

Holds unknown_because(const Error& error) {
    return {Truth::unknown, error.cause.empty() ? error.message : fmt::format("{} ({})", error.message, error.cause)};
}

// The conditions that what_differs() evaluates.
template <class T>
concept SentinelCondition = requires(T condition, SentinelAnswer answer) {
    what_differs(condition, answer);
};

// The nodes, settings and Sentinels that the conditions read in the first round trip.
struct ConditionInputs {
    std::set<std::string> nodes;
    std::set<std::pair<std::string, std::string>> settings;
    std::set<std::pair<std::string, std::string>> sentinels;  // a Sentinel, and the name of a master

    void operator()(const RoleIs& c) { nodes.insert(c.node); }
    void operator()(const SameProcess& c) { nodes.insert(c.node); }
    void operator()(const Follows& c) { nodes.insert(c.node), nodes.insert(c.master); }
    void operator()(const FollowsAddress& c) { nodes.insert(c.node); }
    void operator()(const ListedBy& c) { nodes.insert(c.master), nodes.insert(c.node); }
    void operator()(const SettingIs& c) { settings.insert({c.node, c.name}); }
    void operator()(const WritesRefused& c) { nodes.insert(c.node), settings.insert({c.node, minimum}); }
    void operator()(const LinkIsDown& c) { nodes.insert(c.node); }
    void operator()(const HandsOver& c) { nodes.insert(c.node); }
    void operator()(const OffsetGapAtMost& c) { nodes.insert(c.master), nodes.insert(c.replica); }
    template <class T>
    void operator()(const T& c) {
        if constexpr (SentinelCondition<T>) sentinels.insert({c.node, c.master});
    }

    static constexpr const char* minimum = "min-replicas-to-write";
};

std::string role_of(const std::string& node, const NodeView& view) {
    if (view.role != Role::replica) return fmt::format("{} is {}", node, redis::role_name(view.role));
    return fmt::format("{} is a replica of {}:{}, link {}", node, view.master_host, view.master_port.value_or(0),
                       view.link_up.value_or(false) ? "up" : "down");
}

// Two asks of one node would need a second connection, which takes several round trips to open.
std::vector<Answer> ask_each_node_once(InstanceClient& client, const std::vector<Ask>& asks, Deadline deadline) {
    std::vector<Ask> merged;
    std::vector<std::pair<size_t, size_t>> places;  // of each ask: its index in `merged`, and that of its first request
    for (const Ask& ask : asks) {
        const auto index = static_cast<size_t>(std::ranges::find(merged, ask.node, &Ask::node) - merged.begin());
        if (index == merged.size()) merged.push_back({ask.node, {}});
        std::vector<Words>& requests = merged[index].requests;
        places.emplace_back(index, requests.size());
        requests.insert(requests.end(), ask.requests.begin(), ask.requests.end());
    }
    std::vector<Answer> whole = client.ask(merged, deadline);
    if (merged.size() == asks.size()) return whole;
    std::vector<Answer> answers;
    answers.reserve(asks.size());
    for (size_t i = 0; i < asks.size(); i++) {
        const auto own_part = [&](const std::vector<redis::Value>& replies) {
            const auto part = std::span(replies).subspan(places[i].second, asks[i].requests.size());
            return std::vector<redis::Value>(part.begin(), part.end());
        };
        answers.push_back(whole[places[i].first].transform(own_part));
    }
    return answers;
}

// An error means that it is unknown whether the condition holds.
class ConditionEvaluator {
  public:
    ConditionEvaluator(InstanceClient& client, const Plan& plan, const ConditionInputs& inputs, Deadline deadline)
        : client_(client), plan_(plan), deadline_(deadline) {
        std::vector<Ask> asks;
        asks.reserve(inputs.nodes.size() + inputs.settings.size() + inputs.sentinels.size());
        for (const std::string& node : inputs.nodes) asks.push_back({node, redis::node_view_requests()});
        for (const auto& [node, name] : inputs.settings) asks.push_back({node, {{"CONFIG", "GET", name}}});
        for (const auto& [node, name] : inputs.sentinels) asks.push_back(sentinel_question(node, name));
        const std::vector<Answer> answers = ask_each_node_once(client, asks, deadline);
        size_t i = 0;
        for (const std::string& node : inputs.nodes)
            views_.emplace(node, answers[i++].and_then(redis::parse_node_view));
        for (const auto& key : inputs.settings) settings_.emplace(key, answers[i++]);
        for (const auto& sentinel : inputs.sentinels)
            sentinels_.emplace(sentinel, read_sentinel(answers[i++], sentinel.second));
    }

    Result<Holds> operator()(const RoleIs& c) const {
        TRY_ASSIGN(const NodeView view, views_.at(c.node));
        return Holds::yes_if(redis::role_name(view.role) == c.role, role_of(c.node, view));
    }
    Result<Holds> operator()(const SameProcess& c) const {
        TRY_ASSIGN(const NodeView view, views_.at(c.node));
        return Holds::yes_if(view.run_id == c.run_id, fmt::format("{} was restarted", c.node));
    }
    Result<Holds> operator()(const Follows& c) const {
        TRY_ASSIGN(const NodeView view, views_.at(c.node));
        const bool follows = view.role == Role::replica &&
                             is_address_of(plan_, c.master, view.master_host, view.master_port.value_or(0));
        const bool follows_service = !follows && c.master == plan_.to && follows_planned_service(plan_, view);
        if (!follows_service && (!follows || !c.linked)) return Holds::yes_if(follows, role_of(c.node, view));
        TRY_ASSIGN(const NodeView master, views_.at(c.master));
        // Only the replication ID shows where a Service has led the replica.
        if (!c.linked) return Holds::yes_if(view.replid == master.replid, role_of(c.node, view));
        const bool linked = view.link_up == true && view.replid == master.replid;
        return Holds::yes_if(linked, role_of(c.node, view));
    }
    Result<Holds> operator()(const FollowsAddress& c) const {
        TRY_ASSIGN(const NodeView view, views_.at(c.node));
        return Holds::yes_if(view.role == Role::replica && view.master_host == c.host && view.master_port == c.port,
                             role_of(c.node, view));
    }
    // Matches any address of the node. The master lists the source address, so an address of no other node matches too,
    // if it has the node's port, or port 0 (redisctl relays the link).
    Result<Holds> operator()(const ListedBy& c) const {
        TRY_ASSIGN(const NodeView master, views_.at(c.master));
        TRY_ASSIGN(const NodeView node, views_.at(c.node));
        const auto of_another = [&](const redis::AttachedReplica& line) {
            return std::ranges::any_of(plan_.addresses, [&](const auto& one) {
                return one.first != c.node && is_address_of(plan_, one.first, line.host, line.port);
            });
        };
        const bool listed = std::ranges::any_of(master.replicas, [&](const redis::AttachedReplica& line) {
            return is_address_of(plan_, c.node, line.host, line.port) ||
                   ((line.port == node.tcp_port || line.port == 0) && !of_another(line));
        });
        return Holds::yes_if(listed, fmt::format("{} cannot connect or log in to {}", c.node, c.master));
    }
    Result<Holds> operator()(const SettingIs& c) const {
        TRY_ASSIGN(const std::string found, setting(c.node, c.name));
        return Holds::yes_if(found == c.value, fmt::format("{} has {} {}", c.node, c.name, found));
    }
    Result<Holds> operator()(const WritesRefused& c) const {
        TRY_ASSIGN(const NodeView view, views_.at(c.node));
        if (view.role == Role::replica) return Holds::yes();
        TRY_ASSIGN(const std::string minimum, setting(c.node, ConditionInputs::minimum));
        const bool refused = view.good_replicas && *view.good_replicas < parse_int(minimum).value_or(0);
        return Holds::yes_if(refused, fmt::format("{} accepts writes", c.node));
    }
    Result<Holds> operator()(const HandsOver& c) const {
        TRY_ASSIGN(const NodeView view, views_.at(c.node));
        // Servers before 6.2 have no such field, and no such command.
        const std::string state = view.failover_state.empty() ? "no-failover" : view.failover_state;
        return Holds::yes_if((state != "no-failover") == c.under_way, fmt::format("{} reports {}", c.node, state));
    }
    Result<Holds> operator()(const OffsetGapAtMost& c) const {
        TRY_ASSIGN(const NodeView master, views_.at(c.master));
        TRY_ASSIGN(const NodeView replica, views_.at(c.replica));
        if (!master.master_offset || !replica.applied_offset)
            return Holds::no(fmt::format("{} is no longer a replica", c.replica));
        const int64_t gap = *master.master_offset - *replica.applied_offset;
        return Holds::yes_if(gap <= c.bytes, fmt::format("{} is {} bytes behind", c.replica, gap));
    }
    Result<Holds> operator()(const SelectorIs& c) const {
        TRY_ASSIGN(const kube::Service service, client_.service(c.service));
        std::vector<std::string> pairs;
        pairs.reserve(service.selector.size());
        for (const auto& [key, value] : service.selector) pairs.push_back(fmt::format("{}={}", key, value));
        // Later steps of the same plan add and remove that label.
        const kube::Labels expected = model::without_admission({c.selector.begin(), c.selector.end()});
        return Holds::yes_if(model::without_admission(service.selector) == expected,
                             fmt::format("Service {} selects {}", c.service, fmt::join(pairs, ",")));
    }
    Result<Holds> operator()(const EndpointsAre& c) const {
        TRY_ASSIGN(const std::set<std::string> pods, client_.endpoints(c.service).transform(ready_pods));
        return Holds::yes_if(pods == std::set{c.pod},
                             fmt::format("Service {} routes to {}", c.service,
                                         pods.empty() ? "nothing" : fmt::format("{}", fmt::join(pods, ", "))));
    }
    Result<Holds> operator()(const LabelIs& c) const {
        TRY_ASSIGN(const kube::Pod pod, client_.pod(c.pod));
        const std::string value = kube::label(pod.meta, c.key);
        return Holds::yes_if(value == c.value, fmt::format("pod {} has {}={}", c.pod, c.key, value));
    }
    Result<Holds> operator()(const AnnotationIs& c) const {
        TRY_ASSIGN(const kube::Service service, client_.service(c.service));
        const auto found = service.meta.annotations.find(c.key);
        const std::string value = found == service.meta.annotations.end() ? "" : found->second;
        return Holds::yes_if(value == c.value, fmt::format("Service {} has {}={}", c.service, c.key, value));
    }

    Result<Holds> operator()(const SentinelsName& c) const {
        const std::vector<Answer> answers = client_.ask_all(c.sentinels, {{"SENTINEL", "MASTER", c.master}}, deadline_);
        int64_t agree = 0, silent = 0;
        std::vector<std::string> objections;
        for (size_t i = 0; i < answers.size(); i++) {
            const auto master =
                answers[i] ? redis::parse_sentinel_master(answers[i]->front()) : fail(answers[i].error());
            if (!master) {
                silent += answers[i] ? 0 : 1;
                objections.push_back(fmt::format("{}: {}", c.sentinels[i], master.error().message));
                continue;
            }
            const std::string address = fmt::format("{}:{}", master->host, master->port.value_or(0));
            const bool settled = !redis::is_failing_over(*master);
            if (settled && is_address_of(plan_, c.node, master->host, master->port.value_or(0)))
                agree++;
            else
                objections.push_back(
                    settled ? fmt::format("{} reports {} as the master", c.sentinels[i], address)
                            : fmt::format("{} is still running a failover of {}", c.sentinels[i], address));
        }
        if (agree >= c.needed) return Holds::yes();
        return Holds{agree + silent >= c.needed ? Truth::unknown : Truth::no,
                     fmt::format("{}", fmt::join(objections, ", "))};
    }
    Result<Holds> operator()(const SentinelSees& c) const {
        const auto compare = [&](std::optional<int64_t> priority) {
            return Holds::yes_if(priority == c.priority,
                                 fmt::format("Sentinel {} lists {} with a different priority: {}", c.sentinel, c.node,
                                             priority.value_or(-1)));
        };
        const auto of_entry = [&](const redis::Remembered& replica) { return compare(replica.priority); };
        TRY_ASSIGN(Holds listed, check_sentinel_entries({c.sentinel}, c.master, c.node, of_entry));
        if (listed.truth == Truth::yes) return listed;
        const std::optional<int64_t> unlisted = unlisted_priority(c);
        return unlisted ? compare(unlisted) : listed;
    }
    Result<Holds> operator()(const SentinelsSeeReplica& c) const {
        return check_sentinel_entries(c.sentinels, c.master, c.node, [&](const redis::Remembered& replica) {
            return Holds::yes_if(replica.reported_role != "master",
                                 fmt::format("a Sentinel still lists {} as a master", c.node));
        });
    }

    Result<Holds> operator()(const SentinelInFailover& c) const {
        TRY_ASSIGN(const auto replies, client_.ask_one({c.node, {{"SENTINEL", "MASTER", c.master}}}, deadline_));
        TRY_ASSIGN(const redis::SentinelMaster master, redis::parse_sentinel_master(replies.front()));
        return Holds::yes_if(redis::is_failing_over(master),
                             fmt::format("Sentinel {} is not running a failover of {}", c.node, c.master));
    }

    Result<Holds> operator()(const PodGone& c) const {
        const Result<kube::Pod> pod = client_.pod(c.pod);
        if (!pod) return pod.error().code == ErrorCode::not_found ? Result<Holds>(Holds::yes()) : fail(pod.error());
        return Holds::yes_if(pod->meta.uid != c.uid, fmt::format("pod {} still exists", c.pod));
    }

    Result<Holds> operator()(const SentinelCondition auto& c) const {
        TRY_ASSIGN(const SentinelAnswer answer, sentinels_.at({c.node, c.master}));
        const std::string found = what_differs(c, answer);
        return Holds::yes_if(found.empty(), found);
    }

    Result<Holds> operator()(const LinkIsDown& c) const {
        TRY_ASSIGN(const NodeView view, views_.at(c.node));
        const bool is_down = view.link_up == false && !view.is_resyncing;
        return Holds::yes_if(is_down, fmt::format("{} is connected to its master again", c.node));
    }

    Result<Holds> operator()(const ScriptsHave& c) const { return holds(client_, c); }
    Result<Holds> operator()(const PodReplaced& c) const { return holds(client_, c); }
    Result<Holds> operator()(const PasswordKept& c) const { return holds(client_, c); }
    Result<Holds> operator()(const SamePassword& c) const { return holds(client_, c); }
    Result<Holds> operator()(const LogsIn& c) const { return holds(client_, c, deadline_); }
    Result<Holds> operator()(const OnePassword& c) const { return holds(client_, c, deadline_); }

  private:
    // A replica with `replica-announced no` is missing from the Sentinel's lists, but can still be promoted. SENTINEL
    // INFO-CACHE has its last INFO.
    std::optional<int64_t> unlisted_priority(const SentinelSees& c) const {
        const auto run_id = plan_.baseline.run_ids.find(c.node);
        if (run_id == plan_.baseline.run_ids.end()) return std::nullopt;
        const Answer answer = client_.ask_one({c.sentinel, {{"SENTINEL", "INFO-CACHE", c.master}}}, deadline_);
        if (!answer || answer->front().elements.size() < 2) return std::nullopt;
        for (const redis::Value& one : answer->front().elements[1].elements) {
            if (one.elements.size() < 2) continue;
            const auto info = redis::read_info(one.elements[1], "replication");
            if (info && redis::text_of(*info, "run_id") == run_id->second)
                return redis::count_of(*info, "slave_priority");
        }
        return std::nullopt;
    }

    // Evaluates each Sentinel's entry for the replica, and returns the first failure.
    template <class F>
    Result<Holds> check_sentinel_entries(const std::vector<std::string>& sentinels, const std::string& master,
                                         const std::string& node, F examine) const {
        const std::vector<Answer> answers = client_.ask_all(sentinels, {{"SENTINEL", "SLAVES", master}}, deadline_);
        for (size_t i = 0; i < answers.size(); i++) {
            TRY_ASSIGN(const auto replies, answers[i]);
            TRY_ASSIGN(const auto replicas, redis::parse_sentinel_replicas(replies.front()));
            const auto found = std::ranges::find_if(replicas, [&](const redis::Remembered& one) {
                return is_address_of(plan_, node, one.host, one.port.value_or(0));
            });
            if (found == replicas.end())
                return Holds::no(fmt::format("Sentinel {} has not discovered {}", sentinels[i], node));
            Holds holds = examine(*found);
            if (holds.truth != Truth::yes) return holds;
        }
        return Holds::yes();
    }

    Result<std::string> setting(const std::string& node, const std::string& name) const {
        TRY_ASSIGN(const auto replies, settings_.at({node, name}));
        const redis::Value& reply = replies.front();
        if (reply.elements.size() != 2)
            return fail(ErrorCode::server, "CONFIG GET failed",
                        reply.is_error() ? reply.text : "the setting does not exist");
        return reply.elements[1].text;
    }

    InstanceClient& client_;
    const Plan& plan_;
    Deadline deadline_;
    std::map<std::string, Result<NodeView>> views_;
    std::map<std::pair<std::string, std::string>, Answer> settings_;
    std::map<std::pair<std::string, std::string>, Result<SentinelAnswer>> sentinels_;
};

}  // namespace

std::set<std::string> ready_pods(const std::vector<kube::EndpointSlice>& slices) {
    std::set<std::string> pods;
    for (const kube::EndpointSlice& slice : slices)
        for (const kube::Endpoint& endpoint : slice.endpoints)
            if (endpoint.ready) pods.insert(endpoint.pod.empty() ? endpoint.address : endpoint.pod);
    return pods;
}

bool is_address_of(const Plan& plan, const std::string& node, const std::string& host, int64_t port) {
    const auto found = plan.addresses.find(node);
    return found != plan.addresses.end() && std::ranges::count(found->second, fmt::format("{}:{}", host, port)) > 0;
}

NodeViews look_at(InstanceClient& client, std::span<const std::string> nodes, Deadline deadline) {
    const std::vector<Answer> answers = client.ask_all(nodes, redis::node_view_requests(), deadline);
    std::map<std::string, Result<NodeView>> views;
    for (size_t i = 0; i < nodes.size(); i++) views.emplace(nodes[i], answers[i].and_then(redis::parse_node_view));
    return views;
}

NodeViews look_at_data(InstanceClient& client, const std::vector<std::string>& nodes, Millis timeout) {
    std::vector<Words> requests = redis::node_view_requests();
    std::ranges::replace(requests, Words{"INFO", "persistence"}, Words{"INFO"});
    std::vector<Answer> answers = client.ask_all(nodes, requests, Deadline::after(timeout));
    NodeViews views;
    for (size_t i = 0; i < nodes.size(); i++) {
        if (!answers[i] && answers[i].error().reason == reasons::closed)
            answers[i] = client.ask_one({nodes[i], requests}, timeout);
        views.emplace(nodes[i], answers[i].and_then(redis::parse_node_view));
    }
    return views;
}

std::vector<Holds> examine(InstanceClient& client, const Plan& plan, std::span<const Condition> conditions,
                           Deadline deadline) {
    ConditionInputs inputs;
    for (const Condition& condition : conditions) std::visit(inputs, condition);
    const ConditionEvaluator evaluator(client, plan, inputs, deadline);
    std::vector<Holds> all;
    for (const Condition& condition : conditions) {
        const Result<Holds> one = std::visit(evaluator, condition);
        all.push_back(one ? *one : unknown_because(one.error()));
    }
    return all;
}

Holds all_hold(InstanceClient& client, const Plan& plan, std::span<const Condition> conditions, Deadline deadline) {
    Holds result = Holds::yes();
    if (conditions.empty()) return result;
    for (Holds& one : examine(client, plan, conditions, deadline)) {
        if (one.truth == Truth::no) return std::move(one);
        if (one.truth == Truth::unknown && result.truth == Truth::yes) result = std::move(one);
    }
    return result;
}

Holds await(InstanceClient& client, const Plan& plan, std::span<const Condition> conditions, Deadline deadline) {
    Millis interval(1);
    for (;;) {
        // The last poll gets a minimum timeout. Otherwise a condition that does not hold would be reported as unknown.
        Holds last =
            all_hold(client, plan, conditions,
                     deadline.left() < min_condition_timeout ? Deadline::after(min_condition_timeout) : deadline);
        if (last.truth == Truth::yes || deadline.passed() || !client.pause(interval)) return last;
        interval = std::min(interval * 2, Millis(50));
    }
}

}  // namespace redisctl::changes
