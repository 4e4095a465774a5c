#include "changes/executor/data_safeguard.h"
#include "tests/support/world.h"

#include <doctest/doctest.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <set>
#include <string>

using namespace redisctl;
using namespace redisctl::changes;
using namespace redisctl::testing;

namespace {

redis::NodeView with_keys(redis::NodeView view, int64_t keys) {
    view.data.emplace();
    if (keys > 0) view.data->databases["db0"].keys = keys;
    return view;
}

redis::NodeView detached_replica(int64_t offset) {
    redis::NodeView view = with_keys(replica_view("node", "10.0.0.1", 6379), 10);
    view.link_up = false;
    view.applied_offset = offset;
    return view;
}

redis::NodeView unrelated_master(int64_t keys) {
    redis::NodeView view = with_keys(master_view("source"), keys);
    view.replid = history_b;
    return view;
}

bool is_withheld(const redis::NodeView& node, const redis::NodeView& source, const DataExpectation& expected = {}) {
    return !data_at_risk("node", node, "source", source, expected).empty();
}

// The source files in which `text` occurs.
std::set<std::string> files_with(const std::string& text) {
    const std::filesystem::path root = REDISCTL_SOURCES;
    std::set<std::string> files;
    for (const char* folder : {"lib", "commands"})
        for (const auto& entry : std::filesystem::recursive_directory_iterator(root / folder)) {
            if (entry.path().extension() != ".cpp") continue;
            std::ifstream file(entry.path());
            const std::string content{std::istreambuf_iterator<char>(file), {}};
            if (content.find(text) != std::string::npos) files.insert(entry.path().lexically_relative(root).string());
        }
    return files;
}

}  // namespace

TEST_CASE("A node whose data the source has may always follow it") {
    const DataExpectation suspicious{
        .source_restarted = true, .needs_common_history = true, .source_may_be_behind = true};
    CHECK(!is_withheld(detached_replica(990), with_keys(master_view("source"), 10), suspicious));
    CHECK(!is_withheld(with_keys(master_view("node"), 0), unrelated_master(10), suspicious));
}

TEST_CASE("A master with data of its own is demoted only as planned") {
    const redis::NodeView master = with_keys(master_view("node"), 10);
    CHECK(is_withheld(master, unrelated_master(10)));
    CHECK(!is_withheld(master, unrelated_master(10), {.demotion_is_planned = true}));
    CHECK(is_withheld(master, unrelated_master(10), {.source_restarted = true, .demotion_is_planned = true}));
}

TEST_CASE("A detached replica with data does not follow an empty source") {
    CHECK(is_withheld(detached_replica(990), unrelated_master(0)));
    CHECK(!is_withheld(detached_replica(990), unrelated_master(0), {.loss_is_accounted = true}));
}

TEST_CASE("A key count that could not be read is not taken for an empty node") {
    redis::NodeView node = detached_replica(990);
    node.data.reset();
    CHECK(is_withheld(node, unrelated_master(0)));
}

TEST_CASE("After a master's failure, a replica that is or may be ahead is saved first") {
    const redis::NodeView source = with_keys(master_view("source"), 10);
    CHECK(is_withheld(detached_replica(1'200), source, {.source_may_be_behind = true}));
    CHECK(!is_withheld(detached_replica(1'200), source, {.loss_is_accounted = true, .source_may_be_behind = true}));
    CHECK(is_withheld(detached_replica(0), unrelated_master(10),
                      {.needs_common_history = true, .source_may_be_behind = true}));
}

TEST_CASE("No feature replaces a node's data outside the safeguard") {
    CHECK(files_with("kube::delete_pod(") ==
          std::set<std::string>{
              "lib/engine/changes/executor/live_instance_client.cpp",
              "lib/engine/recovery/recovery_tasks.cpp",  // only stopped pods with a PVC
              "lib/features/drill/fault.cpp",            // the fault that the user has asked for
              "lib/features/guard/drain_watch.cpp",      // only a replica that is in sync
              "lib/features/rebuild/rebuild.cpp",        // sets the files aside first
              "lib/features/upgrade/rolling_update.cpp",
          });
    // Plans build the command with replicaof(), and the executor checks it.
    std::set<std::string> senders = files_with("{\"REPLICAOF\", ");
    std::erase_if(senders, [](const std::string& file) {
        return file.starts_with("lib/engine/changes/") || file.starts_with("lib/engine/promotion/") ||
               file.starts_with("lib/features/failover/") || file.starts_with("lib/features/heal/");
    });
    CHECK(senders == std::set<std::string>{
                         "lib/features/migrate/plans.cpp",
                         "lib/engine/observe/node_requests.cpp",  // only asks whether it is permitted
                         "lib/features/restore/load_aof.cpp",     // promotes its own temporary server
                     });
    CHECK(files_with("failover::attach_to_master(") ==
          std::set<std::string>{"lib/engine/attachment/attach.cpp", "lib/features/upgrade/rolling_update.cpp"});
    CHECK(files_with("changes::replicaof(redis::parking_host")
              .contains("lib/features/guard/detachment.cpp"));  // it only detaches
    CHECK(files_with("risk_of_attachment(").contains("lib/engine/attachment/attach.cpp"));
    CHECK(files_with("changes::data_at_risk(").contains("lib/engine/attachment/returning_nodes.cpp"));
    CHECK(files_with("changes::check_data_replacement(").contains("lib/features/upgrade/rolling_update.cpp"));
}
