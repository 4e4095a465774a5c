#include "cli/systems_file.h"

#include "base/reasons.h"
#include "base/text.h"
#include "kube/login/local_file.h"

#include <fmt/format.h>
#include <yaml-cpp/yaml.h>

#include <exception>

namespace redisctl::cli {

namespace {

constexpr size_t most_bytes = 1 << 20;

std::string value_of(const Environment& environment, const char* name) {
    return environment(name).value_or("");
}

std::string usual_path(const Environment& environment) {
    if (std::string folder = value_of(environment, "XDG_CONFIG_HOME"); !folder.empty())
        return folder + "/redisctl/config.yaml";
    const std::string home = value_of(environment, "HOME");
    return home.empty() ? std::string() : home + "/.config/redisctl/config.yaml";
}

tl::unexpected<Error> wrong(const std::string& path, const YAML::Node& node, std::string message, std::string hint) {
    return fail(ErrorCode::usage, std::move(message), fmt::format("{}, line {}", printable(path), node.Mark().line + 1),
                std::move(hint));
}

class System {
  public:
    System(const std::string& path, const KnownFlags& known, const Environment& environment)
        : path_(path), known_(known), home_(value_of(environment, "HOME")) {}

    Result<std::vector<std::string>> flags(const std::string& name, const YAML::Node& system) {
        if (!system.IsMap())
            return wrong(path_, system, fmt::format("system '{}' has no flags", printable(name)),
                         "for example: orders: {host: db1:6379}");
        for (const auto& field : system) {
            const std::string flag = "--" + field.first.Scalar();
            if (!known_.has(flag)) {
                const auto meant = nearest(field.first.Scalar(), known_.long_names());
                return wrong(path_, field.first,
                             fmt::format("system '{}' has an unknown flag '{}'{}", printable(name),
                                         printable(field.first.Scalar()),
                                         meant ? fmt::format("; did you mean '{}'?", *meant) : std::string()),
                             "redisctl help flags");
            }
            if (field.second.IsSequence())
                for (const YAML::Node& value : field.second) TRY(add(name, flag, value));
            else
                TRY(add(name, flag, field.second));
        }
        return std::move(words_);
    }

  private:
    Result<void> add(const std::string& name, const std::string& flag, const YAML::Node& value) {
        if (!value.IsScalar())
            return wrong(path_, value, fmt::format("{} of system '{}' has no value", flag, printable(name)), "");
        const std::string& text = value.Scalar();
        if (!known_.takes_value(flag)) {
            bool set = false;
            if (!YAML::convert<bool>::decode(value, set))
                return wrong(path_, value,
                             fmt::format("{} of system '{}' must be true or false", flag, printable(name)), "");
            if (set) words_.push_back(flag);
            return {};
        }
        words_.push_back(flag);
        words_.push_back(text.starts_with("~/") && !home_.empty() ? home_ + text.substr(1) : text);
        return {};
    }

    const std::string& path_;
    const KnownFlags& known_;
    std::string home_;
    std::vector<std::string> words_;
};

}  // namespace

Result<std::optional<std::vector<std::string>>> flags_of_system(const std::string& name, const std::string& path,
                                                                const KnownFlags& known,
                                                                const Environment& environment) {
    std::string file = path.empty() ? value_of(environment, "REDISCTL_CONFIG") : path;
    const bool named = !file.empty();
    if (!named) file = usual_path(environment);
    if (file.empty()) return std::nullopt;
    const Result<std::string> text = kube::read_local_text(file, most_bytes);
    if (!text && !named && text.error().reason == reasons::missing) return std::nullopt;
    TRY(text);
    try {
        const YAML::Node root = YAML::Load(*text);
        if (root.IsNull()) return std::nullopt;
        const YAML::Node systems = root.IsMap() ? root["systems"] : YAML::Node();
        if (!systems.IsDefined() || !systems.IsMap())
            return wrong(file, root, "the configuration file has no 'systems'",
                         "for example: systems: {orders: {host: db1:6379}}");
        for (const auto& system : systems) {
            if (!system.first.IsScalar() || system.first.Scalar() != name) continue;
            TRY_ASSIGN(std::vector<std::string> flags, System(file, known, environment).flags(name, system.second));
            return std::optional(std::move(flags));
        }
        return std::nullopt;
    } catch (const std::exception& error) {
        return fail(ErrorCode::usage, "cannot read the configuration file",
                    fmt::format("{}: {}", printable(file), printable(error.what())), "check that it is valid YAML");
    }
}

}  // namespace redisctl::cli
