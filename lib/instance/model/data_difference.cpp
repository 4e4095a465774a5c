#include "model/data_difference.h"

#include "base/text.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdlib>

namespace redisctl::model {

std::optional<KeyDifference> compare_keys(const redis::DataSummary& master, const redis::DataSummary& replica) {
    if (master.history != replica.history) return std::nullopt;
    constexpr int64_t shortest_key_bytes = 7;  // "$1\r\nk\r\n", as one more argument of DEL
    constexpr size_t databases_shown = 3;
    const int64_t in_flight = std::abs(master.offset - replica.offset) / shortest_key_bytes;
    auto databases = master.databases;
    for (const auto& [name, ignored] : replica.databases) databases.try_emplace(name);

    KeyDifference difference{{}, false, master.offset == replica.offset};
    std::vector<std::string> texts;
    for (const auto& [name, expected] : databases) {
        const auto found = replica.databases.find(name);
        const auto actual = found == replica.databases.end() ? redis::DataSummary::Database{} : found->second;
        const int64_t missing = expected.keys - actual.keys;
        const int64_t missing_without_expiry = missing - (expected.with_expiry - actual.with_expiry);
        // Versions differ in when they drop a key that has already expired.
        const int64_t expiring = std::max(expected.with_expiry, actual.with_expiry) / 100;
        if (std::abs(missing) <= in_flight ||
            (std::abs(missing) <= in_flight + expiring && std::abs(missing_without_expiry) <= in_flight))
            continue;
        difference.lacks_keys = difference.lacks_keys || missing > 0;
        if (texts.size() < databases_shown)
            texts.push_back(
                fmt::format("{} has {}, but the master has {}", name, counted(actual.keys, "key"), expected.keys));
    }
    if (texts.empty()) return std::nullopt;
    difference.text = fmt::format("{}", fmt::join(texts, "; "));
    return difference;
}

const NodeState* linked_master(const InstanceState& state, const NodeState& replica) {
    const auto has_data = [](const NodeState& node) {
        return node.view && node.view->data && node.view->loading != true;
    };
    if (!has_data(replica) || replica.view->link_up != true) return nullptr;
    const NodeState* master = state.node(replica.master_node);
    return master != nullptr && has_data(*master) ? master : nullptr;
}

std::string replication_errors(const redis::DataSummary& replica) {
    if (replica.failed_commands == 0) return {};
    return fmt::format("it failed to apply {} from its master (unexpected_error_replies)",
                       counted(replica.failed_commands, "command"));
}

std::string doubt_about_data(const InstanceState& state, const NodeState& replica) {
    const NodeState* master = linked_master(state, replica);
    if (master == nullptr) return {};
    const std::optional<KeyDifference> keys = compare_keys(*master->view->data, *replica.view->data);
    return keys ? keys->text : replication_errors(*replica.view->data);
}

}  // namespace redisctl::model
