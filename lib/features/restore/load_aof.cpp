#include "restore/load_aof.h"

#include "base/text.h"
#include "redis/info_fields.h"
#include "redis/reply_error.h"
#include "restore/loading.h"
#include "restore/local_server.h"
#include "runner/wait.h"

#include <fmt/core.h>

namespace redisctl {

namespace {

constexpr int ports_tried = 5;

Result<redis::InfoFields> local_server_info(Context& ours, const fleet::Node& node, const std::string& section) {
    const fleet::Call call{&node, {{"INFO", section}}};
    TRY_ASSIGN(const std::vector<redis::Value> replies, std::move(ours.ask({&call, 1}).front().replies));
    return redis::read_info(replies.front(), section);
}

// A paused master expires nothing. Redis 6.0 cannot pause only the writes, but allows DEBUG.
Result<void> promote_local_server(Context& ours, const fleet::Node& node, const AofLoading& how) {
    fleet::Call call{&node, {}};
    if (how.keeps_expired_keys)
        call.requests = {{"DEBUG", "SET-ACTIVE-EXPIRE", "0"}, {"CLIENT", "PAUSE", "86400000", "WRITE"}};
    call.requests.push_back({"REPLICAOF", "NO", "ONE"});
    TRY_ASSIGN(const auto replies, ours.fleet().exec({&call, 1}, Deadline::after(Millis(10'000))).front().replies);
    if (replies.back().is_error()) return fail(redis::reply_error(replies.back(), "REPLICAOF"));
    return {};
}

Result<void> wait_for_local_server(Context& ours, const fleet::Node& node, LocalServer& server, const AofLoading& how) {
    auto watch = changes::SyncWatch::with_timeout(how.load_wait, idle_load_timeout);
    const changes::WaitOptions wait{how.program.full_name() + " did not load the AOF", idle_load_timeout,
                                    "NOT_LOADED_IN_TIME", Hint::again("--load-wait", "DURATION"), &watch};
    Result<void> loaded = changes::wait_until(ours, wait, [&]() -> Result<std::string> {
        return server.ended() ? fail(server.why_it_ended()) : still_loading(ours.fleet(), node, watch);
    });
    if (!loaded && loaded.error().code == ErrorCode::timeout) loaded.error().code = ErrorCode::refused;
    TRY(loaded);
    TRY_ASSIGN(const redis::InfoFields info, local_server_info(ours, node, "server"));
    if (redis::count_of(info, "process_id") == server.process()) return promote_local_server(ours, node, how);
    return fail(Error{ErrorCode::refused,
                      fmt::format("{} started the server as a separate process", printable(how.program.path)),
                      "redisctl would not be able to stop that process",
                      "a start script must end with: exec redis-server \"$@\"", "OTHER_PROCESS"});
}

}  // namespace

Result<void> with_loaded_server(Context& context, const AofLoading& loading,
                                const std::function<Result<void>(Context&, const fleet::Node&)>& use) {
    for (int tried = 1;; tried++) {
        LocalServer server(loading.program, loading.folder);
        TRY(server.start(loading.truncated));
        Globals globals;
        globals.hosts = {{"127.0.0.1", server.port()}};
        globals.redis.file = server.password_file();
        Context ours(loading.program.product, globals, context);
        ours.begin_operation("restore-aof");
        TRY_ASSIGN(const fleet::Found found, ours.find());
        const fleet::Node& node = found.inventory.instances.front().nodes.front();
        Result<void> used =
            wait_for_local_server(ours, node, server, loading).and_then([&] { return use(ours, node); });
        context.messages().progress({});
        if (used || !server.ended() || used.error().code == ErrorCode::interrupted) return used;
        // The server's log explains more than the broken connection.
        if (tried == ports_tried || !server.found_port_taken()) return fail(server.why_it_ended());
    }
}

Result<backup::Named> load_aof(Context& context, const backup::AofSet& set, const AofLoading& loading) {
    backup::Named loaded;
    TRY(with_loaded_server(context, loading, [&](Context& ours, const fleet::Node& node) -> Result<void> {
        backup::Manifest manifest;
        manifest.file = "loaded.rdb";
        TRY_ASSIGN(loaded, fetch_loaded(ours, ours.fleet(), node, loading.folder, std::move(manifest)));
        return {};
    }));
    loaded.passphrase = set.source.passphrase;
    if (!set.manifest) {
        loaded.manifest.reset();
        return loaded;
    }
    const backup::Manifest& of_set = *set.manifest;
    backup::Manifest& manifest = *loaded.manifest;
    manifest.id = of_set.id;
    manifest.context = of_set.context;
    manifest.ns = of_set.ns;
    manifest.instance = of_set.instance;
    manifest.identity = of_set.identity;
    manifest.time = of_set.aof ? of_set.aof->time : of_set.time;
    return loaded;
}

}  // namespace redisctl
