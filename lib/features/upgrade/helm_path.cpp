#include "upgrade/helm_path.h"

#include "model/hardening.h"
#include "observe/guard_presence.h"
#include "rules/guard_findings.h"

namespace redisctl {

std::optional<std::string> helm_suffices_note(Context& context, const InstanceState& state) {
    if (!model::is_hardened(state)) return std::nullopt;
    const Result<model::GuardLease> lease = observe::read_guard_lease(*context.client(), state);
    if (!lease || !rules::has_working_guard(*lease)) return std::nullopt;
    return "this command is for instances without a guard; this one is hardened and guarded, so change its chart's "
           "values instead, and deploy them as usual: one rollout, and no write is lost";
}

}  // namespace redisctl
