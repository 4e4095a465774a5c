// The schemas of the documents about operations: logs, events, metrics, drills and changes of single nodes.
#include "report/schema_pieces.h"

namespace redisctl::schema {

namespace {

using namespace pieces;

Json config_change_item() {
    return per_instance(
        {{"parameter", text()},
         {"value", text("passwords are shown as \"(hidden)\"")},
         {"outcome", one_of({"planned", "done", "rolled-back", "incomplete"})},
         {"changed", boolean("false for a plan, or if every node already had the value")},
         {"notes", array(text("a note on the persistence or side effects of the change"))},
         {"nodes", nodes_of({{"role", role()},
                             {"before", text()},
                             {"after", text_or_null("value reported by the node; null if the parameter was not set")},
                             {"rewritten", boolean_or_null("null if no CONFIG REWRITE was sent")}})}});
}

Json flush_item() {
    const Json databases = map_of(integer());
    return per_instance(
        {{"master", text()},
         {"command", text("the command as it was sent")},
         {"database", integer_or_null("null for all databases")},
         {"done", boolean_or_null("false for a dry run; null if unknown")},
         {"nodes",
          nodes_of({{"role", role()}, {"keysBefore", or_null(databases)}, {"keysAfter", or_null(databases)}})}});
}

Json drill_item() {
    const Json client =
        object({{"name", text("sentinel (queries the Sentinels), node (keeps using the old master's address), "
                              "no-timeout, a Service name, or a name from --add-client")},
                {"follows", boolean("whether the client is expected to find the new master")},
                {"writesAwayMs",
                 integer_or_null("longest time without an acknowledged write; 0: no unusual gap; null: not measured")},
                {"readsAwayMs", integer_or_null()},
                {"acknowledged", integer("writes")},
                {"lost", integer_or_null("acknowledged writes missing from the master at the end of the drill")},
                {"cameBack", boolean("true if the client had recovered by the end of the drill")},
                {"refusals", map_of(integer("number of errors, grouped by the first word of the error message"))}});
    const Json problem = object(
        {{"code", text()}, {"message", text()}, {"cause", text_or_null()}, {"hint", text_or_null("suggested fix")}});
    return object(
        {{"id", text()},
         {"fault", one_of({"kill", "stop", "hang", "isolate", "switch"})},
         {"instance", text()},
         {"namespace", text_or_null()},
         {"context", text_or_null()},
         {"at", text("RFC 3339")},
         {"nodes", integer()},
         {"sentinels", integer()},
         {"clients", array(client)},
         {"events", array(object({{"afterMs", integer("time since the fault was injected")}, {"what", text()}}))},
         {"lateMs", integer_or_null("longest scheduling delay of the clients, which limits the accuracy of all times")},
         {"twoMastersMs", integer("time during which two nodes reported the master role")},
         {"emptied", boolean("whether the data written before the fault was lost")},
         {"endedEarly", text_or_null("reason the drill ended early; null if it did not")},
         {"master", text_or_null("the master at the end of the drill")},
         {"problems", array(problem)},
         {"expected", array(object({{"text", text("as --expect")}, {"holds", boolean()}}))},
         {"comparedWith", text_or_null("ID of the last drill with this fault")},
         {"worse", array(text())},
         {"better", array(text())}});
}

Json metrics_item() {
    Json sample = object({{"name", text("metric name, as in redis_exporter")},
                          {"labels", map_of(text())},
                          {"value", {{"type", "number"}}}});
    return per_instance({{"nodes", nodes_of({{"role", role()}, {"metrics", array(sample)}})},
                         {"sentinels", nodes_of({{"metrics", array(sample)}})},
                         {"metrics", array(sample)}});
}

Json metrics_rules_item() {
    const Json rule = object({{"alert", text()},
                              {"expr", text("PromQL")},
                              {"for", text("how long the condition must hold before the alert fires")},
                              {"labels", map_of(text())},
                              {"annotations", map_of(text())}});
    return object({{"groups", array(object({{"name", text()}, {"rules", array(rule)}}))}});
}

Members monitor_line_members() {
    return {{"time", text("RFC 3339 with microseconds, according to the server's clock")},
            {"instance", text("namespace/name")},
            {"node", text()},
            {"database", integer()},
            {"client", text("HOST:PORT, unix:PATH, or lua if a script ran the command")},
            {"key", or_null(bytes("the first key; null if there is none, or if its position is unknown"))},
            {"command",
             array(bytes("an argument; values are shown as \"(12 bytes)\", and possible passwords as \"(hidden)\""))}};
}

Json shell_item() {
    return per_instance({{"node", text()},
                         {"pod", text()},
                         {"container", text()},
                         {"command", array(text())},
                         {"terminal", boolean("true if a TTY is used, which forwards keystrokes such as Ctrl-C")},
                         {"kubectl", text("the equivalent kubectl command")}});
}

}  // namespace

Kinds operate_kinds() {
    return {{"ConfigChange", {config_change_item}},
            {"DrillReport", {drill_item}},
            {"Flush", {flush_item}},
            {"Metrics", {metrics_item}},
            {"MetricsRules", {metrics_rules_item}},
            {"MonitorLine", {.whole = monitor_line_members}},
            {"Shell", {shell_item}}};
}

}  // namespace redisctl::schema
