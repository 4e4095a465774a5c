#include "runner/data_replacement.h"

#include "backup_store/backup_save.h"
#include "base/sha256.h"
#include "changes/executor/conditions.h"
#include "changes/executor/data_safeguard.h"
#include "changes/executor/divergent_writes.h"
#include "changes/executor/live_instance_client.h"
#include "changes/plan/journal.h"

#include <fmt/core.h>

#include <algorithm>
#include <filesystem>
#include <utility>

namespace redisctl::changes {

namespace {

constexpr Millis replacement_check_timeout{3'000};

// Empty if the node's data may be replaced.
std::string replacement_risk(InstanceClient& client, const InstanceState& state, const std::string& node) {
    // Labels and Sentinels may still be catching up with a switch, so only the nodes' own roles count.
    const NodeState* master = state.only_master();
    if (master == nullptr) return "there is no single master that responds";
    if (master->name == node) return fmt::format("{} is the master", node);
    const NodeViews views = look_at_data(client, {node, master->name}, replacement_check_timeout);
    const Result<redis::NodeView>& own = views.at(node);
    const Result<redis::NodeView>& source = views.at(master->name);
    if (!source) return fmt::format("the master {} does not respond: {}", master->name, source.error().message);
    if (source->role != redis::Role::master) return fmt::format("{} is no longer the master", master->name);
    const bool restarted = source->run_id != master->view->run_id;
    // Deleting its pod is the usual repair for a replica that does not respond.
    if (!own) return restarted ? fmt::format("the master {} was restarted", master->name) : "";
    // A replica that already follows the master is overwritten by its next resync, with or without the deletion.
    const NodeState* seen = state.node(node);
    const bool follows_master = seen != nullptr && seen->master_node == master->name;
    return data_at_risk(node, *own, master->name, *source,
                        {.source_restarted = restarted, .source_may_be_behind = !follows_master});
}

// An unfinished file has another extension.
bool contains_rdb(const std::string& directory) {
    std::error_code failed;
    for (std::filesystem::directory_iterator entry(directory, failed), end; entry != end; entry.increment(failed))
        if (entry->path().extension() == ".rdb") return true;
    return false;
}

}  // namespace

Result<void> check_data_replacement(Context& context, const InstanceState& state, const std::string& node) {
    LiveInstanceClient client(context.loop(), context.fleet(), state, context.client());
    std::string cause = replacement_risk(client, state, node);
    if (cause.empty()) return {};
    return fail(Error{ErrorCode::conflict, fmt::format("the data of {} was not replaced", node), std::move(cause),
                      Hint("heal"), data_at_risk_reason});
}

Result<DivergentWrites> save_second_master(Context& context, const InstanceState& state, const std::string& node,
                                           const std::string& master, const std::string& directory, bool is_whole) {
    LiveInstanceClient client(context.loop(), context.fleet(), state, context.client());
    client.save_by([&](const fleet::Node& source, const std::string& into, const std::string& passphrase_file) {
        return save_all_of(context, state, source, into, passphrase_file);
    });
    Result<DivergentWrites> saved = save_divergent_writes(
        client, {.node = node, .versus = master, .file = directory + "/lost.resp", .all = is_whole});
    if (saved || saved.error().code == ErrorCode::interrupted) return saved;
    const Error& error = saved.error();
    return fail(Error{
        ErrorCode::conflict, fmt::format("{} remains a second master, because its data could not be saved", node),
        error.cause.empty() ? error.message : error.message + ": " + error.cause, Hint("heal"), data_at_risk_reason});
}

std::string returned_master_directory(const Environment& environment, const NodeState& node) {
    // The run ID comes from the server, so it is not safe in a path.
    return fmt::format("{}/returned-{}-{:.12}", journal_directory(environment), node.name,
                       sha256_of(node.view->run_id));
}

Error returned_master_warning(const DivergentWrites& saved) {
    return {
        ErrorCode::conflict,
        fmt::format("{} came back with data that {} may lack; it is saved in {}", saved.node, saved.versus, saved.file),
        "", "", "DATA_SAVED"};
}

Result<void> save_returned_master(Context& context, const InstanceState& state, const std::string& node,
                                  const std::string& master) {
    const std::string directory = returned_master_directory(context.environment(), *state.node(node));
    if (contains_rdb(directory)) return {};
    TRY_ASSIGN(const DivergentWrites saved, save_second_master(context, state, node, master, directory, false));
    if (!saved.file.empty()) context.messages().warn(returned_master_warning(saved));
    return {};
}

}  // namespace redisctl::changes
