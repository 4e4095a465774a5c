// A server in the cluster that loads a copy of a volume for us alone, and is gone afterwards: a pod, its volume and its
// Secret of one name (restore/pod_spec.h). It listens on loopback, where a port-forward leads to, with a password that
// nobody else knows; the pod ends by itself, whatever becomes of us. No selector of the instance knows it, no Sentinel
// hears of it, and it follows nobody.
#pragma once

#include "backup_store/find.h"
#include "backup_store/snapshot_note.h"
#include "base/result.h"
#include "base/time.h"
#include "fleet/fleet.h"
#include "fleet/keyring.h"
#include "kube/resource.h"
#include "restore/pod_spec.h"
#include "session/context.h"

#include <optional>
#include <string>
#include <vector>

namespace redisctl {

// The program that loads the snapshot: "redis-server" or "valkey-server".
std::string program_of(const SnapshotNote& note);

class TemporaryServer {
  public:
    // Creates nothing yet. `wanted` names the namespace, operation, snapshot, volume and container; the rest comes from
    // `note`. `model` is the pod whose spec is copied.
    TemporaryServer(Context& context, kube::TemporaryServer wanted, std::string model, const SnapshotNote& note);
    ~TemporaryServer() { remove(); }
    TemporaryServer(const TemporaryServer&) = delete;
    TemporaryServer& operator=(const TemporaryServer&) = delete;

    // Made, and all its data loaded. Errors: those of the API; refused (NOT_LOADED: the server ended, with what it said
    // last); timeout (NOT_STARTED, NOT_LOADED_IN_TIME, with why), interrupted. What was made is there until remove().
    Result<void> start(std::optional<Millis> timeout);

    // After start(): writes its data to `folder` as an RDB with a manifest. Errors: those of receive_rdb().
    Result<backup::Named> fetch(const InstanceState& state, const std::string& folder);

    // All that was made goes, also after Ctrl-C; what could not be removed is told. Again: nothing.
    void remove();

  private:
    struct Object {
        const kube::Resource* resource;
        std::string uid;  // empty: the request failed, but may have created it
    };

    Result<void> make();
    Result<void> wait_for_pod(Deadline deadline);
    Result<void> wait_for_data(std::optional<Millis> timeout);
    Result<kube::TemporaryState> look();
    Error ended(const kube::TemporaryState& state);
    std::string events_of_claim();

    Context& context_;
    kube::TemporaryServer wanted_;
    const std::string model_;
    Secret password_;
    fleet::KnownHosts hosts_;
    fleet::Keyring keyring_;
    fleet::Fleet fleet_;
    fleet::Node node_;
    std::vector<Object> objects_;  // the pod first: it owns the others, so none is ever orphaned
};

}  // namespace redisctl
