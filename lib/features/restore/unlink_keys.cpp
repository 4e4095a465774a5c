#include "restore/unlink_keys.h"

#include "redis/codec.h"
#include "redis/info_fields.h"
#include "redis/reply_error.h"

#include <utility>
#include <vector>

namespace redisctl {

Result<void> unlink_keys(Context& context, const fleet::Node& master, const KeysToUnlink& keys, changes::TaskRun& run,
                         bool& has_sent) {
    const auto pipeline = context.pipeline(master, {Deadline::never(), Millis(60'000)});
    const auto ask = [&](const redis::Request& request) -> Result<redis::Value> {
        TRY(pipeline->put(redis::encode(request)));
        TRY_ASSIGN(std::vector<redis::Value> replies, pipeline->take(1));
        if (replies.front().is_error()) return fail(redis::reply_error(replies.front(), request.front()));
        return std::move(replies.front());
    };
    TRY_ASSIGN(const redis::Value info, ask({"INFO", "keyspace"}));
    TRY_ASSIGN(const redis::InfoFields keyspace, redis::read_info(info, "keyspace"));
    for (const auto& [name, count] : redis::keys_by_database(keyspace)) {
        const std::string number = name.substr(2);
        if (keys.database && number != std::to_string(*keys.database)) continue;
        TRY(ask({"SELECT", number}));
        for (std::string cursor; cursor != "0";) {
            TRY(run.lock().check());
            TRY_ASSIGN(redis::Value page, ask({"SCAN", cursor.empty() ? "0" : cursor, "COUNT", "1000"}));
            if (page.elements.size() != 2) return fail(ErrorCode::protocol, "invalid reply to SCAN");
            cursor = page.elements[0].text;
            redis::Request request{"UNLINK"};
            for (redis::Value& key : page.elements[1].elements)
                if (!keys.spared.contains(key.text)) request.push_back(std::move(key.text));
            if (request.size() == 1) continue;
            has_sent = true;
            run.mark_changed();
            TRY(ask(request));
        }
    }
    return {};
}

}  // namespace redisctl
