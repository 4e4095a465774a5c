// The schemas of the documents about the statistics, keys and settings of each node.
#include "report/schema_pieces.h"

namespace redisctl::schema {

namespace {

using namespace pieces;

// The schema of a SCAN result for one node of an instance.
Json scanned(Members rest) {
    Members members{{"node", text_or_null("the node whose keys were read")},
                    {"role", {{"enum", Json::array({"master", "replica", "unknown", nullptr})}}},
                    {"database", integer()}};
    members.insert(members.end(), rest.begin(), rest.end());
    members.emplace_back("all", boolean("false if there may be more keys"));
    members.emplace_back("error", or_null(ref("Error")));
    return per_instance(std::move(members));
}

Json big_keys_item() {
    Json key =
        object({{"key", bytes()}, {"bytes", integer("estimated size of the key with its value (MEMORY USAGE)")}});
    Json type = object({{"type", text()},
                        {"keys", integer()},
                        {"bytes", integer("total size of the keys of this type")},
                        {"biggest", array(key)}});
    return scanned({{"keys", integer("number of keys that were read")}, {"types", array(type)}});
}

Json data_diff_item() {
    const auto keys = [](Json kind) {
        return array(
            object({{"database", integer()},
                    {"key", text("the key name, with unprintable bytes escaped")},
                    {"keyBase64", text("the exact name")},
                    {"kind", std::move(kind)},
                    {"source", text_or_null("type, size and expiry on the source; null if the key is absent")},
                    {"target", text_or_null("type, size and expiry on the target; null if the key is absent")}}));
    };
    return per_instance(
        {{"source", text("the master or, in a migration, the node that the other instance replicates from")},
         {"target", text("the node that is compared with the source")},
         {"result", one_of({"identical", "sample-matches", "different", "unknown"})},
         {"all", boolean("true if every key on both nodes was scanned")},
         {"sourceKeys", integer_or_null("number of keys at the start, in all databases")},
         {"targetKeys", integer_or_null()},
         {"equal", integer()},
         {"different", integer()},
         {"notCompared", integer("keys that kept changing, or whose type cannot be read")},
         {"differences", keys(one_of({"missing", "extra", "type", "value", "expiry"}))},
         {"notComparedKeys", keys(one_of({"changing", "unsupported"}))},
         {"hint", text_or_null("the command to run next")},
         {"error", or_null(ref("Error"))}});
}

Json clients_item() {
    Json group =
        object({{"value", text("the value shared by the connections in this group")},
                {"connections", integer()},
                {"types", map_of(integer(), "normal, replica, master, pubsub")},
                {"blocked", integer()},
                {"oldestSeconds", integer_or_null("age of the oldest connection")},
                {"idleSeconds", integer_or_null("time since the last command on any connection in this group")},
                {"outputBytes", integer("bytes waiting to be sent")}});
    return per_instance(
        {{"nodes", nodes_of({{"role", role()},
                             {"connections", integer_or_null("number of connections, excluding redisctl's own")},
                             {"by", text()},
                             {"groups", or_null(array(group))},
                             {"more", boolean("true if smaller groups were omitted")}})}});
}

Json config_item() {
    const Json parameters = map_of(text("passwords are shown as \"(hidden)\""));
    return per_instance({{"nodes", nodes_of({{"parameters", or_null(parameters)}})}});
}

Json config_origin_item() {
    Json origin = object({{"source", text("the object and key that the value comes from")},
                          {"value", text("passwords are shown as \"(hidden)\"")}});
    Json parameter = object({{"name", text()},
                             {"value", text("current value; passwords are shown as \"(hidden)\"")},
                             {"origins", array(origin)},
                             {"afterRestart", {{"enum", Json::array({"same", "other", "unknown"})}}}});
    return per_instance({{"nodes", nodes_of({{"parameters", or_null(array(parameter))}})}});
}

Json database_sizes_item() {
    return per_instance(
        {{"nodes",
          nodes_of({{"role", role()},
                    {"keys", integer_or_null()},
                    {"databases",
                     or_null(map_of(integer(), "key counts per database (such as db0); empty databases are omitted"))},
                    {"missing", integer_or_null("for a replica: the master's key count minus the replica's")}})}});
}

Json exec_item() {
    return per_instance(
        {{"nodes",
          nodes_of({{"kind", one_of({"redis", "sentinel"})},
                    {"role", role()},
                    {"reply",
                     {{"description",
                       "text, number, null or list; binary text is {base64}, and an error in a list is {error}"}}}})}});
}

Json keys_item() {
    return scanned({{"keys", array(bytes())}});
}

Json memory_item() {
    return per_instance(
        {{"nodes", nodes_of({{"role", role()},
                             {"usedBytes", integer_or_null()},
                             {"peakBytes", integer_or_null()},
                             {"residentBytes", integer_or_null("resident memory, as reported by the kernel")},
                             {"datasetBytes", integer_or_null()},
                             {"replicationBuffersBytes", integer_or_null("Redis 7.0 and later")},
                             {"clientsBytes", integer_or_null()},
                             {"fragmentation", number_or_null("ratio of resident to used memory")},
                             {"limitBytes", integer_or_null("maxmemory; 0 means no limit")},
                             {"fullPercent", number_or_null("used memory as a percentage of the limit")},
                             {"policy", text_or_null()},
                             {"evictedKeys", integer_or_null("number of keys evicted since the server started")}})}});
}

Json persistence_item() {
    Json rdb = object({{"schedule", text_or_null("the save parameter; empty if disabled, null if CONFIG is denied")},
                       {"lastSaveAgeSeconds",
                        integer_or_null("time since the last save, or since startup if there has been no save")},
                       {"changesSinceLastSave", integer_or_null()},
                       {"inProgress", boolean_or_null()},
                       {"lastStatus", text_or_null("ok or err")},
                       {"lastDurationSeconds", integer_or_null()},
                       {"lastCopyOnWriteBytes", integer_or_null()}});
    Json aof = object({{"enabled", boolean_or_null()},
                       {"rewriteInProgress", boolean_or_null()},
                       {"lastRewriteStatus", text_or_null()},
                       {"lastWriteStatus", text_or_null()},
                       {"bytes", integer_or_null()},
                       {"bytesAfterRewrite", integer_or_null()}});
    return per_instance(
        {{"nodes", nodes_of({{"role", role()}, {"loading", boolean_or_null()}, {"rdb", rdb}, {"aof", aof}})}});
}

Json slow_log_item() {
    Json entry = object({{"id", integer()},
                         {"time", text("RFC 3339, according to the server's clock")},
                         {"micros", integer("execution time of the command")},
                         {"command", array(bytes("passwords are shown as \"(hidden)\""))},
                         {"client", text_or_null()},
                         {"clientName", text_or_null()}});
    return per_instance({{"nodes", nodes_of({{"entries", or_null(array(entry))}})}});
}

Json stats_item() {
    const auto unknown_when = "null if the server was restarted or its counters were reset during the interval";
    Json per_second = object({{"commands", number_or_null(unknown_when)},
                              {"connections", number_or_null()},
                              {"inputBytes", number_or_null()},
                              {"outputBytes", number_or_null()},
                              {"expiredKeys", number_or_null()},
                              {"evictedKeys", number_or_null()}});
    Json total = object({{"commands", integer_or_null()},
                         {"rejectedConnections", integer_or_null()},
                         {"expiredKeys", integer_or_null()},
                         {"evictedKeys", integer_or_null()},
                         {"hits", integer_or_null()},
                         {"misses", integer_or_null()},
                         {"fullSyncs", integer_or_null("number of full resyncs")},
                         {"partialSyncs", integer_or_null()},
                         {"partialSyncsRefused", integer_or_null()}});
    return per_instance(
        {{"nodes",
          nodes_of(
              {{"role", role()},
               {"overSeconds", number_or_null("length of the interval, according to the server's clock")},
               {"perSecond", per_second},
               {"hitPercent", number_or_null("keyspace hit rate during the interval; null if there were no reads")},
               {"cpuPercent", number_or_null("CPU usage relative to one core, excluding child processes")},
               {"memoryBytes", integer_or_null("resident memory, as reported by the operating system")},
               {"clients", integer_or_null()},
               {"blockedClients", integer_or_null()},
               {"total", total}})}});
}

}  // namespace

Kinds inspect_kinds() {
    return {{"BigKeys", {big_keys_item}},
            {"Clients", {clients_item}},
            {"Config", {config_item}},
            {"ConfigDiff", {config_item}},
            {"ConfigOrigin", {config_origin_item}},
            {"DataDiff", {data_diff_item}},
            {"DatabaseSizes", {database_sizes_item}},
            {"Exec", {exec_item}},
            {"Keys", {keys_item}},
            {"Memory", {memory_item}},
            {"Persistence", {persistence_item}},
            {"SlowLog", {slow_log_item}},
            {"Stats", {stats_item}}};
}

}  // namespace redisctl::schema
