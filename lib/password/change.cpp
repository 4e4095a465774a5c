#include "password/change.h"

#include "base/text.h"
#include "changes/executor/passwords.h"
#include "changes/lock/lease_lock.h"
#include "health/one_instance.h"
#include "kube/reads.h"
#include "kube/request.h"
#include "kube/resource.h"
#include "password/plan.h"
#include "redis/client_list.h"
#include "session/journal_directory.h"

#include <fmt/core.h>

#include <algorithm>
#include <ctime>
#include <filesystem>
#include <optional>
#include <utility>

namespace redisctl::password {

namespace {

constexpr std::string_view rotate = "password rotate";
constexpr Millis secret_read_timeout{10'000};
constexpr int64_t mount_delay_seconds = 120;  // for a mounted Secret: the kubelet's sync period plus its cache

// True if the pod gets the Secret as an environment variable, which is read only when a container starts.
bool reads_at_start(const kube::Pod& pod, const fleet::SecretRef& secret) {
    return std::ranges::any_of(pod.containers, [&](const kube::Container& container) {
        return std::ranges::any_of(container.env,
                                   [&](const kube::EnvVar& one) {
                                       return one.secret_name == secret.name && one.secret_key == secret.key;
                                   }) ||
               std::ranges::any_of(container.env_sources,
                                   [&](const kube::EnvSource& one) { return one.secret == secret.name; });
    });
}

class PasswordChange {
  public:
    PasswordChange(Context& context, changes::ChangeObserver& observer, std::string_view command)
        : context_(context), change_(context, std::string(command), observer) {}

    Result<PasswordFacts> observe() {
        TRY_ASSIGN(one_, one_instance(context_));
        find_secret();
        TRY(survey(context_, one_, [this](const Facts& facts) { return access(facts); }));
        change_.examined(one_.facts.instance, one_.facts.picture);
        PasswordFacts state{std::move(one_.facts), {}, {}, secret_, {}, {}};
        TRY(read_since(state));
        TRY(ask_nodes(state));
        ask_sentinels(state);
        return state;
    }

    changes::OperationResult nothing_to_do() const { return change_.nothing_to_do(); }

    Result<changes::Ended> run(Plan plan, std::vector<Check> checks) {
        plan.checks = std::move(checks);
        return change_.run(std::move(plan), {});
    }

  private:
    void find_secret() {
        for (const fleet::Node& node : one_.facts.instance.nodes)
            if (const fleet::SecretRef* secret = context_.password_secret(node); secret && !secret_) secret_ = *secret;
    }

    std::vector<kube::Access> access(const Facts& facts) const {
        namespace resource = kube::resource;
        const std::string &ns = facts.instance.ns, lease = changes::LeaseLock::lease_name(facts.instance.name);
        std::vector<kube::Access> needed{kube::access_to("create", resource::leases, ns, ""),
                                         kube::access_to("update", resource::leases, ns, lease)};
        if (secret_) needed.push_back(kube::access_to("patch", resource::secrets, ns, secret_->name));
        return needed;
    }

    // Reads when the second password was added, from the Secret or else from the rotation's journal.
    Result<void> read_since(PasswordFacts& state) {
        if (secret_) {
            const Deadline deadline = Deadline::after(secret_read_timeout);
            TRY_ASSIGN(
                const kube::SecretObject secret,
                kube::await(*context_.client(),
                            kube::read_secret(*context_.client(), state.facts.instance.ns, secret_->name, deadline),
                            deadline));
            const auto found = secret.data.find(since_key(secret_->key));
            if (found != secret.data.end()) state.since = found->second.reveal();
            find_pods_to_restart(state);
            return {};
        }
        const changes::SystemId system = changes::system_of(state.facts.instance, state.facts.picture);
        const auto is_rotation = [](const changes::JournalSummary& one) { return one.command == rotate; };
        for (const changes::Recorded& recorded :
             changes::read_journals(context_.environment(), changes::all_journals, is_rotation)) {
            if (!changes::concerns(recorded, system)) continue;
            state.since = recorded.started;
            break;
        }
        return {};
    }

    void find_pods_to_restart(PasswordFacts& state) const {
        const std::optional<int64_t> since = parse_rfc3339(state.since);
        if (!since) return;
        const bool mount_updated = std::time(nullptr) - *since > mount_delay_seconds;
        for (const kube::Pod& pod : one_.found.inventory.pods) {
            const bool ours = std::ranges::any_of(state.facts.instance.nodes,
                                                  [&](const fleet::Node& node) { return node.uid == pod.meta.uid; });
            const std::optional<int64_t> created = parse_rfc3339(pod.created);
            if (ours && created && *created <= *since && (!mount_updated || reads_at_start(pod, *secret_)))
                state.pods_to_restart.push_back(pod.meta.name);
        }
    }

    Result<void> ask_nodes(PasswordFacts& state) {
        const Facts& facts = state.facts;
        std::vector<fleet::Call> calls;
        calls.reserve(facts.instance.nodes.size());
        for (const fleet::Node& node : facts.instance.nodes)
            calls.push_back({&node, {{"ACL", "GETUSER", "default"}, {"CONFIG", "GET", "aclfile"}, {"CLIENT", "LIST"}}});
        const std::vector<fleet::Outcome> outcomes = context_.ask(calls);
        const std::optional<int64_t> since = parse_rfc3339(state.since);
        for (size_t i = 0; i < outcomes.size(); i++) {
            NodePasswords& node = state.nodes.emplace_back();
            const Result<std::optional<redis::Login>> login = context_.login(facts.instance.nodes[i]);
            // Nodes that refuse the first password are reached with --to-password-file.
            node.differs = context_.uses_other_password(facts.instance.nodes[i]);
            if (!outcomes[i].replies) {
                node.count = fail(outcomes[i].replies.error());
                continue;
            }
            const std::vector<redis::Value>& replies = *outcomes[i].replies;
            node.count = changes::count_passwords(replies[0]);
            if (replies[1].elements.size() == 2) node.acl_file = replies[1].elements[1].text;
            const Result<failover::Settings>& settings = facts.nodes[i].settings;
            node.master_auth_is_own =
                settings && login && settings->master_password == (*login ? (*login)->password : Secret());
            TRY_ASSIGN(const auto clients, redis::read_client_list(replies[2]));
            for (const redis::ConnectedClient& client : clients)
                if (client.type == "normal" && !client.name.starts_with("redisctl:") &&
                    !client.name.starts_with("sentinel-") &&
                    (!since || client.age_seconds.value_or(0) > std::time(nullptr) - *since))
                    node.clients_before.push_back(fmt::format("{} ({} s)",
                                                              client.name.empty() ? client.host() : client.name,
                                                              client.age_seconds.value_or(0)));
        }
        return {};
    }

    void ask_sentinels(PasswordFacts& state) {
        std::vector<fleet::Call> calls;
        calls.reserve(state.facts.instance.sentinels.size());
        for (const fleet::Node& node : state.facts.instance.sentinels)
            calls.push_back({&node, {{"ACL", "GETUSER", "default"}, {"SENTINEL", "CONFIG", "GET", "sentinel-pass"}}});
        const std::vector<fleet::Outcome> outcomes = context_.ask(calls);
        for (size_t i = 0; i < outcomes.size(); i++) {
            SentinelPasswords& sentinel = state.sentinels.emplace_back();
            const fleet::SecretRef* secret = context_.password_secret(state.facts.instance.sentinels[i]);
            sentinel.shared = secret && secret_ && secret->name == secret_->name && secret->key == secret_->key;
            if (!outcomes[i].replies) {
                sentinel.count = fail(outcomes[i].replies.error());
                continue;
            }
            sentinel.count = changes::count_passwords(outcomes[i].replies->front());
            const redis::Value& pass = outcomes[i].replies->back();
            sentinel.sends_other = pass.elements.size() == 2 && !pass.elements[1].text.empty();
        }
    }

    Context& context_;
    changes::Change change_;
    OneInstance one_;
    std::optional<fleet::SecretRef> secret_;
};

// A missing file will receive the generated password. The path is absolute so that `resume` finds it.
Result<RotateRequest> request_for(const PasswordOptions& options, const PasswordFacts& state) {
    RotateRequest request{options.file, false, options.sentinels};
    const bool from_stdin = options.file == "-";
    if (!state.secret && (options.file.empty() || from_stdin))
        return fail(ErrorCode::usage, "no file is given for the new password",
                    "no Secret holds it here, and an interrupted change reads it again",
                    Hint("password rotate", "--new-password-file", "FILE") +
                        ", which makes a new password if there is no such file");
    if (from_stdin) TRY(changes::new_password_from(options.file));
    if (options.file.empty() || from_stdin) return request;
    request.file = std::filesystem::absolute(options.file).lexically_normal().string();
    request.file_exists = std::filesystem::exists(request.file);
    if (request.file_exists) TRY(changes::new_password_from(request.file));
    if (state.secret && !request.file_exists)
        return fail(ErrorCode::usage, fmt::format("there is no file {}", options.file), {},
                    "without --new-password-file a new password is made");
    return request;
}

}  // namespace

Result<changes::Ended> rotate_password(Context& context, const PasswordOptions& options,
                                       changes::ChangeObserver& observer) {
    PasswordChange change(context, observer, rotate);
    TRY_ASSIGN(const PasswordFacts state, change.observe());
    TRY_ASSIGN(const RotateRequest request, request_for(options, state));
    return change.run(plan_rotate(state, request), rotate_checks(state, request));
}

Result<changes::Ended> finish_rotation(Context& context, const PasswordOptions& options,
                                       changes::ChangeObserver& observer) {
    PasswordChange change(context, observer, "password rotate --finish");
    TRY_ASSIGN(const PasswordFacts state, change.observe());
    const auto has_two = [](const auto& node) { return node.count.value_or(1) > 1; };
    if (std::ranges::none_of(state.nodes, has_two) && std::ranges::none_of(state.sentinels, has_two) &&
        (!state.secret || state.since.empty()))
        return change.nothing_to_do();
    TRY_ASSIGN(std::vector<Check> checks, finish_checks(state, options.overrides));
    return change.run(plan_finish(state), std::move(checks));
}

Result<changes::Ended> sync_passwords(Context& context, const PasswordOptions&, changes::ChangeObserver& observer) {
    PasswordChange change(context, observer, "password sync");
    TRY_ASSIGN(const PasswordFacts state, change.observe());
    if (std::ranges::all_of(state.nodes, &NodePasswords::differs))
        return fail(ErrorCode::usage, "all nodes refuse the first password", {},
                    "give the one that they are to have with --password-file FILE");
    std::vector<Check> checks = common_checks(state);
    if (!needs_password_sync(state) && std::ranges::none_of(checks, changes::refuses)) return change.nothing_to_do();
    return change.run(plan_password_sync(state), std::move(checks));
}

}  // namespace redisctl::password
