// A password is changed without a moment at which a client is refused: a second one beside the first everywhere, then
// whoever logs in by itself (replicas, Sentinels, pods at their next start), and the first one is removed last. Pure.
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

// How the user default logs in at one node, by its own word.
struct NodePasswords {
    Result<size_t> count;  // 0: it needs none. Errors: no ACL (before 6.0; Sentinels before 6.2), no permission
    std::string acl_file;
    bool differs = false;                     // it refuses the password that the others accept
    bool master_auth_is_own = false;          // masterauth is the password that we log in with
    std::vector<std::string> clients_before;  // connected before the second password was there, with their age
};
struct SentinelPasswords {
    Result<size_t> count;
    bool shared = false;       // the same key of the same Secret as the servers'
    bool sends_other = false;  // sentinel-pass is set: what it logs in with at the other Sentinels
};

struct PasswordFacts {
    Facts facts;
    std::vector<NodePasswords> nodes;          // in the order of facts.nodes
    std::vector<SentinelPasswords> sentinels;  // in the order of facts.picture.sentinels
    std::optional<fleet::SecretRef> secret;    // where the pods and redisctl read it; nullopt: in none
    std::string since;                         // when the second one came; empty: not known
    // Pods that read the Secret only at their start, and started before; and those that have it as a file by now.
    std::vector<std::string> pods_to_restart;
};

struct PasswordWish {
    std::string file;  // the new one is there, "-" for stdin; empty: it is made
    bool file_exists = false;
    bool sentinels = false;  // also the password that the Sentinels ask for
    std::vector<std::string> overrides;
};

// The key of the Secret beside `key` where the new password is kept until the old one is gone.
std::string kept_key(const std::string& key);
std::string since_key(const std::string& key);

// Errors of the checks: usage, for an override that is none.
Result<std::vector<Check>> rotate_checks(const PasswordFacts& known, const PasswordWish& wish);
Plan plan_rotate(const PasswordFacts& known, const PasswordWish& wish);

Result<std::vector<Check>> finish_checks(const PasswordFacts& known, const PasswordWish& wish);
Plan plan_finish(const PasswordFacts& known);

// Nodes that refuse the others' password accept it too, and those log in with it that would use another one.
bool needs_password_sync(const PasswordFacts& known);
Result<std::vector<Check>> sync_checks(const PasswordFacts& known);
Plan plan_password_sync(const PasswordFacts& known);

}  // namespace redisctl::password
