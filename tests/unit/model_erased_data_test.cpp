#include "model/erased_data.h"

#include <doctest/doctest.h>

using namespace redisctl;

namespace {

// The master has restarted empty, and the replica had received 9000 bytes.
bool is_loss_with(redis::InfoFields replica, redis::InfoFields master = {}) {
    master.insert({{"sync_partial_err", "1"}, {"master_repl_offset", "0"}});
    replica.insert({{"rdb_last_load_keys_loaded", "0"}, {"total_net_repl_input_bytes", "9000"}});
    return model::has_erased_replica(master, replica);
}

}  // namespace

TEST_CASE("Keys that came in an RDB, or were stored and not removed, are lost data") {
    CHECK(is_loss_with({}));
    CHECK(is_loss_with({{"cmdstat_lpush", "calls=200"}, {"cmdstat_rpop", "calls=150"}}));
}

TEST_CASE("Traffic that leaves no key is no lost data") {
    CHECK_FALSE(is_loss_with({{"cmdstat_ping", "calls=620"}}));
    CHECK_FALSE(is_loss_with({{"cmdstat_publish", "calls=1"}}));
    CHECK_FALSE(is_loss_with({{"cmdstat_lpush", "calls=200"}, {"cmdstat_rpop", "calls=200"}}));
    CHECK_FALSE(is_loss_with({{"cmdstat_set", "calls=200"}, {"cmdstat_flushall", "calls=1"}}));
}

TEST_CASE("Writes after the restart, and writes that the AOF has replayed, are no lost data") {
    const redis::InfoFields replica{{"cmdstat_set", "calls=9"}, {"cmdstat_del", "calls=1"}};
    CHECK_FALSE(is_loss_with(replica, {{"cmdstat_set", "calls=8"}}));
    CHECK_FALSE(is_loss_with(replica, {{"aof_current_size", "9000"}}));
    CHECK(is_loss_with(replica, {{"aof_current_size", "89"}}));
}
