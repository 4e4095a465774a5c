#include "user.h"

#include "base/text.h"
#include "data_checks.h"

#include <fmt/core.h>

#include <algorithm>
#include <functional>
#include <map>
#include <utility>
#include <vector>

namespace redisctl::simulation {

namespace {

using changes::Continue;

constexpr int most_commands = 24;
constexpr Millis time_to_paste{2'000}, time_to_wait{10'000};

// What keeps the clients from one writable master that has its replicas; empty if nothing does.
std::string trouble_of(const Model& model) {
    const std::vector<size_t> masters = model.masters();
    if (masters.size() != 1) return fmt::format("{} masters", masters.size());
    const size_t master = masters.front();
    if (!model.accepts_writes(master)) return "a master that refuses writes";
    if (model.sentinels && model.sentinels->master != master) return "Sentinels that report another node";
    for (const auto& [name, service] : model.services)
        if (node_at(service.pod) != master) return "a Service that selects another pod";
    for (size_t i = 0; i < node_count; i++) {
        const Node& node = model.nodes[i];
        if (node.settings.at("min-replicas-to-write") != "0") return "a leftover fence";
        if (i != master && node.responds() && !node.link_up) return "a replica without a link";
    }
    return {};
}

std::string value_of(const std::string& hint, const std::string& flag) {
    const size_t at = hint.find(flag + " ");
    if (at == std::string::npos) return {};
    const size_t begin = at + flag.size() + 1;
    return hint.substr(begin, hint.find_first_of(" \n;,", begin) - begin);
}

class User {
  public:
    User(Session& session, SimulatedClient& client) : session_(session), client_(client), model_(client.model) {}

    void run(const Proposed& first) {
        follow(attempt("the change", [&] { return session_.run(first); }));
    }

    void repair(const std::string& keep) {
        checks_data_ = true;
        follow(keep.empty() ? first_status() : keep_node(keep));
    }

  private:
    std::string first_status() {
        const bool needs_repair = is_master_outdated(model_);
        std::string hints = attempt("status", [this] { return session_.status(); });
        // A resync may have ended while status ran.
        if (needs_repair && is_master_outdated(model_) && !command_of(hints))
            model_.violations.insert("status hints at no repair of an empty or strictly older master");
        return hints;
    }

    std::string keep_node(const std::string& name) {
        own_choice_ = name;
        return attempt("redisctl heal --keep " + name, [&] {
            // The replica of a running master is promoted by a failover.
            const bool is_linked = model_.nodes.at(node_at(name).value()).link_up;
            const Result<Proposed> proposed = session_.plan_heal(name);
            if (!proposed && proposed.error().message.starts_with("keep:") && !is_linked)
                model_.violations.insert("--keep refused a node that responds");
            return run_change(proposed);
        });
    }

    void follow(std::string hints) {
        for (int commands = 0; commands < most_commands; commands++) {
            if (!session_.has_open_operation() && trouble_of(model_).empty()) return;
            model_.advance(time_to_paste);
            hints = paste_one_of(hints);
        }
        const std::string trouble = session_.has_open_operation() ? "an unfinished operation" : trouble_of(model_);
        if (!trouble.empty()) model_.violations.insert("the hints end with " + trouble);
    }

    std::string attempt(const std::string& command, const std::function<std::string()>& action) {
        if (client_.is_traced) fmt::print("$ {}\n", command);
        try {
            std::string hints = action();
            trace(hints);
            if (!session_.take_watchdog_request()) return hints;
            return attempt("watchdog", [&] { return run_watchdog(); }) + hints;
        } catch (const Killed& killed) {
            trace("killed");
            model_.advance(killed.delay);
            if (killed.next == Killed::Next::abort) return Hint("abort");
            if (killed.next == Killed::Next::status) return {};
            return attempt("watchdog", [&] { return run_watchdog(); });
        }
    }

    std::string run_watchdog() {
        session_.run_watchdog();
        session_.take_watchdog_request();
        return {};
    }

    std::string run_change(const Result<Proposed>& proposed) {
        if (!proposed) return proposed.error().message + "\n" + proposed.error().hint;
        if (!checks_data_) return session_.run(*proposed);
        const DataChecks checks(model_, proposed->plan);
        std::string hints = session_.run(*proposed);
        checks.check_losses(session_.last_outcome(), session_.claimed_no_loss());
        const bool is_done = session_.last_outcome() == changes::Outcome::done;
        if (is_done && proposed->plan.to != own_choice_) checks.check_choice();
        return hints;
    }

    // nullptr: the hint only shows something, or is no command.
    std::function<std::string()> command_of(const std::string& hint) {
        const auto has = [&](const char* words) { return hint.find(words) != std::string::npos; };
        if (has("--forget"))
            return [this] {
                session_.close_operation();
                return Hint("heal").text();
            };
        if (has("redisctl resume")) return [this] { return session_.continue_operation(Continue::forward); };
        if (has("redisctl abort")) return [this] { return session_.continue_operation(Continue::backward); };
        if (has("redisctl heal") || has("--keep"))
            return [this, hint] { return run_change(session_.plan_heal(value_of(hint, "--keep"))); };
        // Without a master, a plain failover is refused with a hint that adds --accept-data-loss.
        const bool is_emergency = hint.ends_with("redisctl failover") && model_.masters().empty();
        if (!is_emergency && !has("--override data") && !has("--accept-data-loss") && !has("--promote")) return nullptr;
        failover::SwitchOptions options;
        options.accept_data_loss = true;
        if (has("--override data")) options.overrides = {"data"};
        options.promote = value_of(hint, "--promote");
        options.from = value_of(hint, "--from");
        options.failed = value_of(hint, "--failed");
        return [this, options] { return run_change(session_.plan_failover(options)); };
    }

    // The first hint that has been tried least. Without a new one, the user waits and runs status.
    std::string paste_one_of(const std::string& hints) {
        for (const std::string_view line : split(hints, '\n')) {
            const std::string hint(line);
            const auto command = command_of(hint);
            if (command && tries_[hint]++ < rounds_) return attempt(hint, command);
            if (command) tries_[hint]--;
        }
        if (std::exchange(has_run_status_, true)) {
            model_.advance(time_to_wait);
            rounds_++;
            has_run_status_ = false;
        }
        return attempt("status", [this] { return session_.status(); });
    }

    void trace(const std::string& output) const {
        if (!client_.is_traced) return;
        for (const std::string_view line : split(output, '\n'))
            if (!line.empty()) fmt::print("  {}\n", line);
        fmt::print("{}", model_.describe());
    }

    Session& session_;
    SimulatedClient& client_;
    Model& model_;
    std::map<std::string, int> tries_;
    int rounds_ = 1;
    bool has_run_status_ = false;
    bool checks_data_ = false;
    std::string own_choice_;  // the node that the user has chosen without a recommendation
};

}  // namespace

void run_and_follow_hints(Session& session, SimulatedClient& client, const Proposed& first) {
    User(session, client).run(first);
}

void repair(Session& session, SimulatedClient& client, const std::string& keep) {
    User(session, client).repair(keep);
}

}  // namespace redisctl::simulation
