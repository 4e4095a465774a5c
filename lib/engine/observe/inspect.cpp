#include "observe/inspect.h"

#include "kube/pod_log.h"
#include "model/addresses.h"
#include "model/join.h"
#include "observe/command_entries.h"
#include "observe/node_requests.h"
#include "rules/links/links.h"
#include "session/node_container.h"

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <utility>

namespace redisctl::observe {

namespace {

using model::AnnouncedAddress;
using redis::Request;

constexpr Millis inspection_round_timeout{3'000}, write_rate_interval{250};
// A replica that cannot create the file for a full resync blocks for 5 s at each attempt.
constexpr Millis stalled_replica_timeout{7'000};

class Inspector {
  public:
    Inspector(Context& context, InstanceState& state, TimePoint first_read)
        : context_(context), state_(state), first_read_(first_read) {}

    Result<void> run() {
        TRY(read_processes());
        TRY(read_commands());
        const std::vector<const fleet::Node*> inspected(nodes_.begin(), nodes_.end());
        const auto certificates = context_.fleet().certificates(inspected, Deadline::after(inspection_round_timeout));
        for (size_t i = 0; i < nodes_.size(); i++) nodes_[i]->certificate = certificates[i];
        TRY(probe_announced_addresses());
        read_logs();
        return {};
    }

  private:
    Result<std::vector<fleet::Outcome>> ask(const std::vector<fleet::Call>& calls,
                                            Millis timeout = inspection_round_timeout) {
        return context_.fleet().exec_unless_interrupted(calls, Deadline::after(timeout));
    }

    // read_details() has inspected the nodes. This adds the Sentinels, and gives stalled replicas more time.
    Result<void> read_processes() {
        std::vector<ProcessState*> asked;
        for (NodeState& node : state_.nodes) {
            if (node.is_inspected)
                nodes_.push_back(&node);
            else if (node.first_view && node.first_view->link_up == false)
                asked.push_back(&node);
        }
        const bool stalls = !asked.empty();
        for (SentinelState& sentinel : state_.sentinels)
            if (sentinel.view) asked.push_back(&sentinel);
        std::vector<fleet::Call> calls;
        calls.reserve(asked.size());
        for (const ProcessState* process : asked) calls.push_back({process, inspection_requests(process->kind)});
        TRY_ASSIGN(const auto outcomes, ask(calls, stalls ? stalled_replica_timeout : inspection_round_timeout));
        for (size_t i = 0; i < asked.size(); i++)
            if (outcomes[i].replies && read_inspection(*outcomes[i].replies, *asked[i])) nodes_.push_back(asked[i]);
        if (!stalls) return {};
        for (NodeState& node : state_.nodes)
            if (node.is_inspected && !node.view) node.view = node.first_view;
        model::rejoin(state_);
        return {};
    }

    Result<void> read_commands() {
        const auto is_unlinked = [](const NodeState& node) { return node.view && node.view->link_up == false; };
        const bool has_link_down = std::ranges::any_of(state_.nodes, is_unlinked);
        if (has_link_down) TRY(context_.loop().pause(Deadline::after(write_rate_interval)));

        const std::set<std::string> names = commands_to_describe(state_);
        const auto elapsed = std::chrono::duration_cast<Millis>(SteadyClock::now() - first_read_);
        const auto is_described = [&](const ProcessState* process) {
            return std::ranges::all_of(names,
                                       [&](const std::string& name) { return process->commands.contains(name); });
        };
        // The last round trip of the measurements has read the commands and INFO.
        if (!has_link_down && std::ranges::all_of(nodes_, is_described)) {
            for (ProcessState* process : nodes_) set_write_rate(*process, elapsed);
            return {};
        }

        std::vector<fleet::Call> calls;
        calls.reserve(nodes_.size());
        const Request command_info = command_entries_request(names);
        for (const fleet::Node* node : nodes_) calls.push_back({node, {command_info, {"INFO", "all"}}});
        TRY_ASSIGN(const std::vector<fleet::Outcome> outcomes, ask(calls));
        for (size_t i = 0; i < calls.size(); i++) {
            if (!outcomes[i].replies) continue;
            ProcessState& found = *nodes_[i];
            read_command_entries(outcomes[i].replies->front(), names, found);
            // The comparison of replicas needs a reading that is later than first_view.
            if (auto info = redis::read_info(outcomes[i].replies->back(), "server")) found.info = std::move(*info);
            set_write_rate(found, elapsed);
        }
        return {};
    }

    static void set_write_rate(ProcessState& process, Millis elapsed) {
        const auto before = redis::count_of(process.info_before, "master_repl_offset");
        const auto after = process.counter("master_repl_offset");
        if (before && after && elapsed >= write_rate_interval)
            process.write_rate = (*after - *before) * 1000 / elapsed.count();
    }

    // Only on the node's own host: another announced host may be reachable from other places than this one.
    Result<void> probe_announced_addresses() {
        std::vector<fleet::Node> addresses;
        std::vector<NodeState*> announcing;
        for (NodeState& node : state_.nodes) {
            if (!node.pod.empty() || !node.view || !node.settings) continue;
            const redis::AttachedReplica announced = redis::as_announced(*node.settings, *node.view);
            const bool is_local = announced.host.empty() || announced.host == node.address.host ||
                                  (model::is_loopback(announced.host) && model::is_loopback(node.address.host));
            if (!is_local || (announced.host.empty() && node.number("replica-announce-port").value_or(0) == 0))
                continue;
            addresses.emplace_back(node).address = {announced.host.empty() ? node.address.host : announced.host,
                                                    announced.port};
            announcing.push_back(&node);
        }
        std::vector<fleet::Call> calls;
        calls.reserve(addresses.size());
        for (const fleet::Node& node : addresses) calls.push_back({&node, {{"INFO", "server"}}, {}, true});
        TRY_ASSIGN(const std::vector<fleet::Outcome> outcomes, ask(calls));
        for (size_t i = 0; i < calls.size(); i++) {
            ProcessState& found = *announcing[i];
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
        for (const rules::Link& link : rules::links_of(state_))
            for (const fleet::Node* node : {link.from.node, link.to.node}) {
                if (!link.is_in_trouble() || node == nullptr || logs.size() == most_logs) continue;
                const kube::Pod* pod = pod_of(state_, *node);
                kube::Client* client = context_.fleet().client_of(*node);
                if (pod == nullptr || client == nullptr || state_.inspected(node->name) == nullptr) continue;
                if (node->worker.has_failed()) continue;
                kube::LogQuestion question{node->ns, node->pod, container_of(*pod, *node)};
                question.tail = 100;
                question.since_seconds = 60;
                if (!logs.contains(node->name)) logs[node->name] = std::make_unique<kube::PodLog>(*client, question);
            }
        const auto all_ended = [&] { return std::ranges::all_of(logs, [](auto& log) { return log.second->ended(); }); };
        (void)context_.loop().run(all_ended, Deadline::after(inspection_round_timeout));
        for (ProcessState* process : nodes_)
            if (const auto log = logs.find(process->name); log != logs.end())
                for (kube::LogLine& line : log->second->take()) process->log.push_back(std::move(line.text));
    }

    Context& context_;
    InstanceState& state_;
    std::vector<ProcessState*> nodes_;  // those that were inspected
    TimePoint first_read_;
};

}  // namespace

Result<void> inspect(Context& context, InstanceState& state, TimePoint details_read) {
    return Inspector(context, state, details_read).run();
}

}  // namespace redisctl::observe
