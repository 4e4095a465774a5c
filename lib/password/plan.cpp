#include "password/plan.h"

#include "changes/plan/steps.h"
#include "failover/switch_input.h"
#include "health/logins.h"
#include "topology/system_traits.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <utility>

namespace redisctl::password {

namespace {

using topology::SentinelPicture;

constexpr int64_t reconnect_ms = 10'000;  // a Sentinel's, when its login has changed

class PasswordPlan {
  public:
    PasswordPlan(const PasswordFacts& known, std::string command, PasswordAt fresh)
        : known_(known), fresh_(std::move(fresh)) {
        plan_ = begin_plan(known.facts, std::move(command), known.facts.master);
        plan_.master = std::exchange(plan_.to, {});
        for (const SentinelPicture& sentinel : known.facts.picture.sentinels) plan_.sentinels.push_back(sentinel.name);
    }

    Plan take() { return std::move(plan_); }
    Plan& plan() { return plan_; }

    const std::string& name(size_t i) const { return known_.facts.instance.nodes[i].name; }

    // What a node was opened with until now.
    PasswordAt old_of(const std::string& node) const {
        return known_.secret ? PasswordAt{.secret = known_.secret->name, .key = old_key()} : PasswordAt{.node = node};
    }
    std::string old_key() const { return known_.secret->key + ".old"; }

    void keep(const PasswordWish& wish) {
        KeepPassword action{fresh_, wish.file, {}, {}, {}};
        if (known_.secret) {
            action.used = known_.secret->key;
            action.before = old_key();
            action.since = since_key(known_.secret->key);
        } else if (wish.file_exists) {
            return;
        } else {
            action.from.clear();
        }
        Step& step = add_step(plan_, "keep-password",
                              known_.secret ? "Keep the new password in the Secret, beside the one in use."
                                            : fmt::format("Save a new password in {}.", fresh_.file),
                              "", action);
        step.already = step.after = {PasswordKept{fresh_}};
        if (!known_.secret) return;
        step.undo = {CopyKeys{known_.secret->name, {{action.at.key, ""}, {action.before, ""}, {action.since, ""}}}};
        step.undone = {PasswordKept{fresh_, false}};
    }

    // Nobody is refused by it, but where no password was needed.
    void accept(const std::vector<size_t>& nodes) {
        Step step = at_all("second-password", "Accept the new password on every server, beside the old one.", nodes,
                           {"ACL", "SETUSER", "default", ">…"});
        Send open;
        std::vector<std::string> others;
        for (const size_t i : nodes) {
            step.after.emplace_back(LogsIn{name(i), fresh_});
            step.undone.emplace_back(LogsIn{name(i), fresh_, false});
            if (known_.nodes[i].count.value_or(1) == 0)
                open.to.push_back({name(i), {{"ACL", "SETUSER", "default", "nopass"}}});
            else
                others.push_back(name(i));
        }
        if (!open.to.empty()) step.undo.emplace_back(std::move(open));
        if (!others.empty()) step.undo.push_back(without_fresh(others));
        // What was saved behind it is saved again.
        if (Send save = saving(); !save.to.empty()) step.undo.emplace_back(std::move(save));
        add(std::move(step));
    }

    void masterauth(const std::vector<size_t>& nodes) {
        Step step = at_all("masterauth", "Let every server log in to its master with the new password.", nodes,
                           config_set("masterauth", "…"));
        Send none;
        std::map<bool, SendPassword> old;  // those that differ have one of their own
        for (const size_t i : nodes) {
            const PasswordAt own{.node = name(i), .setting = "masterauth"};
            step.after.emplace_back(SamePassword{own, fresh_});
            if (known_.facts.nodes[i].settings->master_password.empty()) {
                none.to.push_back({name(i), {config_set("masterauth", "")}});
                step.undone.emplace_back(SettingIs{name(i), "masterauth", ""});
            } else {
                SendPassword& back = old[known_.nodes[i].differs];
                back.to.push_back({name(i), {config_set("masterauth", "…")}});
                back.password = old_of(name(i));
                step.undone.emplace_back(SamePassword{own, back.password});
            }
        }
        if (!none.to.empty()) step.undo.emplace_back(std::move(none));
        for (auto& [differs, back] : old) step.undo.emplace_back(std::move(back));
        add(std::move(step));
    }

    // What the Sentinels log in with at the servers. It cannot be read back.
    void auth_pass() {
        SendPassword set{{}, fresh_}, back{{}, old_of(plan_.master)};
        std::vector<Condition> connected;
        for (const SentinelPicture& sentinel : known_.facts.picture.sentinels) {
            if (!sentinel.master) continue;
            const std::string& master = sentinel.master->name;
            for (SendPassword* one : {&set, &back})
                one->to.push_back({sentinel.name, {{"SENTINEL", "SET", master, "auth-pass", "…"}}});
            connected.emplace_back(SentinelKnows{sentinel.name, master, {}, {}, false});
        }
        if (set.to.empty()) return;
        Step& step = add_step(plan_, "auth-pass", "Let the Sentinels log in to the servers with the new password.", "",
                              std::move(set));
        step.after = std::move(connected);
        step.undo = {std::move(back)};
        step.patience_ms = reconnect_ms;
    }

    // The Sentinels' own: as the servers', and what they tell each other.
    void sentinels_own() {
        SendPassword add_it{{}, fresh_}, use_it{{}, fresh_},
            use_old{{}, old_of(known_.facts.picture.sentinels[0].name)};
        Send use_none, flush;
        Step accepts, uses;
        std::vector<std::string> names;
        for (size_t i = 0; i < known_.sentinels.size(); i++) {
            const std::string& sentinel = known_.facts.picture.sentinels[i].name;
            const auto sentinel_pass = [](std::string value) {
                return Words{"SENTINEL", "CONFIG", "SET", "sentinel-pass", std::move(value)};
            };
            add_it.to.push_back({sentinel, {{"ACL", "SETUSER", "default", ">…"}, {"SENTINEL", "FLUSHCONFIG"}}});
            accepts.after.emplace_back(LogsIn{sentinel, fresh_});
            accepts.undone.emplace_back(LogsIn{sentinel, fresh_, false});
            names.push_back(sentinel);
            flush.to.push_back({sentinel, {{"SENTINEL", "FLUSHCONFIG"}}});
            use_it.to.push_back({sentinel, {sentinel_pass("…")}});
            if (known_.sentinels[i].sends_other)
                use_old.to.push_back({sentinel, {sentinel_pass("…")}});
            else
                use_none.to.push_back({sentinel, {sentinel_pass("")}});
        }
        accepts.undo = {without_fresh(names), std::move(flush)};
        if (!use_old.to.empty()) uses.undo.emplace_back(std::move(use_old));
        if (!use_none.to.empty()) uses.undo.emplace_back(std::move(use_none));
        accepts.id = "sentinel-passwords";
        accepts.why = "Accept the new password on every Sentinel, beside the old one.";
        accepts.action = std::move(add_it);
        add(std::move(accepts));
        uses.id = "sentinel-pass";
        uses.why = "Let the Sentinels log in to each other with the new password.";
        uses.action = std::move(use_it);
        plan_.steps.push_back(std::move(uses));
    }

    void put_in_secret() {
        const fleet::SecretRef& secret = *known_.secret;
        const PasswordAt used{.secret = secret.name, .key = secret.key};
        Step& step =
            add_step(plan_, "secret", "Give pods that start, and clients that read the Secret, the new password.", "",
                     CopyKeys{secret.name, {{secret.key, fresh_.key}}});
        step.already = step.after = {SamePassword{used, fresh_}};
        step.undo = {CopyKeys{secret.name, {{secret.key, old_key()}}}};
        step.undone = {SamePassword{used, old_of({})}};
    }

    // Only the password that we log in with is left. What the other one was is not known to whoever continues.
    void one_password(const std::string& node, const std::string& id, std::vector<Words> commands) {
        Step& step = add_step(plan_, id + node, fmt::format("Remove the old password from {}.", node), node,
                              SendPassword{{{node, std::move(commands)}}, {.node = node}});
        step.already = step.after = {OnePassword{node}};
        step.commits = plan_.steps.size() == 1;
    }

    void clean_secret() {
        const std::string &name = known_.secret->name, &key = known_.secret->key;
        Step& step = add_step(plan_, "clean-secret", "Remove the old password from the Secret.", "",
                              CopyKeys{name, {{kept_key(key), ""}, {old_key(), ""}, {since_key(key), ""}}});
        step.already = step.after = {PasswordKept{{.secret = name, .key = kept_key(key)}, false},
                                     PasswordKept{{.secret = name, .key = old_key()}, false}};
    }

    // Pods get theirs at every start from the Secret.
    void persist() {
        Send send = saving();
        for (size_t i = 0; plan_.ns.empty() && i < known_.facts.nodes.size(); i++)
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
        const Result<redis::NodeView>& view = known_.facts.nodes[i].view;
        return view && !view->config_file.empty();
    }

    Send saving() const {
        Send send;
        for (size_t i = 0; plan_.ns.empty() && i < known_.facts.nodes.size(); i++) {
            std::vector<Words> commands;
            if (!known_.nodes[i].acl_file.empty()) commands.push_back({"ACL", "SAVE"});
            if (has_file(i)) commands.push_back({"CONFIG", "REWRITE"});
            if (!commands.empty()) send.to.push_back({name(i), std::move(commands)});
        }
        return send;
    }

    // To remove one that is not there would be an error.
    Action without_fresh(const std::vector<std::string>& nodes) const {
        SendPassword back{{}, fresh_};
        for (const std::string& node : nodes)
            back.to.push_back({node, {{"ACL", "SETUSER", "default", ">…"}, {"ACL", "SETUSER", "default", "<…"}}});
        if (!known_.secret) back.spared = {.node = nodes.front()};
        return back;
    }

    Step at_all(std::string id, std::string why, const std::vector<size_t>& nodes, const Words& words) const {
        Step step;
        step.id = std::move(id);
        step.why = std::move(why);
        SendPassword send{{}, fresh_};
        for (const size_t i : nodes) send.to.push_back({name(i), {words}});
        step.action = std::move(send);
        return step;
    }

    void add(Step step) {
        if (step.after.empty()) return;
        step.already = step.after;
        plan_.steps.push_back(std::move(step));
    }

    const PasswordFacts& known_;
    const PasswordAt fresh_;
    Plan plan_;
};

std::vector<size_t> those(const PasswordFacts& known, auto&& wanted) {
    std::vector<size_t> nodes;
    for (size_t i = 0; i < known.nodes.size(); i++)
        if (known.facts.nodes[i].view && wanted(i)) nodes.push_back(i);
    return nodes;
}

// It could not log in to those that have our password.
bool has_other_masterauth(const PasswordFacts& known, size_t i) {
    return logs_in_as_default(known.facts.nodes[i]) && !known.nodes[i].master_auth_is_own;
}

// As whom the Sentinels are logged in at the servers.
bool sentinels_are_default(const Facts& facts) {
    return std::ranges::all_of(facts.nodes, [](const NodeFacts& node) {
        return !node.company || std::ranges::all_of(node.company->sentinel_users, [](const std::string& user) {
            return user.empty() || user == "default";
        });
    });
}

void add_notes(Plan& plan, const PasswordFacts& known, const PasswordAt& fresh) {
    if (known.secret) {
        const std::string_view value = topology::traits_of(plan.system).password_value;
        plan.notes.push_back(
            value.empty() ? fmt::format("change the password also where Secret {} is made from", known.secret->name)
                          : fmt::format("if the chart's values name the password ({}), change it there too: helm "
                                        "upgrade would set the old one back",
                                        value));
        plan.notes.emplace_back("a pod that restarts accepts the new password only: change the clients first");
    } else if (!plan.ns.empty()) {
        plan.notes.emplace_back(
            "the pods do not read their password from a Secret: change it where they do, or a restart sets the old one "
            "back");
    }
    if (!fresh.file.empty())
        plan.notes.push_back(fmt::format("from then on log in with --password-file {}", fresh.file));
    if (std::ranges::any_of(known.nodes, [](const NodePasswords& node) { return node.count.value_or(1) == 0; }))
        plan.notes.emplace_back("clients without a password are refused at their next connect");
    else
        plan.notes.emplace_back("the old password is accepted until redisctl password rotate --finish");
}

}  // namespace

std::string kept_key(const std::string& key) {
    return key + ".new";
}

std::string since_key(const std::string& key) {
    return key + ".since";
}

Plan plan_rotate(const PasswordFacts& known, const PasswordWish& wish) {
    const PasswordAt fresh = known.secret ? PasswordAt{.secret = known.secret->name, .key = kept_key(known.secret->key)}
                                          : PasswordAt{.file = wish.file};
    PasswordPlan made(known, "password rotate", fresh);
    made.keep(wish);
    made.accept(those(known, [](size_t) { return true; }));
    made.masterauth(those(known, [&](size_t i) { return logs_in_as_default(known.facts.nodes[i]); }));
    const bool shared = std::ranges::any_of(known.sentinels, &SentinelPasswords::shared);
    if (wish.sentinels || shared) made.sentinels_own();
    if (sentinels_are_default(known.facts)) made.auth_pass();
    if (known.secret) made.put_in_secret();
    made.persist();
    add_notes(made.plan(), known, fresh);
    return made.take();
}

Plan plan_finish(const PasswordFacts& known) {
    PasswordPlan made(known, "password rotate --finish", {});
    std::vector<size_t> nodes = those(known, [&](size_t i) { return known.nodes[i].count.value_or(1) > 1; });
    std::stable_partition(nodes.begin(), nodes.end(),
                          [&](size_t i) { return known.facts.nodes[i].view->role != redis::Role::master; });
    for (const size_t i : nodes)
        made.one_password(made.name(i), "one-password-", {{"CONFIG", "SET", "requirepass", "…"}});
    for (size_t i = 0; i < known.sentinels.size(); i++)
        if (known.sentinels[i].count.value_or(1) > 1)
            made.one_password(known.facts.picture.sentinels[i].name, "one-password-",
                              {{"ACL", "SETUSER", "default", "resetpass", ">…"}, {"SENTINEL", "FLUSHCONFIG"}});
    if (known.secret) made.clean_secret();
    made.persist();
    return made.take();
}

bool needs_password_sync(const PasswordFacts& known) {
    for (size_t i = 0; i < known.nodes.size(); i++)
        if (known.nodes[i].differs || has_other_masterauth(known, i)) return true;
    return false;
}

Plan plan_password_sync(const PasswordFacts& known) {
    const auto others = those(known, [&](size_t i) { return !known.nodes[i].differs; });
    const PasswordAt fresh{.node = known.facts.instance.nodes[others.front()].name};
    PasswordPlan made(known, "password sync", fresh);
    made.accept(those(known, [&](size_t i) { return known.nodes[i].differs; }));
    made.masterauth(those(known, [&](size_t i) {
        return known.nodes[i].differs ? logs_in_as_default(known.facts.nodes[i]) : has_other_masterauth(known, i);
    }));
    made.persist();
    return made.take();
}

}  // namespace redisctl::password
