// Which nodes the user named, by argument or --node; all when none.
#pragma once

#include "base/result.h"
#include "fleet/finder.h"

#include <set>
#include <string>
#include <vector>

namespace redisctl {

// There is no node of this name among the known ones: not_found, with their names and the nearest.
Error unknown_node(const std::string& name, const std::vector<std::string>& known);

class NodeNames {
  public:
    // A name may be NAMESPACE/POD. Errors: not_found for a name that no node has, with the names there are.
    static Result<NodeNames> among(const fleet::Found& found, const std::vector<std::string>& arguments,
                                   const std::vector<std::string>& flags = {});
    static NodeNames all(const fleet::Found& found);

    bool has(const fleet::Node& node) const { return has(node.ns, node.name); }
    bool has(const std::string& ns, const std::string& name) const;

    // The name to print: NAMESPACE/POD if several instances were found, because pod names repeat across namespaces.
    std::string label(const fleet::Node& node) const { return label(node.ns, node.name); }
    std::string label(const std::string& ns, const std::string& name) const;

  private:
    std::set<std::string> names_;
    bool is_qualified_ = false;
};

}  // namespace redisctl
