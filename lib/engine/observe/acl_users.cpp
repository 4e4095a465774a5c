#include "observe/acl_users.h"

#include "model/replication.h"
#include "observe/details.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <string_view>
#include <utility>
#include <vector>

namespace redisctl::observe {

namespace {

constexpr size_t acl_users_per_batch = 20;

const redis::Value* find_acl_field(const redis::Value& map, std::string_view name) {
    for (size_t i = 0; i + 1 < map.elements.size(); i += 2)
        if (map.elements[i].text == name) return &map.elements[i + 1];
    return nullptr;
}

// Redis 6 lists bare patterns where Redis 7 has one string of rules.
void add_acl_rules(const redis::Value* field, const std::string& prefix, std::vector<std::string>& rules) {
    if (field == nullptr) return;
    if (!field->text.empty()) rules.push_back(field->text);
    for (const redis::Value& item : field->elements) rules.push_back(prefix + item.text);
}

std::string acl_selector_text(const redis::Value& selector) {
    std::vector<std::string> rules;
    add_acl_rules(find_acl_field(selector, "keys"), "~", rules);
    if (const redis::Value* channels = find_acl_field(selector, "channels")) {
        std::vector<std::string> patterns;
        add_acl_rules(channels, "&", patterns);
        if (std::ranges::count(patterns, "&*") == 0) rules.emplace_back("resetchannels");
        rules.insert(rules.end(), patterns.begin(), patterns.end());
    }
    add_acl_rules(find_acl_field(selector, "commands"), "", rules);
    return fmt::format("{}", fmt::join(rules, " "));
}

bool has_slow_acl_list(const NodeState& node) {
    if (!node.view) return false;
    return model::at_least(node.view->version, "6.0") == true && model::at_least(node.view->version, "7.2") == false;
}

// One node's requests: ACL USERS, and then a batch of ACL GETUSER in each round trip.
class AclListReader {
  public:
    explicit AclListReader(const NodeState& node) : node_(&node) {}

    fleet::Call next_call() const {
        fleet::Call call{node_, {}};
        if (names_.empty()) call.requests.push_back({"ACL", "USERS"});
        const size_t end = std::min(names_.size(), read_ + acl_users_per_batch);
        for (size_t i = read_; i < end; i++) call.requests.push_back({"ACL", "GETUSER", names_[i].text});
        return call;
    }

    // True if there is more to ask.
    bool take(const Result<std::vector<redis::Value>>& replies, AclLists& lists) {
        if (!replies && replies.error().code == ErrorCode::timeout) lists.emplace(node_->name, fail(replies.error()));
        if (!replies || std::ranges::any_of(*replies, &redis::Value::is_error)) return false;
        if (names_.empty()) {
            names_ = replies->front().elements;
            return names_.size() > acl_users_per_batch;
        }
        for (const redis::Value& user : *replies) {
            const std::string& name = names_[read_++].text;
            if (user.is_nil()) continue;  // deleted meanwhile
            lines_.push_back({redis::Value::Type::string, acl_list_line(name, user), 0, {}});
        }
        if (read_ < names_.size()) return true;
        lists.emplace(node_->name, redis::Value{redis::Value::Type::array, {}, 0, std::move(lines_)});
        return false;
    }

  private:
    const NodeState* node_;
    std::vector<redis::Value> names_;
    std::vector<redis::Value> lines_;
    size_t read_ = 0;
};

}  // namespace

std::string acl_list_line(const std::string& name, const redis::Value& user) {
    std::vector<std::string> rules;
    add_acl_rules(find_acl_field(user, "flags"), "", rules);
    // Redis 6 repeats allkeys, allchannels and allcommands in the other fields.
    std::erase_if(rules, [](const std::string& flag) { return flag.starts_with("all"); });
    add_acl_rules(find_acl_field(user, "passwords"), "#", rules);
    rules.push_back(acl_selector_text(user));
    if (const redis::Value* selectors = find_acl_field(user, "selectors"))
        for (const redis::Value& selector : selectors->elements)
            rules.push_back(fmt::format("({})", acl_selector_text(selector)));
    return fmt::format("user {} {}", name, fmt::join(rules, " "));
}

Result<AclLists> read_long_acl_lists(fleet::Fleet& fleet, const InstanceState& state) {
    AclLists lists;
    std::vector<AclListReader> readers;
    for (const NodeState& node : state.nodes)
        if (has_slow_acl_list(node)) readers.emplace_back(node);
    while (!readers.empty()) {
        std::vector<fleet::Call> calls;
        calls.reserve(readers.size());
        for (const AclListReader& reader : readers) calls.push_back(reader.next_call());
        TRY_ASSIGN(const auto outcomes, fleet.exec_unless_interrupted(calls, Deadline::after(round_timeout)));
        std::vector<AclListReader> unfinished;
        for (size_t i = 0; i < readers.size(); i++)
            if (readers[i].take(outcomes[i].replies, lists)) unfinished.push_back(std::move(readers[i]));
        readers = std::move(unfinished);
    }
    return lists;
}

}  // namespace redisctl::observe
