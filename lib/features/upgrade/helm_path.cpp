#include "upgrade/helm_path.h"

#include "model/hardening.h"
#include "rules/guard_findings.h"

namespace redisctl {

std::optional<std::string> helm_suffices_note(const InstanceState& state, const Result<model::GuardLease>& lease) {
    if (!model::is_hardened(state) || !lease || !rules::has_working_guard(*lease)) return std::nullopt;
    return "this command is for instances without a guard; this one is hardened and guarded, so change its chart's "
           "values instead, and deploy them as usual: one rollout, and no write is lost";
}

}  // namespace redisctl
