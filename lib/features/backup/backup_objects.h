// The Kubernetes objects of an instance as parts of a backup: one v1 List a kind, to be applied again.
#pragma once

#include "backup_store/backup_writer.h"
#include "base/result.h"
#include "observe/roles.h"
#include "redis/config_file.h"
#include "session/context.h"

namespace redisctl {

// Of the one instance that was looked at, in Kubernetes: workloads and the custom resources that own them, Services,
// claims, PodDisruptionBudgets, NetworkPolicies, and the ConfigMaps and Secrets that their pods take. One that
// is not there is left out, one that cannot be read is noted as missing. Errors: the first one's when none could be
// read; io; interrupted.
Result<void> add_objects(Context& context, const Observation& seen, redis::Passwords passwords,
                         backup::BackupWriter& into);

}  // namespace redisctl
