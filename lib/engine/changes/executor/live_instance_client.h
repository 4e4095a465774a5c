// The real InstanceClient: it reaches nodes through the fleet and objects through the API, and waits on the loop.
#pragma once

#include "changes/executor/instance_client.h"
#include "changes/lock/lock.h"
#include "fleet/fleet.h"
#include "kube/client.h"
#include "model/instance_state.h"
#include "net/loop.h"

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace redisctl::changes {

class LiveInstanceClient final : public InstanceClient {
  public:
    // All arguments must outlive it. `client` is nullptr on plain hosts.
    LiveInstanceClient(net::Loop& loop, fleet::Fleet& fleet, const InstanceState& instance, kube::Client* client)
        : loop_(loop), fleet_(fleet), instance_(instance), client_(client) {}

    void hold(Lock* lock) { lock_ = lock; }
    // The implementation of save_all is injected, because backup/ is a higher layer.
    using SaveAll = std::function<Result<std::string>(const fleet::Node& node, const std::string& directory,
                                                      const std::string& passphrase_file)>;
    void save_by(SaveAll save) { save_ = std::move(save); }

    std::vector<Answer> ask(std::span<const Ask> asks, Deadline deadline) override;
    std::optional<JointReading> read_jointly(const JointRequest& request, Deadline deadline) override;
    Micros reading_lifetime() const override;
    std::vector<std::string> nodes_with_abandoned_changes() const override;
    Answer ask_through(const net::HostPort& address, const Ask& ask, Deadline deadline) override;
    Result<fleet::HistoryPart> history(const std::string& node, const fleet::HistoryRange& range,
                                       Deadline deadline) override;
    Result<std::string> save_all(const std::string& node, const std::string& directory,
                                 const std::string& passphrase_file) override;
    Result<std::optional<redis::Login>> login(const std::string& node) override;
    Result<Secret> password(const PasswordAt& at) override;
    Result<void> keep_password(const KeepPassword& keep) override;
    Result<void> copy_keys(const CopyKeys& copy) override;
    Answer ask_as(const Ask& ask, const redis::Login& login, Deadline deadline) override;
    Result<void> pause(Millis duration) override;
    Result<void> check_lock() override;
    Result<kube::Service> service(const std::string& name) override;
    Result<kube::Pod> pod(const std::string& name) override;
    Result<void> patch(ObjectKind kind, const std::string& name, const std::vector<kube::PatchOp>& ops) override;
    Result<void> annotate(const std::string& service, const std::map<std::string, std::string>& values) override;
    Result<std::vector<kube::EndpointSlice>> endpoints(const std::string& service) override;
    Result<void> await_endpoints(const std::string& service,
                                 const std::function<bool(const std::vector<kube::EndpointSlice>&)>& predicate,
                                 Deadline deadline) override;
    Result<void> delete_pod(const std::string& node, const std::string& uid, kube::Grace grace) override;
    Result<void> merge_patch(const MergePatch& patch) override;
    Result<kube::ConfigMapTexts> config_map(const std::string& name) override;
    Result<void> patch_config_map(const std::string& name, const std::vector<kube::PatchOp>& ops) override;

  private:
    static std::unexpected<Error> no_kubernetes();
    Result<const fleet::Node*> find(const std::string& name) const;
    Result<kube::SecretObject> read_secret(const std::string& name);
    Result<std::string> resource_version(ObjectKind kind, const std::string& name);
    Result<void> invalidate_abandoned_patch(ObjectKind kind, const std::string& name);

    net::Loop& loop_;
    fleet::Fleet& fleet_;
    const InstanceState& instance_;
    kube::Client* client_;
    Lock* lock_ = nullptr;
    SaveAll save_;
    std::map<std::pair<ObjectKind, std::string>, std::string> read_versions_;  // from read_jointly(), for one patch
    std::set<std::pair<ObjectKind, std::string>> abandoned_patches_;           // unanswered, and may still arrive
};

}  // namespace redisctl::changes
