#include "base/json_values.h"
#include "base/text.h"
#include "commands/command.h"
#include "commands/flags.h"
#include "commands/inspect/key_scan.h"
#include "observe/observe.h"
#include "redis/reply_error.h"
#include "report/node_rows.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>

namespace redisctl {

namespace {

struct BigkeysOptions {
    std::vector<std::string> pattern;
    int64_t top = 5, rate = 50'000;
    std::optional<int64_t> database;
};

struct BigKey {
    std::string name;
    int64_t bytes;
};

// Of one type.
struct Pile {
    int64_t keys = 0, bytes = 0;
    std::vector<BigKey> biggest;  // largest first

    void add(const std::string& name, int64_t size, int64_t top) {
        keys++;
        bytes += size;
        const auto known = std::ranges::any_of(biggest, [&](const BigKey& key) { return key.name == name; });
        if (known) return;
        const auto place = std::ranges::find_if(biggest, [&](const BigKey& key) { return key.bytes < size; });
        biggest.insert(place, {name, size});
        if (static_cast<int64_t>(biggest.size()) > top) biggest.pop_back();
    }
};

struct FoundKeys {
    std::map<std::string, Pile> by_type;
    int64_t looked = 0;
};

void ask_type_and_size(const std::string& key, std::vector<redis::Request>& requests) {
    requests.push_back({"TYPE", key});
    requests.push_back({"MEMORY", "USAGE", key});
}

// A key that is gone by now has type "none" and no size.
Result<void> weigh(const std::vector<std::string>& keys, const std::vector<redis::Value>& replies, int64_t top,
                   FoundKeys& found) {
    for (size_t i = 0; i < keys.size(); i++) {
        for (const auto& [reply, name] : {std::pair(&replies[2 * i], "TYPE"), {&replies[2 * i + 1], "MEMORY"}})
            if (reply->is_error()) return fail(redis::reply_error(*reply, name));
        const redis::Value& size = replies[2 * i + 1];
        if (size.type != redis::Value::Type::integer) continue;
        found.looked++;
        found.by_type[replies[2 * i].text].add(keys[i], size.integer, top);
    }
    return {};
}

Json types_json(const FoundKeys& found) {
    Json types = Json::array();
    for (const auto& [type, pile] : found.by_type) {
        Json biggest = Json::array();
        for (const BigKey& key : pile.biggest) biggest.push_back({{"key", bytes_json(key.name)}, {"bytes", key.bytes}});
        types.push_back({{"type", type}, {"keys", pile.keys}, {"bytes", pile.bytes}, {"biggest", biggest}});
    }
    return types;
}

output::Table table_of(const std::string& heading, const FoundKeys& found) {
    output::Table table{heading, {{"TYPE"}, output::numbers("BYTES"), {"KEY"}, output::numbers("TOTAL-KEYS")}, {}};
    for (const auto& [type, pile] : found.by_type)
        for (const BigKey& key : pile.biggest) table.rows.push_back({type, bytes_cell(key.bytes), key.name, pile.keys});
    return table;
}

Result<ExitCode> run(Context& context, const BigkeysOptions& options) {
    KeyScan scan;
    scan.database = options.database.value_or(0);
    scan.pattern = options.pattern.empty() ? std::string() : options.pattern.front();
    scan.most_per_second = options.rate;
    scan.ask_about = ask_type_and_size;
    TRY_ASSIGN(const Observation seen, observe::observe(context, {}));
    TRY_ASSIGN(const NodeNames wanted, NodeNames::among(seen.found, {}, context.globals().nodes));
    output::Document document("BigKeys", context.kube_context());
    Answered answered;
    for (size_t i = 0; i < seen.instances.size(); i++) {
        FoundKeys found;
        scan.take_replies = [&](const auto& keys, const auto& replies) {
            return weigh(keys, replies, options.top, found);
        };
        const auto show_progress = [&](const Scanned& so_far, const std::vector<std::string>&) -> Result<bool> {
            context.messages().progress(
                fmt::format("{}: {} keys checked", printable(so_far.node_name()), found.looked));
            return true;
        };
        // What was seen until Ctrl-C is printed all the same.
        const Scanned scanned = scan_instance(context, seen, i, wanted, scan, show_progress);
        context.messages().progress({});
        add_item(document, answered, scanned, scan.database, {{"keys", found.looked}, {"types", types_json(found)}});
        for (const auto& [type, pile] : found.by_type)
            for (const BigKey& key : pile.biggest) document.add_name(key.name);
        const std::string name = scanned.state.full_name();
        document.add_table(table_of(fmt::format("{}  {}  {} keys", name, scanned.node_name(), found.looked), found));
    }
    if (!scan.pattern.empty()) document.set_if_empty(no_match_text(context, scan.pattern));
    return print_shown(context, document, answered);
}

}  // namespace

void bind_bigkeys(Spec& spec) {
    auto options = std::make_shared<BigkeysOptions>();
    spec.options = {
        {"--limit,--top", "N", "Show the N largest keys of each type (default: 5)", AtLeast{1, &options->top}},
        database_option(options->database),
        {"--rate", "N", "Check at most N keys per second (default: 50000)", AtLeast{1, &options->rate}}};
    spec.positionals = {{"PATTERN", "Key pattern, such as user:* (default: all keys)", &options->pattern}};
    spec.examples = {"redisctl bigkeys", "redisctl bigkeys 'cart:*' --limit 20 --rate 2000",
                     "redisctl bigkeys --node redis-1 --json"};
    spec.obeys_node = true;
    spec.run = [options](Context& context) { return run(context, *options); };
}

}  // namespace redisctl
