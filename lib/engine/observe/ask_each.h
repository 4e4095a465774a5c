// For commands that ask each node something of their own, without a state: find, and ask the wanted nodes.
#pragma once

#include "base/result.h"
#include "fleet/finder.h"
#include "observe/roles.h"
#include "session/context.h"

#include <string>
#include <vector>

namespace redisctl::observe {

struct AskedNode {
    const fleet::Instance* instance;
    const fleet::Node* node;
    Result<std::vector<redis::Value>> replies;
    Micros took{};
    std::string label = {};  // see NodeNames::label()
};

struct Asked {
    fleet::Found found;
    std::vector<AskedNode> nodes;  // by instance, Redis before Sentinels
};

// names: only these (all when empty); sentinels: whether Sentinels are asked too.
enum class Sentinels { asked, left_out };
Result<Asked> ask_each(Context& context, const std::vector<std::string>& names,
                       const std::vector<redis::Request>& requests, Sentinels sentinels);
// The same for instances that are already discovered.
Result<Asked> ask_each(Context& context, fleet::Found found, const std::vector<std::string>& names,
                       const std::vector<redis::Request>& requests, Sentinels sentinels);

}  // namespace redisctl::observe
