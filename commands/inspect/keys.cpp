#include "base/json_values.h"
#include "base/text.h"
#include "commands/inspect/key_scan.h"
#include "commands/flags.h"
#include "report/answer.h"
#include "session/command.h"
#include "session/look.h"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <memory>
#include <unordered_set>

namespace redisctl {

namespace {

using Json = nlohmann::ordered_json;

constexpr int64_t kLimit = 1000;

struct KeysOptions {
    std::vector<std::string> pattern;
    std::string limit, database, type;
};

Result<ExitCode> run(Context& context, const KeysOptions& options) {
    KeyScan scan;
    TRY_ASSIGN(const int64_t limit, number_flag("--limit", options.limit, 0, kLimit));
    TRY_ASSIGN(const std::optional<int64_t> database, database_flag("--db", options.database));
    scan.database = database.value_or(0);
    scan.pattern = options.pattern.empty() ? std::string() : options.pattern.front();
    scan.type = options.type;
    TRY_ASSIGN(const Look seen, look(context));
    TRY_ASSIGN(const NodeNames wanted, NodeNames::among(seen.found, {}, context.globals().nodes));
    output::Document document("Keys", context.kube_context());
    Answered answered;
    for (size_t i = 0; i < seen.pictures.size(); i++) {
        // A key may come twice.
        std::unordered_set<std::string> met;
        std::vector<std::string> keys;
        const auto take = [&](const fleet::Node&, std::vector<std::string> page) -> Result<bool> {
            for (std::string& key : page) {
                if (!met.insert(key).second) continue;
                if (limit > 0 && static_cast<int64_t>(keys.size()) == limit) return false;
                keys.push_back(std::move(key));
            }
            return true;
        };
        const Scanned scanned = scan_instance(context, seen, i, wanted, scan, take);
        add_item(document, answered, scanned, scan.database, {{"keys", keys}});
        output::Table table{seen.pictures.size() > 1 ? scanned.picture.full_name() : std::string(), {{"KEY"}}, {}};
        for (const std::string& key : keys) {
            document.add_name(key);
            table.rows.push_back({key});
        }
        document.add_table(std::move(table));
        if (!scanned.error && !scanned.all)
            context.output().note(fmt::format("only the first {} keys of {} are listed; --limit 0 lists all",
                                              keys.size(), scanned.node_name()));
    }
    if (!scan.pattern.empty()) document.set_if_empty(fmt::format("no key matches '{}'", printable(scan.pattern)));
    return print_shown(context, document, answered);
}

void bind_keys(Spec& spec) {
    auto options = std::make_shared<KeysOptions>();
    spec.options = {{"--limit", "N", "List at most N keys (default: 1000, 0 for all)", &options->limit},
                    {"--db", "N", "Database number (default: 0)", &options->database},
                    {"--type",
                     "TYPE",
                     "List only keys of this type (needs Redis 6.0)",
                     &options->type,
                     {"string", "list", "set", "zset", "hash", "stream"}}};
    spec.positionals = {{"PATTERN", "Pattern of keys: user:* (default: all)", &options->pattern, false, false, ""}};
    spec.examples = {"redisctl keys 'user:*'", "redisctl keys --type stream --limit 0 --node redis-1 -o name"};
    spec.run = [options](Context& context) { return run(context, *options); };
}

}  // namespace

extern const Command keys_command{"keys",
                                  Group::inspect,
                                  "List keys with SCAN, from a replica if there is one, without blocking the server",
                                  Uses::target,
                                  {},
                                  bind_keys,
                                  "Keys"};

}  // namespace redisctl
