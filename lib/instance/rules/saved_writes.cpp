#include "rules/saved_writes.h"

#include "base/text.h"

#include <fmt/core.h>

#include <string>
#include <vector>

namespace redisctl::rules {

void find_saved_writes(Findings& out, const InstanceState& state) {
    std::vector<std::string> services;
    std::string newest;
    for (const kube::Service& service : state.services) {
        const auto annotation = service.meta.annotations.find(saved_writes_annotation);
        if (annotation == service.meta.annotations.end()) continue;
        services.push_back(service.meta.name);
        newest = annotation->second;
    }
    if (services.empty()) return;

    const std::string dismiss = out.kubectl("annotate service", services, std::string(saved_writes_annotation) + "-");
    out.add(Severity::info, "WRITES_SAVED", "",
            fmt::format("the guard has saved data that the master may lack, most recently {}", printable(newest)),
            "when you have reviewed the files: " + dismiss);
}

}  // namespace redisctl::rules
