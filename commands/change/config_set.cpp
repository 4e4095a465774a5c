#include "base/input_text.h"
#include "base/json_values.h"
#include "base/text.h"
#include "commands/command.h"
#include "config/change.h"
#include "config/lasting.h"
#include "config/parameters.h"
#include "observe/observe.h"
#include "redis/sensitive.h"
#include "report/console.h"
#include "report/node_rows.h"
#include "report/plan_view.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>

namespace redisctl {

namespace {

struct ConfigSetOptions {
    std::vector<std::string> parameter, value;
    std::string value_file;
    bool value_stdin = false, rewrite = false;
};

// Redis rejects Kubernetes' 100Mi and the 100MiB of redisctl's own output.
std::string in_redis_units(const std::string& parameter, const std::string& value) {
    const bool is_size = parameter.starts_with("maxmemory") || parameter.ends_with("-size") ||
                         parameter.ends_with("-limit") || parameter.ends_with("-len");
    const Result<uint64_t> bytes = parse_bytes(value);
    const bool has_binary_unit = lower(value).find('i') != std::string::npos;
    return is_size && bytes && has_binary_unit ? std::to_string(*bytes) : value;
}

class ConfigSet {
  public:
    ConfigSet(Context& context, const ConfigSetOptions& options) : context_(context), options_(options) {}

    Result<ExitCode> run() {
        TRY(read_arguments());
        DocumentConsole console(
            context_, [this] { return plan_text(); }, "Apply this setting?");
        changes::Change change(context_, "config set", console);
        TRY_ASSIGN(seen_, observe::observe(context_, {observe::Depth::members, observe::Scope::one}));
        TRY(find_nodes());
        TRY_ASSIGN(notes_, notes_on_lasting(context_, seen_, nodes_, options_.rewrite));
        if (parameter_ == "requirepass")
            notes_.emplace_back(
                "clients, replicas (masterauth), Sentinels (auth-pass) and redisctl will need the new password");
        for (const std::string& note : notes_) context_.messages().record_plan_note(note);
        TRY_ASSIGN(const auto set, set_everywhere(context_, change, seen_, nodes_, AtStart::fails, options_.rewrite));
        if (!set) return print("planned").transform([] { return ExitCode::ok; });
        set_ = *set;
        using enum SettingsSet::Outcome;
        TRY(print(set_.outcome == rolled_back                                ? "rolled-back"
                  : set_.outcome == incomplete && set_.not_rewritten.empty() ? "incomplete"
                                                                             : "done"));
        if (set_.outcome == rolled_back) return ExitCode::rolled_back;
        return set_.outcome == done ? ExitCode::ok : ExitCode::incomplete;
    }

  private:
    bool json() const { return output::is_document(context_.output().settings().format); }
    const InstanceState& state() const { return seen_.state(); }
    std::string shown(const std::string& value) const { return shown_value(parameter_, value); }

    Hint with_value_from_stdin() const {
        Hint hint("config set", parameter_, "--value-stdin");
        for (const std::string& node : context_.globals().nodes) hint = hint.with("--node", node);
        return options_.rewrite ? hint.with("--rewrite") : hint;
    }

    Result<void> read_arguments() {
        parameter_ = lower(options_.parameter.front());
        if (parameter_.find_first_of("*?[") != std::string::npos)
            return fail(ErrorCode::usage, fmt::format("'{}' is a pattern, not a parameter", printable(parameter_)),
                        "only one parameter can be set at a time",
                        "to list the matching parameters: " + Hint("config get", parameter_));
        const int ways = !options_.value.empty() + options_.value_stdin + !options_.value_file.empty();
        if (ways != 1)
            return fail(
                ErrorCode::usage, ways == 0 ? "no value given" : "more than one value given",
                "pass the value in exactly one way: as the second argument, via --value-stdin, or via --value-file",
                Hint("config set", "maxmemory", "512mb"));
        if (!options_.value.empty() && redis::is_secret_parameter(parameter_))
            return fail(ErrorCode::usage, fmt::format("the value of {} is a secret", parameter_),
                        "other processes on this machine can read command-line arguments", with_value_from_stdin());
        if (!options_.value.empty()) {
            value_ = in_redis_units(parameter_, options_.value.front());
            return {};
        }
        if (options_.value_stdin && (context_.globals().redis.from_stdin || context_.globals().sentinel.from_stdin))
            return fail(ErrorCode::usage, "the value and a password cannot both be read from stdin", {},
                        Hint::again("--value-file", "FILE"));
        TRY_ASSIGN(std::string text, options_.value_stdin ? text_of_stdin() : text_of_file(options_.value_file));
        value_ = without_line_end(std::move(text));
        return {};
    }

    Result<void> find_nodes() {
        TRY_ASSIGN(const auto nodes, nodes_to_set(context_, seen_, [](const std::string&) { return true; }));
        for (const auto& [node, role] : nodes) nodes_.push_back({node, role, parameter_, value_, {}});
        if (nodes_.empty()) return fail(ErrorCode::not_found, "no Redis server found to change", {}, Hint("pods"));
        std::vector<fleet::Call> calls;
        for (const SettingChange& node : nodes_) calls.push_back({node.node, {{"CONFIG", "GET", parameter_}}});
        const std::vector<fleet::Outcome> outcomes = context_.ask(calls);
        for (size_t i = 0; i < nodes_.size(); i++) {
            TRY(outcomes[i].replies);
            TRY_ASSIGN(nodes_[i].before, setting_of(outcomes[i].replies->front(), parameter_));
        }
        return {};
    }

    std::string plan_text() const {
        std::string text = fmt::format("{}: {} = {}\n", place_text(state().full_name(), context_.kube_context()),
                                       printable(parameter_), printable(shown(value_)));
        for (const SettingChange& node : nodes_)
            text += fmt::format("  {} ({})  {} -> {}\n", printable(node.node->name), redis::role_name(node.role),
                                node.before.empty() ? "(empty)" : printable(shown(node.before)),
                                value_.empty() ? "(empty)" : printable(shown(value_)));
        for (const std::string& note : notes_) text += "  " + printable(note) + '\n';
        return text;
    }

    Result<void> print(std::string_view outcome) {
        output::Document document("ConfigChange", context_.kube_context());
        Json item{{"instance", state().name}, {"namespace", text_or_null(state().ns)}};
        item["parameter"] = parameter_;
        item["value"] = shown(value_);
        item["outcome"] = outcome;
        const auto differs = [](const SettingChange& node) { return node.after != node.before; };
        const bool is_repeated = outcome == "done" && set_.rewritten.empty() && std::ranges::none_of(nodes_, differs);
        item["changed"] = outcome != "planned" && !is_repeated;
        item["notes"] = notes_;
        item["nodes"] = Json::array();
        output::Table table{state().full_name(), {{"NODE"}, {"ROLE"}, {"BEFORE"}, {"NOW"}, {"REWRITTEN"}}, {}};
        for (const SettingChange& node : nodes_) {
            const auto not_rewritten = set_.not_rewritten.find(node.node->name);
            const bool in_file = not_rewritten == set_.not_rewritten.end();
            const std::optional<Error> error = in_file ? node.error : not_rewritten->second;
            const bool was_tried = !in_file || set_.rewritten.contains(node.node->name);
            const std::optional<bool> rewritten = was_tried ? std::optional(in_file) : std::nullopt;
            Json json{{"name", node.node->name}, {"role", redis::role_name(node.role)}};
            json["before"] = shown(node.before);
            json["after"] = node.after ? Json(shown(*node.after)) : Json(nullptr);
            json["rewritten"] = value_or_null(rewritten);
            json["error"] = error_or_null(error, node.node->name);
            item["nodes"].push_back(std::move(json));
            if (error) document.add_error({state().full_name(), node.node->name, *error});
            const output::Tone tone = error ? output::Tone::bad : output::Tone::plain;
            table.rows.push_back({node.node->name, role_word(node.role), shown(node.before),
                                  node.after ? output::Cell(shown(*node.after), tone) : output::Cell(),
                                  rewritten ? output::Cell(*rewritten ? "yes" : "no") : output::Cell()});
            document.add_name(node.node->name);
        }
        document.add_item(std::move(item));
        for (const Error& error : set_.others) document.add_error({state().full_name(), "", error});
        if (outcome != "planned") document.add_table(std::move(table));
        TRY(context_.output().print(document));
        if (outcome == "rolled-back" && !json())
            context_.output().note("rolled back: every node has its previous value again");
        return {};
    }

    Context& context_;
    const ConfigSetOptions& options_;
    std::string parameter_, value_;
    Observation seen_;
    std::vector<SettingChange> nodes_;
    SettingsSet set_;
    std::vector<std::string> notes_;  // how long it will last, and what else is to be known
};

}  // namespace

void bind_config_set(Spec& spec) {
    auto options = std::make_shared<ConfigSetOptions>();
    spec.options = {{"--value-stdin", "", "Read the value, such as a password, from stdin", &options->value_stdin},
                    {"--value-file", "FILE", "Read the value from a file", &options->value_file},
                    {"--rewrite", "",
                     "Also write the value to the server's configuration file (CONFIG REWRITE); the default when it "
                     "turns persistence on",
                     &options->rewrite}};
    spec.positionals = {{"PARAMETER", "Name of the parameter, as in CONFIG GET", &options->parameter, true},
                        {"VALUE", "New value", &options->value}};
    spec.examples = {"redisctl config set maxmemory-policy allkeys-lru --dry-run",
                     "redisctl config set slowlog-log-slower-than 5000 --node redis-0 --yes",
                     "redisctl config set masterauth --value-stdin --rewrite"};
    spec.obeys_node = true;
    spec.run = [options](Context& context) { return ConfigSet(context, *options).run(); };
}

}  // namespace redisctl
