// The Kubernetes Event by which colleagues see a change. It is attached to the master's pod, and its annotations hold
// what `history` lists. The API server forgets Events after an hour by default.
#pragma once

#include "base/result.h"
#include "base/time.h"
#include "changes/plan/journal.h"
#include "kube/client.h"
#include "kube/request.h"
#include "runner/documents.h"
#include "session/context.h"

#include <memory>
#include <string>
#include <vector>

namespace redisctl::changes {

// Sends the Event while the change releases its lock and closes its journal. Every failure is ignored.
class ChangeEvent {
  public:
    // Sends nothing on plain hosts, or for a result that changed nothing. `user` is the Kubernetes user, if known.
    ChangeEvent(Context& context, const InstanceState& state, const OperationResult& result,
                const std::string& user = {});
    // A warning about a pod, which `history` does not list.
    ChangeEvent(Context& context, const fleet::Node& node, const std::string& reason, const std::string& message);
    ChangeEvent(const ChangeEvent&) = delete;
    ChangeEvent& operator=(const ChangeEvent&) = delete;
    // Waits half a second at most.
    ~ChangeEvent();

  private:
    Context& context_;
    const Deadline deadline_ = Deadline::after(Millis(500));
    std::unique_ptr<kube::Request> request_;
};

struct PublishedChange {
    Recorded recorded;      // without a path and without steps
    std::string by;         // "user@host"
    std::string user = {};  // in Kubernetes; empty if unknown
};

// The last Event of each operation. `ns` empty: all namespaces. Errors: those of the API.
Result<std::vector<PublishedChange>> read_published_changes(kube::Client& client, const std::string& ns,
                                                            Deadline deadline);

}  // namespace redisctl::changes
