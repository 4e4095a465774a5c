// The schemas of the documents about backups.
#include "report/schema_pieces.h"

namespace redisctl::schema {

namespace {

using namespace pieces;

// The members of a manifest, plus `more`.
Json with_manifest(const Members& more) {
    const Json database = object({{"keys", integer()}, {"expiring", integer("keys with a time to live")}});
    Members members{
        {"id", text("ID of the run; several instances can share it")},
        {"time", text("RFC 3339; start of the backup")},
        {"context", text_or_null("kubeconfig context; null without Kubernetes")},
        {"instance", text()},
        {"namespace", text_or_null()},
        {"identity",
         array(text("UID of a Service or pod, or address of a host; distinguishes instances with the same name"))},
        {"safety",
         boolean("true for a safety backup, taken before data was discarded; retention ignores safety backups")},
        {"node", text_or_null("source of the RDB; this field and the following ones are null if there is no RDB")},
        {"role", or_null(one_of({"master", "replica"}))},
        {"server", text_or_null("redis or valkey")},
        {"serverVersion", text_or_null()},
        {"runId", text_or_null()},
        {"replid", text_or_null("replication ID")},
        {"offset", integer_or_null("replication offset of the data")},
        {"lagBytes", integer_or_null("lag of the replica when it was chosen")},
        {"rdbVersion", integer_or_null()},
        {"keys", Json{{"type", Json::array({"object", "null"})},
                      {"additionalProperties", database},
                      {"description", "key counts per database (such as db0); null if the keys were not counted"}}},
        {"datasetBytes", integer_or_null("memory used by the dataset on the node")},
        {"notCounted", text_or_null("reason the keys were not counted; null if they were counted")},
        {"notRestorable", text_or_null("reason the backup may not be restorable; null if no problem was found")},
        {"functions", integer_or_null("number of function libraries")},
        {"checksum", or_null(one_of({"good", "absent"}))},
        {"file", text_or_null("name of the RDB file")},
        {"bytes", integer_or_null()},
        {"sha256", text_or_null()},
        {"compressed", boolean_or_null("true if compressed with zstd")},
        {"encrypted", boolean_or_null("whether RDB and AOF are encrypted")},
        {"tookMs", integer_or_null()},
        {"scan",
         or_null(object({{"until", text("RFC 3339; the keys were read one by one between time and then, so the backup "
                                        "is not from one instant, and has no replid or offset")},
                         {"functionsNotRead", text_or_null("reason the function libraries could not be read")}}))},
        {"aof",
         or_null(object(
             {{"offset", integer("replication offset of the last command, in the same replication history as the RDB")},
              {"time", text("RFC 3339; time up to which the writes are stored")},
              {"commands", integer("number of commands in the AOF")},
              {"ended", one_of({"caught-up", "duration", "interrupted", "broken", "new-base", "open"})},
              {"version", integer("1: one file of commands; 2: a recording in segments")},
              {"from", text_or_null("RFC 3339; time of a recording's base")},
              {"delays",
               array(object({{"from", text("start of a period whose writes have a late timestamp")}, {"to", text()}}))},
              {"flushes", array(object({{"number", integer("the value for restore aof --before-flush")},
                                        {"command", one_of({"FLUSHALL", "FLUSHDB", "SWAPDB"})},
                                        {"time", text("RFC 3339")},
                                        {"database", integer("the database that was selected")}}))},
              {"continuation", or_null(object({{"writer", text("ID of the recorder's run that wrote it last")},
                                               {"replid", text("replication history of the offset")},
                                               {"database", integer("the database that is selected there")}}))}}))},
        {"parts",
         array(object(
             {{"kind", one_of({"config", "sentinel", "k8s", "aof"})},
              {"name", text("node name, Kubernetes resource kind, or AOF file type (incr or manifest)")},
              {"file", text("name of the file in the manifest's directory (AOF files are in a subdirectory)")},
              {"bytes", integer()},
              {"sha256", text("checksum of the file as it is stored")},
              {"encrypted", boolean()},
              {"notTold",
               array(text("a setting that cannot be read back even if it is set, such as a Sentinel's auth-pass"))}}))},
        {"missing", array(object({{"kind", one_of({"config", "sentinel", "k8s"})},
                                  {"name", text("name of the item that is missing from the backup")},
                                  {"why", text()}}))}};
    members.insert(members.end(), more.begin(), more.end());
    return object(members);
}

Json backup_item() {
    return with_manifest({{"why", text_or_null("reason this node was chosen")},
                          {"path", text("path of the RDB, or of the manifest if there is no RDB")},
                          {"manifest", text("path of the manifest")},
                          {"deleted", array(text("path of an older backup"))}});
}

Json backup_plan_item() {
    return per_instance({{"node", text_or_null("null if the backup has no data")},
                         {"role", or_null(one_of({"master", "replica"}))},
                         {"why", text_or_null("reason this node was chosen")},
                         {"serverVersion", text_or_null()},
                         {"path", text("path of the backup, without its ID")},
                         {"deletes", array(text("path of an older backup"))}});
}

Json backup_list_item() {
    return with_manifest({{"path", text()},
                          {"manifest", text("path of the manifest")},
                          {"state", one_of({"ok", "incomplete", "missing", "size", "unrestorable"})}});
}

}  // namespace

Kinds backup_kinds() {
    return {{"Backup", {backup_item}}, {"BackupList", {backup_list_item}}, {"BackupPlan", {backup_plan_item}}};
}

}  // namespace redisctl::schema
