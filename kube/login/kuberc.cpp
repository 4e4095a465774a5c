#include "kube/login/kuberc.h"

#include "base/json_parse.h"
#include "base/text.h"
#include "kube/json_fields.h"
#include "kube/login/kubeconfig_file.h"
#include "kube/login/local_file.h"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <utility>

#include <unistd.h>

namespace redisctl::kube {

namespace {

constexpr size_t max_kuberc_bytes = 1 << 20;

std::unexpected<Error> invalid_policy(std::string why) {
    return fail(ErrorCode::usage, std::move(why));
}

// Each is parsed alone, because kubectl skips one that is invalid.
std::vector<std::string> yaml_documents(std::string_view text) {
    std::vector<std::string> documents(1);
    for (const std::string_view line : split(text, '\n')) {
        if (trim(line.substr(0, line.find('#'))) == "---" && line.starts_with('-'))
            documents.emplace_back();
        else
            documents.back().append(line).push_back('\n');
    }
    return documents;
}

bool is_normalized(const std::string& path) {
    return !path.empty() && !path.ends_with('/') && std::filesystem::path(path).lexically_normal().string() == path;
}

// `name` is the older spelling of `command`.
Result<std::string> allowlist_command(const nlohmann::json& entry, bool accepts_name) {
    const std::string name = accepts_name ? text_at(entry, "name") : "";
    std::string command = text_at(entry, "command");
    if (command.empty()) command = name;
    if (command.empty()) return invalid_policy("an entry of credentialPluginAllowlist has no command");
    if (!name.empty() && name != command)
        return invalid_policy("the name and the command of an entry of credentialPluginAllowlist differ");
    if (!is_normalized(command))
        return invalid_policy(fmt::format("the path {} is not normalized", printable(command)));
    return command;
}

Result<AllowedPlugins> allowed_plugins(const nlohmann::json& preference, bool accepts_name) {
    // Without a space after the colon, the value becomes a part of the key.
    for (const auto& field : preference.items()) {
        const std::string& key = field.key();
        if (key.starts_with("credentialPlugin") && key != "credentialPluginPolicy" &&
            key != "credentialPluginAllowlist")
            return invalid_policy(fmt::format("{} is not a known field", printable(key)));
    }
    const nlohmann::json& policy = member(preference, "credentialPluginPolicy");
    const nlohmann::json& entries = member(preference, "credentialPluginAllowlist");
    const std::string name =
        policy.is_null() || policy.is_string() ? text_at(preference, "credentialPluginPolicy") : dumped(policy);
    const bool allows_all = name.empty() || name == "AllowAll";
    if (!allows_all && name != "DenyAll" && name != "Allowlist")
        return invalid_policy(
            fmt::format("credentialPluginPolicy is {}, not AllowAll, DenyAll or Allowlist", printable(name)));
    if (name != "Allowlist" && !entries.is_null())
        return invalid_policy("credentialPluginAllowlist needs credentialPluginPolicy: Allowlist");
    if (allows_all) return AllowedPlugins();

    std::vector<std::string> commands;
    for (const nlohmann::json& entry : list_at(preference, "credentialPluginAllowlist")) {
        TRY_ASSIGN(std::string command, allowlist_command(entry, accepts_name));
        commands.push_back(std::move(command));
    }
    if (name == "Allowlist" && commands.empty()) return invalid_policy("credentialPluginAllowlist has no entry");
    return AllowedPlugins(std::move(commands));
}

bool is_executable_file(const std::filesystem::path& path) {
    std::error_code ignored;
    return std::filesystem::is_regular_file(path, ignored) && ::access(path.c_str(), X_OK) == 0;
}

// As Go's exec.LookPath: symbolic links stay, and a match in a relative directory is an error. Empty if not found.
std::string program_path(const std::string& command, std::string_view search_path) {
    if (command.contains('/')) return is_executable_file(command) ? command : "";
    for (const std::string_view directory : split(search_path, ':')) {
        const std::filesystem::path path = (std::filesystem::path(directory) / command).lexically_normal();
        if (is_executable_file(path)) return path.is_absolute() ? path.string() : "";
    }
    return {};
}

bool is_listed(const std::string& command, const std::vector<std::string>& allowed, std::string_view search_path) {
    if (std::ranges::contains(allowed, command)) return true;
    const std::string program = program_path(command, search_path);
    const auto names_program = [&](const std::string& entry) { return program_path(entry, search_path) == program; };
    return !program.empty() && std::ranges::any_of(allowed, names_program);
}

// Empty if there is none.
std::string kuberc_path(const ConfigSources& sources) {
    const std::string named = sources.env("KUBERC").value_or("");
    if (!named.empty()) return named == "off" ? "" : named;
    const std::string home = sources.env("HOME").value_or("");
    const std::string path = home + "/.kube/kuberc";
    std::error_code ignored;
    return !home.empty() && std::filesystem::exists(path, ignored) ? path : "";
}

}  // namespace

Result<AllowedPlugins> parse_kuberc(std::string_view text) {
    for (const std::string& document : yaml_documents(text)) {
        const auto preference = parse_json<nlohmann::json>(json_of_yaml(document).value_or(""));
        if (!preference.is_object() || text_at(preference, "kind") != "Preference") continue;
        const std::string version = text_at(preference, "apiVersion");
        if (version == "kubectl.config.k8s.io/v1alpha1") return AllowedPlugins();  // it has no policy
        if (version == "kubectl.config.k8s.io/v1beta1") return allowed_plugins(preference, true);
        if (version == "kubectl.config.k8s.io/v1") return allowed_plugins(preference, false);
    }
    const auto mentions_policy = [](std::string_view line) {
        return line.substr(0, line.find('#')).contains("credentialPlugin");
    };
    if (std::ranges::none_of(split(text, '\n'), mentions_policy)) return AllowedPlugins();
    return invalid_policy("it has no valid Preference of kubectl.config.k8s.io/v1 or v1beta1");
}

Result<void> check_plugin_policy(const std::string& command, const ConfigSources& sources) {
    const std::string path = kuberc_path(sources);
    if (path.empty()) return {};
    const std::string file = printable(path), plugin = printable(command);
    const auto refuse = [&](std::string cause, std::string hint) {
        return fail(Error{ErrorCode::unauthenticated, fmt::format("credential plugin {} is not allowed to run", plugin),
                          std::move(cause), std::move(hint), "PLUGIN_NOT_ALLOWED"});
    };
    const char* repair = "correct that file, or set KUBERC=off to ignore it";

    const Result<std::string> text = read_local_text(path, max_kuberc_bytes);
    if (!text) return refuse(fmt::format("the policy in {} cannot be read: {}", file, text.error().cause), repair);
    const Result<AllowedPlugins> parsed = parse_kuberc(*text);
    if (!parsed) return refuse(fmt::format("the policy in {} is invalid: {}", file, parsed.error().message), repair);

    const AllowedPlugins& allowed = *parsed;
    if (!allowed || is_listed(command, *allowed, sources.env("PATH").value_or(""))) return {};
    return refuse(fmt::format("the credentialPluginPolicy in {} forbids it", file),
                  fmt::format("if you trust the plugin, set credentialPluginPolicy: Allowlist in that file, and add "
                              "'- command: {}' to credentialPluginAllowlist",
                              plugin));
}

}  // namespace redisctl::kube
