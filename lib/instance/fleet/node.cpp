#include "fleet/node.h"

#include <algorithm>

namespace redisctl::fleet {

bool Instance::has_process(const std::string& process) const {
    const auto is_named = [&](const Node& node) {
        return node.name == process || (!node.ns.empty() && node.ns + "/" + node.name == process);
    };
    return std::ranges::any_of(nodes, is_named) || std::ranges::any_of(sentinels, is_named);
}

}  // namespace redisctl::fleet
