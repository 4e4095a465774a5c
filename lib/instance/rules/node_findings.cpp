#include "base/reasons.h"
#include "base/text.h"
#include "fleet/refusal.h"
#include "model/data_difference.h"
#include "model/isolation.h"
#include "model/lag.h"
#include "model/liveness.h"
#include "model/replication.h"
#include "model/role_labels.h"
#include "redis/keyspace.h"
#include "rules/address_findings.h"
#include "rules/capacity.h"
#include "rules/emergency_findings.h"
#include "rules/findings.h"
#include "rules/starting_replicas.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <set>

namespace redisctl::rules {

namespace {

using redis::Role;

std::string master_text(const NodeState& node) {
    return node.master_node.empty() ? model::reported_address(node.view->master_host, node.view->master_port)
                                    : node.master_node;
}

bool are_ready_pods_closed_to_port_forward(const InstanceState& state) {
    const auto is_closed = [&](const NodeState& node) {
        if (node.view || node.error()->reason != reasons::port_refused) return false;
        // A server that resets the connection was reached.
        if (!fleet::is_refused(*node.error())) return false;
        const kube::Pod* pod = kube::pod_named(state.pods, node.pod);
        return pod != nullptr && pod->ready;
    };
    return state.nodes.size() > 1 && std::ranges::all_of(state.nodes, is_closed);
}

void about_error(Findings& out, const std::string& name, const Error& error, const fleet::Node& node,
                 const InstanceState& state) {
    const char* code = "NODE_ERROR";
    if (error.reason == reasons::not_running || error.reason == reasons::diagnostic_mode)
        code = "NODE_NOT_RUNNING";
    else if (error.reason == reasons::loading)
        code = "LOADING";
    else if (error.code == ErrorCode::unreachable || error.code == ErrorCode::timeout ||
             error.code == ErrorCode::interrupted)
        code = "NODE_UNREACHABLE";
    else if (error.code == ErrorCode::unauthenticated || error.code == ErrorCode::forbidden)
        code = "NODE_DENIED";
    auto message = error.cause.empty() ? error.message : fmt::format("{} ({})", error.message, error.cause);
    // A node that is only remembered may have been removed permanently.
    const bool may_be_removed = node.remembered && model::is_gone(error);
    if (may_be_removed && node.kind == fleet::NodeKind::redis && !state.sentinels.empty()) {
        message += "; start it again, or remove it from the Sentinels if it is permanently gone";
        if (model::may_be_forgotten(state, *state.node(name)))
            return out.add(Severity::warning, code, name, std::move(message), out.command("sentinel reset"));
        return out.add(Severity::warning, code, name, std::move(message),
                       "to see from when it can be removed: " + out.command("sentinel reset", "--dry-run"));
    }
    if (const SentinelState* sentinel = state.sentinel(name); sentinel != nullptr && node.pod.empty() &&
                                                              model::is_gone(error) &&
                                                              model::announces_wrong_address(state, *sentinel))
        return out.add(Severity::critical, code, name,
                       message + "; it still publishes hello messages, so it runs at another address than it announces",
                       "correct its announce-ip or announce-port; to check it at its own address: " +
                           Hint::again("--sentinel", "HOST:26379"));
    const bool is_out_of_reach = node.worker.has_failed() && model::is_gone(error);
    // A port-forward does not know the container.
    const bool needs_log = error.hint.empty() || is_out_of_reach || error.reason == reasons::port_refused;
    std::string hint = needs_log ? out.look_at(node) : error.hint;
    if (error.reason == reasons::connect_timeout && !node.pod.empty())
        message = fmt::format("{} on Kubernetes node {} does not respond: {}", name, node.k8s_node, message);
    if (are_ready_pods_closed_to_port_forward(state))
        hint = "port-forward does not work with sandboxes such as gVisor and Kata; from inside the cluster: " +
               out.command("status", "--via", "direct") + "\n" + hint;
    const bool others_answer =
        node.kind == fleet::NodeKind::redis
            ? std::ranges::any_of(state.nodes, [](const auto& other) { return other.view.has_value(); })
            : std::ranges::any_of(state.sentinels, [](const auto& other) { return other.view.has_value(); });
    if (others_answer && error.code == ErrorCode::unauthenticated) {
        message += "; the other nodes accept these credentials, so this node's requirepass or ACL user differs";
        if (node.kind == fleet::NodeKind::redis)
            hint += "\nto give it the same password as the other nodes: " +
                    out.command("password sync", "--to-password-file", "FILE");
    }
    if (error.reason == reasons::busy)
        hint = "wait for the script to finish; if it hangs and has not written anything, run: " +
               out.command("cli", "--node", name, "--", "SCRIPT", "KILL");
    // While the replicas' links are still up, no other finding reports that the master may be dead.
    const bool may_be_dead = model::is_gone(error) && !is_out_of_reach && !error.in_tunnel;
    const auto is_linked_to_it = [&](const NodeState& other) {
        return other.view && other.view->link_up == true && other.master_node == name;
    };
    // The replicas were read again after the timeout, so data from the last second shows that the master runs.
    const auto has_just_heard_it = [&](const NodeState& other) {
        return is_linked_to_it(other) && error.code == ErrorCode::timeout && other.view->last_io_seconds == 0;
    };
    if (may_be_dead && std::ranges::any_of(state.nodes, is_linked_to_it) &&
        std::ranges::none_of(state.nodes, has_just_heard_it))
        hint += fmt::format("{}if it still does not respond: {}", hint.empty() ? "" : "\n",
                            out.command("failover", replace_master_arguments(name)));
    if (hint.empty() && model::is_gone(error))
        hint =
            state.sentinels.empty() && node.named
                ? fmt::format(
                      "start it again; if it is permanently gone, omit --host {}, or remove it from config.yaml", name)
                : "start it again";
    out.add(may_be_removed ? Severity::warning : Severity::critical, code, name, std::move(message), std::move(hint));
}

void about_silence(Findings& out, const auto& process, const InstanceState& state) {
    if (process.view) return;
    const model::Voucher voucher = model::who_vouches_for(state, process);
    if (voucher != model::Voucher::nobody) return add_missing_route(out, process, voucher);
    about_error(out, process.name, *process.error(), process, state);
}

void about_writes(Findings& out, const fleet::Node& asked, const NodeState& node, const InstanceState& state) {
    const std::string& word = node.view->refuses_writes;
    if (word.empty()) return;
    std::string why, advice;
    std::optional<Hint> fix;
    if (word == "PAUSED") {
        return out.add(
            Severity::critical, "WRITES_REFUSED", node.name,
            fmt::format(
                "{} is blocking all writes: its clients were paused (CLIENT PAUSE), either manually or by a failover",
                node.name),
            out.command("heal"));
    }
    if (word == "MISCONF") {
        const bool another_saves = std::ranges::any_of(state.nodes, [](const NodeState& other) {
            return other.is_replica() && other.view->link_up == true && !other.view->save_failed;
        });
        why = "it cannot save to disk; check its disk and its log";
        if (another_saves)
            fix = out.command("failover");
        else
            advice = fmt::format("{}\nwhen the cause is fixed, a successful save lets it accept writes again: {}",
                                 out.read_log(asked, {}), out.command("bgsave", "--node", node.name, "--until-done"));
    } else if (word == "OOM") {
        why = "its memory is full, and it cannot evict any key" + memory_holders(node);
        advice = memory_overhead_hint(out, node);
        // A pod's server reports the memory of its machine, not the limit of its container.
        fix = asked.pod.empty() && node.view->larger_maxmemory > 0
                  ? set_maxmemory(out, state, node, node.view->larger_maxmemory)
                  : out.command("bigkeys");
    } else if (node.view->wanted_replicas >= redis::fencing_minimum) {
        why = "an interrupted operation left writes blocked";
        fix = out.command("heal");
    } else if (state.masters.agreed != node.name) {
        // Lowering the setting would let a deposed master accept writes that are then lost.
        why = "it has too few replicas for min-replicas-to-write, and is not the instance's master";
        fix = out.command("heal");
    } else {
        const int64_t follow = node.view->good_replicas.value_or(0);
        why = fmt::format("min-replicas-to-write is {1}, but only {0} of the replicas are within min-replicas-max-lag",
                          follow, node.view->wanted_replicas);
        // The setting is the cause only if no replica is missing.
        const auto missing = std::ranges::find_if(state.nodes, [&](const NodeState& other) {
            return &other != &node && (!other.view || other.view->link_up == false || other.lag_seconds > 1);
        });
        if (missing != state.nodes.end())
            return out.add_undiagnosed(Severity::critical, "WRITES_REFUSED", node.name,
                                       fmt::format("{} refuses every write with {}: {}; recover replica {}", node.name,
                                                   word, why, missing->name));
        fix = out.command("config set", "min-replicas-to-write", follow, "--node", node.name);
    }
    std::string message = fmt::format("{} refuses every write with {}: {}", node.name, word, why);
    if (!advice.empty()) return out.add(Severity::critical, "WRITES_REFUSED", node.name, std::move(message), advice);
    if (fix) return out.add(Severity::critical, "WRITES_REFUSED", node.name, std::move(message), *fix);
    out.add(Severity::critical, "WRITES_REFUSED", node.name, std::move(message), out.look_at(asked));
}

// `master`: the node that it replicates from, if that belongs to the instance.
void about_link(Findings& out, const NodeState& node, const NodeState* master) {
    const auto& view = *node.view;
    if (view.is_resyncing) {
        out.add(Severity::warning, "REPLICA_SYNCING", node.name,
                fmt::format("{} is doing a full resync from {}: it cannot be promoted until the resync finishes",
                            node.name, master_text(node)),
                out.command("replication-info"));
        return;
    }
    if (view.link_up != false) return;
    auto since = view.link_down_seconds ? fmt::format(" (for {} s)", *view.link_down_seconds) : std::string();
    std::string message = fmt::format("{} is disconnected from its master {}{}", node.name, master_text(node), since);
    if (master && master->view)
        return out.add_undiagnosed(Severity::critical, "REPLICA_LINK_DOWN", node.name, std::move(message));
    out.add(Severity::critical, "REPLICA_LINK_DOWN", node.name, std::move(message), out.look_at(node));
}

void about_terminating_master(Findings& out, const InstanceState& state, const NodeState& replica,
                              const NodeState& master) {
    Hint hint = out.command("failover", replace_master_arguments(master.name));
    if (state.has_master()) hint = out.command("heal");
    if (state.only_master() == &master) hint = out.command("failover", "--from", master.name);
    const char* sign_of_life = master.view ? " but still responds" : "";
    out.add(Severity::critical, "MASTER_TERMINATING", replica.name,
            fmt::format("{} replicates from {}, which is being deleted{}", replica.name, master.name, sign_of_life),
            hint);
}

void about_history(Findings& out, const NodeState& node, const NodeState& top) {
    const auto& view = *node.view;
    if (view.is_resyncing) return;
    const auto& master = *top.view;
    bool known = !view.replid.empty() && !master.replid.empty();
    if (known && view.link_up == false && !model::same_history(view, master)) {
        const bool is_empty = redis::is_known_empty(view);
        out.add(Severity::warning, "REPLICA_ON_OTHER_HISTORY", node.name,
                fmt::format("{0} and {1} have different replication histories: when {0} reconnects, it does a full "
                            "resync{2}",
                            node.name, top.name, is_empty ? "" : " and loses its own writes"),
                out.command("replication-info"));
    } else if (view.link_up == true && !node.lag_bytes) {
        out.add(Severity::warning, "LAG_UNKNOWN", node.name,
                fmt::format("the lag of {} behind {} is unknown", node.name, top.name),
                out.command("replication-info"));
    }
}

// Equal offsets do not prove equal data.
void about_data(Findings& out, const NodeState& node, const InstanceState& state) {
    const NodeState* master = linked_master(state, node);
    if (master == nullptr) return;
    const std::optional<model::KeyDifference> keys = model::compare_keys(*master->view->data, *node.view->data);
    const bool differs = keys && keys->is_certain;
    const std::string why = differs ? keys->text : model::replication_errors(*node.view->data);
    if (why.empty()) return;
    out.add(differs && keys->lacks_keys ? Severity::critical : Severity::warning, "REPLICA_DATA_DIFFERS", node.name,
            fmt::format("{} {} the same data as {}: {}", node.name, differs ? "does not have" : "may not have",
                        master->name, why),
            out.command("resync-replica", node.name, "--full"));
}

void about_label(Findings& out, const InstanceState& state, const NodeState& node,
                 const std::vector<model::WrongLabel>& wrong) {
    const Hint hint = out.command("label sync", "--dry-run");
    const auto master = model::says_master(node.role_label);
    if (master && node.view->role != Role::unknown && *master != (node.view->role == Role::master))
        out.add(Severity::warning, "ROLE_LABEL_MISMATCH", node.name,
                fmt::format("pod {} is labelled {} but is a {}", node.pod, node.role_label,
                            redis::role_name(node.view->role)),
                hint);
    if (master) return;
    for (const model::WrongLabel& label : wrong) {
        if (label.node != node.name || !label.is_master) continue;
        const std::vector<std::string> services = services_led_by(state, label.key);
        if (!services.empty())
            out.add(Severity::warning, "ROLE_LABEL_MISMATCH", node.name,
                    fmt::format("pod {} is the master but lacks the label {}={}, which Service {} selects", node.pod,
                                label.key, label.to, some_of(services)),
                    hint);
    }
}

}  // namespace

bool heard_by_master(const fleet::Node& node, const InstanceState& state) {
    constexpr int64_t moment = 2;
    for (const NodeState& other : state.nodes) {
        if (!other.view) continue;
        for (const redis::AttachedReplica& line : other.view->replicas)
            if (node.address == net::HostPort{line.host, line.port} && line.state == "online" &&
                line.lag_seconds.value_or(moment + 1) <= moment)
                return true;
    }
    return false;
}

void find_about_nodes(Findings& out, const InstanceState& state, const model::Graph& graph) {
    bool cluster = state.traits().is_cluster();
    const bool has_master = state.has_master();
    std::set<size_t> circling;
    for (const auto& circle : graph.loops) circling.insert(circle.begin(), circle.end());

    const std::vector<model::WrongLabel> wrong = wrong_labels(state);
    std::map<std::string, std::string> versions;
    for (size_t i = 0; i < state.nodes.size(); i++) {
        const auto& node = state.nodes[i];
        const auto& asked = state.nodes[i];
        about_silence(out, node, state);
        if (!node.view) continue;
        const auto& view = *node.view;
        if (graph.first[i] != i) {
            out.add(Severity::warning, "SAME_PROCESS", node.name,
                    fmt::format("{} and {} are the same process", state.nodes[graph.first[i]].name, node.name),
                    fmt::format("specify the node only once: omit {}", node.name));
            continue;
        }
        if (!view.version.empty()) versions.try_emplace(view.server + " " + view.version, node.name);
        const bool replica_has_data = std::ranges::any_of(state.nodes, [&](const NodeState& other) {
            return other.view && other.master_node == node.name && other.view->link_down_seconds;
        });
        if (view.loading == true && view.role == Role::master && replica_has_data)
            out.add(Severity::critical, "LOADING", node.name,
                    fmt::format("{} is loading its data after a restart; its replicas may have newer data, which they "
                                "will lose once it finishes loading",
                                node.name),
                    out.command("failover", replace_master_arguments(node.name)));
        else if (view.loading == true)
            out.add(view.role == Role::master ? Severity::critical : Severity::warning, "LOADING", node.name,
                    fmt::format("{} is loading its data and does not serve commands yet", node.name),
                    out.command("wait", "--for", "healthy"));
        if (!view.failover_state.empty() && view.failover_state != "no-failover")
            out.add(Severity::warning, "FAILOVER_IN_PROGRESS", node.name,
                    fmt::format("{} is in the middle of a failover: {}", node.name, view.failover_state),
                    out.command("replication-info"));
        about_label(out, state, node, wrong);
        if (view.role == Role::master) about_writes(out, asked, node, state);
        if (view.role != Role::replica || awaits_operator(state, node)) continue;
        // Repairing such a link would erase the last copy of the data.
        const bool may_be_last_copy = out.has("MASTER_EMPTIED") || out.has("MASTER_OUTDATED");
        if (view.link_up != true && may_be_last_copy) continue;
        about_link(out, node, graph.master[i] ? &state.nodes[*graph.master[i]] : nullptr);
        if (cluster) continue;
        if (view.read_only == false)
            out.add(Severity::warning, "WRITABLE_REPLICA", node.name,
                    fmt::format("{} is a writable replica (replica-read-only no): writes made on it are never "
                                "replicated and are lost at its next full resync",
                                node.name),
                    out.command("config set", "replica-read-only", "yes", "--node", node.name) +
                        "\nthen discard the writes made on the replica: " +
                        out.command("resync-replica", node.name, "--full"));
        about_data(out, node, state);
        const auto& followed = graph.master[i];
        if (followed && state.nodes[*followed].is_replica() && !circling.contains(i))
            out.add(
                Severity::warning, "REPLICA_OF_REPLICA", node.name,
                fmt::format("{} replicates from {}, which is a replica itself", node.name, state.nodes[*followed].name),
                out.cure_or("replication-info"));
        if (followed && state.nodes[*followed].terminating) {
            about_terminating_master(out, state, node, state.nodes[*followed]);
        } else if (const fleet::Stranger* foreign = state.stranger_over(node.name)) {
            out.add(Severity::critical, "ORPHAN", node.name,
                    fmt::format("{} replicates from {}, which belongs to another instance: {}", node.name,
                                foreign->node.name, foreign->why),
                    out.command("heal"));
        } else if (model::has_started_detached(state, node)) {
            out.add(Severity::critical, "ORPHAN", node.name,
                    fmt::format("{} was replaced as the master, and stays detached until its own writes are saved",
                                node.name),
                    out.command("heal"));
        } else if (!followed && redis::is_parked(view) && state.masters.unselected.empty()) {
            out.add(Severity::critical, "ORPHAN", node.name,
                    fmt::format("{} is detached: it replicates from {}, the address that redisctl uses for no master",
                                node.name, master_text(node)),
                    out.cure_or("replication-info"));
        } else if (!followed && !view.master_host.empty() && state.masters.unselected.empty()) {
            const bool meant = view.link_up == true && !has_master;
            out.add(meant ? Severity::warning : Severity::critical, "ORPHAN", node.name,
                    fmt::format("{} replicates from {}, which is not a node of this instance{}", node.name,
                                master_text(node), meant ? ": clients can write only to that server" : ""),
                    meant ? out.command("replication-info") : out.cure_or("replication-info"));
        }
        if (const model::ChainEnd end = graph.end[i];
            end.kind == model::ChainEnd::node && state.nodes[end.last].is_master())
            about_history(out, node, state.nodes[end.last]);
    }
    for (const SentinelState& sentinel : state.sentinels) about_silence(out, sentinel, state);

    for (const fleet::Stranger& foreign : state.strangers)
        if (!foreign.named && !foreign.certain && foreign.master && !state.sentinels.empty())
            out.add(Severity::critical, "OTHER_SYSTEM", foreign.node.name,
                    fmt::format("{} is a master with a separate replication history, but the Sentinels list it as a "
                                "replica: within about 10 s they will demote it, and its data will be lost",
                                foreign.node.name),
                    Hint("status", "--host", foreign.node.name));
        else if (foreign.named)
            out.add(Severity::warning, "OTHER_SYSTEM", foreign.node.name,
                    fmt::format("{} belongs to another instance and will not be changed: {}", foreign.node.name,
                                foreign.why),
                    Hint("status", "--host", foreign.node.name));

    if (versions.size() > 1) {
        std::string list;
        for (const auto& [version, node] : versions)
            list += fmt::format("{}{} ({})", list.empty() ? "" : ", ", version, node);
        out.add(Severity::warning, "MIXED_VERSIONS", "", "the nodes run different versions: " + list,
                out.command("version"));
    }
}

}  // namespace redisctl::rules
