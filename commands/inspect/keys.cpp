#include "base/json_values.h"
#include "base/text.h"
#include "commands/command.h"
#include "commands/flags.h"
#include "commands/inspect/key_scan.h"
#include "observe/observe.h"
#include "output/json_text.h"
#include "report/answer.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <unordered_set>
#include <utility>

namespace redisctl {

namespace {

struct KeysOptions {
    std::vector<std::string> pattern;
    int64_t limit = 1000;
    std::optional<int64_t> database;
    std::string type;
};

// Prints each page of keys as it arrives. In JSON and YAML the document has a placeholder for the keys of each
// instance, and the text around the placeholders is printed as it becomes known.
class KeyPrinter {
  public:
    KeyPrinter(Context& context, int64_t database, bool names_instances)
        : output_(context.output()),
          format_(output_.settings().format),
          document_("Keys", context.kube_context()),
          database_(database),
          names_instances_(names_instances) {}

    Result<void> print_page(const Scanned& scanned, const std::vector<std::string>& keys) {
        if (keys.empty()) return {};
        has_keys_ = true;
        if (output::is_template(format_)) {
            for (const std::string& key : keys) keys_.push_back(bytes_json(key));
            return {};
        }
        const bool is_first = keys_.empty();
        keys_ = Json::array({placeholder});
        std::string text = is_first ? start_of(scanned) : "";
        for (const std::string& key : keys) {
            if (!is_first || &key != &keys.front()) text += separator_;
            text += output::is_whole_document(format_)
                        ? std::string(trim(render(bytes_json(key), output::Layout::line)))
                        : printable(key) + '\n';
        }
        return output_.write(text);
    }

    void end_instance(const Scanned& scanned) {
        add_item(document_, answered_, scanned, database_, {{"keys", std::exchange(keys_, Json::array())}});
    }

    Result<ExitCode> finish(const std::string& if_empty) {
        if (!has_keys_) document_.set_if_empty(if_empty);
        TRY(output::is_whole_document(format_) ? output_.write(render(document_.json()).substr(printed_))
                                               : output_.print(document_));
        return shown(answered_);
    }

  private:
    static constexpr int placeholder = -1;

    std::string render(const Json& json, output::Layout layout = output::Layout::indented) const {
        return format_ == output::Format::yaml ? output::yaml_text(json) : output::json_text(json, layout);
    }

    // What precedes the first key of an instance.
    std::string start_of(const Scanned& scanned) {
        if (!output::is_whole_document(format_)) {
            if (format_ == output::Format::name || output_.settings().headers == output::Headers::hidden) return {};
            const output::Table titles{names_instances_ ? scanned.state.full_name() : "", {{"KEY"}}, {}};
            return (output_.printed() ? "\n" : "") +
                   render_table(titles, output::Detail::wide, output::Headers::shown, output_.settings().out);
        }
        Json so_far = document_.json();
        so_far["items"].push_back(scan_item(scanned, database_, {{"keys", keys_}}));
        so_far.erase("errors");
        const std::string text = render(so_far), mark = std::to_string(placeholder);
        const size_t at = text.rfind(mark), line = text.rfind('\n', at);
        separator_ = (format_ == output::Format::json ? "," : "") + text.substr(line, at - line);
        const size_t from = std::exchange(printed_, at + mark.size());
        return text.substr(from, at - from);
    }

    output::Output& output_;
    output::Format format_;
    output::Document document_;
    Answered answered_;
    int64_t database_;
    bool names_instances_, has_keys_ = false;
    Json keys_ = Json::array();  // of the current instance; only a template needs them all
    std::string separator_;
    size_t printed_ = 0;  // bytes of the rendered document
};

Result<ExitCode> run(Context& context, const KeysOptions& options) {
    KeyScan scan;
    scan.database = options.database.value_or(0);
    scan.pattern = options.pattern.empty() ? std::string() : options.pattern.front();
    scan.type = options.type;
    TRY_ASSIGN(const Observation seen, observe::observe(context, {}));
    TRY_ASSIGN(const NodeNames wanted, NodeNames::among(seen.found, {}, context.globals().nodes));
    KeyPrinter printer(context, scan.database, seen.instances.size() > 1);
    for (size_t i = 0; i < seen.instances.size(); i++) {
        // SCAN repeats keys while the server resizes its table. Deduplicate only with a limit, which bounds the memory.
        std::unordered_set<std::string> listed;
        Result<void> printed;
        const auto take = [&](const Scanned& so_far, std::vector<std::string> page) -> Result<bool> {
            if (options.limit > 0)
                std::erase_if(page, [&](const std::string& key) { return !listed.insert(key).second; });
            const int64_t excess = std::max<int64_t>(0, std::ssize(listed) - options.limit);
            page.resize(page.size() - static_cast<size_t>(excess));
            printed = printer.print_page(so_far, page);
            return printed && excess == 0 && !context.output().closed();
        };
        const Scanned scanned = scan_instance(context, seen, i, wanted, scan, take);
        TRY(printed);
        printer.end_instance(scanned);
        if (std::ssize(listed) > options.limit)
            context.output().note(fmt::format("only the first {} keys on {} are listed; use --limit 0 to list all keys",
                                              options.limit, scanned.node_name()));
    }
    return printer.finish(scan.pattern.empty() ? "the database has no keys" : no_match_text(context, scan.pattern));
}

}  // namespace

void bind_keys(Spec& spec) {
    auto options = std::make_shared<KeysOptions>();
    spec.options = {{"--limit", "N", "List at most N keys (default: 1000, 0 for all)", AtLeast{0, &options->limit}},
                    database_option(options->database),
                    {"--type",
                     "TYPE",
                     "List only keys of this type (needs Redis 6.0)",
                     &options->type,
                     {"string", "list", "set", "zset", "hash", "stream"}}};
    spec.positionals = {{"PATTERN", "Key pattern, such as user:* (default: all keys)", &options->pattern}};
    spec.examples = {"redisctl keys 'user:*'", "redisctl keys --type stream --limit 0 --node redis-1 -o name"};
    spec.obeys_node = true;
    spec.run = [options](Context& context) { return run(context, *options); };
}

}  // namespace redisctl
