// The schemas of the documents about HAProxy and client applications.
#include "report/schema_pieces.h"

namespace redisctl::schema {

namespace {

using namespace pieces;

Json haproxy_config_item() {
    return per_instance(
        {{"writePort", integer("port for the master")},
         {"readPort", integer("port for the connected replicas")},
         {"passwordVariable",
          text_or_null("environment variable that HAProxy reads the password from; null if no password is needed")},
         {"holdsPassword", boolean("whether the text contains the password")},
         {"servers",
          array(object(
              {{"name", text("server name in haproxy.cfg")}, {"node", text()}, {"address", text("host:port")}}))},
         {"text", text("contents of haproxy.cfg")}});
}

Json haproxy_check_item() {
    const Json server =
        object({{"name", text()},
                {"line", integer()},
                {"address", text("address as written in the file")},
                {"node", text_or_null("the node with this address; null if there is none, or if it is unknown")}});
    const Json backend = object({{"name", text()},
                                 {"line", integer()},
                                 {"lets", one_of({"master", "replicas", "all", "none", "unknown"})},
                                 {"servers", array(server)}});
    const Json problem = object({{"code", text()},
                                 {"severity", one_of({"info", "warning", "critical"})},
                                 {"line", integer()},
                                 {"backend", text_or_null()},
                                 {"server", text_or_null("null if the finding applies to the whole backend")},
                                 {"message", text()},
                                 {"cause", text_or_null()},
                                 {"hint", text_or_null()}});
    return object({{"instance", text_or_null("null with --offline")},
                   {"namespace", text_or_null()},
                   {"file", text()},
                   {"backends", array(backend)},
                   {"problems", array(problem)}});
}

Json reach_item() {
    const Json address = object({{"address", text("host:port")},
                                 {"for", one_of({"writes", "reads", "sentinel"})},
                                 {"reached", boolean()},
                                 {"failedAt", text_or_null("name, connection, tls, login, role or client")},
                                 {"says", text()}});
    return object({{"instance", text()},
                   {"namespace", text()},
                   {"from", text("namespace that the client ran in")},
                   {"addresses", array(address)}});
}

Json client_settings_item() {
    return per_instance(
        {{"for", text("uri, redis-py, lettuce …")},
         {"way", one_of({"sentinel", "service", "host", "none"})},
         {"masterName", text_or_null("name of the master in Sentinel; null without Sentinels")},
         {"sentinels", array(text("host:port"))},
         {"writes", text_or_null("host:port that routes to the master; null with Sentinels, or if unknown")},
         {"reads", text_or_null("host:port that routes to replicas; null if there is none")},
         {"replicas",
          array(text(
              "host:port to read from: the address in the reads field, or the address of each connected replica"))},
         {"tls", boolean()},
         {"database", integer()},
         {"user", text_or_null("null for the default user")},
         {"passwordVariable", text_or_null("null if no password is used")},
         {"passwordSource", text_or_null()},
         {"sentinelPasswordVariable", text_or_null("null if no password is used")},
         {"sentinelPasswordSource", text_or_null()},
         {"uris", array(text())},
         {"text", text("the settings, ready to be pasted")},
         {"holdsPassword", boolean("whether the text contains a password")}});
}

}  // namespace

Kinds clients_kinds() {
    return {{"ClientSettings", {client_settings_item}},
            {"HaproxyCheck", {haproxy_check_item}},
            {"HaproxyConfig", {haproxy_config_item}},
            {"Reach", {reach_item}}};
}

}  // namespace redisctl::schema
