#include "generated/version.h"

#include "base/json_values.h"
#include "base/reasons.h"
#include "commands/command.h"
#include "generated/libraries.h"
#include "observe/ask_each.h"
#include "redis/node_view.h"
#include "redis/reply_error.h"
#include "report/node_rows.h"
#include "session/all_targets.h"

#include <fmt/format.h>

#include <map>
#include <memory>
#include <set>

namespace redisctl {

namespace {

void client_version_fields(Fields& out) {
    Json libraries = Json::object();
    for (const auto& [name, version] : kLibraries) libraries[name] = version;
    out.add("version", kVersion);
    out.add("commit", build_commit);
    out.custom("libraries", libraries, is::map_of(is::text()));
}

output::Table client_table() {
    output::Table table{"", {{"CLIENT"}, {"VERSION"}}, {{"redisctl", fmt::format("{} ({})", kVersion, build_commit)}}};
    for (const auto& [name, number] : kLibraries) table.rows.push_back({name, number});
    return table;
}

struct ServerVersion {
    std::string server, number;
};

Result<ServerVersion> read_server_version(const observe::AskedNode& node) {
    TRY(node.replies);
    const redis::Value& reply = node.replies->front();
    if (reply.is_error()) return fail(redis::reply_error(reply, "INFO"));
    const auto info = redis::parse_info(reply.text);
    const std::string server = info.contains("valkey_version") ? "valkey" : "redis";
    const auto found = info.find(server + "_version");
    if (found == info.end()) return fail(ErrorCode::protocol, "INFO has no version");
    return ServerVersion{server, found->second};
}

void version_fields(Fields& out, const ServerVersion& version) {
    out.text_or_null("server", version.server, "redis or valkey").column("SERVER");
    out.text_or_null("version", version.number).column("VERSION");
}

Json version_item() {
    return is::per_instance({{"nodes", is::nodes_of(members_of<version_fields>())}, {"mixed", is::boolean()}});
}

is::Members version_extra() {
    return {{"client", schema_of<client_version_fields>()}};
}

Result<ExitCode> run_version(Context& context, bool client_only) {
    observe::Asked asked;
    if (!client_only) {
        Result<observe::Asked> servers =
            observe::ask_each(context, {}, {{"INFO", "server"}}, observe::Sentinels::asked);
        // It is what people type first, on a machine that has no kubeconfig yet.
        const bool is_one_of_several = AllTargets::current() != nullptr && AllTargets::current()->has_named_systems();
        client_only = !servers && servers.error().reason == reasons::no_kubeconfig && !is_one_of_several;
        if (!servers && !client_only) return fail(servers.error());
        if (servers)
            asked = std::move(*servers);
        else
            context.output().note("no server was contacted, because " + servers.error().message, servers.error().hint);
    }
    output::Document document("Version", context.kube_context());
    document.set("client", fields_of(client_version_fields).json);
    document.add_table(client_table());
    std::map<const fleet::Instance*, std::set<std::string>> versions;
    const auto fill = [&](const observe::AskedNode& node, Fields& row) {
        const auto version = read_server_version(node);
        version_fields(row, or_empty(version));
        if (version && node.node->kind != fleet::NodeKind::sentinel) versions[node.instance].insert(version->number);
        return error_if_failed(version);
    };
    const auto finish = [&](const fleet::Instance& instance, Json& item) {
        const bool mixed = versions[&instance].size() > 1;
        item["mixed"] = mixed;
        if (mixed)
            document.add_finding({"MIXED_VERSIONS", Severity::warning, instance.full_name(), "",
                                  "the nodes run different versions",
                                  "finish the upgrade: replicas first, the master last"});
    };
    const Answered answered = fill_rows(document, asked, fill, finish);
    return print_shown(context, document, answered);
}

}  // namespace

void bind_version(Spec& spec) {
    auto client_only = std::make_shared<bool>(false);
    spec.options = {
        {"--client", "", "Show only the versions of redisctl and its libraries; do not connect", client_only.get()}};
    spec.examples = {"redisctl version --client", "redisctl version", "redisctl version -A --json"};
    spec.documents = {{"Version", {version_item, version_extra}}};
    spec.obeys_node = true;
    spec.run = [client_only](Context& context) { return run_version(context, *client_only); };
}

}  // namespace redisctl
