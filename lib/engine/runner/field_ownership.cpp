#include "runner/field_ownership.h"

#include "base/file_patch.h"
#include "base/interrupt.h"
#include "fleet/grouping.h"
#include "kube/helm_fields.h"
#include "kube/json_fields.h"
#include "kube/rollout.h"
#include "model/hardening.h"
#include "model/home.h"
#include "model/isolation.h"
#include "model/routes.h"
#include "model/services.h"
#include "rules/initial_master.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

namespace redisctl::changes {

namespace {

constexpr Millis ownership_timeout{3'000};

bool must_own_selector(const InstanceState& state, const kube::Service& service) {
    if (model::requires_admission(service)) return true;
    // Helm leaves a hardened Service alone, and only ownership keeps the selector that a manifest lacks.
    const auto form = service.meta.annotations.find(model::prepared_annotation);
    if (form != service.meta.annotations.end()) return form->second != "helm";
    const std::string_view pinned = model::pinned_pod(service);
    const bool is_away = !pinned.empty() && pinned != model::initial_master_pod(state, state.system);
    return is_away || !fleet::original_selector(service).empty();
}

// Whether Helm would undo a failover, or start a rollout that `upgrade run` is holding back.
bool must_keep_fields(const InstanceState& state, const nlohmann::json& object) {
    const std::string kind = text_at(object, "kind");
    if (kind == "Service") {
        const Result<kube::Service> service = kube::parse_service(kube::dumped(object));
        return !service || must_own_selector(state, *service);
    }
    const auto is_patched = [](const nlohmann::json& file) {
        return file.is_string() && !added_line(file.get<std::string>()).empty();
    };
    if (kind == "ConfigMap") return std::ranges::any_of(kube::member(object, "data"), is_patched);
    const kube::Meta meta = kube::meta_of(object);
    return meta.annotations.contains(kube::upgrade_annotation) ||
           meta.annotations.contains(rules::held_back_annotation);
}

}  // namespace

std::vector<Error> give_up_helm_fields(kube::Client& client, const InstanceState& state) {
    const interrupt::Patience until_second_signal(2);
    const auto must_keep = [&](const nlohmann::json& object) { return must_keep_fields(state, object); };
    std::vector<Error> warnings;
    for (const auto& [path, access] : std::exchange(client.shared_with_helm, {})) {
        const Result<void> done =
            kube::give_up_fields(client, path, access, must_keep, Deadline::after(ownership_timeout));
        if (done || done.error().code == ErrorCode::not_found) continue;
        warnings.push_back({done.error().code,
                            fmt::format("redisctl still owns fields of {}/{}", access.resource, access.name),
                            done.error().message, "if Helm 4 reports a conflict with redisctl, add --force-conflicts",
                            "FIELDS_STILL_OWNED"});
    }
    return warnings;
}

}  // namespace redisctl::changes
