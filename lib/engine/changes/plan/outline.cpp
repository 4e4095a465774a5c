#include "changes/plan/outline.h"

#include "base/shell_words.h"
#include "base/text.h"
#include "changes/plan/service_step.h"
#include "changes/plan/steps.h"
#include "model/addresses.h"
#include "model/isolation.h"
#include "redis/node_view.h"

#include <fmt/core.h>

#include <algorithm>
#include <optional>
#include <utility>
#include <variant>

namespace redisctl::changes {

namespace {

using OutlineSubject = OutlineLine::Subject;

bool is_command(const Words& words, const Words& prefix) {
    return words.size() >= prefix.size() && std::equal(prefix.begin(), prefix.end(), words.begin());
}

bool action_sends(const Action& action, const std::string& node, const Words& words) {
    const auto* send = std::get_if<Send>(&action);
    if (send == nullptr) return false;
    return std::ranges::any_of(
        send->to, [&](const Send::To& to) { return to.node == node && std::ranges::count(to.commands, words) > 0; });
}

bool is_bookkeeping_command(const Words& words) {
    const std::vector<Words> prefixes{{"MULTI"}, {"EXEC"}, {"WAIT"}, {"CONFIG", "RESETSTAT"}};
    return std::ranges::any_of(prefixes, [&](const Words& prefix) { return is_command(words, prefix); });
}

// A pin and its removal leave the Service's selector as it was.
bool moves_service(const Step& step, const std::string& service) {
    const auto* patch = std::get_if<PatchSelector>(&step.action);
    if (patch == nullptr || patch->service != service) return false;
    return unpin_step_of(step).empty() && !step.id.starts_with("unpin-" + service);
}

class OutlineBuilder {
  public:
    explicit OutlineBuilder(const Plan& plan) : plan_(plan) {}

    std::vector<OutlineLine> build(std::span<const Step> steps) {
        for (const Step& step : steps) {
            step_ = &step;
            if (is_protection_step(step) && !std::holds_alternative<Send>(step.action))
                add_protection();
            else
                std::visit([this](const auto& action) { add_action(action); }, step.action);
        }
        for (OutlineLine& line : lines_) std::ranges::sort(line.names, natural_less);
        std::ranges::stable_partition(lines_, [](const OutlineLine& line) { return line.purpose < Purpose::protect; });
        return std::move(lines_);
    }

  private:
    // Recipients of the same command share a line, unless the promotion lies between them.
    void add(OutlineLine line) {
        const auto is_same = [&](const OutlineLine& other) {
            return other.purpose == line.purpose && other.subject == line.subject && other.text == line.text &&
                   other.remark == line.remark;
        };
        for (const OutlineLine& earlier : lines_) {
            if (!is_same(earlier)) continue;
            std::erase_if(line.names, [&](const auto& name) { return std::ranges::count(earlier.names, name) > 0; });
            if (line.names.empty()) return;
        }
        const std::span open = std::span(lines_).subspan(first_open_line_);
        if (const auto same = std::ranges::find_if(open, is_same); same != open.end()) {
            same->names.insert(same->names.end(), line.names.begin(), line.names.end());
            return;
        }
        lines_.push_back(std::move(line));
        if (lines_.back().purpose == Purpose::promote) first_open_line_ = lines_.size();
    }

    void add_command(Purpose purpose, const std::string& node, std::string command, std::string remark = {}) {
        add({purpose, OutlineSubject::nodes, {node}, std::move(command), std::move(remark)});
    }

    void add_sentence() { add({.text = step_->why}); }

    void add_protection() {
        if (is_changing(step_->action)) add({.purpose = Purpose::protect, .text = step_->why});
    }

    void add_disconnection(const std::string& node) { add_command(Purpose::disconnect, node, "CLIENT KILL"); }

    void add_hello(const std::string& sentinel, const std::string& master) {
        add({Purpose::notify, OutlineSubject::sentinels, {sentinel}, "PUBLISH __sentinel__:hello", master});
    }

    // The arguments stay as they are if they already spell the node's name, or belong to no known node.
    std::string address_text(const std::string& host, const std::string& port) const {
        const std::string address = fmt::format("{}:{}", host, port);
        const auto has_address = [&](const std::string& node) {
            const auto known = plan_.addresses.find(node);
            const bool is_listed = known != plan_.addresses.end() && std::ranges::count(known->second, address) > 0;
            return node != address && (is_listed || node == model::first_dns_label(host));
        };
        if (has_address(plan_.to)) return plan_.to;
        for (const auto& [node, addresses] : plan_.addresses)
            if (has_address(node)) return node;
        return shell_line({host, port});
    }

    void add_replicaof(const std::string& node, const Words& words) {
        if (words == Words{"REPLICAOF", "NO", "ONE"})
            return add_command(step_->commits ? Purpose::promote : Purpose::detach, node, shell_line(words));
        if (words == replicaof(redis::parking_host, redis::parking_port))
            return add_command(Purpose::detach, node, shell_line(words), "an unused address");
        if (const std::optional<ServiceMove> move = service_move_of(*step_))
            return add_command(Purpose::repoint, node, "REPLICAOF " + move->service, "the Service");
        add_command(Purpose::repoint, node, "REPLICAOF " + address_text(words[1], words[2]));
    }

    // Whether the command takes back a temporary change of an earlier step.
    bool reverts_earlier_step(const std::string& node, const Words& words) const {
        return std::any_of(plan_.steps.data(), step_, [&](const Step& earlier) {
            return std::ranges::any_of(earlier.undo,
                                       [&](const Action& undo) { return action_sends(undo, node, words); });
        });
    }

    void add_commands(const Send::To& to) {
        if (to.commands.empty()) return;
        if (is_command(to.commands.front(), {"PUBLISH", "__sentinel__:hello"})) {
            // The copy on the new master's channel only repeats the hello.
            if (to.node != plan_.to) add_hello(to.node, plan_.to);
            return;
        }
        // The settings in a transaction only protect its role change.
        const bool is_transaction = to.commands.front() == Words{"MULTI"};
        for (const Words& words : to.commands) {
            const bool is_detail = is_transaction && is_command(words, {"CONFIG", "SET"});
            const bool ends_pause = words == Words{"CLIENT", "UNPAUSE"} && to.commands.size() > 1;
            if (words.size() == 3 && words.front() == "REPLICAOF")
                add_replicaof(to.node, words);
            else if (is_command(words, {"CLIENT", "KILL"}))
                add_disconnection(to.node);
            else if (words == Words{"CONFIG", "REWRITE"})
                add_command(Purpose::persist, to.node, shell_line(words));
            else if (stops_writes(*step_))
                add_command(Purpose::stop_writes, to.node, shell_line(words));
            else if (!is_detail && !ends_pause && !is_bookkeeping_command(words) &&
                     !reverts_earlier_step(to.node, words))
                add_command(Purpose::configure, to.node, shell_line(words));
        }
    }

    void add_action(const Send& send) {
        for (const Send::To& to : send.to) add_commands(to);
    }

    void add_action(const HandOver& over) {
        if (over.closes_first) add_disconnection(over.from);
        add_command(Purpose::promote, over.from, "FAILOVER TO " + address_text(over.host, std::to_string(over.port)),
                    "lossless REPLICAOF NO ONE");
        add_action(over.after_promotion);
        if (over.pause_ms > 0) add_disconnection(over.from);
    }

    void add_action(const Promote& promote) { add_command(Purpose::promote, promote.node, "REPLICAOF NO ONE"); }

    void add_action(const SentinelFailover& failover) {
        Words words{"SENTINEL", "FAILOVER", failover.master};
        if (failover.coordinated) words.emplace_back("COORDINATED");
        const char* effect = failover.coordinated ? "FAILOVER TO" : "REPLICAOF NO ONE on";
        add({Purpose::promote,
             OutlineSubject::sentinels,
             {failover.sentinel},
             shell_line(words),
             fmt::format("runs {} {}", effect, failover.to)});
    }

    void add_action(const NotifySentinels& notice) {
        const bool is_probe = notice.node == plan_.from || step_->id == "sentinels-agree";
        if (is_probe) return;
        for (const NotifySentinels::Hello& hello : notice.words)
            if (!hello.host.empty()) add_hello(hello.sentinel, notice.node);
    }

    void add_action(const CloseClients& close) { add_disconnection(close.node); }

    void add_action(const PatchSelector& patch) {
        if (!moves_service(*step_, patch.service)) return;
        const auto pod = patch.to.find(std::string(kube::pod_name_label));
        const std::string target = pod != patch.to.end() ? pod->second : awaited_pod(patch.service);
        if (target.empty()) return add_sentence();
        add({Purpose::move_clients, OutlineSubject::services, {patch.service}, "-> " + target});
    }

    void add_action(const PatchLabel& patch) {
        // These only let a selector match the pod.
        if (patch.key == kube::pod_name_label || patch.key == model::admission_label) return;
        if (!plan_.is_switch()) return add_sentence();
        if (step_->id.starts_with("unlabel-")) return;  // the other half of moving the label
        const std::string label = fmt::format("label {}={}", patch.key, patch.to);
        std::vector<std::string> services = services_that_follow_labels();
        if (services.empty()) return add({.text = fmt::format("{} -> {}", label, patch.pod)});
        add({Purpose::move_clients, OutlineSubject::services, std::move(services), "-> " + patch.pod, label});
    }

    void add_action(const DeletePod& pod) {
        add({.purpose = Purpose::delete_pod, .text = "kubectl delete pod " + pod.pod});
    }

    void add_action(const SaveDivergentWrites& save) {
        add_command(Purpose::save, save.node, "PSYNC", save.all ? "all data, to a file" : "its own writes, to a file");
    }

    void add_action(const PatchScripts& patch) {
        const char* text = patch.line.empty() ? "restore the scripts" : "patch the scripts";
        add({Purpose::configure, OutlineSubject::config_maps, {patch.config_map}, text});
    }

    void add_action(const Monitor& monitor) {
        const std::string master = address_text(monitor.host, std::to_string(monitor.port));
        add({Purpose::notify,
             OutlineSubject::sentinels,
             {monitor.node},
             fmt::format("SENTINEL MONITOR {} {}", shell_word(monitor.master), master)});
    }

    void add_action(const CopyReplicationLogin& copy) {
        add_command(Purpose::configure, copy.node, "CONFIG SET masterauth");
    }

    void add_action(const LogInAs& login) { add_command(Purpose::configure, login.node, "CONFIG SET masterauth"); }

    void add_action(const WriteProbe& /*probe*/) {}
    void add_action(const ServiceProbe& /*probe*/) {}
    void add_action(const SentinelsAgree& /*wait*/) {}
    void add_action(const Annotate& /*record*/) {}
    void add_action(const RecordPromotion& /*record*/) {}

    // A new kind of action is shown until someone decides that it is routine.
    template <class Other>
    void add_action(const Other& /*action*/) {
        if (is_changing(step_->action)) add_sentence();
    }

    std::string awaited_pod(const std::string& service) const {
        for (const Step& step : plan_.steps)
            if (const auto* wait = std::get_if<AwaitEndpoints>(&step.action); wait && wait->service == service)
                return wait->pod;
        return {};
    }

    std::vector<std::string> services_that_follow_labels() const {
        std::vector<std::string> services;
        for (const Step& step : plan_.steps) {
            const auto* wait = std::get_if<AwaitEndpoints>(&step.action);
            if (wait == nullptr) continue;
            const auto moves_it = [&](const Step& other) { return moves_service(other, wait->service); };
            if (std::ranges::none_of(plan_.steps, moves_it)) services.push_back(wait->service);
        }
        return services;
    }

    const Plan& plan_;
    const Step* step_ = nullptr;
    std::vector<OutlineLine> lines_;
    size_t first_open_line_ = 0;
};

void explain_early_move(const Plan& plan, std::vector<OutlineLine>& lines) {
    if (std::ranges::none_of(plan.steps, &Step::reroutes)) return;
    const auto moves_clients = [](const OutlineLine& line) { return line.purpose == Purpose::move_clients; };
    const auto first = std::ranges::find_if(lines, moves_clients);
    if (first == lines.end()) return;
    lines.insert(std::find_if_not(first, lines.end(), moves_clients),
                 {.purpose = Purpose::move_clients, .text = "first, because a Service takes up to a second to move"});
}

}  // namespace

bool is_outlined(const Plan& plan) {
    return plan.is_switch() || plan.command == "heal";
}

std::vector<OutlineLine> outline_of(const Plan& plan, std::span<const Step> steps) {
    return OutlineBuilder(plan).build(steps);
}

std::vector<OutlineLine> outline_of(const Plan& plan) {
    std::vector<OutlineLine> lines = outline_of(plan, plan.steps);
    if (!plan.is_switch() || lines.empty()) return lines;
    const bool leads_clients = std::ranges::any_of(lines, [](const OutlineLine& line) {
        return line.purpose == Purpose::move_clients || line.purpose == Purpose::notify;
    });
    const auto end_of_switch = [&] {
        return std::ranges::find_if(lines, [](const OutlineLine& line) { return line.purpose >= Purpose::protect; });
    };
    if (std::ranges::count(lines, Purpose::repoint, &OutlineLine::purpose) == 0)
        lines.insert(end_of_switch(), {.purpose = Purpose::repoint, .text = "no other replica needs REPLICAOF"});
    if (leads_clients) {
        explain_early_move(plan, lines);
        return lines;
    }
    const auto last = std::ranges::find(lines.rbegin(), lines.rend(), Purpose::disconnect, &OutlineLine::purpose);
    lines.insert(last == lines.rend() ? end_of_switch() : last.base(),
                 {.purpose = Purpose::move_clients, .text = "you or your proxy must point them at " + plan.to});
    return lines;
}

bool is_routine(const Plan& plan, const Step& step) {
    const auto saves_roles = [](const OutlineLine& line) { return line.purpose == Purpose::persist; };
    return std::ranges::all_of(outline_of(plan, {&step, 1}), saves_roles);
}

bool stops_writes(const Step& step) {
    if (step.opens_window) return true;
    const auto* send = std::get_if<Send>(&step.action);
    if (send == nullptr) return false;
    return std::ranges::any_of(send->to, [](const Send::To& to) {
        // A transaction fences a replica that is detached for a save, and has no clients that write.
        if (to.commands.empty() || to.commands.front() == Words{"MULTI"}) return false;
        return std::ranges::any_of(to.commands, [](const Words& words) {
            return is_command(words, {"CLIENT", "PAUSE"}) || words == config_set("min-replicas-to-write", fence_value);
        });
    });
}

}  // namespace redisctl::changes
