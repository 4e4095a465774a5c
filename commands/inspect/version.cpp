#include "base/version.h"

#include "base/json_values.h"
#include "base/reasons.h"
#include "commands/command.h"
#include "generated/libraries.h"
#include "redis/node_view.h"
#include "redis/reply_error.h"
#include "report/node_rows.h"
#include "session/ask_each.h"

#include <fmt/format.h>

#include <map>
#include <memory>
#include <set>

namespace redisctl {

namespace {

Json client_json() {
    Json libraries = Json::object();
    for (const auto& [name, version] : kLibraries) libraries[name] = version;
    return {{"version", kVersion}, {"commit", build_commit}, {"libraries", std::move(libraries)}};
}

output::Table client_table() {
    output::Table table{"", {{"CLIENT"}, {"VERSION"}}, {{"redisctl", fmt::format("{} ({})", kVersion, build_commit)}}};
    for (const auto& [name, number] : kLibraries) table.rows.push_back({name, number});
    return table;
}

Result<ExitCode> run_version(Context& context, bool client_only) {
    Asked asked;
    if (!client_only) {
        Result<Asked> servers = ask_each(context, {}, {{"INFO", "server"}}, Sentinels::asked);
        // It is what people type first, on a machine that has no kubeconfig yet.
        client_only = !servers && servers.error().reason == reasons::no_kubeconfig;
        if (!servers && !client_only) return fail(servers.error());
        if (servers)
            asked = std::move(*servers);
        else
            context.output().note(
                fmt::format("no server was contacted, because {}: {}", servers.error().message, servers.error().hint));
    }
    output::Document document("Version", context.kube_context());
    document.set("client", client_json());
    document.add_table(client_table());
    std::map<const fleet::Instance*, std::set<std::string>> versions;
    const auto fill = [&](const AskedNode& node, Row row) -> std::optional<Error> {
        row.json["server"] = row.json["version"] = nullptr;
        if (!node.replies) return node.replies.error();
        const redis::Value& reply = node.replies->front();
        if (reply.is_error()) return redis::reply_error(reply, "INFO");
        const auto fields = redis::parse_info(reply.text);
        const bool valkey = fields.contains("valkey_version");
        const auto found = fields.find(valkey ? "valkey_version" : "redis_version");
        if (found == fields.end()) return Error{ErrorCode::protocol, "INFO has no version", {}, {}, {}};
        row.json["server"] = valkey ? "valkey" : "redis";
        row.json["version"] = found->second;
        row.cells.emplace_back(valkey ? "valkey" : "redis");
        row.cells.emplace_back(found->second);
        if (node.node->kind != fleet::NodeKind::sentinel) versions[node.instance].insert(found->second);
        return std::nullopt;
    };
    const auto finish = [&](const fleet::Instance& instance, Json& item) {
        const bool mixed = versions[&instance].size() > 1;
        item["mixed"] = mixed;
        if (mixed)
            document.add_finding({"MIXED_VERSIONS", Severity::warning, instance.full_name(), "",
                                  "the nodes run different versions",
                                  "finish the upgrade: replicas first, the master last"});
    };
    const Answered answered = fill_rows(document, asked, {{"NODE"}, {"SERVER"}, {"VERSION"}}, fill, finish);
    return print_shown(context, document, answered);
}

}  // namespace

void bind_version(Spec& spec) {
    auto client_only = std::make_shared<bool>(false);
    spec.options = {
        {"--client", "", "Show only the versions of redisctl and its libraries; do not connect", client_only.get()}};
    spec.examples = {"redisctl version --client", "redisctl version", "redisctl version -A --json"};
    spec.run = [client_only](Context& context) { return run_version(context, *client_only); };
}

}  // namespace redisctl
