// The schemas of the documents about operations: logs, events, metrics, drills and changes of single nodes.
#include "report/schema_pieces.h"

namespace redisctl::schema {

namespace {

using namespace pieces;

Json background_save_item() {
    return per_instance(
        {{"nodes",
          nodes_of({{"role", role()},
                    {"state",
                     {{"description",
                       "joined: a save was already running, so the RDB contains the data from when that save started"},
                      {"enum", Json::array({"unknown", "started", "scheduled", "joined", "done", "failed"})}}},
                    {"seconds", integer_or_null("duration of the save or rewrite")},
                    {"copyOnWriteBytes", integer_or_null("additional memory used by the save or rewrite")}})}});
}

Json config_change_item() {
    return per_instance(
        {{"parameter", text()},
         {"value", text("passwords are shown as \"(hidden)\"")},
         {"outcome", one_of({"planned", "done", "rolled-back", "incomplete"})},
         {"notes", array(text("a note on the persistence or side effects of the change"))},
         {"nodes", nodes_of({{"role", role()},
                             {"before", text()},
                             {"after", text_or_null("value reported by the node; null if the parameter was not set")},
                             {"rewritten", boolean_or_null("null if CONFIG REWRITE was not requested")}})}});
}

Json config_restore_item() {
    Json setting = object({{"node", text()},
                           {"role", role()},
                           {"parameter", text()},
                           {"before", text("passwords are shown as \"(hidden)\"")},
                           {"saved", text("value in the backup")},
                           {"after", text_or_null("value reported by the node; null if the parameter was not set")}});
    return per_instance(
        {{"backup", text()},
         {"outcome", one_of({"noop", "planned", "done", "rolled-back", "incomplete"})},
         {"notes", array(text("a note on the persistence of the changes"))},
         {"leftAlone", array(text("a parameter that differs but is left unchanged because it is node-specific"))},
         {"settings", array(setting)}});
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

Json latency_item() {
    Json trips = object({{"count", integer()},
                         {"lost", integer("number of requests with no reply within one second")},
                         {"minMs", number_or_null()},
                         {"p50Ms", number_or_null()},
                         {"p95Ms", number_or_null()},
                         {"p99Ms", number_or_null()},
                         {"maxMs", number_or_null()}});
    Json spike = object({{"event", text("name of the event in LATENCY LATEST")},
                         {"time", text("RFC 3339; time of the latest spike")},
                         {"latestMs", integer()},
                         {"worstMs", integer("highest latency since startup or the last LATENCY RESET")}});
    return per_instance(
        {{"nodes", nodes_of({{"role", role()},
                             {"roundTrips", trips},
                             {"thresholdMs", integer_or_null("latency-monitor-threshold; 0: spikes are not recorded")},
                             {"spikes", array(spike)},
                             {"doctor", text_or_null("output of LATENCY DOCTOR")}})}});
}

Members latency_extra() {
    return {{"overSeconds", number_or_null("duration of the measurement")}};
}

Members kubernetes_event_members() {
    return {{"time", text_or_null("RFC 3339; time the event last occurred")},
            {"instance", text("namespace/name")},
            {"type", text("Normal or Warning")},
            {"reason", text()},
            {"object", text("kind/name")},
            {"count", integer("number of times the event occurred")},
            {"by", text_or_null("the component that reported the event")},
            {"message", text()}};
}

Json kubernetes_events_item() {
    return per_instance({{"events", array(object(kubernetes_event_members()))}});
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

Json delete_check_item() {
    const Json backup = object({{"instance", text("namespace/name")},
                                {"ok", boolean("true if the backup is complete and at most a day old")},
                                {"value", text()}});
    const Json volume = object({{"namespace", text()},
                                {"claim", text_or_null("null if the pod has no volume")},
                                {"pod", text_or_null("null if no pod uses the volume")},
                                {"size", text_or_null()},
                                {"volume", text_or_null("name of the PersistentVolume")},
                                {"policy", text_or_null("reclaim policy; null if it was not read")},
                                {"data", one_of({"lost", "kept", "unknown"})},
                                {"why", text()}});
    return object({{"what", one_of({"instance", "crd", "namespace"})},
                   {"command", text("the command that would perform the deletion")},
                   {"systems", array(text("namespace/name of an instance that would be deleted"))},
                   {"clients", integer("connected applications")},
                   {"backups", array(backup)},
                   {"volumes", array(volume)}});
}

Json manifest_check_item() {
    return object({{"kind", text()},
                   {"name", text()},
                   {"namespace", text()},
                   {"accepted", boolean_or_null("null if the API server could not be queried")},
                   {"reason", text_or_null("the API server's reason for rejecting the request")}});
}

Json metrics_rules_item() {
    const Json rule = object({{"alert", text()},
                              {"expr", text("PromQL")},
                              {"for", text("how long the condition must hold before the alert fires")},
                              {"labels", map_of(text())},
                              {"annotations", map_of(text())}});
    return object({{"groups", array(object({{"name", text()}, {"rules", array(rule)}}))}});
}

Members log_line_members() {
    return {
        {"time", text_or_null("RFC 3339; timestamp recorded by the kubelet")},
        {"instance", text("namespace/name")},
        {"node", text()},
        {"pod", text()},
        {"container", text()},
        {"text", text("the log line; passwords that were set on a Sentinel are shown as \"(hidden)\"")},
        {"failover", boolean("true if the line concerns a role change, a replication link or a Sentinel decision")}};
}

Json migration_status_item() {
    Json side =
        object({{"name", text()},
                {"server", text("redis or valkey")},
                {"version", text()},
                {"keys", integer_or_null()},
                {"clients", or_null(array(text("a connected application: its address, and its name if it has one")))}});
    return per_instance({{"stage",
                          {{"description", "follows: the target is a replica; moved: the source is a replica"},
                           {"enum", Json::array({"apart", "follows", "moved"})}}},
                         {"source", side},
                         {"target", side},
                         {"follower", text_or_null("the side that replicates from the other")},
                         {"linkUp", boolean()},
                         {"copying", boolean("whether a full resync is running")},
                         {"behindBytes", integer_or_null()},
                         {"refusedCommands", integer_or_null("number of commands that the replicating side did not "
                                                             "recognize; null if that server has no such counter")},
                         {"hints", array(text("a command to run next"))}});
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
    return {{"AofRewrite", {background_save_item}},
            {"BackgroundSave", {background_save_item}},
            {"ConfigChange", {config_change_item}},
            {"ConfigRestore", {config_restore_item}},
            {"DeleteCheck", {delete_check_item}},
            {"DrillReport", {drill_item}},
            {"Flush", {flush_item}},
            {"KubernetesEvent", {.whole = kubernetes_event_members}},
            {"KubernetesEvents", {kubernetes_events_item}},
            {"Latency", {latency_item, latency_extra}},
            {"LogLine", {.whole = log_line_members}},
            {"ManifestCheck", {manifest_check_item}},
            {"Metrics", {metrics_item}},
            {"MetricsRules", {metrics_rules_item}},
            {"MigrationStatus", {migration_status_item}},
            {"MonitorLine", {.whole = monitor_line_members}},
            {"Shell", {shell_item}}};
}

}  // namespace redisctl::schema
