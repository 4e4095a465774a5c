#include "runner/instance_argument.h"

#include "base/hint.h"
#include "base/text.h"

#include <fmt/core.h>

#include <algorithm>
#include <string>

namespace redisctl::changes {

namespace {

// The node that a word could mean: by its name, its port, its host, or the first label of its host name.
const NodeState* node_called(const InstanceState& state, const std::string& word) {
    const auto node = std::ranges::find_if(state.nodes, [&](const NodeState& one) {
        if (one.name == word || std::to_string(one.address.port) == word) return true;
        return one.address.host == word || one.address.host.starts_with(word + ".");
    });
    return node == state.nodes.end() ? nullptr : &*node;
}

// On plain hosts any word is accepted as the instance's label, and a node may have a name that redisctl does not know:
// redis-2, db2.example.com, redis-b, replica.
bool reads_like_node_name(const std::string& word) {
    const bool has_number_or_domain = word.find_first_of("0123456789.") != std::string::npos;
    const bool has_letter_suffix = word.size() > 2 && word[word.size() - 2] == '-';
    const auto contains = [&](const char* role) { return word.find(role) != std::string::npos; };
    return has_number_or_domain || has_letter_suffix || contains("replica") || contains("slave");
}

bool is_known_instance_name(const Globals& globals, const InstanceState& state, const std::string& word) {
    const auto monitors_it = [&](const SentinelState& one) { return one.master && one.master->name == word; };
    return word == globals.change.confirm || word == globals.master_name ||
           std::ranges::any_of(state.sentinels, monitors_it);
}

Result<void> check_unmatched_argument(const Context& context, const InstanceState& state) {
    const InstanceArgument& argument = context.globals().instance_argument;
    // An address has selected the instance, whatever name the node has got since.
    const bool is_address = argument.name.find_first_of(":/") != std::string::npos;
    if (is_address || !reads_like_node_name(argument.name)) return {};
    if (is_known_instance_name(context.globals(), state, argument.name)) return {};
    return fail(ErrorCode::usage, fmt::format("the argument {} is ambiguous", printable(argument.name)),
                fmt::format("no node has this name; to choose the master, use {} with one of {}", argument.master_flag,
                            some_of(state.names())),
                "if it is the name of the instance: " + Hint::again());
}

}  // namespace

Result<void> check_instance_argument(const Context& context, const InstanceState& state, const Plan& plan) {
    const InstanceArgument& argument = context.globals().instance_argument;
    if (argument.master_flag.empty()) return {};
    const std::string& new_master = plan.to.empty() ? plan.master : plan.to;
    if (new_master.empty() || new_master == state.masters.agreed) return {};
    const NodeState* named = node_called(state, argument.name);
    if (named == nullptr) return check_unmatched_argument(context, state);
    // A switch away from the named node is unambiguous, and so is a repair that keeps it.
    const std::string& unambiguous = plan.from.empty() ? new_master : plan.from;
    if (named->name == unambiguous) return {};
    return fail(ErrorCode::usage, fmt::format("the argument {} is ambiguous", argument.name),
                "it selects the instance, not the new master",
                fmt::format("to make it the master: {}\nto leave the choice open: {}",
                            Hint::again(argument.master_flag, named->name), Hint::again()));
}

}  // namespace redisctl::changes
