// Going through a node's keys by SCAN, a page a round trip, without stopping it: KEYS would.
#pragma once

#include "base/result.h"
#include "observe/roles.h"
#include "output/document.h"
#include "redis/codec.h"
#include "redis/value.h"
#include "report/answer.h"
#include "session/context.h"
#include "session/node_names.h"

#include <nlohmann/json_fwd.hpp>

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace redisctl {

struct KeyScan {
    int64_t database = 0;
    std::string pattern, type;    // empty: all; a type needs Redis ≥ 6.0
    int64_t most_per_second = 0;  // keys looked at; 0: as fast as they come
    // Optional: appends the requests about one key. They share the round trip of the next SCAN.
    std::function<void(const std::string& key, std::vector<redis::Request>& requests)> ask_about = {};
    std::function<Result<void>(const std::vector<std::string>& keys, const std::vector<redis::Value>& replies)>
        take_replies = {};
};

// What became of one instance's scan.
struct Scanned {
    const InstanceState& state;
    const fleet::Node* node = nullptr;  // nullptr: there was none to scan
    redis::Role role = redis::Role::unknown;
    bool all = false;  // it came to the end
    std::optional<Error> error;
    std::string node_name() const { return node == nullptr ? std::string() : node->name; }
};

// Takes the keys of each step; a key may come twice, as SCAN says. False: enough.
using TakeKeys = std::function<Result<bool>(const Scanned& so_far, std::vector<std::string> keys)>;

// Goes through one of the wanted nodes of an instance: a linked replica rather than the master. Errors, in the result:
// unreachable, the node's own, those of `take`, interrupted. A step may take what --timeout leaves, and 2 s at least.
Scanned scan_instance(Context& context, const Observation& seen, size_t instance, const NodeNames& wanted,
                      const KeyScan& scan, const TakeKeys& take);

// {"instance", "namespace", "node", "role", "database", …what was found…, "all", "error"}
nlohmann::ordered_json scan_item(const Scanned& scanned, int64_t database, const nlohmann::ordered_json& found);
// Counts the node, and adds its item and its error.
void add_item(output::Document& document, Answered& answered, const Scanned& scanned, int64_t database,
              const nlohmann::ordered_json& found);

// The note for a scan without a match. A pattern such as shop/redis may have been meant as the instance.
std::string no_match_text(const Context& context, const std::string& pattern);

}  // namespace redisctl
