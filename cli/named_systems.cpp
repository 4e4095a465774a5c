#include "cli/named_systems.h"

#include "base/reasons.h"
#include "base/text.h"
#include "cli/flags.h"
#include "kube/login/local_file.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <array>
#include <exception>
#include <filesystem>
#include <set>

namespace redisctl::cli {

namespace {

constexpr size_t max_config_bytes = 1 << 20;
constexpr int max_merges = 16;  // an anchor can refer to itself

class ConfigReader {
  public:
    ConfigReader(std::string path, std::string home) : home_(std::move(home)) {
        file_.path = std::move(path);
        TypedFlags unused;
        for (const FlagGroup& group : shared_flags(unused, Uses::target, Group::judge))
            if (group.title != kOutputFlags) known_.add(group.options);
        known_.add({{"--dir", "DIR", "", &unused.config}});
    }

    Result<NamedSystems> read(const YAML::Node& root) {
        if (root.IsNull()) return file_;
        const YAML::Node systems = root.IsMap() ? root["systems"] : YAML::Node();
        if (!systems.IsDefined() || !systems.IsMap()) return without_systems(root);
        for (const auto& entry : systems) {
            if (file_.find(entry.first.Scalar()) != nullptr)
                return invalid(entry.first, fmt::format("system '{}' is defined twice", entry.first.Scalar()));
            TRY(read_system(file_.systems.emplace_back(NamedSystem{entry.first.Scalar(), {}, {}}), entry.second));
        }
        if (const YAML::Node name = root["default"]) {
            file_.default_name = name.Scalar();
            if (file_.find(file_.default_name) == nullptr)
                return invalid(name, fmt::format("the default system '{}' is not defined", file_.default_name),
                               fmt::format("use one of: {}", fmt::join(file_.names(), ", ")));
        }
        warn_of_unknown_keys(root);
        return file_;
    }

  private:
    std::unexpected<Error> without_systems(const YAML::Node& root) const {
        std::string hint = "for example: systems: {orders: {host: db1:6379}}";
        for (const auto& entry : root.IsMap() ? root : YAML::Node(YAML::NodeType::Map)) {
            const std::string key = entry.first.Scalar();
            if (key != "default" && key != "systems")
                hint += fmt::format("\nunknown key '{}': {}", key, hint_for_key(key));
        }
        return invalid(root, "the configuration file has no 'systems' key", hint);
    }

    // A key under which a system's anchor is defined has a purpose. An alias has the position of its anchor.
    void warn_of_unknown_keys(const YAML::Node& root) {
        std::vector<YAML::Node> keys;
        for (const auto& entry : root) keys.push_back(entry.first);
        for (size_t i = 0; i < keys.size(); i++) {
            const std::string key = keys[i].Scalar();
            const auto used = used_positions_.upper_bound(keys[i].Mark().pos);
            const bool is_last = i + 1 == keys.size();
            const bool has_anchor = used != used_positions_.end() && (is_last || *used < keys[i + 1].Mark().pos);
            if (key == "systems" || key == "default" || has_anchor) continue;
            const std::string message =
                fmt::format("{}, line {}: the unknown key '{}' is ignored", file_.path, keys[i].Mark().line + 1, key);
            file_.warnings.push_back({ErrorCode::usage, message, "", hint_for_key(key), reasons::unknown_config_key});
        }
    }

    void warn_of_repeated_key(const YAML::Node& key) {
        const std::string message = fmt::format("{}, line {}: '{}' replaces an earlier value, which is ignored",
                                                file_.path, key.Mark().line + 1, key.Scalar());
        const std::string hint = fmt::format("for several values, write a list: {}: [ONE, TWO]", key.Scalar());
        file_.warnings.push_back({ErrorCode::usage, message, "", hint, reasons::unknown_config_key});
    }

    std::string hint_for_key(const std::string& key) const {
        if (nearest(key, {"read-only"}))
            return "to refuse changes, set REDISCTL_READ_ONLY=1, or add 'read-only: true' to each system";
        if (known_.has("--" + key)) return fmt::format("move '{}' into each system that needs it", key);
        if (const auto meant = nearest(key, {"default", "systems"})) return fmt::format("did you mean '{}'?", *meant);
        return "remove it; the top-level keys are 'default' and 'systems'";
    }

    std::unexpected<Error> invalid(const YAML::Node& node, std::string message, std::string hint = {}) const {
        return fail(ErrorCode::usage, std::move(message), fmt::format("{}, line {}", file_.path, node.Mark().line + 1),
                    hint.empty() ? "correct the file, or ignore it with --config /dev/null" : std::move(hint));
    }

    Result<void> read_system(NamedSystem& system, const YAML::Node& fields) {
        merges_ = 0;
        TRY(read_fields(system, fields));
        const auto has = [&](std::string_view flag) { return std::ranges::count(system.flags, flag, &Word::name) > 0; };
        if (system.flags.empty()) return invalid(fields, fmt::format("system '{}' has no flags", system.name), example);
        if (has("--host") || has("--sentinel")) system.flags.push_back({Word::Kind::flag, "--instance", system.name});
        for (const Word& flag : system.flags)
            if (flag.name == "--dir") system.dir = *flag.value;
        std::erase_if(system.flags, [](const Word& flag) { return flag.name == "--dir"; });
        return {};
    }

    Result<void> read_fields(NamedSystem& system, const YAML::Node& fields) {
        if (!fields.IsMap() || merges_++ > max_merges)
            return invalid(fields, fmt::format("system '{}' has no flags", system.name), example);
        used_positions_.insert(fields.Mark().pos);
        if (const YAML::Node merged = fields["<<"]) TRY(read_fields(system, merged));
        std::set<std::string> keys;
        for (const auto& field : fields) {
            const std::string key = field.first.Scalar(), flag = "--" + key;
            if (key == "<<") continue;
            if (!keys.insert(key).second) warn_of_repeated_key(field.first);
            if (!known_.has(flag)) {
                const auto meant = nearest(key, known_.long_names());
                return invalid(field.first,
                               fmt::format("system '{}' has an unknown flag '{}'{}", system.name, key,
                                           meant ? fmt::format("; did you mean '{}'?", *meant) : std::string()),
                               "redisctl help flags");
            }
            std::erase_if(system.flags, [&](const Word& merged) { return merged.name == flag; });
            if (!field.second.IsSequence()) TRY(add(system, flag, field.second));
            if (field.second.IsSequence())
                for (const YAML::Node& value : field.second) TRY(add(system, flag, value));
        }
        return {};
    }

    Result<void> add(NamedSystem& system, const std::string& flag, const YAML::Node& value) {
        if (!value.IsScalar()) return invalid(value, fmt::format("{} of system '{}' has no value", flag, system.name));
        used_positions_.insert(value.Mark().pos);
        const std::string& text = value.Scalar();
        bool is_set = false;
        if (known_.takes_value(flag))
            system.flags.push_back(
                {Word::Kind::flag, flag, text.starts_with("~/") && !home_.empty() ? home_ + text.substr(1) : text});
        else if (!YAML::convert<bool>::decode(value, is_set))
            return invalid(value, fmt::format("{} of system '{}' must be true or false", flag, system.name));
        if (is_set) system.flags.push_back({Word::Kind::flag, flag, std::nullopt});
        return {};
    }

    static constexpr const char* example = "for example: orders: {host: db1:6379}";
    std::string home_;
    KnownFlags known_;
    NamedSystems file_;
    int merges_ = 0;
    std::set<int> used_positions_;  // in the file, of the nodes that systems consist of
};

}  // namespace

const NamedSystem* NamedSystems::find(std::string_view name) const {
    const auto found = std::ranges::find(systems, name, &NamedSystem::name);
    return found == systems.end() ? nullptr : &*found;
}

std::vector<std::string> NamedSystems::names() const {
    std::vector<std::string> all(systems.size());
    std::ranges::transform(systems, all.begin(), &NamedSystem::name);
    return all;
}

Result<NamedSystems> read_named_systems(const std::string& path, const Environment& environment) {
    const auto variable = [&](const char* name) { return environment(name).value_or(""); };
    std::string file = path.empty() ? variable("REDISCTL_CONFIG") : path;
    const bool is_named = !file.empty();
    if (!is_named) {
        const std::string directory = variable("XDG_CONFIG_HOME");
        if (directory.empty() && variable("HOME").empty()) return NamedSystems{};
        file = (directory.empty() ? variable("HOME") + "/.config" : directory) + "/redisctl/config.yaml";
    }
    // A container may run with the HOME of another user, which it cannot enter.
    std::error_code unknown;
    if (!is_named && !exists(std::filesystem::symlink_status(file, unknown))) return NamedSystems{file, {}, {}};
    const Result<std::string> text = kube::read_local_text(file, max_config_bytes);
    if (!text) return fail(ErrorCode::usage, text.error().message, text.error().cause, text.error().hint);
    try {
        const std::vector<YAML::Node> documents = YAML::LoadAll(*text);
        if (documents.size() > 1)
            throw YAML::Exception(YAML::Mark::null_mark(), "it contains more than one YAML document");
        return ConfigReader(file, variable("HOME")).read(documents.empty() ? YAML::Node() : documents.front());
    } catch (const std::exception& error) {
        return fail(ErrorCode::usage, "cannot read the configuration file", fmt::format("{}: {}", file, error.what()),
                    "check that it is valid YAML, or ignore it with --config /dev/null");
    }
}

bool selects_target(std::string_view flag) {
    constexpr std::array<std::string_view, 8> flags{"--host", "--sentinel",       "-n",        "--namespace",
                                                    "-A",     "--all-namespaces", "--context", "--kubeconfig"};
    return std::ranges::count(flags, flag) > 0;
}

}  // namespace redisctl::cli
