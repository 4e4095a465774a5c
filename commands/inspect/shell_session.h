// A command in a pod on our own stdin, stdout and stderr, until it ends: on a terminal key by key, else byte by byte.
#pragma once

#include "base/result.h"
#include "kube/pod_exec.h"
#include "net/loop.h"
#include "output/output.h"

namespace redisctl {

// The command's exit code; 0 when nobody reads its output any more. Errors: as PodExec::result(); interrupted, io.
Result<int> run_shell_session(net::Loop& loop, kube::Client& client, output::Output& output,
                              const kube::ExecQuestion& question);

}  // namespace redisctl
