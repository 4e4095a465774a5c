// LiveInstanceClient's access to passwords in nodes, Secrets and files.
#include "base/input_text.h"
#include "base/new_password.h"
#include "base/text.h"
#include "changes/executor/live_instance_client.h"
#include "changes/executor/passwords.h"
#include "kube/changes.h"
#include "kube/reads.h"
#include "redis/info_fields.h"
#include "redis/reply_error.h"

#include <fmt/core.h>

#include <filesystem>

namespace redisctl::changes {

namespace {

constexpr Millis password_request_timeout{10'000};
constexpr size_t random_bytes = 32;

std::string key_path(const std::string& key) {
    return kube::json_pointer({"data", key});
}

bool differ_in_line_end(const Secret& one, const Secret& other) {
    return one != other && without_line_end(std::string(one.reveal())) == without_line_end(std::string(other.reveal()));
}

Result<void> patch_secret(kube::Client& client, const kube::SecretObject& secret, std::vector<kube::PatchOp> ops) {
    // Fail if the Secret has changed since it was read.
    ops.insert(ops.begin(), {"test", "/metadata/resourceVersion", kube::json_text(secret.meta.resource_version)});
    TRY(kube::guarded_patch(client, kube::resource::secrets, secret.meta.ns, secret.meta.name, ops,
                            Deadline::after(password_request_timeout)));
    return {};
}

}  // namespace

Result<Secret> new_password_from(const std::string& from) {
    if (from.empty()) return new_password(random_bytes);
    // Stdin can be read only once, and is validated before the step that uses it.
    static std::optional<Result<std::string>> from_stdin;
    if (from == "-" && !from_stdin) from_stdin = text_of_stdin();
    TRY_ASSIGN(std::string text, from == "-" ? *from_stdin : text_of_file(from));
    text = without_line_end(std::move(text));
    const std::string where = from == "-" ? "stdin" : from;
    if (text.empty()) return fail(ErrorCode::usage, fmt::format("{} contains no password", where));
    if (text.find_first_of(std::string_view("\n\r\0", 3)) != text.npos)
        return fail(ErrorCode::usage, fmt::format("{} has more than one line", where),
                    "a password must be a single line");
    return Secret(std::move(text));
}

Result<kube::SecretObject> LiveInstanceClient::read_secret(const std::string& name) {
    if (!client_) return no_kubernetes();
    const Deadline deadline = Deadline::after(password_request_timeout);
    return kube::await(*client_, kube::read_secret(*client_, instance_.ns, name, deadline), deadline);
}

Result<Secret> LiveInstanceClient::password(const PasswordAt& at) {
    if (!at.setting.empty()) {
        TRY_ASSIGN(const auto replies, ask_one({at.node, {{"CONFIG", "GET", at.setting}}}, password_request_timeout));
        const redis::Value& reply = replies.front();
        if (reply.is_error()) return fail(redis::reply_error(reply, "CONFIG GET"));
        return Secret(redis::config_get_value(reply));
    }
    if (!at.node.empty()) {
        TRY_ASSIGN(const std::optional<redis::Login> credentials, login(at.node));
        return credentials ? credentials->password : Secret();
    }
    if (!at.file.empty()) {
        if (!std::filesystem::exists(at.file))
            return fail(ErrorCode::not_found, fmt::format("file {} does not exist", at.file));
        return new_password_from(at.file);
    }
    TRY_ASSIGN(const kube::SecretObject secret, read_secret(at.secret));
    const auto found = secret.data.find(at.key);
    if (found == secret.data.end())
        return fail(ErrorCode::not_found, fmt::format("Secret {} has no key {}", at.secret, at.key));
    return found->second;
}

Result<void> LiveInstanceClient::keep_password(const KeepPassword& keep) {
    TRY_ASSIGN(const Secret password, new_password_from(keep.from));
    if (!keep.at.file.empty()) return save_password(keep.at.file, password);
    TRY_ASSIGN(const kube::SecretObject secret, read_secret(keep.at.secret));
    const auto value = [](std::string_view text) { return kube::json_text(base64_encode(text)); };
    // Later steps send the old password to the nodes, so it is kept as they know it: their pods may drop a line break.
    kube::PatchOp keep_old{"copy", key_path(keep.before), key_path(keep.used)};
    const auto stored = secret.data.find(keep.used);
    for (const NodeState& node : instance_.nodes) {
        const std::optional<redis::Login> ours = login(node.name).value_or(std::nullopt);
        if (ours && stored != secret.data.end() && differ_in_line_end(stored->second, ours->password))
            keep_old = {"add", key_path(keep.before), value(ours->password.reveal())};
    }
    return patch_secret(*client_, secret,
                        {{"add", key_path(keep.at.key), value(password.reveal())},
                         keep_old,
                         {"add", key_path(keep.since), value(rfc3339_now())}});
}

Result<void> LiveInstanceClient::copy_keys(const CopyKeys& copy) {
    TRY_ASSIGN(const kube::SecretObject secret, read_secret(copy.secret));
    std::vector<kube::PatchOp> ops;
    for (const auto& [to, from] : copy.to_from)
        if (!from.empty())
            ops.push_back({"copy", key_path(to), key_path(from)});
        else if (secret.data.contains(to))
            ops.push_back({"remove", key_path(to), ""});
    return ops.empty() ? Result<void>{} : patch_secret(*client_, secret, std::move(ops));
}

Answer LiveInstanceClient::ask_as(const Ask& ask, const redis::Login& login, Deadline deadline) {
    TRY_ASSIGN(const fleet::Node* node, find(ask.node));
    const fleet::Call call{.node = node, .requests = ask.requests, .login = login};
    return std::move(fleet_.exec(std::span(&call, 1), deadline).front().replies);
}

}  // namespace redisctl::changes
