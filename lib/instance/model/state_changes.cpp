#include "model/state_changes.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <type_traits>

namespace redisctl::model {

namespace {

template <class One>
const One* named(const std::vector<One>& list, const std::string& name) {
    const auto found = std::ranges::find(list, name, &One::name);
    return found == list.end() ? nullptr : &*found;
}

std::string answer_of(const Error* error) {
    return error ? std::string(error->name()) : "yes";
}

std::string master_of(const NodeState& node) {
    if (!node.master_node.empty()) return node.master_node;
    if (node.view->master_host.empty()) return {};
    return reported_address(node.view->master_host, node.view->master_port);
}

std::string link_of(const NodeState& node) {
    if (!node.view->link_up) return {};
    return *node.view->link_up ? "up" : "down";
}

std::string word_of(const SentinelState& sentinel) {
    if (!sentinel.master) return {};
    const std::string name = sentinel.named_master();
    return sentinel.master->config_epoch ? fmt::format("{}, epoch {}", name, *sentinel.master->config_epoch) : name;
}

std::string flags_of(const SentinelState& sentinel) {
    std::vector<std::string> words;
    for (const char* flag : {"s_down", "o_down", "failover_in_progress"})
        if (sentinel.master && redis::has_flag(sentinel.master->flags, flag)) words.emplace_back(flag);
    if (sentinel.view->tilt == true) words.emplace_back("tilt");
    return fmt::format("{}", fmt::join(words, ","));
}

std::string masters_of(const InstanceState& state) {
    return fmt::format("{}", fmt::join(state.masters.claimed, ","));
}

class StateComparison {
  public:
    explicit StateComparison(const std::map<std::string, Error>& earlier_errors) : earlier_errors_(earlier_errors) {}

    std::vector<Change> run(const InstanceState& before, const InstanceState& now) {
        add("master", "", before.masters.agreed, now.masters.agreed);
        add("masters", "", masters_of(before), masters_of(now));
        add("health", "", std::string(health_name(before.health)), std::string(health_name(now.health)));
        each(before.nodes, now.nodes);
        each(before.sentinels, now.sentinels);
        each(before.routes, now.routes);
        return std::move(changes_);
    }

  private:
    std::string earlier_answer(const auto& process) const {
        const auto error = earlier_errors_.find(process.name);
        return answer_of(error == earlier_errors_.end() ? process.error() : &error->second);
    }

    void add(std::string_view kind, const std::string& subject, std::string from, std::string to) {
        if (from != to) changes_.push_back({kind, subject, std::move(from), std::move(to)});
    }

    template <class One>
    void each(const std::vector<One>& before, const std::vector<One>& now) {
        for (const One& one : before)
            if (named(now, one.name) == nullptr) add("node", one.name, "present", "absent");
        for (const One& one : now)
            if (const One* old = named(before, one.name)) {
                compare(*old, one);
            } else {
                add("node", one.name, "absent", "present");
                if constexpr (std::is_same_v<One, NodeState>)
                    if (one.view) add("role", one.name, "", std::string(redis::role_name(one.view->role)));
            }
    }

    void compare(const NodeState& before, const NodeState& now) {
        add("label", now.name, before.role_label, now.role_label);
        add("answers", now.name, earlier_answer(before), answer_of(now.error()));
        if (!before.view || !now.view) return;
        add("process", now.name, before.view->run_id, now.view->run_id);
        add("role", now.name, std::string(redis::role_name(before.view->role)),
            std::string(redis::role_name(now.view->role)));
        if (now.view->role != redis::Role::replica) return;
        add("follows", now.name, master_of(before), master_of(now));
        add("link", now.name, link_of(before), link_of(now));
    }

    void compare(const SentinelState& before, const SentinelState& now) {
        add("answers", now.name, earlier_answer(before), answer_of(now.error()));
        if (!before.view || !now.view) return;
        add("process", now.name, before.view->run_id, now.view->run_id);
        add("says", now.name, word_of(before), word_of(now));
        add("flags", now.name, flags_of(before), flags_of(now));
    }

    void compare(const ServiceState& before, const ServiceState& now) {
        add("endpoints", now.name, fmt::format("{}", fmt::join(before.ready, ",")),
            fmt::format("{}", fmt::join(now.ready, ",")));
    }

    const std::map<std::string, Error>& earlier_errors_;
    std::vector<Change> changes_;
};

}  // namespace

LastSeen with_memory(InstanceState now, const LastSeen& before) {
    std::map<std::string, Error> errors;
    const auto recall = [&](auto& list, const auto& old_list) {
        for (auto& one : list)
            if (const auto* old = named(old_list, one.name); old != nullptr && !one.view) {
                errors.emplace(one.name, one.view.error());
                one = *old;
            }
    };
    recall(now.nodes, before.state.nodes);
    recall(now.sentinels, before.state.sentinels);
    return {std::move(now), std::move(errors)};
}

std::vector<Change> changes_between(const LastSeen& before, const InstanceState& now) {
    return StateComparison(before.errors).run(before.state, now);
}

}  // namespace redisctl::model
