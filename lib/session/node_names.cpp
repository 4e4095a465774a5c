#include "session/node_names.h"

#include "base/text.h"

#include <fmt/core.h>
#include <fmt/ranges.h>

namespace redisctl {

Error unknown_node(const std::string& name, const std::vector<std::string>& known) {
    return {ErrorCode::not_found,
            fmt::format("no node named {}", printable(name)),
            known.empty() ? "no Redis node was found" : fmt::format("available nodes: {}", fmt::join(known, ", ")),
            nearest(name, known).value_or(Hint("status")),
            {}};
}

Result<NodeNames> NodeNames::among(const fleet::Found& found, const std::vector<std::string>& arguments,
                                   const std::vector<std::string>& flags) {
    std::vector<std::string> known;
    for (const fleet::Instance& instance : found.inventory.instances) {
        for (const fleet::Node& node : instance.nodes) known.push_back(node.name);
        for (const fleet::Node& node : instance.sentinels) known.push_back(node.name);
    }
    NodeNames names;
    for (const std::vector<std::string>* list : {&arguments, &flags}) {
        for (const std::string& name : *list) {
            if (std::find(known.begin(), known.end(), name) == known.end()) return fail(unknown_node(name, known));
            names.names_.insert(name);
        }
    }
    return names;
}

}  // namespace redisctl
