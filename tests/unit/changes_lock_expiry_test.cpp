#include "base/text.h"
#include "changes/lock/host_lock.h"
#include "changes/lock/lease_lock.h"

#include <doctest/doctest.h>

using namespace redisctl;
using namespace redisctl::changes;

TEST_CASE("A lock connection counts until it has been idle for the lock's lifetime") {
    redis::ConnectedClient client;
    client.name = "redisctl:lock:jane@laptop/7/0123456789ab";
    client.idle_seconds = 29;
    CHECK(lock_holder_of(client) == "jane@laptop/7/0123456789ab");
    client.idle_seconds = 30;
    CHECK_FALSE(lock_holder_of(client));
    client.idle_seconds = 0;
    client.name = "redisctl:0123456789ab";
    CHECK_FALSE(lock_holder_of(client));
}

TEST_CASE("A Lease is watched if its time is old, in the future or unreadable") {
    kube::Lease lease;
    lease.duration_seconds = 30;
    for (const char* renewed : {"2001-01-01T00:00:00.000000Z", "2101-01-01T00:00:00.000000Z", ""}) {
        lease.renewed = renewed;
        CHECK(LeaseLock::may_have_expired(lease));
    }
    lease.renewed = rfc3339_micros_now();
    CHECK_FALSE(LeaseLock::may_have_expired(lease));
}

TEST_CASE("A holder that was seen to renew its Lease is alive, whatever the clocks say") {
    kube::Lease lease;
    lease.meta.name = "renewed-with-a-wrong-clock";
    lease.holder = "guard";
    lease.duration_seconds = 30;
    lease.renewed = "2001-01-01T00:00:00.000000Z";
    CHECK(LeaseLock::live_holder(lease).empty());
    lease.renewed = "2001-01-01T00:00:02.000000Z";
    CHECK(LeaseLock::live_holder(lease) == "guard");
}
