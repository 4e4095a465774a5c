// The JSON names of a plan's types and members, for both writing and reading. They are a stored format: never rename
// one.
#pragma once

#include "changes/plan/plan.h"

namespace redisctl::changes {

template <class T>
struct Named;  // value: the JSON word of an alternative

#define REDISCTL_NAMED(type, word)                 \
    template <>                                    \
    struct Named<type> {                           \
        static constexpr const char* value = word; \
    };
REDISCTL_NAMED(RoleIs, "roleIs")
REDISCTL_NAMED(SameProcess, "sameProcess")
REDISCTL_NAMED(Follows, "follows")
REDISCTL_NAMED(FollowsAddress, "followsAddress")
REDISCTL_NAMED(ListedBy, "listedBy")
REDISCTL_NAMED(SettingIs, "settingIs")
REDISCTL_NAMED(WritesRefused, "writesRefused")
REDISCTL_NAMED(HandsOver, "handsOver")
REDISCTL_NAMED(OffsetGapAtMost, "offsetGapAtMost")
REDISCTL_NAMED(SelectorIs, "selectorIs")
REDISCTL_NAMED(EndpointsAre, "endpointsAre")
REDISCTL_NAMED(LabelIs, "labelIs")
REDISCTL_NAMED(AnnotationIs, "annotationIs")
REDISCTL_NAMED(PodGone, "podGone")
REDISCTL_NAMED(SentinelsName, "sentinelsName")
REDISCTL_NAMED(SentinelSees, "sentinelSees")
REDISCTL_NAMED(SentinelsSeeReplica, "sentinelsSeeReplica")
REDISCTL_NAMED(SentinelInFailover, "sentinelAtIt")
REDISCTL_NAMED(SentinelIdle, "sentinelCalm")
REDISCTL_NAMED(SentinelKnows, "sentinelKnows")
REDISCTL_NAMED(SentinelForgot, "sentinelForgot")
REDISCTL_NAMED(SentinelWatches, "sentinelWatches")
REDISCTL_NAMED(SentinelSettings, "sentinelSettings")
REDISCTL_NAMED(Send, "send")
REDISCTL_NAMED(HandOver, "handOver")
REDISCTL_NAMED(TakeBack, "takeBack")
REDISCTL_NAMED(SentinelFailover, "sentinelFailover")
REDISCTL_NAMED(SentinelsAgree, "sentinelsAgree")
REDISCTL_NAMED(NotifySentinels, "tellSentinels")
REDISCTL_NAMED(Promote, "promote")
REDISCTL_NAMED(CatchUp, "catchUp")
REDISCTL_NAMED(PatchSelector, "patchSelector")
REDISCTL_NAMED(AwaitEndpoints, "awaitEndpoints")
REDISCTL_NAMED(PatchLabel, "patchLabel")
REDISCTL_NAMED(Annotate, "annotate")
REDISCTL_NAMED(WriteProbe, "writeProbe")
REDISCTL_NAMED(ServiceProbe, "serviceProbe")
REDISCTL_NAMED(Wait, "wait")
REDISCTL_NAMED(DeletePod, "deletePod")
REDISCTL_NAMED(SaveDivergentWrites, "saveUnshared")
REDISCTL_NAMED(Monitor, "monitor")
REDISCTL_NAMED(LogInAs, "logInAs")
REDISCTL_NAMED(PasswordKept, "passwordKept")
REDISCTL_NAMED(SamePassword, "samePassword")
REDISCTL_NAMED(LogsIn, "logsIn")
REDISCTL_NAMED(OnePassword, "onePassword")
REDISCTL_NAMED(KeepPassword, "keepPassword")
REDISCTL_NAMED(SendPassword, "sendPassword")
REDISCTL_NAMED(CopyKeys, "copyKeys")
REDISCTL_NAMED(AwaitFullSync, "awaitCopy")
REDISCTL_NAMED(SetBootstrapNode, "leadOperator")
REDISCTL_NAMED(CopyUsers, "copyUsers")
REDISCTL_NAMED(WatchLogins, "watchLogins")
REDISCTL_NAMED(CloseClients, "closeClients")
#undef REDISCTL_NAMED

void fields(auto& f, RoleIs& x) {
    f("node", x.node), f("role", x.role);
}
void fields(auto& f, SameProcess& x) {
    f("node", x.node), f("runId", x.run_id);
}
void fields(auto& f, Follows& x) {
    f("node", x.node), f("master", x.master), f("linked", x.linked);
}
void fields(auto& f, FollowsAddress& x) {
    f("node", x.node), f("host", x.host), f("port", x.port);
}
void fields(auto& f, ListedBy& x) {
    f("node", x.node), f("master", x.master);
}
void fields(auto& f, SettingIs& x) {
    f("node", x.node), f("name", x.name), f("value", x.value);
}
void fields(auto& f, WritesRefused& x) {
    f("node", x.node);
}
void fields(auto& f, HandsOver& x) {
    f("node", x.node), f("underWay", x.under_way);
}
void fields(auto& f, OffsetGapAtMost& x) {
    f("master", x.master), f("replica", x.replica), f("bytes", x.bytes);
}
void fields(auto& f, SelectorIs& x) {
    f("service", x.service), f("selector", x.selector);
}
void fields(auto& f, EndpointsAre& x) {
    f("service", x.service), f("pod", x.pod);
}
void fields(auto& f, LabelIs& x) {
    f("pod", x.pod), f("key", x.key), f("value", x.value);
}
void fields(auto& f, AnnotationIs& x) {
    f("service", x.service), f("key", x.key), f("value", x.value);
}
void fields(auto& f, PodGone& x) {
    f("pod", x.pod), f("uid", x.uid);
}
void fields(auto& f, SentinelsName& x) {
    f("sentinels", x.sentinels), f("master", x.master), f("node", x.node), f("needed", x.needed);
}
void fields(auto& f, SentinelSees& x) {
    f("sentinel", x.sentinel), f("master", x.master), f("node", x.node), f("priority", x.priority);
}
void fields(auto& f, SentinelsSeeReplica& x) {
    f("sentinels", x.sentinels), f("master", x.master), f("node", x.node);
}
void fields(auto& f, SentinelFailover& x) {
    f("sentinel", x.sentinel), f("master", x.master), f("from", x.from), f("to", x.to), f("others", x.others),
        f("probeKey", x.probe_key), f("coordinated", x.coordinated), f("heldMs", x.held_ms), f("refuse", x.refuse),
        f("keep", x.keep);
}
void fields(auto& f, SentinelsAgree& x) {
    f("sentinels", x.sentinels), f("master", x.master), f("node", x.node), f("addresses", x.addresses),
        f("patienceMs", x.timeout_ms);
}
void fields(auto& f, SentinelInFailover& x) {
    f("node", x.node), f("master", x.master);
}
void fields(auto& f, SentinelIdle& x) {
    f("node", x.node), f("master", x.master);
}
void fields(auto& f, SentinelKnows& x) {
    f("node", x.node), f("master", x.master), f("replicas", x.replicas), f("sentinels", x.sentinels),
        f("quorum", x.quorum);
}
void fields(auto& f, SentinelForgot& x) {
    f("node", x.node), f("master", x.master), f("addresses", x.addresses);
}
void fields(auto& f, SentinelWatches& x) {
    f("node", x.node), f("master", x.master), f("host", x.host), f("port", x.port);
}
void fields(auto& f, SentinelSettings& x) {
    f("node", x.node), f("master", x.master), f("settings", x.settings);
}
void fields(auto& f, NotifySentinels::Hello& x) {
    f("sentinel", x.sentinel), f("byHost", x.by_host), f("byPort", x.by_port), f("byId", x.by_id),
        f("fromHost", x.from_host), f("fromPort", x.from_port), f("host", x.host), f("port", x.port);
}
void fields(auto& f, NotifySentinels& x) {
    f("words", x.words), f("master", x.master), f("node", x.node), f("epoch", x.epoch), f("all", x.all),
        f("timeoutMs", x.timeout_ms), f("addresses", x.addresses), f("stableMs", x.stable_ms);
}
void fields(auto& f, Send::To& x) {
    f("node", x.node), f("commands", x.commands);
}
void fields(auto& f, Send& x) {
    f("to", x.to);
}
void fields(auto& f, HandOver& x) {
    f("from", x.from), f("to", x.to), f("host", x.host), f("port", x.port), f("timeoutMs", x.timeout_ms),
        f("probeKey", x.probe_key), f("behind", x.after_promotion), f("pauseMs", x.pause_ms), f("drainMs", x.drain_ms),
        f("proxyMs", x.proxy_ms);
}
void fields(auto& f, CloseClients& x) {
    f("node", x.node), f("afterMs", x.after_ms);
}
void fields(auto& f, TakeBack& x) {
    f("from", x.from), f("to", x.to), f("host", x.host), f("port", x.port);
}
void fields(auto& f, Promote& x) {
    f("node", x.node), f("probeKey", x.probe_key);
}
void fields(auto& f, CatchUp& x) {
    f("master", x.master), f("replica", x.replica), f("timeoutMs", x.timeout_ms), f("once", x.once);
}
void fields(auto& f, PatchSelector& x) {
    f("service", x.service), f("from", x.from), f("to", x.to);
}
void fields(auto& f, AwaitEndpoints& x) {
    f("service", x.service), f("pod", x.pod), f("settleMs", x.settle_ms);
}
void fields(auto& f, PatchLabel& x) {
    f("pod", x.pod), f("key", x.key), f("from", x.from), f("to", x.to);
}
void fields(auto& f, Annotate& x) {
    f("service", x.service), f("values", x.values);
}
void fields(auto& f, WriteProbe& x) {
    f("node", x.node), f("key", x.key), f("replicas", x.replicas), f("timeoutMs", x.timeout_ms);
}
void fields(auto& f, ServiceProbe& x) {
    f("service", x.service), f("address", x.address), f("node", x.node), f("key", x.key), f("timeoutMs", x.timeout_ms);
}
void fields(auto& f, Wait& x) {
    f("timeoutMs", x.timeout_ms);
}
void fields(auto& f, DeletePod& x) {
    f("pod", x.pod), f("uid", x.uid);
}
void fields(auto& f, SaveDivergentWrites& x) {
    f("node", x.node), f("versus", x.versus), f("file", x.file), f("maxBytes", x.max_bytes),
        f("timeoutMs", x.timeout_ms), f("must", x.must), f("all", x.all), f("shared", x.shared);
}
void fields(auto& f, Monitor& x) {
    f("node", x.node), f("forget", x.forget), f("master", x.master), f("host", x.host), f("port", x.port),
        f("settings", x.settings), f("authOf", x.auth_of);
}
void fields(auto& f, LogInAs& x) {
    f("node", x.node), f("of", x.of);
}
void fields(auto& f, PasswordAt& x) {
    f("node", x.node), f("setting", x.setting), f("secret", x.secret), f("key", x.key), f("file", x.file);
}
void fields(auto& f, PasswordKept& x) {
    f("password", x.password), f("kept", x.kept);
}
void fields(auto& f, SamePassword& x) {
    f("one", x.one), f("other", x.other);
}
void fields(auto& f, LogsIn& x) {
    f("node", x.node), f("password", x.password), f("accepted", x.accepted), f("user", x.user);
}
void fields(auto& f, OnePassword& x) {
    f("node", x.node), f("user", x.user), f("expected", x.expected);
}
void fields(auto& f, KeepPassword& x) {
    f("at", x.at), f("from", x.from), f("used", x.used), f("before", x.before), f("since", x.since);
}
void fields(auto& f, SendPassword& x) {
    f("to", x.to), f("password", x.password), f("spared", x.spared);
}
void fields(auto& f, CopyKeys& x) {
    f("secret", x.secret), f("toFrom", x.to_from);
}
void fields(auto& f, AwaitFullSync& x) {
    f("node", x.node), f("silentMs", x.silent_ms);
}
void fields(auto& f, SetBootstrapNode& x) {
    f("namespace", x.ns), f("failover", x.failover), f("host", x.host), f("port", x.port), f("sentinels", x.sentinels),
        f("node", x.node);
}
void fields(auto& f, CopyUsers& x) {
    f("from", x.from), f("users", x.users), f("to", x.to), f("moreRules", x.more_rules),
        f("droppedRules", x.dropped_rules), f("onlyPasswords", x.only_passwords);
}
void fields(auto& f, WatchLogins& x) {
    f("node", x.node), f("user", x.user), f("durationMs", x.duration_ms);
}
void fields(auto& f, DivergentWrites& x) {
    f("node", x.node), f("versus", x.versus), f("bytes", x.bytes), f("writes", x.writes), f("commands", x.commands),
        f("prefixes", x.prefixes), f("whole", x.whole), f("reason", x.reason), f("file", x.file);
}
void fields(auto& f, Check& x) {
    f("name", x.name), f("verdict", x.verdict), f("node", x.node), f("value", x.value), f("limit", x.limit),
        f("hint", x.hint), f("overridable", x.overridable), f("overridden", x.overridden);
}
void fields(auto& f, Score& x) {
    f("node", x.node), f("eligible", x.eligible), f("points", x.points), f("why", x.why), f("reasons", x.reasons);
}
void fields(auto& f, Baseline& x) {
    f("replid", x.replid), f("runIds", x.run_ids), f("syncFull", x.sync_full), f("syncPartialOk", x.sync_partial_ok),
        f("keys", x.keys);
}
void fields(auto& f, Step& x) {
    f("id", x.id), f("why", x.why), f("node", x.node), f("before", x.before), f("action", x.action),
        f("after", x.after), f("undo", x.undo), f("undone", x.undone), f("already", x.already),
        f("patienceMs", x.timeout_ms), f("opensWindow", x.opens_window), f("pointOfNoReturn", x.commits),
        f("achieved", x.achieved), f("essential", x.essential);
}
void fields(auto& f, fleet::OtherSystem& x) {
    f("context", x.context), f("kubeconfig", x.kubeconfig), f("namespace", x.ns), f("instance", x.instance),
        f("hosts", x.hosts), f("sentinels", x.sentinels);
}
void fields(auto& f, Plan& x) {
    f("command", x.command), f("instance", x.instance), f("namespace", x.ns), f("system", x.system),
        f("context", x.context), f("otherSystem", x.other), f("mode", x.mode), f("engine", x.engine), f("from", x.from),
        f("to", x.to), f("replica", x.replica), f("master", x.master), f("others", x.others),
        f("sentinels", x.sentinels), f("addresses", x.addresses), f("probeKey", x.probe_key), f("checks", x.checks),
        f("candidates", x.candidates), f("notes", x.notes), f("expectedOutage", x.expected_outage),
        f("lossBoundBytes", x.loss_bound), f("lossReason", x.loss_reason), f("baseline", x.baseline),
        f("unshared", x.unshared), f("steps", x.steps), f("instead", x.instead), f("wanted", x.wanted),
        f("newNodes", x.new_nodes);
}

}  // namespace redisctl::changes
