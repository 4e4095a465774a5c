#include "base/json_values.h"
#include "base/text.h"
#include "commands/command.h"
#include "commands/flags.h"
#include "data_diff/diff.h"
#include "migrate/progress.h"
#include "observe/observe.h"
#include "redis/rdb_version.h"
#include "report/answer.h"
#include "report/fields.h"
#include "session/node_names.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <memory>

namespace redisctl {

namespace data_diff {
namespace {

struct Flags {
    fleet::OtherSystem other;
    Options options;
    bool all = false;
};

// Which nodes are compared.
struct Scope {
    Observation observation;
    std::string source;
    std::vector<std::string> targets;
    std::optional<migrate::Progress> migration;
};

Result<std::string> find_master(const InstanceState& state) {
    const std::vector<std::string>& masters = state.masters.claimed;
    for (const NodeState& node : state.nodes) {
        if (node.error() && (node.name == state.masters.agreed || state.nodes.size() == 1)) return fail(*node.error());
    }
    if (masters.size() == 1) return masters.front();
    return fail(masters.empty() ? ErrorCode::unreachable : ErrorCode::refused,
                fmt::format("{} has no single master to compare with", state.full_name()),
                masters.empty() ? "no reachable node is a master" : "several nodes are masters", Hint("status"));
}

Result<Scope> replica_scope(Context& context) {
    Scope scope;
    TRY_ASSIGN(scope.observation, observe::observe(context, {.scope = observe::Scope::one}));
    const InstanceState& state = scope.observation.state();
    TRY_ASSIGN(const NodeNames wanted, NodeNames::among(scope.observation.found, {}, context.globals().nodes));
    TRY_ASSIGN(scope.source, find_master(state));
    for (const NodeState& node : state.nodes)
        if (node.name != scope.source && wanted.has(node)) scope.targets.push_back(node.name);
    if (!scope.targets.empty()) return scope;
    if (!context.globals().nodes.empty())
        return fail(ErrorCode::usage, "--node does not name a replica", fmt::format("{} is the master", scope.source),
                    "name a replica, or leave out --node");
    return fail(ErrorCode::not_found, fmt::format("{} has no replica to compare with", scope.source), {},
                "to compare it with another server: " + Hint::again("--to-host", "HOST:PORT"));
}

Result<Scope> migration_scope(Context& context, const fleet::OtherSystem& other) {
    if (!context.globals().nodes.empty())
        return fail(ErrorCode::usage, "--node cannot be combined with the --to-… flags",
                    "in a migration, the two instances' masters are compared", "leave out --node");
    TRY_ASSIGN(migrate::ProgressLook seen, migrate::look_at_progress(context, other));
    const migrate::Sides sides = seen.progress.sides;
    return Scope{std::move(seen.observation),
                 sides.master(),
                 {sides.stage == migrate::Stage::moved ? sides.source : sides.target},
                 std::move(seen.progress)};
}

Side side_named(const Observation& observation, const std::string& name) {
    const std::vector<NodeState>& nodes = observation.state().nodes;
    const auto& state = *std::ranges::find(observation.state().nodes, name, &NodeState::name);
    return {&*std::ranges::find(nodes, name, &fleet::Node::name),
            state.view ? features_of(state.view->server, state.view->version) : Features{}, error_of(state.view)};
}

migrate::NextLine migration_repair(const migrate::Progress& progress) {
    const migrate::Sides& sides = progress.sides;
    const migrate::SideState &old_side = progress.source, &new_side = progress.target;
    if (sides.stage == migrate::Stage::follows)
        return {sides.line("cancel"), "empties the new instance; then start the migration again"};
    if (sides.stage == migrate::Stage::apart && !progress.let_go && progress.findings.empty())
        return {sides.line("start").with("--replace-all"),
                "DELETES the new instance's keys, and copies the keys from the old instance"};
    // resync-replica needs both nodes in one instance, and a full resync that the old server can load.
    if (sides.stage == migrate::Stage::moved && sides.from_hosts && sides.to_instance.empty() && !sides.relay_address &&
        redis::can_load({old_side.server, old_side.version}, {new_side.server, new_side.version}) != false)
        return {Hint("resync-replica", sides.source, "--full", "--host", sides.target),
                "replaces the old instance's data with the new instance's data"};
    return {sides.line("status"), "the new instance has been promoted; its data cannot be copied back automatically"};
}

std::optional<migrate::NextLine> next_command(const Scope& scope, const Comparison& comparison) {
    if (comparison.result() == "sample-matches") return {{Hint::again("--all"), "compares every key"}};
    if (comparison.different == 0) return std::nullopt;
    // A server exits when it loads a full resync with a database that it does not have.
    if (comparison.absent_database)
        return {{Hint("config get", "databases"), fmt::format("{} has no database {}: restart it with more databases",
                                                              comparison.target, *comparison.absent_database)}};
    if (scope.migration) return migration_repair(*scope.migration);
    return {{Hint("resync-replica", comparison.target, "--full"), "replaces the replica's data with the master's"}};
}

std::string summary(const std::string& source, const Comparison& comparison) {
    const int64_t compared = comparison.equal + comparison.different;
    std::string text = fmt::format("{} {} against {}: {} compared", upper(comparison.result()), comparison.target,
                                   source, counted(compared, "key"));
    if (!comparison.complete && comparison.source_keys && comparison.target_keys)
        text += fmt::format(" of {}", std::max({compared, *comparison.source_keys, *comparison.target_keys}));
    if (comparison.different > 0) text += fmt::format(", {} different", comparison.different);
    if (comparison.not_compared > 0) text += fmt::format(", {} not compared", comparison.not_compared);
    if (comparison.error) text += ", stopped by an error";
    return text;
}

template <bool compared>
void listed_key_fields(Fields& out, const ListedKey& key) {
    const Json kinds = compared ? is::one_of({"missing", "extra", "type", "value", "expiry", "flags"})
                                : is::one_of({"changing", "unsupported"});
    out.add("database", key.database).column("DB");
    out.add("key", printable(key.key), "the key name, with unprintable bytes escaped").column("KEY", key.key);
    out.add("keyBase64", base64_encode(key.key), "the exact name");
    out.custom("kind", verdict_name(key.verdict), kinds).column("KIND");
    out.text_or_null("source", key.source, "type, size and expiry on the source; null if the key is absent")
        .column("SOURCE");
    out.text_or_null("target", key.target, "type, size and expiry on the target; null if the key is absent")
        .column("TARGET");
}

void comparison_fields(Fields& out, const InstanceState& state, const std::string& source, const Comparison& one,
                       const std::string& hint) {
    out.instance(state.name, state.ns);
    out.add("source", source, "the master or, in a migration, the node that the other instance replicates from");
    out.add("target", one.target, "the node that is compared with the source").column("NODE");
    out.one_of("result", one.result(), {"identical", "sample-matches", "different", "unknown"}).column("RESULT");
    out.add("all", one.complete, "true if every key on both nodes was scanned");
    out.add("sourceKeys", one.source_keys, "number of keys at the start, in all databases").column("SOURCE-KEYS");
    out.add("targetKeys", one.target_keys).column("KEYS");
    out.move_to_end({"SOURCE-KEYS"});
    out.add("equal", one.equal).column("EQUAL");
    out.add("different", one.different).column("DIFFERENT");
    out.add("notCompared", one.not_compared, "keys that kept changing, or that cannot be read completely")
        .column("NOT-COMPARED");
    out.list("differences", listed_key_fields<true>, one.differences);
    out.list("notComparedKeys", listed_key_fields<false>, one.skipped);
    out.text_or_null("hint", hint, "the command to run next");
    out.error(one.error, one.failed_node);
}

output::Table keys_table(const char* title, const std::string& node, const std::vector<ListedKey>& keys,
                         int64_t total) {
    return tabulate(fmt::format("{} on {}: {} of {}", title, node, keys.size(), counted(total, "key")),
                    listed_key_fields<true>, keys);
}

output::Document make_document(const Context& context, const Scope& scope, const std::vector<Comparison>& comparisons) {
    const InstanceState& state = scope.observation.state();
    output::Document document("DataDiff", context.kube_context());
    output::Table overview = empty_table("", comparison_fields);
    output::Table next_commands{"", {{"NEXT"}, {"WHY"}}, {}};
    for (const Comparison& one : comparisons) {
        const std::optional<migrate::NextLine> next = next_command(scope, one);
        Fields row = fields_of(comparison_fields, state, scope.source, one, or_empty(next).line);
        document.add_item(std::move(row.json));
        if (one.different > 0) document.add_name(one.target);
        if (one.error && std::ranges::count(document.errors(), one.failed_node, &output::ErrorItem::node) == 0)
            document.add_error({state.full_name(), one.failed_node, *one.error});
        overview.heading += (overview.heading.empty() ? "" : "\n") + summary(scope.source, one);
        overview.rows.push_back(std::move(row.cells));
        if (next &&
            std::ranges::none_of(next_commands.rows, [&](const auto& shown) { return shown[0].text == next->line; }))
            next_commands.rows.push_back({next->line, next->why});
    }
    document.add_table(std::move(overview));
    for (const Comparison& one : comparisons) {
        if (!one.differences.empty())
            document.add_table(keys_table("Different", one.target, one.differences, one.different));
        if (!one.skipped.empty())
            document.add_table(keys_table("Not compared", one.target, one.skipped, one.not_compared));
    }
    if (!next_commands.rows.empty()) document.add_table(std::move(next_commands));
    return document;
}

ExitCode exit_code_of(const std::vector<Comparison>& comparisons) {
    Answered answered;
    for (const Comparison& one : comparisons) answered.count(one.error);
    if (std::ranges::count(comparisons, "different", &Comparison::result) > 0) return ExitCode::bad_answer;
    if (answered.denied == comparisons.size()) return ExitCode::not_permitted;
    return std::ranges::count(comparisons, "unknown", &Comparison::result) > 0 ? ExitCode::partial : ExitCode::ok;
}

Result<ExitCode> run_diff(Context& context, const Flags& flags) {
    Options options = flags.options;
    if (flags.all) options.sample.reset();
    TRY_ASSIGN(const Scope scope, flags.other.given() ? migration_scope(context, flags.other) : replica_scope(context));
    if (scope.migration && scope.migration->sides.stage == migrate::Stage::apart) options.catch_up.reset();
    std::vector<Side> targets;
    targets.reserve(scope.targets.size());
    for (const std::string& name : scope.targets) targets.push_back(side_named(scope.observation, name));
    const std::vector<Comparison> comparisons =
        compare_nodes(context, side_named(scope.observation, scope.source), targets, options);
    output::Document document = make_document(context, scope, comparisons);
    TRY(context.output().print(document));
    return exit_code_of(comparisons);
}

}  // namespace
}  // namespace data_diff

void bind_data_diff(Spec& spec) {
    auto flags = std::make_shared<data_diff::Flags>();
    spec.options = {
        {"--all", "", "Compare every key; overrides --sample", &flags->all},
        {"--sample", "N", "Compare about N keys (default: 10000)", AtLeast{1, &flags->options.sample}},
        {"--rate", "N", "Compare at most N keys per second; each KiB counts as a key (default: 250000)",
         AtLeast{1, &flags->options.rate}},
        {"--limit", "N", "List at most N keys per node (default: 20, 0 for all)", AtLeast{0, &flags->options.limit}},
        {"--wait", "DURATION", "Timeout for a lagging replica to catch up (default: 30s)", &flags->options.catch_up}};
    const std::vector<Option> other = other_system_options(flags->other);
    spec.options.insert(spec.options.end(), other.begin(), other.end());
    spec.examples = {"redisctl data diff", "redisctl data diff --all --node redis-1 --rate 20000",
                     "redisctl data diff --all --host old:6379 --to-host new:6379"};
    spec.documents = {{"DataDiff", {schema_of<data_diff::comparison_fields>}}};
    spec.obeys_node = true;
    spec.run = [flags](Context& context) { return data_diff::run_diff(context, *flags); };
}

}  // namespace redisctl
