#include "password/plan.h"

#include "base/shell_words.h"
#include "changes/plan/steps.h"
#include "failover/switch_input.h"
#include "topology/system_traits.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <utility>

namespace redisctl::password {

namespace {

using topology::SentinelPicture;

constexpr int64_t reconnect_ms = 10'000;  // how long a Sentinel may take to reconnect with a new password

class PlanBuilder {
  public:
    PlanBuilder(const PasswordFacts& state, std::string command, PasswordAt new_password)
        : state_(state), new_password_(std::move(new_password)) {
        plan_ = begin_plan(state.facts, std::move(command), state.facts.master);
        plan_.master = std::exchange(plan_.to, {});
        for (const SentinelPicture& sentinel : state.facts.picture.sentinels) plan_.sentinels.push_back(sentinel.name);
    }

    Plan& plan() { return plan_; }

    const std::string& name(size_t i) const { return state_.facts.instance.nodes[i].name; }

    // Where the node's current password is found.
    PasswordAt old_password(const std::string& node) const {
        return state_.secret ? PasswordAt{.secret = state_.secret->name, .key = old_key()} : PasswordAt{.node = node};
    }
    std::string old_key() const { return state_.secret->key + ".old"; }

    void store(const RotateRequest& request) {
        KeepPassword action{new_password_, request.file, {}, {}, {}};
        if (state_.secret) {
            action.used = state_.secret->key;
            action.before = old_key();
            action.since = since_key(state_.secret->key);
        } else if (request.file_exists) {
            return;
        } else {
            action.from.clear();
        }
        Step& step = add_step(plan_, "keep-password",
                              state_.secret ? "Keep the new password in the Secret, beside the one in use."
                                            : fmt::format("Save a new password in {}.", new_password_.file),
                              "", action);
        step.already = step.after = {PasswordKept{new_password_}};
        if (!state_.secret) return;
        step.undo = {CopyKeys{state_.secret->name, {{action.at.key, ""}, {action.before, ""}, {action.since, ""}}}};
        step.undone = {PasswordKept{new_password_, false}};
    }

    // Refuses no client, except on nodes that needed no password before.
    void accept(const std::vector<size_t>& nodes) {
        Step step = step_on("second-password", "Accept the new password on every server, beside the old one.", nodes,
                            {"ACL", "SETUSER", "default", ">…"});
        Send open;
        std::vector<std::string> others;
        for (const size_t i : nodes) {
            step.after.emplace_back(LogsIn{name(i), new_password_});
            step.undone.emplace_back(LogsIn{name(i), new_password_, false});
            if (state_.nodes[i].count.value_or(1) == 0)
                open.to.push_back({name(i), {{"ACL", "SETUSER", "default", "nopass"}}});
            else
                others.push_back(name(i));
        }
        if (!open.to.empty()) step.undo.emplace_back(std::move(open));
        if (!others.empty()) step.undo.push_back(remove_new_password(others));
        // A later step may have saved the new password to disk, so the undo saves again.
        if (Send save = save_commands(); !save.to.empty()) step.undo.emplace_back(std::move(save));
        add(std::move(step));
    }

    void masterauth(const std::vector<size_t>& nodes) {
        Step step = step_on("masterauth", "Let every server log in to its master with the new password.", nodes,
                            config_set("masterauth", "…"));
        Send none;
        std::map<bool, SendPassword> old;  // by NodePasswords::differs: such nodes have their own old password
        for (const size_t i : nodes) {
            const PasswordAt own{.node = name(i), .setting = "masterauth"};
            step.after.emplace_back(SamePassword{own, new_password_});
            if (state_.facts.nodes[i].settings->master_password.empty()) {
                none.to.push_back({name(i), {config_set("masterauth", "")}});
                step.undone.emplace_back(SettingIs{name(i), "masterauth", ""});
            } else {
                SendPassword& undo = old[state_.nodes[i].differs];
                undo.to.push_back({name(i), {config_set("masterauth", "…")}});
                undo.password = old_password(name(i));
                step.undone.emplace_back(SamePassword{own, undo.password});
            }
        }
        if (!none.to.empty()) step.undo.emplace_back(std::move(none));
        for (auto& [differs, undo] : old) step.undo.emplace_back(std::move(undo));
        add(std::move(step));
    }

    // The password with which the Sentinels log in to the servers. It cannot be read back.
    void auth_pass() {
        SendPassword set{{}, new_password_}, undo{{}, old_password(plan_.master)};
        std::vector<Condition> connected;
        for (const SentinelPicture& sentinel : state_.facts.picture.sentinels) {
            if (!sentinel.master) continue;
            const std::string& master = sentinel.master->name;
            for (SendPassword* send : {&set, &undo})
                send->to.push_back({sentinel.name, {{"SENTINEL", "SET", master, "auth-pass", "…"}}});
            connected.emplace_back(SentinelKnows{sentinel.name, master, {}, {}, false});
        }
        if (set.to.empty()) return;
        Step& step = add_step(plan_, "auth-pass", "Let the Sentinels log in to the servers with the new password.", "",
                              std::move(set));
        step.after = std::move(connected);
        step.undo = {std::move(undo)};
        step.timeout_ms = reconnect_ms;
    }

    // Adds the new password to the Sentinels themselves, then makes them use it with each other.
    void rotate_sentinels() {
        SendPassword add_new{{}, new_password_}, use_new{{}, new_password_},
            use_old{{}, old_password(state_.facts.picture.sentinels[0].name)};
        Send use_none, flush;
        Step accepts;
        std::vector<std::string> names;
        for (size_t i = 0; i < state_.sentinels.size(); i++) {
            const std::string& sentinel = state_.facts.picture.sentinels[i].name;
            const auto sentinel_pass = [](std::string value) {
                return Words{"SENTINEL", "CONFIG", "SET", "sentinel-pass", std::move(value)};
            };
            add_new.to.push_back({sentinel, {{"ACL", "SETUSER", "default", ">…"}, {"SENTINEL", "FLUSHCONFIG"}}});
            accepts.after.emplace_back(LogsIn{sentinel, new_password_});
            accepts.undone.emplace_back(LogsIn{sentinel, new_password_, false});
            names.push_back(sentinel);
            flush.to.push_back({sentinel, {{"SENTINEL", "FLUSHCONFIG"}}});
            use_new.to.push_back({sentinel, {sentinel_pass("…")}});
            if (state_.sentinels[i].sends_other)
                use_old.to.push_back({sentinel, {sentinel_pass("…")}});
            else
                use_none.to.push_back({sentinel, {sentinel_pass("")}});
        }
        accepts.undo = {remove_new_password(names), std::move(flush)};
        accepts.id = "sentinel-passwords";
        accepts.why = "Accept the new password on every Sentinel, beside the old one.";
        accepts.action = std::move(add_new);
        add(std::move(accepts));
        Step& uses = add_step(plan_, "sentinel-pass", "Let the Sentinels log in to each other with the new password.",
                              "", std::move(use_new));
        if (!use_old.to.empty()) uses.undo.emplace_back(std::move(use_old));
        if (!use_none.to.empty()) uses.undo.emplace_back(std::move(use_none));
    }

    void put_in_secret() {
        const fleet::SecretRef& secret = *state_.secret;
        const PasswordAt used{.secret = secret.name, .key = secret.key};
        Step& step =
            add_step(plan_, "secret", "Give pods that start, and clients that read the Secret, the new password.", "",
                     CopyKeys{secret.name, {{secret.key, new_password_.key}}});
        step.already = step.after = {SamePassword{used, new_password_}};
        step.undo = {CopyKeys{secret.name, {{secret.key, old_key()}}}};
        step.undone = {SamePassword{used, old_password({})}};
    }

    // Keeps only the password that redisctl logs in with, because a resumed change does not know the other one.
    void remove_old_password(const std::string& node, std::vector<Words> commands) {
        Step& step = add_step(plan_, "one-password-" + node, fmt::format("Remove the old password from {}.", node),
                              node, SendPassword{{{node, std::move(commands)}}, {.node = node}});
        step.already = step.after = {OnePassword{node}};
        step.commits = plan_.steps.size() == 1;
    }

    void clean_secret() {
        const std::string &name = state_.secret->name, &key = state_.secret->key;
        Step& step = add_step(plan_, "clean-secret", "Remove the old password from the Secret.", "",
                              CopyKeys{name, {{kept_key(key), ""}, {old_key(), ""}, {since_key(key), ""}}});
        step.already = step.after = {PasswordKept{{.secret = name, .key = kept_key(key)}, false},
                                     PasswordKept{{.secret = name, .key = old_key()}, false}};
    }

    // Only for plain hosts: pods read the Secret at every start.
    void persist() {
        Send send = save_commands();
        for (size_t i = 0; plan_.ns.empty() && i < state_.facts.nodes.size(); i++)
            if (!has_file(i))
                plan_.notes.push_back(
                    fmt::format("{} has no configuration file: it starts with the old password again", name(i)));
        if (send.to.empty()) return;
        add_step(plan_, "persist", "Save it in the configuration files, so that a restart keeps it.", "",
                 std::move(send))
            .essential = false;
    }

  private:
    bool has_file(size_t i) const {
        const Result<redis::NodeView>& view = state_.facts.nodes[i].view;
        return view && !view->config_file.empty();
    }

    Send save_commands() const {
        Send send;
        for (size_t i = 0; plan_.ns.empty() && i < state_.facts.nodes.size(); i++) {
            std::vector<Words> commands;
            if (!state_.nodes[i].acl_file.empty()) commands.push_back({"ACL", "SAVE"});
            if (has_file(i)) commands.push_back({"CONFIG", "REWRITE"});
            if (!commands.empty()) send.to.push_back({name(i), std::move(commands)});
        }
        return send;
    }

    // Adds the password before it removes it, because removing a missing password is an error.
    Action remove_new_password(const std::vector<std::string>& nodes) const {
        SendPassword undo{{}, new_password_};
        for (const std::string& node : nodes)
            undo.to.push_back({node, {{"ACL", "SETUSER", "default", ">…"}, {"ACL", "SETUSER", "default", "<…"}}});
        if (!state_.secret) undo.spared = {.node = nodes.front()};
        return undo;
    }

    Step step_on(std::string id, std::string why, const std::vector<size_t>& nodes, const Words& words) const {
        Step step;
        step.id = std::move(id);
        step.why = std::move(why);
        SendPassword send{{}, new_password_};
        for (const size_t i : nodes) send.to.push_back({name(i), {words}});
        step.action = std::move(send);
        return step;
    }

    void add(Step step) {
        if (step.after.empty()) return;
        step.already = step.after;
        plan_.steps.push_back(std::move(step));
    }

    const PasswordFacts& state_;
    const PasswordAt new_password_;
    Plan plan_;
};

std::vector<size_t> answering_nodes(const PasswordFacts& state, auto&& wanted) {
    std::vector<size_t> nodes;
    for (size_t i = 0; i < state.nodes.size(); i++)
        if (state.facts.nodes[i].view && wanted(i)) nodes.push_back(i);
    return nodes;
}

// True if the node could not log in to a master that has the common password.
bool has_other_masterauth(const PasswordFacts& state, size_t i) {
    return logs_in_as_default(state.facts.nodes[i]) && !state.nodes[i].master_auth_is_own;
}

// True if the Sentinels log in to the servers as the default user.
bool sentinels_are_default(const Facts& facts) {
    return std::ranges::all_of(facts.nodes, [](const NodeFacts& node) {
        return !node.company || std::ranges::all_of(node.company->sentinel_users, [](const std::string& user) {
            return user.empty() || user == "default";
        });
    });
}

void add_notes(Plan& plan, const PasswordFacts& state, const PasswordAt& new_password) {
    if (state.secret) {
        const std::string_view value = topology::traits_of(plan.system).password_value;
        plan.notes.push_back(
            value.empty() ? fmt::format("change the password also where Secret {} is made from", state.secret->name)
                          : fmt::format("if the chart's values name the password ({}), change it there too: helm "
                                        "upgrade would set the old one back",
                                        value));
        plan.notes.emplace_back("a pod that restarts accepts the new password only: change the clients first");
    } else if (!plan.ns.empty()) {
        plan.notes.emplace_back(
            "the pods do not read their password from a Secret: change it where they do, or a restart sets the old one "
            "back");
    }
    if (!new_password.file.empty())
        plan.notes.push_back(fmt::format("from then on log in with --password-file {}", shell_word(new_password.file)));
    if (std::ranges::any_of(state.nodes, [](const NodePasswords& node) { return node.count.value_or(1) == 0; }))
        plan.notes.emplace_back("clients without a password are refused at their next connect");
    else
        plan.notes.emplace_back(
            "the old password is accepted until " +
            Hint("password rotate", "--finish",
                 new_password.file.empty() ? Hint::Words() : Hint::Words{"--password-file", new_password.file}));
}

}  // namespace

std::string kept_key(const std::string& key) {
    return key + ".new";
}

std::string since_key(const std::string& key) {
    return key + ".since";
}

Plan plan_rotate(const PasswordFacts& state, const RotateRequest& request) {
    const PasswordAt new_password = state.secret
                                        ? PasswordAt{.secret = state.secret->name, .key = kept_key(state.secret->key)}
                                        : PasswordAt{.file = request.file};
    PlanBuilder builder(state, "password rotate", new_password);
    builder.store(request);
    builder.accept(answering_nodes(state, [](size_t) { return true; }));
    builder.masterauth(answering_nodes(state, [&](size_t i) { return logs_in_as_default(state.facts.nodes[i]); }));
    const bool shared = std::ranges::any_of(state.sentinels, &SentinelPasswords::shared);
    if ((request.sentinels && !state.sentinels.empty()) || shared) builder.rotate_sentinels();
    if (sentinels_are_default(state.facts)) builder.auth_pass();
    if (state.secret) builder.put_in_secret();
    builder.persist();
    add_notes(builder.plan(), state, new_password);
    return std::move(builder.plan());
}

Plan plan_finish(const PasswordFacts& state) {
    PlanBuilder builder(state, "password rotate --finish", {});
    std::vector<size_t> nodes = answering_nodes(state, [&](size_t i) { return state.nodes[i].count.value_or(1) > 1; });
    std::ranges::stable_partition(nodes,
                                  [&](size_t i) { return state.facts.nodes[i].view->role != redis::Role::master; });
    for (const size_t i : nodes) builder.remove_old_password(builder.name(i), {{"CONFIG", "SET", "requirepass", "…"}});
    for (size_t i = 0; i < state.sentinels.size(); i++)
        if (state.sentinels[i].count.value_or(1) > 1)
            builder.remove_old_password(
                state.facts.picture.sentinels[i].name,
                {{"ACL", "SETUSER", "default", "resetpass", ">…"}, {"SENTINEL", "FLUSHCONFIG"}});
    if (state.secret) builder.clean_secret();
    builder.persist();
    return std::move(builder.plan());
}

bool needs_password_sync(const PasswordFacts& state) {
    for (size_t i = 0; i < state.nodes.size(); i++)
        if (state.nodes[i].differs || has_other_masterauth(state, i)) return true;
    return false;
}

Plan plan_password_sync(const PasswordFacts& state) {
    const auto others = answering_nodes(state, [&](size_t i) { return !state.nodes[i].differs; });
    // If none of them answers, the nodes-answer check refuses the plan.
    const PasswordAt new_password{.node = state.facts.instance.nodes[others.empty() ? 0 : others.front()].name};
    PlanBuilder builder(state, "password sync", new_password);
    builder.accept(answering_nodes(state, [&](size_t i) { return state.nodes[i].differs; }));
    builder.masterauth(answering_nodes(state, [&](size_t i) {
        return state.nodes[i].differs ? logs_in_as_default(state.facts.nodes[i]) : has_other_masterauth(state, i);
    }));
    // A Sentinel that was refused logs in again only when it reconnects, which setting its password makes it do.
    if (std::ranges::any_of(state.nodes, &NodePasswords::differs) && sentinels_are_default(state.facts))
        builder.auth_pass();
    builder.persist();
    return std::move(builder.plan());
}

}  // namespace redisctl::password
