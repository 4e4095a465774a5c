// Runs a command in a pod, attached to redisctl's stdin, stdout and stderr until it exits. Input is sent per keystroke
// on a terminal, and as a byte stream otherwise.
#pragma once

#include "base/result.h"
#include "kube/pod_exec.h"
#include "net/loop.h"
#include "output/output.h"

namespace redisctl {

// Returns the command's exit code, or 0 if the output was closed. Errors: as PodExec::result(); interrupted, io.
Result<int> run_shell_session(net::Loop& loop, kube::Client& client, output::Output& output,
                              const kube::ExecQuestion& question);

}  // namespace redisctl
