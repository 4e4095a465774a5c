#include "changes/plan/selector_patch.h"

#include "base/text.h"

#include <fmt/core.h>

#include <map>
#include <string>

namespace redisctl::changes {

namespace {

std::string selector_value(const std::map<std::string, std::string>& selector) {
    return kube::json_object(kube::Labels(selector.begin(), selector.end()));
}

std::string target_port_value(const std::string& port) {
    return parse_int(port) ? port : kube::json_text(port);
}

}  // namespace

std::vector<kube::PatchOp> patch_operations(const PatchSelector& patch) {
    std::vector<kube::PatchOp> operations{{"test", "/spec/selector", selector_value(patch.from)},
                                          {"replace", "/spec/selector", selector_value(patch.to)}};
    const TargetPortChange& change = patch.target_port;
    if (!change.given()) return operations;
    const std::string path = fmt::format("/spec/ports/{}/", change.index);
    operations.push_back({"test", path + "port", std::to_string(change.port)});
    operations.push_back({"replace", path + "targetPort", target_port_value(change.to)});
    return operations;
}

}  // namespace redisctl::changes
