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

}  // namespace

Kinds inspect_kinds() {
    return {{"BigKeys", {big_keys_item}},           {"Config", {config_item}}, {"ConfigDiff", {config_item}},
            {"ConfigOrigin", {config_origin_item}}, {"Exec", {exec_item}},     {"Keys", {keys_item}}};
}

}  // namespace redisctl::schema
