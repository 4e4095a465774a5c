#include "base/json_values.h"
#include "base/text.h"
#include "commands/command.h"
#include "commands/flags.h"
#include "observe/ask_each.h"
#include "redis/command_keys.h"
#include "redis/statistics.h"
#include "report/node_rows.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>

namespace redisctl {

namespace {

constexpr size_t kShownArguments = 120;  // columns

struct SlowlogOptions {
    std::vector<std::string> nodes;
    int64_t limit = 20;
    bool by_command = false, values = false;
};

struct Slow : redis::SlowCommand {
    std::string node;
};

Result<std::vector<Slow>> read(const redis::Value& reply, const std::string& node, bool shows_values) {
    TRY_ASSIGN(std::vector<redis::SlowCommand> entries, redis::read_slow_log(reply));
    std::vector<Slow> all;
    for (redis::SlowCommand& entry : entries) {
        entry.command =
            shows_values ? redis::without_any_secret(entry.command) : redis::slow_command_without_values(entry.command);
        all.push_back({std::move(entry), node});
    }
    return all;
}

std::string took(int64_t micros) {
    return fmt::format("{:.1f}ms", static_cast<double>(micros) / 1000);
}

// As it may stand in a row: a large value is not printed.
std::string words_of(const Slow& slow) {
    std::string text = fmt::format("{}", fmt::join(slow.command, " "));
    if (text.size() <= kShownArguments) return text;
    return text.substr(0, kShownArguments) + "…";
}

void slow_command_fields(Fields& out, const Slow& slow) {
    out.add("id", slow.id);
    out.add("time", rfc3339(slow.time), "RFC 3339, according to the server's clock").column("TIME");
    out.extra_column({"NODE"}, slow.node);
    out.add("micros", slow.micros, "execution time of the command").column("TOOK", took(slow.micros));
    out.extra_column({"CLIENT"}, slow.client_name.empty() ? slow.client : slow.client_name).if_room();
    out.custom("command", bytes_json(slow.command),
               is::array(is::bytes("without --values, a value is shown as its size, such as \"(12 bytes)\"; passwords "
                                   "are shown as \"(hidden)\"")))
        .column("COMMAND", words_of(slow));
    out.text_or_null("client", slow.client);
    out.text_or_null("clientName", slow.client_name);
}

void slow_log_fields(Fields& out, const Result<std::vector<Slow>>& entries) {
    out.list("entries", slow_command_fields, or_empty(entries)).null_unless(entries.has_value());
}

output::Table by_time(std::vector<Slow> entries) {
    std::stable_sort(entries.begin(), entries.end(), [](const Slow& a, const Slow& b) { return a.time > b.time; });
    return tabulate("", slow_command_fields, entries);
}

output::Table by_command(const std::vector<Slow>& entries) {
    struct Sum {
        int64_t count = 0, micros = 0, longest = 0;
    };
    std::map<std::string, Sum> sums;
    for (const Slow& slow : entries) {
        Sum& sum = sums[slow.command.empty() ? std::string() : lower(slow.command[0])];
        sum.count++;
        sum.micros += slow.micros;
        sum.longest = std::max(sum.longest, slow.micros);
    }
    std::vector<std::pair<std::string, Sum>> sorted(sums.begin(), sums.end());
    std::stable_sort(sorted.begin(), sorted.end(),
                     [](const auto& a, const auto& b) { return a.second.micros > b.second.micros; });
    output::Table table{
        {}, {{"COMMAND"}, output::numbers("COUNT"), output::numbers("TOTAL"), output::numbers("LONGEST")}, {}};
    for (const auto& [name, sum] : sorted) table.rows.push_back({name, sum.count, took(sum.micros), took(sum.longest)});
    return table;
}

Result<ExitCode> run(Context& context, const SlowlogOptions& options) {
    const int64_t limit = options.limit > 0 ? options.limit : INT32_MAX;  // fits the C long of any server
    TRY_ASSIGN(const observe::Asked asked,
               observe::ask_each(context, options.nodes, {{"SLOWLOG", "GET", std::to_string(limit)}},
                                 observe::Sentinels::left_out));
    output::Document document("SlowLog", context.kube_context());
    std::map<const fleet::Instance*, std::vector<Slow>> slow;
    const auto fill = [&](const observe::AskedNode& node, Fields& row) -> std::optional<Error> {
        auto entries = node.replies ? read(node.replies->front(), node.label, options.values)
                                    : Result<std::vector<Slow>>(fail(node.replies.error()));
        slow_log_fields(row, entries);
        if (!entries) return entries.error();
        std::vector<Slow>& all = slow[node.instance];
        all.insert(all.end(), entries->begin(), entries->end());
        return std::nullopt;
    };
    const Answered answered = fill_rows(document, asked, fill);
    for (const fleet::Instance& instance : asked.found.inventory.instances) {
        if (!slow.contains(&instance)) continue;
        output::Table table = options.by_command ? by_command(slow.at(&instance)) : by_time(slow.at(&instance));
        table.heading = instance.full_name();
        document.add_table(std::move(table));
    }
    document.set_if_empty("the slow log is empty");
    return print_shown(context, document, answered);
}

}  // namespace

void bind_slowlog(Spec& spec) {
    auto options = std::make_shared<SlowlogOptions>();
    spec.options = {
        {"--limit", "N", "Show the last N entries per node (default: 20, 0 for all)", AtLeast{0, &options->limit}},
        {"--by-command", "", "Group the entries by command", &options->by_command},
        {"--values", "", "Show all arguments except passwords (default: the command and its first key)",
         &options->values}};
    spec.positionals = {nodes_to_show(options->nodes)};
    spec.examples = {"redisctl slowlog", "redisctl slowlog --by-command --limit 128",
                     "redisctl slowlog redis-0 --json"};
    spec.documents = {{"SlowLog", {rows_schema<slow_log_fields>}}};
    spec.obeys_node = true;
    spec.run = [options](Context& context) { return run(context, *options); };
}

}  // namespace redisctl
