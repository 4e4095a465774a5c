// `redisctl evacuate` for one instance as a child process. A change blocks its thread, so this is how several run at
// once, and how the guard keeps polling during one.
#pragma once

#include "base/fd.h"
#include "base/json_values.h"
#include "base/result.h"
#include "base/secret.h"
#include "drain/evacuate.h"
#include "fleet/node.h"
#include "session/context.h"

#include <sys/types.h>

#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace redisctl::drain {

struct EvacuationReport {
    std::vector<Json> documents;  // as printed with --json
    std::optional<Error> unsafe;  // why the drain is not safe
    std::vector<Error> warnings;
    bool changed = false;
    std::string from, to;  // the old and the new master, if it was moved or would be
};

class EvacuationProcess {
  public:
    // Runs with the context's target flags and --dry-run, and without prompts. Errors: io.
    static Result<std::unique_ptr<EvacuationProcess>> start(const Context& context,
                                                            const fleet::InstanceResources& instance,
                                                            const EvacuateOptions& options);
    // Runs `switchover` instead, for a master that is lost anyway. Its replica may be on the same Kubernetes node.
    static Result<std::unique_ptr<EvacuationProcess>> start_hand_over(const Context& context,
                                                                      const fleet::InstanceResources& instance,
                                                                      const std::string& master,
                                                                      const std::vector<std::string>& avoid,
                                                                      std::vector<std::string> overrides);

    EvacuationProcess(pid_t process, Fd output, Fd errors);

    // nullopt while the process runs. Must not be called again after it has returned the report.
    std::optional<EvacuationReport> poll();
    // The process is in a group of its own, so signals from the terminal do not reach it.
    void send(int signal) const;
    // Sends SIGKILL and reaps the process, so poll() must not be called afterwards. Its operation stays unfinished.
    void kill() const;

  private:
    pid_t process_;
    Fd output_, errors_;
};

// Makes stdin hold the password of --password-stdin again, for another context. Does nothing for an empty one.
// Errors: io.
Result<void> restore_stdin(const Secret& password);

}  // namespace redisctl::drain
