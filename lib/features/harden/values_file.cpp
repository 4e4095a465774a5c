#include "harden/values_file.h"

#include "base/sha256.h"
#include "base/text.h"
#include "model/hook_scripts.h"
#include "output/json_text.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <string_view>
#include <vector>

namespace redisctl::harden {

namespace {

// Holds Bitnami's reviewed values, because YAML cannot open the keys `master` and `replica` twice. The chart ignores
// it.
constexpr const char* review_key = "x-redisctl";
constexpr size_t longest_flow_list = 80;

std::string yaml_scalar(const Json& value) {
    return std::string(trim(output::yaml_text(value)));
}

// Some parsers reject a plain scalar with a colon in a flow sequence.
std::string flow_item(const Json& word) {
    const std::string text = yaml_scalar(word);
    return text.starts_with('"') ? text : '"' + text + '"';
}

// A list that is too long for one line gets a line for each flag and its arguments.
std::string flow_list(const Json& words, size_t indent) {
    std::vector<std::string> lines;
    for (const Json& word : words) {
        const std::string item = flow_item(word);
        if (lines.empty() || item.starts_with("\"--"))
            lines.push_back(item);
        else
            lines.back() += ", " + item;
    }
    std::string one_line = fmt::format("[{}]", fmt::join(lines, ", "));
    if (one_line.size() <= longest_flow_list || lines.size() == 1) return one_line;
    const std::string line_break = "\n" + std::string(indent + 2, ' ');
    return fmt::format("[{}{}]", line_break, fmt::join(lines, "," + line_break));
}

bool is_list_of_strings(const Json& value) {
    return value.is_array() && std::ranges::all_of(value, [](const Json& item) { return item.is_string(); });
}

class ValuesWriter {
  public:
    std::string text;

    void add_line(size_t indent, std::string_view line) {
        text += line.empty() ? "\n" : fmt::format("{}{}\n", std::string(indent, ' '), line);
    }

    void add_mapping(const Json& mapping, size_t indent) {
        for (const auto& [key, value] : mapping.items()) add_entry(key, value, indent);
    }

    void add_entry(const std::string& key, const Json& value, size_t indent) {
        const std::string start = yaml_scalar(key) + ":";
        if (value.is_object() && !value.empty()) {
            add_line(indent, start);
            add_mapping(value, indent + 2);
        } else if (is_list_of_strings(value) && std::ranges::any_of(value, is_script)) {
            add_line(indent, start);
            for (const Json& word : value) add_hook_word(word, indent);
        } else if (is_list_of_strings(value)) {
            add_line(indent, start + " " + flow_list(value, indent));
        } else {
            const std::string block = output::yaml_text(Json::object({{key, value}}));
            for (const std::string_view line : split(trim(block), '\n')) add_line(indent, line);
        }
    }

  private:
    static bool is_script(const Json& word) {
        return std::ranges::count(model::hook_scripts(), word.get<std::string>(), &model::HookScript::text) > 0;
    }

    void add_hook_word(const Json& word, size_t indent) {
        const auto scripts = model::hook_scripts();
        const auto* script = std::ranges::find(scripts, word.get<std::string>(), &model::HookScript::text);
        if (script == scripts.end()) return add_line(indent, "- " + yaml_scalar(word));
        if (!anchors_.insert(script->name).second) return add_line(indent, fmt::format("- *{}", script->name));
        add_line(indent, fmt::format("- &{} |", script->name));
        for (const std::string_view code : split(trim(script->text), '\n')) add_line(indent + 2, code);
    }

    std::set<std::string_view> anchors_;
};

// The values of the user's that have no effect beside these.
std::vector<std::string> overridden_values(const Json& values, const std::string& prefix = {}) {
    std::vector<std::string> names;
    for (const auto& [key, value] : values.items()) {
        const std::string name = prefix + key;
        if (key == "customLivenessProbe") {
            names.push_back(fmt::format("{}, and so {}livenessProbe", name, prefix));
        } else if (key == "customReadinessProbe") {
            names.push_back(fmt::format("{}, and so {}readinessProbe", name, prefix));
        } else if (key == "annotations") {
            names.push_back(name + ", only the three below");
        } else if (!value.is_object() || key.starts_with("lifecycle")) {
            names.push_back(name);
        } else {
            const std::vector<std::string> inner = overridden_values(value, name + ".");
            names.insert(names.end(), inner.begin(), inner.end());
        }
    }
    return names;
}

std::string values_header(const Release& release, const Json& values) {
    const char* services = release.ignores_selectors
                               ? "The Argo CD Application must keep ignoring the Service's selector."
                               : "The annotations make Helm, Argo CD and Flux leave the Service alone.";
    return fmt::format(R"(# Written by `redisctl harden`. These values keep a promoted pod as the master.
# Every server starts as a replica of the master's Service. A postStart hook
# promotes the pod that the Service leads to, and a preStop hook keeps a stopping
# master until a guard has replaced it.
# {}
#
# Pass this file last; --set overrides it. It repeats and overrides these values
# of yours, so change them here:
#   {}
#
# Fewer replicas can remove the master's pod. Without a guard, first move the
# master to a pod that stays.
# To remove this file, follow remove.md of redisctl's manual. It begins with
# `redisctl return-home`. Do not use `helm rollback`.
)",
                       services, fmt::join(overridden_values(values), "\n#   "));
}

std::string hooks_header() {
    std::string text = R"(
# The rest is the hooks. Each script is followed by its settings, such as timeout,
# and after "--" by your own command. Do not edit the scripts. To confirm them:
#   redisctl harden --verify harden.yaml
)";
    for (const model::HookScript& script : model::hook_scripts())
        text += fmt::format("# {}, version {}, SHA-256 {}\n", script.name, script.version, sha256_of(script.text));
    return text;
}

Json without(Json mapping, const char* key) {
    mapping.erase(key);
    return mapping;
}

}  // namespace

std::string values_text(const Release& release, const Json& values) {
    ValuesWriter out;
    out.text = values_header(release, values);
    if (release.chart == Chart::sb) {
        out.add_mapping(without(values, "lifecycle"), 0);
        out.text += hooks_header();
        out.add_entry("lifecycle", values.at("lifecycle"), 0);
        return out.text;
    }
    out.add_line(0, fmt::format("{}:  # merged into the chart's keys below", review_key));
    for (const auto& [name, part] : values.items()) {
        out.add_line(2, fmt::format("{0}: &redisctl-{0}", name));
        out.add_mapping(without(part, "lifecycleHooks"), 4);
    }
    out.text += hooks_header();
    for (const auto& [name, part] : values.items()) {
        out.add_line(0, name + ":");
        out.add_line(2, "<<: *redisctl-" + name);
        out.add_entry("lifecycleHooks", part.at("lifecycleHooks"), 2);
    }
    return out.text;
}

}  // namespace redisctl::harden
