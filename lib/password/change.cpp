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
#include "redis/info_fields.h"
#include "redis/reply_error.h"
#include "session/journal_directory.h"

#include <fmt/core.h>

#include <algorithm>
#include <ctime>
#include <filesystem>
#include <optional>
#include <utility>

namespace redisctl::password {

namespace {

using changes::Check;
using changes::Plan;
using failover::Facts;

constexpr std::string_view rotate = "password rotate";
constexpr Millis secret_read_in{10'000};
constexpr int64_t file_arrives_in_s = 120;  // a mounted Secret: kubelet's sync period and its cache

// What only reads it at the start of its container.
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

    Result<PasswordFacts> look() {
        TRY_ASSIGN(one_, one_instance(context_));
        find_secret();
        TRY(survey(context_, one_, [this](const Facts& facts) { return access(facts); }));
        change_.examined(one_.facts.instance, one_.facts.picture);
        PasswordFacts known{std::move(one_.facts), {}, {}, secret_, {}, {}};
        TRY(read_since(known));
        TRY(ask_nodes(known));
        ask_sentinels(known);
        return known;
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

    // When the second password came: the Secret says it, or the journal of who brought it.
    Result<void> read_since(PasswordFacts& known) {
        if (secret_) {
            const Deadline deadline = Deadline::after(secret_read_in);
            TRY_ASSIGN(
                const kube::SecretObject secret,
                kube::await(*context_.client(),
                            kube::read_secret(*context_.client(), known.facts.instance.ns, secret_->name, deadline),
                            deadline));
            const auto found = secret.data.find(since_key(secret_->key));
            if (found != secret.data.end()) known.since = found->second.reveal();
            find_pods_to_restart(known);
            return {};
        }
        const changes::SystemId system = changes::system_of(known.facts.instance, known.facts.picture);
        const auto is_rotation = [](const changes::JournalSummary& one) { return one.command == rotate; };
        for (const changes::Recorded& recorded :
             changes::read_journals(context_.environment(), changes::all_journals, is_rotation)) {
            if (!changes::concerns(recorded, system)) continue;
            known.since = recorded.started;
            break;
        }
        return {};
    }

    void find_pods_to_restart(PasswordFacts& known) const {
        const std::optional<int64_t> since = parse_rfc3339(known.since);
        if (!since) return;
        const bool arrived = std::time(nullptr) - *since > file_arrives_in_s;
        for (const kube::Pod& pod : one_.found.inventory.pods) {
            const bool ours = std::ranges::any_of(known.facts.instance.nodes,
                                                  [&](const fleet::Node& node) { return node.uid == pod.meta.uid; });
            const std::optional<int64_t> created = parse_rfc3339(pod.created);
            if (ours && created && *created <= *since && (!arrived || reads_at_start(pod, *secret_)))
                known.pods_to_restart.push_back(pod.meta.name);
        }
    }

    Result<void> ask_nodes(PasswordFacts& known) {
        const Facts& facts = known.facts;
        std::vector<fleet::Call> calls;
        calls.reserve(facts.instance.nodes.size());
        for (const fleet::Node& node : facts.instance.nodes)
            calls.push_back({&node, {{"ACL", "GETUSER", "default"}, {"CONFIG", "GET", "aclfile"}, {"CLIENT", "LIST"}}});
        const std::vector<fleet::Outcome> outcomes = context_.ask(calls);
        const std::optional<int64_t> since = parse_rfc3339(known.since);
        for (size_t i = 0; i < outcomes.size(); i++) {
            NodePasswords& node = known.nodes.emplace_back();
            const Result<std::optional<redis::Login>> login = context_.login(facts.instance.nodes[i]);
            // --to-password-file is the one of those that refuse the first.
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

    void ask_sentinels(PasswordFacts& known) {
        std::vector<fleet::Call> calls;
        calls.reserve(known.facts.instance.sentinels.size());
        for (const fleet::Node& node : known.facts.instance.sentinels)
            calls.push_back({&node, {{"ACL", "GETUSER", "default"}, {"SENTINEL", "CONFIG", "GET", "sentinel-pass"}}});
        const std::vector<fleet::Outcome> outcomes = context_.ask(calls);
        for (size_t i = 0; i < outcomes.size(); i++) {
            SentinelPasswords& sentinel = known.sentinels.emplace_back();
            const fleet::SecretRef* secret = context_.password_secret(known.facts.instance.sentinels[i]);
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

// A file that is not there yet gets the new password; `resume` finds it by this path.
Result<PasswordWish> wish_for(const PasswordOptions& options, const PasswordFacts& known) {
    PasswordWish wish{options.file, false, options.sentinels, options.overrides};
    const bool from_stdin = options.file == "-";
    if (!known.secret && (options.file.empty() || from_stdin))
        return fail(ErrorCode::usage, "no file is given for the new password",
                    "no Secret holds it here, and an interrupted change reads it again",
                    "redisctl password rotate --new-password-file FILE (a new one is made if there is no such file)");
    if (from_stdin) TRY(changes::new_password_from(options.file));
    if (options.file.empty() || from_stdin) return wish;
    wish.file = std::filesystem::absolute(options.file).lexically_normal().string();
    wish.file_exists = std::filesystem::exists(wish.file);
    if (wish.file_exists) TRY(changes::new_password_from(wish.file));
    if (known.secret && !wish.file_exists)
        return fail(ErrorCode::usage, fmt::format("there is no file {}", options.file), {},
                    "without --new-password-file a new password is made");
    return wish;
}

}  // namespace

Result<changes::Ended> rotate_password(Context& context, const PasswordOptions& options,
                                       changes::ChangeObserver& observer) {
    PasswordChange change(context, observer, rotate);
    TRY_ASSIGN(const PasswordFacts known, change.look());
    TRY_ASSIGN(const PasswordWish wish, wish_for(options, known));
    TRY_ASSIGN(std::vector<Check> checks, rotate_checks(known, wish));
    return change.run(plan_rotate(known, wish), std::move(checks));
}

Result<changes::Ended> finish_rotation(Context& context, const PasswordOptions& options,
                                       changes::ChangeObserver& observer) {
    PasswordChange change(context, observer, "password rotate --finish");
    TRY_ASSIGN(const PasswordFacts known, change.look());
    const auto two = [](const auto& node) { return node.count.value_or(1) > 1; };
    if (std::ranges::none_of(known.nodes, two) && std::ranges::none_of(known.sentinels, two) &&
        (!known.secret || known.since.empty()))
        return change.nothing_to_do();
    PasswordWish wish;
    wish.overrides = options.overrides;
    TRY_ASSIGN(std::vector<Check> checks, finish_checks(known, wish));
    return change.run(plan_finish(known), std::move(checks));
}

Result<changes::Ended> sync_passwords(Context& context, const PasswordOptions&, changes::ChangeObserver& observer) {
    PasswordChange change(context, observer, "password sync");
    TRY_ASSIGN(const PasswordFacts known, change.look());
    const auto differing = std::ranges::count_if(known.nodes, &NodePasswords::differs);
    if (differing == static_cast<std::ptrdiff_t>(known.nodes.size()))
        return fail(ErrorCode::usage, "all nodes refuse the first password", {},
                    "give the one that they are to have with --password-file FILE");
    TRY_ASSIGN(std::vector<Check> checks, sync_checks(known));
    if (!needs_password_sync(known) && std::ranges::none_of(checks, changes::refuses)) return change.nothing_to_do();
    return change.run(plan_password_sync(known), std::move(checks));
}

}  // namespace redisctl::password
