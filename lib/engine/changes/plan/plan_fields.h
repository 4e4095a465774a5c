// The JSON names of a plan's types and members, for both writing and reading. They are a stored format: never rename
// one.
#pragma once

#include "changes/plan/plan.h"

#include <type_traits>

namespace redisctl::changes {

template <class T>
struct Named;  // value: the JSON word of an alternative

// Defines fields(f, x), which calls f(name, member) for each stored member of x.
#define REDISCTL_FIELDS(type, ...)                        \
    void fields(auto& f, std::type_identity_t<type>& x) { \
        __VA_ARGS__;                                      \
    }
// The same for an alternative of Condition or Action, which is stored with "type": word.
#define REDISCTL_ALTERNATIVE(type, word, ...)      \
    template <>                                    \
    struct Named<type> {                           \
        static constexpr const char* value = word; \
    };                                             \
    REDISCTL_FIELDS(type, __VA_ARGS__)

REDISCTL_ALTERNATIVE(RoleIs, "roleIs", f("node", x.node), f("role", x.role))
REDISCTL_ALTERNATIVE(SameProcess, "sameProcess", f("node", x.node), f("runId", x.run_id))
REDISCTL_ALTERNATIVE(Follows, "follows", f("node", x.node), f("master", x.master), f("linked", x.linked))
REDISCTL_ALTERNATIVE(FollowsAddress, "followsAddress", f("node", x.node), f("host", x.host), f("port", x.port))
REDISCTL_ALTERNATIVE(ListedBy, "listedBy", f("node", x.node), f("master", x.master))
REDISCTL_ALTERNATIVE(SettingIs, "settingIs", f("node", x.node), f("name", x.name), f("value", x.value))
REDISCTL_ALTERNATIVE(WritesRefused, "writesRefused", f("node", x.node))
REDISCTL_ALTERNATIVE(HandsOver, "handsOver", f("node", x.node), f("underWay", x.under_way))
REDISCTL_ALTERNATIVE(OffsetGapAtMost, "offsetGapAtMost", f("master", x.master), f("replica", x.replica),
                     f("bytes", x.bytes))
REDISCTL_ALTERNATIVE(SelectorIs, "selectorIs", f("service", x.service), f("selector", x.selector))
REDISCTL_ALTERNATIVE(EndpointsAre, "endpointsAre", f("service", x.service), f("pod", x.pod))
REDISCTL_ALTERNATIVE(LabelIs, "labelIs", f("pod", x.pod), f("key", x.key), f("value", x.value))
REDISCTL_ALTERNATIVE(AnnotationIs, "annotationIs", f("service", x.service), f("key", x.key), f("value", x.value))
REDISCTL_ALTERNATIVE(PodGone, "podGone", f("pod", x.pod), f("uid", x.uid))
REDISCTL_ALTERNATIVE(SentinelsName, "sentinelsName", f("sentinels", x.sentinels), f("master", x.master),
                     f("node", x.node), f("needed", x.needed))
REDISCTL_ALTERNATIVE(SentinelSees, "sentinelSees", f("sentinel", x.sentinel), f("master", x.master), f("node", x.node),
                     f("priority", x.priority))
REDISCTL_ALTERNATIVE(SentinelsSeeReplica, "sentinelsSeeReplica", f("sentinels", x.sentinels), f("master", x.master),
                     f("node", x.node))
REDISCTL_ALTERNATIVE(SentinelInFailover, "sentinelAtIt", f("node", x.node), f("master", x.master))
REDISCTL_ALTERNATIVE(SentinelIdle, "sentinelCalm", f("node", x.node), f("master", x.master))
REDISCTL_ALTERNATIVE(SentinelKnows, "sentinelKnows", f("node", x.node), f("master", x.master),
                     f("replicas", x.replicas), f("sentinels", x.sentinels), f("quorum", x.quorum))
REDISCTL_ALTERNATIVE(SentinelForgot, "sentinelForgot", f("node", x.node), f("master", x.master),
                     f("addresses", x.addresses))
REDISCTL_ALTERNATIVE(SentinelWatches, "sentinelWatches", f("node", x.node), f("master", x.master), f("host", x.host),
                     f("port", x.port))
REDISCTL_ALTERNATIVE(SentinelSettings, "sentinelSettings", f("node", x.node), f("master", x.master),
                     f("settings", x.settings))
REDISCTL_ALTERNATIVE(PasswordKept, "passwordKept", f("password", x.password), f("kept", x.kept))
REDISCTL_ALTERNATIVE(SamePassword, "samePassword", f("one", x.one), f("other", x.other))
REDISCTL_ALTERNATIVE(LogsIn, "logsIn", f("node", x.node), f("password", x.password), f("accepted", x.accepted),
                     f("user", x.user))
REDISCTL_ALTERNATIVE(OnePassword, "onePassword", f("node", x.node), f("user", x.user), f("expected", x.expected))
REDISCTL_ALTERNATIVE(ScriptsHave, "scriptsHave", f("configMap", x.config_map), f("files", x.files), f("line", x.line))
REDISCTL_ALTERNATIVE(LinkIsDown, "linkIsDown", f("node", x.node))
REDISCTL_ALTERNATIVE(PodReplaced, "podReplaced", f("pod", x.pod), f("uid", x.uid), f("master", x.master))

REDISCTL_ALTERNATIVE(Wait, "wait", f("timeoutMs", x.timeout_ms))
REDISCTL_ALTERNATIVE(Send, "send", f("to", x.to))
REDISCTL_ALTERNATIVE(HandOver, "handOver", f("from", x.from), f("to", x.to), f("host", x.host), f("port", x.port),
                     f("timeoutMs", x.timeout_ms), f("probeKey", x.probe_key), f("behind", x.after_promotion),
                     f("pauseMs", x.pause_ms), f("drainMs", x.drain_ms), f("proxyMs", x.proxy_ms),
                     f("closeFirst", x.closes_first), f("withinInstance", x.is_within_instance))
REDISCTL_ALTERNATIVE(TakeBack, "takeBack", f("from", x.from), f("to", x.to), f("host", x.host), f("port", x.port))
REDISCTL_ALTERNATIVE(SentinelFailover, "sentinelFailover", f("sentinel", x.sentinel), f("master", x.master),
                     f("from", x.from), f("to", x.to), f("others", x.others), f("probeKey", x.probe_key),
                     f("coordinated", x.coordinated), f("heldMs", x.held_ms), f("refuse", x.refuse), f("keep", x.keep))
REDISCTL_ALTERNATIVE(SentinelsAgree, "sentinelsAgree", f("sentinels", x.sentinels), f("master", x.master),
                     f("node", x.node), f("addresses", x.addresses), f("patienceMs", x.timeout_ms))
REDISCTL_ALTERNATIVE(NotifySentinels, "tellSentinels", f("words", x.words), f("master", x.master), f("node", x.node),
                     f("epoch", x.epoch), f("all", x.all), f("timeoutMs", x.timeout_ms), f("addresses", x.addresses),
                     f("stableMs", x.stable_ms))
REDISCTL_ALTERNATIVE(Promote, "promote", f("node", x.node), f("probeKey", x.probe_key))
REDISCTL_ALTERNATIVE(CatchUp, "catchUp", f("master", x.master), f("replica", x.replica), f("timeoutMs", x.timeout_ms),
                     f("once", x.once))
REDISCTL_ALTERNATIVE(PatchSelector, "patchSelector", f("service", x.service), f("from", x.from), f("to", x.to),
                     f("targetPort", x.target_port))
REDISCTL_ALTERNATIVE(AwaitEndpoints, "awaitEndpoints", f("service", x.service), f("pod", x.pod),
                     f("settleMs", x.settle_ms), f("timeoutMs", x.timeout_ms))
REDISCTL_ALTERNATIVE(PatchLabel, "patchLabel", f("pod", x.pod), f("key", x.key), f("from", x.from), f("to", x.to))
REDISCTL_ALTERNATIVE(Annotate, "annotate", f("service", x.service), f("values", x.values))
REDISCTL_ALTERNATIVE(WriteProbe, "writeProbe", f("node", x.node), f("key", x.key), f("replicas", x.replicas),
                     f("timeoutMs", x.timeout_ms))
REDISCTL_ALTERNATIVE(ServiceProbe, "serviceProbe", f("service", x.service), f("address", x.address), f("node", x.node),
                     f("key", x.key), f("timeoutMs", x.timeout_ms))
REDISCTL_ALTERNATIVE(DeletePod, "deletePod", f("pod", x.pod), f("uid", x.uid))
REDISCTL_ALTERNATIVE(SaveDivergentWrites, "saveUnshared", f("node", x.node), f("versus", x.versus), f("file", x.file),
                     f("maxBytes", x.max_bytes), f("timeoutMs", x.timeout_ms), f("must", x.must), f("all", x.all),
                     f("shared", x.shared), f("encryption", x.encryption))
REDISCTL_ALTERNATIVE(Monitor, "monitor", f("node", x.node), f("forget", x.forget), f("master", x.master),
                     f("host", x.host), f("port", x.port), f("settings", x.settings), f("authOf", x.auth_of))
REDISCTL_ALTERNATIVE(LogInAs, "logInAs", f("node", x.node), f("of", x.of))
REDISCTL_ALTERNATIVE(CopyReplicationLogin, "copyReplicationLogin", f("node", x.node), f("from", x.from))
REDISCTL_ALTERNATIVE(KeepPassword, "keepPassword", f("at", x.at), f("from", x.from), f("used", x.used),
                     f("before", x.before), f("since", x.since))
REDISCTL_ALTERNATIVE(SendPassword, "sendPassword", f("to", x.to), f("password", x.password), f("spared", x.spared))
REDISCTL_ALTERNATIVE(CopyKeys, "copyKeys", f("secret", x.secret), f("toFrom", x.to_from))
REDISCTL_ALTERNATIVE(AwaitFullSync, "awaitCopy", f("node", x.node), f("silentMs", x.silent_ms))
REDISCTL_ALTERNATIVE(SetBootstrapNode, "leadOperator", f("namespace", x.ns), f("failover", x.failover),
                     f("host", x.host), f("port", x.port), f("sentinels", x.sentinels), f("node", x.node))
REDISCTL_ALTERNATIVE(CopyUsers, "copyUsers", f("from", x.from), f("users", x.users), f("to", x.to),
                     f("moreRules", x.more_rules), f("droppedRules", x.dropped_rules),
                     f("onlyPasswords", x.only_passwords), f("asUser", x.as_user))
REDISCTL_ALTERNATIVE(CloseClients, "closeClients", f("node", x.node), f("afterMs", x.after_ms),
                     f("repeatMs", x.repeat_ms))
REDISCTL_ALTERNATIVE(WatchLogins, "watchLogins", f("node", x.node), f("user", x.user), f("durationMs", x.duration_ms))
REDISCTL_ALTERNATIVE(PatchScripts, "patchScripts", f("namespace", x.ns), f("configMap", x.config_map),
                     f("files", x.files), f("line", x.line), f("pods", x.pods), f("annotation", x.annotation),
                     f("value", x.value), f("settleMs", x.settle_ms))
REDISCTL_ALTERNATIVE(SetIsolation, "setIsolation", f("namespace", x.ns), f("services", x.services), f("pods", x.pods),
                     f("isolates", x.isolates))
REDISCTL_ALTERNATIVE(SetPartition, "setPartition", f("namespace", x.ns), f("statefulSet", x.stateful_set),
                     f("holds", x.holds))
REDISCTL_ALTERNATIVE(ReplacePod, "replacePod", f("pod", x.pod), f("uid", x.uid))
REDISCTL_ALTERNATIVE(RecordPromotion, "recordPromotion", f("node", x.node), f("pod", x.pod), f("services", x.services))

REDISCTL_FIELDS(NotifySentinels::Hello, f("sentinel", x.sentinel), f("byHost", x.by_host), f("byPort", x.by_port),
                f("byId", x.by_id), f("fromHost", x.from_host), f("fromPort", x.from_port), f("host", x.host),
                f("port", x.port))
REDISCTL_FIELDS(TargetPortChange, f("index", x.index), f("port", x.port), f("from", x.from), f("to", x.to))
REDISCTL_FIELDS(FileEncryption, f("passphraseFile", x.passphrase_file))
REDISCTL_FIELDS(Send::To, f("node", x.node), f("commands", x.commands))
REDISCTL_FIELDS(PasswordAt, f("node", x.node), f("setting", x.setting), f("secret", x.secret), f("key", x.key),
                f("file", x.file))
REDISCTL_FIELDS(DivergentWrites, f("node", x.node), f("versus", x.versus), f("bytes", x.bytes), f("writes", x.writes),
                f("commands", x.commands), f("prefixes", x.prefixes), f("whole", x.whole), f("reason", x.reason),
                f("file", x.file))
REDISCTL_FIELDS(Check, f("name", x.name), f("verdict", x.verdict), f("node", x.node), f("value", x.value),
                f("limit", x.limit), f("hint", x.hint), f("overridable", x.overridable), f("overridden", x.overridden))
REDISCTL_FIELDS(Score, f("node", x.node), f("eligible", x.eligible), f("points", x.points), f("why", x.why),
                f("reasons", x.reasons))
REDISCTL_FIELDS(Baseline, f("replid", x.replid), f("runIds", x.run_ids), f("syncFull", x.sync_full),
                f("syncPartialOk", x.sync_partial_ok), f("keys", x.keys))
REDISCTL_FIELDS(Step, f("id", x.id), f("why", x.why), f("node", x.node), f("before", x.before), f("action", x.action),
                f("after", x.after), f("undo", x.undo), f("undone", x.undone), f("already", x.already),
                f("patienceMs", x.timeout_ms), f("opensWindow", x.opens_window), f("pointOfNoReturn", x.commits),
                f("achieved", x.achieved), f("essential", x.essential), f("reroutes", x.reroutes),
                f("bestEffort", x.best_effort))
REDISCTL_FIELDS(fleet::OtherSystem, f("context", x.context), f("kubeconfig", x.kubeconfig), f("namespace", x.ns),
                f("instance", x.instance), f("hosts", x.hosts), f("sentinels", x.sentinels))
REDISCTL_FIELDS(Plan, f("command", x.command), f("instance", x.instance), f("namespace", x.ns), f("system", x.system),
                f("context", x.context), f("otherSystem", x.other), f("mode", x.mode), f("engine", x.engine),
                f("from", x.from), f("to", x.to), f("replica", x.replica), f("master", x.master), f("others", x.others),
                f("sentinels", x.sentinels), f("addresses", x.addresses), f("probeKey", x.probe_key),
                f("checks", x.checks), f("candidates", x.candidates), f("notes", x.notes),
                f("expectedOutage", x.expected_outage), f("lossBoundBytes", x.loss_bound),
                f("lossReason", x.loss_reason), f("baseline", x.baseline), f("unshared", x.unshared),
                f("steps", x.steps), f("instead", x.instead), f("wanted", x.wanted), f("newNodes", x.new_nodes),
                f("identity", x.identity), f("unmovedServices", x.unmoved_services))

#undef REDISCTL_ALTERNATIVE
#undef REDISCTL_FIELDS

}  // namespace redisctl::changes
