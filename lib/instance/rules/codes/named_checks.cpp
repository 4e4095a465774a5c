#include "rules/codes/named_checks.h"

#include "base/text.h"
#include "rules/codes/finding_codes.h"

#include <algorithm>
#include <vector>

namespace redisctl::rules {

namespace {

// In NamedCheck::commands, "failover" stands for all of these.
constexpr std::string_view commands_that_fail_over =
    "failover,switchover,promote-replica,return-home,evacuate,guard,restart,upgrade,scale,migrate";

bool is_in_comma_list(std::string_view word, std::string_view list) {
    return std::ranges::count(split(list, ','), word) > 0;
}

std::string in_code_spelling(std::string_view word) {
    std::string code = upper(word);
    std::ranges::replace(code, '-', '_');
    return code;
}

}  // namespace

bool NamedCheck::can_be_overridden_in(std::string_view command) const {
    const std::string_view first_word = command.substr(0, command.find(' '));
    const bool is_in_failover = is_in_comma_list("failover", commands);
    return is_in_comma_list(first_word, commands) ||
           (is_in_failover && is_in_comma_list(first_word, commands_that_fail_over));
}

std::span<const NamedCheck> named_checks() {
    static const std::vector<NamedCheck> checks{
        {"background-save", "failover", "the master is running a background save or an AOF rewrite"},
        {"backlog-size", "failover", "the new master's replication backlog is too small for the write rate"},
        {"data", "failover", "the replica lacks data that the master has"},
        {"drift", "failover", "neither the master nor the replica to promote is the chart's initial master",
         "HOME_DRIFT"},
        {"features", "failover", "the replica lacks a module or a feature that the master has"},
        {"gitops", "failover,password,drill", "Argo CD or Flux would revert the change", "GITOPS_UNDOES_FAILOVER",
         true},
        {"k8s-node", "failover", "the replica's Kubernetes node is not Ready, or is cordoned or tainted"},
        {"last-save", "failover", "the master's last save failed"},
        {"latency", "failover", "the master responds slowly"},
        {"maxclients", "failover", "the replica's `maxclients` is too low for the master's clients"},
        {"maxmemory", "failover", "the replica's `maxmemory` is too low for the master's data"},
        {"maxmemory-policy", "failover", "the replica has another eviction policy than the master"},
        {"modules", "failover", "a module may write while writes are paused, or is missing in the new instance"},
        {"offset-gap", "failover", "the replica is too far behind the master", "REPLICA_LAGS"},
        {"other-nodes", "failover", "a node does not respond, and could be a second master"},
        {"persistence", "failover,drill",
         "the replica persists its data less durably than the master; in a drill, the master does not persist it"},
        {"probes", "failover", "a pod's probe fails while another pod is away", "PROBE_DEPENDS_ON_POD"},
        {"replication-errors", "failover", "the replica has failed to apply replicated commands",
         "REPLICA_DATA_DIFFERS", true},
        {"rollout", "failover", "a StatefulSet is replacing its pods"},
        {"sentinel-agreement", "failover", "the Sentinels do not all report the same master and epoch"},
        {"sentinel-quorum", "failover", "too few Sentinels are available for an automatic failover"},
        {"sentinel-rights", "failover", "a node rejects the Sentinels' commands", "SENTINEL_CANNOT_FAIL_OVER", true},
        {"sentinels-silent", "failover", "no Sentinel responds"},
        {"services", "failover", "the Services cannot be read, or cannot be routed to the replica", "SERVICES_UNKNOWN",
         true},
        {"target-priority", "failover", "the replica has priority 0; only an emergency failover can override this"},
        {"target-read-only", "failover", "the replica is writable, and may have writes of its own", "WRITABLE_REPLICA"},
        {"terminating", "failover", "a pod is being deleted"},
        {"users", "failover", "the replica lacks ACL users that the master has"},
        {"witness-path", "failover", "only the master's kubelet is unreachable, so the master may still be serving"},

        {"failover-state", "", "another failover is in progress", "FAILOVER_IN_PROGRESS"},
        {"headless-service", "", "clients reach the master by a Service that cannot be moved",
         "MASTER_SERVICE_CANNOT_MOVE"},
        {"listed-once", "", "a node is known under two addresses", "NODE_LISTED_TWICE"},
        {"restart", "", "after the change, a restart could lose writes; a planned change then needs `--confirm`"},
        {"reverse-login", "", "the master could not log in to the new master", "MASTER_CANNOT_LOG_IN"},
        {"rollback-login", "", "the replica could not log in to the master again", "REPLICA_CANNOT_LOG_IN"},
        {"sentinels-forget", "", "restarted Sentinels would forget the failover", "SENTINELS_FORGET_FAILOVER"},
        {"start-scripts", "", "it is unknown whether the pods' start scripts undo the failover",
         "START_SCRIPT_UNKNOWN"},

        {"guard", "evacuate,guard", "no guard runs, and the chart restarts a drained pod as a second master"},
        {"master", "evacuate,guard", "the instance does not have exactly one master that responds"},
        {"node-name", "evacuate,guard", "the name of the Kubernetes node cannot be verified"},
        {"remaining-replicas", "evacuate,guard,restart,upgrade",
         "fewer replicas would remain than `min-replicas-to-write` requires"},
        {"remaining-sentinels", "evacuate,guard", "fewer Sentinels would remain than the quorum"},
        {"replica-elsewhere", "evacuate,guard", "no connected replica runs on another Kubernetes node"},

        {"backup", "upgrade,drill", "there is no recent backup"},
        {"findings", "restart,upgrade", "the instance has findings that make a rollout unsafe"},
        {"hooks", "upgrade", "the deployed hooks of `harden` may fail with the new image's `redis-cli`"},
        {"operator", "restart,upgrade,scale", "the instance's operator is not working, or would revert the change"},
        {"rdb-version", "upgrade", "the new version may be unable to load the current data"},

        {"data-files", "harden", "a node has neither an AOF nor save points, so replacing the pods can erase the data"},
        {"hook-commands", "harden", "the user `default` may not run the commands that the hooks need"},
        {"hook-probe", "harden", "the hooks would not work in the Redis container"},
        {"readiness", "harden", "a replica would not become Ready without a master, and so hold back the master's pod"},
        {"replication", "harden", "a replica is not connected to the master"},

        {"damage", "rebuild", "the pod's log does not show a damaged AOF or RDB"},
        {"free-space", "rebuild", "the volume has no room for the data beside the damaged files"},
        {"other-copy", "rebuild", "the pod may hold the only or the newest copy of the data"},
        {"replica-data", "rebuild", "a sync from this pod would overwrite the data of other nodes"},
        {"nodes-answer", "label", "a node does not respond, and could be a second master"},

        {"memory", "restore,snapshot,drill", "the data would exceed `maxmemory` or a container's memory limit"},
        {"stall", "restore,snapshot", "restoring a large key would block the master for a long time"},

        {"masterauth", "password", "a replica may still log in with the old password"},
        {"pods-restarted", "password", "pods that read the Secret still have the old password"},

        {"majority", "sentinel", "no majority of the Sentinels agrees"},
        {"one-master", "sentinel", "the instance does not have exactly one master"},
        {"quorum-left", "sentinel", "fewer Sentinels than the quorum remain while one is reset"},
        {"renamed-commands", "sentinel", "the master has renamed commands, whose Sentinel settings cannot be copied"},
        {"scripts-elsewhere", "sentinel", "a Sentinel lacks a script that the others have"},

        {"format", "migrate", "the new instance may be unable to load the data of the old one"},
        {"sentinel-clients", "migrate", "clients still use the old instance's Sentinels"},
        {"target-sentinels", "migrate", "a Sentinel of the new instance cannot be told what to monitor"},

        {"clients", "drill", "the instance has more clients or writes than a test instance usually has"},
        {"healthy", "drill", "the instance is not healthy"},
        {"name", "drill", "a name contains 'prod' or 'live'"},
    };
    return checks;
}

const NamedCheck* find_named_check(std::string_view word) {
    const std::string code = in_code_spelling(word);
    const auto is_named = [&](const NamedCheck& check) {
        return in_code_spelling(check.name) == code || (!check.code.empty() && check.code == code);
    };
    const auto found = std::ranges::find_if(named_checks(), is_named);
    return found == named_checks().end() ? nullptr : &*found;
}

std::string problem_name(std::string_view check) {
    const auto found = std::ranges::find(named_checks(), check, &NamedCheck::name);
    const bool is_finding = found != named_checks().end() && !found->code.empty() && !found->has_other_causes;
    return std::string(is_finding ? found->code : check);
}

std::string finding_code_for(std::string_view word) {
    std::string code = in_code_spelling(word);
    const NamedCheck* check = find_named_check(word);
    if (find_code(code) != nullptr || check == nullptr || check->code.empty()) return code;
    return std::string(check->code);
}

}  // namespace redisctl::rules
