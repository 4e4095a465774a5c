#include "session/staging_keys.h"

#include "redis/info_fields.h"
#include "redis/node_view.h"

#include <vector>

namespace redisctl {

namespace {

constexpr uint64_t staging_key_names = 16;

}  // namespace

std::string staging_key(uint64_t connection) {
    return std::string(staging_key_prefix) + std::to_string(connection % staging_key_names);
}

Result<void> remove_staging_keys(Context& context, const fleet::Node& master) {
    const Deadline end = Deadline::after(Millis(5'000));
    const fleet::Call listing{&master, {{"INFO", "keyspace"}}};
    TRY_ASSIGN(const auto replies, context.fleet().exec({&listing, 1}, end).front().replies);
    redis::Request unlink{"UNLINK"};
    for (uint64_t i = 0; i < staging_key_names; i++) unlink.push_back(staging_key(i));
    fleet::Call removal{&master, {}, {}, true};
    for (const auto& [name, keys] : redis::keys_by_database(redis::parse_info(replies.front().text))) {
        removal.requests.push_back({"SELECT", name.substr(2)});
        removal.requests.push_back(unlink);
    }
    if (removal.requests.empty()) return {};
    const std::vector<fleet::Outcome> outcomes = context.fleet().exec({&removal, 1}, end);
    TRY(outcomes.front().replies);
    return {};
}

}  // namespace redisctl
