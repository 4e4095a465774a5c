#include "observe/inspect.h"

#include "health/comparison.h"
#include "health/links.h"
#include "kube/pod_log.h"
#include "observe/node_requests.h"
#include "session/node_container.h"
#include "topology/addresses.h"

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <utility>

namespace redisctl::observe {

namespace {

using health::AnnouncedAddress;
using health::Inspection;
using redis::Request;
using redis::Value;

constexpr Millis inspection_round_timeout{3'000}, write_rate_interval{250};
// A replica that cannot create the file for a full resync blocks for 5 s at each attempt.
constexpr Millis stalled_replica_timeout{7'000};

class Inspector {
  public:
    Inspector(Context& context, failover::Facts& facts, TimePoint first_read)
        : context_(context), facts_(facts), first_read_(first_read) {}

    Result<void> run() {
        TRY(read_processes());
        if (std::ranges::any_of(facts_.picture.nodes,
                                [](const auto& node) { return node.view && node.view->link_up == false; }))
            TRY(context_.loop().pause(Deadline::after(write_rate_interval)));
        TRY(read_commands());
        const auto certificates = context_.fleet().certificates(nodes_, Deadline::after(inspection_round_timeout));
        for (size_t i = 0; i < nodes_.size(); i++) of(*nodes_[i]).certificate = certificates[i];
        TRY(probe_announced_addresses());
        read_logs();
        return {};
    }

  private:
    Inspection& of(const fleet::Node& node) { return facts_.inspections.at(node.name); }

    Result<std::vector<fleet::Outcome>> ask(const std::vector<fleet::Call>& calls,
                                            Millis timeout = inspection_round_timeout) {
        return context_.fleet().exec_unless_interrupted(calls, Deadline::after(timeout));
    }

    bool fell_silent(const fleet::Node& node) const {
        const failover::NodeFacts* surveyed = facts_.find(node.name);
        return surveyed != nullptr && !surveyed->view;
    }

    bool may_stall(const fleet::Node& node) const {
        const std::optional<size_t> i = facts_.index_of(node.name);
        return i && facts_.picture.nodes[*i].view && facts_.picture.nodes[*i].view->link_up == false;
    }

    Result<void> read_processes() {
        std::vector<fleet::Call> calls;
        const auto add = [&](const std::vector<fleet::Node>& nodes, const auto& states) {
            for (size_t i = 0; i < nodes.size(); i++) {
                const fleet::Node& node = nodes[i];
                if (!states[i].view || fell_silent(node)) facts_.inspections.erase(node.name);
                if (facts_.inspections.contains(node.name))
                    nodes_.push_back(&node);
                else if (states[i].view && (!fell_silent(node) || may_stall(node)))
                    calls.push_back({&node, inspection_requests(node.kind)});
            }
        };
        add(facts_.instance.nodes, facts_.picture.nodes);
        add(facts_.instance.sentinels, facts_.picture.sentinels);
        const bool stalls = std::ranges::any_of(calls, [&](const fleet::Call& call) { return may_stall(*call.node); });
        TRY_ASSIGN(const auto outcomes, ask(calls, stalls ? stalled_replica_timeout : inspection_round_timeout));
        for (size_t i = 0; i < calls.size(); i++)
            if (Result<Inspection> found = outcomes[i].replies.and_then(read_inspection)) {
                facts_.inspections.emplace(calls[i].node->name, std::move(*found));
                nodes_.push_back(calls[i].node);
            }
        return {};
    }

    Result<void> read_commands() {
        std::set<std::string> names = health::commands_of_links();
        for (const auto& [node, found] : facts_.inspections)
            for (std::string& name : redis::commands_run(found.info)) names.insert(std::move(name));
        for (const char* name : health::implied_commands()) names.insert(name);
        for (const std::string& name : std::set(names)) names.insert(name.substr(0, name.find('|')));
        std::vector<fleet::Call> calls;
        calls.reserve(nodes_.size());
        Request command_info{"COMMAND", "INFO"};
        command_info.insert(command_info.end(), names.begin(), names.end());
        for (const fleet::Node* node : nodes_) calls.push_back({node, {command_info, {"INFO", "all"}}});

        const auto elapsed = std::chrono::duration_cast<Millis>(SteadyClock::now() - first_read_);
        TRY_ASSIGN(const std::vector<fleet::Outcome> outcomes, ask(calls));
        for (size_t i = 0; i < calls.size(); i++) {
            if (!outcomes[i].replies) continue;
            Inspection& found = of(*nodes_[i]);
            const std::vector<Value>& entries = outcomes[i].replies->front().elements;
            if (auto entry = entries.begin(); entries.size() == names.size())
                for (const std::string& name : names) found.commands.emplace(name, read_command_entry(*entry++));
            const auto before = found.counter("master_repl_offset");
            // The comparison of replicas needs a reading that is later than the picture's.
            if (auto info = redis::read_info(outcomes[i].replies->back(), "server")) found.info = std::move(*info);
            const auto after = found.counter("master_repl_offset");
            if (before && after && elapsed >= write_rate_interval)
                found.write_rate = (*after - *before) * 1000 / elapsed.count();
        }
        return {};
    }

    // Only on the node's own host: another announced host may be reachable from other places than this one.
    Result<void> probe_announced_addresses() {
        std::vector<fleet::Node> addresses;
        for (size_t i = 0; i < facts_.instance.nodes.size(); i++) {
            fleet::Node node = facts_.instance.nodes[i];
            if (!node.pod.empty() || !facts_.inspections.contains(node.name)) continue;
            const Inspection& found = of(node);
            const redis::AttachedReplica announced = redis::as_announced(found.settings, *facts_.picture.nodes[i].view);
            const bool is_local = announced.host.empty() || announced.host == node.address.host ||
                                  (topology::is_loopback(announced.host) && topology::is_loopback(node.address.host));
            if (!is_local || (announced.host.empty() && found.number("replica-announce-port").value_or(0) == 0))
                continue;
            node.address = {announced.host.empty() ? node.address.host : announced.host, announced.port};
            addresses.push_back(std::move(node));
        }
        std::vector<fleet::Call> calls;
        calls.reserve(addresses.size());
        for (const fleet::Node& node : addresses) calls.push_back({&node, {{"INFO", "server"}}, {}, true});
        TRY_ASSIGN(const std::vector<fleet::Outcome> outcomes, ask(calls));
        for (size_t i = 0; i < calls.size(); i++) {
            Inspection& found = of(addresses[i]);
            const auto& replies = outcomes[i].replies;
            if (!replies && fleet::is_refused(replies.error())) found.announced = AnnouncedAddress::nothing;
            if (!replies || replies->front().is_error()) continue;
            const bool same =
                redis::parse_info(replies->front().text)["run_id"] == redis::text_of(found.info, "run_id");
            found.announced = same ? AnnouncedAddress::itself : AnnouncedAddress::other_process;
        }
        return {};
    }

    // A log that cannot be read is one source of evidence less.
    void read_logs() {
        constexpr size_t most_logs = 16;
        std::map<std::string, std::unique_ptr<kube::PodLog>> logs;
        for (const health::Link& link : health::links_of(facts_))
            for (const fleet::Node* node : {link.from.node, link.to.node}) {
                if (!link.is_in_trouble() || node == nullptr || logs.size() == most_logs) continue;
                const kube::Pod* pod = pod_of(facts_.instance, *node);
                kube::Client* client = context_.fleet().client_of(*node);
                if (pod == nullptr || client == nullptr || !facts_.inspections.contains(node->name)) continue;
                kube::LogQuestion question{node->ns, node->pod, container_of(*pod, *node)};
                question.tail = 100;
                question.since_seconds = 60;
                if (!logs.contains(node->name)) logs[node->name] = std::make_unique<kube::PodLog>(*client, question);
            }
        const auto all_ended = [&] { return std::ranges::all_of(logs, [](auto& log) { return log.second->ended(); }); };
        (void)context_.loop().run(all_ended, Deadline::after(inspection_round_timeout));
        for (const auto& [name, log] : logs)
            for (kube::LogLine& line : log->take()) facts_.inspections.at(name).log.push_back(std::move(line.text));
    }

    Context& context_;
    failover::Facts& facts_;
    std::vector<const fleet::Node*> nodes_;  // those with an inspection
    TimePoint first_read_;
};

}  // namespace

Result<void> inspect(Context& context, failover::Facts& facts, TimePoint details_read) {
    return Inspector(context, facts, details_read).run();
}

}  // namespace redisctl::observe
