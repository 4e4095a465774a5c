// The checks and plans that change a password without refusing any client. Every node first gets a second password;
// then replicas, Sentinels and the Secret switch to it; the old password is removed last. Pure.
#pragma once

#include "changes/plan/check.h"
#include "changes/plan/plan.h"
#include "fleet/node.h"
#include "health/facts.h"

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

namespace redisctl::password {

using namespace failover;

// The passwords of the default user, as one node reports them.
struct NodePasswords {
    Result<size_t> count;  // 0: none needed. Errors: no ACL (before 6.0; Sentinels before 6.2), no permission
    std::string acl_file;
    bool differs = false;                     // it refuses the password that the others accept
    bool master_auth_is_own = false;          // masterauth is the password that redisctl logs in with
    std::vector<std::string> clients_before;  // connected before the second password was added, with their age
};
struct SentinelPasswords {
    Result<size_t> count;
    bool shared = false;       // the same key of the same Secret as the servers'
    bool sends_other = false;  // sentinel-pass is set, with which it logs in to the other Sentinels
};

struct PasswordFacts {
    Facts facts;
    std::vector<NodePasswords> nodes;          // in the order of facts.nodes
    std::vector<SentinelPasswords> sentinels;  // in the order of facts.picture.sentinels
    std::optional<fleet::SecretRef> secret;    // where the pods and redisctl read the password, if anywhere
    std::string since;                         // when the second password was added; empty: unknown
    // Pods older than the new password that read the Secret only at startup, or whose mounted copy may still be stale.
    std::vector<std::string> pods_to_restart;
};

struct RotateRequest {
    std::string file;  // holds the new password, "-" for stdin; empty: generate one
    bool file_exists = false;
    bool sentinels = false;  // also change the Sentinels' own password
};

// The Secret keys that hold the new password and the time of the rotation until the old password is removed.
std::string kept_key(const std::string& key);
std::string since_key(const std::string& key);

// The checks of every password change. Sync has no others.
std::vector<Check> common_checks(const PasswordFacts& state);

std::vector<Check> rotate_checks(const PasswordFacts& state, const RotateRequest& request);
Plan plan_rotate(const PasswordFacts& state, const RotateRequest& request);

// Errors: usage, for a check that cannot be overridden.
Result<std::vector<Check>> finish_checks(const PasswordFacts& state, const std::vector<std::string>& overrides);
Plan plan_finish(const PasswordFacts& state);

// Sync adds the common password to the nodes that refuse it, and corrects every masterauth that differs.
bool needs_password_sync(const PasswordFacts& state);
Plan plan_password_sync(const PasswordFacts& state);

}  // namespace redisctl::password
