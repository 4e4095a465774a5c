// The places where passwords are kept: nodes, Secrets, files.
#include "base/input_text.h"
#include "base/new_password.h"
#include "base/text.h"
#include "changes/executor/actions.h"
#include "changes/executor/live_instance_client.h"
#include "changes/executor/passwords.h"
#include "kube/changes.h"
#include "kube/reads.h"
#include "redis/reply_error.h"

#include <fmt/core.h>

#include <filesystem>

namespace redisctl::changes {

namespace {

constexpr Millis answered_in{10'000};
constexpr size_t random_bytes = 32;

std::string key_path(const std::string& key) {
    return kube::json_pointer({"data", key});
}

Result<void> patch_secret(kube::Client& client, const kube::SecretObject& secret, std::vector<kube::PatchOp> ops) {
    // What was read is what is changed.
    ops.insert(ops.begin(), {"test", "/metadata/resourceVersion", kube::json_text(secret.meta.resource_version)});
    const auto patched = kube::guarded_patch(client, kube::resource::secrets, secret.meta.ns, secret.meta.name, ops,
                                             Deadline::after(answered_in));
    if (patched) return {};
    Error error = patched.error();
    if (error.reason == kube::unknown_outcome) error.reason = uncertain;
    return fail(std::move(error));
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
        return fail(ErrorCode::usage, fmt::format("{} has more than one line", where), "a password is one line");
    return Secret(std::move(text));
}

Result<Secret> LiveInstanceClient::password(const PasswordAt& at) {
    const Deadline deadline = Deadline::after(answered_in);
    if (!at.setting.empty()) {
        const Ask question{at.node, {{"CONFIG", "GET", at.setting}}};
        const std::vector<Answer> answers = ask(std::span(&question, 1), deadline);
        TRY(answers[0]);
        const redis::Value& reply = answers[0]->front();
        if (reply.is_error()) return fail(redis::reply_error(reply, "CONFIG GET"));
        return Secret(reply.elements.size() == 2 ? reply.elements[1].text : "");
    }
    if (!at.node.empty()) {
        TRY_ASSIGN(const std::optional<redis::Login> as, login(at.node));
        return as ? as->password : Secret();
    }
    if (!at.file.empty()) {
        if (!std::filesystem::exists(at.file))
            return fail(ErrorCode::not_found, fmt::format("there is no file {}", at.file));
        return new_password_from(at.file);
    }
    if (!client_) return fail(ErrorCode::internal, "Kubernetes is not used here");
    TRY_ASSIGN(const kube::SecretObject secret,
               kube::await(*client_, kube::read_secret(*client_, instance_.ns, at.secret, deadline), deadline));
    const auto found = secret.data.find(at.key);
    if (found == secret.data.end())
        return fail(ErrorCode::not_found, fmt::format("Secret {} has no key {}", at.secret, at.key));
    return found->second;
}

Result<void> LiveInstanceClient::keep_password(const KeepPassword& keep) {
    TRY_ASSIGN(const Secret password, new_password_from(keep.from));
    if (!keep.at.file.empty()) return save_password(keep.at.file, password);
    if (!client_) return fail(ErrorCode::internal, "Kubernetes is not used here");
    const Deadline deadline = Deadline::after(answered_in);
    TRY_ASSIGN(const kube::SecretObject secret,
               kube::await(*client_, kube::read_secret(*client_, instance_.ns, keep.at.secret, deadline), deadline));
    const auto value = [](std::string_view text) { return kube::json_text(base64_encode(text)); };
    return patch_secret(*client_, secret,
                        {{"add", key_path(keep.at.key), value(password.reveal())},
                         {"copy", key_path(keep.before), key_path(keep.used)},
                         {"add", key_path(keep.since), value(rfc3339_now())}});
}

Result<void> LiveInstanceClient::copy_keys(const CopyKeys& copy) {
    if (!client_) return fail(ErrorCode::internal, "Kubernetes is not used here");
    const Deadline deadline = Deadline::after(answered_in);
    TRY_ASSIGN(const kube::SecretObject secret,
               kube::await(*client_, kube::read_secret(*client_, instance_.ns, copy.secret, deadline), deadline));
    std::vector<kube::PatchOp> ops;
    for (const auto& [to, from] : copy.to_from)
        if (!from.empty())
            ops.push_back({"copy", key_path(to), key_path(from)});
        else if (secret.data.contains(to))
            ops.push_back({"remove", key_path(to), ""});
    return ops.empty() ? Result<void>{} : patch_secret(*client_, secret, std::move(ops));
}

Answer LiveInstanceClient::ask_as(const Ask& ask, const redis::Login& login, Deadline deadline) {
    const fleet::Node* node = find(ask.node);
    if (!node) return fail(ErrorCode::not_found, fmt::format("node {} does not exist any more", ask.node));
    const fleet::Call call{.node = node, .requests = ask.requests, .login = login};
    return std::move(fleet_.exec(std::span(&call, 1), deadline).front().replies);
}

}  // namespace redisctl::changes
