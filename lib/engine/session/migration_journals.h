// What this machine's journals say about migrations, for `migrate` and for the findings of every other command.
#pragma once

#include "base/environment.h"
#include "base/hint.h"
#include "changes/plan/journal.h"
#include "fleet/known_hosts.h"
#include "fleet/other_system.h"

#include <vector>

namespace redisctl::migrate {

inline constexpr const char *start_command = "migrate start", *switch_command = "migrate switch",
                            *back_command = "migrate back", *finish_command = "migrate finish",
                            *cancel_command = "migrate cancel";

// The changes of all migrations that were not undone, newest first.
std::vector<changes::Recorded> recorded_migrations(const Environment& environment);

// If `hosts` is an old node of an ongoing migration, or has nodes of both instances of a recorded one, tells `known`
// which addresses are the new one's. `resume` and the hints of a migration name both instances with --host.
void recall_instances(const std::vector<net::HostPort>& hosts, const Environment& environment,
                      fleet::KnownHosts& known);

// "--to-namespace new --to-instance valkey"; empty for hosts.
Hint::Words flags_of(const fleet::OtherSystem& system);

}  // namespace redisctl::migrate
