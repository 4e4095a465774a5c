#include "base/text.h"
#include "commands/command.h"
#include "commands/flags.h"
#include "observe/info_fields.h"
#include "redis/client_list.h"
#include "report/node_rows.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>

namespace redisctl {

namespace {

using redis::ConnectedClient;

struct ClientsOptions {
    std::vector<std::string> nodes;
    std::string by = "host";
    int64_t top = 10;
};

std::string value_of(const ConnectedClient& client, const std::string& by) {
    if (by == "name") return client.name;
    if (by == "user") return client.user;
    if (by == "library") return client.library;
    if (by == "type") return client.type;
    if (by == "command") return client.command;
    if (by == "database") return std::to_string(client.database);
    return client.host();
}

// Connections that are alike.
struct Crowd {
    std::string value;
    int64_t connections = 0, blocked = 0, output_bytes = 0;
    std::optional<int64_t> oldest_seconds, idle_seconds;  // of the oldest; of the one that spoke last
    std::map<std::string, int64_t> types;

    void add(const ConnectedClient& client) {
        connections++;
        blocked += client.blocked ? 1 : 0;
        output_bytes += client.output_bytes.value_or(0);
        types[client.type]++;
        if (client.age_seconds) oldest_seconds = std::max(oldest_seconds.value_or(0), *client.age_seconds);
        if (client.idle_seconds)
            idle_seconds = std::min(idle_seconds.value_or(*client.idle_seconds), *client.idle_seconds);
    }
};

std::vector<Crowd> crowds_of(const std::vector<ConnectedClient>& clients, const std::string& by) {
    std::map<std::string, Crowd> by_value;
    for (const ConnectedClient& client : clients) by_value[value_of(client, by)].add(client);
    std::vector<Crowd> crowds;
    for (auto& [value, crowd] : by_value) {
        crowd.value = value;
        crowds.push_back(std::move(crowd));
    }
    // One connection that fills the memory must not be cut off by --limit.
    const auto weight = [](const Crowd& group) { return std::pair(group.output_bytes >> 20, group.connections); };
    std::ranges::stable_sort(crowds, std::greater(), weight);
    return crowds;
}

std::string types_text(const Crowd& crowd) {
    std::string text;
    for (const auto& [type, count] : crowd.types) text += fmt::format("{}{}={}", text.empty() ? "" : " ", type, count);
    return text;
}

// Without our own connection.
Result<std::vector<ConnectedClient>> others(const std::vector<redis::Value>& replies) {
    TRY_ASSIGN(std::vector<ConnectedClient> clients, redis::read_client_list(replies.at(1)));
    if (const auto own = replies.at(2).as_integer())
        std::erase_if(clients, [&](const ConnectedClient& client) { return client.id == *own; });
    return clients;
}

void client_group_fields(Fields& out, const Crowd& group, const std::string& by) {
    out.add("value", group.value, "the value shared by the connections in this group").column(upper(by));
    out.add("connections", group.connections).column("CONNECTIONS");
    out.custom("types", group.types, is::map_of(is::integer(), "normal, replica, master, pubsub"))
        .column("TYPES", types_text(group));
    out.add("blocked", group.blocked).column("BLOCKED").wide();
    out.add("oldestSeconds", group.oldest_seconds, "age of the oldest connection")
        .column("OLDEST", seconds_cell)
        .if_room();
    out.add("idleSeconds", group.idle_seconds, "time since the last command on any connection in this group")
        .column("IDLE", seconds_cell);
    out.move_to_end({"BLOCKED"});
    out.add("outputBytes", group.output_bytes, "bytes waiting to be sent").column("OUTPUT", bytes_cell);
}

void clients_fields(Fields& out, redis::Role role, std::optional<size_t> connections, const std::string& by,
                    const std::vector<Crowd>& groups, bool more) {
    out.custom("role", redis::role_name(role), is::role());
    out.add("connections", connections, "number of connections, excluding redisctl's own");
    out.add("by", by);
    out.list("groups", client_group_fields, groups, by).null_unless(connections.has_value());
    out.add("more", more, "true if smaller groups were omitted");
}

Result<ExitCode> run(Context& context, const ClientsOptions& options) {
    TRY_ASSIGN(
        const observe::Asked asked,
        observe::ask_each(context, options.nodes, {{"INFO", "replication"}, {"CLIENT", "LIST"}, {"CLIENT", "ID"}},
                          observe::Sentinels::left_out));
    output::Document document("Clients", context.kube_context());
    std::vector<output::Column> columns = fields_of(client_group_fields, Crowd(), options.by).columns;
    columns.insert(columns.begin(), {output::Column{"NODE"}, {"ROLE"}});
    std::map<const fleet::Instance*, std::vector<std::vector<output::Cell>>> rows_of;
    const auto fill = [&](const observe::AskedNode& node, Fields& row) -> std::optional<Error> {
        const Result<redis::InfoFields> info = observe::info_of(node.replies, {});
        const auto clients = info ? others(*node.replies) : Result<std::vector<ConnectedClient>>(fail(info.error()));
        const redis::Role role = info ? observe::role_of(*info) : redis::Role::unknown;
        std::vector<Crowd> groups = crowds_of(or_empty(clients), options.by);
        const bool more = options.top > 0 && std::ssize(groups) > options.top;
        if (more) groups.resize(options.top);
        clients_fields(row, role, known_if(clients.has_value(), or_empty(clients).size()), options.by, groups, more);
        if (!clients) return clients.error();
        auto& rows = rows_of[node.instance];
        for (const Crowd& group : groups) {
            auto& cells = rows.emplace_back(fields_of(client_group_fields, group, options.by).cells);
            cells.insert(cells.begin(), {node.label, role_word(role)});
        }
        if (more) rows.push_back({node.label, role_word(role), "…", {}, {}, {}, {}, {}, {}});
        return std::nullopt;
    };
    const Answered answered = fill_rows(document, asked, fill);
    for (const fleet::Instance& instance : asked.found.inventory.instances)
        if (rows_of.contains(&instance))
            document.add_table({instance.full_name(), columns, std::move(rows_of.at(&instance))});
    document.set_if_empty("no client is connected");
    return print_shown(context, document, answered);
}

}  // namespace

void bind_clients(Spec& spec) {
    auto options = std::make_shared<ClientsOptions>();
    spec.options = {
        {"--by",
         "WHAT",
         "Field to group the connections by (default: host)",
         &options->by,
         {"host", "name", "user", "library", "type", "command", "database"}},
        {"--limit,--top", "N", "Show the N largest groups of each node (default: 10, 0 for all)",
         AtLeast{0, &options->top}}};
    spec.positionals = {nodes_to_show(options->nodes)};
    spec.examples = {"redisctl clients", "redisctl clients --by name redis-0",
                     "redisctl clients --by command --limit 5"};
    spec.documents = {{"Clients", {rows_schema<clients_fields>}}};
    spec.obeys_node = true;
    spec.run = [options](Context& context) { return run(context, *options); };
}

}  // namespace redisctl
