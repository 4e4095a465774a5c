// The schemas of the documents about changes: plans, events, results and their history.
#include "report/schema_pieces.h"

namespace redisctl::schema {

namespace {

using namespace pieces;

Json unshared_item() {
    return object({{"node", text()},
                   {"versus", text("the node that does not have these writes")},
                   {"bytes", integer_or_null(
                                 "number of bytes written after the replication histories of the two nodes diverged")},
                   {"writes", integer_or_null("number of divergent writes; null if they could not be read")},
                   {"commands", map_of(integer())},
                   {"prefixes", map_of(integer())},
                   {"whole", boolean()},
                   {"reason", text("reason the divergent writes could not be determined or read")},
                   {"file", text("file with the saved writes")}});
}

Members plan_members() {
    Json action{{"type", "object"},
                {"required", {"type"}},
                {"description", "the step's action; the commands field lists its command lines"}};
    Json condition{{"type", "object"}, {"required", {"type"}}};
    Json check = object({{"name", text()},
                         {"verdict", one_of({"ok", "warn", "block", "unknown"})},
                         {"node", text()},
                         {"value", text()},
                         {"limit", text()},
                         {"hint", text()},
                         {"overridable", boolean()},
                         {"overridden", boolean()}});
    Json candidate = object({{"node", text()},
                             {"eligible", boolean()},
                             {"points", integer()},
                             {"why", text()},
                             {"reasons", array(text())}});
    Json step = object({{"id", text("stable")},
                        {"why", text()},
                        {"node", text()},
                        {"before", array(condition)},
                        {"action", action},
                        {"after", array(condition)},
                        {"undo", array(action)},
                        {"undone", array(condition)},
                        {"already", array(condition)},
                        {"patienceMs", integer()},
                        {"opensWindow", boolean("true if writes are paused or refused from this step on")},
                        {"pointOfNoReturn", boolean()},
                        {"achieved", text("description of the state after the step; may be empty")},
                        {"essential", boolean("false if a failure of the step stops and undoes nothing")},
                        {"reroutes", boolean("true if the step moves clients to the target before its promotion")},
                        {"bestEffort", boolean("true if a failure of the step is only a warning")}});
    return {{"command", text()},
            {"instance", text()},
            {"namespace", text()},
            {"system", text()},
            {"context", text("kubeconfig context; empty without Kubernetes")},
            {"mode", one_of({"planned", "emergency"})},
            {"engine", text()},
            {"from", text()},
            {"to", text()},
            {"replica", text("the replica to reattach; empty if the change applies to the master")},
            {"master", text("the current master; operations on the Sentinels do not change it")},
            {"others", array(text())},
            {"sentinels", array(text())},
            {"addresses", map_of(array(text()))},
            {"probeKey", text()},
            {"checks", array(check)},
            {"candidates", array(candidate)},
            {"notes", array(text())},
            {"expectedOutage", text()},
            {"lossBoundBytes", integer_or_null()},
            {"lossReason", text()},
            {"baseline", Json{{"type", "object"}}},
            {"unshared", array(unshared_item())},
            {"steps", array(step)}};
}

Json step_status() {
    return one_of({"started", "done", "already", "failed", "undone", "undo-failed", "skipped"});
}

Members event_members() {
    return {{"operation", text()},
            {"seq", integer()},
            {"step", text()},
            {"status", step_status()},
            {"node", text_or_null()},
            {"tookMs", number_or_null()},
            {"error", or_null(ref("Error"))},
            {"time", text()},
            {"message", text_or_null()}};
}

Members result_members() {
    Json step = object({{"step", text()},
                        {"status", step_status()},
                        {"node", text_or_null()},
                        {"tookMs", number_or_null()},
                        {"error", or_null(ref("Error"))}});
    return {{"operation", text_or_null("null if the operation was refused before it was given an ID")},
            {"command", text()},
            {"instance", text_or_null()},
            {"namespace", text_or_null()},
            {"mode", one_of({"planned", "emergency"})},
            {"engine", text_or_null()},
            {"changed", boolean()},
            {"outcome", one_of({"done", "noop", "refused", "rolled-back", "incomplete", "unknown"})},
            {"from", text_or_null()},
            {"to", text_or_null()},
            {"replica", text_or_null("the replica that was reattached")},
            {"writeOutageMs", integer_or_null("time from blocking writes to the first acknowledged write")},
            {"writeOutageIsBound", boolean()},
            {"clients",
             or_null(object({{"closed", integer("connections of applications that were closed")},
                             {"refusedWrites", integer_or_null("by the old and the new master; null if unknown")},
                             {"keptSubscribers", integer("subscribers that stay on the old master")}}))},
            {"lostBytes", integer_or_null("bytes of acknowledged writes; null if unknown")},
            {"lostIsBound", boolean()},
            {"lostReason", text_or_null()},
            {"proof", or_null(Json{{"type", "object"}})},
            {"resyncs", map_of(one_of({"none", "partial", "full", "unknown"}), "resync type of each replica")},
            {"unshared", array(unshared_item())},
            {"steps", array(step)},
            {"errors", array(ref("Error"))},
            {"warnings", array(ref("Error"))},
            {"achieved", array(text("description of a completed change"))},
            {"exitCode", integer()},
            {"journal", text_or_null("path of the operation's journal")}};
}

Members change_result_members() {
    Json details = array(Json{{"type", "object"}});
    details["description"] = "the documents that --json prints, without the events";
    const Json backup = object({{"id", text("the ID of a backup that a `backup` command has stored")},
                                {"path", text()},
                                {"namespace", text_or_null()},
                                {"instance", text()}});
    return {
        {"command", text_or_null("null if the command line is invalid")},
        {"outcome", one_of({"done", "noop", "planned", "refused", "failed", "rolled-back", "incomplete", "unknown"})},
        {"changed", boolean_or_null("null if unknown")},
        {"exitCode", integer()},
        {"namespace", text_or_null()},
        {"instance", text_or_null()},
        {"operation", text_or_null("the ID for resume and abort, if the command reports one")},
        {"from", text_or_null("the previous master")},
        {"to", text_or_null("the new master")},
        {"writeOutageMs", integer_or_null("time from blocking writes to the first acknowledged write")},
        {"lostBytes", integer_or_null("bytes of acknowledged writes; null if unknown or not measured")},
        {"errors", array(ref("Error"))},
        {"warnings", array(ref("Error"))},
        {"notes", array(text("a note of the plan"))},
        {"backups", array(backup)},
        {"details", details}};
}

Json history_item() {
    return object({{"operation", text()},
                   {"started", text_or_null()},
                   {"ended", text_or_null()},
                   {"command", text()},
                   {"instance", text()},
                   {"namespace", text_or_null()},
                   {"mode", one_of({"planned", "emergency"})},
                   {"engine", text_or_null()},
                   {"from", text_or_null()},
                   {"to", text_or_null()},
                   {"outcome", text_or_null("null if the operation is unfinished")},
                   {"lastStep", text_or_null("the last step that may have started")},
                   {"place", or_null(object({{"done", integer()}, {"of", integer()}}))},
                   {"goesOnBy", text_or_null("the command that continues the operation, if redisctl resume cannot")},
                   {"running", boolean("true if the operation's process is still running on this machine")},
                   {"journal", text("empty for a change that is known only from a Kubernetes Event")},
                   {"by", text_or_null("user@host; null for a change from this machine")},
                   {"user", text_or_null("the Kubernetes user; null if unknown, or for a change from this machine")}});
}

}  // namespace

Kinds changes_kinds() {
    return {{"ChangeResult", {.whole = change_result_members}},
            {"Event", {.whole = event_members}},
            {"History", {history_item}},
            {"OperationResult", {.whole = result_members}},
            {"Plan", {.whole = plan_members}}};
}

}  // namespace redisctl::schema
