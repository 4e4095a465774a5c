#include "changes/executor/script_patch.h"

#include "base/file_patch.h"
#include "base/json_values.h"
#include "kube/changes.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <string>
#include <vector>

namespace redisctl::changes {

Result<void> patch_scripts(InstanceClient& client, const PatchScripts& patch) {
    TRY_ASSIGN(const kube::ConfigMapTexts texts, client.config_map(patch.config_map));
    std::vector<kube::PatchOp> ops;
    for (const std::string& name : patch.files) {
        const auto file = texts.find(name);
        if (file == texts.end())
            return fail(ErrorCode::conflict, fmt::format("ConfigMap {} no longer has {}", patch.config_map, name), {},
                        Hint("status"));
        const std::string path = kube::json_pointer({"data", name});
        ops.push_back({"test", path, kube::json_text(file->second)});
        ops.push_back({"replace", path, kube::json_text(with_added_line(name, file->second, patch.line))});
    }
    TRY(client.patch_config_map(patch.config_map, ops));

    nlohmann::ordered_json annotation;
    annotation["metadata"]["annotations"][patch.annotation] = text_or_null(patch.value);
    for (const std::string& pod : patch.pods) {
        Result<void> annotated = client.merge_patch({"", "v1", "pods", patch.ns, pod, annotation.dump(), ""});
        // A new pod mounts the new files anyway.
        if (!annotated && annotated.error().code != ErrorCode::not_found) return annotated;
    }
    return client.pause(Millis(patch.settle_ms));
}

Result<Holds> holds(InstanceClient& client, const ScriptsHave& condition) {
    TRY_ASSIGN(const kube::ConfigMapTexts texts, client.config_map(condition.config_map));
    for (const std::string& name : condition.files) {
        const auto file = texts.find(name);
        const std::string line = file == texts.end() ? "" : added_line(file->second);
        if (line != condition.line)
            return Holds::no(fmt::format("{} in ConfigMap {} is {}", name, condition.config_map,
                                         line.empty() ? "not patched" : "patched with " + line));
    }
    return Holds::yes();
}

}  // namespace redisctl::changes
