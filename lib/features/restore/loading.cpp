#include "restore/loading.h"

#include "backup_store/backup_receive.h"
#include "backup_store/backup_save.h"
#include "base/text.h"
#include "redis/info_fields.h"
#include "storage/file.h"

#include <utility>

namespace redisctl {

Result<std::string> still_loading(fleet::Fleet& fleet, const fleet::Node& node, changes::SyncWatch& watch) {
    const fleet::Call call{&node, {{"INFO", "persistence"}}};
    const auto replies = std::move(fleet.exec({&call, 1}, Deadline::after(Millis(3'000))).front().replies);
    const auto info = replies ? redis::read_info(replies->front(), "persistence") : fail(replies.error());
    if (!info && info.error().code == ErrorCode::interrupted) return fail(info.error());
    if (!info) return printable(info.error().message);
    if (redis::flag_of(*info, "loading") == false) return {};
    watch.record("the temporary server", changes::read_sync_progress(*info, {}));
    return "it is not ready";
}

Result<backup::Named> fetch_loaded(Context& context, fleet::Fleet& fleet, const fleet::Node& node,
                                   const std::string& folder, backup::Manifest manifest) {
    const fleet::Call call{&node, redis::node_view_requests()};
    NodeState state;
    state.name = node.name;
    TRY_ASSIGN(
        state.view,
        fleet.exec({&call, 1}, Deadline::after(Millis(10'000))).front().replies.and_then(redis::parse_node_view));
    TRY_ASSIGN(auto upload, storage::local_storage()->create(folder, manifest.file));
    storage::FileWriter file(std::move(upload));
    fleet::Snapshot stream = fleet.snapshot(node, SaveSettings{}.waiting);
    TRY(receive_rdb(context, {&node, &state, "the temporary server"}, stream, fleet::SnapshotOf::rdb, file, manifest));
    TRY(file.commit());
    return backup::Named{.path = storage::join(folder, manifest.file), .manifest = manifest, .is_private = true};
}

}  // namespace redisctl
