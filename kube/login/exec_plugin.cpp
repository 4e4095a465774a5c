#include "kube/login/exec_plugin.h"

#include "base/json_parse.h"
#include "base/reasons.h"
#include "base/text.h"
#include "kube/json_fields.h"
#include "kube/login/child_process.h"
#include "kube/login/kubeconfig_file.h"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <utility>

#include <unistd.h>

namespace redisctl::kube {

namespace {

using nlohmann::json;

constexpr size_t kMaxAnswerBytes = 1 << 20;

// An error of run_child(), as an error of the plugin.
std::unexpected<Error> plugin_failure(const Error& error, const ExecPlugin& plugin) {
    constexpr ErrorCode code = ErrorCode::unauthenticated;
    const std::string name = printable(plugin.command), install = printable(plugin.install_hint);
    if (error.code == ErrorCode::interrupted) return fail(error);
    if (error.reason == reasons::missing)
        return fail(code, fmt::format("credential plugin {} was not found", name), error.cause, install);
    if (error.code == ErrorCode::timeout)
        return fail(code, fmt::format("credential plugin {} timed out", name), "the plugin process was terminated",
                    "to see its messages, run: " + Hint::kubectl("get pods"));
    if (error.code == ErrorCode::protocol)
        return fail(code, fmt::format("credential plugin {} did not return an ExecCredential", name), error.message);
    return fail(code, fmt::format("credential plugin {} cannot be started", name), error.cause, install);
}

}  // namespace

std::string exec_info(const ClusterConfig& config, bool interactive) {
    const ExecPlugin& plugin = *config.user.exec;
    json spec{{"interactive", interactive}};
    if (plugin.provide_cluster_info) {
        json cluster{{"server", config.server}};
        if (!config.tls_server_name.empty()) cluster["tls-server-name"] = config.tls_server_name;
        if (config.insecure) cluster["insecure-skip-tls-verify"] = true;
        if (!config.ca_pem.empty()) cluster["certificate-authority-data"] = base64_encode(config.ca_pem);
        if (!config.proxy_url.empty()) cluster["proxy-url"] = config.proxy_url;
        if (config.disable_compression) cluster["disable-compression"] = true;
        auto extension = parse_json<json>(config.user.exec->cluster_extension_json);
        if (!extension.is_discarded()) cluster["config"] = std::move(extension);
        spec["cluster"] = std::move(cluster);
    }
    return dumped({{"apiVersion", plugin.api_version}, {"kind", "ExecCredential"}, {"spec", std::move(spec)}});
}

Result<ExecCredential> parse_exec_credential(std::string_view text, std::string_view api_version,
                                             std::string_view command) {
    auto wrong = [&](std::string cause) {
        return fail(ErrorCode::unauthenticated,
                    fmt::format("credential plugin {} did not return a usable ExecCredential", printable(command)),
                    std::move(cause));
    };
    json answer = parse_json<json>(text);
    if (!answer.is_object()) answer = parse_json<json>(json_of_yaml(text).value_or(""));
    if (!answer.is_object()) return wrong("its output is not a JSON or YAML object");
    if (std::string kind = text_at(answer, "kind"); kind != "ExecCredential")
        return wrong(fmt::format("the kind is '{}'", printable(kind)));
    if (std::string version = text_at(answer, "apiVersion"); version != api_version)
        return wrong(
            fmt::format("the apiVersion is '{}', not '{}' as configured", printable(version), printable(api_version)));

    const json& status = member(answer, "status");
    if (!status.is_object()) return wrong("it has no status");
    ExecCredential credential;
    credential.token = Secret(text_at(status, "token"));
    credential.client_cert_pem = text_at(status, "clientCertificateData");
    credential.client_key_pem = Secret(text_at(status, "clientKeyData"));
    if (credential.client_cert_pem.empty() != credential.client_key_pem.empty())
        return wrong("it has a client certificate or a key, but not both");
    if (credential.token.empty() && credential.client_cert_pem.empty())
        return wrong("it has neither a token nor a client certificate");
    credential.expires_at = parse_rfc3339(text_at(status, "expirationTimestamp"));
    if (!credential.expires_at && !member(status, "expirationTimestamp").is_null())
        return wrong("its expirationTimestamp is not a valid time");
    return credential;
}

Result<ExecCredential> run_exec_plugin(const ClusterConfig& config, Deadline deadline, int interrupt_fd) {
    const ExecPlugin& plugin = *config.user.exec;
    if (plugin.refusal) return fail(*plugin.refusal);
    const bool interactive = ::isatty(STDIN_FILENO) != 0 && plugin.interactive_mode != "Never";
    if (plugin.interactive_mode == "Always" && !interactive)
        return fail(ErrorCode::unauthenticated,
                    fmt::format("credential plugin {} needs a terminal", printable(plugin.command)),
                    "its interactiveMode is Always, but stdin is not a terminal");
    Child child{plugin.command, plugin.args, plugin.env, interactive};
    child.env.emplace_back("KUBERNETES_EXEC_INFO", exec_info(config, interactive));
    auto ran = run_child(child, kMaxAnswerBytes, deadline, interrupt_fd);
    if (!ran) return plugin_failure(ran.error(), plugin);
    if (ran->exit_code != 0)
        return fail(ErrorCode::unauthenticated, fmt::format("credential plugin {} failed", printable(plugin.command)),
                    fmt::format("exit code {}", ran->exit_code), "log in again, following the plugin's instructions");
    return parse_exec_credential(ran->out.reveal(), plugin.api_version, plugin.command);
}

}  // namespace redisctl::kube
